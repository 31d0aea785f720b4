/** Two users of `hearsay up --outbox` who are never online together. */
import { expect, test } from '@jest/globals';
import { run } from './command.ts';
import { end, newDir, up } from './processes.ts';
import { startRelay } from './relay-process.ts';

test('friends meet by an invite and talk through the relay, and `hearsay status` shows the outbox', async () => {
  const relay = await startRelay(['--store', '256MB', '-d', newDir()]);
  const [ann, bob] = [newDir(), newDir()];
  const visit = (dir: string, ...args: string[]) => up('-d', dir, '--keeper', relay.url, '--outbox', ...args);
  const statusShows = async (dir: string, line: RegExp): Promise<void> => {
    while (!(await run(['status', '-d', dir])).output.some((text) => line.test(text)));
  };

  let node = await visit(ann);
  const [link = ''] = (await run(['invite', '-d', ann])).output;
  await end(node);
  node = await visit(bob);
  expect((await run(['pals', 'meet', link, '--wait', '-d', bob])).code).toBe(0);
  await statusShows(bob, /^outbox .* read by 0 of 1 pals/);
  await end(node);

  node = await visit(ann, '--stdin');
  await statusShows(ann, /^outbox .* read by \d of 1 pals/);
  await statusShows(ann, /^outbox +ws:.*: connected$/);
  node.process.stdin!.end('hello\n');
  expect(await node.ended).toEqual({ code: 0, signal: null });

  node = await visit(bob);
  expect(await node.tells(({ type }) => type === 'heard')).toMatchObject({ text: 'hello' });
  await end(node, relay);
});

test.each([
  [['up', '--outbox'], /--keeper/],
  [['pals', 'meet', 'hearsay:invite', 'close', '--wait'], /--wait/],
])('%j is refused', async (args, text) => {
  const { code, errors } = await run([...args, '-d', newDir()]);
  expect([code === 0, errors.join()]).toEqual([false, expect.stringMatching(text)]);
});
