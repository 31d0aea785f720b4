/**
 * After a start: what may have killed the process before is handed over one by one, each with a note on disk. After
 * five deaths over the same thing it is set aside, since it would kill the next process too.
 */
import { Buffer } from '#platform';
import type { Store } from '../../../store/store.ts';

/** Our choice. With three, a busy node that was killed a thousand times set aside a harmless message. */
const MAX_CRASHES = 5;

interface Note {
  readonly key: string;
  readonly crashes: number;
}

export class CrashLoopGuard {
  readonly #store: Pick<Store, 'readMeta' | 'writeMeta' | 'flush'>;
  readonly #noteKey: string;
  #note: Promise<Note | undefined> | undefined;
  /** What the agent has now, as if it survived that. */
  #current: Note | undefined;
  #isStopped = false;

  constructor(agent: string, store: Pick<Store, 'readMeta' | 'writeMeta' | 'flush'>) {
    this.#store = store;
    this.#noteKey = `~dying ${agent}`;
  }

  /**
   * @param key names it, also after the next start
   * @param handOver calls back when its event is over
   * @param setAside called instead if `deaths` processes have died over it
   */
  async run(key: string, handOver: (done: () => void) => void, setAside: (crashes: number) => void): Promise<void> {
    const note = await (this.#note ??= this.#read());
    if (this.#isStopped) return;
    // That it is here means that one process has died over it, or before it.
    const crashes = note?.key === key ? note.crashes : 1;
    if (crashes >= MAX_CRASHES) return setAside(crashes);
    this.#current = { key, crashes };
    this.#write({ key, crashes: crashes + 1 });
    await this.#store.flush();
    await new Promise<void>((resolve) => handOver(resolve));
    this.#current = undefined;
  }

  /** The agent is stopped. It has not died of what it is busy with. */
  stop(): void {
    this.#isStopped = true;
    if (this.#current !== undefined) this.#write(this.#current);
  }

  /** Nothing is left to hand over. */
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
