/** A version vector with gaps, which summarises a message log (docs/protocol/anti-entropy.md). Sans-I/O. */
import { isPeerId, type PeerId } from '../../../base/ids.ts';

/** A range of sequence numbers, with both ends included. */
export type Range = readonly [from: number, to: number];

/**
 * One author's line of a version vector: a member has all messages up to `high`, except for the gaps. Those up to
 * `floor` are pruned.
 */
export interface Line {
  readonly floor: number;
  readonly high: number;
  /** The ranges of the author's sequence numbers whose messages are missing, in ascending order. */
  readonly gaps: readonly Range[];
}

/** A log's summary as plain data. For each author: floor, high, and then the first and last number of each gap. */
export type VersionVector = Readonly<Record<string, readonly number[]>>;

/** The most gaps of one author (our choice). Past it, the floor rises above the oldest gap. */
export const MAX_GAPS = 64;
export const NOTHING: Line = { floor: 0, high: 0, gaps: [] };

/** Encodes a line with its first `count` gaps. The encoded line ends before the next gap. */
export function summaryOf({ floor, high }: Line, gaps: readonly Range[], count: number): readonly number[] {
  return [floor, (gaps[count]?.[0] ?? high + 1) - 1, ...gaps.slice(0, count).flat()];
}

/** Sorts ranges, and merges those that touch or overlap. */
export function joined(ranges: readonly Range[]): readonly Range[] {
  const all: [number, number][] = [];
  for (const [from, to] of ranges.toSorted(([a], [b]) => a - b)) {
    const last = all.at(-1);
    if (last !== undefined && last[1] >= from - 1) last[1] = Math.max(last[1], to);
    else all.push([from, to]);
  }
  return all;
}

/** Parses the version vector of a peer. An author whose element is malformed is skipped. */
export function linesOf(summary: unknown): ReadonlyMap<PeerId, Line> {
  const lines = new Map<PeerId, Line>();
  if (typeof summary !== 'object' || summary === null) return lines;
  for (const [author, numbers] of Object.entries(summary)) {
    if (!isPeerId(author) || !isLine(numbers)) continue;
    const [floor = 0, high = 0, ...ends] = numbers;
    const gaps: Range[] = [];
    for (let i = 0; i < ends.length; i += 2) gaps.push([ends[i]!, ends[i + 1]!]);
    lines.set(author, { floor, high, gaps });
  }
  return lines;
}

function isLine(numbers: unknown): numbers is readonly number[] {
  return (
    Array.isArray(numbers) &&
    numbers.length >= 2 &&
    numbers.length % 2 === 0 &&
    numbers.length <= 2 + 2 * MAX_GAPS &&
    numbers.every((number) => Number.isSafeInteger(number) && number >= 0)
  );
}
