/** `join-storm`: all nodes join the overlay through one contact within a millisecond. Sans-I/O. */
import { asymmetricArcs, componentSizes } from '../graph-stats.ts';
import { addHonest } from '../honest-node.ts';
import { joinThrough, newNetwork, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/** The figures of `join-storm`: the overlay one minute after the joins. @beta */
export interface JoinStormFigures {
  /** The number of connected components, a minute after the storm. */
  readonly components: number;
  /** Links that are in the active view of only one end, a minute after the storm. */
  readonly asymmetricLinks: number;
}

const STORM_MS = 1;
const LOOK_AFTER_MS = 60_000;

export function runJoinStorm(options: ScenarioOptions): ScenarioOutcome<JoinStormFigures> {
  const { nodes, progress } = options;
  const network = newNetwork(options);
  addHonest(network);
  for (let node = 1; node < nodes; node += 1) {
    network.runUntil((node / nodes) * STORM_MS);
    joinThrough(network, 0);
  }
  for (let ms = 1_000; ms <= LOOK_AFTER_MS; ms += 1_000) {
    network.runUntil(ms);
    progress(`${ms / 1_000} s`);
  }
  const { graph } = network.graph();
  return {
    traceHash: network.traceHash,
    figures: { components: componentSizes(graph).length, asymmetricLinks: asymmetricArcs(graph) },
  };
}
