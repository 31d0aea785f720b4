/**
 * The bounded FIFO index of quarantined rumors, whose kind or mark this code does not know. It has only their ids and
 * sizes; the rumors are among the agent's saved values. Sans-I/O.
 */
import type { RumorId } from '../../base/ids.ts';

export interface QuarantineEntry {
  readonly id: RumorId;
  /** The entry's sequence number, which orders eviction. */
  readonly order: number;
  readonly bytes: number;
}

export interface QuarantineLimits {
  readonly maxQuarantined: number;
  readonly maxQuarantinedBytes: number;
}

export class Quarantine {
  readonly #limits: QuarantineLimits;
  /** The size of each quarantined rumor by id, oldest first. */
  readonly #sizes: Map<RumorId, number> = new Map();
  #bytes = 0;
  #nextOrder = 0;

  /** @param entries the quarantined rumors from previous runs, in any order */
  constructor(limits: QuarantineLimits, entries: readonly QuarantineEntry[]) {
    this.#limits = limits;
    for (const { id, order, bytes } of [...entries].sort((a, b) => a.order - b.order)) {
      this.#put(id, bytes);
      this.#nextOrder = order + 1;
    }
  }

  has(id: RumorId): boolean {
    return this.#sizes.has(id);
  }

  /**
   * Adds a rumor, and evicts the oldest to make room.
   * @returns the evicted rumors, and the new entry's `order`: `undefined` if it is larger than the whole quarantine
   */
  add(id: RumorId, bytes: number): { readonly order: number | undefined; readonly dropped: readonly RumorId[] } {
    const { maxQuarantined, maxQuarantinedBytes } = this.#limits;
    if (bytes > maxQuarantinedBytes) return { order: undefined, dropped: [] };
    const dropped: RumorId[] = [];
    for (const oldest of this.#sizes.keys()) {
      if (this.#sizes.size < maxQuarantined && this.#bytes + bytes <= maxQuarantinedBytes) break;
      this.delete(oldest);
      dropped.push(oldest);
    }
    this.#put(id, bytes);
    const order = this.#nextOrder;
    this.#nextOrder += 1;
    return { order, dropped };
  }

  delete(id: RumorId): void {
    this.#bytes -= this.#sizes.get(id) ?? 0;
    this.#sizes.delete(id);
  }

  #put(id: RumorId, bytes: number): void {
    this.#sizes.set(id, bytes);
    this.#bytes += bytes;
  }
}
