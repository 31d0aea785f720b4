/**
 * Moves the records of keeper-stores.ts, which releases 0.4 and 0.5 used for anybody too, into the embedded database.
 * Each store is deleted once it has arrived, so what is left is the cursor, and the disk need not hold everything twice.
 */
import { dataIn } from '../../../../marks/payload-cbor-codec.ts';
import { pagesOf, under, type Entry, type KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';
import { RetiredValues } from '../../../../store/keeper/retired-values.ts';
import type { Store } from '../../../../store/store.ts';
import { KEPT } from '../keeper-database-adapter.ts';
import { positionIn, type SavedChain, type SavedKeeperStore } from '../keeper-stores.ts';
import type { StoredMailboxItem } from '../mailboxes.ts';
import { Importer, type ImportOptions } from './importer.ts';
import { itemKey, lastPartOf, storePath, summaryKey, type Chain } from './records.ts';

/** Disk space is freed each time that this much has moved (our choice). */
const RECLAIM_BYTES: number = 64 * 2 ** 20;

export async function convertRecords(store: Store, target: KeeperDatabase, options: ImportOptions): Promise<void> {
  const source = new RetiredValues(store, KEPT);
  if (!(await source.begin())) return;
  const importer = new Importer(target, 'convert', options);
  importer.report(false);
  let reclaimed = 0;
  for await (const page of pagesOf(source, under('shelf/')))
    for (const [key, record] of page) {
      const id = lastPartOf(key);
      await moveStore(source, importer, id, dataIn(record) as SavedKeeperStore);
      if (importer.bytes < reclaimed + RECLAIM_BYTES) continue;
      reclaimed = importer.bytes;
      await source.reclaim(['item/', `item/${id}~`]);
    }
  for await (const page of pagesOf(source, under('letter/'))) {
    const boxes = page.map(([, record]) => dataIn(record) as StoredMailboxItem);
    for (const to of new Set(boxes.map((box) => box.to)))
      await importer.addBoxes(
        to,
        boxes.filter((box) => box.to === to),
      );
    await source.delete(page.map(([key]) => key));
  }
  // A repair may have left records without their store, which nobody can ask for.
  for (const kind of ['chain/', 'summary/', 'item/'])
    for await (const page of pagesOf(source, under(kind))) await source.delete(page.map(([key]) => key));
  await source.reclaim(under(''));
  await source.finish();
  importer.report(true);
}

async function moveStore(
  source: RetiredValues,
  importer: Importer,
  id: string,
  saved: SavedKeeperStore,
): Promise<void> {
  const [by, usedMs, isClosed] = saved;
  const path = storePath(id);
  const chains: Record<string, { -readonly [Field in keyof Chain]: Chain[Field] }> = {};
  const moved = [`shelf/${id}`];
  const convert = ([key, value]: Entry): Entry[] => {
    const [kind, , name = '', digits] = key.split('/');
    const chain = chains[name];
    moved.push(key);
    if (kind === 'chain') {
      const position = positionIn(dataIn(value) as SavedChain);
      chains[name] = { ...position, first: position.last + 1, itemBytes: 0, neededBytes: 0, summaryBytes: 0 };
    }
    if (chain === undefined) return [];
    if (kind === 'summary') {
      chain.summaryBytes = value.length;
      return [[summaryKey(path, name), value]];
    }
    const number = Number(digits);
    chain.first = Math.min(chain.first, number);
    chain.itemBytes += value.length;
    if (number >= chain.whole) chain.neededBytes += value.length;
    return [[itemKey(path, name, number), value]];
  };
  async function* content(): AsyncGenerator<Entry[]> {
    for (const kind of ['chain', 'summary', 'item'])
      for await (const page of pagesOf(source, under(`${kind}/${id}/`))) yield page.flatMap(convert);
  }
  await importer.addStore(path, content(), () => ({ by, usedMs, isClosed, chains }));
  await source.delete(moved);
}
