/** Adds stores and boxes from elsewhere to a keeper's database, whatever its limits. Each call may be repeated. */
import {
  PAGE_BYTES,
  PAGE_ENTRIES,
  textOf,
  type Entry,
  type KeeperDatabase,
} from '../../../../store/keeper/keeper-database.ts';
import type { StoredMailboxItem } from '../mailboxes.ts';
import { Heads } from './heads.ts';
import { asMailbox, boxKey, commitOf, mailboxPath, sizeOf, sum, type StoreHead } from './records.ts';

export interface ImportProgress {
  /** `convert`: from the records of 0.4 and 0.5, in the directory. `copy`: from there to another database. */
  readonly step: 'convert' | 'copy';
  /** These count from the start of this process. */
  readonly stores: number;
  readonly boxes: number;
  readonly bytes: number;
  /** The stores that the target had already, with other content. It keeps its own, since chains cannot be merged. */
  readonly skipped: number;
  readonly isDone: boolean;
}

export interface ImportOptions {
  /** Stops the import, which the next start resumes. */
  readonly signal?: AbortSignal | undefined;
  /** Called for each store and mailbox, and never if there is nothing to import. */
  readonly onImport?: ((progress: ImportProgress) => void) | undefined;
}

export class Importer {
  readonly #heads: Heads;
  readonly #step: ImportProgress['step'];
  readonly #options: ImportOptions;
  readonly #counts = { stores: 0, boxes: 0, bytes: 0, skipped: 0 };

  constructor(target: KeeperDatabase, step: ImportProgress['step'], options: ImportOptions) {
    this.#heads = new Heads(target);
    this.#step = step;
    this.#options = options;
  }

  get bytes(): number {
    return this.#counts.bytes;
  }

  /**
   * The head goes last, so nobody sees a part of a store.
   * @param headOf called once `content` is read
   */
  async addStore(path: string, content: AsyncIterable<readonly Entry[]>, headOf: () => StoreHead): Promise<void> {
    const { database } = this.#heads;
    let puts: readonly Entry[] = [];
    let isAbsent = true;
    for await (const page of content) {
      this.#options.signal?.throwIfAborted();
      puts = [...puts, ...page];
      if (puts.length < PAGE_ENTRIES && sum(puts.map(([, value]) => value.length)) < PAGE_BYTES) continue;
      isAbsent &&= await database.commit({ guard: path, was: undefined, puts });
      puts = [];
    }
    const head = headOf();
    isAbsent &&= await database.commit(commitOf(path, undefined, undefined, { head, puts }));
    const isThere = isAbsent || textOf((await database.get([path]))[0]) === JSON.stringify(head);
    this.#counts[isThere ? 'stores' : 'skipped'] += 1;
    this.#counts.bytes += sizeOf(head);
    this.report(false);
  }

  async addBoxes(to: string, items: readonly Omit<StoredMailboxItem, 'to'>[]): Promise<void> {
    this.#options.signal?.throwIfAborted();
    const path = mailboxPath(to);
    let addedBytes = 0;
    await this.#heads.insist(path, (head) => {
      const mailbox = asMailbox(head);
      const fresh = items.filter(({ number }) => !mailbox.boxes.some((box) => box.number === number));
      if (fresh.length === 0) return undefined;
      const added = fresh.map(({ number, by, atMs, bytes }) => ({ number, by, atMs, length: bytes.length }));
      const boxes = [...mailbox.boxes, ...added].sort((a, b) => a.number - b.number);
      const last = Math.max(mailbox.last, ...added.map(({ number }) => number));
      addedBytes = sizeOf({ last, boxes }) - sizeOf(head);
      return { head: { last, boxes }, puts: fresh.map(({ number, bytes }) => [boxKey(path, number), bytes]) };
    });
    this.#counts.boxes += items.length;
    this.#counts.bytes += addedBytes;
    this.report(false);
  }

  report(isDone: boolean): void {
    this.#options.onImport?.({ step: this.#step, ...this.#counts, isDone });
  }
}
