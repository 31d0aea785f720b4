/** Tests commands to a node that an app started, and not `hearsay up`. */
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { createNode, defineMarks, fact, withGossip, type Agent, type NodeEvent } from '../../../src/index.ts';
import { befriend, next } from '../../support/nodes.ts';
import { run } from './command.ts';
import { newDir } from './processes.ts';

const marks = defineMarks({ line: z.string() });
const LOCAL = 'ws://127.0.0.1:0';
const OWN_FACT = fact([], 'config', { hops: 'mine' });
const FORBIDDEN = { code: 1, output: [], errors: [expect.stringContaining('forbidden')] };

type Ask = (...args: string[]) => ReturnType<typeof run>;

test('the command shows and changes a node that an app started', async () => {
  const [dir, other] = [newDir(), newDir()];
  await using ann = await createNode({ dir, listen: LOCAL });
  await using bob = await createNode({ dir: other, listen: false });
  expect(await run(['config', 'get', '-d', dir])).toMatchObject({
    code: 2,
    errors: [expect.stringContaining('The node runs no app that gossips')],
  });
  const app = await ann.run(
    'notes',
    withGossip({ onPoke: ({ data }) => marks.invent('line', data as string) }, { marks, hops: 2 }),
  );
  await ann.run('counter', { onPeek: () => 3 });
  await befriend(ann, bob);
  await app.poke('say', 'hi');

  expect((await run(['pals', 'list', '-d', dir])).output).toEqual([`${bob.id}  mutual  connected`]);
  expect((await run(['config', 'set', 'hops', '3', '-d', dir])).output).toEqual(['hops 3']);
  expect(app.peek('/x/~/gossip/config')).toMatchObject({ hops: 3 });
  const { output } = await run(['status', '-d', dir]);
  expect(output).toContainEqual(
    expect.stringMatching(
      new RegExp(
        `^link +${bob.id}, direct, [\\d.]+ ms, [\\d.]+ (bytes|kB) sent, [\\d.]+ (bytes|kB) received, it dialled us$`,
      ),
    ),
  );
  expect(output).toContainEqual(expect.stringMatching(/^topic +notes: 1 published, 0 received, 0 relayed; hops 3,/));
  expect((await run(['status', '-d', other])).output).toContainEqual(
    expect.stringMatching(new RegExp(`^link +${ann.id}, .* at ws://127\\.0\\.0\\.1:\\d+$`)),
  );
  await ann.pals.meet(bob.id, ['a\u001b[2J\nb']);
  expect((await run(['pals', 'list', '-d', dir])).output).toEqual([`${bob.id}  mutual  connected  [a·[2J·b]`]);
});

/** Starts a node with an admin and a pal that is no admin. Each `ask` runs `hearsay config` for its app `notes`. */
async function administered(agent: Agent): Promise<AsyncDisposable & Record<'askAsAdmin' | 'askAsPal', Ask>> {
  const [adminDir, palDir] = [newDir(), newDir()];
  const admin = await createNode({ dir: adminDir, listen: false });
  const pal = await createNode({ dir: palDir, listen: false });
  const node = await createNode({ dir: newDir(), listen: LOCAL, admins: [admin.id] });
  await node.run('notes', agent);
  for (const other of [admin, pal]) await befriend(node, other);
  const target = ['--peer', node.id, '--topic', 'notes'];
  return {
    askAsAdmin: (...args) => run(['config', ...args, '-d', adminDir, ...target]),
    askAsPal: (...args) => run(['config', ...args, '-d', palDir, ...target]),
    [Symbol.asyncDispose]: async () => void (await Promise.all([admin, pal, node].map((one) => one.close()))),
  };
}

test("only an admin can read and change the config of a peer's own app", async () => {
  // The app has a path `/config` of its own, which is not the gossip config.
  const inner: Agent = { open: { paths: ['/config'] }, onWatch: (path) => (path === '/config' ? OWN_FACT : undefined) };
  await using nodes = await administered(withGossip(inner, { marks, hops: 2 }));
  expect(await nodes.askAsAdmin('set', 'hops', '3')).toEqual({ code: 0, output: ['hops 3'], errors: [] });
  expect((await nodes.askAsAdmin('get', 'hops')).output).toEqual(['hops 3']);

  await using plain = await administered(withGossip({}, { marks, hops: 2 }));
  for (const args of [['get'], ['set', 'hops', '5']]) expect(await plain.askAsPal(...args)).toMatchObject(FORBIDDEN);
  expect((await plain.askAsAdmin('get', 'hops')).output).toEqual(['hops 2']);
});

test('only the owner can open the socket, and it is gone once the node has closed', async () => {
  const dir = newDir();
  const node = await createNode({ dir, listen: false });
  const socket = join(dir, 'db', 'control.sock');
  expect([statSync(socket).mode & 0o777, statSync(join(dir, 'db')).mode & 0o777]).toEqual([0o600, 0o700]);
  await node.close();
  expect(existsSync(socket)).toBe(false);
});

test('a node that cannot make its socket runs, and says that it takes no commands', async () => {
  const dir = newDir();
  mkdirSync(join(dir, 'db', 'control.sock'), { recursive: true });
  await using node = await createNode({ dir, listen: false });
  const { error } = (await next(node.events$, ({ type }) => type === 'no-commands')) as Extract<
    NodeEvent,
    { type: 'no-commands' }
  >;
  expect(error).toMatchObject({ code: 'HEARSAY_LISTEN_FAILED', field: 'control socket' });
});

test('the command explains a message, and blocks and unblocks a person', async () => {
  const dir = newDir();
  await using ann = await createNode({ dir, listen: LOCAL });
  await using bob = await createNode({ dir: newDir(), listen: false });
  const ask: Ask = (...args) => run([...args, '-d', dir]);
  const app = await ann.run('notes', withGossip({}, { marks }));
  await befriend(ann, bob);
  expect(await ask('explain')).toMatchObject({ code: 1, errors: [expect.stringContaining('has no message')] });
  expect((await ask('explain', 'xyz')).code).toBe(2);

  const id = (await app.publish('line', 'one'))!;
  expect((await ask('explain', id)).output).toEqual([
    expect.stringMatching(`^${id}: published here at .*, with 1 hop left$`),
    expect.stringMatching(`^  ${bob.id.slice(0, 8)} does not have it yet: .*not-listening`),
  ]);
  await ask('pals', 'block', bob.id);
  expect([ann.pals.blocked(), (await ask('pals', 'blocked')).output]).toEqual([[bob.id], [bob.id]]);
  const latest = (await app.publish('line', 'two'))!;
  expect(JSON.parse((await ask('explain', '--json')).output[0]!)).toMatchObject({
    id: latest.slice(0, 32),
    peers: [{ peer: bob.id, state: 'refused', reason: 'blocked' }],
  });
  expect([(await ask('pals', 'unblock', bob.id)).errors, ann.pals.blocked()]).toEqual([[], []]);
  expect((await ask('pals', 'unblock', bob.id)).errors).toEqual([expect.stringContaining('was not blocked')]);
});
