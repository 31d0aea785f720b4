/**
 * A cryptographically secure `Random`, for decisions that a peer must not predict: which proxy a rumor takes, and when
 * it leaves. `seededRandom` is unsuitable: after a few outputs, a peer could find its seed by trying all 2^32.
 */
import type { Random } from '../random.ts';
import { primitives } from './index.ts';

/** How many 32-bit numbers to draw from the system's CSPRNG at a time. */
const BATCH = 64;
const SIZE = 0x1_0000_0000;

let drawn = new Uint32Array(0);
let used = 0;

/** Draws from the system's CSPRNG. `fork` returns the same stream, because there is no seed to derive from. */
export const secureRandom: Random = {
  below(bound) {
    // Rejection sampling keeps all numbers equally likely; at most one draw in two is rejected.
    const limit = SIZE - (SIZE % bound);
    for (;;) {
      const number = next();
      if (number < limit) return number % bound;
    }
  },
  fork: () => secureRandom,
};

function next(): number {
  if (used === drawn.length) {
    drawn = new Uint32Array(new Uint8Array(primitives().randomBytes(BATCH * 4)).buffer);
    used = 0;
  }
  const number = drawn[used]!;
  // Wipes the used number, so that a memory dump does not reveal past decisions.
  drawn[used] = 0;
  used += 1;
  return number;
}
