/** Uniform choice, sampling and jitter, from a given RNG. Sans-I/O. */
import type { Random } from '../../base/random.ts';

/** One item, all equally likely; `undefined` if there are none. */
export function pick<T>(items: readonly T[], random: Random): T | undefined {
  return items.length === 0 ? undefined : items[random.below(items.length)];
}

/** Up to `count` different items, in random order. */
export function sample<T>(items: readonly T[], count: number, random: Random): T[] {
  const copy = items.slice();
  const size = Math.min(count, copy.length);
  for (let i = 0; i < size; i += 1) {
    const j = i + random.below(copy.length - i);
    [copy[i], copy[j]] = [copy[j] as T, copy[i] as T];
  }
  copy.length = size;
  return copy;
}

/** A random whole number within `percent` of `ms`. */
export function jittered(ms: number, percent: number, random: Random): number {
  const spread = Math.floor((ms * percent) / 100);
  return ms - spread + random.below(2 * spread + 1);
}
