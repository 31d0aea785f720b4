/**
 * The numbered log of one topic: a bounded window of its newest rumors, a RAM cache of their bytes, and their writes to
 * the journal. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { giveBack } from '../../base/util/buffer-pool.ts';
import { decodeCheckpoint, encodeCheckpoint, isWithin, type Span } from './checkpoint.ts';
import { checkpointIn, JournalEntries, STAYS, withdraw } from './journal-entries.ts';
import { FRIEND } from './topic-peers.ts';
import { Hold, RumorTable, type RumorHashKey } from './rumor-table.ts';
import { HEAD_BYTES, ID_AT } from './rumor-frame-format.ts';

export interface LogConfig {
  /** The most rumors in the topic's log: a power of two, at least 64. */
  readonly maxRumors: number;
  /** The most bytes of encoded rumors (records) that are cached in RAM. Other records are read from the journal. */
  readonly maxBytes: number;
}

/** The log's callbacks into the exchange. */
export interface LogPort {
  /** Whether a pal is still missing the rumor in this slot of the rumor table, so that it should not be evicted. */
  isPending(slot: number): boolean;
  /** The rumor in this slot of the rumor table is about to be evicted. */
  dropped(slot: number): void;
  /**
   * Reads from the journal an encoded rumor that is not cached in RAM. The implementation must pass the result to
   * {@link RumorLog.loaded}, at once or later.
   */
  load(number: number, position: number, bytes: number): void;
  /**
   * Whether to leave out of the journal which peer sent each rumor, and to record its arrival time only to the hour.
   * True while proxy passing is on, in order to hide the authors of rumors.
   */
  isDiscreet(): boolean;
  /**
   * Anonymises a rumor's sender: replaces its peer index (`RumorTable.source`) with the placeholder `FRIEND` for this
   * node or a pal, and with `STRANGER` for any other peer.
   */
  kindOf(source: number): number;
}

/** One write to the journal that is in progress. It contains a batch of new entries of a topic's rumor log. */
interface Write {
  readonly parts: readonly Uint8Array<ArrayBuffer>[];
  /**
   * The byte offset at which this batch of journal entries begins, counted over all entries that the topic's rumor log
   * has encoded in this process. Once the batch is on disk, it is used to convert each rumor's offset into a position
   * in the journal.
   */
  readonly from: number;
  readonly numbers: readonly number[];
  /**
   * The sequence number, in the topic's rumor log, of the newest rumor that is on disk once this write to the journal
   * completes.
   */
  readonly last: number;
}

/**
 * The ring buffer that indexes a topic's rumors normally overwrites its oldest rumor when it is full, but skips a rumor
 * that a pal has not received yet. This is the largest fraction of its slots that such skipped rumors may occupy.
 */
const RETAINED_SHARE = 1 / 4;
const HOUR_SECONDS = 3_600;
/** The most rumors that stay cached after a read from the journal, since several peers may ask for the same rumor. */
const MAX_LOADED = 16;
/**
 * The most bytes of rumors that may wait to be written to disk (our choice). An agent's event queue has the same limit
 * by default. Beyond it, the disk is taken to be full or too slow, and new rumors are refused.
 */
const MAX_UNWRITTEN_BYTES: number = 16 * 1024 * 1024;

export class RumorLog<Rumor> {
  readonly rumors: RumorTable<Rumor>;
  readonly entries: JournalEntries = new JournalEntries();
  /** The number of the newest rumor on disk. No newer rumor leaves this node or reaches the app. */
  written = 0;
  /**
   * The log number of the newest rumor that arrived while the topic was restricted to some peers, by a `tell` policy
   * other than `anybody`. When a new subscriber is sent the topic's recent rumors, it gets only those with a higher
   * number.
   */
  privateTo = 0;
  /** The number of rumors in the journal after the newest checkpoint. Recovery replays them. */
  sinceCheckpoint = 0;
  /**
   * An upper bound on the peer indexes (columns) by which the rumors that were reloaded from the journal name their
   * senders. After the reload, the exchange checks each index below this bound. If an index no longer belongs to a
   * known peer, it is cleared from the rumors that name it as their sender.
   */
  restoredColumns = 0;
  /**
   * The total size of this topic's entries in the journal, in bytes: those that were there when the node started, plus
   * those written since. Each checkpoint records this total, so that a restart can detect that the journal was
   * truncated.
   */
  #offset = 0;
  /**
   * The number of the newest rumor that was written to the journal in discreet mode, which hides a rumor's sender and
   * exact arrival time. A checkpoint must hide both as well, for all rumors up to this number.
   */
  #discreetTo = 0;
  #isPublic = false;
  readonly #config: LogConfig;
  readonly #port: LogPort;
  /** The numbers, in the topic's log, of the rumors that have not been handed to the journal for writing yet. */
  #fresh: number[] = [];
  #write: Write | undefined;
  #hasFailed = false;
  /**
   * Whether the next rumor's sequence number in the topic's log must be written to the journal explicitly. Otherwise it
   * is omitted, and recovery after a restart takes the previous rumor's number plus one. The first rumor of each write
   * to the journal always has an explicit number, since earlier writes may be deleted with the journal's oldest
   * segment.
   */
  #isNumberDue = true;
  #second = 0;
  /**
   * A new rumor's number determines its slot in the ring buffer, and numbers are skipped if their slots hold older
   * rumors that a pal has yet to receive. This is the number at which that skipping last stopped. The next search for a
   * usable number resumes here, instead of checking the same slots again.
   */
  #pendingTo = 0;
  /**
   * The lowest sequence number in the topic's log whose rumor may still be cached in RAM. Eviction from the cache
   * resumes at this number. The next field is the total size of the cached rumors, in bytes.
   */
  #oldestInRam = 1;
  #bytesInRam = 0;
  /**
   * Encoded rumors that were read back from the journal, by their number in the topic's log. A value is `undefined`
   * while the read is in progress, and empty if the journal no longer has the rumor.
   */
  readonly #loaded = new Map<number, Uint8Array | undefined>();

  constructor(config: LogConfig, key: RumorHashKey, port: LogPort) {
    this.#config = config;
    this.#port = port;
    this.rumors = new RumorTable(config.maxRumors, key);
  }

  /**
   * Whether the app lets any peer receive the topic's rumors (`tell: 'anybody'`). The journal records this flag with
   * the rumors. So even after a restart, this node knows which rumors arrived while the topic was restricted
   * ({@link privateTo}), and leaves them out when it sends recent rumors to a new subscriber.
   */
  get isPublic(): boolean {
    return this.#isPublic;
  }

  set isPublic(isPublic: boolean) {
    if (!isPublic) this.privateTo = this.rumors.last;
    this.#isNumberDue ||= isPublic !== this.#isPublic;
    this.#isPublic = isPublic;
  }

  /**
   * Appends a rumor to the topic's log.
   * @returns its slot in the rumor table
   * @throws RangeError if too many bytes of rumors are waiting to be written to disk
   */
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

  /** The newest rumors before a journal position that a pal still needs, or the app, whose cursor is `handed`. */
  neededBefore(position: number, maxBytes: number, handed: number): readonly number[] {
    const { numbers, positions, sizes } = this.rumors;
    const found: number[] = [];
    numbers.forEach((number, slot) => {
      if (
        number > 0 &&
        positions[slot]! < position &&
        number <= this.written &&
        (number > handed || this.#port.isPending(slot))
      )
        found.push(number);
    });
    let bytes = 0;
    const newest = found
      .sort((a, b) => b - a)
      .filter((number) => (bytes += sizes[this.rumors.slotOf(number)]!) <= maxBytes);
    return newest.reverse();
  }

  /**
   * Appends a rumor to the journal again, because the segment with its old entry is about to be deleted. Get `record`
   * from {@link read}.
   */
  rewrite(slot: number, record: Uint8Array): void {
    const { numbers, seconds } = this.rumors;
    this.entries.number(numbers[slot]!, this.#secondOnDisk(seconds[slot]!), numbers[slot]! > this.privateTo);
    this.#isNumberDue = true;
    this.#record(slot, record, ID_AT, record.subarray(HEAD_BYTES));
  }

  /**
   * Removes a rumor from the log and cancels its journal entry, because the event that published it failed. Does
   * nothing if the rumor is already on disk.
   */
  withdraw(slot: number): void {
    const record = this.rumors.records[slot];
    if (record === undefined || this.rumors.numbers[slot]! <= this.written) return;
    withdraw(record);
    this.forget(slot);
  }

  /**
   * Returns the buffers of entries to write to the journal, or none while a write is in progress. Report the outcome of
   * the write with {@link wrote} or {@link failed}.
   */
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

  /**
   * Call this when the rumor log entries that {@link take} last returned have been written to the journal on disk.
   * @param position the journal position of the first of those entries
   */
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

  /**
   * Call this when the rumor log entries that {@link take} last returned could not be written to the journal. The next
   * call of {@link take} returns them again, so that the write can be retried.
   */
  failed(): void {
    this.#hasFailed = this.#write !== undefined;
  }

  get isWriting(): boolean {
    return this.#write !== undefined;
  }

  /**
   * Returns the encoded rumor in a slot of the rumor table. If its bytes are not in memory, starts to load them from
   * the journal.
   * @returns `undefined` until that load has finished, and `null` if the journal no longer has the rumor
   */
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

  /**
   * Receives the encoded rumor that `LogPort.load` requested from the journal.
   * @param record `undefined` if the journal no longer has it
   */
  loaded(number: number, record: Uint8Array | undefined): void {
    this.#loaded.delete(number);
    this.#loaded.set(number, record ?? new Uint8Array(0));
    keepNewest(this.#loaded, MAX_LOADED);
  }

  /**
   * Begins the next write to the journal with a checkpoint of the rumor table.
   * @param columns how many peer indexes (columns of the table) are in use. The table stores each rumor's sender as
   *   such an index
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
   * Loads the rumor table from a checkpoint, without the rumors that the journal no longer has.
   * @param part the journal entries of one turn, of which the first is the checkpoint
   * @param offset the total size of this topic's journal entries before `part`
   * @param spans the byte ranges of the journal that hold this topic's entries
   * @returns `false` if the checkpoint is malformed, or its table is too large for this log. Then nothing has changed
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
    // The loaded checkpoint listed rumors that the journal no longer has. Force a new checkpoint, so that later
    // recoveries need not search the rumor table for those rumors again.
    this.sinceCheckpoint = Infinity;
    return true;
  }

  /**
   * Adds the size of the journal entries being replayed (`part`) to the running total of bytes that this topic has in
   * the journal. Each checkpoint of the rumor table stores that total. If recovery counts a different total when it
   * reaches the checkpoint, some earlier entries are no longer in the journal.
   */
  restoring(part: Uint8Array): void {
    this.#offset += part.length;
  }

  /**
   * Replays one rumor from the journal.
   * @param position the record's position in the journal
   * @returns the rumor's number
   */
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
    // A rumor that the app turned down may have been logged again.
    const earlier = rumors.find(record, ID_AT);
    if (earlier >= 0) rumors.drop(earlier);
    const slot = rumors.put(assigned, record, ID_AT, reach, source, second, record.length);
    rumors.positions[slot] = position;
    rumors.lowest = Math.min(rumors.lowest, assigned);
    if (source < FRIEND) this.restoredColumns = Math.max(this.restoredColumns, source);
    this.sinceCheckpoint += 1;
    if (stays) rumors.refuse(slot);
    return assigned;
  }

  /**
   * Finishes rebuilding the topic's log at startup. Call it after all rumors have been replayed from the journal.
   * @param last the highest rumor number that was assigned before the restart. New rumors get higher numbers, even if
   *   the journal no longer has the rumor with this one
   */
  restored(last: number): void {
    this.rumors.restored(last);
    this.written = this.rumors.last;
    this.#oldestInRam = this.rumors.last + 1;
  }

  /**
   * During recovery, skips the number of a rumor that was cancelled before it reached the disk, because the event that
   * published it failed.
   */
  skip(): void {
    this.rumors.last += 1;
  }

  /**
   * Chooses the next rumor's number, which determines its slot in the ring buffer, and frees that slot. Slots whose
   * rumors a pal is still missing are skipped, but only up to a fixed share of all slots (`RETAINED_SHARE`): then the
   * oldest rumor is evicted anyway.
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
    this.forget(slot);
  }

  forget(slot: number): void {
    this.#freeBytes(slot);
    this.rumors.drop(slot);
  }

  /** Evicts a rumor's encoded bytes, and its parsed form, from the cache in RAM. */
  #freeBytes(slot: number): void {
    const { records, unread, sizes } = this.rumors;
    const record = records[slot];
    if (record === undefined) return;
    giveBack(record.buffer);
    records[slot] = unread[slot] = undefined;
    this.#bytesInRam -= sizes[slot]!;
  }

  /** Evicts the bytes of the oldest rumors from RAM until the cache fits `maxBytes`. Rumors not yet on disk stay. */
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

/**
 * Rounds a time in seconds down to the hour. While proxy passing is on, the arrival times of rumors are saved this way,
 * because comparing exact times from several nodes' disks would show which node had a rumor first, and so reveal its
 * author.
 */
function hourOf(second: number): number {
  return second - (second % HOUR_SECONDS);
}
