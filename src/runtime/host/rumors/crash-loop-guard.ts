/**
 * Poison-message protection. After a restart, the rumors and timers that may have crashed the process are delivered one
 * by one, each after writing a crash counter to disk. An item that was in progress during five crashes is skipped,
 * since it would crash the next process too.
 */
import { Buffer } from '#platform';
import type { Store } from '../../../store/store.ts';

/**
 * A rumor or timer is skipped once the process has died this many times while delivering it (our choice). The process
 * may also die for unrelated reasons: with a limit of three, a busy node that was killed a thousand times skipped a
 * harmless message.
 */
const MAX_CRASHES = 5;

interface Note {
  readonly key: string;
  readonly crashes: number;
}

export class CrashLoopGuard {
  readonly #store: Pick<Store, 'readMeta' | 'writeMeta' | 'flush'>;
  readonly #noteKey: string;
  #note: Promise<Note | undefined> | undefined;
  /**
   * The rumor or timer being delivered, with its crash count from before the delivery. A clean stop writes that count
   * back to disk, since the interrupted delivery was no crash.
   */
  #current: Note | undefined;
  #isStopped = false;

  constructor(agent: string, store: Pick<Store, 'readMeta' | 'writeMeta' | 'flush'>) {
    this.#store = store;
    this.#noteKey = `~dying ${agent}`;
  }

  /**
   * Delivers one item, a rumor or a timer, after incrementing its crash counter on disk.
   * @param key identifies the item, also across restarts
   * @param handOver delivers the item, and calls back when its event is over
   * @param setAside called instead of `handOver` if the item has crashed too many processes
   */
  async run(key: string, handOver: (done: () => void) => void, setAside: (crashes: number) => void): Promise<void> {
    const note = await (this.#note ??= this.#read());
    if (this.#isStopped) return;
    // If no crash count is saved for this rumor or timer, assume one crash, since it is left over from a process that
    // ended during or before its delivery.
    const crashes = note?.key === key ? note.crashes : 1;
    if (crashes >= MAX_CRASHES) return setAside(crashes);
    this.#current = { key, crashes };
    this.#write({ key, crashes: crashes + 1 });
    await this.#store.flush();
    await new Promise<void>((resolve) => handOver(resolve));
    this.#current = undefined;
  }

  /** Notes a clean stop, which must not count as a crash for the rumor or timer that is being delivered. */
  stop(): void {
    this.#isStopped = true;
    if (this.#current !== undefined) this.#write(this.#current);
  }

  /** Clears the crash counter on disk, once no rumor or timer from before the restart is left to deliver. */
  end(): void {
    if (this.#note !== undefined && !this.#isStopped) this.#store.writeMeta(this.#noteKey, new Uint8Array(0));
  }

  async #read(): Promise<Note | undefined> {
    const value = await this.#store.readMeta(this.#noteKey);
    const crashes = value?.[0];
    return value === undefined || crashes === undefined
      ? undefined
      : { crashes, key: Buffer.from(value.subarray(1)).toString() };
  }

  #write({ key, crashes }: Note): void {
    this.#store.writeMeta(this.#noteKey, Buffer.concat([Uint8Array.of(crashes), Buffer.from(key)]));
  }
}
