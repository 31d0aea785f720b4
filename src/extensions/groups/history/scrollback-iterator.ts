/**
 * The stored messages before the visible history. A k-way merge yields them newest first, as the app scrolls up.
 * Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Entry } from '../messages/message-log.ts';
import { timeOfTie } from '../messages/causal-order.ts';

export class ScrollbackIterator {
  /** Each author's messages, sorted by number, which is also their order in the group. */
  readonly lines: Map<PeerId, Entry[]> = new Map<PeerId, Entry[]>();

  get size(): number {
    return [...this.lines.values()].reduce((sum, { length }) => sum + length, 0);
  }

  clear(): void {
    this.lines.clear();
  }

  /** @param entries each author's must be sorted by number */
  add(entries: readonly Entry[]): void {
    let [author, line]: [PeerId | undefined, Entry[]] = [undefined, []];
    for (const entry of entries) {
      if (entry.author !== author) {
        author = entry.author;
        this.lines.set(author, (line = this.lines.get(author) ?? []));
      }
      line.push(entry);
    }
  }

  /** Removes and returns the newest message. It decodes only one message of each author. */
  takeNewest(rankOf: (entry: Entry) => number): Entry | undefined {
    let [newest, newestRank]: [Entry | undefined, number] = [undefined, -Infinity];
    for (const line of this.lines.values()) {
      const last = line.at(-1)!;
      const rank = rankOf(last);
      const isOlder = (than: Entry): boolean =>
        (rank - newestRank || timeOfTie(last) - timeOfTie(than) || (last.author < than.author ? -1 : 1)) < 0;
      if (newest === undefined || !isOlder(newest)) [newest, newestRank] = [last, rank];
    }
    if (newest !== undefined) this.#shorten(newest.author, (line) => line.pop());
    return newest;
  }

  /** Removes and returns all messages, each author's newest first. */
  takeAll(): readonly Entry[] {
    const all = [...this.lines.values()].flatMap((line) => line.reverse());
    this.clear();
    return all;
  }

  /** Forgets a message that is no longer stored. */
  drop({ author, number }: Pick<Entry, 'author' | 'number'>): void {
    const line = this.lines.get(author);
    if (line === undefined) return;
    const index = line[0]!.number === number ? 0 : line.findIndex((entry) => entry.number === number);
    if (index >= 0) this.#shorten(author, () => line.splice(index, 1));
  }

  #shorten(author: PeerId, shorten: (line: Entry[]) => void): void {
    const line = this.lines.get(author)!;
    shorten(line);
    if (line.length === 0) this.lines.delete(author);
  }
}
