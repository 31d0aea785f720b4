/** Cuts what a pager would offer to one subscriber into whole pages, and counts those that are unanswered. */
import type { Page } from './catch-up-pokes.ts';
import type { LogPager } from './log-pager.ts';
import type { OfferPolicy } from './offer-policy.ts';
import { SEGMENT_CALLS } from './segments.ts';

const PAGES_IN_FLIGHT = 4;
/** A broken link costs at most this many pages again (our choice). */
const CURSOR_EVERY = 16;
/** The room that a page leaves for its cursor. The wire has enough above a payload for its other fields. */
const CURSOR_BYTES = 256;
/** A subscriber that stays busy for more probes than this gets Offers (our choice: ten minutes). */
const MAX_PROBES = 600;

export class PageSender {
  /** The subscriber's cursor, from which Offers start over if it refuses a page. */
  readonly cursor: string;
  unanswered = 0;
  readonly #pager: LogPager;
  readonly #round: number;
  #left: number;
  #number = 0;
  #probes = 0;

  constructor(pager: LogPager, round: number, cursor: string, left: number) {
    [this.#pager, this.#round, this.cursor, this.#left] = [pager, round, cursor, left];
  }

  get mayProbe(): boolean {
    return this.#number === 0 && this.#probes < MAX_PROBES;
  }

  /** The page without calls, by whose answer the subscriber asks for the others. */
  probe(): Page {
    this.#probes += 1;
    this.unanswered += 1;
    return { round: this.#round, number: 0, left: this.#left, calls: [] };
  }

  /** The pages that may leave now. They end before a call that is too large for one. */
  next(policy: OfferPolicy, maxPayloadBytes: number): readonly Page[] {
    const pages: Page[] = [];
    for (; this.unanswered < PAGES_IN_FLIGHT; this.unanswered += 1) {
      const hasCursor = (this.#number + 1) % CURSOR_EVERY === 0;
      const taken = this.#pager.take(policy, SEGMENT_CALLS, maxPayloadBytes - (hasCursor ? CURSOR_BYTES : 0));
      if (taken.length === 0 && !hasCursor) break;
      this.#left = Math.max(0, this.#left - taken.length);
      pages.push({
        round: this.#round,
        number: (this.#number += 1),
        left: this.#left,
        calls: taken.map(({ call, hops }) => [call.method, call.payload, hops - 1]),
        ...(hasCursor && { cursor: this.#pager.cursor }),
      });
    }
    return pages;
  }
}
