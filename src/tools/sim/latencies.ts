/** The latency of each link, and how much longer a message may take. Pure. */
import { mix32 } from '../../base/random.ts';
import type { Random } from '../../base/random.ts';
import type { NodeIndex } from './nodes.ts';

// Taken once: where globals are looked up slowly, as in a test runner's sandbox, the look-up is most of the cost.
const { max, min } = Math;

export interface LatencyOptions {
  /** One way, in ms. Each link gets a random whole number from the first to the last. */
  readonly latencyMs: readonly [number, number];
  /** The most that a message can be late, as a share of its link's latency, 0 to 1. */
  readonly jitterShare: number;
}

export class Latencies {
  readonly #options: LatencyOptions;
  readonly #seed: number;
  readonly #random: Random;

  constructor(options: LatencyOptions, random: Random) {
    this.#options = options;
    this.#seed = random.below(2 ** 32);
    this.#random = random;
  }

  /** In ms. The same both ways. */
  ofLink(a: NodeIndex, b: NodeIndex): number {
    const [first, last] = this.#options.latencyMs;
    return first + (mix32(this.#seed ^ mix32(min(a, b) * 0x9e3779b1 + max(a, b))) % (last - first + 1));
  }

  /** In ms. */
  ofMessage(from: NodeIndex, to: NodeIndex): number {
    const { jitterShare } = this.#options;
    const ownMs = this.ofLink(from, to);
    return jitterShare === 0 ? ownMs : ownMs + (ownMs * jitterShare * this.#random.below(1_000)) / 1_000;
  }
}
