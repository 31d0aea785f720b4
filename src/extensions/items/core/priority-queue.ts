/** An indexed binary min-heap: each key has one priority, which can change. Sans-I/O. */

interface Slot<Key> {
  readonly key: Key;
  readonly priority: number;
  readonly tieBreak: number;
}

export class PriorityQueue<Key> {
  readonly #heap: Slot<Key>[] = [];
  readonly #places = new Map<Key, number>();

  /** The key with the lowest priority. */
  get first(): Slot<Key> | undefined {
    return this.#heap[0];
  }

  priorityOf(key: Key): number | undefined {
    const at = this.#places.get(key);
    return at === undefined ? undefined : this.#heap[at]?.priority;
  }

  set(key: Key, priority: number, tieBreak = 0): void {
    this.#settle(this.#places.get(key) ?? this.#heap.length, { key, priority, tieBreak });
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

  #swapFor(at: number, slot: Slot<Key>): number | undefined {
    const heap = this.#heap;
    const parent = (at - 1) >> 1;
    if (at > 0 && precedes(slot, heap[parent])) return parent;
    const left = 2 * at + 1;
    const child = precedes(heap[left + 1], heap[left]) ? left + 1 : left;
    return precedes(heap[child], slot) ? child : undefined;
  }

  #put(at: number, slot: Slot<Key>): void {
    this.#heap[at] = slot;
    this.#places.set(slot.key, at);
  }
}

function precedes(one: Slot<unknown> | undefined, other: Slot<unknown> | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  return one.priority === other.priority ? one.tieBreak < other.tieBreak : one.priority < other.priority;
}
