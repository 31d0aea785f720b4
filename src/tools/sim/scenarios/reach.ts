/**
 * `reach`: measures how many of the nodes within `hops` a rumor reaches among friends, and how many copies that takes.
 * Pure.
 */
import { seededRandom } from '../../../base/random.ts';
import { flood, graphOf } from '../graph-stats.ts';
import type { ScenarioOutcome, ScenarioOptions } from './common.ts';
import { topologyOf, gossipNetworkOf } from './gossip-setup.ts';

/** Means over all messages. "Per node" counts the nodes within `hops` only. */
export interface ReachFigures {
  /** Share of the nodes within `hops` that heard it. */
  readonly ballShareReached: number;
  /** Share of all other nodes that heard it. */
  readonly nodesShareReached: number;
  /** Copies sent with their payload. */
  readonly payloadCopiesPerNode: number;
  /**
   * The same for a flood over links that are equally slow. There every first copy takes a shortest path, so no flood
   * needs fewer.
   */
  readonly floodCopiesPerNode: number;
  /** Headers sent without a payload. */
  readonly controlPerNode: number;
}

/** Between two messages, so that they do not meet: 15 hops take less. */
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
