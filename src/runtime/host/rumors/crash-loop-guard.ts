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
   * The rumor or timer being delivered, with the number of times that the process has died while delivering it. Before
   * a delivery, that number plus one is written to disk, in case the process dies again. A clean shutdown during the
   * delivery is no crash, so it writes the number from this field back.
   */
  #current: Note | undefined;
  #isStopped = false;

  constructor(agent: string, store: Pick<Store, 'readMeta' | 'writeMeta' | 'flush'>) {
    this.#store = store;
    this.#noteKey = `~dying ${agent}`;
  }

  /**
   * Delivers one item, a rumor or a timer, that is left over from before a restart. First it increments a counter on
   * disk of how often the process has died while delivering this item.
   * @param key identifies the item, also across restarts
   * @param handOver delivers the item, and calls back when its event is over
   * @param setAside called instead of `handOver` if the item has crashed the process too often, and is therefore
   *   skipped
   */
  async run(key: string, handOver: (done: () => void) => void, setAside: (crashes: number) => void): Promise<void> {
    const note = await (this.#note ??= this.#read());
    if (this.#isStopped) return;
    // A counter on disk records how often the process has died while delivering one rumor or timer. If there is no
    // counter for the one being delivered now, assume one crash, since the previous process ended before it had
    // finished delivering it.
    const crashes = note?.key === key ? note.crashes : 1;
    if (crashes >= MAX_CRASHES) return setAside(crashes);
    this.#current = { key, crashes };
    this.#write({ key, crashes: crashes + 1 });
    await this.#store.flush();
    await new Promise<void>((resolve) => handOver(resolve));
    this.#current = undefined;
  }

  /**
   * Call this on a clean shutdown. The rumor or timer that is being delivered was counted on disk in advance as having
   * crashed the process, so this method takes that count back.
   */
  stop(): void {
    this.#isStopped = true;
    if (this.#current !== undefined) this.#write(this.#current);
  }

  /**
   * Deletes from disk the count of how often the process has died while delivering a rumor or timer. Call it once no
   * rumor or timer from before the restart is left to deliver.
   */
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
