/** A latency model for the links between people: log-normal, and fixed for each pair. Sans-I/O. */
import { mix32, type Random } from '../../../base/random.ts';
import type { NodeIndex } from '../overlay-node-types.ts';

/** The one-way latency between two nodes, in ms. It is symmetric. */
export type Latency = (a: NodeIndex, b: NodeIndex) => number;

/** The parameters of the log-normal distribution, as between home connections (our choice). */
const MEDIAN_MS = 40;
const SIGMA = 0.6;

export function randomLatency(random: Random): Latency {
  const seed = random.below(2 ** 32);
  return (a, b) => {
    const pair = mix32(seed ^ mix32(Math.imul(Math.min(a, b) + 1, 0x9e3779b1) + Math.max(a, b)));
    // The Box-Muller transform. Adding 1 avoids the logarithm of 0.
    const radius = Math.sqrt(-2 * Math.log((pair + 1) / 2 ** 32));
    const normal = radius * Math.cos((2 * Math.PI * mix32(pair ^ 0x85ebca6b)) / 2 ** 32);
    return MEDIAN_MS * Math.exp(SIGMA * normal);
  };
}
