/** Draws the secret key of the hash function in id-ring.ts, which is sans-I/O and so has no random source. */
import type { IdHashKey } from './id-ring.ts';

export function randomHashKey(): IdHashKey {
  const [a = 0, b = 0] = crypto.getRandomValues(new Uint32Array(2));
  return [a | 1, b | 1];
}
