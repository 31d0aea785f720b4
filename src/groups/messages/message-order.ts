/**
 * The order of a group's messages: by place, then by time, author and number. Members with the same messages see them
 * in the same order. Pure.
 *
 * Members sign a place after those of all messages that they have seen: a time with the first rules, since then a
 * count. So an answer follows its question, and nobody's messages go back, unless a clock was set back. Then the
 * earlier messages have the wrong time, and count as old as the first one after them.
 */
import type { PeerId } from '../../base/ids.ts';
import type { Entry } from './log.ts';

/** Which of two messages at one place comes first. With the first rules, the place says it all. */
export function timeOfTie({ order, at }: Pick<Entry, 'order' | 'at'>): number {
  return order === at ? 0 : at;
}

export class CausalOrder {
  /** By author and number. */
  readonly #ranks = new Map<PeerId, Map<number, number>>();

  /** @returns whether earlier messages of the author have another place now */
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

  /** The rank by which to sort a message that was added: its place, or that of the first one after it. */
  rankOf({ author, number }: Pick<Entry, 'author' | 'number'>): number {
    return this.#ranks.get(author)?.get(number) ?? 0;
  }
}
