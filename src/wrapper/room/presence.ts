/**
 * The option `presence`: carries a roster's records as facts, on a second subscription beside each one to rumors.
 * A subscriber watches a path with its own id, since each lacks other records.
 */
import { fact, kick, leave, refuse, save, watch, type Bowl, type Effect, type Sign } from '../../base/agent.ts';
import type { Contacts } from '../../base/contacts.ts';
import { expect } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { evictedEvent } from '../../base/loss-events.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { defineMarks, type MarkCodec } from '../../marks/define-marks.ts';
import { kindOf } from '../../marks/payload-cbor-encoder.ts';
import { MEMBERS_PATH } from '../../marks/reserved-paths.ts';
import { isSchema } from '../../marks/schema-validation.ts';
import { FORBIDDEN } from '../core/hear-tell-enforcement.ts';
import type { GossipEffect } from '../core/inputs-and-effects.ts';
import { eventEffect } from '../effects/event-effects.ts';
import {
  encodeLinkState,
  isAuthentic,
  itemsOf,
  MAX_VALUE_BYTES,
  recordIn,
  wireFormOf,
  type MemberRecord,
} from './member-record.ts';
import type { Member, Presented } from './member-types.ts';
import { MIN_VALUE_GAP_MS, MOVER_WINDOW_MS, OwnRecords } from './own-records.ts';
import type { Directory, RoomPort } from './room-port.ts';
import { Roster } from './roster.ts';

/** The one mark of the codec of values. */
const PRESENCE = 'presence';
/** The records in one fact take about this much (our choice: a quarter of the default payload). */
const FACT_BYTES = 16_384;
/** The bytes of a record beside its body and its address. */
const RECORD_BYTES = 160;

/** Who may see this node: the whole room, the friends who are connected, or nobody, since `hops` is 0. */
type Mode = 'room' | 'friends' | 'paused';

interface Subscription {
  /** A peer's next link can subscribe before the end of its last one is known. */
  open: number;
  /** The facts so far. By their numbers, the subscriber notices one that its full queue has dropped. */
  sent: number;
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function presenceCodec(schema: unknown): MarkCodec {
  expect(isSchema(schema), PRESENCE, "to be the schema of a member's value", kindOf(schema));
  return defineMarks({ [PRESENCE]: schema });
}

/** @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE` */
export function encodePresence(codec: MarkCodec, value: unknown): Uint8Array {
  return codec.encode(PRESENCE, value, MAX_VALUE_BYTES);
}

export class Presence implements Directory {
  /** Another list after each change. */
  members: readonly Member[] = [];
  readonly #codec: MarkCodec;
  readonly #port: RoomPort;
  readonly #contacts: Contacts;
  readonly #roster: Roster;
  readonly #own: OwnRecords;
  readonly #subscribers = new Map<PeerId, Subscription>();
  /** The peers that this node watches, each with the number of its next fact. `undefined` until its first. */
  readonly #watched = new Map<PeerId, number | undefined>();
  #mode: Mode | undefined;
  #me: { readonly member: Member; readonly body: Uint8Array } | undefined;
  /** The roster's reports during the current review. */
  #reports: Effect[] = [];
  #hasOverflowed = false;
  #sentMs = -Infinity;

  constructor(codec: MarkCodec, port: RoomPort, bowl: Bowl) {
    const { our, agent, random, sign } = bowl;
    this.#codec = codec;
    this.#port = port;
    this.#contacts = hostOf(bowl).contacts;
    this.#roster = new Roster({
      our,
      isAuthentic: (record) => isAuthentic(record, agent),
      valueOf: (record) => this.#valueOf(record),
      forged: (peer) => {
        this.#watched.set(peer, Infinity);
        this.#reports.push(eventEffect({ name: 'bad-rumor', reason: 'forged-member', peer }));
      },
      overflowed: () => {
        if (!this.#hasOverflowed) this.#reports.push(eventEffect(evictedEvent('members')));
        this.#hasOverflowed = true;
      },
    });
    const epoch = Number(bowl.saved.get(MEMBERS_PATH) ?? 0);
    this.#own = new OwnRecords(epoch, { our, random: random.fork('presence'), roster: this.#roster, sign });
  }

  get isRoom(): boolean {
    const { hear, tell } = this.#port.run.core.config;
    return hear === 'anybody' && tell === 'anybody';
  }

  isHere(peer: PeerId): boolean {
    return this.#addressesOf(peer) !== undefined;
  }

  introduce(peer: PeerId): void {
    if (this.#subscribers.has(peer)) return;
    for (const record of this.#addressesOf(peer) ?? []) this.#contacts.introduce(peer, record);
  }

  #addressesOf(peer: PeerId): readonly Uint8Array[] | undefined {
    return this.isRoom ? this.#roster.addressesOf(peer, this.#port.now()) : undefined;
  }

  /**
   * The user sees the value as the others will, but at once.
   * @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`
   */
  present({ value, isRepeat }: Presented, { our }: Bowl): void {
    if (isRepeat && this.#me !== undefined) return;
    const body = encodePresence(this.#codec, value);
    const { data } = this.#codec.decode(PRESENCE, body);
    this.#me = { member: Object.freeze({ id: our, value: data, isMe: true }), body };
  }

  /** Lets the second subscription share the fate of that to rumors. */
  follow(decision: GossipEffect<unknown>, bowl: Bowl): readonly Effect[] {
    if (decision.type === 'Watch') return this.#watchAnew(decision.peer, bowl);
    if (decision.type === 'Leave') {
      this.#watched.delete(decision.peer);
      this.#loseSource(decision.peer);
      return [leave(MEMBERS_PATH, decision.peer, bowl.agent)];
    }
    if (decision.type !== 'Kick') return [];
    this.#loseReader(decision.peer);
    return [kick([pathOf(decision.peer)], decision.peer, decision.reason)];
  }

  /** The peer's watch of rumors is accepted, so an earlier refusal of its second one is void. */
  admitted(peer: PeerId): Effect {
    return { type: 'reconsider', paths: [pathOf(peer)], peer };
  }

  watched(path: string, { src }: Bowl): Effect | undefined {
    if (path !== pathOf(src) || !this.#port.run.core.mayTell(src)) return refuse(FORBIDDEN);
    this.#subscribers.set(src, { open: (this.#subscribers.get(src)?.open ?? 0) + 1, sent: 0 });
    this.#roster.addReader(src);
    return void this.#port.reviewAt(0);
  }

  left(peer: PeerId): void {
    const subscription = this.#subscribers.get(peer);
    if (subscription === undefined) return;
    subscription.open -= 1;
    if (subscription.open === 0) this.#loseReader(peer);
  }

  heard(sign: Sign, bowl: Bowl): readonly Effect[] {
    const { src, our } = bowl;
    if (sign.type === 'kick' && sign.reason === 'slow-reader') return this.#watchAnew(src, bowl);
    if (sign.type === 'kick') this.#loseSource(src);
    const expected = this.#watched.get(src);
    // A peer that has forged a record is ignored for the rest of the subscription.
    if (sign.type !== 'fact' || expected === Infinity) return [];
    const [number, all] = itemsOf(sign.data);
    if (number !== 0 && number !== expected) return this.#watchAnew(src, bowl);
    this.#watched.set(src, Number(number) + 1);
    const records = itemsOf(all).flatMap((data) => recordIn(data) ?? []);
    this.#roster.receive(src, this.isRoom ? records : records.filter(({ id }) => id === src || id === our));
    this.#port.reviewAt(0);
    return [];
  }

  /** Signs what is due, sends each subscriber its news, and renews the list. */
  review(bowl: Bowl): readonly Effect[] {
    const nowMs = this.#port.now();
    const effects = this.#followMode(bowl);
    const dueMs = this.#roster.review(nowMs);
    if (this.#own.isBehind) effects.push(save(MEMBERS_PATH, this.#own.beginEpoch()));
    this.#port.reviewAt(Math.min(dueMs, this.#subscribers.size > 0 ? this.#signDue(nowMs) : Infinity));
    effects.push(...this.#allNews(nowMs, bowl));
    const others = this.#roster.listed(nowMs).filter(({ id }) => bowl.trust?.isBlocked(id) !== true);
    const members = this.#me === undefined ? others : [this.#me.member, ...others];
    if (members.length !== this.members.length || members.some((one, at) => one !== this.members[at]))
      this.members = Object.freeze(members);
    return effects.concat(this.#reports.splice(0));
  }

  #followMode(bowl: Bowl): Effect[] {
    const mode = this.#port.run.core.config.hops === 0 ? 'paused' : this.isRoom ? 'room' : 'friends';
    const before = this.#mode;
    if (mode === before) return [];
    this.#mode = mode;
    this.#roster.setRoom(mode === 'room');
    // Outside a room, this node has dropped records that its sources count as sent.
    const sources = mode === 'room' && before !== undefined ? [...this.#watched.keys()] : [];
    return [save(MEMBERS_PATH, this.#own.beginEpoch()), ...sources.flatMap((peer) => this.#watchAnew(peer, bowl))];
  }

  /** @returns when the next record is due */
  #signDue(nowMs: number): number {
    const { shown, whole } = this.#contacts.own();
    const state = this.#mode === 'room' ? { links: this.#roster.publicLinks, address: shown } : undefined;
    const wholeAddress = state === undefined || whole === shown ? undefined : whole;
    const stateMs = this.#own.offerLinkState(
      encodeLinkState(state),
      wholeAddress,
      (state?.links.size ?? 0) === 0,
      nowMs,
    );
    if (this.#me === undefined || this.#mode === 'paused') return stateMs;
    return Math.min(stateMs, this.#own.offerValue(this.#me.body, nowMs));
  }

  /** While several members move, a message for each record would swamp a slow page, so records leave in batches. */
  #allNews(nowMs: number, bowl: Bowl): readonly Effect[] {
    const freeMs = this.#sentMs + MIN_VALUE_GAP_MS;
    if (nowMs < freeMs && this.#roster.countMovers(nowMs - MOVER_WINDOW_MS) > 1) {
      this.#port.reviewAt(freeMs);
      return [];
    }
    const news = [...this.#subscribers].flatMap(([peer, subscription]) => this.#news(peer, subscription, bowl));
    if (news.length > 0) this.#sentMs = nowMs;
    return news;
  }

  #news(peer: PeerId, subscription: Subscription, { limits }: Bowl): readonly Effect[] {
    const batches: (readonly unknown[])[][] = [];
    let room = 0;
    for (const record of this.#roster.takeNews(peer)) {
      const { id, body, wholeAddress } = record;
      const bytes = RECORD_BYTES + body.length + (wholeAddress?.length ?? 0);
      if (bytes > room) {
        batches.push([]);
        room = Math.min(FACT_BYTES, limits.maxPayloadBytes);
      }
      room -= bytes;
      batches.at(-1)?.push(wireFormOf(record, !!wholeAddress && this.#contacts.mayRead(peer, id, wholeAddress)));
    }
    return batches.map((batch) => fact([pathOf(peer)], 'members', [subscription.sent++, batch]));
  }

  #valueOf({ id, body }: MemberRecord): { readonly data: unknown } | undefined {
    const found = this.#codec.decode(PRESENCE, body);
    if (found.verdict === 'invalid')
      this.#reports.push(eventEffect({ name: 'invalid-data', method: PRESENCE, peer: id, reason: found.reason }));
    return found.verdict === 'valid' ? found : undefined;
  }

  /** A new subscription begins with all records. */
  #watchAnew(peer: PeerId, { our, agent }: Bowl): readonly Effect[] {
    this.#watched.set(peer, undefined);
    return [leave(MEMBERS_PATH, peer, agent), watch(MEMBERS_PATH, peer, agent, pathOf(our))];
  }

  #loseSource(peer: PeerId): void {
    this.#roster.removeSource(peer);
    this.#port.reviewAt(0);
  }

  #loseReader(peer: PeerId): void {
    this.#subscribers.delete(peer);
    this.#roster.removeReader(peer);
    this.#port.reviewAt(0);
  }
}

function pathOf(peer: PeerId): string {
  return `${MEMBERS_PATH}/${peer}`;
}
