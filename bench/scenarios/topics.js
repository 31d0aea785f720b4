/** Measures the cost of many topics, and checks that leaving them frees everything. */
import { setTimeout as sleep } from 'node:timers/promises';
import { inCluster } from '../lib/cluster.js';

/** @import { Scenario } from '../lib/types.d.mts' */

const TOPICS = 200;
const NODES = 10;
const SECONDS = 10;
/** Enough to close links that are no longer needed, and to finish commits. */
const SETTLE_MS = 4_000;

/** @type {Scenario} */
export const scenario = {
  name: 'topics',
  about:
    'Strangers in one process join all topics through the first node, one after another or all at once, and leave them again. Two nodes need only one connection for all their topics, so there is at most 1 per pair. Memory is that of live objects after garbage collection. "Left over" is the value after leaving minus that before joining, so it is negative if fewer connections remain.',
  systems: ['hearsay'],
  headline: 'liveKibPerTopic',
  columns: [
    { name: 'joinSeconds', title: 's to join', digits: 1 },
    { name: 'joinAtOnceSeconds', title: 'all at once', digits: 1 },
    { name: 'connectionsPerPair', title: 'connections per pair', digits: 2, spread: true },
    { name: 'liveKibPerTopic', title: 'KiB per topic and node', digits: 1, spread: true },
    { name: 'rssKibPerTopic', title: 'RSS', digits: 1, spread: true },
    { name: 'cpuMsPerSecondPerNode', title: 'idle CPU ms/s per node', digits: 3, spread: true },
    { name: 'cpuMsPerSecondPerNodeBefore', title: 'before joining', digits: 3, spread: true },
    { name: 'cpuMsPerSecondPerNodeAfter', title: 'after leaving', digits: 3, spread: true },
    { name: 'leftKibPerTopic', title: 'KiB left over', digits: 2, spread: true },
    { name: 'leftConnections', title: 'connections left over', digits: 0, spread: true },
  ],
  settings: ({ nodes = NODES, topics = TOPICS }) => [{ nodes, topics }],
  measure: async (system, setting, { seconds = SECONDS, profile }) => {
    const { nodes = NODES, topics = TOPICS } = /** @type {Record<string, number>} */ (setting);
    return inCluster({ nodes, processes: 1, profile }, async (cluster) => {
      await cluster.start(system, []);
      const secondsToJoin = async (/** @type {boolean} */ atOnce) => {
        const startedMs = performance.now();
        await cluster.joinTopics({ count: topics, atOnce });
        return (performance.now() - startedMs) / 1000;
      };
      // Joins once before the measurement, so that one-time costs do not count.
      await cluster.joinTopics({ count: 1 });
      await cluster.leaveTopics();
      await sleep(SETTLE_MS);
      const joinAtOnceSeconds = await secondsToJoin(true);
      await cluster.leaveTopics();
      await sleep(SETTLE_MS);
      const before = { ...(await cluster.idle(seconds * 1000)), ...(await cluster.held()) };
      const joinSeconds = await secondsToJoin(false);
      await sleep(SETTLE_MS);
      const joined = { ...(await cluster.idle(seconds * 1000)), ...(await cluster.held()) };
      await cluster.leaveTopics();
      await sleep(SETTLE_MS);
      const after = { ...(await cluster.idle(seconds * 1000)), ...(await cluster.held()) };
      const perTopic = (/** @type {number} */ bytes) => bytes / 1024 / nodes / topics;
      const perNode = (/** @type {number} */ microsPerSecond) => microsPerSecond / 1000 / nodes;
      return {
        joinSeconds,
        joinAtOnceSeconds,
        connectionsPerPair: joined.connections / ((nodes * (nodes - 1)) / 2),
        liveKibPerTopic: perTopic(joined.liveBytes - before.liveBytes),
        rssKibPerTopic: perTopic(joined.rssBytes - before.rssBytes),
        cpuMsPerSecondPerNode: perNode(joined.cpuMicrosPerSecond),
        cpuMsPerSecondPerNodeBefore: perNode(before.cpuMicrosPerSecond),
        cpuMsPerSecondPerNodeAfter: perNode(after.cpuMicrosPerSecond),
        leftKibPerTopic: perTopic(after.liveBytes - before.liveBytes),
        leftConnections: after.connections - before.connections,
      };
    });
  },
};
