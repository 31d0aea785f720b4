/** The options of all scenarios, and the HyParView overlay that most of them start with. Sans-I/O. */
import { DEFAULT_OVERLAY_CONFIG } from '../../../network/hyparview/config.ts';
import type { OverlayRole } from '../../../network/hyparview/messages.ts';
import { addHonest } from '../honest-node.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import type { FriendGraph, GraphName } from '../gossip/friend-graph-models.ts';
import { SimulatedNetwork } from '../simulated-network.ts';

/** The options of all scenarios. Each scenario ignores those that it does not use. @beta */
export interface ScenarioOptions {
  /** The number of nodes at the start, not counting attackers, 2 to 1,000,000. */
  readonly nodes: number;
  /** The random seed, 0 to 2^32 - 1. The same seed gives the same run. */
  readonly seed: number;
  /** The number of test messages from which a scenario computes its figures. */
  readonly messages: number;
  /** For the scenario `crash`: the shares of the nodes that crash at once. The scenario runs once for each share. */
  readonly shares: readonly number[];
  /**
   * For the scenario `partition`: how long the network stays split, in minutes. For the scenario `sybils`: how many
   * minutes to measure.
   */
  readonly cycles: number;
  /** For the scenarios `eclipse` and `sybils`: the number of attackers for each honest node, 0 to 10. */
  readonly attackers: number;
  /**
   * For the scenario `eclipse`: how many nodes are attacked.
   * @defaultValue all
   */
  readonly targets?: number | undefined;
  /**
   * For the scenario `churn`: the share of the nodes that is replaced in each cycle (one HyParView shuffle interval).
   */
  readonly churn: number;
  /**
   * For the scenario `absence`: the share of the nodes that are offline at any time. For the scenario `doors`, which
   * simulates circuit relays: the share of the relays that leave.
   */
  readonly away: number;
  /** For the scenario `doors`, which simulates circuit relays: the share of the nodes that others can dial. */
  readonly dialable: number;
  /** Lowest and highest latency of a link, one way, 1 to 60,000 ms. */
  readonly latencyMs: readonly [number, number];
  /** The largest extra delay of a message, as a share of its link's latency, 0 to 1. */
  readonly jitter: number;
  /** Share of messages that are lost, 0 to 1. */
  readonly loss: number;
  /**
   * For the scenarios `reach`, `pass`, `absence` and `doors`: the friend graph.
   * @defaultValue `small-world`, and `overlay` for `pass`
   */
  readonly graph?: GraphName | FriendGraph | undefined;
  /**
   * For the scenarios `reach`, `pass`, `absence` and `doors`: the number of friends per node, which must be even. It is
   * ignored if `graph` is `overlay` or a graph of your own.
   */
  readonly degree: number;
  /**
   * For the scenarios `reach`, `pass` and `absence`: whether to add the links of a HyParView overlay to the friend
   * graph.
   */
  readonly overlay: boolean;
  /**
   * For the scenarios `reach`, `pass`, `absence` and `doors`: `hops` in everybody's gossip config, 1 to 15.
   * @defaultValue 5, 10 for `pass`, and 2 for `doors`
   */
  readonly hops?: number | undefined;
  /**
   * For the scenario `reach`: the rule for forwarding. With `farthest`, a node forwards a rumor again if a later copy
   * has more hops left, as hearsay does. With `reference`, it forwards only the first copy, as Urbit's `/lib/gossip`
   * does.
   */
  readonly relay: 'farthest' | 'reference';
  /**
   * For the scenario `pass`: the kind of proxy passing that all nodes use. With `coin` (`pass: true`), each node tosses
   * a coin to either pass a rumor on or publish it. With `stem`, an author always passes it to a proxy. `off` turns
   * proxy passing off, and `reference` follows the rules of Urbit's `/lib/gossip`.
   */
  readonly pass: 'coin' | 'stem' | 'off' | 'reference';
  /** For the scenario `pass`: the share of the nodes that collude to identify the authors of rumors. */
  readonly spies: number;
  /** For the scenario `pass`: the share of the nodes that drop every rumor that they get as a proxy. */
  readonly blackHoles: number;
  /**
   * For the scenario `pass`: how many messages the colluding nodes (spies) know to have the same author, whom they then
   * try to identify. It is 1 to 1,000.
   */
  readonly linked: number;
  /** Called now and then with the progress of the run. */
  readonly progress: (text: string) => void;
}

export interface ScenarioOutcome<Figures> {
  readonly traceHash: string;
  readonly figures: Figures;
}

/** Time between two joins, in ms: ten thousand nodes join before any link is an anchor (test/rules.md#anchors). */
const JOIN_GAP_MS = 10;

export function newNetwork({ seed, latencyMs, jitter, loss }: ScenarioOptions): SimulatedNetwork {
  return new SimulatedNetwork({
    seed,
    config: DEFAULT_OVERLAY_CONFIG,
    latencyMs,
    jitterShare: jitter,
    lossShare: loss,
  });
}

/** The length of a cycle in the sense of the HyParView paper: one shuffle interval. */
export function cycleMs(network: SimulatedNetwork): number {
  return network.options.config.shuffleIntervalMs;
}

export function joinThrough(network: SimulatedNetwork, contact: NodeIndex, role: OverlayRole = 'member'): NodeIndex {
  const node = addHonest(network, role);
  network.input(node, { type: 'JoinRequested', contacts: [network.contactOf(contact)] });
  return node;
}

/** A network whose nodes have joined one by one through node 0, and then run for `cycles` shuffle intervals. */
export function grownNetwork(options: ScenarioOptions, cycles: number): SimulatedNetwork {
  const { nodes, progress } = options;
  const network = newNetwork(options);
  addHonest(network);
  for (let node = 1; node < nodes; node += 1) {
    network.runUntil(node * JOIN_GAP_MS);
    joinThrough(network, 0);
    if (node % 1_000 === 0) progress(`${node} of ${nodes} joined`);
  }
  runCycles(network, cycles, progress);
  return network;
}

export function runCycles(network: SimulatedNetwork, cycles: number, progress: (text: string) => void): void {
  for (let cycle = 1; cycle <= cycles; cycle += 1) {
    network.runUntil(network.nowMs + cycleMs(network));
    progress(`cycle ${cycle} of ${cycles}`);
  }
}
