/** A longest increasing subsequence, by patience sorting. */
import { partitionPoint } from '../../../base/util/partition-point.ts';

interface Run<T> {
  readonly item: T;
  readonly before: Run<T> | undefined;
}

/** The most items of `olds` that `pairs` has in order already, the last first. The others move. */
export function stayersOf<T>(olds: readonly T[], pairs: readonly (T | undefined)[]): Set<T | undefined> {
  const [places, ends, staying] = [new Map(olds.map((old, at) => [old, at])), [] as Run<T>[], new Set<T>()];
  for (const item of pairs) {
    if (item === undefined) continue;
    const low = partitionPoint(ends, (end) => places.get(end.item)! < places.get(item)!);
    ends[low] = { item, before: ends[low - 1] };
  }
  for (let run = ends.at(-1); run !== undefined; run = run.before) staying.add(run.item);
  return staying;
}
