/** The records of all peers, and queries on them. Pure. */
import type { PeerId } from '../../base/ids.ts';
import { hasAddedUs, oldestEvictable, STRANGER } from './pal-record.ts';
import type { PalRecord } from './types.ts';

/** The friend graph, for reading. All arrays are sorted. */
export type Friends = Pick<PalTable, 'added' | 'addedUs' | 'mutuals' | 'isAdded' | 'labelsOf' | 'lists' | 'receipts'>;

/** Devices that a person may have, on average (our choice). */
const DEVICES_EACH = 4;

export class PalTable {
  readonly #records: Map<PeerId, PalRecord>;
  readonly #changed = new Set<PeerId>();
  readonly #devicesOf: (peer: PeerId) => readonly PeerId[];

  /** @param devicesOf all devices of whoever has that one */
  constructor(
    saved: Iterable<readonly [PeerId, PalRecord]>,
    devicesOf: (peer: PeerId) => readonly PeerId[] = (peer) => [peer],
  ) {
    this.#records = new Map(saved);
    this.#devicesOf = devicesOf;
  }

  /** All that we added, or those of one list. */
  added(list?: string): PeerId[] {
    return this.#peersWhere(({ lists }) => lists !== null && (list === undefined || lists.includes(list)));
  }

  addedUs(): PeerId[] {
    return this.#peersWhere(hasAddedUs);
  }

  /** All that we added and that added us, or those of one list. */
  mutuals(list?: string): PeerId[] {
    return this.added(list).filter((peer) => hasAddedUs(this.of(peer)));
  }

  isAdded(peer: PeerId): boolean {
    return this.of(peer).lists !== null;
  }

  labelsOf(peer: PeerId): readonly string[] {
    return this.of(peer).lists ?? [];
  }

  /** The labels in use. */
  lists(): string[] {
    return [...new Set([...this.#records.values()].flatMap(({ lists }) => lists ?? []))].sort();
  }

  /** Whether each of them acknowledged (`true`) or refused (`false`) that we added it. Absent without an answer. */
  receipts(): Map<PeerId, boolean> {
    return new Map(
      [...this.#records].flatMap(([peer, { receipt }]) => (receipt === null ? [] : [[peer, receipt] as const])),
    );
  }

  [Symbol.iterator](): Iterator<[PeerId, PalRecord]> {
    return this.#records[Symbol.iterator]();
  }

  has(peer: PeerId): boolean {
    return this.#records.has(peer);
  }

  of(peer: PeerId): PalRecord {
    return this.#records.get(peer) ?? STRANGER;
  }

  put(peer: PeerId, record: PalRecord): void {
    this.#records.set(peer, record);
    this.#changed.add(peer);
  }

  /** The current records of all peers that changed since the last call. */
  takeChanged(): [PeerId, PalRecord][] {
    const changed = [...this.#changed].map((peer): [PeerId, PalRecord] => [peer, this.of(peer)]);
    this.#changed.clear();
    return changed;
  }

  /**
   * Makes room for a peer: at `bound` people it forgets the oldest peer that neither side has added.
   * @returns whether there is room, and the forgotten peer
   */
  makeRoom(peer: PeerId, bound: number, nowMs: number): { readonly ok: boolean; readonly forgotten?: PeerId } {
    const { size } = this.#records;
    if (this.has(peer) || size < bound) return { ok: true };
    const firstOf = (device: PeerId): PeerId | undefined => this.#devicesOf(device).find((one) => this.has(one));
    const people = [...this.#records.keys()].filter((device) => firstOf(device) === device).length;
    const hasRoom = people < bound || firstOf(peer) !== undefined;
    if (hasRoom && size < DEVICES_EACH * bound) return { ok: true };
    if (people > bound) return { ok: false };
    const forgotten = oldestEvictable(this.#records, nowMs);
    if (forgotten === undefined) return { ok: false };
    this.#records.delete(forgotten);
    return { ok: true, forgotten };
  }

  #peersWhere(holds: (record: PalRecord) => boolean): PeerId[] {
    return [...this.#records]
      .filter(([, record]) => holds(record))
      .map(([peer]) => peer)
      .sort();
  }
}
