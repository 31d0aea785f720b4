/** Measures the CPU cost of a message that travels alone, so that nothing is batched. */
import { inCluster } from '../lib/cluster.js';
import { regularGraph } from '../lib/graph.js';
import { ALL } from '../lib/systems.js';

/** @import { Scenario } from '../lib/types.d.mts' */

const DEGREE = 4;
const PER_SECOND = 20;
const SECONDS = 5;
/** Single messages at a higher rate, so that the compiler has seen their path. */
const WARM_UP_EVERY_MS = 5;

/** @type {Scenario} */
export const scenario = {
  name: 'low-rate',
  about: `A random graph of degree ${DEGREE} in one process. After a warm-up, its nodes take turns to publish ${PER_SECOND} messages per second in total, so each message travels alone.`,
  systems: ALL,
  headline: 'cpuMicrosecondsPerDelivery',
  columns: [
    { name: 'cpuMicrosecondsPerDelivery', title: 'CPU µs per delivery', digits: 0, spread: true },
    { name: 'deliveredShare', title: 'delivered', digits: 4, least: true },
  ],
  settings: ({ nodes = 12, bytes = 256 }) => [{ nodes, bytes, degree: DEGREE, perSecond: PER_SECOND }],
  measure: async (system, setting, { seed, seconds = SECONDS, profile }) => {
    const { nodes = 0, bytes = 0 } = /** @type {Record<string, number>} */ (setting);
    return inCluster({ nodes, processes: 1, profile }, async (cluster) => {
      await cluster.start(system, regularGraph(nodes, DEGREE, seed));
      await cluster.run({ type: 'pace', everyMs: WARM_UP_EVERY_MS, forMs: seconds * 500, bytes });
      const total = await cluster.run({ type: 'pace', everyMs: 1000 / PER_SECOND, forMs: seconds * 1000, bytes });
      return { cpuMicrosecondsPerDelivery: total.cpuMicros / total.delivered, deliveredShare: total.deliveredShare };
    });
  },
};
