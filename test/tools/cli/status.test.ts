/** What `hearsay status` says about pals. */
import { expect, test } from '@jest/globals';
import { keptText, palLine } from '../../../src/tools/cli/commands/status-output-formatter.ts';
import { createNode } from '../../../src/index.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import type { PalOutlook } from '../../../src/extensions/control/controlled-node.ts';
import { next } from '../../support/nodes.ts';
import { run } from './command.ts';
import { newDir } from './processes.ts';

const peer = 'b0'.repeat(32) as PeerId;
const HOUR = 3_600;
const dial = (inSeconds: number, failures: number, why: 'no-answer' | 'lost' | 'full' = 'no-answer') =>
  ({ how: 'dial', inSeconds, failures, why }) as const;

test.each<[Omit<PalOutlook, 'peer'>, string]>([
  [{ name: 'Bob', link: 'none', next: dial(40, 2) }, 'Bob (b0b0b0b0): next try in 40 s, because nobody answered twice'],
  [{ link: 'none', next: dial(540, 12) }, 'b0b0b0b0: next try in 9 min, because nobody answered 12 times'],
  [{ link: 'none', forSeconds: 3, next: dial(0, 1, 'lost') }, 'b0b0b0b0: next try now, because the link was lost'],
  [{ link: 'none', next: dial(5, 3, 'full') }, 'b0b0b0b0: next try in 5 s, because all links of this node are in use'],
  [{ link: 'none' }, 'b0b0b0b0: dialling now'],
  [{ link: 'none', forSeconds: 3 * HOUR, next: dial(420, 30) }, 'b0b0b0b0: away for 3 hours, next try in 7 min'],
  [
    { link: 'none', forSeconds: 40 * 24 * HOUR, next: dial(420, 30) },
    `b0b0b0b0: away for 40 days, next try in 7 min. Gone for good? Run \`hearsay pals part ${peer}\``,
  ],
  [
    { link: 'none', next: { how: 'ask-friends', inSeconds: 9, failures: 4 } },
    'b0b0b0b0: no address is known, so your node asks the friends that you have in common',
  ],
  [{ link: 'carried', forSeconds: HOUR }, 'b0b0b0b0: connected through a friend'],
  [
    { link: 'carried', next: { how: 'direct', inSeconds: 8, failures: 2 } },
    'b0b0b0b0: connected through a friend, next try without that friend in 8 s, because it failed twice',
  ],
  [
    { link: 'direct', next: { how: 'door', inSeconds: 1_500, failures: 1, why: 'refused' } },
    'b0b0b0b0: connected, next try to be reachable through it in 25 min, because it refused',
  ],
])('%j is said so: %s', (outlook, text) => {
  expect(palLine({ peer, ...outlook })).toBe(text);
});

test('status says what the node keeps for friends', () => {
  expect(keptText({ friends: 1, shelves: 2, bytes: 2_240 })).toBe(
    '2.2 kB of sealed messages for the groups of 1 friend',
  );
});

test('status says why a friend who left is not connected, and when the node tries again', async () => {
  const dir = newDir();
  await using ann = await createNode({ dir, listen: 'ws://127.0.0.1:0', name: 'Ann' });
  const bob = await createNode({ dir: newDir(), listen: 'ws://127.0.0.1:0', name: 'Bob' });
  const trip = await ann.group('trip');
  await bob.pals.redeem(await ann.pals.invite());
  await bob.accept(await trip.invite());
  expect((await run(['status', '-d', dir])).output.filter((line) => line.startsWith('pal '))).toEqual([]);
  expect((await run(['status', '-d', dir])).output).toEqual(
    expect.arrayContaining([expect.stringMatching(/^link +Bob \(/), expect.stringMatching(/^group +trip: /)]),
  );
  const failed = next(ann.events$, ({ type }) => type === 'dial-failed');
  await bob.close();
  await failed;
  const { output } = await run(['status', '-d', dir]);
  expect(output).toContainEqual(
    expect.stringMatching(/^pal +Bob \([0-9a-f]{8}\): (next try (now|in \d+ s), because |dialling now)/),
  );
  expect(output).toContainEqual(expect.stringMatching(/^offline +Your friends only get your messages while /));
  const [json = ''] = (await run(['status', '-d', dir, '--json'])).output;
  expect(JSON.parse(json)).toMatchObject({ outlook: [{ peer: bob.id, name: 'Bob', link: 'none' }] });
});

test('a connected member who is no friend has the name from the group', async () => {
  const dir = newDir();
  await using ann = await createNode({ dir, name: 'Ann', listen: 'ws://127.0.0.1:0' });
  await using bob = await createNode({ dir: newDir(), name: 'Bob', listen: false });
  const trip = await ann.group('trip');
  await bob.accept(await trip.invite());
  await next(trip.people$, (people) => people.some(({ name, online }) => name === 'Bob' && online));
  const { output } = await run(['status', '-d', dir]);
  expect([ann.pals.targets(), output.filter((line) => line.startsWith('link'))]).toEqual([
    [],
    [expect.stringContaining(`Bob (${bob.id.slice(0, 8)}`)],
  ]);
});
