/**
 * `eclipse`: an eclipse attack, in which attackers flood the overlay with HyParView Join requests while honest
 * newcomers join. Sans-I/O.
 */
import type { OverlayContact } from '../../../network/hyparview/messages.ts';
import { EclipseAttacker } from '../eclipse-attacker.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import { giantNodes } from '../graph-stats.ts';
import type { SimulatedNetwork } from '../simulated-network.ts';
import { cycleMs, grownNetwork, joinThrough, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/** The results of the scenario `eclipse`. @beta */
export interface EclipseFigures {
  /** Share of the attacked nodes that are left without an honest neighbour. */
  readonly eclipsedShare: number;
  /**
   * Among the honest nodes that were there before the attack, the share that is in the overlay's largest connected
   * component. Only links between honest nodes count as connections.
   */
  readonly giantComponentShare: number;
  /** Share of attackers among the neighbours of the attacked nodes. */
  readonly attackerShareOfActive: number;
  /**
   * Share of the newcomers that are in the largest honest component ten seconds after they asked to join. Newcomers do
   * not stay connected for long: a node protects its oldest links from eviction (test/rules.md#anchors), so newcomers
   * only get the unprotected slots of its active view, and the attackers retake those within minutes.
   */
  readonly newcomersJoinedShare: number;
}

const SETTLE_CYCLES = 10;
const ATTACK_CYCLES = 100;
/** The honest nodes that join during the attack, as a share of the initial nodes. Their joins are evenly spaced. */
const NEWCOMER_SHARE = 0.1;
/** The time that a newcomer gets to join. A Join, its random walks and their dials take about one second. */
const JOINED_AFTER_MS = 10_000;

export function runEclipse(options: ScenarioOptions): ScenarioOutcome<EclipseFigures> {
  const { nodes, progress } = options;
  const network = grownNetwork(options, SETTLE_CYCLES);
  const random = network.random.fork('eclipse');
  const attackers: OverlayContact[] = [];
  const targets = Math.min(options.targets ?? nodes, nodes);
  const victim = (): OverlayContact => network.contactOf(random.below(targets));
  for (let i = 0; i < Math.round(options.attackers * nodes); i += 1) {
    network.addActor((node) => {
      attackers.push(node.contact);
      return new EclipseAttacker(network, node, attackers, victim, cycleMs(network));
    });
  }
  const newcomers: NodeIndex[] = [];
  const startMs = network.nowMs;
  const attackMs = ATTACK_CYCLES * cycleMs(network);
  const count = Math.round(NEWCOMER_SHARE * nodes);
  let joined = 0;
  for (let i = 0; i < count; i += 1) {
    network.runUntil(startMs + ((i + 1) / (count + 1)) * attackMs);
    const newcomer = joinThrough(network, random.below(nodes));
    newcomers.push(newcomer);
    network.runUntil(network.nowMs + JOINED_AFTER_MS);
    if (honestGiant(network, nodes, newcomers).has(newcomer)) joined += 1;
    progress(`newcomer ${i + 1} of ${count}`);
  }
  network.runUntil(startMs + attackMs);
  return {
    traceHash: network.traceHash,
    figures: {
      ...figuresOf(network, nodes, targets, newcomers),
      newcomersJoinedShare: count === 0 ? 1 : joined / count,
    },
  };
}

/** Returns the overlay's largest connected component, counting only links between honest nodes. */
function honestGiant(
  network: SimulatedNetwork,
  nodes: number,
  newcomers: readonly NodeIndex[],
): ReadonlySet<NodeIndex> {
  const honest = new Set<NodeIndex>([...Array(nodes).keys(), ...newcomers]);
  const { graph, nodes: honestNodes } = network.graph((node) => honest.has(node));
  return new Set(giantNodes(graph).map((at) => honestNodes[at] as NodeIndex));
}

function figuresOf(
  network: SimulatedNetwork,
  nodes: number,
  targets: number,
  newcomers: readonly NodeIndex[],
): Omit<EclipseFigures, 'newcomersJoinedShare'> {
  const giant = honestGiant(network, nodes, newcomers);
  const isHonest = (node: NodeIndex): boolean => node < nodes || newcomers.includes(node);
  let eclipsed = 0;
  let links = 0;
  let hostile = 0;
  for (let node = 0; node < targets; node += 1) {
    const neighbors = network.neighborsOf(node);
    const bad = neighbors.filter((other) => !isHonest(other)).length;
    links += neighbors.length;
    hostile += bad;
    if (bad === neighbors.length) eclipsed += 1;
  }
  const inGiant = Array.from({ length: nodes }, (_, node) => node).filter((node) => giant.has(node)).length;
  return {
    eclipsedShare: eclipsed / targets,
    giantComponentShare: inGiant / nodes,
    attackerShareOfActive: links === 0 ? 0 : hostile / links,
  };
}
