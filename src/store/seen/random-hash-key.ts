/** Draws the secret key of the hash function in id-ring-buffer.ts, which is sans-I/O and so has no random source. */
import type { IdHashKey } from './id-ring-buffer.ts';

export function randomHashKey(): IdHashKey {
  const [a = 0, b = 0] = crypto.getRandomValues(new Uint32Array(2));
  return [a | 1, b | 1];
}
