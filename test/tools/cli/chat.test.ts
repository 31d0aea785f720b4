/** Tests `hearsay chat` in real processes: in pipes, and in a terminal. */
import { existsSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { createNode } from '../../../src/index.ts';
import { run } from './command.ts';
import { complains, end, hearsay, newDir } from './processes.ts';
import { people } from '../../extensions/groups/support/friends.ts';
import { spawnModule, type Running } from '../../support/child.ts';
import { buildPages } from '../web/support.ts';

/** Runs the line that lets a friend in. */
async function follow(inviter: Running, ...args: string[]): Promise<Running> {
  const invitation = /npx --offline hearsay chat "(\S+)"$/;
  const [, link = ''] = invitation.exec(await inviter.line((line) => invitation.test(line))) ?? [];
  return hearsay('chat', link, ...args);
}
const says =
  (text: string) =>
  (line: string): boolean =>
    line === text;

const [annDir, bobDir] = [newDir(), newDir()];
let anns: Running | undefined;
/** She is in all tests, because each start of a process takes seconds on a busy machine. */
function ann(): Running {
  return (anns ??= hearsay('chat', 'trip', '--name', 'Ann', '--dir', annDir));
}

test('two people talk with the line that the first one prints', async () => {
  const bob = await follow(ann(), '--name', 'Bob', '--dir', bobDir);
  await complains(ann(), /^"trip" is a new group\.[^]*^Bob is here$/m);
  await complains(bob, new RegExp(`Next time, run: npx --offline hearsay chat trip --dir ${bobDir}$`, 'm'));
  ann().write('I have the tickets');
  await bob.line(says('Ann: I have the tickets'));
  bob.write('good \u001b[2J');
  await ann().line(says('Bob: good ·[2J'));
  await end(bob);
  await complains(ann(), /^Bob is gone$/m);
});

test('somebody who comes back has the same name and sees the last messages, and a pipe that ends at once still reaches a friend', async () => {
  const bob = hearsay('chat', 'trip', '--dir', bobDir, '--json');
  bob.write('\ufeffI am back'); // as Windows begins a file
  bob.hangUp();
  expect(await bob.ended).toEqual({ code: 0, signal: null });
  expect(bob.output.map((line) => JSON.parse(line) as unknown)).toMatchObject([
    { type: 'message', data: 'I have the tickets', from: { name: 'Ann', me: false } },
    { type: 'message', data: 'good \u001b[2J', from: { name: 'Bob', me: true } },
    { type: 'message', data: 'I am back', from: { name: 'Bob', me: true } },
  ]);
  await ann().line(says('Bob: I am back'));
});

test('/invite prints another line, also for several friends, and --as gives the group another name', async () => {
  ann().write('/invite 2');
  await complains(ann(), /^Send this line to up to 2 friends\./m);
  const cat = await follow(ann(), '--as', 'holiday', '--name', 'Cat', '--dir', newDir());
  await cat.line(says('Ann: I have the tickets'));
  await complains(cat, /chat holiday --dir /m);
  expect(ann().output).not.toContain('Ann: /invite');
  await end(cat);
});

test('a friend without hearsay can open the link that the chat prints', async () => {
  await buildPages();
  const cat = hearsay('chat', 'trip', '--dir', newDir(), '-a', 'localhost');
  // On a busy machine, its page may take too long at first.
  for (let more = 0; more < 4; more += 1) cat.write('/invite');
  const page = /^On this computer.*\n(http\S+)#hearsay:invite/m;
  await complains(cat, page);
  const [, url = ''] = page.exec(cat.errors)!;
  expect(await (await fetch(url)).text()).toContain('friend.js');
  await end(cat);
});

test('/invite with guests lets several people in, and makes none of them a friend', async () => {
  const dir = newDir();
  const cat = hearsay('chat', 'party', '--name', 'Cat', '--dir', dir);
  const invitation = /chat "(\S+)"$/;
  const nextLink = async (): Promise<string> => invitation.exec(await cat.line((line) => invitation.test(line)))![1]!;
  const forFriend = await nextLink();
  cat.write('/invite 2 guests');
  const forGuests = await nextLink();
  await complains(cat, /^Whoever uses this joins the group, and does not become your friend\.$/m);
  const node = (name: string) => createNode({ dir: newDir(), name, listen: 'ws://localhost:0' });
  await using dan = await node('Dan');
  await using eve = await node('Eve');
  await using fay = await node('Fay');
  for (const [one, link] of [
    [dan, forGuests],
    [eve, forGuests],
    [fay, forFriend],
  ] as const) {
    await (await one.accept(link)).send('hello');
    await cat.line((line) => line.endsWith(': hello'));
  }
  const { output } = await run(['pals', 'list', '--json', '--dir', dir]);
  expect(output.map((line) => JSON.parse(line) as unknown)).toMatchObject([{ id: fay.id }]);
  // Only the command takes up the friendship that its link offers.
  expect([dan, eve, fay].flatMap(({ pals }) => pals.targets())).toEqual([]);
  await end(cat);
});

test('in a group with others, /invite prints a line that works without the inviter, and /invite direct does not', async () => {
  const node = (name: string) => createNode({ dir: newDir(), name, listen: 'ws://localhost:0' });
  await using dan = await node('Dan');
  await using eve = await node('Eve');
  const cat = hearsay('chat', await (await dan.group('party')).invite(), '--dir', newDir(), '-a', 'localhost');
  const invitation = /chat "(\S+)"$/;
  const nextLink = async (): Promise<string> => invitation.exec(await cat.line((line) => invitation.test(line)))![1]!;
  cat.write('/invite 2');
  const link = await nextLink();
  await complains(cat, /while you or another member are here:$[^]*too old for it, type \/invite 2 direct$/m);
  cat.write('/invite direct');
  const direct = await nextLink();
  await complains(cat, /once, within 7 days, while you are here:$/m);
  await end(cat);
  await expect(eve.accept(direct)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  await people(await eve.accept<string>(link), (all) => all.length === 3);
});

test('a chat shows what a friend changes and takes back', async () => {
  ann().write('/invite');
  const invitation = /chat "(\S+)"$/;
  await using dan = await createNode({ dir: newDir(), name: 'Dan', listen: 'ws://localhost:0' });
  const [, link = ''] = invitation.exec(await ann().line((line) => invitation.test(line))) ?? [];
  const trip = await dan.accept(link);
  await trip.send('I am at the dor');
  await ann().line(says('Dan: I am at the dor'));
  const { id } = trip.history.at(-1)!;
  await trip.edit(id, 'I am at the door');
  await ann().line(says('Dan: I am at the door [changed]'));
  await trip.takeBack(id);
  await ann().line(says('Dan took a message back'));
});

test('the name of a group that a friend chose never stands in a line to run if a shell would act on it', async () => {
  await using eve = await createNode({ dir: newDir(), name: 'Eve', listen: 'ws://localhost:0' });
  const link = await (await eve.group('x"; echo "$HOME')).invite();
  const { errors } = await run(['chat', link, '--dir', newDir()], 'hello');
  expect(errors).toContain('You are in. Next time, run the same line.');
  expect(errors.join()).not.toContain('$HOME');
});

test('a second terminal uses the node of the first one, and ends with it', async () => {
  const { code, output } = await run(['chat', 'trip', '--dir', annDir, '--json'], 'one more thing');
  expect({ code, last: JSON.parse(output.at(-1)!) as unknown }).toMatchObject({
    code: 0,
    last: { type: 'message', data: 'one more thing', from: { name: 'Ann', me: true } },
  });
  await ann().line(says('Ann: one more thing'));
  expect(await run(['chat', 'trip', '--dir', annDir], 'x'.repeat(20_000))).toMatchObject({
    code: 1,
    errors: expect.arrayContaining([
      expect.stringMatching(/^Not sent: That is too long .* at most 16384 bytes/),
    ]) as unknown,
  });
  const second = hearsay('chat', 'trip', '--dir', annDir);
  await second.line(says('Ann: one more thing'));
  await end(ann());
  expect(await second.ended).toEqual({ code: 1, signal: null });
  expect(second.errors).toMatch(/^Using the node that is running in .*^The node in .* has stopped\.$/ms);
});

test.each([
  ['an address that is no invite', ['http://127.0.0.1:7780/'], 1, /This is not an invite/],
  ['a port that is none', ['trip', '--port', '65536'], 2, /Expected `--port` to be a whole number/],
  ['a name that is too long', ['x'.repeat(300)], 2, /Expected `name` to be the name of a group/],
])('%s is explained', async (_name, args, code, said) => {
  expect(await run(['chat', ...args, '--dir', newDir()])).toEqual({
    code,
    output: [],
    errors: [expect.stringMatching(said)],
  });
});

if (existsSync('/usr/bin/script')) {
  test('in a terminal, a message comes above the line that somebody is typing', async () => {
    const ann = spawnModule('test/tools/cli/fixtures/at-desk.js', [newDir(), 'chat', 'trip', '--name', 'Ann']);
    const bob = await follow(ann, '--name', 'Bob', '--dir', newDir());
    await ann.line((line) => line.endsWith('Bob is here'));
    ann.process.stdin!.write('I have the');
    bob.write('hello');
    await ann.line((line) => line.endsWith('Bob: hello'));
    ann.process.stdin!.write(' tickets\r');
    await bob.line(says('Ann: I have the tickets'));
    // Friends never get a command, or a typo in one.
    ann.process.stdin!.write('/help\r');
    await ann.line((line) => line.includes('There are only /invite'));
    ann.process.stdin!.write(' /help yourself\r');
    await bob.line(says('Ann: /help yourself'));
    expect(bob.output).not.toContain('Ann: /help');
    ann.process.stdin!.write('/save\r');
    await ann.line((line) => line.includes('There is no new file.'));
    ann.process.stdin!.write('/file nowhere.jpg\r');
    await ann.line((line) => /There is no file .*nowhere\.jpg/.test(line));
    ann.process.stdin!.write('/file package.json\r');
    await bob.line(says('Ann: [package.json]'));
    // Ctrl-C
    ann.process.stdin!.write('\u0003');
    expect(await ann.ended).toEqual({ code: 0, signal: null });
    await end(bob);
    // Without the codes that move the cursor.
    const seen = ann.output.map((line) => line.replace(/\u001b\[[\d;]*[A-Za-z]/g, '').trim());
    expect(seen.filter((line) => line.includes('tickets'))).toEqual([
      expect.stringMatching(/Ann: I have the tickets$/),
    ]);
  });
} else {
  test.skip('needs `script` for a terminal: a message comes above the line that somebody is typing', () => undefined);
}
