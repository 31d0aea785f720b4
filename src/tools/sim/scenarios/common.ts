/** The options of all scenarios, and the HyParView overlay that most of them start with. Sans-I/O. */
import { DEFAULT_OVERLAY_CONFIG } from '../../../network/hyparview/config.ts';
import { addHonest } from '../honest-node.ts';
import type { NodeIndex } from '../nodes.ts';
import type { FriendGraph, GraphName } from '../gossip/graphs.ts';
import { SimulatedNetwork } from '../simulated-network.ts';

/** Scenarios ignore options that they do not use. */
export interface ScenarioOptions {
  /** Honest nodes at the start, 2 to 1,000,000. */
  readonly nodes: number;
  /** The random seed, 0 to 2^32 - 1. The same seed gives the same run. */
  readonly seed: number;
  /** The number of messages to measure with. */
  readonly messages: number;
  /** `crash`: shares of the nodes that crash at once, one run for each. */
  readonly shares: readonly number[];
  /** `partition`: how long the halves are apart, in minutes. `sybils`: how many minutes to measure. */
  readonly cycles: number;
  /** `eclipse` and `sybils`: attackers for each honest node, 0 to 10. */
  readonly attackers: number;
  /** `eclipse`: how many nodes are attacked. @defaultValue all */
  readonly targets?: number | undefined;
  /** `churn`: share of the nodes that is replaced in each cycle. */
  readonly churn: number;
  /** `absence`: share of the nodes that are offline at any time. `doors`: share of the relays that leave. */
  readonly away: number;
  /** `doors`: share of the nodes that others can dial. */
  readonly dialable: number;
  /** Lowest and highest latency of a link, one way, 1 to 60,000 ms. */
  readonly latencyMs: readonly [number, number];
  /** The largest extra delay of a message, as a share of its link's latency, 0 to 1. */
  readonly jitter: number;
  /** Share of messages that are lost, 0 to 1. */
  readonly loss: number;
  /** `reach`, `pass`, `absence` and `doors`: the friend graph. @defaultValue `small-world`, and `overlay` for `pass` */
  readonly graph?: GraphName | FriendGraph | undefined;
  /**
   * `reach`, `pass`, `absence` and `doors`: friends per node, an even number. An overlay and your own graph ignore it.
   */
  readonly degree: number;
  /** `reach`, `pass` and `absence`: adds the links of an overlay to the graph. */
  readonly overlay: boolean;
  /**
   * `reach`, `pass`, `absence` and `doors`: `hops` in everybody's gossip config, 1 to 15.
   * @defaultValue 5, 10 for `pass`, and 2 for `doors`
   */
  readonly hops?: number | undefined;
  /**
   * `reach`: `farthest` forwards a later copy again if it has more hops left, as hearsay does. `reference` follows the
   * rules of Urbit's library.
   */
  readonly relay: 'farthest' | 'reference';
  /**
   * `pass`: `pass` in everybody's gossip config, where `coin` is `true`, or `reference` for the rules of Urbit's
   * library.
   */
  readonly pass: 'coin' | 'stem' | 'off' | 'reference';
  /** `pass`: share of the nodes that spy. */
  readonly spies: number;
  /** `pass`: share of the nodes that drop every rumor passed to them. */
  readonly blackHoles: number;
  /** `pass`: messages that the spies can link to one unknown author, 1 to 1,000. */
  readonly linked: number;
  /** Called now and then with the progress of the run. */
  readonly progress: (text: string) => void;
}

export interface ScenarioOutcome<Figures> {
  readonly traceHash: string;
  readonly figures: Figures;
}

/** Time between two joins, in ms. Short enough that ten thousand nodes join before the first link becomes an anchor. */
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

export function joinThrough(network: SimulatedNetwork, contact: NodeIndex): NodeIndex {
  const node = addHonest(network);
  network.input(node, { type: 'JoinRequested', contacts: [network.contactOf(contact)] });
  return node;
}

/** A network whose nodes have joined one by one through the first, and then settled for `cycles` cycles. */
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
