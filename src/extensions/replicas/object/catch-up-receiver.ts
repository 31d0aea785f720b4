/**
 * The subscriber's side of catching up. It saves each sender's cursor beside the calls, so an earlier copy of a
 * directory resumes from its own position. It drops all cursors once it would accept a call that it has turned down.
 */
import {
  forget,
  leave,
  poke,
  save,
  watch,
  type Bowl,
  type Effect,
  type ObjectExchange,
  type Wire,
} from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { CATCH_UP_WIRE, RUMORS_PATH } from '../../../marks/reserved-paths.ts';
import { CURSOR_KEYS, HEAR_WIRES, TURNED_DOWN_KEY } from '../../../wrapper/saved/reserved-names.ts';
import type { CallLog } from './call-log.ts';
import { RESUME, type Position } from './catch-up-pokes.ts';
import { hasRoomForStrangers, isStranger } from './stranger-share.ts';

/** As many as the exchange has peers. */
const MAX_CURSORS = 1_024;

/** `size` is that of the log, which is smaller only after a loss. `isPartial` marks the cursor of a page. */
type SavedCursor = readonly [cursor: string, size: number, terms: string, isPartial?: true];

/**
 * Why calls were turned down: their blocked author, `crowded` for the bound on strangers, or `gap` for any reason that
 * the next start may not have.
 */
export type Obstacle = PeerId | 'crowded' | 'gap';

interface Subscription {
  readonly round: number;
  /** `unknown` if the sender does not say when it has finished. */
  progress: 'paging' | 'done' | 'unknown';
  isLong: boolean;
  /** `begun` once the sender has had its turn, of which it gets one. */
  pages: 'asked' | 'begun' | undefined;
}

export class CatchUpReceiver {
  /** Whether this object asks for whole pages. */
  takesPages = false;
  /** Whether whole pages have begun, and no sender of them has got to its end. */
  isUnfinished: boolean;
  readonly #log: CallLog;
  readonly #exchange: ObjectExchange;
  readonly #terms: () => string;
  readonly #subscriptions = new Map<PeerId, Subscription>();
  /** The peers whose cursors are saved. */
  readonly #cursors: Set<PeerId>;
  readonly #obstacles: Set<Obstacle>;
  #isRefetching = false;

  /** @param terms describes the limits that decide which calls this node accepts, and with how many hops */
  constructor(log: CallLog, exchange: ObjectExchange, terms: () => string, bowl: Bowl) {
    const { saved } = bowl;
    this.#log = log;
    this.#exchange = exchange;
    this.#terms = terms;
    this.#cursors = new Set([...saved.keys()].flatMap((key) => CURSOR_KEYS.subjectOf(key) ?? []));
    this.#obstacles = new Set(saved.get(TURNED_DOWN_KEY) as readonly Obstacle[] | undefined);
    this.isUnfinished = [...this.#cursors].some((peer) => cursorOf(peer, bowl)?.[3] === true);
  }

  get isLacking(): boolean {
    return this.#isRefetching || this.#obstacles.has('gap') || this.isCrowded;
  }

  get omitsBlocked(): boolean {
    return [...this.#obstacles].some((one) => one !== 'gap' && one !== 'crowded');
  }

  get isCrowded(): boolean {
    return this.#obstacles.has('crowded');
  }

  /** Whether the pages of a long log are arriving. */
  get isPaging(): boolean {
    return [...this.#subscriptions].some(([peer, { isLong }]) => isLong && this.progressOf(peer) === 'paging');
  }

  /** `undefined` without a subscription, and for a sender that does not say when it has finished. */
  progressOf(peer: PeerId): 'paging' | 'done' | undefined {
    const progress = this.#exchange.hears(peer) ? this.#subscriptions.get(peer)?.progress : undefined;
    return progress === 'unknown' ? undefined : progress;
  }

  start(bowl: Bowl): readonly Effect[] {
    const hasShrunk = [...this.#cursors].some((peer) => (cursorOf(peer, bowl)?.[1] ?? 0) > this.#log.size);
    return [...(hasShrunk ? this.refetch() : []), ...this.review(bowl, true)];
  }

  subscribed(bowl: Bowl): readonly Effect[] {
    const { src, random } = bowl;
    const round = random.below(2 ** 32);
    this.#subscriptions.set(src, {
      round,
      progress: 'paging',
      isLong: false,
      pages: this.takesPages ? 'asked' : undefined,
    });
    if (this.isCrowded) this.#exchange.pauseAcks();
    return [this.#resume(src, round, bowl)];
  }

  /** The first call of a stranger is left out. The senders must hear of that before they get its Ack. */
  crowded(bowl: Bowl): readonly Effect[] {
    const saves = this.turnedDown('crowded');
    this.#exchange.pauseAcks();
    return [...saves, ...[...this.#subscriptions].map(([peer, { round }]) => this.#resume(peer, round, bowl))];
  }

  #resume(peer: PeerId, round: number, bowl: Bowl): Effect {
    const [cursor = '', , terms] = cursorOf(peer, bowl) ?? [];
    const position: Position = {
      round,
      cursor: terms === this.#terms() ? cursor : '',
      ...(this.takesPages && { pages: true }),
      ...(this.isCrowded && { leftOut: isStranger(peer, bowl) ? 'all' : 'unsigned' }),
    };
    return poke(wireOf(round), peer, bowl.agent, RESUME, position);
  }

  unsubscribed(peer: PeerId): void {
    this.#subscriptions.delete(peer);
  }

  /** `hear` no longer selects the peer. */
  parted(peer: PeerId): readonly Effect[] {
    this.unsubscribed(peer);
    return this.#forgetCursor(peer);
  }

  refused(wire: Wire, peer: PeerId): void {
    const subscription = this.#subscriptions.get(peer);
    if (subscription !== undefined && wire === wireOf(subscription.round)) subscription.progress = 'unknown';
  }

  began(peer: PeerId): void {
    const subscription = this.#subscriptions.get(peer);
    if (subscription !== undefined) subscription.isLong = true;
  }

  /** @param isFirst whether the sender must not have had its turn yet */
  awaitsPages(peer: PeerId, round: number, isFirst = false): boolean {
    const subscription = this.#subscriptions.get(peer);
    if (subscription?.round !== round || subscription.pages !== (isFirst ? 'asked' : 'begun')) return false;
    return this.progressOf(peer) === 'paging' && !this.#isRefetching;
  }

  pagesBegan(peer: PeerId): void {
    this.#subscriptions.get(peer)!.pages = 'begun';
    this.isUnfinished = true;
  }

  /** Saves the cursor of a page that is in the log. */
  reached(peer: PeerId, { round, cursor }: Position, bowl: Bowl): readonly Effect[] {
    return this.awaitsPages(peer, round) ? this.#saveCursor(peer, cursor, bowl, true) : [];
  }

  /** Saves the cursor once the calls before it are in the log. An Ack only says that they are in the journal. */
  ended({ round, cursor }: Position, peer: PeerId, then: Effect): void {
    const subscription = this.#subscriptions.get(peer);
    if (subscription?.round !== round) return;
    this.#exchange.afterDelivery(peer, (bowl) => {
      if (this.#subscriptions.get(peer) !== subscription || this.#isRefetching) return [];
      if (subscription.pages === 'begun' && subscription.progress === 'paging') this.isUnfinished = false;
      subscription.progress = 'done';
      return [...this.#saveCursor(peer, cursor, bowl), then];
    });
  }

  turnedDown(obstacle: Obstacle): readonly Effect[] {
    return this.#obstacles.has(obstacle) ? [] : [save(TURNED_DOWN_KEY, [...this.#obstacles.add(obstacle)])];
  }

  /** Asks again for calls whose obstacle has gone. */
  review(bowl: Bowl, isRetry = false): readonly Effect[] {
    const gone = [...this.#obstacles].filter((one) => {
      if (one === 'gap') return isRetry;
      return one === 'crowded' ? isRetry && hasRoomForStrangers(bowl) : bowl.trust?.isBlocked(one) !== true;
    });
    for (const one of gone) this.#obstacles.delete(one);
    return gone.length === 0 ? [] : [save(TURNED_DOWN_KEY, [...this.#obstacles]), ...this.refetch()];
  }

  /** Has every sender offer its whole log again. */
  refetch(): readonly Effect[] {
    this.#isRefetching = true;
    this.#exchange.afterDelivery('refetch', (bowl) => this.#resubscribe(bowl));
    return [...this.#cursors].flatMap((peer) => this.#forgetCursor(peer));
  }

  #resubscribe({ agent }: Bowl): readonly Effect[] {
    const peers = [...this.#subscriptions.keys()];
    this.#subscriptions.clear();
    this.#isRefetching = false;
    this.#exchange.readmit();
    return peers.flatMap((peer) => [
      leave(HEAR_WIRES.of(peer), peer, agent),
      watch(HEAR_WIRES.of(peer), peer, agent, RUMORS_PATH),
    ]);
  }

  #saveCursor(peer: PeerId, cursor: string, bowl: Bowl, isPartial = false): readonly Effect[] {
    const whole = [cursor, this.#log.size, this.#terms()] as const;
    const value: SavedCursor = isPartial ? [...whole, true] : whole;
    if (cursor === '' || value.join() === cursorOf(peer, bowl)?.join()) return [];
    this.#cursors.delete(peer);
    const [oldest] = this.#cursors.add(peer);
    const evicted = this.#cursors.size > MAX_CURSORS ? this.#forgetCursor(oldest!) : [];
    return [save(CURSOR_KEYS.of(peer), value), ...evicted];
  }

  #forgetCursor(peer: PeerId): readonly Effect[] {
    return this.#cursors.delete(peer) ? [forget(CURSOR_KEYS.of(peer))] : [];
  }
}

function cursorOf(peer: PeerId, { saved }: Bowl): SavedCursor | undefined {
  return saved.get(CURSOR_KEYS.of(peer)) as SavedCursor | undefined;
}

function wireOf(round: number): Wire {
  return `${CATCH_UP_WIRE}/resume/${round}`;
}
