/**
 * Moves the records of keeper-stores.ts, which releases 0.4 and 0.5 used for anybody too, into the embedded database.
 * Stores are deleted soon after they arrive, so what is left is the cursor, and the disk holds little twice.
 */
import { dataIn } from '../../../../marks/payload-cbor-codec.ts';
import { pagesOf, under, type Entry, type KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';
import { RetiredValues } from './storage/retired-values.ts';
import type { Store } from '../../../../store/store.ts';
import { KEPT, positionIn, type SavedChain, type SavedKeeperStore } from '../keeper-stores.ts';
import type { StoredMailboxItem } from '../mailboxes.ts';
import { Importer, type ImportOptions } from './importer.ts';
import { ITEM_BYTES } from '../../wire.ts';
import { itemKey, lastPartOf, storePath, summaryKey, type Chain } from './records.ts';

/** Disk space is freed each time that this much has moved (our choice). */
const RECLAIM_BYTES: number = 64 * 2 ** 20;
const DELETIONS_AT_ONCE = 1_024;
/** In the order in which a store needs them. */
const KINDS = ['chain', 'summary', 'item'];

export async function convertRecords(store: Store, target: KeeperDatabase, options: ImportOptions): Promise<void> {
  const source = new RetiredValues(store, KEPT);
  if (!(await source.begin())) return;
  const importer = new Importer(target, 'convert', options);
  importer.report(false);
  await moveStores(source, importer);
  for await (const page of pagesOf(source, under('letter/'))) {
    const boxes = page.map(([, record]) => dataIn(record) as StoredMailboxItem);
    const mailboxes = new Map<string, StoredMailboxItem[]>();
    for (const box of boxes) mailboxes.set(box.to, [...(mailboxes.get(box.to) ?? []), box]);
    await Promise.all(Array.from(mailboxes, ([to, items]) => importer.addBoxes(to, items)));
    await source.delete(page.map(([key]) => key));
  }
  // A repair may have left records without their store, which nobody can ask for.
  for (const kind of KINDS)
    for await (const page of pagesOf(source, under(kind))) await source.delete(page.map(([key]) => key));
  await source.reclaim(under(''));
  await source.finish();
  importer.report(true);
}

/** A merge join: the records of each kind are sorted by their store, so one scan of each serves all stores. */
async function moveStores(source: RetiredValues, importer: Importer): Promise<void> {
  const scans = KINDS.map((kind) => new Scan(source, kind));
  const moved: string[] = [];
  async function* recordsOf(id: string): AsyncGenerator<readonly Entry[]> {
    for (const scan of scans)
      for await (const page of scan.of(id)) {
        moved.push(...page.map(([key]) => key));
        yield page;
      }
  }
  let reclaimed = 0;
  for await (const page of pagesOf(source, under('shelf/')))
    for (const [key, record] of page) {
      const id = lastPartOf(key);
      await addStore(importer, id, dataIn(record) as SavedKeeperStore, recordsOf(id));
      moved.push(key);
      if (moved.length < DELETIONS_AT_ONCE) continue;
      await source.delete(moved.splice(0));
      if (importer.bytes < reclaimed + RECLAIM_BYTES) continue;
      reclaimed = importer.bytes;
      await source.reclaim(['item/', `item/${id}~`]);
    }
  await source.delete(moved);
}

class Scan {
  readonly #kind: string;
  readonly #pages: AsyncIterator<readonly Entry[], undefined>;
  /** Read, and not yet asked for. `undefined` at the end. */
  #ahead: readonly Entry[] | undefined = [];

  constructor(source: RetiredValues, kind: string) {
    this.#kind = kind;
    this.#pages = pagesOf(source, under(`${kind}/`));
  }

  /** The records of one store. Ask in the order of the ids. */
  async *of(id: string): AsyncGenerator<readonly Entry[]> {
    const [from, to] = under(`${this.#kind}/${id}/`);
    while (this.#ahead !== undefined) {
      const next = this.#ahead.findIndex(([key]) => key >= to);
      const end = next < 0 ? this.#ahead.length : next;
      yield this.#ahead.slice(0, end).filter(([key]) => key >= from);
      this.#ahead = this.#ahead.slice(end);
      if (this.#ahead.length > 0) return;
      this.#ahead = (await this.#pages.next()).value;
    }
  }
}

async function addStore(
  importer: Importer,
  id: string,
  saved: SavedKeeperStore,
  records: AsyncIterable<readonly Entry[]>,
): Promise<void> {
  const [by, usedMs, isClosed] = saved;
  const path = storePath(id);
  const chains: Record<string, { -readonly [Field in keyof Chain]: Chain[Field] }> = {};
  const convert = ([key, value]: Entry): Entry[] => {
    const [kind, , name = '', digits] = key.split('/');
    const chain = chains[name];
    if (kind === 'chain') {
      const position = positionIn(dataIn(value) as SavedChain);
      chains[name] = {
        ...position,
        first: position.last + 1,
        itemBytes: 0,
        neededBytes: 0,
        summaryBytes: 0,
        charge: ITEM_BYTES,
      };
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
    for await (const page of records) yield page.flatMap(convert);
  }
  await importer.addStore(path, content(), () => ({ by, usedMs, isClosed, chains }));
}
