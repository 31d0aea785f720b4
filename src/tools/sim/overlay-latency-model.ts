/** The latency and jitter model of the overlay simulation. Sans-I/O. */
import { mix32, type Random } from '../../base/random.ts';
import type { NodeIndex } from './overlay-node-types.ts';

// The `Math` functions are bound once, because global look-ups dominate the cost in a test runner's sandbox.
const { max, min } = Math;

export interface LatencyOptions {
  /** The range of one-way latencies. Each link gets a random integer in it, bounds included. */
  readonly latencyMs: readonly [number, number];
  /** The largest extra delay of a message, as a share of its link's latency, 0 to 1. */
  readonly jitterShare: number;
}

export class OverlayLatencyModel {
  readonly #options: LatencyOptions;
  readonly #seed: number;
  readonly #random: Random;

  constructor(options: LatencyOptions, random: Random) {
    this.#options = options;
    this.#seed = random.below(2 ** 32);
    this.#random = random;
  }

  /** The link's base latency in ms, which is symmetric. */
  ofLink(a: NodeIndex, b: NodeIndex): number {
    const [first, last] = this.#options.latencyMs;
    return first + (mix32(this.#seed ^ mix32(min(a, b) * 0x9e3779b1 + max(a, b))) % (last - first + 1));
  }

  /** One message's latency in ms, including jitter. */
  ofMessage(from: NodeIndex, to: NodeIndex): number {
    const { jitterShare } = this.#options;
    const ownMs = this.ofLink(from, to);
    return jitterShare === 0 ? ownMs : ownMs + (ownMs * jitterShare * this.#random.below(1_000)) / 1_000;
  }
}
