/**
 * The pull side of the exchange: tracks rumors that peers offered and this node is missing. It asks one peer at a time,
 * and the next after a timeout. Sans-I/O.
 */
import type { Birth } from '../../base/delivery-order.ts';
import type { Peer } from './peer.ts';
import { keyOf, type RumorFrameReader } from './rumor-frame-format.ts';

/**
 * The timeout of a Want: one second for several round trips, plus transfer time in proportion to the rumor's size. The
 * transfer time is capped at about a second, because a peer can claim any size in its Offer.
 */
const wantTimeoutMs = (bytes: number): number => 1_000 + Math.min(bytes, 2 ** 20) / 1_024;
/**
 * For this long after a peer let a Want time out, each rumor requested from it is also requested from a second peer.
 */
const DISTRUST_MS = 600_000;
/**
 * The most wanted rumors (our choice: eight full windows). Beyond it, the peer with most open offers loses its link.
 */
const MAX_WANTED = 16_384;

/** One missing rumor, and the peers that offered it. */
export interface Wanted {
  readonly key: string;
  readonly id: Uint8Array;
  readonly bytes: number;
  /** The offers in arrival order. The peers before index `next` were sent a Want. */
  readonly offers: { readonly from: Peer; hops: number }[];
  next: number;
  untilMs: number;
  /** Whether it took a Want. Otherwise it was pushed, and only waits for its turn. */
  isRequested: boolean;
  /** By the ages in the offers so far. */
  birth: Birth | undefined;
  /** The rumor's number once it has arrived; 0 if no peer has it any more; `undefined` while it is wanted. */
  number: number | undefined;
}

export class WantedRumors {
  /** The peer has let a Want time out. Until this time, a rumor that it is asked for is also asked of a second one. */
  readonly #unreliableUntilMs = new WeakMap<Peer, number>();
  readonly #byId = new Map<string, Wanted>();
  #dueMs = Infinity;

  get isFull(): boolean {
    return this.#byId.size >= MAX_WANTED;
  }

  /** Looks up the rumor that the reader's current record names. */
  find(record: RumorFrameReader): Wanted | undefined {
    return this.#byId.size === 0 ? undefined : this.#byId.get(keyOf(record.bytes, record.idAt));
  }

  /**
   * Notes a peer's Offer of a missing rumor. Check {@link isFull} first.
   * @throws RangeError when the peer has offered too many rumors that are still missing
   */
  offered(from: Peer, offer: RumorFrameReader, hops: number): Wanted {
    const wanted = this.find(offer) ?? this.#add(offer);
    from.receiving.wait(wanted);
    const before = wanted.offers.find((one) => one.from === from);
    if (before === undefined) wanted.offers.push({ from, hops });
    else before.hops = hops;
    return wanted;
  }

  /** Asks the next peer that has offered the rumor, unless a reliable one has been asked. */
  request(wanted: Wanted, nowMs: number): void {
    const isAsked = wanted.offers.some(
      (one, i) => i < wanted.next && nowMs >= (this.#unreliableUntilMs.get(one.from) ?? 0),
    );
    if (isAsked) this.#dueMs = Math.min(this.#dueMs, wanted.untilMs);
    else this.#askNext(wanted, nowMs);
  }

  /** Counts a peer that has offered the rumor among those who were asked. @returns `false` if it was one already */
  markAsked(from: Peer, wanted: Wanted, nowMs: number): boolean {
    const index = wanted.offers.findIndex((offer) => offer.from === from);
    if (index < wanted.next) return false;
    wanted.offers.splice(wanted.next, 0, ...wanted.offers.splice(index, 1));
    if (wanted.next === 0) wanted.untilMs = nowMs + wantTimeoutMs(wanted.bytes);
    wanted.next += 1;
    return true;
  }

  /**
   * Stops requesting a missing rumor, because it has arrived or no peer has it any more.
   * @param number the rumor's number in the log; 0 if it did not arrive
   */
  end(wanted: Wanted, number: number): void {
    wanted.number = number;
    this.#byId.delete(wanted.key);
  }

  /** Drops the Offer of a peer whose link is down or that lost the rumor. With no Offer left, the request ends. */
  lost(from: Peer, wanted: Wanted, nowMs: number): void {
    const index = wanted.offers.findIndex((offer) => offer.from === from);
    if (index < 0) return;
    wanted.offers.splice(index, 1);
    if (index < wanted.next) wanted.next -= 1;
    if (wanted.offers.length === 0) this.end(wanted, 0);
    else if (wanted.next === 0) this.#askNext(wanted, nowMs);
  }

  /** Drops all offers of a peer, because the subscription to it ended. */
  left(from: Peer, nowMs: number): void {
    for (const wanted of this.#byId.values()) this.lost(from, wanted, nowMs);
  }

  /**
   * Asks further peers for rumors whose Want timed out.
   * @returns the time of the next timeout, in ms since 1970
   */
  retryOverdue(nowMs: number): number {
    if (nowMs < this.#dueMs) return this.#dueMs;
    this.#dueMs = Infinity;
    for (const wanted of this.#byId.values()) {
      if (wanted.next === wanted.offers.length) continue;
      if (nowMs >= wanted.untilMs) {
        for (const { from } of wanted.offers.slice(0, wanted.next))
          this.#unreliableUntilMs.set(from, nowMs + DISTRUST_MS);
        this.#askNext(wanted, nowMs);
      }
      this.#dueMs = Math.min(this.#dueMs, wanted.untilMs);
    }
    return this.#dueMs;
  }

  #add(offer: RumorFrameReader): Wanted {
    const wanted: Wanted = {
      key: keyOf(offer.bytes, offer.idAt),
      id: offer.id,
      bytes: offer.length,
      offers: [],
      next: 0,
      untilMs: 0,
      isRequested: false,
      birth: undefined,
      number: undefined,
    };
    this.#byId.set(wanted.key, wanted);
    return wanted;
  }

  #askNext(wanted: Wanted, nowMs: number): void {
    const next = wanted.offers[wanted.next];
    if (next === undefined) return;
    wanted.next += 1;
    wanted.untilMs = nowMs + wantTimeoutMs(wanted.bytes);
    this.#dueMs = Math.min(this.#dueMs, wanted.untilMs);
    wanted.isRequested = true;
    next.from.receiving.asks.push(wanted);
  }
}
