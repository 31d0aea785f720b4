/**
 * `reach`: measures how many of the nodes within `hops` a rumor reaches in a friend graph, and how many copies that
 * takes. Sans-I/O.
 */
import { seededRandom } from '../../../base/random.ts';
import { flood, graphOf } from '../graph-stats.ts';
import type { ScenarioOutcome, ScenarioOptions } from './scenario-setup.ts';
import { topologyOf, gossipNetworkOf } from './gossip-setup.ts';

/**
 * The results of the scenario `reach`, as means over all messages. The figures "per node" count only the nodes within
 * the hop limit of the author.
 * @beta
 */
export interface ReachFigures {
  /** Share of the nodes within `hops` links of the author that received the rumor. */
  readonly ballShareReached: number;
  /** Share of the nodes that received the rumor, out of all nodes except its author. */
  readonly nodesShareReached: number;
  /**
   * The number of full copies of a rumor that were sent, not counting announcements of its id, divided by the number of
   * nodes within the hop limit of its author.
   */
  readonly payloadCopiesPerNode: number;
  /**
   * The baseline for comparison: the copies of a rumor that an ideal flood would send, per node within the author's hop
   * limit. In that flood all links have the same latency, so each node first gets the rumor by a shortest path, and
   * forwards it at most once. No flood needs fewer copies.
   */
  readonly floodCopiesPerNode: number;
  /** Announcements of a rumor, which are sent without its payload, per node within `hops` links of the author. */
  readonly controlPerNode: number;
}

/** The interval between two messages, longer than 15 hops take, so that they do not overlap. */
const APART_MS = 30_000;
const DEFAULT_HOPS = 5;

export function runReach(options: ScenarioOptions): ScenarioOutcome<ReachFigures> {
  const { hops = DEFAULT_HOPS, relay, graph = 'small-world', messages, progress } = options;
  const random = seededRandom(options.seed);
  const topology = topologyOf(options, graph, random.fork('friends'));
  const network = gossipNetworkOf(topology, { hops }, random, { isReference: relay === 'reference' });
  const audiences = graphOf(network.audiences());
  const sources = random.fork('sources');
  let [inBall, reached, ballNodes, payloads, floodCopies, headers] = [0, 0, 0, 0, 0, 0];
  for (let i = 0; i < messages; i += 1) {
    const source = sources.below(network.size);
    const ball = flood(audiences, source, hops);
    const inReach = ball.nodes.subarray(1);
    const rumor = network.publish(source);
    network.runFor(APART_MS);
    inBall += inReach.filter((node) => rumor.isWith(node)).length;
    reached += rumor.receivedBy;
    ballNodes += inReach.length;
    floodCopies += ball.copies;
    payloads += rumor.payloads;
    headers += rumor.headers;
    progress(`message ${i + 1} of ${messages}`);
  }
  const perNode = (count: number): number => (ballNodes === 0 ? 0 : count / ballNodes);
  return {
    traceHash: network.trace.toString(),
    figures: {
      ballShareReached: ballNodes === 0 ? 1 : inBall / ballNodes,
      nodesShareReached: reached / messages / (network.size - 1),
      payloadCopiesPerNode: perNode(payloads),
      floodCopiesPerNode: perNode(floodCopies),
      controlPerNode: perNode(headers),
    },
  };
}
