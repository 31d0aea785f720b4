/** A node that runs unattended: its systemd unit, and what it does when its log breaks. Nothing is installed. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { createNode } from '../../../src/index.ts';
import { run } from './command.ts';
import { complains, end, file, hearsay, newDir, up } from './processes.ts';

const ANALYZE = '/usr/bin/systemd-analyze';

test('the unit runs a daemon, and systemd expands nothing in a name', async () => {
  const { code, output } = await run(['service', '-a', 'cat.example', '--name', 'Cat "100%" $HOME']);
  expect([code, output.find((line) => line.startsWith('ExecStart='))]).toEqual([
    0,
    expect.stringContaining(
      ' up --daemon --dir /var/lib/hearsay --port 7700 --host-alias cat.example --name "Cat \\"100%%\\" $$HOME"',
    ),
  ]);
});

test('the unit of a relay has the options that were typed, and enough file descriptors', async () => {
  const typed = ['--origin', 'https://a.example', 'https://b.example', '--store', '2GB', '--max-users', '9000'];
  const { output } = await run(['service', '--relay', ...typed]);
  expect(output.find((line) => line.startsWith('ExecStart='))?.replace(/.*? relay /, '')).toBe(
    `--dir /var/lib/hearsay --port 7700 ${typed.join(' ')}`,
  );
  expect(Number(/^LimitNOFILE=(\d+)$/m.exec(output.join('\n'))?.[1])).toBeGreaterThan(9_000 * 8);
});

test.each([
  [['--origin', 'https://a.example']],
  [['--relay', '--origin', 'a']],
  [['--relay', '--name', 'Cat']],
  [['--relay', '--store', '2']],
  [['-p', '0']],
  [['--user', 'a\nUser=root']],
  [['--name', 'a\nb']],
  [['-a', 'a b']],
])('service refuses %j', async (args) => {
  expect(await run(['service', ...args])).toMatchObject({ code: 2, output: [] });
});

if (existsSync(ANALYZE)) {
  const NAME = ['--name', 'Cat "100%" $HOME'];
  test.each([[['-p', '7700', ...NAME]], [['-p', '443', ...NAME]], [['--relay', '--origin', '*']]])(
    'systemd-analyze verify accepts the unit for %j',
    async (args) => {
      const { output } = await run(['service', ...args]);
      const unit = file('hearsay.service', `${output.join('\n')}\n`);
      const { status, stderr } = spawnSync(ANALYZE, ['verify', unit], { encoding: 'utf8' });
      expect([status, stderr.split('\n').filter((line) => line.includes('hearsay'))]).toEqual([0, []]);
    },
  );
} else {
  test.skip('needs systemd-analyze: it accepts the unit', () => undefined);
}

test('a daemon names a friend by its label, and goes on when both of its outputs break', async () => {
  const cat = await up('--daemon', '-d', newDir(), '-a', 'localhost');
  await using ann = await createNode({ dir: newDir(), listen: 'ws://127.0.0.1:0' });
  cat.process.stdout!.destroy();
  cat.process.stderr!.destroy();
  expect(await run(['pals', 'meet', `<${await ann.pals.invite()}>`, 'Ann', '-d', cat.dir])).toMatchObject({ code: 0 });
  expect((await run(['status', '-d', cat.dir])).output).toContainEqual(expect.stringMatching(/^link +Ann \(/));
  await end(cat);
});

test('without --daemon, a closed standard output ends the node in order, which removes its temporary directory', async () => {
  const node = await up('-P', '0.05');
  node.process.stdout!.destroy();
  expect(await node.ended).toEqual({ code: 0, signal: null });
  await complains(node, /^Stopping, because standard output is closed/m);
  expect(existsSync(node.dir)).toBe(false);
});

test('the end of piped input is reported as a failure if a connected peer acknowledges nothing', async () => {
  const ann = await up();
  const bob = await up('--stdin', '-c', ann.address);
  bob.write('one');
  await ann.tells(({ text }) => text === 'one');
  ann.process.kill('SIGSTOP');
  bob.write('two');
  bob.hangUp();
  const ending = await bob.ended.finally(() => ann.process.kill('SIGCONT'));
  expect([ending.code, bob.errors]).toEqual([1, expect.stringMatching(/^Not delivered: .* has not acknowledged/m)]);
  await end(ann);
});

test('the end of a piped chat is reported as a failure if a friend who is online confirms nothing', async () => {
  const ann = hearsay('chat', 'trip', '--name', 'Ann', '-d', newDir(), '-a', 'localhost', '--json');
  const { link } = JSON.parse(await ann.line()) as { readonly link: string };
  const bob = hearsay('chat', link, '--name', 'Bob', '-d', newDir(), '-a', 'localhost');
  await complains(bob, /^Ann is here$/m);
  ann.process.kill('SIGSTOP');
  bob.write('hello');
  bob.hangUp();
  const ending = await bob.ended.finally(() => ann.process.kill('SIGCONT'));
  expect([ending.code, bob.errors]).toEqual([1, expect.stringMatching(/^Not confirmed by Ann\./m)]);
  await end(ann);
});

test('the end of a piped chat is reported as a failure if a friend goes offline without confirming', async () => {
  const ann = hearsay('chat', 'trip', '--name', 'Ann', '-d', newDir(), '-a', 'localhost', '--json');
  const { link } = JSON.parse(await ann.line()) as { readonly link: string };
  const bob = hearsay('chat', link, '--name', 'Bob', '-d', newDir(), '-a', 'localhost');
  await complains(bob, /^Ann is here$/m);
  ann.process.kill('SIGSTOP');
  bob.write('hello');
  await bob.line().finally(() => ann.process.kill('SIGKILL'));
  await complains(bob, /^Ann is gone$/m);
  bob.hangUp();
  expect([(await bob.ended).code, bob.errors]).toEqual([1, expect.stringMatching(/^Not confirmed by Ann\./m)]);
});

test.each(['demotion', 'removal'])('a piped chat fails if a %s that it had missed voids its line', async (cut) => {
  await using ann = await createNode({ dir: newDir(), listen: 'ws://127.0.0.1:0' });
  const team = await ann.group('team');
  const dir = newDir();
  const pipe = async (target: string, line: string) => {
    const job = hearsay('chat', target, '--name', 'Job', '-d', dir, '-a', 'localhost');
    job.write(line);
    job.hangUp();
    const { code } = await job.ended;
    expect(job.errors).not.toMatch(/Nobody else is in/);
    return [code, /^Not sent: /m.test(job.errors)];
  };
  expect(await pipe(await team.invite(), 'one')).toEqual([0, false]);
  const { id } = team.people.find(({ me }) => !me)!;
  await (cut === 'demotion' ? team.setRole(id, 'reader') : team.remove(id));
  expect(await pipe('team', 'two')).toEqual([1, true]);
  expect(team.history.map(({ data }) => data)).toEqual(['one']);
});
