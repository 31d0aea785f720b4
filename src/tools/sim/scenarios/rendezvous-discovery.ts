/**
 * The scenario `strangers`, which simulates peer discovery. The members of each topic know only one rendezvous node at
 * first, and have to find each other through it. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { shouldProbeStranger } from '../../../network/hyparview/contacts/probe-selection.ts';
import {
  INTRODUCE_MS,
  RendezvousIntroducer,
  PROBE_STRANGER_MS,
} from '../../../network/hyparview/contacts/rendezvous-introducer.ts';
import { sample } from '../../../network/hyparview/random-choice.ts';
import type { OverlayInput } from '../../../network/hyparview/messages.ts';
import type { Random } from '../../../base/random.ts';
import type { Actor, NodeIndex, SimulatedNode } from '../overlay-node-types.ts';
import { componentSizes } from '../graph-stats.ts';
import { HonestNode } from '../honest-node.ts';
import type { SimulatedNetwork } from '../simulated-network.ts';
import { newNetwork, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/** The results of the scenario `strangers`. @beta */
export interface StrangersFigures {
  /** Share of the topics whose members are all connected. */
  readonly connectedShare: number;
  /**
   * The median time until a member has a neighbour, once its topic has two members. `mostFoundMs` is the maximum. A
   * member that never gets a neighbour does not count.
   */
  readonly medianFoundMs: number;
  readonly mostFoundMs: number;
  /**
   * The mean number of unknown peers that a node dialled. The rendezvous node introduces peers without revealing their
   * topics, so a node has to dial them to find out.
   */
  readonly triedMean: number;
}

const TOPIC_SIZE = 5;
/** Each node starts at a random time within this period. */
const ARRIVAL_MS = 600_000;
const END_MS: number = 2 * ARRIVAL_MS;
const LOOK_EVERY_MS = 1_000;

/** A member of one topic. It rejects Neighbor requests from members of other topics. */
class Member implements Actor {
  readonly #network: SimulatedNetwork;
  readonly #node: SimulatedNode;
  readonly #inner: HonestNode;
  readonly #isInTopic: (peer: PeerId) => boolean;

  constructor(network: SimulatedNetwork, node: SimulatedNode, random: Random, isInTopic: (peer: PeerId) => boolean) {
    this.#network = network;
    this.#node = node;
    this.#inner = new HonestNode(network, node, random);
    this.#isInTopic = isInTopic;
  }

  get neighbors(): readonly PeerId[] {
    return this.#inner.neighbors;
  }

  input(input: OverlayInput): void {
    const asked = input.type === 'MessageReceived' && input.message.type === 'Neighbor' ? input.message : undefined;
    if (input.type !== 'MessageReceived' || asked === undefined || this.#isInTopic(input.from))
      return this.#inner.input(input);
    const { generation } = asked;
    this.#network.send(this.#node, input.from, { type: 'NeighborReply', generation, accepted: false, offer: null });
  }

  wake(): void {
    this.#inner.wake();
  }
}

export function runStrangers(options: ScenarioOptions): ScenarioOutcome<StrangersFigures> {
  const { nodes, progress } = options;
  const network = newNetwork(options);
  const random = network.random.fork('strangers');
  const topicCount = Math.max(1, Math.floor(nodes / TOPIC_SIZE));
  const order = sample([...Array(nodes).keys()], nodes, random);
  const topicOf = (node: NodeIndex): number => order[node]! % topicCount;
  const introductions = new RendezvousIntroducer();
  let isIntroducing = false;
  let tried = 0;

  const meet = (node: NodeIndex, stranger: PeerId): void => {
    if (!shouldProbeStranger(network.neighborsOf(node).length, random)) return;
    tried += 1;
    network.input(node, { type: 'ProbeRequested', contact: network.contactOf(network.indexOf(stranger)) });
  };
  const introduce = (): void => {
    const next = introductions.next();
    for (const { to, about } of next)
      about.forEach((peer, at) =>
        network.at(network.nowMs + at * PROBE_STRANGER_MS, () => meet(network.indexOf(to), peer)),
      );
    isIntroducing = next.length > 0;
    if (isIntroducing) network.at(network.nowMs + INTRODUCE_MS, introduce);
  };
  const arrive = (): void => {
    const index = network.addActor((node) => {
      const isInTopic = (peer: PeerId): boolean => topicOf(network.indexOf(peer)) === topicOf(node.index);
      return new Member(network, node, random.fork(`member ${node.index}`), isInTopic);
    });
    network.input(index, { type: 'Started', role: 'member', record: undefined });
    introductions.seeks(network.contactOf(index).peer, { isDialable: true, isPal: false });
    if (!isIntroducing) introduce();
  };

  const found = new FoundTimes(network, topicOf);
  for (let node = 0; node < nodes; node += 1) network.at(random.below(ARRIVAL_MS), arrive);
  for (let ms = 0; ms <= END_MS; ms += LOOK_EVERY_MS) {
    network.runUntil(ms);
    found.look();
    if (ms % 60_000 === 0) progress(`minute ${ms / 60_000} of ${END_MS / 60_000}`);
  }
  const isConnected = (topic: number): boolean =>
    componentSizes(network.graph((node) => topicOf(node) === topic).graph).length === 1;
  const connected = [...Array(topicCount).keys()].filter(isConnected).length;
  return {
    traceHash: network.traceHash,
    figures: {
      connectedShare: connected / topicCount,
      medianFoundMs: found.at(0.5),
      mostFoundMs: found.at(1),
      triedMean: tried / nodes,
    },
  };
}

/** Measures how long members wait for their first neighbour. */
class FoundTimes {
  readonly #network: SimulatedNetwork;
  readonly #topicOf: (node: NodeIndex) => number;
  /** For each topic, the time at which its second member started. No member can have a neighbour before then. */
  readonly #sinceMs = new Map<number, number>();
  readonly #members = new Map<number, number>();
  readonly #waiting = new Map<NodeIndex, number>();
  readonly #waitedMs: number[] = [];
  #seen = 0;

  constructor(network: SimulatedNetwork, topicOf: (node: NodeIndex) => number) {
    this.#network = network;
    this.#topicOf = topicOf;
  }

  look(): void {
    const { nowMs, size } = this.#network;
    for (; this.#seen < size; this.#seen += 1) {
      const topic = this.#topicOf(this.#seen);
      const count = (this.#members.get(topic) ?? 0) + 1;
      this.#members.set(topic, count);
      if (count === 2) this.#sinceMs.set(topic, nowMs);
      this.#waiting.set(this.#seen, nowMs);
    }
    for (const [node, cameMs] of this.#waiting) {
      if (this.#network.neighborsOf(node).length === 0) continue;
      this.#waiting.delete(node);
      this.#waitedMs.push(nowMs - Math.max(cameMs, this.#sinceMs.get(this.#topicOf(node)) ?? nowMs));
    }
  }

  at(share: number): number {
    const sorted = [...this.#waitedMs].sort((a, b) => a - b);
    return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Infinity;
  }
}
