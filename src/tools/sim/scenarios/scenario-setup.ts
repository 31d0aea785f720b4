/** The options of all scenarios, and the HyParView overlay that most of them start with. Sans-I/O. */
import { DEFAULT_OVERLAY_CONFIG } from '../../../network/hyparview/config.ts';
import type { OverlayRole } from '../../../network/hyparview/messages.ts';
import { addHonest } from '../honest-node.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import type { FriendGraph, GraphName } from '../gossip/friend-graph-models.ts';
import { SimulatedNetwork } from '../simulated-network.ts';

/** The options of all scenarios. Each scenario ignores those that it does not use. @beta */
export interface ScenarioOptions {
  /** all but `keepers` and `removal`: Honest nodes at the start, 2 to 1,000,000. @defaultValue `1000` */
  readonly nodes: number;
  /** any: The random seed, 0 to 2^32 - 1. The same seed gives the same run. @defaultValue `1` */
  readonly seed: number;
  /**
   * all but `join-storm`, `partition`, `eclipse` and `sybils`: Messages to measure with, 1 to 1,000,000. `pass` rounds
   * up so that every honest node writes equally many, and `keepers` and `removal` round up to whole groups.
   * @defaultValue `100`
   */
  readonly messages: number;
  /**
   * `crash`: The shares of nodes that crash at once, one run for each. Two nodes must survive.
   * @defaultValue `[0.1, 0.5, 0.8, 0.9, 0.95]`
   */
  readonly shares: readonly number[];
  /**
   * `partition`, `sybils`: The minutes for which the halves are apart, or for which to observe, 1 to 100,000.
   * @defaultValue `100`
   */
  readonly cycles: number;
  /** `eclipse`, `sybils`: Attackers for each honest node, 0 to 10. @defaultValue `0.2` */
  readonly attackers: number;
  /** `eclipse`: The number of nodes that they attack. @defaultValue all */
  readonly targets?: number | undefined;
  /**
   * `churn`: The share of nodes that is replaced each minute, rounded to whole nodes. A minute is one shuffle interval
   * of HyParView.
   * @defaultValue `0.005`
   */
  readonly churn: number;
  /**
   * `absence`, `doors`: The share of nodes that are offline at any time, or of relays that leave.
   * @defaultValue `0.2`
   */
  readonly away: number;
  /** `doors`: The share of nodes that others can dial. @defaultValue `0.2` */
  readonly dialable: number;
  /** overlay scenarios: The lowest and the highest one-way latency of a link, 1 to 60,000. @defaultValue `[20, 100]` */
  readonly latencyMs: readonly [number, number];
  /** overlay scenarios: The largest extra delay of a message, as a share of its link's latency. @defaultValue `0` */
  readonly jitter: number;
  /** overlay scenarios: The share of messages that are lost. @defaultValue `0` */
  readonly loss: number;
  /**
   * `reach`, `pass`, `absence`, `doors`: A `GraphName`, or a `FriendGraph`, which replaces `nodes`.
   * @defaultValue `'small-world'`, for `pass` `'overlay'`
   */
  readonly graph?: GraphName | FriendGraph | undefined;
  /**
   * `reach`, `pass`, `absence`, `doors`: Friends of a node on average: an even number, from 2 and below `nodes`. The
   * graph `'overlay'` and your own graph ignore it.
   * @defaultValue `12`
   */
  readonly degree: number;
  /** `reach`, `pass`, `absence`: Adds the links of an overlay to the graph. @defaultValue `false` */
  readonly overlay: boolean;
  /**
   * `reach`, `pass`, `absence`, `doors`: Everybody's hop limit, 1 to 15. `pass` needs 2 or more, unless the option
   * `pass` is `'off'`.
   * @defaultValue 5, for `pass` 10, for `doors` 2
   */
  readonly hops?: number | undefined;
  /**
   * `reach`: `'farthest'` also forwards a later copy that has more hops left, as hearsay does. `'reference'` follows
   * Urbit's library, which forwards only the first copy.
   * @defaultValue `'farthest'`
   */
  readonly relay: 'farthest' | 'reference';
  /**
   * `pass`: Everybody's `pass`: `'stem'`, `'coin'` for `true`, `'off'` for `false`, or `'reference'` for the rules of
   * Urbit's library. With `'coin'`, each node tosses a coin to either pass a rumor on or publish it. With `'stem'`, an
   * author always passes it to a proxy.
   * @defaultValue `'stem'`
   */
  readonly pass: 'coin' | 'stem' | 'off' | 'reference';
  /** `pass`: The share of nodes that spy: they collude to identify the authors of rumors. @defaultValue `0.1` */
  readonly spies: number;
  /** `pass`: The share of nodes that drop every rumor passed to them. @defaultValue `0.2` */
  readonly blackHoles: number;
  /** `pass`: Messages that the spies can link to one unknown author, 1 to 1,000. @defaultValue `10` */
  readonly linked: number;
  /** any: Called now and then with the progress of the run. @defaultValue does nothing */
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
