/** Groups keys by their owner, and adds up each owner's weight. Sans-I/O. */
import { PriorityQueue } from './priority-queue.ts';

interface Share {
  readonly owner: string;
  readonly weights: Map<string, number>;
  total: number;
  /** Set if the keys have times. */
  byTime?: PriorityQueue<string>;
}

export class Shares {
  total = 0;
  readonly #byOwner = new Map<string, Share>();
  readonly #byKey = new Map<string, Share>();
  readonly #heaviest = new PriorityQueue<string>();
  #arrivals = 0;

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

  /** By time, and then by arrival. */
  oldestOf(owner: string | undefined): string | undefined {
    const share = owner === undefined ? undefined : this.#byOwner.get(owner);
    return share?.byTime?.first?.key ?? share?.weights.keys().next().value;
  }

  /**
   * Deletes the key if it has no owner.
   * @param time a saved one. A share that evicts needs it, since a start reads the records in any order
   */
  set(key: string, owner: string | undefined, weight = 1, time?: number): void {
    this.#weigh(key, owner, weight);
    if (time === undefined) return;
    const share = this.#byKey.get(key);
    if (share === undefined) return;
    share.byTime ??= new PriorityQueue();
    this.#arrivals += 1;
    if (share.byTime.priorityOf(key) !== time) share.byTime.set(key, time, this.#arrivals);
  }

  #weigh(key: string, owner: string | undefined, weight: number): void {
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
    share.byTime?.delete(key);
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
