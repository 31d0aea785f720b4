/** Keeps a logged object and its friends complete: routes the events of gossip to the two sides of catching up. */
import {
  refuse,
  type Bowl,
  type Effect,
  type MarkedData,
  type ObjectExchange,
  type ObjectTask,
  type Sign,
  type Wire,
} from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { LogOffer, ObjectLog } from '../../../base/object-exchange.ts';
import { CATCH_UP_WIRE } from '../../../marks/reserved-paths.ts';
import type { GossipCore } from '../../../wrapper/core/gossip-core.ts';
import type { GossipEffect } from '../../../wrapper/core/inputs-and-effects.ts';
import type { StaticSettings } from '../../../wrapper/effects/route-effects.ts';
import type { Body } from '../../../wrapper/rumor/decode-body.ts';
import type { Call, CallMessage } from './call-codec.ts';
import type { CallLog } from './call-log.ts';
import { isPosition, RESUME } from './catch-up-pokes.ts';
import { CatchUpReceiver } from './catch-up-receiver.ts';
import { CatchUpSender } from './catch-up-sender.ts';
import { CAUGHT_UP_WIRE, FORGOTTEN_WIRE } from './catch-up-wires.ts';
import { eventEffect } from '../../../wrapper/effects/event-effects.ts';
import { laterOn } from './object-events.ts';
import { PageReceiver } from './page-receiver.ts';
import { hasRoomForStrangers, isStranger } from './stranger-share.ts';

const CROWDED = eventEffect({
  name: 'incomplete',
  reason: 'calls from beyond your friends are left out, since the log is close to limits.maxLogBytes',
});

export class CatchUp implements ObjectLog<ObjectTask> {
  readonly pinsAudience: boolean;
  readonly log: CallLog;
  readonly sender: CatchUpSender;
  readonly receiver: CatchUpReceiver;
  readonly pages: PageReceiver;
  readonly #core: GossipCore<Body>;
  readonly #exchange: ObjectExchange;
  /** The bowl of the start. Its saved values and trust are live views. */
  readonly #bowl: Bowl;
  #hops: number;
  /** The pals at their last change while the log had no room for strangers. */
  #pals: string | undefined;

  constructor(log: CallLog, core: GossipCore<Body>, exchange: ObjectExchange, code: StaticSettings, bowl: Bowl) {
    const { maxHops } = code;
    this.pinsAudience = code.pinAudience;
    const terms = (): string => [core.config.hops === 0 ? 0 : maxHops, bowl.limits.maxPayloadBytes].join();
    this.log = log;
    this.sender = new CatchUpSender(log, core, exchange, code);
    this.receiver = new CatchUpReceiver(log, exchange, terms, bowl);
    this.pages = new PageReceiver(this, core, exchange, code);
    this.#core = core;
    this.#exchange = exchange;
    this.#bowl = bowl;
    this.#hops = core.config.hops;
  }

  start(bowl: Bowl): readonly Effect[] {
    this.#exchange.attach(this);
    this.#exchange.later((now) => this.#forget(now));
    return [...this.receiver.start(bowl), ...(this.receiver.isCrowded ? [CROWDED] : [])];
  }

  poke({ mark, data }: MarkedData, bowl: Bowl): readonly Effect[] {
    const { src } = bowl;
    if (!(mark === RESUME ? this.#core.mayTell(src) : this.#core.mayHear(src))) return [refuse('forbidden')];
    if (mark === RESUME) return isPosition(data) ? this.sender.resume(data, bowl) : [refuse('bad-payload')];
    if (data !== null && !isPosition(data)) return [refuse('bad-payload')];
    if (data === null) this.receiver.began(src);
    else this.receiver.ended(data, src, laterOn(CAUGHT_UP_WIRE, bowl));
    return [];
  }

  /** Runs a task from the exchange, or handles the answer to a poke. */
  sign(wire: Wire, sign: Sign, bowl: Bowl): readonly Effect[] {
    if (sign.type === 'fact') return (sign.data as ObjectTask)(bowl);
    const refused = sign.type === 'poke-ack' ? sign.refused : undefined;
    if (refused !== undefined) this.receiver.refused(wire, bowl.src);
    return this.sender.answered(wire, refused, bowl);
  }

  /** The object's own handlers may not use the wires of catching up. */
  probeLater(): readonly Effect[] {
    this.#exchange.later((now) => this.sender.probe(now));
    return [];
  }

  trustChanged(bowl: Bowl): readonly Effect[] {
    this.sender.refresh();
    this.#exchange.later((now) => this.#forget(now));
    return this.receiver.review(bowl);
  }

  /** A new pal's calls that were left out now fit, and a former pal must learn that theirs do not. */
  palsChanged(bowl: Bowl): readonly Effect[] {
    if (!this.receiver.isCrowded) return [];
    const before = this.#pals;
    this.#pals = bowl.trust?.listed?.('targets')?.join();
    return this.#pals === before ? [] : this.receiver.refetch();
  }

  /** @returns `undefined` if there is room for a call by this author, or else the effects of leaving it out */
  crowdOut(author: PeerId | undefined, message: unknown, bowl: Bowl): readonly Effect[] | undefined {
    const { payload } = message as Partial<CallMessage>;
    if (payload === undefined || hasRoomForStrangers(bowl, payload.length) || !isStranger(author, bowl))
      return undefined;
    return this.receiver.isCrowded ? [] : [...this.receiver.crowded(bowl), CROWDED];
  }

  /** A call was dropped for its author, who may have been unblocked while it waited. */
  blocked(author: PeerId, bowl: Bowl): readonly Effect[] {
    return [...this.receiver.turnedDown(author), ...this.receiver.review(bowl)];
  }

  /** An event has failed, and its calls are not in the log. */
  failed({ our, src }: Bowl): readonly Effect[] {
    this.pages.end();
    const calls = this.log.abort();
    return calls.some(({ by }) => (by ?? src) !== our) ? this.receiver.turnedDown('gap') : [];
  }

  /** A call that was logged on its random walk gets the hops of the flood, so its author offers it as others do. */
  flooded(id: RumorId, bowl: Bowl): readonly Effect[] {
    return this.log.raise(new Map([[id, bowl.seen(id)?.hops ?? 0]]), bowl);
  }

  /** A call has left the quarantine with the hops of its first copy. A sender may know of more. */
  unquarantined(id: RumorId, hops: number): readonly Effect[] {
    this.#exchange.later(this.raised(new Map([[id, hops]]), false));
    this.sender.refresh();
    return this.receiver.refetch();
  }

  /** Follows a decision of the gossip core. */
  follow(effect: GossipEffect<Body>): readonly Effect[] {
    switch (effect.type) {
      case 'Leave':
        return this.receiver.parted(effect.peer);
      case 'Kick':
        this.sender.close(effect.peer);
        return [];
      case 'ReportConfig':
        return this.#configured(effect.config.hops);
      case 'Notice':
        return effect.event.name === 'quarantine-full' ? this.receiver.turnedDown('gap') : [];
      default:
        return [];
    }
  }

  hopsOf(id: string): number | undefined {
    const hops = this.log.hopsOf(id);
    // A call on its random walk has no hops yet, and its flooded copy must be fetched like any other.
    const call = hops === 0 && this.#core.isHoldingAny ? this.#readable(id) : undefined;
    return call !== undefined && this.#core.heldRoute(call.id) !== undefined ? undefined : hops;
  }

  reachFor(peer: PeerId, id: string, hops: number, isHandled: boolean): number {
    // The journal still has the calls of people who were forgotten.
    if (!this.log.has({ id })) return isHandled && this.log.hasRemoved && !this.#isQuarantined(id) ? 0 : hops;
    const call = this.#readable(id);
    return call === undefined ? 0 : this.sender.policyFor(peer, this.#bowl).reachOf(call, hops);
  }

  offersTo(peer: PeerId): Iterable<readonly LogOffer[]> {
    return this.sender.offersTo(peer, this.#bowl);
  }

  isServed(subscriber: PeerId): boolean {
    return this.sender.isServed(subscriber);
  }

  raised(copies: ReadonlyMap<string, number>, areAnnounced: boolean): ObjectTask {
    return (bowl) => {
      if (!areAnnounced) this.sender.refresh();
      return this.log.raise(copies, bowl);
    };
  }

  lost(peer?: PeerId): ObjectTask {
    return () => {
      if (peer === undefined) return this.receiver.refetch();
      this.sender.refresh(peer);
      return [];
    };
  }

  #isQuarantined(idStart: string): boolean {
    return this.#core.quarantinedIds.some((id) => id.startsWith(idStart));
  }

  /** Takes the calls of forgotten people out of the log, one step in each event. */
  #forget(bowl: Bowl, removed = 0): readonly Effect[] {
    const { trust } = bowl;
    const isAny = (trust?.listed?.('forgotten') ?? []).length > 0;
    const authors = isAny ? [...this.log.authors()].filter((author) => trust?.isForgotten?.(author) === true) : [];
    if (authors.length === 0)
      return removed === 0 ? [] : [laterOn(FORGOTTEN_WIRE, bowl), laterOn(CATCH_UP_WIRE, bowl, this.#freed(removed))];
    const before = this.log.size;
    const effects = this.log.remove(authors, bowl);
    const count = removed + before - this.log.size;
    this.sender.refresh();
    this.#exchange.later((now) => this.#forget(now, count));
    return [...effects, ...authors.flatMap((author) => this.receiver.turnedDown(author))];
  }

  /** Runs after the replay, which has dropped the checkpoints with the forgotten calls. */
  #freed(count: number): ObjectTask {
    return (bowl) => {
      const wasIncomplete = this.#exchange.retryDelivery() || this.receiver.isCrowded;
      const effects = [...this.receiver.review(bowl, true), eventEffect({ name: 'forgotten', count })];
      return wasIncomplete && !this.receiver.isCrowded ? [...effects, eventEffect({ name: 'complete' })] : effects;
    };
  }

  #configured(hops: number): readonly Effect[] {
    const before = this.#hops;
    this.#hops = hops;
    if (hops !== before) this.sender.refresh();
    // Calls that came during a pause have lost their hops.
    return before === 0 && hops > 0 ? this.receiver.refetch() : [];
  }

  /** The exchange asks outside any event, where nothing may throw. Paging meets the same error, and reports it. */
  #readable(id: string): Call | undefined {
    try {
      return this.log.get(id);
    } catch (error) {
      if (error instanceof HearsayError) return undefined;
      throw error;
    }
  }
}
