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

/**
 * The version of the anti-entropy protocol, which is counted separately from the group protocol. Release 8aa7245 speaks
 * version 1, and sends no version number.
 */
export const SYNC_VERSION = 2;

/**
 * Replicated data that anti-entropy reconciles between members. Any CRDT can be synchronised by implementing these four
 * methods.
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
   * `maxBytes`, the rest may follow when the member asks again.
   */
  missing(theirs: unknown, maxBytes: number): Uint8Array | undefined;
  /** Applies a delta. Throw if it is malformed. @returns whether anything changed */
  merge(bytes: Uint8Array): boolean;
}

/**
 * A replica that is a set, and whose summary lists the ids of its elements. From version 2 of anti-entropy on, a `have`
 * names only the new ids, as the keys of an object. A `want` names the missing ids in the same way, unless the list of
 * those present is shorter.
 */
export interface SetReplica extends Replica {
  readonly isSet: true;
}

/**
 * A replica that may contain data in a format that group protocol v1 (release 8aa7245) cannot read. Anti-entropy hides
 * such data from neighbours that run that release.
 */
export interface VersionedReplica extends Replica {
  /**
   * Returns a view of this replica without the data that release 8aa7245 cannot read, for syncing with nodes of that
   * release. Returns `undefined` if the replica currently has no such data.
   */
  forLegacy(): Pick<Replica, 'summary' | 'missing'> | undefined;
}

/**
 * A replica that can limit a delta to a maximum size, so that a large difference is sent in several rounds. It may also
 * prune old data, which its anti-entropy summary then no longer lists.
 */
export interface PartialReplica extends Replica {
  /**
   * Predicts what another member's summary of this replica will be after it has merged a truncated delta from this
   * device.
   * @param theirs that member's current summary, from which the delta is computed
   * @param maxBytes the size at which the delta is truncated
   * @returns `undefined` if the whole delta fits in `maxBytes`
   */
  summaryAfter(theirs: unknown, maxBytes: number): unknown;
  /**
   * Whether another member has anything that this replica lacks. Data that the member once had, and has since pruned,
   * is included.
   * @param theirs that member's anti-entropy summary of its copy of the replica
   */
  everLacks(theirs: unknown): boolean;
}

/**
 * A replica for which members advertise no summary of their state, so anti-entropy never fetches it automatically. It
 * is fetched only when the group calls {@link AntiEntropy.missed}. A `want` normally carries the requester's summary of
 * the replica; for this kind, it carries the value that the replica's `request` method returns.
 */
export interface AskedReplica extends Replica {
  request(): unknown;
}

type AnyReplica = Replica | SetReplica | VersionedReplica | AskedReplica;

export type SyncMessage =
  /**
   * To a new neighbour: the hash of all summaries, the user's status, and hashes of the neighbour's own messages, by
   * which it detects a fork (`fork-repair.ts`).
   */
  | { readonly type: 'hello'; readonly hash: string; readonly status: unknown; readonly tips?: unknown }
  /**
   * Summaries, or parts of them, by replica name. Unchanged fields are omitted. A message whose summaries are all
   * `null` says that the sender does not sync those replicas, as with a Yjs document that its app has not opened.
   */
  | { readonly type: 'have'; readonly summaries: Readonly<Record<string, unknown>> }
  /**
   * Asks for the data of the named replica that the sender lacks, given the sender's `summary` of it. With an empty
   * name it asks for all summaries instead, and `summary` carries the sender's version of anti-entropy.
   */
  | { readonly type: 'want'; readonly name: string; readonly summary: unknown }
  /**
   * Answers a `want` with one part of the requested delta. The field `part` is the zero-based index of this part, and
   * the field `of` is the total number of parts. A total of 0 means that the sender has no data to send.
   */
  | {
      readonly type: 'give';
      readonly name: string;
      readonly part: number;
      readonly of: number;
      readonly bytes: Uint8Array;
    };

type MessageOf<Type extends SyncMessage['type']> = Extract<SyncMessage, { readonly type: Type }>;

export interface AntiEntropyPort {
  /**
   * Sends a message to a neighbour. For a `give`, the implementation must call {@link AntiEntropy.delivered} once the
   * neighbour has received it.
   */
  send(to: PeerId, message: SyncMessage): void;
  hashOf(summaries: Readonly<Record<string, unknown>>): string;
  /**
   * Returns the ephemeral status, such as "typing", that the app has set for the local user with `group.show`, to be
   * sent to this peer. Returns `null` if the peer is not a member of the group.
   */
  statusFor(peer: PeerId): unknown;
  tipsFor?(peer: PeerId): readonly unknown[];
  /** Whether the peer may get deltas of this replica. */
  mayHave(peer: PeerId, name: string): boolean;
  /**
   * Whether this device accepts data from `peer` for the replica called `name`. If not, this device does not request
   * that replica's data from the peer either (it sends no `want` message).
   */
  mayGive(peer: PeerId, name: string): boolean;
  /**
   * Called when this device learns a neighbour's summaries, which describe the data that it has in each replica. The
   * neighbour has either sent them, or sent a hash that matches summaries known to this device.
   */
  learned?(peer: PeerId, summaries: Readonly<Record<string, unknown>>): void;
  /** Called when a neighbour has come or gone, or has opened or closed a replica, such as a Yjs document. */
  reviewed(): void;
  /** Called when a delta of this replica exceeds the 4 MiB that members accept. */
  tooLarge(name: string): void;
}

/**
 * The size in bytes to which a replica is asked to limit each anti-entropy delta (our choice). A replica that can do so
 * leaves the remaining data for the neighbour's next request. Applying a delta of this size takes a few tens of ms.
 */
const DELTA_BYTES: number = 256 * 1024;
/**
 * The most bytes in one anti-entropy delta. A larger delta is not sent. By default, a link whose send buffer stays
 * above this same size is closed.
 */
const MAX_DELTA_BYTES: number = 4 * 1024 * 1024;
/** The most `give` messages for one delta. */
const MAX_PARTS: number = Math.ceil(MAX_DELTA_BYTES / PART_BYTES);
/** The flow-control window: the most unacknowledged `give` messages for one neighbour. */
const WINDOW = 8;
/** The timeout of a `want`, in ms. After this long without a `give`, the next neighbour is asked. */
export const TIMEOUT_MS = 5_000;

interface Known {
  readonly summary: unknown;
  /**
   * The part of a neighbour's summary that has yet to be reconciled with this device's replica. `undefined` once this
   * device has all data that the summary describes.
   */
  readonly unmerged: unknown;
}

interface Neighbour {
  readonly peer: PeerId;
  isMet: boolean;
  /**
   * The number of `hello` messages sent to the neighbour, minus those received from it. Positive while this device
   * waits for the neighbour's `hello`, and -1 while it owes the neighbour one.
   */
  hellos: number;
  /**
   * The ticks until this device repeats its `hello`. 0 once it has done so, or has received the neighbour's `hello`.
   */
  helloTicks: number;
  /**
   * The version of anti-entropy that the neighbour speaks. It is taken to be 1 until the neighbour announces another.
   */
  version: number;
  /** The replicas that are not open here, of which the neighbour is to be told once it announces version 2. */
  readonly untold: string[];
  /**
   * The hash that the neighbour sent in its `hello`, computed over the summaries of its replicas. Cleared once this
   * device has those summaries, or has asked every neighbour directly for its summaries.
   */
  hash: string | undefined;
  /** The neighbour's summaries, by replica name. */
  readonly has: Map<string, Known>;
  /**
   * True once this device has learned which data the neighbour has, in the form of a summary of each of the neighbour's
   * replicas, such as the version vector of its message log.
   */
  isKnown: boolean;
  /**
   * True once this device has answered the neighbour's request for the summaries of all its replicas, such as the
   * version vector of the message log. That answer is long, so further requests are ignored until this device greets
   * the neighbour anew with a `hello`.
   */
  isServed: boolean;
  /**
   * The `give` messages that wait for room in the flow-control window. The next field, `sent`, counts those that have
   * been sent and not yet acknowledged.
   */
  queue: SyncMessage[];
  sent: number;
  /**
   * The neighbour's last `want` for each replica. It is answered once all earlier `give` messages for that neighbour
   * have been sent.
   */
  readonly wants: Map<string, unknown>;
}

interface Asked {
  readonly peer: PeerId;
  parts: Uint8Array[];
  untilMs: number;
  /**
   * True if the neighbour to which this device sent a `want` has since sent a new summary of the requested replica. An
   * empty answer to the `want` then does not prove that the neighbour has nothing more, since it may have received data
   * after answering.
   */
  isOutdated?: boolean;
}

/**
 * A peer's anti-entropy messages can arrive before this device learns that the peer is a neighbour. This is the most
 * such peers to remember (our choice). Normally fewer connect at one time.
 */
const MAX_EARLY = 16;
/**
 * How many ticks to wait for a new neighbour's first `hello` (our choice). That is 10 to 15 s, since the neighbour may
 * send it only at its own next tick, up to 5 s later.
 */
const HELLO_TICKS = 3;
/** The bound on the names in a neighbour's `untold`, in characters (our choice: a few hundred Yjs documents). */
const MAX_UNTOLD_CHARACTERS = 16_384;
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
  /**
   * For each replica, by name, the summary of its contents (such as a version vector) as of the last time that this
   * device announced changes to its neighbours. Every neighbour knows that summary or a newer one, so the next
   * announcement needs only the fields that differ from it.
   */
  readonly #announced = new Map<string, unknown>();
  /** Replicas with changes that have yet to be announced. */
  readonly #changed = new Set<string>();
  /**
   * Some replicas, such as the membership log, are normally fetched before any other is requested. This is true if the
   * last `want` for one of them brought nothing. Until such a `want` succeeds, the others are requested without
   * waiting.
   */
  #isHeldUp = false;

  /**
   * @param first the names of the replicas that have priority, such as the membership log. This device normally fetches
   *   what it lacks of these from its neighbours before it requests data of any other replica
   */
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
    for (const neighbour of this.#neighbours.values()) this.#sendGone(neighbour, name);
  }

  /**
   * Whether a neighbour is known not to sync this replica, as with a Yjs document that its app has not opened. A
   * neighbour with version 1 of anti-entropy does not reveal that.
   */
  lacks(peer: PeerId, name: string): boolean {
    const neighbour = this.#neighbours.get(peer);
    return neighbour?.isKnown === true && neighbour.version > 1 && !neighbour.has.has(name);
  }

  /** The summary of a replica that a neighbour last announced. `undefined` if it does not have the replica open. */
  summaryAt(peer: PeerId, name: string): unknown {
    return this.#neighbours.get(peer)?.has.get(name)?.summary;
  }

  get neighbours(): readonly PeerId[] {
    return [...this.#neighbours.keys()];
  }

  /**
   * Whether this device has caught up by anti-entropy: it knows the state of at least one neighbour's replicas, and
   * none of its own requests for missing data (`want` messages) is outstanding.
   */
  get isCaughtUp(): boolean {
    return this.#asked.size === 0 && [...this.#neighbours.values()].some(({ isKnown }) => isKnown);
  }

  /**
   * Whether any neighbour has sent a summary of this replica. A neighbour sends none until it knows that this device is
   * a member.
   */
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

  /**
   * Starts anti-entropy with a new neighbour by sending it a `hello`. A `hello` from that neighbour may already have
   * arrived before this call.
   */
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
   * Sends a second `hello` to each neighbour from which none has arrived. This device may have lost the neighbour's
   * `hello`, because after a failed disk write it discards the group's in-memory state and reloads it from disk. The
   * neighbour then mistakes this device's first `hello` for the reply to its own, and does not answer it.
   */
  #repeatHellos(): void {
    for (const neighbour of this.#neighbours.values()) {
      if (!neighbour.isMet || neighbour.helloTicks === 0 || (neighbour.helloTicks -= 1) > 0) continue;
      // Expect one more `hello` in reply, because a neighbour that is merely slow will answer both this device's first
      // `hello` and this repetition. A device answers every `hello` that it does not expect. So if the extra reply were
      // not expected, the two devices would answer each other's `hello` messages for ever.
      neighbour.hellos += 1;
      this.#sendHello(neighbour.peer);
    }
  }

  get #summaries(): Readonly<Record<string, unknown>> {
    const all = [...this.#replicas].map(([name, replica]) => [name, replica.summary()] as const);
    return Object.fromEntries(all.filter(([, summary]) => summary !== undefined));
  }

  /** The version of anti-entropy that a neighbour speaks. It is taken to be 1 until the neighbour announces another. */
  versionOf(peer: PeerId): number {
    return this.#neighbours.get(peer)?.version ?? 1;
  }

  /** Notes the version of anti-entropy that a neighbour has announced in a heartbeat. */
  speaks(peer: PeerId, version: number): void {
    const neighbour = this.#neighbours.get(peer);
    if (neighbour === undefined || neighbour.version === version) return;
    this.#setVersion(neighbour, version);
    // Until it announced its version, the neighbour was assumed to run release 8aa7245 (group protocol v1), so the
    // replica summaries sent to it left out the data that this old release cannot read. Send it the full summaries of
    // the replicas that have such data.
    const hidden = [...this.#replicas].filter(([, replica]) => forLegacy(replica) !== undefined);
    if (hidden.length > 0)
      this.#sendHave(peer, Object.fromEntries(hidden.map(([name, { summary }]) => [name, summary()])));
  }

  /**
   * Records a neighbour's version, which may arrive after its summaries and its first requests. Only from version 2 on
   * do two neighbours tell each other which replicas they have not opened, so this catches up on that.
   */
  #setVersion(neighbour: Neighbour, version: number): void {
    if (neighbour.version === version) return;
    neighbour.version = version;
    if (neighbour.isKnown) this.#port.reviewed();
    for (const name of neighbour.untold.splice(0)) if (!this.#replicas.has(name)) this.#sendGone(neighbour, name);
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
   * Announces local changes to all neighbours at once.
   * @param only the names of the replicas that changed. By default, all are compared with their last summaries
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

  /**
   * Requests the named replicas from neighbours, even if the state that those neighbours last reported shows nothing
   * new. Call it when there is other evidence, such as a member's heartbeat, that this device has missed data.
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

  /**
   * Resends `hello` where needed, times out requests, and sends changed summaries to the neighbours. Call it every few
   * seconds.
   */
  tick(nowMs: number): void {
    for (const peer of this.#toGreet) {
      this.#neighbour(peer).isServed = false;
      this.met(peer);
    }
    this.#toGreet.clear();
    this.#repeatHellos();
    for (const [name, { peer, untilMs }] of this.#asked) {
      // Keep waiting for the answer to a `want` until its deadline. A deadline more than one full timeout away means
      // that the clock was set back since the request, so the request is then treated as timed out.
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

  /** Notes that a neighbour refused a message, as while its disk is full. It gets a new `hello` at the next tick. */
  refused(peer: PeerId): void {
    if (this.#neighbours.has(peer)) this.#toGreet.add(peer);
  }

  /**
   * Records that a neighbour has received one part of a delta (a `give` message) from this device. Only a limited
   * number of parts may be in flight to each neighbour, so the next one can now be sent.
   */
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
      helloTicks: HELLO_TICKS,
      version: 1,
      untold: [],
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

  /**
   * Handles a neighbour's `hello`, which carries a hash of the summaries of its replicas. If several neighbours send
   * the same hash, only the first is asked for those summaries, and its answer is used for all of them.
   */
  #onHello(from: PeerId, neighbour: Neighbour, { hash }: MessageOf<'hello'>, nowMs: number): void {
    neighbour.hellos = Math.max(-1, neighbour.hellos - 1);
    neighbour.helloTicks = 0;
    // Each side sends one `hello` when two devices become neighbours. An extra one means that the neighbour has reset
    // its in-memory state of the group, as it does after a failed disk write, and no longer knows which data this
    // device has. So send it a new `hello`, to start anti-entropy afresh.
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
    // When several neighbours send the same hash of their summaries in a `hello`, only one is asked for the summaries,
    // and its answer serves for all. This neighbour's answer does not match the hash that it sent, so send a separate
    // request to each neighbour whose summaries this device still awaits.
    if (hash !== undefined) this.#askEachForAll();
  }

  #onWant(from: PeerId, neighbour: Neighbour, { name, summary }: MessageOf<'want'>): void {
    if (name === '') {
      this.#setVersion(neighbour, versionIn(summary));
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
    if (isUseful) this.#changed.add(name);
    else this.#comesLast(from, asked.isOutdated === true ? undefined : name);
    if (this.#first.includes(name)) {
      this.#isHeldUp = !isUseful;
      if (isUseful) this.#recheck();
    }
    this.#ask(nowMs);
  }

  /**
   * The neighbours that have sent this hash of their replica summaries in a `hello`, and for which this device is still
   * waiting to learn the summaries themselves.
   */
  #waitingFor(hash: string): readonly Neighbour[] {
    return [...this.#neighbours.values()].filter((neighbour) => neighbour.hash === hash);
  }

  /**
   * Requests the replica summaries of every neighbour that has so far sent only a hash of them, in its `hello`.
   * Normally, of several neighbours with the same hash only one is asked, and its answer is used for them all. This is
   * the fallback for when that answer does not arrive or does not match the hash.
   */
  #askEachForAll(): void {
    for (const [peer, neighbour] of this.#neighbours) {
      if (neighbour.hash !== undefined) this.#port.send(peer, ASK_FOR_ALL);
      neighbour.hash = undefined;
    }
  }

  /**
   * Records `summaries`, which describe the contents of each replica, as the state of every one of `neighbours`. Then
   * requests the data that neighbours have and this device lacks.
   */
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
    // If these neighbours sent a summary of a replica that is fetched before all others, such as the membership log,
    // they may have just learned that this device is a member. They would then answer requests for data that they
    // refused before, so compare all their summaries with this device's replicas again.
    if (known.some(([name]) => this.#first.includes(name))) this.#recheck(neighbours);
    this.#ask(nowMs);
  }

  /**
   * Compares the neighbours' full summaries with this device's replicas again. After a change of the members or the
   * secrets, this device may accept messages that it had to ignore before.
   */
  #recheck(neighbours: Iterable<Neighbour> = this.#neighbours.values()): void {
    for (const { has } of neighbours)
      for (const [name, { summary, unmerged }] of has) {
        has.set(name, { summary, unmerged: unmerged === UNKNOWN ? UNKNOWN : summary });
        this.#open.add(name);
      }
  }

  /**
   * Forgets this device's outstanding request (`want`) for the data that it lacks in the named replica, so that it can
   * send a new request to any neighbour.
   */
  #release(name: string): void {
    this.#asked.delete(name);
    this.#open.add(name);
  }

  /**
   * Moves a neighbour that gave nothing new to the end of the order in which neighbours are asked.
   * @param empty a replica for which the neighbour has no more data
   */
  #comesLast(peer: PeerId, empty?: string): void {
    const neighbour = this.#neighbours.get(peer);
    if (neighbour === undefined) return;
    const known = empty === undefined ? undefined : neighbour.has.get(empty);
    if (known !== undefined) neighbour.has.set(empty!, { summary: known.summary, unmerged: undefined });
    this.#neighbours.delete(peer);
    this.#neighbours.set(peer, neighbour);
  }

  /**
   * For each replica in which this device lacks data, sends a `want` to one neighbour that has the data. Once no `want`
   * is outstanding, it sends the neighbours up-to-date summaries of the local replicas that the received deltas have
   * changed.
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
      // Do not request this replica from a neighbour whose data this device would discard, because the neighbour is not
      // known to be a member. The request (`want`) would time out again and again, and this device would never consider
      // itself up to date. Keep the replica among those to be requested later, since the neighbour may yet turn out to
      // be a member.
      if (!this.#port.mayGive(peer, name)) {
        this.#open.add(name);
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

  /**
   * Tells a neighbour that a replica is not open on this device, by sending `null` in place of its summary. A neighbour
   * with version 1 of anti-entropy is not told, since it would mistake `null` for a real summary.
   */
  #sendGone({ peer, version, untold }: Neighbour, name: string): void {
    if (version > 1) this.#port.send(peer, { type: 'have', summaries: { [name]: null } });
    else if (untold.join().length < MAX_UNTOLD_CHARACTERS) untold.push(name);
  }

  /**
   * Sends a neighbour the summaries of this device's replicas, such as their version vectors. They are split over
   * several `have` messages if they are too large for one, as in a group with a thousand Yjs documents.
   */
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

  /** Answers a neighbour's `want`s with as many `give` messages as the flow-control window allows. */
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

/**
 * The payload of a `want`: this device's summary of the replica. If the replica is a set of ids, it is the missing ids
 * instead, where those are fewer.
 */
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

/**
 * Returns the version of the anti-entropy protocol that a neighbour speaks. A neighbour states it in the `summary`
 * field of the `want` by which it asks for the summaries of all replicas. Version 1 sends `null` in that field.
 */
function versionIn(summary: unknown): number {
  const version = isRecord(summary) ? summary['version'] : undefined;
  return typeof version === 'number' ? version : 1;
}
