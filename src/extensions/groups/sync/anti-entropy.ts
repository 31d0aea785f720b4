/**
 * Anti-entropy: pairwise, pull-based reconciliation of a group's replicas. A summary, such as a version vector,
 * describes a replica's content, and a delta is the data that one side lacks. docs/protocol/anti-entropy.md specifies
 * the protocol. Sans-I/O.
 *
 *   - Each neighbour sends `hello` with a hash of its summaries. If that hash differs from this device's own, one of
 *     the neighbours that reported it sends its summaries in a `have`.
 *   - A member that lacks data sends a `want` to one neighbour at a time, so the missing data arrive only once.
 *   - That neighbour sends the delta, split into `give` messages.
 *
 * The membership log and the epoch secrets are fetched before the other replicas, since they decide which other data
 * count.
 */
import { concat } from '../../../base/util/concat.ts';
import type { PeerId } from '../../../base/ids.ts';
import { OverdueWants } from './overdue-wants.ts';
import { asRecord, inParts, isSame, merged, changedFields, PART_BYTES, short, UNKNOWN } from './summaries.ts';

/** The version of the sync messages. Only 0.12 reads it, which takes a neighbour that names none for version 1. */
export const SYNC_VERSION = 2;

/**
 * Replicated data that anti-entropy reconciles between members. Any CRDT can be synchronised by implementing these four
 * methods.
 * @beta
 */
export interface Replica {
  /**
   * Describes this replica's content in a few bytes of plain data, such as a version vector. If the summary is an
   * object, members get only the fields that changed since the last summary.
   */
  summary(): unknown;
  /** Whether a member with this summary has anything that this replica lacks. */
  lacks(theirs: unknown): boolean;
  /**
   * The delta that a member with this summary needs, or `undefined` if it has everything. If the delta would exceed
   * `maxBytes`, the rest may follow when the member asks again. A delta above 4 MiB is not sent, and raises
   * `too-large`. `theirs` can be `null`, as for an upload to a keeper, which asks for everything.
   */
  missing(theirs: unknown, maxBytes: number): Uint8Array | undefined;
  /** Applies a delta. Throw if it is malformed. @returns whether anything changed */
  merge(bytes: Uint8Array): boolean;
}

/**
 * A set, whose summary lists its ids. A `have` names only the new ids, as the fields of a
 * record. A `want` names the missing ids likewise, unless the list of those present is shorter.
 */
export interface SetReplica extends Replica {
  readonly isSet: true;
}

/** A replica whose deltas and summaries may be partial. */
export interface PartialReplica extends Replica {
  /** The summary of a member that has merged `missing(theirs, maxBytes)`. `undefined` if that is this replica's. */
  summaryAfter(theirs: unknown, maxBytes: number): unknown;
  /** Whether a member with this summary has, or had before it pruned, anything that this replica lacks. */
  everLacks(theirs: unknown): boolean;
  /** Whether this replica lacks data that it knows of, or that this summary knows of. */
  isShortOf(theirs: unknown): boolean;
  /** A summary without any data, which still knows of those for which {@link isShortOf} holds. */
  gapsFor(theirs: unknown): unknown;
  /** Whether this replica has the beginning of a delta already. */
  overlaps(delta: Uint8Array): boolean;
}

/**
 * A replica without a summary. After {@link AntiEntropy.missed}, its `request` takes the summary's place in a `want`.
 */
export interface AskedReplica extends Replica {
  request(): unknown;
  /** Called when no neighbour is left to ask. */
  exhausted?(): void;
}

type AnyReplica = Replica | SetReplica | AskedReplica;

export type SyncMessage =
  /** To a new neighbour: the hash of all summaries, the user's status, and `tips`, by which it detects a fork. */
  | { readonly type: 'hello'; readonly hash: string; readonly status: unknown; readonly tips?: unknown }
  /** Changed fields of summaries, by replica. If all are `null`, the sender does not have those replicas open. */
  | { readonly type: 'have'; readonly summaries: Readonly<Record<string, unknown>> }
  /** Asks for the delta to `summary`. With an empty name it asks for all summaries, and `summary` has the `version`. */
  | { readonly type: 'want'; readonly name: string; readonly summary: unknown }
  /** Part 0, 1, 2 … of the `of` parts of a delta. With `of: 0`, there is nothing to give. */
  | {
      readonly type: 'give';
      readonly name: string;
      readonly part: number;
      readonly of: number;
      readonly bytes: Uint8Array;
    };

type MessageOf<Type extends SyncMessage['type']> = Extract<SyncMessage, { readonly type: Type }>;

export interface AntiEntropyPort {
  /** Sends to a neighbour. Call {@link AntiEntropy.delivered} once a `give` has arrived. */
  send(to: PeerId, message: SyncMessage): void;
  hashOf(summaries: Readonly<Record<string, unknown>>): string;
  /** The user's status if the peer is a member, and otherwise `null`. */
  statusFor(peer: PeerId): unknown;
  tipsFor?(peer: PeerId): readonly unknown[];
  /** Whether the peer may get deltas of this replica. */
  mayHave(peer: PeerId, name: string): boolean;
  /** Whether requests for a replica have to wait for {@link AntiEntropy.resume}. */
  isWithheld?(name: string): boolean;
  /** Whether the peer's deltas of this replica are accepted. If not, the peer gets no `want` for it. */
  mayGive(peer: PeerId, name: string): boolean;
  /** Called when a neighbour has sent these summaries, or a hash that stands for them. */
  learned?(peer: PeerId, summaries: Readonly<Record<string, unknown>>): void;
  /** Called when a neighbour has come or gone, or has opened or closed a replica, such as a Yjs document. */
  reviewed(): void;
  /** Called when a delta of this replica exceeds the 4 MiB that members accept. */
  tooLarge(name: string): void;
}

/** The target size of a delta that can be divided (our choice: a few hundredths of a second to apply). */
const DELTA_BYTES: number = 256 * 1024;
/** The size of the largest delta, which is as much as may be queued on a link. */
const MAX_DELTA_BYTES: number = 4 * 1024 * 1024;
/** The most `give` messages for one delta. */
const MAX_PARTS: number = Math.ceil(MAX_DELTA_BYTES / PART_BYTES);
/** The flow-control window: the most unacknowledged `give` messages for one neighbour. */
const WINDOW = 8;
/** The timeout of a `want`, in ms. After this long without a `give`, the next neighbour is asked. */
export const TIMEOUT_MS = 5_000;

interface Known {
  readonly summary: unknown;
  /** The part of the summary that this device may lack. `undefined` if it has all of it. */
  readonly unmerged: unknown;
}

interface Neighbour {
  readonly peer: PeerId;
  isMet: boolean;
  /** Positive while a `hello` of this device awaits the neighbour's, and -1 while the neighbour's awaits an answer. */
  hellos: number;
  /** The ticks until this device repeats its `hello`. 0 once it has done so, or has received one. */
  helloTicks: number;
  /** The hash in the neighbour's `hello`, until the summaries behind it are known. */
  hash: string | undefined;
  /** The neighbour's summaries, by replica name. */
  readonly has: Map<string, Known>;
  /** True once the neighbour's summaries are known. */
  isKnown: boolean;
  /** True once the neighbour has asked for all summaries. They are long, so it gets them once for each `hello`. */
  isServed: boolean;
  /** Parts that wait for room in the window, and the number of unacknowledged ones. */
  queue: SyncMessage[];
  sent: number;
  /** The neighbour's last `want` for each replica. It is served once the queue is empty. */
  readonly wants: Map<string, unknown>;
  readonly overdue: OverdueWants;
}

interface Asked {
  readonly peer: PeerId;
  parts: Uint8Array[];
  untilMs: number;
  /** The neighbour has announced more since the `want`, which its answer cannot contain. */
  isOutdated?: boolean;
  /** A delta has arrived, and was taken for the late answer to an earlier `want`. */
  hasSkipped?: boolean;
}

/** The most peers whose messages arrived before they became neighbours (our choice: more than connect at once). */
const MAX_EARLY = 16;
/** Ticks to wait for a neighbour's first `hello` (our choice: 10 to 15 s, since it may wait for a tick itself). */
const HELLO_TICKS = 3;
const ASK_FOR_ALL: SyncMessage = { type: 'want', name: '', summary: { version: SYNC_VERSION } };

export class AntiEntropy {
  readonly #port: AntiEntropyPort;
  readonly #first: readonly string[];
  readonly #replicas = new Map<string, AnyReplica>();
  readonly #neighbours = new Map<PeerId, Neighbour>();
  /** The names of the replicas for which a neighbour may have data that this device lacks. */
  readonly #open = new Set<string>();
  /** Neighbours that get another `hello` at the next tick. */
  readonly #toGreet = new Set<PeerId>();
  /** The outstanding `want` for each replica. */
  readonly #asked = new Map<string, Asked>();
  /** The last summary of each replica that was announced. All neighbours know it, or a newer one. */
  readonly #announced = new Map<string, unknown>();
  /** Replicas with changes that have yet to be announced. */
  readonly #changed = new Set<string>();
  /** True if the last `want` for a priority replica brought nothing. Until one succeeds, the others do not wait. */
  #isHeldUp = false;

  /** @param first the priority replicas, for which all others wait */
  constructor(port: AntiEntropyPort, first: readonly string[]) {
    this.#port = port;
    this.#first = first;
  }

  add(name: string, replica: AnyReplica): void {
    this.#replicas.set(name, replica);
    this.#open.add(name);
  }

  remove(name: string): void {
    this.#replicas.delete(name);
    this.#open.delete(name);
    this.#changed.delete(name);
    this.#announced.delete(name);
    this.#asked.delete(name);
    for (const neighbour of this.#neighbours.values()) {
      neighbour.overdue.delete(name);
      this.#sendGone(neighbour, name);
    }
  }

  /** Whether a neighbour is known not to have this replica open. */
  lacks(peer: PeerId, name: string): boolean {
    const neighbour = this.#neighbours.get(peer);
    return neighbour?.isKnown === true && !neighbour.has.has(name);
  }

  /** The summary of a replica that a neighbour last announced. `undefined` if it does not have the replica open. */
  summaryAt(peer: PeerId, name: string): unknown {
    return this.#neighbours.get(peer)?.has.get(name)?.summary;
  }

  get neighbours(): readonly PeerId[] {
    return [...this.#neighbours.keys()];
  }

  /** Whether some neighbour's summaries are known, and no `want` is outstanding. */
  get isCaughtUp(): boolean {
    return this.#asked.size === 0 && [...this.#neighbours.values()].some(({ isKnown }) => isKnown);
  }

  /** Whether a neighbour has summarised the replica. One that does not take this device for a member yet has not. */
  hasSummary(name: string): boolean {
    return [...this.#neighbours.values()].some(({ has }) => has.get(name)?.summary !== undefined);
  }

  /** Whether all `give` messages that this device has sent or queued have arrived. */
  get isDelivered(): boolean {
    return [...this.#neighbours.values()].every(({ queue: line, sent }) => line.length + sent === 0);
  }

  /** Whether no delta is in flight, in either direction. */
  get isSettled(): boolean {
    return this.#asked.size === 0 && this.isDelivered;
  }

  /** Greets a new neighbour, whose own `hello` may have arrived already. */
  met(peer: PeerId): void {
    const neighbour = this.#neighbour(peer);
    neighbour.isMet = true;
    neighbour.hellos = Math.min(1, neighbour.hellos + 1);
    this.#sendHello(peer);
  }

  #sendHello(peer: PeerId): void {
    const tips = this.#port.tipsFor?.(peer) ?? [];
    this.#port.send(peer, {
      type: 'hello',
      hash: this.#port.hashOf(this.#summaries),
      status: this.#port.statusFor(peer),
      ...(tips.length > 0 && { tips }),
    });
  }

  /**
   * Greets once more the neighbours that have sent no `hello`. After a failed write, this device may have lost a
   * neighbour's `hello`, and the neighbour then takes the next `hello` from here for the answer to it.
   */
  #repeatHellos(): void {
    for (const neighbour of this.#neighbours.values()) {
      if (!neighbour.isMet || neighbour.helloTicks === 0 || (neighbour.helloTicks -= 1) > 0) continue;
      // A slow neighbour answers both. If its second answer were unexpected, the two would greet each other for ever.
      neighbour.hellos += 1;
      this.#sendHello(neighbour.peer);
    }
  }

  get #summaries(): Readonly<Record<string, unknown>> {
    const all = [...this.#replicas].map(([name, replica]) => [name, replica.summary()] as const);
    return Object.fromEntries(all.filter(([, summary]) => summary !== undefined));
  }

  isNeighbour(peer: PeerId): boolean {
    return this.#neighbours.has(peer);
  }

  left(peer: PeerId, nowMs: number): void {
    this.#neighbours.delete(peer);
    this.#toGreet.delete(peer);
    this.#port.reviewed();
    for (const [name, asked] of this.#asked) if (asked.peer === peer) this.#release(name);
    this.#askEachForAll();
    this.#ask(nowMs);
  }

  /** Announces local changes to all neighbours. `only` names the changed replicas; by default all are compared. */
  changed(only: Iterable<string> = this.#replicas.keys()): void {
    const summaries: Record<string, unknown> = {};
    for (const name of only) {
      this.#changed.delete(name);
      const replica = this.#replicas.get(name);
      const summary = replica?.summary();
      const before = this.#announced.get(name);
      if (replica === undefined || summary === undefined || isSame(before, summary)) continue;
      summaries[name] = changedFields(
        isSet(replica) ? asRecord(before) : before,
        isSet(replica) ? asRecord(summary) : summary,
      );
      this.#announced.set(name, summary);
    }
    if (Object.keys(summaries).length > 0) for (const peer of this.#neighbours.keys()) this.#sendHave(peer, summaries);
  }

  /**
   * Requests these replicas after a sign of a loss, whatever the neighbours' summaries say.
   * @param only the neighbours to ask. By default, all
   */
  missed(names: readonly string[], nowMs: number, only?: readonly PeerId[]): void {
    for (const name of names) {
      for (const [peer, { has }] of this.#neighbours)
        if (only?.includes(peer) !== false) has.set(name, { summary: has.get(name)?.summary, unmerged: UNKNOWN });
      this.#open.add(name);
    }
    this.#ask(nowMs);
  }

  /** Repeats greetings, times out requests and announces changes. Call it every few seconds. */
  tick(nowMs: number): void {
    for (const peer of this.#toGreet) {
      this.#neighbour(peer).isServed = false;
      this.met(peer);
    }
    this.#toGreet.clear();
    this.#repeatHellos();
    for (const [name, { peer, untilMs, hasSkipped }] of this.#asked) {
      // A deadline that is too far ahead means that the clock was set back, and counts as expired.
      if (nowMs < untilMs && nowMs >= untilMs - TIMEOUT_MS) continue;
      this.#release(name);
      this.#neighbours.get(peer)?.overdue.timedOut(name, hasSkipped === true);
      this.#isHeldUp ||= this.#first.includes(name);
      // A neighbour that has never named its summaries may never answer, and an asked replica would wait for it.
      const isSilent = this.#neighbours.get(peer)?.isKnown === false && isAsked(this.#replicas.get(name));
      this.#comesLast(peer, isSilent ? name : undefined);
    }
    this.#askEachForAll();
    this.#ask(nowMs);
    if (this.#changed.size > 0) this.changed(this.#changed);
  }

  received(from: PeerId, message: SyncMessage, nowMs: number): void {
    const neighbour = this.#neighbour(from);
    switch (message.type) {
      case 'hello':
        return this.#onHello(from, neighbour, message, nowMs);
      case 'have':
        return this.#onHave(neighbour, message, nowMs);
      case 'want':
        return this.#onWant(from, neighbour, message);
      case 'give':
        return this.#onGive(from, message, nowMs);
    }
  }

  /** Notes that a neighbour refused a message, as while its disk is full. It gets a new `hello` at the next tick. */
  refused(peer: PeerId): void {
    if (this.#neighbours.has(peer)) this.#toGreet.add(peer);
  }

  /** Asks for all summaries. A neighbour that has removed and readmitted this device on one link answers no `hello`. */
  askForAll(peer: PeerId): void {
    this.#port.send(peer, ASK_FOR_ALL);
  }

  /** Notes that one part has arrived at the neighbour, which frees a slot of the window. */
  delivered(to: PeerId): void {
    const neighbour = this.#neighbours.get(to);
    if (neighbour === undefined || neighbour.sent === 0) return;
    neighbour.sent -= 1;
    this.#sendParts(to, neighbour);
  }

  /** Announces and serves the data that were withheld. */
  resume(): void {
    this.changed();
    for (const [peer, neighbour] of this.#neighbours) this.#sendParts(peer, neighbour);
  }

  #neighbour(peer: PeerId): Neighbour {
    const known = this.#neighbours.get(peer);
    if (known !== undefined) return known;
    const early = [...this.#neighbours].filter(([, { isMet }]) => !isMet);
    if (early.length >= MAX_EARLY) this.#neighbours.delete(early[0]![0]);
    const neighbour: Neighbour = {
      peer,
      isMet: false,
      hellos: 0,
      helloTicks: HELLO_TICKS,
      hash: undefined,
      has: new Map(),
      isKnown: false,
      isServed: false,
      queue: [],
      sent: 0,
      wants: new Map(),
      overdue: new OverdueWants(),
    };
    this.#neighbours.set(peer, neighbour);
    return neighbour;
  }

  /** Neighbours with equal hashes have equal summaries, so only the first of them is asked for its summaries. */
  #onHello(from: PeerId, neighbour: Neighbour, { hash }: MessageOf<'hello'>, nowMs: number): void {
    neighbour.hellos = Math.max(-1, neighbour.hellos - 1);
    neighbour.helloTicks = 0;
    // The neighbour has reloaded its state, as after a failed write, and no longer knows this device's summaries.
    if (neighbour.isMet && neighbour.hellos < 0) this.#toGreet.add(from);
    const ours = this.#summaries;
    if (hash === this.#port.hashOf(ours)) return this.#learn([neighbour], ours, nowMs);
    const isAsked = this.#waitingFor(hash).length > 0;
    neighbour.hash = hash;
    if (!isAsked) this.#port.send(from, ASK_FOR_ALL);
  }

  #onHave(neighbour: Neighbour, { summaries }: MessageOf<'have'>, nowMs: number): void {
    const { hash } = neighbour;
    if (Object.values(summaries).every((summary) => summary === null)) {
      for (const name of Object.keys(summaries)) neighbour.has.delete(name);
      return this.#port.reviewed();
    }
    if (hash !== undefined && hash === this.#port.hashOf(summaries))
      return this.#learn(this.#waitingFor(hash), summaries, nowMs);
    this.#learn([neighbour], summaries, nowMs);
    // The neighbour has changed since its `hello`, so it cannot answer for others with that hash.
    if (hash !== undefined) this.#askEachForAll();
  }

  #onWant(from: PeerId, neighbour: Neighbour, { name, summary }: MessageOf<'want'>): void {
    if (name === '') {
      if (!neighbour.isServed) this.#sendHave(from, this.#summaries);
      neighbour.isServed = true;
      return;
    }
    // A `want` for a replica that is not open here gets an empty answer, or the neighbour would wait for its timeout.
    if (!this.#replicas.has(name)) {
      this.#sendGone(neighbour, name);
      return this.#port.send(from, nothingOf(name));
    }
    neighbour.wants.set(name, summary);
    this.#sendParts(from, neighbour);
  }

  #onGive(from: PeerId, { name, part, of, bytes }: MessageOf<'give'>, nowMs: number): void {
    const asked = this.#asked.get(name);
    const replica = this.#replicas.get(name);
    if (asked?.peer !== from || replica === undefined || of > MAX_PARTS) return;
    if (part === 0) asked.parts = [];
    if (part !== asked.parts.length) return;
    if (of > 0) asked.parts.push(bytes);
    asked.untilMs = nowMs + TIMEOUT_MS;
    if (asked.parts.length < of) return;
    this.#release(name);
    const isUseful = of > 0 && applies(replica, asked.parts);
    if (of > 0 && !isUseful && this.#skipLateAnswer(name, replica, asked)) return;
    if (isUseful) this.#neighbour(from).overdue.progressed(name);
    if (isUseful) this.#changed.add(name);
    else this.#comesLast(from, asked.isOutdated === true ? undefined : name);
    if (this.#first.includes(name)) {
      this.#isHeldUp = !isUseful;
      if (isUseful) this.#recheck();
    }
    this.#ask(nowMs);
  }

  /**
   * A `give` does not name its `want`, and a repeated `want` can get the same delta twice. The second copy does not
   * mean that the neighbour has no more. Asking again would double each further delta, so this device goes on waiting.
   * @returns whether the `want` stays outstanding
   */
  #skipLateAnswer(name: string, replica: Replica, asked: Asked): boolean {
    const { overdue, has } = this.#neighbour(asked.peer);
    const unmerged = has.get(name)?.unmerged;
    if (unmerged === undefined || (unmerged !== UNKNOWN && !replica.lacks(unmerged))) return false;
    if (!overdue.take(name)) return false;
    this.#asked.set(name, { ...asked, parts: [], hasSkipped: true });
    return true;
  }

  /** The neighbours whose `hello` had this hash, and whose summaries are still unknown. */
  #waitingFor(hash: string): readonly Neighbour[] {
    return [...this.#neighbours.values()].filter((neighbour) => neighbour.hash === hash);
  }

  /** Asks each neighbour with an unresolved hash for its summaries, instead of waiting for one to answer for all. */
  #askEachForAll(): void {
    for (const [peer, neighbour] of this.#neighbours) {
      if (neighbour.hash !== undefined) this.#port.send(peer, ASK_FOR_ALL);
      neighbour.hash = undefined;
    }
  }

  /** Records the summaries for these neighbours, and requests the data that this device lacks. */
  #learn(neighbours: readonly Neighbour[], summaries: Readonly<Record<string, unknown>>, nowMs: number): void {
    const known = Object.entries(summaries).filter(([name]) => this.#replicas.has(name));
    if (neighbours.some(({ isKnown, has }) => !isKnown || known.some(([name]) => !has.has(name))))
      this.#port.reviewed();
    for (const neighbour of neighbours) {
      for (const [name, summary] of known) {
        const [before, asked] = [neighbour.has.get(name), this.#asked.get(name)];
        if (asked?.peer === neighbour.peer) asked.isOutdated = true;
        neighbour.has.set(name, {
          summary: merged(before?.summary, summary),
          unmerged: before?.unmerged === UNKNOWN ? UNKNOWN : merged(before?.unmerged, summary),
        });
      }
      neighbour.hash = undefined;
      neighbour.isKnown = true;
      this.#port.learned?.(neighbour.peer, summaries);
    }
    for (const [name] of known) this.#open.add(name);
    // Their membership has changed. They may now count this device as a member, and give data that they withheld.
    if (known.some(([name]) => this.#first.includes(name))) this.#recheck(neighbours);
    this.#ask(nowMs);
  }

  /** Compares the full summaries again: after a change of the members or the secrets, other messages may count. */
  #recheck(neighbours: Iterable<Neighbour> = this.#neighbours.values()): void {
    for (const { has } of neighbours)
      for (const [name, { summary, unmerged }] of has) {
        has.set(name, { summary, unmerged: unmerged === UNKNOWN ? UNKNOWN : summary });
        this.#open.add(name);
      }
  }

  /** Ends the outstanding `want` for a replica, so that a neighbour can be asked again. */
  #release(name: string): void {
    this.#asked.delete(name);
    this.#open.add(name);
  }

  /** Moves a neighbour that gave nothing new to the end of the order. @param empty a replica of which it has no more */
  #comesLast(peer: PeerId, empty?: string): void {
    const neighbour = this.#neighbours.get(peer);
    if (neighbour === undefined) return;
    const known = empty === undefined ? undefined : neighbour.has.get(empty);
    if (known !== undefined) neighbour.has.set(empty!, { summary: known.summary, unmerged: undefined });
    this.#neighbours.delete(peer);
    this.#neighbours.set(peer, neighbour);
  }

  /** Sends one neighbour a `want` for each replica that is behind. Once none is outstanding, announces the changes. */
  #ask(nowMs: number): void {
    for (const name of [...this.#first, ...this.#open]) {
      if (this.#open.delete(name)) this.#askFor(name, nowMs);
      if (this.#asked.has(name) && this.#first.includes(name) && !this.#isHeldUp) return;
    }
    if (this.#asked.size === 0 && this.#changed.size > 0) this.changed(this.#changed);
  }

  #askFor(name: string, nowMs: number): void {
    const replica = this.#replicas.get(name);
    if (replica === undefined || this.#asked.has(name)) return;
    for (const [peer, { has }] of this.#neighbours) {
      const { summary, unmerged } = has.get(name) ?? {};
      if (unmerged === undefined) continue;
      if (unmerged !== UNKNOWN && !replica.lacks(unmerged)) {
        has.set(name, { summary, unmerged: undefined });
        continue;
      }
      // The answer would be dropped, so the `want` would time out again and again, and this device would never be
      // caught up. The replica stays open, since the neighbour may yet turn out to be a member.
      if (!this.#port.mayGive(peer, name)) {
        this.#open.add(name);
        continue;
      }
      this.#asked.set(name, { peer, parts: [], untilMs: nowMs + TIMEOUT_MS });
      return this.#port.send(peer, { type: 'want', name, summary: requestFor(replica, unmerged) });
    }
    if (isAsked(replica)) replica.exhausted?.();
  }

  /** Sends `null` for a replica that is not open here. */
  #sendGone({ peer }: Neighbour, name: string): void {
    this.#port.send(peer, { type: 'have', summaries: { [name]: null } });
  }

  /** Sends summaries in several messages if needed, since those of a thousand documents do not fit one. */
  #sendHave(to: PeerId, summaries: Readonly<Record<string, unknown>>): void {
    for (const part of inParts(summaries)) this.#port.send(to, { type: 'have', summaries: part });
  }

  /** Answers a neighbour's `want`s with as many `give` messages as the flow-control window allows. */
  #sendParts(to: PeerId, neighbour: Neighbour): void {
    while (neighbour.sent < WINDOW) {
      const wants = neighbour.queue.length === 0 ? [...neighbour.wants] : [];
      const request = wants.find(([name]) => this.#port.isWithheld?.(name) !== true);
      if (request !== undefined) {
        neighbour.wants.delete(request[0]);
        neighbour.queue = this.#partsFor(to, request[0], request[1]);
      }
      const next = neighbour.queue.shift();
      if (next === undefined) return;
      neighbour.sent += 1;
      this.#port.send(to, next);
    }
  }

  #partsFor(to: PeerId, name: string, theirs: unknown): SyncMessage[] {
    const replica = this.#port.mayHave(to, name) ? this.#replicas.get(name) : undefined;
    const bytes = replica?.missing(theirs, DELTA_BYTES) ?? new Uint8Array(0);
    if (bytes.length <= MAX_DELTA_BYTES) return partsOf(name, bytes);
    this.#port.tooLarge(name);
    return [nothingOf(name)];
  }
}

/** Splits a delta into `give` messages. An empty delta yields one message whose count of parts, `of`, is 0. */
export function partsOf(name: string, bytes: Uint8Array): SyncMessage[] {
  const of = Math.ceil(bytes.length / PART_BYTES);
  if (of === 0) return [nothingOf(name)];
  return Array.from({ length: of }, (_, part) => ({
    type: 'give',
    name,
    part,
    of,
    bytes: bytes.subarray(part * PART_BYTES, (part + 1) * PART_BYTES),
  }));
}

function nothingOf(name: string): SyncMessage {
  return { type: 'give', name, part: 0, of: 0, bytes: new Uint8Array(0) };
}

/** Merges a delta. @returns whether it changed anything. A malformed one does not */
function applies(replica: Replica, parts: readonly Uint8Array[]): boolean {
  try {
    return replica.merge(parts.length === 1 ? parts[0]! : concat(parts));
  } catch {
    return false;
  }
}

/** The summary for a `want`: this device's own, or for a set the missing ids, whichever is shorter. */
function requestFor(replica: AnyReplica, theirs: unknown): unknown {
  if (isAsked(replica)) return replica.request();
  const ours = replica.summary();
  if (!isSet(replica) || theirs === UNKNOWN || !Array.isArray(ours)) return short(ours);
  const lacking = changedFields(asRecord(ours), asRecord(theirs)) as Readonly<Record<string, unknown>>;
  return Object.keys(lacking).length < ours.length ? lacking : short(ours);
}

function isAsked(replica: AnyReplica | undefined): replica is AskedReplica {
  return replica !== undefined && 'request' in replica;
}

function isSet(replica: AnyReplica): replica is SetReplica {
  return 'isSet' in replica;
}
