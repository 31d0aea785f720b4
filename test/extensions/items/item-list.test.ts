import { expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Item } from '../../../src/marks/item-types.ts';
import type { ItemsApp } from '../../../src/extensions/items/items-app.ts';
import { MirroredItems } from '../../../src/extensions/tabs/mirrored-items.ts';
import { ItemList } from '../../../src/extensions/items/item-list.ts';

/** An address, and the time of its new version, or `null` for its end. */
const change = fc.tuple(fc.constantFrom(...'abcdefghijkl'), fc.option(fc.nat(5)));

test('a list and its copy in another tab stay sorted, and only changed items are looked up and posted', async () => {
  const holds = fc.property(fc.array(fc.array(change), { minLength: 1 }), (batches) => {
    const [stored, list, tab] = [new Map<string, Item>(), new ItemList([]), new MirroredItems(['post'])];
    const itemAt = jest.fn((address: string) => stored.get(address));
    const readNews = tab.readerOf({ items: () => list.read(itemAt), replies: () => [] } as unknown as ItemsApp);
    for (const batch of batches) {
      for (const [address, publishedAt] of batch) {
        list.changed(address, stored.get(address));
        if (publishedAt === null) stored.delete(address);
        else stored.set(address, { address, publishedAt } as Item);
      }
      itemAt.mockClear();
      const [news, changed] = [readNews()!, [...new Map(batch).keys()]];
      tab.follow(news);
      const sorted = [...stored.values()].sort(
        (a, b) => a.publishedAt - b.publishedAt || a.address.localeCompare(b.address),
      );
      const posted = news.lists.flatMap(([, pieces]) => pieces.filter((piece) => !Array.isArray(piece)));
      expect(tab.items('post')).toEqual(sorted);
      expect(itemAt.mock.calls.flat()).toEqual(changed);
      expect(posted).toEqual(sorted.filter(({ address }) => changed.includes(address)));
    }
  });
  await fc.assert(holds, { seed: 1 });
});
