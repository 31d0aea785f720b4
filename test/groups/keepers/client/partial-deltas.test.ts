/** A difference for a keeper holds 4 MiB at most. */
import { expect, test } from '@jest/globals';
import { befriend, next } from '../../../support/nodes.ts';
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
