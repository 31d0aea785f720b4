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

test('a stranger who has left stays the sender until the app has passed him', () => {
  const { ann, deliver, sender } = waiting(false);
  expect(sender()).toBe('bob');
  ann.restart();
  expect(sender()).toBe('bob');
  deliver.mockRestore();
  settle(ann);
  expect([ann.heard, ann.exchange.known('bob')]).toEqual([['one', 'two'], undefined]);
});

test('beyond the most peers, such a stranger is forgotten before an absent pal', () => {
  const { ann, sender } = waiting(false);
  const pals = Array.from({ length: 1_200 }, (_, at) => ann.exchange.peer(`pal ${at}`, true).id);
  expect([sender(), pals.filter((id) => ann.exchange.known(id) === undefined)]).toEqual([undefined, []]);
});
