/**
 * `overlay`: measures the overlay after nodes have joined one by one, as in the HyParView paper's section 5.2 and table
 * 1. Sans-I/O.
 */
import { averageShortestPath, clusteringCoefficient, componentSizes, flood, fullDegreeShare } from '../graph-stats.ts';
import { grownNetwork, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/** The results of the scenario `overlay`. @beta */
export interface OverlayFigures {
  /** The mean distance in hops over all pairs of nodes. Above 10,000 nodes, it is sampled from 1,000 sources. */
  readonly averageShortestPath: number;
  /** The mean share of a node's pairs of neighbours that are neighbours themselves. */
  readonly clusteringCoefficient: number;
  /** Share of nodes with a full active view. */
  readonly fullDegreeShare: number;
  /** The mean hop count at which a flooded message reaches its last node. */
  readonly lastDeliveryHopMean: number;
  /** The mean number of copies of one flooded message that a node receives. */
  readonly copiesPerNode: number;
  /** The number of connected components. */
  readonly components: number;
}

/** The shuffle intervals for which the overlay settles before it is measured, as in the HyParView paper. */
const SETTLE_CYCLES = 50;
const MAX_EXACT_NODES = 10_000;
const SAMPLED_SOURCES = 1_000;

export function runOverlay(options: ScenarioOptions): ScenarioOutcome<OverlayFigures> {
  const network = grownNetwork(options, SETTLE_CYCLES);
  const random = network.random.fork('measure');
  const { graph } = network.graph();
  options.progress('measuring the graph');
  let lastHops = 0;
  let copies = 0;
  for (let i = 0; i < options.messages; i += 1) {
    const result = flood(graph, random.below(graph.size));
    lastHops += result.hops[result.nodes.at(-1)!]!;
    copies += result.copies;
  }
  const sources = graph.size <= MAX_EXACT_NODES ? graph.size : SAMPLED_SOURCES;
  return {
    traceHash: network.traceHash,
    figures: {
      averageShortestPath: averageShortestPath(graph, sources, random),
      clusteringCoefficient: clusteringCoefficient(graph),
      fullDegreeShare: fullDegreeShare(graph, network.options.config.activeViewSize),
      lastDeliveryHopMean: lastHops / options.messages,
      copiesPerNode: copies / options.messages / graph.size,
      components: componentSizes(graph).length,
    },
  };
}
