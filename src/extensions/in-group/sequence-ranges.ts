/** Interval sets: sets of mostly consecutive integers, stored as sorted, disjoint ranges. Sans-I/O. */

/** A set of integers, as the inclusive bounds of its runs of consecutive integers: from, to, from, to, … */
export type Ranges = readonly number[];

export function has(ranges: Ranges = [], number: number): boolean {
  const at = ranges.findIndex((end) => end >= number);
  return at >= 0 && (at % 2 === 1 || ranges[at] === number);
}

/** @param number must not be in the set yet */
export function adding(ranges: Ranges = [], number: number): Ranges {
  const found = ranges.findIndex((end) => end > number);
  const at = found === -1 ? ranges.length : found;
  const [before, after] = [ranges.slice(0, at), ranges.slice(at)];
  const left = before.at(-1) === number - 1 ? before.slice(0, -1) : [...before, number];
  return [...left, ...(after[0] === number + 1 ? after.slice(1) : [number, ...after])];
}

export function without(ranges: Ranges, number: number): Ranges {
  return pairsOf(ranges).flatMap(([from, to]) => {
    if (number < from || number > to) return [from, to];
    return [...(from < number ? [from, number - 1] : []), ...(number < to ? [number + 1, to] : [])];
  });
}

export function numbersIn(ranges: Ranges): readonly number[] {
  return pairsOf(ranges).flatMap(([from, to]) => Array.from({ length: to - from + 1 }, (_, i) => from + i));
}

function pairsOf(ranges: Ranges): readonly (readonly [number, number])[] {
  return ranges.flatMap((from, i) => (i % 2 === 0 ? [[from, ranges[i + 1]!] as const] : []));
}
