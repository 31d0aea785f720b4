/** Groups keys by their owner, in the order of their arrival, and adds up each owner's weight. Sans-I/O. */
import { PriorityQueue } from './priority-queue.ts';

interface Share {
  readonly owner: string;
  readonly weights: Map<string, number>;
  total: number;
}

export class Shares {
  total = 0;
  readonly #byOwner = new Map<string, Share>();
  readonly #byKey = new Map<string, Share>();
  readonly #heaviest = new PriorityQueue<string>();

  /** The owner with the most weight. */
  get largest(): string | undefined {
    return this.#heaviest.first?.key;
  }

  totalOf(owner: string | undefined): number {
    return owner === undefined ? 0 : (this.#byOwner.get(owner)?.total ?? 0);
  }

  ownerOf(key: string): string | undefined {
    return this.#byKey.get(key)?.owner;
  }

  keysOf(owner: string): readonly string[] {
    return [...(this.#byOwner.get(owner)?.weights.keys() ?? [])];
  }

  oldestOf(owner: string | undefined): string | undefined {
    return owner === undefined ? undefined : this.#byOwner.get(owner)?.weights.keys().next().value;
  }

  /** Deletes the key if it has no owner. A key whose owner and weight stay keeps its place. */
  set(key: string, owner: string | undefined, weight = 1): void {
    const before = this.#byKey.get(key);
    if (before?.owner === owner && before?.weights.get(key) === weight) return;
    if (before !== undefined) this.#delete(key, before);
    if (owner === undefined) return;
    const share = this.#byOwner.get(owner) ?? { owner, weights: new Map<string, number>(), total: 0 };
    this.#byOwner.set(owner, share);
    this.#byKey.set(key, share);
    share.weights.set(key, weight);
    this.#add(share, weight);
  }

  #delete(key: string, share: Share): void {
    this.#add(share, -(share.weights.get(key) ?? 0));
    this.#byKey.delete(key);
    share.weights.delete(key);
    if (share.weights.size > 0) return;
    this.#byOwner.delete(share.owner);
    this.#heaviest.delete(share.owner);
  }

  #add(share: Share, weight: number): void {
    this.total += weight;
    share.total += weight;
    this.#heaviest.set(share.owner, -share.total);
  }
}
