/**
 * Tracks delivery receipts for this user's messages. For each person in the group and each of this user's devices, it
 * records the sequence number up to which that person has received that device's messages. Sans-I/O.
 */
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { isRecord } from '../sync/summaries.ts';

/** The content of a receipt: for each author, the sequence number up to which a member has that author's messages. */
export type ReceiptNumbers = Readonly<Record<PeerId, number>>;

/** The most devices in a group with receipts (our choice). In a larger group, receipts would multiply the traffic. */
export const MAX_RECEIPT_DEVICES = 16;

/** Whether the members of a group send no receipts because of its size. The spare keys of backups count as devices. */
export function isTooLargeForReceipts({ members }: Pick<MembershipLog, 'members'>): boolean {
  return [...members.values()].filter(({ isIn }) => isIn).length > MAX_RECEIPT_DEVICES;
}

/** Parses a member's receipt. Malformed fields are skipped. */
export function numbersOf(data: unknown): ReceiptNumbers {
  const entries = isRecord(data) ? Object.entries(data) : [];
  return Object.fromEntries(
    entries.filter(([author, number]) => isPeerId(author) && Number.isSafeInteger(number)),
  ) as ReceiptNumbers;
}

/**
 * Derives a receipt from a version vector: for each author, the last number before the first gap that matters.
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
  readonly #byPerson: Map<PeerId, ReceiptNumbers>;
  /** The last result of {@link of}. Adjacent messages usually have the same, and share the array. */
  #last: readonly PeerId[] = [];

  constructor(saved: unknown) {
    this.#byPerson = new Map(Object.entries(isRecord(saved) ? saved : {}) as [PeerId, ReceiptNumbers][]);
  }

  /** All receipts by person, as plain data to save. */
  get all(): Readonly<Record<PeerId, ReceiptNumbers>> {
    return Object.fromEntries(this.#byPerson);
  }

  /** Merges a person's receipt. @returns for each author whose number rose, the previous and the new number */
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

  /** The people who have this message. */
  of(author: PeerId, number: number): readonly PeerId[] {
    const people: PeerId[] = [];
    for (const [person, numbers] of this.#byPerson) if ((numbers[author] ?? 0) >= number) people.push(person);
    if (people.length !== this.#last.length || people.some((person, i) => person !== this.#last[i]))
      this.#last = people;
    return this.#last;
  }
}
