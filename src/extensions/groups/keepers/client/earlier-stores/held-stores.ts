/**
 * The closed stores that this device has read, and that their keeper holds until a member says that the successor has
 * taken their place. The list is saved, since filling the successor can take many visits. Sans-I/O.
 */
import type { PeerId } from '../../../../../base/ids.ts';
import type { Supersession } from '../../../../keepers/wire.ts';

/** `isAllRead` is false if the store has data that this device did not take, such as an unopened document. */
type Held = readonly [keeper: PeerId, storeId: string, isAllRead: boolean];

export interface HeldStoresPort {
  readonly saved: ReadonlyMap<string, unknown>;
  save(key: string, value: unknown): void;
  /** Call {@link HeldStores.answered} with the keeper's answer. */
  supersede(keeper: PeerId, supersession: Supersession): void;
}

/** An upgrade copies the saved values whose keys begin with `keeper-retired` to the upgraded group. */
const KEY = 'keeper-retired-held';
/** A store that drops off the list expires like an open one (our choice: 16 stores at each of four keepers). */
const MAX_HELD = 64;
/** The pause before a request that failed is repeated (our choice). */
const RETRY_MS = 60_000;

export class HeldStores {
  readonly #port: HeldStoresPort;
  #all: readonly Held[];
  readonly #askedMs = new WeakMap<Held, number>();

  constructor(port: HeldStoresPort) {
    this.#port = port;
    this.#all = (port.saved.get(KEY) as readonly Held[] | undefined) ?? [];
  }

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  add(keeper: PeerId, storeId: string, isAllRead: boolean): void {
    this.#set([...this.#without(storeId), [keeper, storeId, isAllRead] as const].slice(-MAX_HELD));
  }

  /**
   * Call it while the keeper has all of this device's data and sealed boxes.
   * @param hasHistory whether its current store has the whole history, and not only what followed the rotation
   */
  supersedeAt(keeper: PeerId, hasHistory: boolean, nowMs: number): void {
    for (const held of this.#all) {
      const [at, shelf, isAllRead] = held;
      if (at !== keeper || Math.abs(nowMs - (this.#askedMs.get(held) ?? -Infinity)) < RETRY_MS) continue;
      this.#askedMs.set(held, nowMs);
      this.#port.supersede(keeper, { shelf, isWhole: hasHistory && isAllRead });
    }
  }

  answered(storeId: string, refused: string | undefined): void {
    if (refused === undefined || refused === 'forbidden') this.#set(this.#without(storeId));
  }

  #without(storeId: string): readonly Held[] {
    return this.#all.filter(([, id]) => id !== storeId);
  }

  #set(all: readonly Held[]): void {
    this.#all = all;
    this.#port.save(KEY, all.length === 0 ? undefined : all);
  }
}
