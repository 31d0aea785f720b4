/** The table of the friend graph: one record for each peer, with queries and dirty tracking. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { Gesture } from './friend-messages.ts';
import { hasAddedUs, oldestEvictable, STRANGER } from './pal-record-predicates.ts';
import type { PalRecord } from './types.ts';

/** A read-only view of the friend graph. All arrays are sorted. */
export type Friends = Pick<
  PalTable,
  | 'revision'
  | 'of'
  | 'added'
  | 'addedUs'
  | 'mutuals'
  | 'isAdded'
  | 'isMutual'
  | 'labelsOf'
  | 'lists'
  | 'receipts'
  | 'unanswered'
>;

/** The table is bounded in people. Its records, one for each device, at this many times that (our choice). */
const DEVICES_EACH = 4;

export class PalTable {
  /** Rises with each change of a record. */
  revision = 0;
  readonly #records: Map<PeerId, PalRecord>;
  readonly #changed = new Set<PeerId>();
  readonly #devicesOf: (peer: PeerId) => readonly PeerId[];

  /** @param devicesOf returns all devices of the person who owns a device */
  constructor(
    saved: Iterable<readonly [PeerId, PalRecord]>,
    devicesOf: (peer: PeerId) => readonly PeerId[] = (peer) => [peer],
  ) {
    this.#records = new Map(saved);
    this.#devicesOf = devicesOf;
  }

  /** The peers that this node has added, optionally only those with the label `list`. */
  added(list?: string): PeerId[] {
    return this.#peersWhere(({ lists }) => lists !== null && (list === undefined || lists.includes(list)));
  }

  addedUs(): PeerId[] {
    return this.#peersWhere(hasAddedUs);
  }

  /** The peers that this node has added and that have added it, optionally only those with the label `list`. */
  mutuals(list?: string): PeerId[] {
    return this.added(list).filter((peer) => hasAddedUs(this.of(peer)));
  }

  isAdded(peer: PeerId): boolean {
    return this.of(peer).lists !== null;
  }

  isMutual(peer: PeerId): boolean {
    return this.isAdded(peer) && hasAddedUs(this.of(peer));
  }

  labelsOf(peer: PeerId): readonly string[] {
    return this.of(peer).lists ?? [];
  }

  /** All labels that the user has given to at least one peer, sorted. */
  lists(): string[] {
    return [...new Set([...this.#records.values()].flatMap(({ lists }) => lists ?? []))].sort();
  }

  /** Whether each added peer acknowledged or refused the `hey`. Peers that have not answered are absent. */
  receipts(): Map<PeerId, boolean> {
    return new Map(
      [...this.#records].flatMap(([peer, { receipt }]) => (receipt === null ? [] : [[peer, receipt] as const])),
    );
  }

  /** The gestures that their peers have not acknowledged. */
  unanswered(): (readonly [PeerId, Gesture])[] {
    return [...this.#records].flatMap(([peer, { mine }]) =>
      mine === null || mine.acked ? [] : [[peer, { kind: mine.kind, seq: mine.seq }] as const],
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
    this.revision += 1;
  }

  /** The current records of all peers that changed since the last call. */
  takeChanged(): [PeerId, PalRecord][] {
    const changed = [...this.#changed].map((peer): [PeerId, PalRecord] => [peer, this.of(peer)]);
    this.#changed.clear();
    return changed;
  }

  /**
   * Ensures capacity for a peer. At `bound` people, evicts the oldest peer that neither side has added.
   * @returns whether the peer fits, and the evicted peer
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
