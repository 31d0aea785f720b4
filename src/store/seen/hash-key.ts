/** Draws random hash keys for id-ring.ts, which has no randomness of its own. */
import type { IdHashKey } from './id-ring.ts';

export function randomHashKey(): IdHashKey {
  const [a = 0, b = 0] = crypto.getRandomValues(new Uint32Array(2));
  return [a | 1, b | 1];
}
