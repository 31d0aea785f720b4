import { expect, jest, test } from '@jest/globals';
import { idOf, settle, TestPeer } from './support/pair.ts';

/** Bob's rumors wait for Ann's app, which is busy with the first. */
function waiting(isPal: boolean) {
  const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
  ann.link(bob, { isPal });
  const deliver = jest.spyOn(ann, 'deliver').mockReturnValue(false);
  for (const text of ['one', 'two']) bob.publish(text);
  settle(bob, ann);
  ann.cut(bob);
  ann.exchange.setPal('bob', false);
  settle(ann);
  return { ann, deliver, sender: () => ann.exchange.routeOf(idOf('two'))?.from };
}

test.each([false, true])('a former pal stays the sender until the app has passed him (checkpoint: %s)', (isSaved) => {
  const { ann, deliver, sender } = waiting(true);
  if (isSaved) expect(ann.exchange.checkpoint(0, Infinity)).toBe(true);
  settle(ann);
  ann.restart();
  expect([sender(), ann.exchange.known('bob')?.hasBacklog]).toEqual(['bob', false]);
  deliver.mockRestore();
  settle(ann);
  expect([ann.heard, ann.exchange.known('bob')]).toEqual([['one', 'two'], undefined]);
});

test('the disk names no stranger', () => {
  const { ann, sender } = waiting(false);
  expect(sender()).toBeUndefined();
  expect(ann.disk.some(({ part }) => new TextDecoder().decode(part).includes('bob'))).toBe(false);
});
