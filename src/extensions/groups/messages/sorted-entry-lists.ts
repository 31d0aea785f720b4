/** Binary search and merging for lists of one author's entries, sorted by number. Sans-I/O. */
import { partitionPoint } from '../../../base/util/partition-point.ts';

interface Numbered {
  readonly number: number;
}

/** The index of the first entry from this number on. Takes constant time if no later number is missing. */
export function lowerBound(entries: readonly Numbered[], number: number): number {
  const high = entries.length;
  if (high === 0) return 0;
  const last = entries[high - 1]!.number;
  if (!(last >= number)) return high;
  // Numbers rise by at least 1, which bounds the distance from the end.
  const low = Math.max(0, high - 1 - Math.floor(last - number));
  if (entries[low]!.number >= number) return low;
  return partitionPoint(entries, (entry) => entry.number < number, low, high);
}

export function withNumber<E extends Numbered>(entries: readonly E[], number: number): E | undefined {
  const entry = entries[lowerBound(entries, number)];
  return entry?.number === number ? entry : undefined;
}

export function merged<E extends Numbered>(one: readonly E[], other: readonly E[]): readonly E[] {
  if (other.length === 0) return one;
  return one.length === 0 ? other : one.concat(other).sort((a, b) => a.number - b.number);
}
