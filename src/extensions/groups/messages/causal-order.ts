/**
 * The causal order of a group's messages: by Lamport timestamp, then by time, author and number. Members with the same
 * messages see them in the same order. Sans-I/O.
 *
 * A member signs a timestamp above those of all messages that it has seen: a wall-clock time under v1, and a counter
 * since v2. So a reply follows its question. An author's timestamps fall only if its clock was set back. Its earlier
 * messages then have the wrong time, so their sort key (rank) is lowered to that of its first message after the
 * correction.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Entry } from './message-log.ts';

/** The tie-break between messages of equal rank: the author's clock, or 0 under v1, where the rank is that time. */
export function timeOfTie({ order, at }: Pick<Entry, 'order' | 'at'>): number {
  return order === at ? 0 : at;
}

export class CausalOrder {
  /** The sort key of each message, by author and number. */
  readonly #ranks = new Map<PeerId, Map<number, number>>();

  /** Ranks a message. @returns whether that has lowered the ranks of earlier messages of its author */
  add(entry: Pick<Entry, 'author' | 'number' | 'order'>): boolean {
    const { author, number } = entry;
    const ranks = this.#ranks.get(author) ?? new Map<number, number>();
    this.#ranks.set(author, ranks);
    const rank = this.rankFor(entry);
    ranks.set(number, rank);
    let earlier = number - 1;
    for (; (ranks.get(earlier) ?? 0) > rank; earlier -= 1) ranks.set(earlier, rank);
    return earlier < number - 1;
  }

  /** The rank that a message gets when it is added. */
  rankFor({ author, number, order }: Pick<Entry, 'author' | 'number' | 'order'>): number {
    return Math.min(order, this.#ranks.get(author)?.get(number + 1) ?? Infinity);
  }

  drop({ author, number }: Pick<Entry, 'author' | 'number'>): void {
    this.#ranks.get(author)?.delete(number);
  }

  /** The sort key of an added message: its Lamport timestamp, or a lower rank of its author's next message. */
  rankOf({ author, number }: Pick<Entry, 'author' | 'number'>): number {
    return this.#ranks.get(author)?.get(number) ?? 0;
  }
}
