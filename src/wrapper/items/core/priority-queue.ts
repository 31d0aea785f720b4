/** An indexed binary min-heap: each key has one priority, which can change. Sans-I/O. */

interface Slot<Key> {
  readonly key: Key;
  readonly priority: number;
}

export class PriorityQueue<Key> {
  readonly #heap: Slot<Key>[] = [];
  readonly #places = new Map<Key, number>();

  /** The key with the lowest priority. */
  get first(): Slot<Key> | undefined {
    return this.#heap[0];
  }

  set(key: Key, priority: number): void {
    this.#settle(this.#places.get(key) ?? this.#heap.length, { key, priority });
  }

  delete(key: Key): void {
    const at = this.#places.get(key);
    if (at === undefined) return;
    this.#places.delete(key);
    const last = this.#heap.pop();
    if (last !== undefined && at < this.#heap.length) this.#settle(at, last);
  }

  /** Moves a hole up or down until the slot fits there. */
  #settle(hole: number, slot: Slot<Key>): void {
    let at = hole;
    for (let next = this.#swapFor(at, slot); next !== undefined; next = this.#swapFor(at, slot)) {
      this.#put(at, this.#heap[next] as Slot<Key>);
      at = next;
    }
    this.#put(at, slot);
  }

  #swapFor(at: number, { priority }: Slot<Key>): number | undefined {
    const parent = (at - 1) >> 1;
    if (at > 0 && this.#priorityAt(parent) > priority) return parent;
    const left = 2 * at + 1;
    const child = this.#priorityAt(left + 1) < this.#priorityAt(left) ? left + 1 : left;
    return this.#priorityAt(child) < priority ? child : undefined;
  }

  #priorityAt(at: number): number {
    return this.#heap[at]?.priority ?? Infinity;
  }

  #put(at: number, slot: Slot<Key>): void {
    this.#heap[at] = slot;
    this.#places.set(slot.key, at);
  }
}
