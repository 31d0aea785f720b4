/** The copy of items in a tab without the node. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { defineMarks, tabNode, withGossip, type ItemsApp } from '../../../src/index.ts';
import { MirroredItems } from '../../../src/extensions/tabs/mirrored-items.ts';

const entry = (address: string) => ({ address, data: { photo: Uint8Array.of(1, 2) } });

function leader(first: readonly object[] = []) {
  let list = first;
  const none: unknown[] = [];
  const read = new MirroredItems(['offer']).readerOf({ items: () => list, replies: () => none } as unknown as ItemsApp);
  const change = (now: readonly object[]) => ((list = now), structuredClone(read()!));
  return { read, change };
}

test('a tab that follows all news has each list of the tab with the node', async () => {
  const entries = [...'abcdefgh'].map(entry);
  const follows = (lists: object[][]): void => {
    const [{ change }, copy] = [leader(), new MirroredItems(['offer'])];
    for (const list of lists) expect([copy.follow(change([...list])), copy.items('offer')]).toEqual([true, list]);
  };
  await fc.assert(fc.property(fc.array(fc.shuffledSubarray(entries)), follows), { seed: 1 });
});

test('the news of one change among 1,000 items hold one item, and without a change there are none', () => {
  const list = Array.from({ length: 1_000 }, (_, at) => entry(`${at}`));
  const { read, change } = leader(list);
  read();
  const { lists } = change(list.with(500, entry('new')));
  expect([lists, read()]).toEqual([[['offer', [[0, 500], entry('new'), [501, 1_000]]]], undefined]);
});

test('a tab refuses news after a gap, also if another start has sent as many', () => {
  const [one, other, copy] = [leader(), leader(), new MirroredItems(['offer'])];
  copy.follow(one.change([entry('a')]));
  other.change([entry('b')]);
  one.change([]);
  expect([copy.follow(other.change([])), copy.follow(one.change([entry('c')]))]).toEqual([false, false]);
  expect(copy.items('offer')).toEqual([entry('a')]);
});

test('after a hand-over, only an item that has changed is a new object', () => {
  const copy = new MirroredItems(['offer']);
  copy.follow(leader().change([entry('a'), entry('b')]));
  const before = copy.items('offer');
  copy.follow(leader().change([entry('a'), entry('b')]));
  expect(copy.items('offer')).toBe(before);
  copy.follow(leader().change([entry('a'), { address: 'b', data: { photo: Uint8Array.of(1, 3) } }]));
  expect(copy.items('offer').map((one, at) => one === before[at])).toEqual([true, false]);
});

test('outside a page an app has no items, and refuses calls and a mark without `key`', async () => {
  const marks = defineMarks({ line: String, offer: { schema: Object, key: 'id', ttlMs: 86_400_000 } });
  const app = tabNode({ dir: 'server' }).run('lend', withGossip({}, { marks }));
  expect(app.items('offer')).toEqual([]);
  expect(() => app.items('line' as 'offer')).toThrow(expect.objectContaining({ code: 'HEARSAY_UNKNOWN_MARK' }));
  await expect(app.publish('line', 'hello')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  await expect(app.ready).rejects.toMatchObject({ code: 'HEARSAY_NOT_SUPPORTED' });
});
