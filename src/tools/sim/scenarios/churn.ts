/**
 * `churn`: in every cycle (one HyParView shuffle interval) some nodes leave the overlay, half of them by crashing, and
 * as many join. Sans-I/O.
 */
import { sample } from '../../../network/hyparview/random-choice.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import { componentSizes, flood, fullDegreeShare, giantShare } from '../graph-stats.ts';
import { cycleMs, grownNetwork, joinThrough, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/**
 * The results of the scenario `churn`, in which nodes keep leaving and joining. All but `reliabilityMean` describe the
 * overlay at the end.
 * @beta
 */
export interface ChurnFigures {
  /** The number of connected components at the end. `giantComponentShare` is the share of nodes in the largest. */
  readonly components: number;
  readonly giantComponentShare: number;
  /** At the end: the share of nodes with a full active view. */
  readonly fullDegreeShare: number;
  /** Mean share of the live nodes that a message reaches. */
  readonly reliabilityMean: number;
}

const SETTLE_CYCLES = 10;
/** The length of the run, as in the Plumtree paper: 100 cycles, each of which replaces 50 of 10,000 nodes. */
const CHURN_CYCLES = 100;

export function runChurn(options: ScenarioOptions): ScenarioOutcome<ChurnFigures> {
  const network = grownNetwork(options, SETTLE_CYCLES);
  const random = network.random.fork('churn');
  const startMs = network.nowMs;
  const perCycle = Math.round(options.churn * options.nodes);
  const moves = perCycle * CHURN_CYCLES;
  let living: NodeIndex[] = Array.from({ length: network.size }, (_, node) => node);
  let reliability = 0;
  for (let i = 0; i < options.messages; i += 1) {
    // Joins, departures and messages are all spread evenly over the run.
    for (
      let move = Math.floor((i * moves) / options.messages);
      move < Math.floor(((i + 1) * moves) / options.messages);
      move += 1
    ) {
      network.runUntil(startMs + (move / moves) * CHURN_CYCLES * cycleMs(network));
      const [leaver, contact] = sample(living, 2, random) as [NodeIndex, NodeIndex];
      if (move % 2 === 0) network.crash(leaver);
      else network.leave(leaver);
      living = living.filter((node) => node !== leaver);
      living.push(joinThrough(network, contact));
    }
    network.runUntil(startMs + ((i + 1) / options.messages) * CHURN_CYCLES * cycleMs(network));
    const { graph } = network.graph();
    reliability += flood(graph, random.below(graph.size)).nodes.length / graph.size;
    options.progress(`message ${i + 1} of ${options.messages}`);
  }
  const { graph } = network.graph();
  return {
    traceHash: network.traceHash,
    figures: {
      components: componentSizes(graph).length,
      giantComponentShare: giantShare(graph),
      fullDegreeShare: fullDegreeShare(graph, network.options.config.activeViewSize),
      reliabilityMean: reliability / options.messages,
    },
  };
}
