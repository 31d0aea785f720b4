/** Offers an object's call log to each subscriber, paced by the exchange's Acks, or sends it in whole pages. */
import { poke, wait, type Bowl, type Effect, type ObjectExchange, type Wire } from '../../../base/agent.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { LogOffer } from '../../../base/object-exchange.ts';
import { CATCH_UP_WIRE } from '../../../marks/reserved-paths.ts';
import { encodeRumor } from '../../../marks/rumor-format.ts';
import type { GossipCore } from '../../../wrapper/core/gossip-core.ts';
import type { StaticSettings } from '../../../wrapper/effects/route-effects.ts';
import type { Body } from '../../../wrapper/rumor/decode-body.ts';
import type { CallLog } from './call-log.ts';
import { BUSY, CURSOR, PAGE, type LeftOut, type Page, type Position } from './catch-up-pokes.ts';
import { LogPager } from './log-pager.ts';
import { OfferPolicy } from './offer-policy.ts';
import { PageSender } from './page-sender.ts';
import { quarantinedOffers } from './quarantined-calls.ts';
import type { Segment } from './segments.ts';
import { digestOf, type LoggedCall } from './stored-calls.ts';
import { PROBE_WIRE } from './catch-up-wires.ts';

/** A page has about this many bytes of calls, and leaves when at most as many are unacknowledged (our choice). */
const WINDOW_BYTES: number = 512 * 1024;
/** A log of at most this many calls is offered at once: its ids cost less than the wait for a cursor (our choice). */
const SHORT_LOG = 64;
const PROBE_MS = 1_000;

interface Session {
  readonly peer: PeerId;
  readonly wire: Wire;
  readonly pager: LogPager;
  /** Set while whole pages are sent. The state stays `asking` meanwhile. */
  pages?: PageSender;
  /** In `paging` and `draining`, exactly one task waits at the exchange. */
  state: 'asking' | 'paging' | 'draining' | 'done';
  /** All pages are acknowledged, except perhaps those of calls that the exchange sends anyway. */
  isServed?: boolean;
  /** Absent until the subscriber has sent it. */
  round?: number;
  /** The cursor that the subscriber was last sent. */
  sent?: string;
  leftOut?: LeftOut;
}

export class CatchUpSender {
  readonly #log: CallLog;
  readonly #core: GossipCore<Body>;
  readonly #exchange: ObjectExchange;
  readonly #code: StaticSettings;
  readonly #sessions = new Map<PeerId, Session>();
  #opened = 0;
  #secret: string | undefined;

  constructor(log: CallLog, core: GossipCore<Body>, exchange: ObjectExchange, code: StaticSettings) {
    this.#log = log;
    this.#core = core;
    this.#exchange = exchange;
    this.#code = code;
  }

  /** Whether a subscriber has acknowledged every page. */
  isServed(peer: PeerId): boolean {
    return this.#core.config.hops > 0 && this.#sessions.get(peer)?.isServed === true;
  }

  leftOutBy(peer: PeerId): LeftOut | undefined {
    return this.#sessions.get(peer)?.leftOut;
  }

  policyFor(peer: PeerId, bowl: Bowl): OfferPolicy {
    return new OfferPolicy(peer, this.#core.config.hops, this.#code.maxHops, bowl);
  }

  open(peer: PeerId, bowl: Bowl): readonly Effect[] {
    // Ed25519 is deterministic, so this is the same secret after each start.
    this.#secret ??= digestOf(bowl.sign(new TextEncoder().encode('hearsay/1 cursor salt')));
    this.#opened += 1;
    const wire = `${CATCH_UP_WIRE}/ask/${this.#opened}`;
    const session: Session = { peer, wire, pager: new LogPager(this.#log, this.#secret + peer), state: 'asking' };
    this.#sessions.set(peer, session);
    const isShort = this.#log.segments.length === 0 && this.#log.size <= SHORT_LOG;
    return isShort ? this.#advance(session, bowl) : [poke(wire, peer, bowl.agent, CURSOR, null)];
  }

  /** The pages for a pal who is away. Each follows the trust of the moment at which it is made. */
  *offersTo(peer: PeerId, bowl: Bowl): Iterable<readonly LogOffer[]> {
    for (const pager = new LogPager(this.#log, ''); ;) {
      const policy = this.policyFor(peer, bowl);
      const page = pager.page(policy, WINDOW_BYTES, () => quarantinedOffers(this.#core, this.#code, policy, bowl));
      if (page === undefined) return;
      yield page.map(offerOf);
    }
  }

  close(peer: PeerId): void {
    this.#sessions.delete(peer);
  }

  resume({ round, cursor, pages, leftOut }: Position, bowl: Bowl): readonly Effect[] {
    const session = this.#sessions.get(bowl.src);
    if (session === undefined) return [];
    if (leftOut !== undefined) session.leftOut = leftOut === 'unsigned' ? leftOut : 'all';
    if (session.round === round) return [];
    session.round = round;
    delete session.sent;
    if (session.state !== 'asking') return session.state === 'done' ? this.#finish(session, bowl) : [];
    if (session.pages !== undefined) return [];
    const policy = this.policyFor(session.peer, bowl);
    session.pager.resume(cursor, policy);
    const left = pages === true && this.#maySendPages ? session.pager.leastDue(policy) : 0;
    if (left === 0) return this.#advance(session, bowl);
    session.pages = new PageSender(session.pager, round, cursor, left);
    return [pagePoke(session, session.pages.probe(), bowl)];
  }

  /** Asks the subscribers again that were busy with another sender's pages. */
  probe(bowl: Bowl): readonly Effect[] {
    const busy = [...this.#sessions.values()].filter(({ pages }) => pages?.unanswered === 0);
    return busy.map((session) => pagePoke(session, session.pages!.probe(), bowl));
  }

  /** A peer has sent these calls, so they are not offered back. */
  has(peer: PeerId, segment: Segment): void {
    this.#sessions.get(peer)?.pager.skip(segment);
  }

  /** A cursor precedes the answer to our poke, so a subscriber that has sent none by now gets the whole log. */
  answered(wire: Wire, refused: string | undefined, bowl: Bowl): readonly Effect[] {
    const session = this.#sessions.get(bowl.src);
    if (session?.pages !== undefined)
      return wire === pageWire(session) ? this.#pageAnswered(session, session.pages, refused, bowl) : [];
    return session?.wire === wire && session.state === 'asking' ? this.#advance(session, bowl) : [];
  }

  /** Offers one subscriber, or all, whatever has become due to them without passing through the exchange. */
  refresh(only?: PeerId): void {
    for (const session of this.#sessions.values()) {
      if (only !== undefined && session.peer !== only) continue;
      session.pager.rewind();
      if (session.state === 'asking') continue;
      session.isServed = false;
      if (session.state === 'done') this.#wait(session, Infinity);
      session.state = 'paging';
    }
  }

  /** Moves the cursors past new segments, so that the next subscription does not offer the calls that came live. */
  packed(): void {
    for (const session of this.#sessions.values()) if (session.state === 'done') this.#extend(session);
  }

  get #maySendPages(): boolean {
    return this.#core.config.hops > 0 && this.#core.config.pass === false;
  }

  /** Offers follow the last page, with whatever has changed meanwhile. After a refusal they start over. */
  #pageAnswered(session: Session, pages: PageSender, refused: string | undefined, bowl: Bowl): readonly Effect[] {
    const policy = this.policyFor(session.peer, bowl);
    pages.unanswered -= 1;
    if (refused === BUSY && pages.mayProbe) return [wait(PROBE_WIRE, PROBE_MS)];
    const next = refused === undefined && this.#maySendPages ? pages.next(policy, bowl.limits.maxPayloadBytes) : [];
    if (refused === undefined && pages.unanswered > 0) return next.map((page) => pagePoke(session, page, bowl));
    delete session.pages;
    if (refused === undefined) session.pager.rewind();
    else session.pager.resume(pages.cursor, policy);
    return this.#advance(session, bowl);
  }

  #extend(session: Session): void {
    if (session.round === undefined || this.#core.config.hops === 0 || !session.pager.extend()) return;
    session.state = 'paging';
    this.#wait(session, 0);
  }

  #advance(session: Session, bowl: Bowl): readonly Effect[] {
    const { peer, pager } = session;
    if (this.#sessions.get(peer) !== session) return [];
    if (session.state === 'draining' || this.#core.config.hops === 0) return this.#finish(session, bowl);
    const bytes = Math.min(WINDOW_BYTES, bowl.limits.maxQueuedBytes / 4);
    const policy = this.policyFor(peer, bowl);
    const page = pager.page(policy, bytes, () => quarantinedOffers(this.#core, this.#code, policy, bowl));
    const isFirst = session.state === 'asking';
    session.state = page === undefined ? 'draining' : 'paging';
    this.#wait(session, page === undefined ? 0 : bytes);
    // The first page is made before the exchange knows of the subscription, and would ask about the one before.
    const offers = (page ?? []).filter(
      ({ call, hops }) => isFirst || !this.#exchange.hasConfirmed(peer, call.id, hops),
    );
    return offers.map((offer) => ({ type: 'answer', to: peer, ...offerOf(offer) }));
  }

  #wait(session: Session, bytes: number): void {
    this.#exchange.afterAcks(session.peer, bytes, (bowl) => this.#advance(session, bowl));
  }

  #finish(session: Session, { agent }: Bowl): readonly Effect[] {
    session.state = 'done';
    session.isServed = true;
    this.#extend(session);
    const { peer, round, pager } = session;
    // A pause may have begun before the last pages were acknowledged.
    const cursor = this.#core.config.hops === 0 ? '' : pager.cursor;
    if (round === undefined || cursor === session.sent) return [];
    session.sent = cursor;
    return [poke(`${CATCH_UP_WIRE}/end`, peer, agent, CURSOR, { round, cursor } satisfies Position)];
  }
}

function offerOf({ call: { id, method, payload }, hops }: LoggedCall): LogOffer & { readonly id: RumorId } {
  return { id, body: encodeRumor(method, payload).bytes, hops: hops - 1 };
}

function pageWire({ wire }: Session): Wire {
  return `${wire}/page`;
}

function pagePoke(session: Session, page: Page, { agent }: Bowl): Effect {
  return poke(pageWire(session), session.peer, agent, PAGE, page);
}
