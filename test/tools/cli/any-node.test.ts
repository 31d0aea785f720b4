/** Tests commands to a node that an app started, and not `hearsay up`. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { createNode, defineMarks, withGossip } from '../../../src/index.ts';
import type { NodeEvent } from '../../../src/index.ts';
import { befriend, next } from '../../support/nodes.ts';
import { run } from './command.ts';
import { directory, newDir } from './processes.ts';

const marks = defineMarks({ line: z.string() });
const LOCAL = 'ws://127.0.0.1:0';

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
});

test('only the owner can open the socket, and it is gone once the node has closed', async () => {
  const dir = newDir();
  const node = await createNode({ dir, listen: false });
  const socket = join(dir, 'db', 'control.sock');
  expect([statSync(socket).mode & 0o777, statSync(join(dir, 'db')).mode & 0o777]).toEqual([0o600, 0o700]);
  await node.close();
  expect(existsSync(socket)).toBe(false);
});

test('a node whose directory has too long a path runs, and says that it takes no commands', async () => {
  await using node = await createNode({ dir: join(directory, 'd'.repeat(100)), listen: false });
  const { error } = (await next(node.events$, ({ type }) => type === 'no-commands')) as Extract<
    NodeEvent,
    { type: 'no-commands' }
  >;
  expect(error).toMatchObject({ code: 'HEARSAY_BAD_CONFIG', rule: expect.stringContaining('shorter path') });
});
