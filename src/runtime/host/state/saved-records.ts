/** Records of the runtime itself, which stand in the store under a name that no app has. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { Store } from '../../../store/store.ts';

/** The delay before a failed write is repeated (our choice). */
const RETRY_MS = 1_000;

/** Gives a record's value at the time of the write, so that many changes cost one encoding. `undefined` deletes. */
export type Snapshot = () => unknown;

export async function readRecords(store: Store, name: string): Promise<ReadonlyMap<string, unknown>> {
  if (!store.agents.includes(name)) return new Map();
  return new Map(await store.scanAgent(name, (key, value) => [key, dataIn(value)] as const));
}

export class SavedRecords {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #name: string;
  readonly #retry: Alarm;
  #changed = new Map<string, Snapshot>();
  /** The number of appends that have not ended. */
  #writing = 0;

  constructor(store: Store, clock: Clock, name: string) {
    this.#store = store;
    this.#clock = clock;
    this.#name = name;
    this.#retry = new Alarm(clock, () => this.write());
  }

  change(key: string, snapshot: Snapshot): void {
    this.#changed.set(key, snapshot);
  }

  /** Appends all changes as one atomic write. If it fails, they are written again a little later. */
  write(done?: (isSaved: boolean) => void): void {
    const changed = this.#changed;
    if (changed.size === 0 && done === undefined) return;
    this.#changed = new Map();
    const saves = [...changed].map(([key, snapshot]) => ({ key, value: encoded(snapshot()) }));
    this.#writing += 1;
    this.#store.append({ agent: this.#name, saves }, (error) => {
      this.#writing -= 1;
      if (error !== undefined) {
        this.#changed = new Map([...changed, ...this.#changed]);
        this.#retry.set(this.#clock.now() + RETRY_MS);
      }
      done?.(error === undefined);
    });
  }

  /** Writes the changes. @returns whether all so far are on disk */
  saved(): Promise<boolean> {
    if (this.#changed.size === 0 && this.#writing === 0) return Promise.resolve(true);
    return new Promise((resolve) => this.write(resolve));
  }

  close(): void {
    this.write();
    this.#retry.stop();
  }
}

function encoded(value: unknown): Uint8Array | undefined {
  return value === undefined ? undefined : encodePayload(value, Infinity);
}
