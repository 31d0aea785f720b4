/**
 * The numbered log of one topic: its newest rumors, their bytes in RAM, and their way into the journal. Pure.
 */
import { assert } from '../../base/errors.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import { giveBack } from '../../base/util/buffer-pool.ts';
import { decodeCheckpoint, encodeCheckpoint, isWithin } from './checkpoint.ts';
import type { Span } from './checkpoint.ts';
import { checkpointIn, Entries, STAYS, withdraw } from './journal-entries.ts';
import { FRIEND } from './peers.ts';
import { Hold, RumorTable } from './rumor-table.ts';
import type { RumorHashKey } from './rumor-table.ts';
import { HEAD_BYTES, ID_AT } from './wire.ts';

export interface LogConfig {
  /** Rumors in the log. A power of two, from 64 on. */
  readonly maxRumors: number;
  /** Their bytes in RAM. The others are read from the journal. */
  readonly maxBytes: number;
}

/** The exchange's side of the log. */
export interface LogPort {
  /** Whether a pal still lacks the rumor in that slot. */
  isPending(slot: number): boolean;
  /** The rumor in that slot goes, to make room. */
  dropped(slot: number): void;
  /** Reads a record from the journal. Answer with {@link RumorLog.loaded}, at once or later. */
  load(number: number, position: number, bytes: number): void;
  /** Whether the disk may tell neither who brought a rumor nor when. */
  isDiscreet(): boolean;
  /** The `source` that names no peer. */
  kindOf(source: number): number;
}

/** One write to the journal. */
interface Write {
  readonly parts: readonly Uint8Array<ArrayBuffer>[];
  /** Where it begins, as `Entries` counts. */
  readonly from: number;
  readonly numbers: readonly number[];
  /** The newest rumor in it. */
  readonly last: number;
}

/** Old rumors that are kept for pals take at most this share of the log. */
const RETAINED_SHARE = 1 / 4;
const HOUR_SECONDS = 3_600;
/** Records from the journal that stay in RAM, since several peers may ask for the same one. */
const MAX_LOADED = 16;
/** Our choice: as much as may wait in an agent's queue. Past it the disk is full, or too slow. */
const MAX_UNWRITTEN_BYTES: number = 16 * 1024 * 1024;

export class RumorLog<Rumor> {
  readonly rumors: RumorTable<Rumor>;
  readonly entries: Entries = new Entries();
  /** The newest rumor on disk. Nothing newer leaves this node or reaches the app. */
  written = 0;
  /** The newest rumor from a time when not everybody could hear us. No stranger is offered it, or an older one. */
  privateTo = 0;
  /** The number of rumors in the journal behind the newest checkpoint. A start replays them. */
  sinceCheckpoint = 0;
  /** No rumor from the journal has a higher source, but for `FRIEND` and `STRANGER`. */
  restoredColumns = 0;
  /** The bytes of all parts that were read from the journal or skipped there, and of those written since. */
  #offset = 0;
  /** The newest number at the last discreet write. RAM may know more of older rumors than the disk may. */
  #discreetTo = 0;
  #isPublic = false;
  readonly #config: LogConfig;
  readonly #port: LogPort;
  /** Rumors that wait to be written. */
  #fresh: number[] = [];
  #write: Write | undefined;
  #hasFailed = false;
  /**
   * The next rumor has to be written with its number. So has the first one of each part, since the parts before it may
   * be gone.
   */
  #isNumberDue = true;
  #second = 0;
  /** A pal still lacked each rumor in the slots of the next numbers before this one. */
  #pendingTo = 0;
  /** The oldest rumor whose bytes may be in RAM, and how many bytes there are. */
  #oldestInRam = 1;
  #bytesInRam = 0;
  /** By number. `undefined`: it is being read. */
  readonly #loaded = new Map<number, Uint8Array | undefined>();

  constructor(config: LogConfig, key: RumorHashKey, port: LogPort) {
    this.#config = config;
    this.#port = port;
    this.rumors = new RumorTable(config.maxRumors, key);
  }

  /** Whether anybody may hear us. The journal notes it for each rumor, so {@link privateTo} survives a restart. */
  get isPublic(): boolean {
    return this.#isPublic;
  }

  set isPublic(isPublic: boolean) {
    if (!isPublic) this.privateTo = this.rumors.last;
    this.#isNumberDue ||= isPublic !== this.#isPublic;
    this.#isPublic = isPublic;
  }

  /** Adds a rumor. @returns its slot @throws RangeError when too much waits for the disk */
  add(
    id: Uint8Array,
    idAt: number,
    body: Uint8Array,
    reach: number,
    source: number,
    stays: boolean,
    nowMs: number,
  ): number {
    if (this.entries.position - (this.#write?.from ?? this.entries.taken) > MAX_UNWRITTEN_BYTES)
      throw new RangeError('the disk takes nothing');
    const number = this.#nextNumber();
    assert(number > this.written, 'a new rumor has a number that none on disk has');
    const second = Math.floor(nowMs / 1_000);
    const noted = this.#secondOnDisk(second);
    if (this.#isNumberDue || noted !== this.#second) this.entries.number(number, noted, this.#isPublic);
    if (!this.#isPublic) this.privateTo = number;
    this.#isNumberDue = false;
    this.#second = noted;
    const slot = this.rumors.put(number, id, idAt, reach, source, second, HEAD_BYTES + body.length);
    if (stays) this.rumors.refuse(slot);
    this.#record(slot, id, idAt, body);
    this.#trim();
    return slot;
  }

  /** Writes a rumor again, because its part of the journal is about to be deleted. @param record from {@link read} */
  rewrite(slot: number, record: Uint8Array): void {
    const { numbers, seconds } = this.rumors;
    this.entries.number(numbers[slot]!, this.#secondOnDisk(seconds[slot]!), numbers[slot]! > this.privateTo);
    this.#isNumberDue = true;
    this.#record(slot, record, ID_AT, record.subarray(HEAD_BYTES));
  }

  /** Takes back a rumor that is not on disk yet. */
  withdraw(slot: number): void {
    const record = this.rumors.records[slot];
    if (record === undefined || this.rumors.numbers[slot]! <= this.written) return;
    withdraw(record);
    this.#forget(slot);
  }

  /** @returns the parts to write; none while a write is under way. Answer with {@link wrote} or {@link failed} */
  take(): readonly Uint8Array[] {
    if (this.#write !== undefined) {
      const isRetry = this.#hasFailed;
      this.#hasFailed = false;
      return isRetry ? this.#write.parts : [];
    }
    if (this.entries.isEmpty) return [];
    const from = this.entries.taken;
    this.#write = { parts: this.entries.take(), from, numbers: this.#fresh, last: this.rumors.last };
    this.#fresh = [];
    this.#isNumberDue = true;
    return this.#write.parts;
  }

  /** The parts from {@link take} are on disk. @param position where they begin there */
  wrote(position: number): void {
    if (this.#write === undefined) return;
    const { numbers, from, last } = this.#write;
    const { positions } = this.rumors;
    for (const number of numbers) {
      const slot = this.rumors.slotOf(number);
      if (slot < 0) continue;
      positions[slot] = positions[slot]! + position - from;
      if (number < this.#oldestInRam) this.#freeBytes(slot);
    }
    for (const part of this.#write.parts) {
      this.#offset += part.length;
      giveBack(part.buffer);
    }
    assert(last >= this.written && last <= this.rumors.last, 'the journal takes rumors in the order of their numbers');
    this.written = last;
    this.#write = undefined;
  }

  /** The disk took nothing. The next {@link take} returns the same parts. */
  failed(): void {
    this.#hasFailed = this.#write !== undefined;
  }

  get isWriting(): boolean {
    return this.#write !== undefined;
  }

  /** @returns a rumor's record; `undefined` while it is being read from the journal, `null` if it is gone */
  read(slot: number): Uint8Array | null | undefined {
    const { records, numbers, positions, sizes } = this.rumors;
    const number = numbers[slot]!;
    if (records[slot] !== undefined) return records[slot];
    if (!this.#loaded.has(number)) {
      this.#loaded.set(number, undefined);
      this.#port.load(number, positions[slot]!, sizes[slot]!);
    }
    const record = this.#loaded.get(number);
    return record?.length === 0 ? null : record;
  }

  /** The answer to `load`. @param record `undefined`: it is not there any more */
  loaded(number: number, record: Uint8Array | undefined): void {
    this.#loaded.delete(number);
    this.#loaded.set(number, record ?? new Uint8Array(0));
    keepNewest(this.#loaded, MAX_LOADED);
  }

  /**
   * Begins the next part with a checkpoint.
   * @param columns no rumor has a higher source, but for `FRIEND` and `STRANGER`
   */
  checkpoint(columns: number): void {
    assert(this.entries.isEmpty && !this.isWriting, 'a checkpoint holds only rumors that are on disk');
    const table = this.rumors.image();
    const { numbers, source, seconds } = table;
    const discreetTo = this.#port.isDiscreet() ? table.last : this.#discreetTo;
    for (let slot = 0; discreetTo > 0 && slot < numbers.length; slot += 1) {
      if (numbers[slot] === 0 || numbers[slot]! > discreetTo) continue;
      source[slot] = this.#port.kindOf(source[slot]!);
      seconds[slot] = hourOf(seconds[slot]!);
    }
    this.entries.checkpoint(encodeCheckpoint({ table, privateTo: this.privateTo, columns, offset: this.#offset }));
    this.sinceCheckpoint = 0;
  }

  /**
   * Takes the table from the checkpoint at the start of a part, without the rumors that the journal no longer has.
   * @param offset the bytes of the parts before this one
   * @param spans of all parts
   * @returns `false` if the checkpoint does not fit this log. Then nothing has changed
   */
  resume(part: Uint8Array, offset: number, spans: readonly Span[]): boolean {
    const checkpoint = decodeCheckpoint(checkpointIn(part), this.#config.maxRumors);
    if (checkpoint === undefined) return false;
    const { rumors } = this;
    rumors.adopt(checkpoint.table);
    this.privateTo = checkpoint.privateTo;
    this.restoredColumns = checkpoint.columns;
    this.#offset = offset;
    if (offset === checkpoint.offset) return true;
    for (let slot = 0; slot < rumors.capacity; slot += 1)
      if (!isWithin(spans, rumors.positions[slot]!)) rumors.drop(slot);
    // The next checkpoint spares later starts this search.
    this.sinceCheckpoint = Infinity;
    return true;
  }

  /** Call it for each part that is read from the journal. */
  restoring(part: Uint8Array): void {
    this.#offset += part.length;
  }

  /** A rumor from the journal. @param position where it lies there @returns its number */
  restore(
    record: Uint8Array,
    position: number,
    number: number | undefined,
    second: number,
    reach: number,
    source: number,
    stays: boolean,
  ): number {
    const { rumors } = this;
    const assigned = number ?? rumors.last + 1;
    if (assigned > rumors.last) {
      rumors.last = assigned - 1;
      rumors.next();
    }
    const slot = rumors.put(assigned, record, ID_AT, reach, source, second, record.length);
    rumors.positions[slot] = position;
    rumors.lowest = Math.min(rumors.lowest, assigned);
    if (source < FRIEND) this.restoredColumns = Math.max(this.restoredColumns, source);
    this.sinceCheckpoint += 1;
    if (stays) rumors.refuse(slot);
    return assigned;
  }

  /** The journal is read. @param last numbers up to here were used, also if the journal has nothing left of them */
  restored(last: number): void {
    this.rumors.restored(last);
    this.written = this.rumors.last;
    this.#oldestInRam = this.rumors.last + 1;
  }

  /** The journal has a number without a rumor. */
  skip(): void {
    this.rumors.last += 1;
  }

  /**
   * The next number, whose slot is free then. Rumors that a pal still lacks keep their slots. But where there are only
   * such rumors, the oldest goes.
   */
  #nextNumber(): number {
    const { rumors } = this;
    const first = rumors.next();
    const most = rumors.capacity * RETAINED_SHARE;
    let number = first;
    if (this.#isPending(first)) {
      number = Math.max(first, this.#pendingTo);
      while (number < first + most && this.#isPending(number)) number += 1;
      this.#pendingTo = number;
      if (number === first + most) number = first;
    }
    for (let skipped = first; skipped < number; skipped += 1) rumors.retain(skipped);
    if (number > first) this.#isNumberDue = true;
    const slot = number & (rumors.capacity - 1);
    if (rumors.numbers[slot] !== 0) this.#drop(slot);
    while (rumors.retainedCount > most) this.#drop(rumors.slotOf(rumors.oldestRetained!));
    return number;
  }

  #isPending(number: number): boolean {
    const slot = number & (this.rumors.capacity - 1);
    return this.rumors.numbers[slot] !== 0 && this.#port.isPending(slot);
  }

  #record(slot: number, id: Uint8Array, idAt: number, body: Uint8Array): void {
    const { rumors } = this;
    const hops = rumors.hold[slot] === Hold.stays ? STAYS : rumors.reach[slot]!;
    const isDiscreet = this.#port.isDiscreet();
    if (isDiscreet) this.#discreetTo = rumors.last;
    const source = isDiscreet ? this.#port.kindOf(rumors.source[slot]!) : rumors.source[slot]!;
    const record = this.entries.rumor(id, idAt, body, hops, source);
    const before = rumors.records[slot];
    if (before === undefined) this.#bytesInRam += record.length;
    else giveBack(before.buffer);
    rumors.records[slot] = record;
    rumors.positions[slot] = this.entries.position - record.length;
    this.#fresh.push(rumors.numbers[slot]!);
    this.sinceCheckpoint += 1;
  }

  #secondOnDisk(second: number): number {
    return this.#port.isDiscreet() ? hourOf(second) : second;
  }

  #drop(slot: number): void {
    this.#port.dropped(slot);
    this.#forget(slot);
  }

  #forget(slot: number): void {
    this.#freeBytes(slot);
    this.rumors.drop(slot);
  }

  /** Frees the rumor's bytes in RAM. */
  #freeBytes(slot: number): void {
    const { records, unread, sizes } = this.rumors;
    const record = records[slot];
    if (record === undefined) return;
    giveBack(record.buffer);
    records[slot] = unread[slot] = undefined;
    this.#bytesInRam -= sizes[slot]!;
  }

  /** Frees the oldest bytes that are on disk. */
  #trim(): void {
    const { rumors } = this;
    while (this.#bytesInRam > this.#config.maxBytes && this.#oldestInRam <= this.written) {
      const slot = rumors.slotOf(this.#oldestInRam);
      if (slot >= 0) this.#freeBytes(slot);
      this.#oldestInRam += 1;
    }
    assert(this.#bytesInRam >= 0, 'the bytes of a rumor are freed once');
  }
}

/** The hour does not show in which order nodes had a rumor. */
function hourOf(second: number): number {
  return second - (second % HOUR_SECONDS);
}
