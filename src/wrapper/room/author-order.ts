/**
 * FIFO order for each author of an open network, where links begin in mid-stream and neighbours have different pasts.
 * It knows each author's newest delivered event, and so whether another leaves a gap or comes too late. Counts decide.
 * Ages only tell a restored or impersonated author from a late event. Sans-I/O.
 */
import type { Birth, Place } from '../../base/delivery-order.ts';
import type { EventPlace } from './event-place.ts';

/** The most authors whose newest event an app knows (our choice: two streams for each of 512 members). */
export const MAX_AUTHORS = 1_024;
/** An age leaves out the time on links, which is normally below this (our choice). */
const USUAL_ERROR_MS = 2_000;
/** A stalled link ends before it has held an event for this long. */
const WORST_ERROR_MS = 60_000;
/** The same for an incomplete age: a node of 0.12 hands an event on for ten minutes, and each time as a new one. */
const INCOMPLETE_ERROR_MS = 660_000;

/** `author` is the stream, behind the signer's id if there is one. */
export interface AuthorPlace extends Place, Pick<EventPlace, 'salt' | 'pauseMs'> {
  readonly isSigned: boolean;
}

export interface Newest {
  readonly count: number;
  readonly salt: string;
  /** The salt of the author's start before that. */
  readonly formerSalt?: string;
  readonly bornMs: number;
}

export class AuthorOrder {
  /** The author who has been silent longest comes first. */
  readonly #newest: Map<string, Newest>;

  constructor(saved: Iterable<readonly [string, Newest]>) {
    this.#newest = new Map([...saved].sort(([, one], [, other]) => one.bornMs - other.bornMs));
  }

  knows({ author }: Place): boolean {
    return this.#newest.has(author);
  }

  /** @param horizonMs no event that was published before this time can still come */
  leavesGap({ author, count, pauseMs }: AuthorPlace, birth: Birth, horizonMs: number): boolean {
    return count > (this.#newest.get(author)?.count ?? 0) + 1 && birth.atMs - pauseMs > horizonMs;
  }

  isSuperseded({ author, count, salt, isSigned }: AuthorPlace, birth: Birth, nowMs: number): boolean {
    const newest = this.#newest.get(author);
    if (newest === undefined) return false;
    // After a step back of the clock, the two times cannot be compared.
    const youngerMs = newest.bornMs > nowMs ? Infinity : birth.atMs - newest.bornMs;
    const mayBeOlder = (errorMs: number): boolean => youngerMs <= (birth.isComplete ? errorMs : INCOMPLETE_ERROR_MS);
    // Anybody can forge a count in an unsigned stream, which must not silence its author for good.
    if (salt === newest.salt) return count < newest.count && (isSigned || mayBeOlder(WORST_ERROR_MS));
    if (salt === newest.formerSalt) return mayBeOlder(WORST_ERROR_MS);
    // A start that is new to this node, and repeats a count, is either an earlier one or that of a restored author.
    return count <= newest.count && mayBeOlder(USUAL_ERROR_MS);
  }

  /**
   * Notes the delivery of an event that is not superseded.
   * @returns the author's state, and the author who has made room for it
   */
  advance({ author, count, salt }: AuthorPlace, birth: Birth): { readonly newest: Newest; readonly evicted?: string } {
    const before = this.#newest.get(author);
    const formerSalt = before?.salt === salt ? before.formerSalt : before?.salt;
    const newest = { count, salt, ...(formerSalt !== undefined && { formerSalt }), bornMs: birth.atMs };
    this.#newest.delete(author);
    this.#newest.set(author, newest);
    const [evicted] = this.#newest.size > MAX_AUTHORS ? this.#newest.keys() : [];
    if (evicted === undefined) return { newest };
    this.#newest.delete(evicted);
    return { newest, evicted };
  }
}
