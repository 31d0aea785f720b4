/** `flood`, which the overlay's figures come from, against the package's own gossip cores on the same links. */
import { expect, test } from '@jest/globals';
import { DEFAULT_OVERLAY_CONFIG } from '../../../src/network/hyparview/config.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { flood, graphOf } from '../../../src/tools/sim/graph-stats.ts';
import { GossipNetwork } from '../../../src/tools/sim/gossip/gossip-network.ts';
import { addHonest } from '../../../src/tools/sim/honest-node.ts';
import { SimulatedNetwork } from '../../../src/tools/sim/simulated-network.ts';
import { gossipConfig } from '../../../src/wrapper/config.ts';

const NODES = 200;
const LATENCY_MS = 50;

test('a flood reaches as many nodes as the gossip cores do over equally slow links, in as many hops and with no fewer copies', () => {
  const network = new SimulatedNetwork({
    seed: 7,
    config: DEFAULT_OVERLAY_CONFIG,
    latencyMs: [20, 100],
    jitterShare: 0,
    lossShare: 0,
  });
  for (let node = 0; node < NODES; node += 1) {
    network.runUntil(node * 10);
    addHonest(network);
    if (node > 0) network.input(node, { type: 'JoinRequested', contacts: [network.contactOf(0)] });
  }
  network.runUntil(300_000);
  const views = Array.from({ length: NODES }, (_, node) => network.neighborsOf(node));
  // Leaves out links that only one end counts, because it is just closing them.
  const targets = views.map((view, node) => view.filter((other) => views[other]?.includes(node)));
  const world = new GossipNetwork({
    targets,
    latency: () => LATENCY_MS,
    random: seededRandom(1),
    config: () => gossipConfig({ hops: 15 }, 15),
  });
  for (const source of [0, 50, 199]) {
    const rumor = world.publish(source);
    world.runFor(60_000);
    const lastMs = Math.max(...targets.map((_, node) => rumor.delayMs(node)));
    const { nodes, hops, copies } = flood(graphOf(targets), source);
    expect([rumor.receivedBy + 1, lastMs / LATENCY_MS]).toEqual([nodes.length, Math.max(...hops)]);
    // A node that gets a rumor from two peers in one turn sends it to neither.
    expect(rumor.payloads + rumor.headers).toBeLessThanOrEqual(copies);
  }
});
