/**
 * Builds the topologies and networks of the gossip scenarios, and the friend graphs of {@link simulateApp}. Sans-I/O.
 */
import type { Random } from '../../../base/random.ts';
import { gossipConfig, MAX_HOPS, type GossipConfig, type Whos } from '../../../wrapper/config.ts';
import {
  combined,
  holmeKim,
  randomRegular,
  smallWorld,
  type FriendGraph,
  type GraphName,
} from '../gossip/friend-graph-models.ts';
import { randomLatency } from '../gossip/latency-model.ts';
import { GossipNetwork, type GossipNetworkOptions } from '../gossip/gossip-network.ts';
import { grownNetwork, type ScenarioOptions } from './scenario-setup.ts';

/** The cycles after which the overlay's metrics hardly change. */
const SETTLE_CYCLES = 10;

export interface Topology extends Required<Pick<GossipNetworkOptions, 'targets' | 'neighbors'>> {
  /** The union of pals and overlay neighbours. */
  readonly links: FriendGraph;
  /** The `hear` and `tell` policy that includes all of `links`. */
  readonly whos: Whos;
}

export function topologyOf(options: ScenarioOptions, graph: GraphName | FriendGraph, random: Random): Topology {
  const nobody: FriendGraph = Array.from({ length: options.nodes }, () => []);
  const targets = graph === 'overlay' ? nobody : palsOf(options, graph, random);
  const joins = options.overlay || graph === 'overlay';
  const neighbors = joins ? overlayOf(options) : nobody;
  return { targets, neighbors, links: combined(targets, neighbors), whos: joins ? 'anybody' : 'mutuals' };
}

/** Builds a network whose nodes all have the same gossip config. */
export function gossipNetworkOf(
  topology: Pick<GossipNetworkOptions, 'targets' | 'neighbors'> & Pick<Topology, 'whos'>,
  config: Partial<GossipConfig>,
  random: Random,
  more: Partial<GossipNetworkOptions> = {},
): GossipNetwork {
  const shared = gossipConfig({ hear: topology.whos, tell: topology.whos, ...config }, MAX_HOPS);
  return new GossipNetwork({
    ...topology,
    latency: randomLatency(random.fork('latency')),
    random: random.fork('people'),
    config: () => shared,
    ...more,
  });
}

export function palsOf(
  { nodes, degree }: Pick<ScenarioOptions, 'nodes' | 'degree'>,
  graph: Exclude<GraphName, 'overlay'> | FriendGraph,
  random: Random,
): FriendGraph {
  switch (graph) {
    case 'small-world':
      return smallWorld(nodes, degree, random);
    case 'holme-kim':
      return holmeKim(nodes, degree, random);
    case 'regular':
      return randomRegular(nodes, degree, random);
    default:
      return graph;
  }
}

function overlayOf(options: ScenarioOptions): FriendGraph {
  const network = grownNetwork(options, SETTLE_CYCLES);
  return Array.from({ length: network.size }, (_, node) => network.neighborsOf(node));
}
