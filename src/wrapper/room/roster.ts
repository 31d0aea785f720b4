/**
 * Who is here: a link-state protocol, with the two-way check of OSPF (RFC 2328, section 16.1). A member is *reached*
 * while a chain of links leads to it, and the link states at both ends of each link say so. So nobody sends
 * heartbeats, and no clock of another node is read. See docs/protocol/rooms.md#presence.
 *
 * A *reader* subscribes to this node's records, and a *source* sends its own. A peer that is both is a *link*. Once the
 * network is quiet, each reader in a room has the newest records of all whom this node reaches. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import {
  isNewer,
  MAX_LINKS,
  LINK_STATE,
  linkStateIn,
  shortIdOf,
  VALUE,
  type Kind,
  type MemberRecord,
  type LinkState,
  type Serial,
} from './member-record.ts';

/** The most members, with this node (our choice: twice the largest room that was measured). */
export const MAX_MEMBERS = 512;
/** A member stays this long without a chain, which hides a reload and a repair of the overlay (our choice). */
export const GRACE_MS = 5_000;
/** The records of one author that are checked in a second (our choice: twice what an honest one signs). */
export const MAX_RECORDS_PER_S = 40;

export interface RosterPort {
  readonly our: PeerId;
  isAuthentic(record: MemberRecord): boolean;
  /** @returns `undefined` if the schema refuses the value */
  valueOf(record: MemberRecord): { readonly data: unknown } | undefined;
  /** The source has sent a record with a false signature, which no honest node forwards. It is a source no more. */
  forged(source: PeerId): void;
  /** A member has found no room. */
  overflowed(): void;
}

export interface Listed {
  readonly id: PeerId;
  readonly value: unknown;
}

interface Known {
  readonly records: [state?: MemberRecord, value?: MemberRecord];
  /** Missing among friends. Only the records of a member with a link state travel on. */
  state: LinkState | undefined;
  /** The newest value, if the schema accepts it. */
  listed: Listed | undefined;
  /** `Infinity` while it is reached, and `-Infinity` if it never was. */
  reachedUntilMs: number;
  /** The same for being reached with a value of its present epoch. */
  presentUntilMs: number;
  /** When a source last sent one of its records. */
  broughtMs: number;
  movedMs: number;
  /** The rate limit's theoretical arrival time, as in GCRA. */
  budgetMs: number;
}

interface Reader {
  /** The newest records that it is known to have. */
  readonly has: Map<PeerId, [state?: Serial, value?: Serial]>;
  /** The members of whom it may lack a record. */
  readonly due: Set<PeerId>;
}

export class Roster {
  readonly #port: RosterPort;
  readonly #known = new Map<PeerId, Known>();
  readonly #readers = new Map<PeerId, Reader>();
  /** Each source's unchecked records, the newest of each member and kind. So a node that falls behind skips values. */
  readonly #sources = new Map<PeerId, Map<string, MemberRecord>>();
  #reached: ReadonlySet<PeerId> = new Set();
  /** Whether a link or a link state has changed since `#reached` was computed. */
  #hasMoved = true;
  #isRoom = false;
  /** The highest epoch in which this node's identity has signed, as far as others know. */
  ownEpoch = 0;

  constructor(port: RosterPort) {
    this.#port = port;
  }

  /** Among friends, only the links are reached, and nothing is forwarded. */
  setRoom(isRoom: boolean): void {
    this.#isRoom = isRoom;
    this.#hasMoved = true;
    for (const id of this.#known.keys()) this.#markDue(id);
  }

  /** The peer is taken to have nothing. */
  addReader(peer: PeerId): void {
    this.#readers.set(peer, { has: new Map(), due: new Set(this.#known.keys()) });
    this.#hasMoved = true;
  }

  removeReader(peer: PeerId): void {
    if (this.#readers.delete(peer)) this.#hasMoved = true;
  }

  removeSource(peer: PeerId): void {
    if (this.#sources.delete(peer)) this.#hasMoved = true;
  }

  /** Queues records for the next {@link review}. */
  receive(source: PeerId, records: readonly MemberRecord[]): void {
    const waiting = this.#sources.get(source) ?? new Map<string, MemberRecord>();
    this.#hasMoved ||= !this.#sources.has(source);
    this.#sources.set(source, waiting);
    for (const record of records) {
      const key = `${record.kind}${record.id}`;
      if (waiting.has(key) || waiting.size < 2 * MAX_MEMBERS) waiting.set(key, record);
    }
  }

  addOwn(record: MemberRecord, nowMs: number): void {
    this.#keep(record, nowMs);
  }

  /** The links that this node's link state names. A friend whose own link state is not public stays unnamed. */
  get publicLinks(): ReadonlySet<string> {
    const links = this.#links().filter((peer) => this.#known.get(peer)?.state !== undefined);
    return new Set(links.slice(0, MAX_LINKS).map(shortIdOf));
  }

  /** The other members who have a value, in the order in which this node has learned of them. */
  listed(nowMs: number): readonly Listed[] {
    const all: Listed[] = [];
    for (const { listed, presentUntilMs } of this.#known.values())
      if (listed !== undefined && nowMs < presentUntilMs + GRACE_MS) all.push(listed);
    return all;
  }

  /** The address records of a member of the room, listed or not. `undefined` unless it is here. */
  addressesOf(id: PeerId, nowMs: number): readonly Uint8Array[] | undefined {
    const known = this.#known.get(id);
    if (known?.state === undefined || nowMs >= known.reachedUntilMs + GRACE_MS) return undefined;
    const whole = known.records[LINK_STATE]?.wholeAddress;
    return whole === undefined ? [known.state.address] : [known.state.address, whole];
  }

  /** How many members have changed their value since then. */
  countMovers(sinceMs: number): number {
    let count = 0;
    for (const { movedMs } of this.#known.values()) if (movedMs > sinceMs) count += 1;
    return count;
  }

  /** Checks the queued records, and finds out who is here. @returns when to review again */
  review(nowMs: number): number {
    let dueMs = Infinity;
    for (const [source, waiting] of this.#sources) dueMs = Math.min(dueMs, this.#check(source, waiting, nowMs));
    if (this.#hasMoved) this.#reached = this.#reach();
    this.#hasMoved = false;
    for (const [id, known] of this.#known)
      if (id !== this.#port.our) dueMs = Math.min(dueMs, this.#update(id, known, nowMs));
    return dueMs;
  }

  /** The records that a reader lacks, and may get. They then count as sent. */
  takeNews(peer: PeerId): readonly MemberRecord[] {
    const reader = this.#readers.get(peer);
    if (reader === undefined) return [];
    const news: MemberRecord[] = [];
    for (const id of reader.due) {
      const known = this.#known.get(id);
      if (known === undefined || !this.#goesTo(peer, reader, id, known)) continue;
      const [state, value] = known.records;
      const [hasState, hasValue] = reader.has.get(id) ?? [];
      const lacksState = state !== undefined && isNewer(state, hasState);
      if (lacksState) news.push(state);
      // A reader may have forgotten a member that it could not reach, and the new link state may bring that one back.
      const sendsValue = value !== undefined && isCurrent(known) && (lacksState || isNewer(value, hasValue));
      if (sendsValue) news.push(value);
      if (lacksState) noteHas(reader, state);
      if (sendsValue) noteHas(reader, value);
    }
    reader.due.clear();
    return news;
  }

  /**
   * The records of an absent member go only to a reader that has older ones. By that way back, a member whose disk was
   * restored learns of its own later epoch.
   */
  #goesTo(peer: PeerId, { has }: Reader, id: PeerId, { state }: Known): boolean {
    if (id === this.#port.our || id === peer) return true;
    return this.#isRoom && state !== undefined && (this.#reached.has(id) || has.has(id));
  }

  /** @returns when the first record that must wait is due */
  #check(source: PeerId, waiting: Map<string, MemberRecord>, nowMs: number): number {
    let dueMs = Infinity;
    for (const [key, record] of waiting) {
      const known = this.#known.get(record.id);
      const isNew = isNewer(record, known?.records[record.kind]);
      const freeMs = (known?.budgetMs ?? -Infinity) - 1_000;
      if (isNew && nowMs < freeMs) {
        dueMs = Math.min(dueMs, freeMs);
        continue;
      }
      waiting.delete(key);
      if (isNew && !this.#take(source, record, nowMs)) return Infinity;
      this.#noteBrought(source, record, nowMs);
    }
    return dueMs;
  }

  #noteBrought(source: PeerId, record: MemberRecord, nowMs: number): void {
    const [known, reader] = [this.#known.get(record.id), this.#readers.get(source)];
    if (known === undefined) return;
    known.broughtMs = nowMs;
    if (reader !== undefined) noteHas(reader, record);
    reader?.due.add(record.id);
  }

  /** @returns `false` if the record is forged */
  #take(source: PeerId, record: MemberRecord, nowMs: number): boolean {
    const isOwn = record.id === this.#port.our;
    if (isOwn ? record.epoch <= this.ownEpoch : !this.#makeRoom(record.id)) return true;
    if (!this.#port.isAuthentic(record)) {
      this.removeSource(source);
      this.#port.forged(source);
      return false;
    }
    if (isOwn) this.ownEpoch = record.epoch;
    else this.#keep(record, nowMs);
    return true;
  }

  #keep(record: MemberRecord, nowMs: number): void {
    const { id, kind } = record;
    const known = this.#known.get(id) ?? newKnown(nowMs);
    this.#known.set(id, known);
    // A first value is no move, or a newcomer would take the whole room for busy.
    if (kind === VALUE && known.records[VALUE] !== undefined) known.movedMs = nowMs;
    known.records[kind] = record;
    known.budgetMs = Math.max(known.budgetMs, nowMs) + 1_000 / MAX_RECORDS_PER_S;
    this.#markDue(id);
    if (kind === LINK_STATE) {
      known.state = linkStateIn(record.body);
      this.#hasMoved = true;
    } else if (id !== this.#port.our) {
      const value = this.#port.valueOf(record);
      known.listed = value && Object.freeze({ id, value: value.data });
    }
  }

  /** Only a full roster forgets anybody, since a source counts on what it has sent. The longest absent goes first. */
  #makeRoom(id: PeerId): boolean {
    if (this.#known.has(id) || this.#known.size < MAX_MEMBERS) return true;
    if (this.#hasMoved) this.#reached = this.#reach();
    this.#hasMoved = false;
    let [absent, sinceMs] = [undefined as PeerId | undefined, Infinity];
    for (const [one, { reachedUntilMs, broughtMs }] of this.#known) {
      const lastMs = Math.max(reachedUntilMs, broughtMs);
      if (lastMs < sinceMs && !this.#reached.has(one)) [absent, sinceMs] = [one, lastMs];
    }
    if (absent === undefined) this.#port.overflowed();
    else this.#forget(absent);
    return absent !== undefined;
  }

  #links(): readonly PeerId[] {
    return [...this.#readers.keys()].filter((peer) => this.#sources.has(peer));
  }

  #reach(): ReadonlySet<PeerId> {
    const reached = new Set(this.#links());
    const ids = new Map(this.#isRoom ? Array.from(this.#known.keys(), (id) => [shortIdOf(id), id]) : []);
    // This node's own link state may be a second behind its links.
    ids.delete(shortIdOf(this.#port.our));
    for (const id of reached)
      for (const link of this.#known.get(id)?.state?.links ?? []) {
        const other = ids.get(link);
        if (other !== undefined && this.#known.get(other)?.state?.links.has(shortIdOf(id))) reached.add(other);
      }
    return reached.add(this.#port.our);
  }

  /** @returns when its standing changes by itself */
  #update(id: PeerId, known: Known, nowMs: number): number {
    const isReached = this.#reached.has(id);
    if (isReached && known.reachedUntilMs !== Infinity) {
      // A reader may have forgotten a member that comes back.
      if (known.reachedUntilMs !== -Infinity) for (const { has } of this.#readers.values()) has.delete(id);
      this.#markDue(id);
    }
    known.reachedUntilMs = isReached ? Infinity : Math.min(known.reachedUntilMs, nowMs);
    known.presentUntilMs = isReached && isCurrent(known) ? Infinity : Math.min(known.presentUntilMs, nowMs);
    const unlistMs = known.presentUntilMs + GRACE_MS;
    return nowMs < unlistMs ? unlistMs : Infinity;
  }

  #forget(id: PeerId): void {
    this.#known.delete(id);
    for (const { has, due } of this.#readers.values()) {
      has.delete(id);
      due.delete(id);
    }
  }

  #markDue(id: PeerId): void {
    for (const { due } of this.#readers.values()) due.add(id);
  }
}

function newKnown(nowMs: number): Known {
  const never = { reachedUntilMs: -Infinity, presentUntilMs: -Infinity, movedMs: -Infinity, budgetMs: -Infinity };
  return { records: [], state: undefined, listed: undefined, broughtMs: nowMs, ...never };
}

/** A value counts only with the link state of its epoch, which says who may see it. */
function isCurrent({ records: [state, value] }: Known): boolean {
  return state !== undefined && state.epoch === value?.epoch;
}

function noteHas({ has }: Reader, { id, kind, epoch, count }: Serial & { id: PeerId; kind: Kind }): void {
  const serials = has.get(id) ?? [];
  if (isNewer({ epoch, count }, serials[kind])) serials[kind] = { epoch, count };
  has.set(id, serials);
}
