/**
 * The bounded FIFO index of the quarantine: the rumors that are set aside for a later version of the app, because this
 * version does not know their mark or their format version. The index has only their ids and sizes; the rumors are
 * among the agent's saved values. Sans-I/O.
 */
import type { RumorId } from '../../base/ids.ts';

export interface QuarantineEntry {
  readonly id: RumorId;
  /** The rumor's sequence number in the quarantine. The lowest is evicted first. */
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

  /** @param entries the unreadable rumors that were set aside before the agent last started, in any order */
  constructor(limits: QuarantineLimits, entries: readonly QuarantineEntry[]) {
    this.#limits = limits;
    for (const { id, order, bytes } of [...entries].sort((a, b) => a.order - b.order)) {
      this.#put(id, bytes);
      this.#nextOrder = order + 1;
    }
  }

  get ids(): readonly RumorId[] {
    return [...this.#sizes.keys()];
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
