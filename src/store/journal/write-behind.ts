/**
 * Brings the journal's changes into the database, every few seconds. Until then they are in RAM and in the journal.
 */
import { Buffer, unref } from '#platform';
import { double, isDamage, put, putInPlace, storeError, VIEW } from '../database/database.ts';
import type { Database, Operation } from '../database/database.ts';
import type { Recover } from '../database/database-handle.ts';
import { logKey, valueKey } from '../database/key-layout.ts';
import { GrowableBuffer } from '../seen-log/growable-buffer.ts';
import type { Sequence } from '../seen-log/sequence.ts';
import { ID_RECORD_BYTES } from '../seen/id-record.ts';

/** A restart reads this much of the journal again. Our choice: a quiet node writes several messages at once. */
const DELAY_MS = 5_000;
/** A database that took nothing is tried again after this while. Our choice. */
const RETRY_MS = 1_000;
/** Past it, changes do not wait for that. Our choice. */
const MAX_WAITING_BYTES: number = 4 * 1024 * 1024;
/** How much of the journal may be missing in a broken database. Our choice. */
const MAX_STUCK_BYTES: number = 64 * 1024 * 1024;
/** A node-wide value: the database has everything before this position of the journal. */
export const CHECKPOINT_KEY: Uint8Array = valueKey('~journal');
/** The same for rumors: there are none before this position, so a start need not look there. */
export const RUMORS_KEY: Uint8Array = valueKey('~rumors');

export interface WriteBehindPort {
  readonly db: Database;
  /** Whether every write must survive a power cut. */
  readonly isSynced: boolean;
  readonly sequence: Sequence;
  readonly recover: Recover;
  /** Where the first record begins that has rumors, or `Infinity`. */
  rumorsFrom(): number;
  /** The database takes nothing. Called again only after it did take something. */
  refused(error: unknown): void;
  /** @param count records of ids that are in the database from now on */
  wroteIds(count: number): void;
}

export class WriteBehind {
  readonly #port: WriteBehindPort;
  /** The last change of each key. */
  #operations = new Map<string, Operation>();
  readonly #ids = new GrowableBuffer();
  #bytes = 0;
  /** The journal's records up to here were added. */
  #end: number;
  /** The database has everything before this position of the journal. */
  #checkpoint: number;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #busy: Promise<void> | undefined;
  #hasFailed = false;
  #hasReported = false;
  #isStopped = false;

  constructor(port: WriteBehindPort, checkpoint: number) {
    this.#port = port;
    this.#checkpoint = this.#end = checkpoint;
  }

  /** The database takes nothing, and too much waits for it. */
  get isStuck(): boolean {
    return this.#hasFailed && this.#end - this.#checkpoint > MAX_STUCK_BYTES;
  }

  /** The database has to be reopened before its next write. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Adds the changes of one record. @param end where it ends in the journal */
  add(operations: readonly Operation[], ids: Uint8Array, end: number): void {
    for (const operation of operations) {
      this.#operations.set(nameOf(operation.key), operation);
      this.#bytes += operation.key.length + (operation.type === 'put' ? operation.value.length : 0);
    }
    this.#addIds(ids);
    this.#end = end;
    if (this.#bytes > MAX_WAITING_BYTES && this.#busy === undefined && !this.#hasFailed) void this.flush();
    else this.#scheduleFlush();
  }

  /** Reads from the database while nothing is written. @param read gets the changes that are not in the database yet */
  read<T>(read: (pending: ReadonlyMap<string, Operation>) => Promise<T>): Promise<T> {
    return this.#exclusively(() =>
      read(this.#operations).catch(async (error: unknown) => {
        if (this.#port.recover === undefined || isDamage(storeError(error))) throw error;
        await this.#port.recover();
        return read(this.#operations);
      }),
    );
  }

  /** Writes an entry that is not in the journal, at once. Rejects if the database does not take it. */
  writeNow(operation: Operation): Promise<void> {
    const { db, recover, isSynced } = this.#port;
    return this.#exclusively(async () => {
      try {
        if (this.#hasFailed) await recover?.();
        await db.batch<Uint8Array, Uint8Array>([operation], { ...VIEW, sync: isSynced } as typeof VIEW);
      } catch (error) {
        this.#hasFailed = true;
        throw storeError(error);
      }
    });
  }

  /** Resolves when the database has everything, or did not take it. */
  flush(): Promise<void> {
    return this.#exclusively(() => this.#write());
  }

  /**
   * Flushes so that everything in the database survives a power cut. Call it before the journal drops a part.
   * @returns the checkpoint
   */
  async sync(): Promise<number> {
    // A database that fails is tried again once a second, and not whenever there is something to drop.
    if (!this.#hasFailed) await this.#exclusively(() => this.#write(true));
    return this.#checkpoint;
  }

  /** Flushes for the last time. The journal keeps what the database does not take. */
  close(): Promise<void> {
    return this.#exclusively(async () => {
      await this.#write();
      this.stop();
    });
  }

  /** Writes nothing any more. */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /** Call it when another write to the database failed: the next one must reopen it. */
  failed(): void {
    this.#hasFailed = true;
  }

  /**
   * One at a time: a checkpoint must not overtake the changes before it, and a database that is being reopened cannot
   * be read.
   */
  async #exclusively<T>(work: () => Promise<T>): Promise<T> {
    while (this.#busy !== undefined) await this.#busy;
    const result = work();
    const over = (): void => void (this.#busy = undefined);
    this.#busy = result.then(over, over);
    return result;
  }

  #scheduleFlush(): void {
    this.#timer ??= unref(
      setTimeout(
        () => {
          this.#timer = undefined;
          void this.flush();
        },
        this.#hasFailed ? RETRY_MS : DELAY_MS,
      ),
    );
  }

  #addIds(ids: Uint8Array): void {
    if (ids.length === 0) return;
    const at = this.#ids.extend(ids.length);
    this.#ids.bytes.set(ids, at);
    this.#bytes += ids.length;
  }

  async #write(isSynced = false): Promise<void> {
    if (this.#isStopped || (this.#checkpoint === this.#end && !isSynced)) return;
    const { db, sequence, recover, rumorsFrom, wroteIds } = this.#port;
    const taken = this.#operations;
    const end = this.#end;
    const idBytes = this.#ids.length;
    const ids = idBytes === 0 ? undefined : this.#ids.take();
    this.#operations = new Map();
    this.#bytes = 0;
    const rumorsAt = Math.min(end, rumorsFrom());
    const operations = [...taken.values(), put(CHECKPOINT_KEY, double(end)), put(RUMORS_KEY, double(rumorsAt))];
    if (ids !== undefined) operations.push(putInPlace(logKey(sequence.take()), ids));
    const options = { ...VIEW, sync: isSynced || this.#port.isSynced };
    try {
      if (this.#hasFailed) await recover?.();
      this.#hasFailed = false;
      await db.batch<Uint8Array, Uint8Array>(operations, options);
    } catch (error) {
      this.#hasFailed = true;
      if (!this.#hasReported) this.#port.refused(error);
      this.#hasReported = true;
      for (const [name, operation] of this.#operations) taken.set(name, operation);
      this.#operations = taken;
      if (ids !== undefined) this.#addIds(ids.subarray(0, idBytes));
      return this.#scheduleFlush();
    }
    this.#checkpoint = end;
    this.#hasReported = false;
    wroteIds(idBytes / ID_RECORD_BYTES);
  }
}

/** Bytes as a key of a `Map`. */
export function nameOf(key: Uint8Array): string {
  // V8 keeps an array of up to 64 bytes on its heap, and would have to move it to make its `buffer`.
  if (key.length <= 64) return String.fromCharCode.apply(undefined, key as unknown as number[]);
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}
