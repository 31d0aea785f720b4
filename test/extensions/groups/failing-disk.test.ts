/** A group on a disk that takes nothing for a while. */
import { expect, test } from '@jest/globals';
import { ManualClock } from '../../support/clock.ts';
import { Friends, history, linesOf } from './support/friends.ts';

/** @returns repairs it */
function fail(store: unknown): () => void {
  const level = store as { batch: unknown };
  const { batch } = level;
  level.batch = () => Promise.reject(new Error('disk full'));
  return () => void (level.batch = batch);
}

test('while the disk fails, nobody gets what we could not save, and then the group goes on', async () => {
  const friends = new Friends();
  const clock = new ManualClock(Date.now());
  const annNode = await friends.node('Ann', { clock });
  const ann = await annNode.group<string>('trip');
  const bob = await (await friends.node('Bob', { clock })).accept<string>(await ann.invite());
  await ann.send('before');
  await history(bob, ({ length }) => length === 1);

  const repair = fail(annNode.remains.store);
  await expect(ann.send('lost')).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  // This one comes while the group waits for its disk.
  await bob.send('from Bob');
  const waits = ann.send('waits');
  for (let turns = 0; turns < 50; turns += 1) await new Promise(setImmediate);
  expect(linesOf(bob)).toEqual(['Ann: before', 'Bob: from Bob']);

  repair();
  const passing = setInterval(() => clock.advance(1_000), 5);
  await waits;
  const all = (lines: string[]): boolean => lines.length === 3;
  expect([(await history(ann, all)).sort(), (await history(bob, all)).sort()]).toEqual(
    Array(2).fill(['Ann: before', 'Ann: waits', 'Bob: from Bob']),
  );
  clearInterval(passing);
});
