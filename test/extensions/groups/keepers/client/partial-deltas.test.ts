/** A difference for a keeper holds 4 MiB at most. */
import { expect, test } from '@jest/globals';
import { snapshotFor, summaryAfter } from '../../../../../src/extensions/groups/keepers/client/remote-store-state.ts';
import { befriend, next } from '../../../../support/nodes.ts';
import { Friends, history } from '../../support/friends.ts';

test('a keeper has all only once it has every part of a backlog that needs two differences', async () => {
  const friends = new Friends();
  const [[ann, trip], [bob]] = await friends.group('Ann', 'Bob');
  const keeper = await friends.node('Keeper');
  for (const one of [ann, bob]) await befriend(one, keeper);
  const isKept = () => next(trip.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
  await isKept();
  await bob.close();
  await Promise.all([...'abcdef'].map((letter) => trip.send(letter.repeat(900_000))));
  await trip.send('g');
  await isKept();
  await ann.close();
  const bobs = await (await friends.again(bob, 'Bob')).group<string>('trip');
  await history(bobs, (lines) => lines.includes('Ann: g'));
  expect(bobs.history.map(({ data }) => data[0])).toEqual([...'abcdefg']);
});

test('a short difference replaces a long chain only if it is the whole log', () => {
  const store = { states: new Map([['log', [64, '', '', 2 ** 26]]]) };
  const [chain, delta] = [{ sealed: { id: 'log' }, againMs: Infinity }, new Uint8Array(2 ** 20)];
  const snapshot = (rest: () => unknown) =>
    snapshotFor(store as never, chain as never, { missing: () => delta, summaryAfter: rest } as never)?.length;
  expect([snapshot(() => undefined), snapshot(() => ({}))]).toEqual([delta.length, undefined]);
});

test("a short difference that was cut does not give the keeper the whole log's summary", () => {
  expect(summaryAfter({ summaryAfter: () => 'a part' } as never, null, new Uint8Array(2 ** 20), 'all')).toBe('a part');
});
