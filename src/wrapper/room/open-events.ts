/**
 * The age and the order of the events that an app gets in an open network. It tells the log's reader which events
 * should wait, and judges each one at its turn. An author's newest place is saved in the write of its delivery.
 */
import { forget, save, type Bowl, type Effect, type Mark } from '../../base/agent.ts';
import { RECENT_SECONDS, type Birth, type DeliveryOrder, type OrderHost } from '../../base/delivery-order.ts';
import type { RumorId } from '../../base/ids.ts';
import { missedEvent } from '../../base/loss-events.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { claimedAuthor, signedBody, verifySigned } from '../../marks/define-marks.ts';
import type { WireRumor } from '../../marks/rumor-format.ts';
import type { GossipCore } from '../core/gossip-core.ts';
import { eventEffect } from '../effects/event-effects.ts';
import type { Fact } from '../inner-agent.ts';
import type { AgentParts } from '../intercept/intercepted.ts';
import { TARGET } from '../intercept/interception.ts';
import type { ReadBody, ShownData } from '../rumor/decode-body.ts';
import { AUTHOR_KEYS } from '../saved/reserved-names.ts';
import { AuthorOrder, type AuthorPlace, type Newest } from './author-order.ts';
import { placeIn } from './event-place.ts';

/** Honest neighbours bring the past this soon after a start (our choice: a few failed dials). */
const CATCH_UP_MS = 30_000;

export interface MarkedPlace extends AuthorPlace {
  readonly mark: Mark;
}

export interface PlacedRumor {
  readonly id: RumorId;
  readonly place: MarkedPlace | undefined;
  readonly body: { readonly shown: ShownData };
}

export interface OpenEventsSettings {
  readonly isStored: boolean;
  /** The events with `history: false`. */
  readonly liveMarks: ReadonlySet<Mark>;
  core(): Pick<GossipCore<unknown>, 'config' | 'isTarget'>;
}

export interface Judgement {
  readonly isDelivered: boolean;
  readonly effects: readonly Effect[];
}

/** `undefined` unless the app has `events`, and runs at a node. */
export function openEventsOf(bowl: Bowl, isStored: boolean, core: OpenEventsSettings['core']): OpenEvents | undefined {
  const host = hostOf(bowl);
  const liveMarks = (host.traits.parts as AgentParts | undefined)?.source[TARGET]?.liveMarks;
  const orderHost = host.orderHost();
  return liveMarks && orderHost && new OpenEvents(orderHost, { isStored, liveMarks, core }, bowl.saved);
}

export class OpenEvents implements DeliveryOrder<PlacedRumor> {
  readonly #host: OrderHost;
  readonly #settings: OpenEventsSettings;
  readonly #authors: AuthorOrder;
  #startedMs: number;

  constructor(host: OrderHost, settings: OpenEventsSettings, saved: Bowl['saved']) {
    this.#host = host;
    this.#settings = settings;
    this.#startedMs = host.startedMs;
    this.#authors = new AuthorOrder(
      [...saved.keys()].flatMap((key) => {
        const author = AUTHOR_KEYS.subjectOf(key);
        return author === undefined ? [] : [[author, saved.get(key) as Newest] as const];
      }),
    );
    host.setOrder(this);
  }

  placeOf({ place }: PlacedRumor): MarkedPlace | undefined {
    return place;
  }

  waits(place: MarkedPlace, birth: Birth, nowMs: number): boolean {
    // One neighbour must not hide an event by a false age, so a copy from another may still correct that.
    if (nowMs - this.#startedMs > CATCH_UP_MS && this.#isUnwanted(place.mark, birth, nowMs)) return true;
    const hasPast = this.#settings.isStored || this.#authors.knows(place);
    return this.#authors.leavesGap(place, birth, hasPast ? nowMs - 1_000 * RECENT_SECONDS : this.#startedMs);
  }

  isPast({ atMs }: Birth): boolean {
    return atMs < this.#startedMs;
  }

  /** Only an event from the log has an age, and only in an open network. */
  addAge(fact: Fact, id: RumorId, nowMs: number): void {
    const birth = this.#birthOf(id);
    if (birth !== undefined) Object.assign(fact, { ageMs: Math.max(0, nowMs - birth.atMs) });
  }

  /** Call it once for each new event, at its turn. */
  judge({ id, place, body: { shown } }: PlacedRumor, { src, now }: Pick<Bowl, 'src' | 'now'>): Judgement | undefined {
    const birth = shown.carried === undefined ? this.#birthOf(id) : undefined;
    if (birth === undefined) return undefined;
    const { mark, data, by } = shown;
    const isWanted = !this.#isUnwanted(mark, birth, now);
    if (place === undefined) return { isDelivered: isWanted, effects: [] };
    if (!this.#authors.isSuperseded(place, birth, now))
      return { isDelivered: isWanted, effects: this.#advance(place, birth) };
    // A friend's backlog is never dropped, and an unreadable event takes its usual way.
    if (!isWanted || mark !== place.mark || this.#settings.core().isTarget(src))
      return { isDelivered: isWanted, effects: [] };
    const detail = { id, mark, data, ...(by && { by }) };
    return { isDelivered: false, effects: [eventEffect(missedEvent('superseded', { count: 1, peer: src, detail }))] };
  }

  #advance(place: AuthorPlace, birth: Birth): readonly Effect[] {
    const { newest, evicted } = this.#authors.advance(place, birth);
    if (!this.#settings.isStored) return [];
    const saving = save(AUTHOR_KEYS.of(place.author), newest);
    return evicted === undefined ? [saving] : [saving, forget(AUTHOR_KEYS.of(evicted))];
  }

  #isUnwanted(mark: Mark, birth: Birth, nowMs: number): boolean {
    // A clock that is set back would make new events look older than the start.
    if (nowMs < this.#startedMs) this.#startedMs = -Infinity;
    return this.#settings.liveMarks.has(mark) && this.isPast(birth);
  }

  #birthOf(id: RumorId): Birth | undefined {
    return this.#settings.core().config.hear === 'anybody' ? this.#host.birthOf(id) : undefined;
  }
}

/** An event that this version of the app cannot read has a place too, or its author's next one would wait for it. */
export function placeOfRumor(
  { mark, payload }: WireRumor,
  { verdict, shown }: ReadBody,
  agent: string,
): MarkedPlace | undefined {
  const signer = claimedAuthor(payload);
  const place = shown.carried === undefined ? placeIn(signer === undefined ? payload : signedBody(payload)) : undefined;
  if (place === undefined) return undefined;
  if (signer !== undefined && verdict.type !== 'valid' && !verifySigned(agent, mark, payload)) return undefined;
  const { stream, salt, count, pauseMs } = place;
  return { author: `${signer ?? ''}${stream}`, salt, count, pauseMs, isSigned: signer !== undefined, mark };
}
