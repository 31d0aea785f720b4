/**
 * Reads the method calls of a logged object from its group's log. That log is the only copy of the calls, so the
 * object's state is a function of it. A checkpoint names the part of the log that it covers.
 */
import type { Entry } from '../groups/messages/message-log.ts';
import type { VoidRanges } from '../groups/roles/void-ranges.ts';
import type { PeerId } from '../../base/ids.ts';
import { byOrder, type CallPosition } from '../replicas/object/call-codec.ts';
import type { CheckedObject } from '../replicas/object/options.ts';
import type { CallSequence, Checkpoint, OrderedCall, ReplicaLog } from '../replicas/object/replica-log.ts';
import type { AppLogView, LoggedMessage } from './app-log-view.ts';
import { nameOf } from './app-message-codec.ts';

export interface GroupCall extends OrderedCall {
  readonly message: LoggedMessage;
}

/** A call of a long replay, whose entry is read again when its turn comes. */
interface DeferredCall extends CallPosition {
  readonly entry: Entry;
}

type ListedCall = GroupCall | DeferredCall;

/** The bytes of entries from disk that a replay holds decoded (our choice). With more, it defers them all. */
const MAX_HELD_BYTES: number = 4 * 2 ** 20;

/** A device's oldest app entries: how many, the last one's sequence number, whose they are, and which are void. */
type Prefix = readonly [length: number, number: number, person: PeerId, voids?: string];

/** A checkpoint is the state after exactly the calls in these entries, each once. */
interface Mark {
  readonly log: string;
  readonly prefixes: Readonly<Record<PeerId, Prefix>>;
}

/** One device's app entries after a prefix of `from` entries, which ends with the sequence number `before`. */
interface Tail {
  readonly device: PeerId;
  readonly person: PeerId;
  readonly from: number;
  readonly before: number;
  readonly entries: readonly Entry[];
  /** One for each entry: `undefined` if it is void, or another app's. */
  readonly calls: readonly (ListedCall | undefined)[];
}

interface Reading {
  readonly log: string;
  readonly tails: readonly Tail[];
  readonly voids: VoidRanges | undefined;
}

export class LoggedCalls implements ReplicaLog<GroupCall> {
  /** The calls that the object has had, by id, apart from those that a checkpoint covers. */
  known: Map<string, CallPosition> = new Map<string, CallPosition>();
  /** The entries that the object has had, and that {@link known} leaves out. */
  #covered: Mark | undefined;
  readonly #view: AppLogView;
  /** All calls, for an object whose every rollback replays them. `null` stands for an entry of another app. */
  readonly #decoded: WeakMap<Entry, GroupCall | null> | undefined;
  /**
   * The log as the current replay has read it, since it may grow while a method is awaited. `undefined` if the replay
   * applies other calls than those, as during a merge, so that it must take no checkpoint.
   */
  #reading: Reading | undefined;

  constructor(view: AppLogView, { reset, snapshot }: CheckedObject) {
    this.#view = view;
    if (reset !== undefined && snapshot === undefined) this.#decoded = new WeakMap();
  }

  /**
   * False if the entries that a checkpoint covers have changed since: one became void or was dropped
   * because its author was removed from the group, a missing one arrived, or a device now belongs to another person.
   */
  #holds({ log, prefixes }: Mark): boolean {
    const view = this.#view;
    const holds = ([device, [length, number, person, voids = '']]: readonly [string, Prefix]): boolean =>
      view.log.get(device as PeerId, number) !== undefined &&
      view.log.countBefore(device as PeerId, number) === length - 1 &&
      view.personOf(device as PeerId) === person &&
      (view.voids?.versionUpTo(device as PeerId, number) ?? '') === voids;
    return log === view.logName && Object.entries(prefixes).every(holds);
  }

  /** The calls in these entries that the object is missing, in order. */
  newIn(entries: readonly Entry[]): readonly GroupCall[] {
    const calls = new Map<string, GroupCall>();
    const prefixes = this.#covered?.prefixes;
    let holds: boolean | undefined;
    for (const entry of entries) {
      const call = this.#callIn(entry);
      if (call === undefined || this.known.has(call.id) || !this.#view.counts(entry)) continue;
      const isCovered = entry.number <= (prefixes?.[entry.author]?.[1] ?? 0) && (holds ??= this.#holds(this.#covered!));
      if (!isCovered) calls.set(call.id, call);
    }
    return [...calls.values()].sort(byOrder);
  }

  /** The calls of other devices in these entries, in order, whether or not a replay has applied them already. */
  othersIn(entries: readonly Entry[]): readonly GroupCall[] {
    const others = entries.filter((entry) => entry.author !== this.#view.our && this.#view.counts(entry));
    return others.flatMap((entry) => this.#callIn(entry) ?? []).sort(byOrder);
  }

  *all(): Generator<GroupCall | undefined> {
    const [view, listed] = [this.#view, new Map<string, ListedCall>()];
    const [lines, waiting] = [[...view.log.lines.keys()].map((device) => [...view.log.by(device)]), view.waiting()];
    for (const entry of lines.flat()) {
      const call = this.#callIn(entry);
      if (call !== undefined) listed.set(call.id, { count: call.count, id: call.id, entry });
      yield undefined;
    }
    for (const call of waiting.map((message) => this.callOf(message))) listed.set(call.id, call);
    for (const call of [...listed.values()].sort(byOrder)) yield 'entry' in call ? this.#readAgain(call) : call;
  }

  flush(): void {
    this.#view.flush();
  }

  since(checkpoint?: Checkpoint): CallSequence<GroupCall> | undefined {
    const mark = checkpoint?.mark as Mark | undefined;
    if (mark !== undefined && !this.#holds(mark)) return undefined;
    this.#covered = mark;
    const calls = this.#read(mark?.prefixes ?? {});
    return { length: calls.length, [Symbol.iterator]: () => this.#whole(calls) };
  }

  release({ mark, last }: Checkpoint): void {
    [this.#covered, this.#reading] = [mark as Mark, undefined];
    for (const [id, call] of this.known) if (byOrder(call, last) <= 0) this.known.delete(id);
  }

  mark(last: CallPosition): Mark | undefined {
    if (this.#reading === undefined) return undefined;
    const { voids } = this.#reading;
    const prefixes = this.#reading.tails.flatMap(({ device, person, from, before, entries, calls }) => {
      const later = calls.findIndex((call) => call !== undefined && byOrder(call, last) > 0);
      const end = later === -1 ? calls.length : later;
      const number = entries[end - 1]?.number ?? before;
      const prefix: Prefix = [from + end, number, person, voids?.versionUpTo(device, number) ?? ''];
      return from + end === 0 ? [] : [[device, prefix] as const];
    });
    return { log: this.#reading.log, prefixes: Object.fromEntries(prefixes) };
  }

  callOf(message: LoggedMessage): GroupCall {
    const { by, count, mark: method } = message;
    const name = nameOf(message);
    const id = `${name}/${by}`;
    // The user's own person id changes in a merge of groups, so `key` omits it.
    return { count, id, key: by === this.#view.me ? name : id, method, by, message };
  }

  #read(prefixes: Mark['prefixes']): readonly ListedCall[] {
    const view = this.#view;
    const lines = [...view.log.lines.keys()].map((device) => {
      const [from, before] = prefixes[device] ?? [0, 0];
      return { device, person: view.personOf(device), from, before, entries: view.log.by(device, before) };
    });
    let bytes = 0;
    for (const { entries } of lines)
      for (const { isUnloaded, size = 0 } of entries) if (isUnloaded === true) bytes += size;
    const defers = this.#decoded === undefined && bytes > MAX_HELD_BYTES;
    const list = (entry: Entry): ListedCall | undefined => {
      const call = this.#callIn(entry);
      if (call === undefined || entry.isUnloaded !== true || !defers) return call;
      return { count: call.count, id: call.id, entry };
    };
    const tails = lines.map((line): Tail => ({ ...line, calls: line.entries.map(list) }));
    const waiting = view.waiting().map((message) => this.callOf(message));
    const known = (this.known = new Map<string, ListedCall>());
    for (const { calls } of [...tails, { calls: waiting }])
      for (const call of calls) if (call) known.set(call.id, call);
    this.#reading = waiting.length === 0 ? { log: view.logName, tails, voids: view.voids } : undefined;
    return [...known.values()].sort(byOrder);
  }

  *#whole(calls: readonly ListedCall[]): Generator<GroupCall> {
    for (const listed of calls) {
      const call = 'entry' in listed ? this.#readAgain(listed) : listed;
      if (call?.id === listed.id) yield call;
      // The entry was revoked during this replay, so another one follows.
      else this.#reading = undefined;
    }
  }

  #readAgain({ entry: { author, number } }: DeferredCall): GroupCall | undefined {
    const entry = this.#view.log.get(author, number);
    return entry && this.#callIn(entry);
  }

  #callIn(entry: Entry): GroupCall | undefined {
    const view = this.#view;
    const decoded = this.#decoded?.get(entry);
    if (decoded === null || view.voids?.hides(entry) === true) return undefined;
    if (decoded?.by === view.personOf(entry.author)) return decoded;
    const message = view.readRevoked(entry);
    const call = message && this.callOf(message);
    this.#decoded?.set(entry, call ?? null);
    return call;
  }
}
