/**
 * `sybils`: attackers join and behave honestly, then all stop forwarding at once. The evaluation of gossipsub 1.1 calls
 * this the covert flash attack. Sans-I/O.
 */
import { FreeRiderDetector } from '../../../runtime/exchange/free-rider-detector.ts';
import type { Random } from '../../../base/random.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import { MinHeap } from '../min-heap.ts';
import { OverlayLatencyModel } from '../overlay-latency-model.ts';
import type { SimulatedNetwork } from '../simulated-network.ts';
import { grownNetwork, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/** The results of the scenario `sybils`. @beta */
export interface SybilsFigures {
  /** Share of the honest nodes that a message reaches in the first minute after the attackers stop forwarding. */
  readonly reachFirst: number;
  /** Share of the honest nodes that a message reaches in the last minute of the run. */
  readonly reachLast: number;
  /**
   * Minutes from when the attackers stop forwarding until messages again reach 99 % of the honest nodes; `null`: never.
   */
  readonly minutesToHeal: number | null;
  /** Share of attackers among the neighbours of honest nodes, at the end. */
  readonly attackerShareOfActive: number;
}

const SETTLE_CYCLES = 5;
const MINUTE_MS = 60_000;
const HEALED = 0.99;
/** Messages per simulated minute, each from a random honest node. */
const MESSAGES_A_MINUTE = 64;

export function runSybils(options: ScenarioOptions): ScenarioOutcome<SybilsFigures> {
  const { cycles, progress } = options;
  const nodes = Math.round(options.nodes * (1 + options.attackers));
  const network = grownNetwork({ ...options, nodes }, SETTLE_CYCLES);
  const random = network.random.fork('sybils');
  const isHonest = pickHonest(nodes, options.nodes, random);
  const floods = new Floods(network, isHonest, new OverlayLatencyModel(network.options, random.fork('latency')));
  const reaches: number[] = [];
  for (let minute = 1; minute <= cycles; minute += 1) {
    reaches.push(floods.run(random) / options.nodes);
    floods.replaceSilent();
    network.runUntil(network.nowMs + MINUTE_MS);
    progress(`minute ${minute} of ${cycles}: ${reaches.at(-1)!.toFixed(3)}`);
  }
  const healed = reaches.findIndex((reach) => reach >= HEALED);
  const links = floods.honest.flatMap((node) => network.neighborsOf(node));
  return {
    traceHash: network.traceHash,
    figures: {
      reachFirst: reaches[0]!,
      reachLast: reaches.at(-1)!,
      minutesToHeal: healed < 0 ? null : healed,
      attackerShareOfActive: links.filter((node) => !isHonest[node]).length / links.length,
    },
  };
}

function pickHonest(nodes: number, count: number, random: Random): readonly boolean[] {
  const isHonest = Array.from({ length: nodes }, (_, node) => node < count);
  for (let at = nodes - 1; at > 0; at -= 1) {
    const other = random.below(at + 1);
    [isHonest[at], isHonest[other]] = [isHonest[other]!, isHonest[at]!];
  }
  return isHonest;
}

interface ReceiveStats {
  readonly silence: FreeRiderDetector<NodeIndex>;
  /** The number of distinct messages that this simulated node has received from other nodes. */
  heard: number;
  /** The number of copies received from each neighbour, including duplicates. */
  readonly brought: Map<NodeIndex, number>;
}

/** Floods messages among honest nodes, with a latency for each link, and counts the copies from each neighbour. */
export class Floods {
  readonly honest: readonly NodeIndex[];
  readonly #network: SimulatedNetwork;
  readonly #latencies: OverlayLatencyModel;
  readonly #stats: ReadonlyMap<NodeIndex, ReceiveStats>;

  constructor(network: SimulatedNetwork, isHonest: readonly boolean[], latencies: OverlayLatencyModel) {
    this.#network = network;
    this.#latencies = latencies;
    this.honest = isHonest.flatMap((yes, node) => (yes ? node : []));
    this.#stats = new Map(
      this.honest.map((node) => [node, { silence: new FreeRiderDetector(), heard: 0, brought: new Map() }]),
    );
  }

  /** @returns how many honest nodes a message reaches, on average */
  run(random: Random): number {
    const around = new Map(this.honest.map((node) => [node, this.#network.allNeighborsOf(node)]));
    const reached = Array.from({ length: MESSAGES_A_MINUTE }, () =>
      this.#flood(this.honest[random.below(this.honest.length)]!, around),
    );
    return reached.reduce((sum, each) => sum + each, 0) / MESSAGES_A_MINUTE;
  }

  /** Lets each honest node drop the neighbours that its `FreeRiderDetector` reports for not forwarding messages. */
  replaceSilent(): void {
    for (const [node, { silence, heard, brought }] of this.#stats) {
      const silent = silence.find(this.#network.nowMs, heard, () =>
        this.#network
          .allNeighborsOf(node)
          .map((neighbour) => ({ neighbour, brought: brought.get(neighbour) ?? 0, isPal: false })),
      );
      const peers = silent.map((each) => this.#network.contactOf(each).peer);
      if (peers.length > 0) this.#network.input(node, { type: 'SilenceNoticed', peers });
    }
  }

  #flood(author: NodeIndex, around: ReadonlyMap<NodeIndex, readonly NodeIndex[]>): number {
    const heardMs = new Map<NodeIndex, number>();
    const heap = new MinHeap<NodeIndex>();
    heap.push(0, author);
    while (heap.nextMs !== Infinity) {
      const nowMs = heap.nextMs;
      const node = heap.pop()!;
      if (heardMs.has(node)) continue;
      heardMs.set(node, nowMs);
      if (node !== author) this.#stats.get(node)!.heard += 1;
      for (const other of around.get(node)!) {
        const stats = this.#stats.get(other);
        const latencyMs = this.#latencies.ofLink(node, other);
        // A node does not forward a message to a neighbour whose own copy has already arrived.
        if (stats === undefined || (heardMs.get(other) ?? Infinity) + latencyMs <= nowMs) continue;
        if (other !== author) stats.brought.set(node, (stats.brought.get(node) ?? 0) + 1);
        heap.push(nowMs + latencyMs, other);
      }
    }
    return heardMs.size;
  }
}
