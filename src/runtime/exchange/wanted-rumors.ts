/**
 * Rumors that peers offered and we lack. One peer is asked at a time; the others wait until it has delivered. Pure.
 */
import type { Peer } from './peer.ts';
import { keyOf } from './wire.ts';
import type { RumorFrameReader } from './wire.ts';

/**
 * How long we wait for one peer: a second for several round trips, and up to another one for the size. A peer can claim
 * any size.
 */
const wantTimeoutMs = (bytes: number): number => 1_000 + Math.min(bytes, 2 ** 20) / 1_024;
/** For how long a peer that kept us waiting is only asked together with another. */
const DISTRUST_MS = 600_000;
/** Our choice: eight full windows. Past it the peer with most open offers loses its link. */
const MAX_WANTED = 16_384;

/** One rumor that we lack. */
export interface Wanted {
  readonly key: string;
  readonly id: Uint8Array;
  readonly bytes: number;
  /** In the order in which they came. The peers before `next` were asked. */
  readonly offers: { readonly from: Peer; hops: number }[];
  next: number;
  untilMs: number;
  /** The number under which we have it now; 0: no peer has it any more. `undefined`: it is still wanted. */
  number: number | undefined;
}

export class WantedRumors {
  readonly #byId = new Map<string, Wanted>();
  #dueMs = Infinity;

  get isFull(): boolean {
    return this.#byId.size >= MAX_WANTED;
  }

  /** @param record about that rumor */
  find(record: RumorFrameReader): Wanted | undefined {
    return this.#byId.size === 0 ? undefined : this.#byId.get(keyOf(record.bytes, record.idAt));
  }

  /** A peer offers a rumor that we lack. Check {@link isFull} first. @throws RangeError when it offers too much */
  offered(from: Peer, offer: RumorFrameReader, hops: number, nowMs: number): void {
    const wanted = this.find(offer) ?? this.#add(offer);
    from.wait(wanted);
    const before = wanted.offers.find((one) => one.from === from);
    if (before === undefined) wanted.offers.push({ from, hops });
    else before.hops = hops;
    const isAsked = wanted.offers.some((one, i) => i < wanted.next && nowMs >= one.from.unreliableUntilMs);
    if (isAsked) this.#dueMs = Math.min(this.#dueMs, wanted.untilMs);
    else this.#askNext(wanted, nowMs);
  }

  /** @param number under which we have it; 0: no peer has it any more */
  end(wanted: Wanted, number: number): void {
    wanted.number = number;
    this.#byId.delete(wanted.key);
  }

  /** That peer cannot deliver: its link is down, or the rumor is gone there. */
  lost(from: Peer, wanted: Wanted, nowMs: number): void {
    const index = wanted.offers.findIndex((offer) => offer.from === from);
    if (index < 0) return;
    wanted.offers.splice(index, 1);
    if (index < wanted.next) wanted.next -= 1;
    if (wanted.offers.length === 0) this.end(wanted, 0);
    else if (wanted.next === 0) this.#askNext(wanted, nowMs);
  }

  /** We do not hear that peer any more. */
  left(from: Peer, nowMs: number): void {
    for (const wanted of this.#byId.values()) this.lost(from, wanted, nowMs);
  }

  /** Asks further peers if the first ones keep us waiting. @returns when to look again, ms */
  retryOverdue(nowMs: number): number {
    if (nowMs < this.#dueMs) return this.#dueMs;
    this.#dueMs = Infinity;
    for (const wanted of this.#byId.values()) {
      if (wanted.next === wanted.offers.length) continue;
      if (nowMs >= wanted.untilMs) {
        for (const { from } of wanted.offers.slice(0, wanted.next)) from.unreliableUntilMs = nowMs + DISTRUST_MS;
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
    next.from.asks.push(wanted);
  }
}
