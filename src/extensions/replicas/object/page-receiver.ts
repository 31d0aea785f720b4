/**
 * Takes whole pages of a store's calls, from one sender at a time. Whatever needs more than logging, such as a
 * quarantine or a full log, refuses the page. The sender then makes Offers, so those rules stay in one place.
 */
import {
  refuse,
  type Bowl,
  type Effect,
  type Effects,
  type ObjectExchange,
  type ObjectTask,
} from '../../../base/agent.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import { LinkedCalls } from '../../../marks/linked-calls.ts';
import { rumorId } from '../../../marks/rumor-format.ts';
import type { GossipCore } from '../../../wrapper/core/gossip-core.ts';
import { receivedEffect } from '../../../wrapper/effects/reports.ts';
import type { StaticSettings } from '../../../wrapper/effects/route-effects.ts';
import type { Body } from '../../../wrapper/rumor/decode-body.ts';
import { blockedAuthor } from '../../../wrapper/rumor/rumor-validator.ts';
import { byOrder, type CallMessage } from './call-codec.ts';
import type { CallLog } from './call-log.ts';
import { BUSY, isPage, type Page } from './catch-up-pokes.ts';
import type { CatchUpReceiver } from './catch-up-receiver.ts';
import type { CatchUpSender } from './catch-up-sender.ts';
import { bytesOf, type LoggedCall } from './stored-calls.ts';
import { hasRoomForStrangers } from './stranger-share.ts';

const DECLINED = refuse('declined');
/** A sender keeps its turn while it brings this many bytes of new calls in this time (our choice). */
const LEAST_RATE = { bytes: 262_144, ms: 30_000 };

interface Turn {
  readonly peer: PeerId;
  readonly round: number;
  /** The last page's number. */
  number: number;
  left: number;
  /** The new calls' bytes since `sinceMs`. */
  bytes: number;
  sinceMs: number;
}

interface Entry {
  readonly id: RumorId;
  readonly mark: string;
  readonly payload: Uint8Array;
  readonly hops: number;
}

interface Parts {
  readonly fresh: Entry[];
  /** The logged calls that have come with more hops. */
  readonly raised: Map<string, number>;
  readonly blocked: Set<PeerId>;
}

type Received = LoggedCall & { readonly data: CallMessage };

interface Sides {
  readonly log: CallLog;
  readonly sender: CatchUpSender;
  readonly receiver: CatchUpReceiver;
  blocked(author: PeerId, bowl: Bowl): readonly Effect[];
  raised(copies: ReadonlyMap<string, number>, areAnnounced: boolean): ObjectTask;
}

/** Hands the object the calls of a page, which the log has once the event commits. */
type Logged = (calls: readonly LoggedCall[], bowl: Bowl) => readonly Effect[];

export class PageReceiver {
  readonly #sides: Sides;
  readonly #core: GossipCore<Body>;
  readonly #exchange: ObjectExchange;
  readonly #code: StaticSettings;
  #turn: Turn | undefined;

  constructor(sides: Sides, core: GossipCore<Body>, exchange: ObjectExchange, code: StaticSettings) {
    [this.#sides, this.#core, this.#exchange, this.#code] = [sides, core, exchange, code];
  }

  /** The least number of calls that pages are still to bring; `undefined` while none are arriving. */
  get left(): number | undefined {
    const turn = this.#turn;
    return turn !== undefined && this.#sides.receiver.awaitsPages(turn.peer, turn.round) ? turn.left : undefined;
  }

  /** Refuses the pages that are on their way, whose cursors would cover one that is not in the log. */
  end(): void {
    this.#turn = undefined;
  }

  take(page: unknown, bowl: Bowl, logged: Logged): Effects {
    if (!this.#core.mayHear(bowl.src)) return refuse('forbidden');
    if (!isPage(page)) return refuse('bad-payload');
    if (!this.#isAsked(page, bowl)) return DECLINED;
    if (page.number === 0) return this.#begin(page, bowl);
    const turn = this.#turn;
    if (turn?.peer !== bowl.src || turn.round !== page.round) return DECLINED;
    if (page.number !== turn.number + 1) return this.#decline();
    const parts = this.#sort(page, bowl);
    const links = new LinkedCalls(bowl.agent, parts.fresh);
    const finish = (now: Bowl): readonly Effect[] => {
      const read = this.#isAsked(page, now) ? links.reading(() => this.#read(parts.fresh, now)) : undefined;
      if (read === undefined) return [this.#decline()];
      const effects = [...this.#log(read, turn, now), ...this.#reports(read, now), ...logged(read, now)];
      this.#follow(page, parts, turn);
      return effects;
    };
    const checks = links.preverify();
    return checks.length === 0 ? finish(bowl) : Promise.all(checks).then(() => finish);
  }

  #isAsked({ round, number }: Page, { src }: Bowl): boolean {
    const { hops, pass } = this.#core.config;
    return hops > 0 && pass === false && this.#sides.receiver.awaitsPages(src, round, number === 0);
  }

  #decline(): Effect {
    this.end();
    return DECLINED;
  }

  /** A known call costs a tenth as much in an Offer, so pages pay only if at least half of them is new. */
  #begin({ round, left }: Page, { src, now }: Bowl): Effects {
    const { log, receiver } = this.#sides;
    if (this.left !== undefined && now - this.#turn!.sinceMs < LEAST_RATE.ms) return refuse(BUSY);
    if (left < 2 * log.size && !receiver.isUnfinished) return DECLINED;
    this.#turn = { peer: src, round, number: 0, left, bytes: 0, sinceMs: now };
    receiver.pagesBegan(src);
    return [];
  }

  #sort({ calls }: Page, { agent, trust }: Bowl): Parts {
    const parts: Parts = { fresh: [], raised: new Map(), blocked: new Set() };
    for (const [mark, payload, offered] of calls) {
      const id = rumorId(agent, mark, payload);
      const hops = Math.min(offered, this.#core.maxRelayHops);
      const stored = this.#sides.log.hopsOf(id);
      if (stored >= hops) continue;
      const blocked = blockedAuthor({ payload }, trust);
      if (stored >= 0) parts.raised.set(id, hops);
      else if (blocked !== undefined) parts.blocked.add(blocked);
      else parts.fresh.push({ id, mark, payload, hops });
    }
    return parts;
  }

  /** The new calls, in order. `undefined` unless all are valid and fit. */
  #read(entries: readonly Entry[], bowl: Bowl): readonly Received[] | undefined {
    const calls = new Map<string, Received>();
    for (const { id, mark: method, payload, hops } of entries) {
      if (payload.length > bowl.limits.maxPayloadBytes) return undefined;
      const found = this.#code.marks.decode(method, payload, bowl.agent);
      if (found.verdict !== 'valid') return undefined;
      const [{ by }, data] = [found, found.data as CallMessage];
      // The user may have blocked the author during the wait for WebCrypto.
      if (blockedAuthor({ payload }, bowl.trust) !== undefined) return undefined;
      const call = { count: data.count, id, method, payload: data.payload, ...(by !== undefined && { by }) };
      calls.set(id, { call, hops, data });
    }
    const sorted = [...calls.values()].sort((a, b) => byOrder(a.call, b.call));
    return hasRoomForStrangers(bowl, sizeOf(sorted)) ? sorted : undefined;
  }

  #log(calls: readonly LoggedCall[], turn: Turn, bowl: Bowl): readonly Effect[] {
    const { effects, segment } = this.#sides.log.appendAll(calls);
    if (segment !== undefined) this.#sides.sender.has(turn.peer, segment);
    turn.bytes += sizeOf(calls);
    if (turn.bytes >= LEAST_RATE.bytes) [turn.bytes, turn.sinceMs] = [0, bowl.now];
    return bowl.check(effects);
  }

  #reports(calls: readonly Received[], { src, trust, isFollowed }: Bowl): readonly Effect[] {
    if (isFollowed === false)
      return [{ type: 'report', report: { type: 'counted', what: 'received', count: calls.length } }];
    return calls.map(({ call: { id, method: mark, by }, hops, data }) => {
      const person = by && (trust?.personOf?.(by) ?? (this.#core.isTarget(by) ? by : undefined));
      return receivedEffect({ id, mark, data, hops, src, ...(by && { by }), ...(person && { person }) });
    });
  }

  /** Queues what else follows from a page. Its cursor comes last, since it covers all that. */
  #follow({ round, number, left, cursor }: Page, { raised, blocked }: Parts, turn: Turn): void {
    const sides = this.#sides;
    [turn.number, turn.left] = [number, left];
    if (raised.size > 0) this.#exchange.later(sides.raised(raised, false));
    for (const author of blocked) this.#exchange.later((now) => sides.blocked(author, now));
    if (cursor !== undefined)
      this.#exchange.later((now) =>
        this.#turn === turn ? sides.receiver.reached(turn.peer, { round, cursor }, now) : [],
      );
  }
}

function sizeOf(calls: readonly LoggedCall[]): number {
  return calls.reduce((sum, { call }) => sum + bytesOf(call), 0);
}
