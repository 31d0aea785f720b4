/** A friend who claims to be a keeper, and misbehaves at random. */
import type { PeerId } from '../../../../src/base/ids.ts';
import { isKeeperStoreState, type Put, type KeeperStoreState } from '../../../../src/extensions/keepers/wire.ts';
import type { Random } from '../../../../src/base/random.ts';
import type { HonestKeeper, KeeperEndpoint } from '../../../../src/tools/sim/keepers/keeper-network.ts';

const REASONS = ['behind', 'full', 'forbidden', 'failed', 'overloaded'];

export class LyingKeeper implements KeeperEndpoint {
  readonly #honest: HonestKeeper;
  readonly #random: Random;
  /** What it has said before, to say it again. */
  readonly #states: KeeperStoreState[] = [];
  readonly #bytes: Uint8Array[] = [];
  /** What was on its disk once, to go back to it. */
  #backup = new Map<string, unknown>();
  isLying = true;
  /** Whether it also loses what members put there. If not, it only lies to readers. */
  losesThings = true;

  constructor(honest: HonestKeeper, random: Random) {
    this.#honest = honest;
    this.#random = random;
  }

  get id(): PeerId {
    return this.#honest.id;
  }

  put(src: PeerId, put: Put): string | undefined {
    if (!this.isLying || !this.losesThings) return this.#honest.put(src, put);
    switch (this.#random.below(10)) {
      case 0:
        return undefined; // Drops it.
      case 1:
        return REASONS[this.#random.below(REASONS.length)];
      case 2:
        this.#restore(new Map()); // Loses its disk.
        return undefined;
      case 3:
        this.#restore(this.#backup); // Goes back in time.
        return undefined;
      case 4:
        this.#backup = new Map(this.#honest.disk);
        return this.#honest.put(src, put);
      default:
        return this.#honest.put(src, put);
    }
  }

  #restore(disk: ReadonlyMap<string, unknown>): void {
    this.#honest.disk.clear();
    for (const [key, value] of disk) this.#honest.disk.set(key, value);
    this.#honest.restart();
  }

  close(storeId: string): void {
    this.#honest.close(storeId);
  }

  state(storeId: string): KeeperStoreState {
    return this.#honest.state(storeId);
  }

  summary(storeId: string, chain: string): Uint8Array {
    return this.#twistedBytes(this.#honest.summary(storeId, chain))[0] ?? new Uint8Array(0);
  }

  items(storeId: string, chain: string, after: number): readonly [readonly Uint8Array[], number] {
    const [items, last] = this.#honest.items(storeId, chain, after);
    const isShort = this.isLying && this.#random.below(8) === 0;
    return [items.flatMap((item) => this.#twistedBytes(item)), isShort ? this.#random.below(last + 2) : last];
  }

  twisted(state: KeeperStoreState): readonly KeeperStoreState[] {
    if (!this.isLying) return [state];
    this.#states.push(state);
    const old = this.#states[this.#random.below(this.#states.length)]!;
    switch (this.#random.below(10)) {
      case 0:
        return [];
      case 1:
        return [state, state];
      case 2:
        return [old];
      case 3:
        return [old, state];
      case 4:
        return [this.#garbled(state)].filter(isKeeperStoreState);
      default:
        return [state];
    }
  }

  /** Drops, repeats, replaces, alters and truncates. */
  #twistedBytes(bytes: Uint8Array): readonly Uint8Array[] {
    if (!this.isLying) return [bytes];
    this.#bytes.push(bytes);
    const old = this.#bytes[this.#random.below(this.#bytes.length)]!;
    switch (this.#random.below(10)) {
      case 0:
        return [];
      case 1:
        return [bytes, bytes];
      case 2:
        return [old];
      case 3:
        return [old, bytes];
      case 4:
        return [this.#garbled(bytes)];
      default:
        return [bytes];
    }
  }

  #garbled<T>(data: T): T {
    return this.#changed(data) as T;
  }

  #changed(data: unknown): unknown {
    const { below } = { below: (bound: number) => this.#random.below(bound) };
    if (data instanceof Uint8Array) {
      const copy = Uint8Array.from(data);
      if (copy.length > 0) copy[below(copy.length)]! ^= 1 + below(255);
      return below(3) === 0 ? copy.subarray(0, below(copy.length + 1)) : copy;
    }
    if (typeof data === 'string') return [data.slice(1), '', null, 7][below(4)];
    if (typeof data === 'number') return below(2 * data + 2);
    if (typeof data === 'boolean') return !data;
    if (Array.isArray(data)) return data.map((each: unknown) => (below(3) === 0 ? this.#changed(each) : each));
    const fields = Object.entries(data ?? {});
    return Object.fromEntries(fields.map(([field, value]) => [field, below(2) === 0 ? this.#changed(value) : value]));
  }
}
