/**
 * A small replicated map: a last-writer-wins CRDT, in which the entry with the highest logical clock (`count`) wins for
 * each key (docs/protocol/map.md). Sans-I/O.
 *
 * Each device signs and numbers its entries, which form its row. The last entry of a row commits to the others by a
 * hash. So one signature proves them all, and a receiver notices if some are missing. Entries count as long as their
 * author is a member.
 */
import { assert } from '../../../base/errors.ts';
import { ID_BYTES, type PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { authorOf, bodyOf, shortHash } from '../keys/keyring.ts';
import { isRecord } from './summaries.ts';
import type { Replica } from './anti-entropy.ts';
import { listOf } from '../messages/wire-format-codecs.ts';

export interface MapEntry {
  readonly id: string;
  readonly by: PeerId;
  /** The author, and the time of its last restore. A restored device may lack entries, so it starts a new row. */
  readonly row: string;
  readonly key: string;
  /** The value that this entry assigns to `key`, or `null` if the entry deletes the key. */
  readonly value: unknown;
  /** The key's logical clock: one more than the count of the entry that this one replaces. */
  readonly count: number;
  /** The entry's sequence number in its row. */
  readonly number: number;
  /** The hash of the ids of the row's other entries. Of several that were written together, only the last has it. */
  readonly others: unknown;
  readonly signed: Uint8Array;
}

export interface MapPort {
  readonly our: PeerId;
  sign(body: unknown): Uint8Array;
  isGenuine(signed: Uint8Array): boolean;
  /** Whether the device may write to the group's shared map, which every current member may. */
  mayWrite(device: PeerId): boolean;
  /** The lowest number for a new entry. With the time, a device on an earlier copy of its data repeats none. */
  leastNumber?(): number;
  /** This device has got own entries back, which its latest one does not commit to. */
  regained?(): void;
  /** Called after a change. Each added entry replaces that of its row and key. Dropped ones must leave the disk. */
  changed(added: readonly MapEntry[], dropped: readonly MapEntry[]): void;
}

/**
 * The highest `count`. Ties go to the lowest id, so a modified client that signs this value holds the key against all
 * devices with higher ids, until it is removed.
 */
const MAX_COUNT: number = 2 ** 40;

export class SharedMap implements Replica {
  readonly #port: MapPort;
  readonly #maxBytes: number;
  /** All entries, by row and key. */
  readonly #written = new Map<string, ReadonlyMap<string, MapEntry>>();
  /** The version vector: for each row, the number up to which this device has every entry. */
  readonly #known = new Map<string, number>();
  #best: ReadonlyMap<string, MapEntry> | undefined;
  #values: ReadonlyMap<string, unknown> | undefined;

  /**
   * @param maxBytes the quota of one device. All members must use the same
   * @param saved the signed entries on disk
   */
  constructor(port: MapPort, maxBytes: number, saved: readonly Uint8Array[]) {
    this.#port = port;
    this.#maxBytes = maxBytes;
    for (const [row, entries] of inRows(saved)) this.#store(row, new Map(entries.map((entry) => [entry.key, entry])));
  }

  /** The winning values by key, without deleted ones. It is the same object until something changes. */
  get values(): ReadonlyMap<string, unknown> {
    const found = (): ReadonlyMap<string, unknown> =>
      new Map([...this.#newest].flatMap(([key, { value }]) => (value === null ? [] : [[key, value]])));
    return (this.#values ??= found());
  }

  /** The winning values that the given device wrote. They disappear when it is removed. */
  valuesBy(device: PeerId): Readonly<Record<string, unknown>> {
    return Object.fromEntries(
      [...this.#newest].flatMap(([key, { by, value }]) => (by === device ? [[key, value]] : [])),
    );
  }

  /** The value that this device last wrote for a key, even if another device's entry wins. */
  ownValue(key: string, restored?: number): unknown {
    return this.#written.get(rowOf(this.#port.our, restored))?.get(key)?.value;
  }

  /** Each row's entry for this key, whichever of them wins. Deletions are left out. */
  entriesOf(key: string): readonly MapEntry[] {
    return [...this.#written.values()].flatMap((row) => row.get(key) ?? []).filter(({ value }) => value !== null);
  }

  /** The logical clock of a key, which a deletion advances, too. */
  countOf(key: string): number {
    return this.#newest.get(key)?.count ?? 0;
  }

  writersOf(key: string): readonly PeerId[] {
    return this.entriesOf(key).map(({ by }) => by);
  }

  /**
   * Writes values. `null` deletes one.
   * @param restored when this device was restored from a backup, if ever
   * @param isForced whether to write also the values that the map has already
   * @returns `false` if the values exceed this device's quota
   */
  put(values: Readonly<Record<string, unknown>>, restored?: number, isForced?: boolean): boolean {
    const { our, sign } = this.#port;
    const isNew = ([key, value]: readonly [string, unknown]): boolean =>
      isForced === true || textOf(value) !== textOf(this.values.get(key) ?? null);
    const fresh = Object.entries(values).filter(isNew);
    if (fresh.length === 0) return true;
    const row = rowOf(our, restored);
    const ours = new Map(this.#written.get(row));
    let number = Math.max(lastOf(ours)?.number ?? 0, this.#port.leastNumber?.() ?? 0);
    const added = fresh.map(([key, value], i) => {
      number += 1;
      const count = Math.min(MAX_COUNT, (this.#newest.get(key)?.count ?? 0) + 1);
      ours.delete(key);
      const others = i === fresh.length - 1 ? hashOf(ours.values()) : undefined;
      const entry = entryOf(sign({ map: key, value, count, number, others, restored }))!;
      ours.set(key, entry);
      return entry;
    });
    if (!this.#hasRoom(row, ours)) return false;
    this.#store(row, ours);
    this.#port.changed(added, []);
    return true;
  }

  /** Drops the map entries of devices that are no longer members. Call it when the members have changed. */
  recount(): void {
    const dropped = [...this.#written].flatMap(([row, entries]) => {
      if (this.#port.mayWrite(authorIn(row))) return [];
      this.#written.delete(row);
      this.#known.delete(row);
      return [...entries.values()];
    });
    if (dropped.length === 0) return;
    this.#forget();
    this.#port.changed([], dropped);
  }

  #isComplete(row: string): boolean {
    return this.#known.get(row) === lastOf(this.#written.get(row) ?? new Map())?.number;
  }

  summary(): Readonly<Record<string, number>> | undefined {
    // No device has a row with a flag's name, so each asks this one, and gets the whole of the incomplete row.
    const flags = [...this.#written.keys()].flatMap((row) => (this.#isComplete(row) ? [] : [[`${row} ?`, 1] as const]));
    return this.#written.size === 0 ? undefined : Object.fromEntries([...this.#known, ...flags]);
  }

  lacks(theirs: unknown): boolean {
    const isNew = ([row, number]: [string, unknown]): boolean =>
      this.#port.mayWrite(authorIn(row)) && Number(number) > (this.#known.get(row) ?? 0);
    return isRecord(theirs) && Object.entries(theirs).some(isNew);
  }

  /** A delta has all new entries of a row or none, so that the row's last entry proves the others. */
  missing(theirs: unknown, maxBytes: number): Uint8Array | undefined {
    const known = isRecord(theirs) ? theirs : {};
    const list: Uint8Array[] = [];
    let bytes = 0;
    for (const [row, entries] of this.#written) {
      // The author of an incomplete row may lack any of its entries.
      const after = this.#isComplete(row) ? Number(known[row] ?? 0) || 0 : 0;
      const fresh = [...entries.values()].filter(({ number }) => number > after).map(({ signed }) => signed);
      bytes += fresh.reduce((sum, { length }) => sum + length, 0);
      if (list.length > 0 && bytes > maxBytes) break;
      list.push(...fresh);
    }
    return list.length === 0 ? undefined : encodePayload(list, Infinity);
  }

  merge(bytes: Uint8Array): boolean {
    let isChanged = false;
    for (const [row, entries] of inRows(listOf(bytes)))
      if (this.#port.mayWrite(authorIn(row))) isChanged = this.#learn(row, entries) || isChanged;
    return isChanged;
  }

  /** Verifies and merges entries of one row. @param given sorted by number */
  #learn(row: string, given: readonly MapEntry[]): boolean {
    assert(
      given.every(({ number }, i) => number >= (given[i - 1]?.number ?? number)),
      'a row is sorted by number',
    );
    const before = this.#written.get(row) ?? new Map<string, MapEntry>();
    const isNew = ({ key, number }: MapEntry): boolean => number > (before.get(key)?.number ?? 0);
    const { isGenuine } = this.#port;
    const after = (entries: readonly MapEntry[]): ReadonlyMap<string, MapEntry> =>
      new Map([...before, ...entries.map((entry) => [entry.key, entry] as const)]);
    let added = given.filter(isNew);
    // Only the signature of the entry that commits to the others proves them, and two entries may claim to be last.
    const all = after(added);
    const isProven = added.length > 0 && isWhole(all) && isGenuine(lastOf(all)!.signed);
    if (!isProven) added = added.filter(({ signed }) => isGenuine(signed));
    const entries = after(added);
    if (added.length === 0 || !this.#hasRoom(row, entries)) return false;
    this.#store(row, entries);
    this.#port.changed(added, []);
    if (authorIn(row) === this.#port.our && !isWhole(entries)) this.#port.regained?.();
    return true;
  }

  #hasRoom(row: string, entries: ReadonlyMap<string, MapEntry>): boolean {
    const by = authorIn(row);
    const others = [...this.#written].filter(([other]) => other !== row && authorIn(other) === by);
    return others.reduce((sum, [, each]) => sum + sizeOf(each), sizeOf(entries)) <= this.#maxBytes;
  }

  #store(row: string, entries: ReadonlyMap<string, MapEntry>): void {
    this.#written.set(row, entries);
    if (isWhole(entries)) this.#known.set(row, lastOf(entries)!.number);
    this.#forget();
  }

  #forget(): void {
    this.#best = undefined;
    this.#values = undefined;
  }

  get #newest(): ReadonlyMap<string, MapEntry> {
    if (this.#best !== undefined) return this.#best;
    const best = new Map<string, MapEntry>();
    for (const entries of this.#written.values())
      for (const entry of entries.values()) {
        const other = best.get(entry.key);
        if (other === undefined || entry.count > other.count || (entry.count === other.count && entry.by < other.by))
          best.set(entry.key, entry);
      }
    return (this.#best = best);
  }
}

function rowOf(by: PeerId, restored: unknown): string {
  return isCount(restored) ? `${by} ${restored}` : by;
}

function authorIn(row: string): PeerId {
  return row.slice(0, 2 * ID_BYTES) as PeerId;
}

/** Whether these are all current entries of their row, according to the hash in the last one. */
function isWhole(entries: ReadonlyMap<string, MapEntry>): boolean {
  const last = lastOf(entries);
  return last !== undefined && last.others === hashOf([...entries.values()].filter((entry) => entry !== last));
}

function lastOf(entries: ReadonlyMap<string, MapEntry>): MapEntry | undefined {
  let last: MapEntry | undefined;
  for (const entry of entries.values()) if (last === undefined || entry.number > last.number) last = entry;
  return last;
}

/** A hash of a value's canonical encoding, which does not depend on the order of its fields. */
export function textOf(value: unknown): string {
  return shortHash(encodePayload(value, Infinity));
}

function hashOf(entries: Iterable<MapEntry>): string {
  return shortHash(encodePayload([...entries].map(({ id }) => id).sort(), Infinity));
}

function sizeOf(entries: ReadonlyMap<string, MapEntry>): number {
  let bytes = 0;
  for (const { signed } of entries.values()) bytes += signed.length;
  return bytes;
}

/** Decodes entries, and groups them by row, sorted by number. Malformed ones are skipped. */
function inRows(list: readonly Uint8Array[]): ReadonlyMap<string, readonly MapEntry[]> {
  const found = new Map<string, MapEntry[]>();
  for (const entry of list.flatMap((signed) => entryOf(signed) ?? [])) {
    const all = found.get(entry.row) ?? [];
    found.set(entry.row, all);
    all.push(entry);
  }
  for (const all of found.values()) all.sort((a, b) => a.number - b.number);
  return found;
}

/** Decodes an entry. It does not verify the signature. */
function entryOf(signed: Uint8Array): MapEntry | undefined {
  const body = bodyOf(signed);
  if (!isRecord(body)) return undefined;
  const { map: key, value = null, count, number, others, restored } = body;
  if (typeof key !== 'string' || !isCount(count) || !isCount(number) || count > MAX_COUNT) return undefined;
  const by = authorOf(signed);
  return { id: shortHash(signed), by, row: rowOf(by, restored), key, value, count, number, others, signed };
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}
