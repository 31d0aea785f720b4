/** `partition`: the network splits in half for a long time, and then heals. Sans-I/O. */
import type { NodeIndex } from '../overlay-node-types.ts';
import { componentSizes } from '../graph-stats.ts';
import type { SimulatedNetwork } from '../simulated-network.ts';
import { grownNetwork, runCycles, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/** The results of the scenario `partition`. @beta */
export interface PartitionFigures {
  /** Whether all nodes are connected five minutes after the partition ends. */
  readonly remerged: boolean;
  /** Time from the end of the partition until all nodes were connected; `null`: never. */
  readonly remergeMs: number | null;
  /** A node's mean number of neighbours in the other half of the network, five minutes after the partition ends. */
  readonly crossLinksPerNode: number;
}

const SETTLE_CYCLES = 10;
const LOOK_FOR_MS = 300_000;
const LOOK_EVERY_MS = 1_000;

export function runPartition(options: ScenarioOptions): ScenarioOutcome<PartitionFigures> {
  const network = grownNetwork(options, SETTLE_CYCLES);
  network.partition(halfOf);
  runCycles(network, options.cycles, (text) => options.progress(`apart: ${text}`));
  network.mend();
  const mendedMs = network.nowMs;
  let remergeMs: number | null = null;
  for (let ms = 0; ms <= LOOK_FOR_MS; ms += LOOK_EVERY_MS) {
    network.runUntil(mendedMs + ms);
    if (remergeMs === null && isWhole(network)) remergeMs = ms;
  }
  const remerged = remergeMs !== null && isWhole(network);
  return {
    traceHash: network.traceHash,
    figures: { remerged, remergeMs, crossLinksPerNode: crossLinksPerNode(network) },
  };
}

function halfOf(node: NodeIndex): number {
  return node % 2;
}

function isWhole(network: SimulatedNetwork): boolean {
  return componentSizes(network.graph().graph).length === 1;
}

function crossLinksPerNode(network: SimulatedNetwork): number {
  let links = 0;
  for (let node = 0; node < network.size; node += 1)
    links += network.neighborsOf(node).filter((other) => halfOf(other) !== halfOf(node)).length;
  return links / network.size;
}
