/**
 * Brings the members of a group up to date, by differences. Pure.
 *
 *   - Neighbours say `hello` with a hash of what they have. If it differs from ours, one of those with the same hash
 *     says what they `have`, in short.
 *   - A member that lacks something says what it `want`s, to one neighbour at a time. So whatever it missed comes once,
 *     not once from each.
 *   - That neighbour `give`s the difference, in parts.
 *
 * The members and their secrets come first, since they decide what else may be had.
 */
import { concat } from '../../base/util/concat.ts';
import type { PeerId } from '../../base/ids.ts';
import {
  asRecord,
  inParts,
  isRecord,
  isSame,
  merged,
  changedFields,
  PART_BYTES,
  pick,
  short,
  UNKNOWN,
} from './summaries.ts';

/** The version that we speak in groups. Members of the first one say none, and read less. */
export const SYNC_VERSION = 2;

/** Data that every member should end up with. Four functions connect any CRDT. */
export interface Replica {
  /**
   * Describes what we have, in a few bytes: plain data. Of an object, members only get the fields that changed since
   * the last time.
   */
  summary(): unknown;
  /** Whether a member with this summary has anything that we lack. */
  lacks(theirs: unknown): boolean;
  /**
   * The difference that a member with this summary needs; `undefined` if it has everything. The rest may follow when it
   * asks again.
   */
  missing(theirs: unknown, maxBytes: number): Uint8Array | undefined;
  /** Applies a difference. Throw on garbage. @returns whether anything changed */
  merge(bytes: Uint8Array): boolean;
}

/**
 * A set of things, with a list of their names as its summary. Later members only get the names that are new, as the
 * fields of a record. They ask for those that they lack in the same way, unless the list of what they have is shorter.
 */
export interface SetReplica extends Replica {
  readonly isSet: true;
}

/** Has data that the first version cannot read. */
export interface VersionedReplica extends Replica {
  /** The same without them. `undefined` if there are none now. */
  forLegacy(): Pick<Replica, 'summary' | 'missing'> | undefined;
}

/** A replica whose differences and summaries may be partial. */
export interface PartialReplica extends Replica {
  /** @returns the summary of a member who has merged that difference. `undefined` if nothing was left out */
  summaryAfter(theirs: unknown, maxBytes: number): unknown;
  /** Whether a member with this summary has, or had before it pruned, anything that we lack. */
  everLacks(theirs: unknown): boolean;
}

/** Has no summary. A member asks for it with a wish of its own, after {@link AntiEntropy.missed}. */
export interface AskedReplica extends Replica {
  request(): unknown;
}

type AnyReplica = Replica | SetReplica | VersionedReplica | AskedReplica;

export type SyncMessage =
  /** To a new neighbour: the hash of all summaries, what our user shows now, and tips of its log (`forks.ts`). */
  | { readonly type: 'hello'; readonly hash: string; readonly status: unknown; readonly tips?: unknown }
  /**
   * By the name of each replica: its summary, or a part of it. Fields that did not change are left out. If all are
   * `null`, this member does not have them open.
   */
  | { readonly type: 'have'; readonly summaries: Readonly<Record<string, unknown>> }
  /** Without a name: all summaries, for a neighbour with the `version` that `summary` names. */
  | { readonly type: 'want'; readonly name: string; readonly summary: unknown }
  /** Part 0, 1, 2 … of `of`. Without parts: there is nothing to give. */
  | {
      readonly type: 'give';
      readonly name: string;
      readonly part: number;
      readonly of: number;
      readonly bytes: Uint8Array;
    };

type MessageOf<Type extends SyncMessage['type']> = Extract<SyncMessage, { readonly type: Type }>;

export interface AntiEntropyPort {
  /** Call {@link AntiEntropy.delivered} once the neighbour has a `give`. */
  send(to: PeerId, message: SyncMessage): void;
  hashOf(summaries: Readonly<Record<string, unknown>>): string;
  /** Our user's status, for members. `null` for everybody else. */
  statusFor(peer: PeerId): unknown;
  tipsFor?(peer: PeerId): readonly unknown[];
  /** Whether that peer may have this replica. */
  mayHave(peer: PeerId, name: string): boolean;
  /** A neighbour has said what it has, or a hash that stands for these summaries. */
  learned?(peer: PeerId, summaries: Readonly<Record<string, unknown>>): void;
  /** A neighbour has other replicas than before, or there are other neighbours. */
  reviewed(): void;
  /** A difference is larger than members take. */
  tooLarge(name: string): void;
}

/** One difference, if it can be divided (our choice: a few hundredths of a second to apply). */
const DELTA_BYTES: number = 256 * 1024;
/** The largest difference: 4 MiB, as much as may wait on a link. */
const MAX_PARTS: number = (4 * 1024 * 1024) / PART_BYTES;
/** Parts on their way to one neighbour. */
const WINDOW = 8;
/** A neighbour that gives nothing for so long loses its turn, in ms. */
export const TIMEOUT_MS = 5_000;

interface Known {
  readonly summary: unknown;
  /** The part of it that we may lack; `undefined` if we have it all. */
  readonly unmerged: unknown;
}

interface Neighbour {
  readonly peer: PeerId;
  isMet: boolean;
  /** 1 while our last `hello` awaits the neighbour's, and -1 while the neighbour's awaits ours. */
  hellos: number;
  /** 1 until it says another one. */
  version: number;
  /** From its hello, until we know what it has. */
  hash: string | undefined;
  /** What it has, by replica. */
  readonly has: Map<string, Known>;
  /** It has told us what it has. */
  isKnown: boolean;
  /** It has asked for all our summaries. They are long, so it gets them once. */
  isServed: boolean;
  /** Parts that wait for room, and how many are on their way. */
  queue: SyncMessage[];
  sent: number;
  /** Its last wish for each replica. It waits until the line is empty. */
  readonly wants: Map<string, unknown>;
}

interface Asked {
  readonly peer: PeerId;
  parts: Uint8Array[];
  untilMs: number;
  /** The neighbour has announced more since we asked, which its answer cannot hold. */
  isOutdated?: boolean;
}

/** Peers that have told us what they have, and are not yet neighbours (our choice: more than come at one moment). */
const MAX_EARLY = 16;
const ASK_FOR_ALL: SyncMessage = { type: 'want', name: '', summary: { version: SYNC_VERSION } };

export class AntiEntropy {
  readonly #port: AntiEntropyPort;
  readonly #first: readonly string[];
  readonly #replicas = new Map<string, AnyReplica>();
  readonly #neighbours = new Map<PeerId, Neighbour>();
  /** Replicas that some neighbour may have more of. */
  readonly #open = new Set<string>();
  /** Neighbours that get another `hello` at the next tick. */
  readonly #toGreet = new Set<PeerId>();
  /** By replica. */
  readonly #asked = new Map<string, Asked>();
  /** The summaries that all neighbours know, or newer ones. */
  readonly #announced = new Map<string, unknown>();
  /** Replicas that changed, and the neighbours do not know. */
  readonly #changed = new Set<string>();
  /**
   * The last neighbour that we asked for one of the first replicas gave nothing. Until one does, the others do not
   * wait.
   */
  #isHeldUp = false;

  /** @param first replicas that all others wait for */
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
    for (const peer of this.#neighbours.keys()) this.#sendGone(peer, name);
  }

  /** Whether a neighbour has told us what it has, and that replica is not there. The first version does not say. */
  lacks(peer: PeerId, name: string): boolean {
    const neighbour = this.#neighbours.get(peer);
    return neighbour?.isKnown === true && neighbour.version > 1 && !neighbour.has.has(name);
  }

  get neighbours(): readonly PeerId[] {
    return [...this.#neighbours.keys()];
  }

  /** Whether we have everything that the neighbours have told us of. */
  get isCaughtUp(): boolean {
    return this.#asked.size === 0 && [...this.#neighbours.values()].some(({ isKnown }) => isKnown);
  }

  /** Whether a neighbour has summarised that replica. One that does not take us for a member yet has not. */
  hasSummary(name: string): boolean {
    return [...this.#neighbours.values()].some(({ has }) => has.get(name)?.summary !== undefined);
  }

  /** Whether everything that we gave has arrived. */
  get isDelivered(): boolean {
    return [...this.#neighbours.values()].every(({ queue: line, sent }) => line.length + sent === 0);
  }

  /** Whether nothing is on its way, in either direction. */
  get isSettled(): boolean {
    return this.#asked.size === 0 && this.isDelivered;
  }

  /** There is a new neighbour. It may have told us already what it has. */
  met(peer: PeerId): void {
    const neighbour = this.#neighbour(peer);
    neighbour.isMet = true;
    neighbour.hellos = Math.min(1, neighbour.hellos + 1);
    const tips = this.#port.tipsFor?.(peer) ?? [];
    this.#port.send(peer, {
      type: 'hello',
      hash: this.#port.hashOf(this.#summaries),
      status: this.#port.statusFor(peer),
      ...(tips.length > 0 && { tips }),
    });
  }

  get #summaries(): Readonly<Record<string, unknown>> {
    const all = [...this.#replicas].map(([name, replica]) => [name, replica.summary()] as const);
    return Object.fromEntries(all.filter(([, summary]) => summary !== undefined));
  }

  /** 1 until it says another one. */
  versionOf(peer: PeerId): number {
    return this.#neighbours.get(peer)?.version ?? 1;
  }

  /** A neighbour said which version it has. */
  speaks(peer: PeerId, version: number): void {
    const neighbour = this.#neighbours.get(peer);
    if (neighbour === undefined || neighbour.version === version) return;
    neighbour.version = version;
    // Until now it only heard of what the first version reads.
    const hidden = [...this.#replicas].filter(([, replica]) => forLegacy(replica) !== undefined);
    if (hidden.length > 0)
      this.#sendHave(peer, Object.fromEntries(hidden.map(([name, { summary }]) => [name, summary()])));
  }

  left(peer: PeerId, nowMs: number): void {
    this.#neighbours.delete(peer);
    this.#toGreet.delete(peer);
    this.#port.reviewed();
    for (const [name, asked] of this.#asked) if (asked.peer === peer) this.#release(name);
    this.#askEachForAll();
    this.#ask(nowMs);
  }

  /**
   * We changed something. The neighbours learn of it at once.
   * @param only the names of the replicas that changed. By default, we look at all of them.
   */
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

  /** Some message did not reach us. Any neighbour may have it. @param only the neighbours to ask */
  missed(names: readonly string[], nowMs: number, only?: readonly PeerId[]): void {
    for (const name of names) {
      for (const [peer, { has }] of this.#neighbours)
        if (only?.includes(peer) !== false) has.set(name, { summary: has.get(name)?.summary, unmerged: UNKNOWN });
      this.#open.add(name);
    }
    this.#ask(nowMs);
  }

  /** Call it every few seconds. */
  tick(nowMs: number): void {
    for (const peer of this.#toGreet) {
      this.#neighbour(peer).isServed = false;
      this.met(peer);
    }
    this.#toGreet.clear();
    for (const [name, { peer, untilMs }] of this.#asked) {
      // If our clock was set back, the time is far away.
      if (nowMs < untilMs && nowMs >= untilMs - TIMEOUT_MS) continue;
      this.#release(name);
      this.#isHeldUp ||= this.#first.includes(name);
      this.#comesLast(peer);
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

  /** A neighbour did not take a message, as while its disk is full. It gets a new `hello` at the next tick. */
  refused(peer: PeerId): void {
    if (this.#neighbours.has(peer)) this.#toGreet.add(peer);
  }

  /** A message to that neighbour has arrived. */
  delivered(to: PeerId): void {
    const neighbour = this.#neighbours.get(to);
    if (neighbour === undefined || neighbour.sent === 0) return;
    neighbour.sent -= 1;
    this.#sendParts(to, neighbour);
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
      version: 1,
      hash: undefined,
      has: new Map(),
      isKnown: false,
      isServed: false,
      queue: [],
      sent: 0,
      wants: new Map(),
    };
    this.#neighbours.set(peer, neighbour);
    return neighbour;
  }

  /** Neighbours with the same hash have the same. So only the first one is asked what that is. */
  #onHello(from: PeerId, neighbour: Neighbour, { hash }: MessageOf<'hello'>, nowMs: number): void {
    neighbour.hellos = Math.max(-1, neighbour.hellos - 1);
    // It has reloaded its state, as after a failed write, and no longer knows what we have.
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
    // It has something else by now.
    if (hash !== undefined) this.#askEachForAll();
  }

  #onWant(from: PeerId, neighbour: Neighbour, { name, summary }: MessageOf<'want'>): void {
    if (name === '') {
      neighbour.version = versionIn(summary);
      if (!neighbour.isServed) this.#sendHave(from, this.#summaries);
      neighbour.isServed = true;
      return;
    }
    // Without an answer, it would wait for us.
    if (!this.#replicas.has(name)) {
      this.#sendGone(from, name);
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
    if (isUseful) this.#changed.add(name);
    else this.#comesLast(from, asked.isOutdated === true ? undefined : name);
    if (this.#first.includes(name)) {
      this.#isHeldUp = !isUseful;
      if (isUseful) this.#recheck();
    }
    this.#ask(nowMs);
  }

  /** Neighbours that said this hash, and we do not know what it stands for. */
  #waitingFor(hash: string): readonly Neighbour[] {
    return [...this.#neighbours.values()].filter((neighbour) => neighbour.hash === hash);
  }

  /** Waits no longer for one neighbour to speak for others. */
  #askEachForAll(): void {
    for (const [peer, neighbour] of this.#neighbours) {
      if (neighbour.hash !== undefined) this.#port.send(peer, ASK_FOR_ALL);
      neighbour.hash = undefined;
    }
  }

  /** These neighbours have this. */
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
    // They know other members than before. Perhaps we are one, and get now what they did not give us.
    if (known.some(([name]) => this.#first.includes(name))) this.#recheck(neighbours);
    this.#ask(nowMs);
  }

  /** The members or their secrets changed. So other messages may count now. */
  #recheck(neighbours: Iterable<Neighbour> = this.#neighbours.values()): void {
    for (const { has } of neighbours)
      for (const [name, { summary, unmerged }] of has) {
        has.set(name, { summary, unmerged: unmerged === UNKNOWN ? UNKNOWN : summary });
        this.#open.add(name);
      }
  }

  /** Nobody is asked for it now. */
  #release(name: string): void {
    this.#asked.delete(name);
    this.#open.add(name);
  }

  /** A neighbour that gave nothing new is asked after all others. @param empty it has nothing of this replica */
  #comesLast(peer: PeerId, empty?: string): void {
    const neighbour = this.#neighbours.get(peer);
    if (neighbour === undefined) return;
    const known = empty === undefined ? undefined : neighbour.has.get(empty);
    if (known !== undefined) neighbour.has.set(empty!, { summary: known.summary, unmerged: undefined });
    this.#neighbours.delete(peer);
    this.#neighbours.set(peer, neighbour);
  }

  /**
   * Asks for everything that we lack, each from one neighbour. Once there is nothing left to ask for, the neighbours
   * learn what we have now.
   */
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
    for (const [peer, { has, version }] of this.#neighbours) {
      const { summary, unmerged } = has.get(name) ?? {};
      if (unmerged === undefined) continue;
      if (unmerged !== UNKNOWN && !replica.lacks(unmerged)) {
        has.set(name, { summary, unmerged: undefined });
        continue;
      }
      this.#asked.set(name, { peer, parts: [], untilMs: nowMs + TIMEOUT_MS });
      return this.#port.send(peer, {
        type: 'want',
        name,
        summary: requestFor(replica, version === 1 ? UNKNOWN : unmerged),
      });
    }
  }

  /** This device does not have that replica open. The first version takes any summary for one of the replica. */
  #sendGone(to: PeerId, name: string): void {
    if (this.versionOf(to) > 1) this.#port.send(to, { type: 'have', summaries: { [name]: null } });
  }

  /** In parts, since a thousand documents do not fit one message. */
  #sendHave(to: PeerId, summaries: Readonly<Record<string, unknown>>): void {
    const isLegacy = this.#neighbours.get(to)?.version === 1;
    for (const part of inParts(isLegacy ? this.#forLegacy(summaries) : summaries))
      this.#port.send(to, { type: 'have', summaries: part });
  }

  #forLegacy(summaries: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
    return Object.fromEntries(
      Object.entries(summaries).map(([name, summary]) => {
        const replica = this.#replicas.get(name);
        const all = (forLegacy(replica) ?? replica)?.summary();
        return [name, isRecord(all) && isRecord(summary) ? pick(all, Object.keys(summary)) : all];
      }),
    );
  }

  /** Sends as many parts as there is room for. */
  #sendParts(to: PeerId, neighbour: Neighbour): void {
    while (neighbour.sent < WINDOW) {
      const [request] = neighbour.queue.length === 0 ? neighbour.wants : [];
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
    const all = this.#port.mayHave(to, name) ? this.#replicas.get(name) : undefined;
    const replica = (this.#neighbours.get(to)?.version === 1 ? forLegacy(all) : undefined) ?? all;
    const bytes = replica?.missing(theirs, DELTA_BYTES) ?? new Uint8Array(0);
    if (bytes.length <= MAX_PARTS * PART_BYTES) return partsOf(name, bytes);
    this.#port.tooLarge(name);
    return [nothingOf(name)];
  }
}

/** A difference in messages. If it is empty, there is nothing to give. */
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

/** @returns whether it changed anything. Garbage does not */
function applies(replica: Replica, parts: readonly Uint8Array[]): boolean {
  try {
    return replica.merge(parts.length === 1 ? parts[0]! : concat(parts));
  } catch {
    return false;
  }
}

/** Says what we lack: by what we have, or by the names of those that we want, whichever is shorter. */
function requestFor(replica: AnyReplica, theirs: unknown): unknown {
  if ('request' in replica) return replica.request();
  const ours = replica.summary();
  if (!isSet(replica) || theirs === UNKNOWN || !Array.isArray(ours)) return short(ours);
  const lacking = changedFields(asRecord(ours), asRecord(theirs)) as Readonly<Record<string, unknown>>;
  return Object.keys(lacking).length < ours.length ? lacking : short(ours);
}

function isSet(replica: AnyReplica): replica is SetReplica {
  return 'isSet' in replica;
}

function forLegacy(replica: AnyReplica | undefined): Pick<Replica, 'summary' | 'missing'> | undefined {
  return replica !== undefined && 'forLegacy' in replica ? replica.forLegacy() : undefined;
}

/** Members of the first version ask with `null`. */
function versionIn(summary: unknown): number {
  const version = isRecord(summary) ? summary['version'] : undefined;
  return typeof version === 'number' ? version : 1;
}
