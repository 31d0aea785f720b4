import { expect, test } from '@jest/globals';
import { MutationTracker } from '../../src/integrations/mutation-tracker.ts';
import { List } from '../extensions/replicas/object/shared.ts';

test('a mutation renews each container on its path once, and no other', () => {
  const [tracker, card] = [new MutationTracker(), { likes: 0 }];
  const data = { byId: new Map([['a', new Set([card])]]), other: [1] };
  expect(tracker.viewOf(data, 0)).toBe(data);
  card.likes += 1;
  const view = tracker.viewOf(data, 1);
  expect(view).toStrictEqual(data);
  expect([...view.byId.get('a')!][0]).not.toBe(card);
  expect(view.other).toBe(data.other);
  expect(tracker.viewOf(data, 2)).toBe(view);
});

test('a new array shows the mutation of an item, and immutable data are not copied', () => {
  const [tracker, card, fixed] = [new MutationTracker(), { likes: 0 }, [{ likes: NaN }]];
  tracker.viewOf([card, fixed], 0);
  card.likes += 1;
  const [first, second] = tracker.viewOf([card, fixed], 1);
  expect(first).not.toBe(card);
  expect(second).toBe(fixed);
});

test('an instance of a class stays itself, and its container is new once for each version', () => {
  const [tracker, lists] = [new MutationTracker(), [new List()]];
  tracker.viewOf(lists, 0);
  const view = tracker.viewOf(lists, 1);
  expect(view).not.toBe(lists);
  expect(view[0]).toBe(lists[0]);
  expect(tracker.viewOf(lists, 1)).toBe(view);
});

test('cyclic and very deep data have a stable view', () => {
  const [tracker, root] = [new MutationTracker(), { children: new Array<object>() }];
  tracker.viewOf(root, 0);
  root.children.push(
    { root },
    Array.from({ length: 50_000 }).reduce<object>((next) => ({ next }), {}),
  );
  const view = tracker.viewOf(root, 1);
  expect([view === root, view === tracker.viewOf(root, 1)]).toEqual([false, true]);
});
