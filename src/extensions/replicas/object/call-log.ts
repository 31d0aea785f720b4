/**
 * The log of a wrapped object's calls among friends. A call is first loose, a saved value of its own, and is later
 * packed into a segment.
 *
 * An appended call counts once its event has committed. All other changes count at once, so their caller must return
 * their effects from a handler that cannot fail afterwards.
 */
import { assert } from '../../../base/errors.ts';
import { forget, save, type Bowl, type Effect } from '../../../base/agent.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import { CALLS_PATH, HELD_PATH, SEGMENTS_PATH } from '../../../marks/reserved-paths.ts';
import { byOrder, type Call, type CallPosition } from './call-codec.ts';
import { laterOn } from './object-events.ts';
import type { CheckedObject } from './options.ts';
import type { CallSequence, Checkpoint, ReplicaLog } from './replica-log.ts';
import { HEADS_PATH, Segment, SEGMENT_CALLS, Segments } from './segments.ts';
import {
  bytesOf,
  fromStored,
  halfOf,
  toStored,
  type Head,
  type LegacyCall,
  type LoggedCall,
  type StoredLooseCall,
} from './stored-calls.ts';

/** A segment ends with the call that takes it to this size (our choice). */
const SEGMENT_BYTES: number = 128 * 1024;
/** The newest calls stay loose, so that segments hardly overlap, and show no order of arrival (our choice). */
const LOOSE_CALLS = 64;
/** The wire of the event that runs {@link CallLog.pack}. */
export const PACK_WIRE = '/object/pack';
/** Counts the removals of calls. After one, the same number of calls may be other calls. */
const GENERATION = '/object/generation';
/** The most segments that one event rewrites (our choice). */
const MAX_REWRITTEN = 64;
const START: CallPosition = { count: 0, id: '' };

const logs = new WeakMap<object, CallLog>();

/** The log of the agent's current run, which the object and the gossip around it share. */
export function callLogOf(bowl: Bowl, { reset, snapshot }: CheckedObject): CallLog {
  if (!logs.has(bowl.run)) logs.set(bowl.run, new CallLog(bowl, reset !== undefined && snapshot === undefined));
  return logs.get(bowl.run)!;
}

export class CallLog implements ReplicaLog<Call> {
  readonly #saved: Bowl['saved'];
  readonly #segments: Segments;
  readonly #packLater: Effect;
  /** By the first half of the id. */
  readonly #loose = new Map<string, LoggedCall>();
  #looseBytes = 0;
  /** The calls of the newest event that appended any. */
  #appended: LoggedCall[] = [];
  /** The segment of the newest event that appended one. */
  #page: readonly [Segment, readonly Call[]] | undefined;
  /** Keys that the next packing deletes, since the log has their calls in another form. */
  #obsolete: string[] = [];
  #isPackQueued = false;
  #serial = 0;
  #sizeAtReading = 0;

  /** @param keepsDecoded whether all calls stay in RAM, as suits an object whose every rollback replays them all */
  constructor(bowl: Bowl, keepsDecoded: boolean) {
    this.#saved = bowl.saved;
    this.#segments = new Segments(bowl, keepsDecoded);
    this.#packLater = laterOn(PACK_WIRE, bowl);
    this.#load(bowl);
  }

  get size(): number {
    this.#settle();
    return this.#segments.size + this.#loose.size;
  }

  get segments(): readonly Segment[] {
    this.#settle();
    return this.#segments.all;
  }

  /** The calls that are in no segment, in order. */
  loose(): LoggedCall[] {
    this.#settle();
    return [...this.#loose.values()].sort((a, b) => byOrder(a.call, b.call));
  }

  read({ name, head }: Segment): readonly LoggedCall[] {
    return this.#segments.read(name).map((call, at) => ({ call, hops: head.hops[at]! }));
  }

  has({ id }: { readonly id: string }): boolean {
    return this.hopsOf(id) >= 0;
  }

  /**
   * The links that a call may still cross; -1 if the log lacks it. Reads no segment.
   * @param id at least the first half
   */
  hopsOf(id: string): number {
    this.#settle();
    const place = this.#segments.find(id);
    return place === undefined
      ? (this.#loose.get(halfOf(id))?.hops ?? -1)
      : this.segments[place[0]]!.head.hops[place[1]]!;
  }

  /** @param id at least the first half */
  get(id: string): Call | undefined {
    this.#settle();
    const place = this.#segments.find(id);
    return place === undefined
      ? this.#loose.get(halfOf(id))?.call
      : this.#segments.read(this.segments[place[0]]!.name)[place[1]];
  }

  /** The calls after a checkpoint, in order and read on demand; `undefined` if those before it have changed. */
  since(checkpoint?: Pick<Checkpoint, 'last' | 'mark'>): CallSequence<Call> | undefined {
    this.#settle();
    const last = checkpoint?.last ?? START;
    const across = this.segments.filter(({ head }) => head.low <= last.count && last.count <= head.high);
    const later = this.segments.filter(({ head }) => head.low > last.count).sort((a, b) => a.head.low - b.head.low);
    const near = callsOf([...this.#loose.values()]).concat(...across.map(({ name }) => this.#segments.read(name)));
    const first = near.filter((call) => byOrder(call, last) > 0);
    const length = later.reduce((sum, segment) => sum + segment.length, first.length);
    this.#sizeAtReading = this.size;
    if (checkpoint !== undefined && checkpoint.mark !== this.mark(last, length)) return undefined;
    return { length, [Symbol.iterator]: () => this.#merged([...first], later) };
  }

  mark(_last: CallPosition, later: number): number {
    return this.#generation * 2 ** 32 + this.#sizeAtReading - later;
  }

  append(call: Call, hops: number): Effect {
    this.#settle();
    const logged = { call, hops };
    this.#appended.push(logged);
    return saveLoose(logged);
  }

  /** Appends sorted calls that the log lacks, at most those of a segment: as one, unless they are few and small. */
  appendAll(logged: readonly LoggedCall[]): { readonly effects: readonly Effect[]; readonly segment?: Segment } {
    const bytes = logged.reduce((sum, { call }) => sum + bytesOf(call), 0);
    if (logged.length < LOOSE_CALLS && bytes < SEGMENT_BYTES / 4)
      return { effects: logged.map(({ call, hops }) => this.append(call, hops)) };
    this.#settle();
    const segment = Segment.of(this.#serial, logged);
    this.#serial += 1;
    this.#page = [segment, callsOf(logged)];
    return { effects: segment.save(logged), segment };
  }

  /** The newest call that a device has signed and not kept local. Reads one segment at most. */
  lastSharedBy(device: PeerId): LoggedCall | undefined {
    const isShared = ({ call }: LoggedCall): boolean => call.by === device && call.isLocal !== true;
    const segment = this.segments.findLast(({ head }) => head.authors.includes(device));
    return this.loose().findLast(isShared) ?? (segment && this.read(segment).findLast(isShared));
  }

  /**
   * Call this after an event has failed.
   * @returns the calls that it had appended
   */
  abort(): readonly Call[] {
    this.#settle();
    [this.#isPackQueued, this.#page] = [false, undefined];
    return this.#appended.splice(0).map(({ call }) => call);
  }

  packIfDue(): readonly Effect[] {
    this.#settle();
    const isDue = this.#obsolete.length > 0 || fillsSegment(this.#loose.size + this.#appended.length, this.#looseBytes);
    if (!isDue || this.#isPackQueued) return [];
    this.#isPackQueued = true;
    return [this.#packLater];
  }

  /** Packs loose calls into segments. One transaction also completes a migration or a repair. */
  pack({ check }: Bowl): readonly Effect[] {
    const loose = this.loose();
    const runs = cut(loose, this.#looseBytes);
    const made = runs.map((run, at) => Segment.of(this.#serial + at, run));
    const packed = runs.flat();
    const keys = packed.map(({ call }) => CALLS_PATH + call.id).filter((key) => this.#saved.has(key));
    const effects = check([
      ...[...new Set([...this.#obsolete, ...keys])].map(forget),
      ...made.flatMap((segment, at) => segment.save(runs[at]!)),
      ...(this.#obsolete.length > 0 ? loose.slice(packed.length).map(saveLoose) : []),
    ]);
    for (const { call } of packed) this.#dropLoose(call);
    for (const [at, segment] of made.entries()) this.#segments.add(segment, callsOf(runs[at]!));
    this.#serial += made.length;
    this.#obsolete = [];
    this.#isPackQueued = false;
    return effects;
  }

  /** Notes that copies with more hops have come. Ignores calls that the log lacks. */
  raise(copies: ReadonlyMap<string, number>, { check }: Bowl): readonly Effect[] {
    const loose: LoggedCall[] = [];
    const changed = new Map<number, Segment>();
    for (const [id, hops] of copies) {
      const before = this.hopsOf(id);
      if (before < 0 || before >= hops) continue;
      const place = this.#segments.find(id);
      if (place === undefined) {
        loose.push({ call: this.get(id)!, hops });
        continue;
      }
      const [index, at] = place;
      const { name, head } = this.segments[index]!;
      if (!changed.has(index)) changed.set(index, new Segment(name, { ...head, hops: head.hops.slice() }));
      changed.get(index)!.head.hops[at] = hops;
    }
    const effects = check([...loose.map(saveLoose), ...[...changed.values()].map((segment) => segment.saveHead())]);
    for (const logged of loose) this.#addLoose(logged);
    for (const [index, segment] of changed) this.#segments.replace(index, segment);
    return effects;
  }

  /** The authors of all signed calls. */
  authors(): ReadonlySet<PeerId> {
    const all = [...this.segments.flatMap(({ head }) => head.authors), ...this.loose().map(({ call }) => call.by)];
    return new Set(all.flatMap((by) => by ?? []));
  }

  /** Makes a step towards a log without the calls of `authors`. Repeat it while any remain. */
  remove(authors: readonly PeerId[], bowl: Bowl): readonly Effect[] {
    if (this.#obsolete.length > 0) return this.pack(bowl);
    const isRemoved = (by: PeerId | null | undefined): boolean => authors.some((author) => author === by);
    const loose = callsOf(this.loose()).filter(({ by }) => isRemoved(by));
    const effects = [save(GENERATION, this.#generation + 1), ...loose.map(({ id }) => forget(CALLS_PATH + id))];
    const changes = new Map<Segment, Segment | undefined>();
    for (const segment of this.segments.filter(({ head }) => head.authors.some(isRemoved)).slice(0, MAX_REWRITTEN)) {
      const rest = this.read(segment).filter(({ call }) => !isRemoved(call.by));
      const smaller = rest.length === 0 ? undefined : Segment.of(parseInt(segment.name), rest);
      changes.set(segment, smaller);
      effects.push(...segment.forget(), ...(smaller?.save(rest) ?? []));
    }
    const checked = bowl.check(effects);
    for (const call of loose) this.#dropLoose(call);
    this.#segments.rewrite(changes);
    return checked;
  }

  get hasRemoved(): boolean {
    return this.#generation > 0;
  }

  get #generation(): number {
    return (this.#saved.get(GENERATION) as number | undefined) ?? 0;
  }

  /** @param later sorted by their lowest timestamps */
  *#merged(waiting: Call[], later: readonly Segment[]): Generator<Call> {
    assert(
      later.every(({ head }, i) => head.low >= (later[i - 1]?.head ?? head).low),
      'segments are merged by their lowest timestamps',
    );
    for (const { name, head } of later) {
      const ready = waiting.sort(byOrder).findIndex(({ count }) => count >= head.low);
      yield* waiting.splice(0, ready < 0 ? waiting.length : ready);
      waiting.unshift(...this.#segments.read(name));
    }
    yield* waiting.sort(byOrder);
  }

  #settle(): void {
    if (this.#page !== undefined && this.#saved.has(SEGMENTS_PATH + this.#page[0].name)) {
      this.#segments.add(...this.#page);
      this.#page = undefined;
    }
    const [first] = this.#appended;
    if (first === undefined || !this.#saved.has(CALLS_PATH + first.call.id)) return;
    for (const logged of this.#appended) this.#addLoose(logged);
    this.#appended = [];
  }

  #addLoose(logged: LoggedCall): void {
    const key = halfOf(logged.call.id);
    const before = this.#loose.get(key);
    if (before === undefined) this.#looseBytes += bytesOf(logged.call);
    if (before === undefined || before.hops < logged.hops) this.#loose.set(key, logged);
  }

  #dropLoose(call: Call): void {
    this.#loose.delete(halfOf(call.id));
    this.#looseBytes -= bytesOf(call);
  }

  /** Loads as loose the calls of 0.3, of a segment without a head, and of one that a restored backup overlaps. */
  #load(bowl: Bowl): void {
    const saved = this.#saved;
    const keys = [...saved.keys()];
    const under = (path: string): string[] =>
      keys.filter((key) => key.startsWith(path)).map((key) => key.slice(path.length));
    const names = under(SEGMENTS_PATH).sort((a, b) => parseInt(a) - parseInt(b) || (a < b ? -1 : 1));
    this.#serial = parseInt(names.at(-1) ?? '-1') + 1;
    for (const logged of names.flatMap((name) => this.#loadSegment(name, bowl)))
      if (this.#segments.find(logged.call.id) === undefined) this.#addLoose(logged);
    for (const name of under(HEADS_PATH)) if (!saved.has(SEGMENTS_PATH + name)) this.#obsolete.push(HEADS_PATH + name);
    for (const id of under(CALLS_PATH) as RumorId[]) {
      const value = saved.get(CALLS_PATH + id) as StoredLooseCall | LegacyCall;
      const isPacked = this.#segments.find(id) !== undefined;
      if (isPacked || 'mayTravel' in value) this.#obsolete.push(CALLS_PATH + id);
      if (isPacked) continue;
      this.#addLoose('mayTravel' in value ? migrated(value, bowl) : { call: fromStored(value[1], id), hops: value[0] });
    }
  }

  /** @returns its calls, if they have to be packed anew */
  #loadSegment(name: string, bowl: Bowl): readonly LoggedCall[] {
    const head = this.#saved.get(HEADS_PATH + name) as Head | undefined;
    if (head !== undefined && !this.#segments.overlaps(head)) {
      this.#segments.add(new Segment(name, head));
      return [];
    }
    this.#obsolete.push(SEGMENTS_PATH + name, HEADS_PATH + name);
    if (name.includes('-')) return this.#segments.read(name).map((call, at) => ({ call, hops: head?.hops[at] ?? 0 }));
    return (this.#saved.get(SEGMENTS_PATH + name) as readonly LegacyCall[]).map((call) => migrated(call, bowl));
  }
}

/** Gives a call the hops with which 0.3 would offer it now. */
function migrated({ mayTravel, ...call }: LegacyCall, { seen, saved }: Bowl): LoggedCall {
  return { call, hops: seen(call.id)?.hops ?? (mayTravel && !saved.has(HELD_PATH + call.id) ? 1 : 0) };
}

function saveLoose({ call, hops }: LoggedCall): Effect {
  return save(CALLS_PATH + call.id, [hops, toStored(call)] satisfies StoredLooseCall);
}

function callsOf(logged: readonly LoggedCall[]): readonly Call[] {
  return logged.map(({ call }) => call);
}

function fillsSegment(calls: number, bytes: number): boolean {
  return calls >= SEGMENT_CALLS + LOOSE_CALLS || bytes >= 2 * SEGMENT_BYTES;
}

/** Cuts segments off the start of sorted calls that take `total` bytes. */
function cut(logged: readonly LoggedCall[], total: number): readonly (readonly LoggedCall[])[] {
  assert(
    logged.every(({ call }, i) => i === 0 || byOrder(logged[i - 1]!.call, call) <= 0),
    'the calls of a segment are sorted',
  );
  const runs: LoggedCall[][] = [];
  for (let [end, left] = [0, total]; fillsSegment(logged.length - end, left);) {
    const [start, before] = [end, left];
    for (; end - start < SEGMENT_CALLS && before - left < SEGMENT_BYTES; end += 1) left -= bytesOf(logged[end]!.call);
    runs.push(logged.slice(start, end));
  }
  return runs;
}
