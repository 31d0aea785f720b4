/** Who has our messages: up to which number, for each device of ours. Pure. */
import { isPeerId } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { isRecord } from '../sync/summaries.ts';

/** What members tell each other: the last number that they have of each author. */
export type ReceiptNumbers = Readonly<Record<PeerId, number>>;

/** Devices in a group that tells so. In larger ones, everybody would talk about each message (our choice). */
export const MAX_RECEIPT_DEVICES = 16;

/** Reads what a member said. */
export function numbersOf(data: unknown): ReceiptNumbers {
  const entries = isRecord(data) ? Object.entries(data) : [];
  return Object.fromEntries(
    entries.filter(([author, number]) => isPeerId(author) && Number.isSafeInteger(number)),
  ) as ReceiptNumbers;
}

/**
 * The same from the summary of a log. Each line has what is gone, the last number, and the gaps.
 * @param matters whether a gap has messages. One that the author skipped, as after a restore, has none
 */
export function numbersIn(
  summary: unknown,
  authors: readonly PeerId[],
  matters: (author: PeerId, from: number, to: number) => boolean = () => true,
): ReceiptNumbers {
  const lines = isRecord(summary) ? summary : {};
  const numberOf = (author: PeerId, line: unknown): number => {
    if (!Array.isArray(line) || !line.every((one) => typeof one === 'number')) return 0;
    const [, high = 0, ...gaps] = line;
    const first = gaps.findIndex((from, i) => i % 2 === 0 && matters(author, from, gaps[i + 1] ?? from));
    return first < 0 ? high : gaps[first]! - 1;
  };
  return Object.fromEntries(authors.map((author) => [author, numberOf(author, lines[author])]));
}

export class Receipts {
  /** By person. */
  readonly #byPerson: Map<PeerId, ReceiptNumbers>;
  /** For the message that was asked for last. Those around it have the same. */
  #last: readonly PeerId[] = [];

  constructor(saved: unknown) {
    this.#byPerson = new Map(Object.entries(isRecord(saved) ? saved : {}) as [PeerId, ReceiptNumbers][]);
  }

  /** For the disk. */
  get all(): Readonly<Record<PeerId, ReceiptNumbers>> {
    return Object.fromEntries(this.#byPerson);
  }

  /** @returns what this person did not have before: of each author, after the first number up to the last */
  add(person: PeerId, numbers: ReceiptNumbers): readonly (readonly [author: PeerId, after: number, upTo: number])[] {
    const before = this.#byPerson.get(person) ?? {};
    const advances = (Object.entries(numbers) as [PeerId, number][])
      .map(([author, upTo]) => [author, before[author] ?? 0, upTo] as const)
      .filter(([, after, upTo]) => upTo > after);
    if (advances.length > 0)
      this.#byPerson.set(person, {
        ...before,
        ...Object.fromEntries(advances.map(([author, , upTo]) => [author, upTo])),
      });
    return advances;
  }

  /** The people who have that message of ours. */
  of(author: PeerId, number: number): readonly PeerId[] {
    const people: PeerId[] = [];
    for (const [person, numbers] of this.#byPerson) if ((numbers[author] ?? 0) >= number) people.push(person);
    if (people.length !== this.#last.length || people.some((person, i) => person !== this.#last[i]))
      this.#last = people;
    return this.#last;
  }
}
