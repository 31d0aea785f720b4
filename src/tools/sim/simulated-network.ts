/**
 * A network on a virtual clock that drives thousands of overlay cores. It simulates links, crashes, restarts and
 * partitions, and knows nothing of the protocol. Messages arrive in order or not at all. Each end of a link closes
 * separately: the other end notices one latency later. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { OverlayConfig } from '../../network/hyparview/config.ts';
import type { OverlayContact, OverlayInput, OverlayMessage, OverlayTimer } from '../../network/hyparview/messages.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { DiscreteEventQueue } from './discrete-event-queue.ts';
import { graphOf, type Graph } from './graph-stats.ts';
import { OverlayLatencyModel, type LatencyOptions } from './overlay-latency-model.ts';
import { INPUT_CODES, newNode, type Actor, type NodeIndex, type SimulatedNode } from './overlay-node-types.ts';
import { TraceHash } from './trace-hash.ts';

export interface SimulatedNetworkOptions extends LatencyOptions {
  readonly seed: number;
  readonly config: OverlayConfig;
  /** Share of messages that are lost, 0 to 1. Harsher than reality, where links are reliable. */
  readonly lossShare: number;
}

/** How long a dial across a partition takes to fail: `handshakeTimeoutMs` in src/base/limits.ts. */
const DIAL_TIMEOUT_MS = 5_000;
/** The time within which both ends detect a silent link: twice `heartbeatMs` in src/base/limits.ts. */
const SILENCE_MS = 30_000;

export class SimulatedNetwork {
  readonly options: SimulatedNetworkOptions;
  readonly random: Random;
  readonly trace: TraceHash = new TraceHash();
  readonly #nodes: SimulatedNode[] = [];
  readonly #byPeer = new Map<PeerId, SimulatedNode>();
  readonly #queue = new DiscreteEventQueue();
  readonly #latencies: OverlayLatencyModel;
  readonly #lossRandom: Random;
  readonly #cutRandom: Random;
  #isCut = false;

  constructor(options: SimulatedNetworkOptions) {
    this.options = options;
    this.random = seededRandom(options.seed);
    this.#latencies = new OverlayLatencyModel(options, this.random.fork('latency'));
    this.#lossRandom = this.random.fork('loss');
    this.#cutRandom = this.random.fork('cut');
  }

  get nowMs(): number {
    return this.#queue.nowMs;
  }

  /** The number of nodes added so far, including dead ones. */
  get size(): number {
    return this.#nodes.length;
  }

  get traceHash(): string {
    return this.trace.toString();
  }

  addActor(make: (node: SimulatedNode) => Actor): NodeIndex {
    const node = newNode(this.#nodes.length);
    this.#nodes.push(node);
    this.#byPeer.set(node.contact.peer, node);
    node.actor = make(node);
    return node.index;
  }

  contactOf(node: NodeIndex): OverlayContact {
    return this.#node(node).contact;
  }

  indexOf(peer: PeerId): NodeIndex {
    return this.#nodeOf(peer).index;
  }

  input(node: NodeIndex, input: OverlayInput): void {
    this.#input(this.#node(node), input);
  }

  /** Kills a node. Its neighbours notice one latency later. */
  crash(index: NodeIndex): void {
    const node = this.#node(index);
    node.alive = false;
    this.#closeLinks(node);
  }

  /** Kills a node, and starts it again at once. */
  restart(index: NodeIndex): void {
    const node = this.#node(index);
    node.restarts += 1;
    this.#closeLinks(node);
    node.actor.restart?.();
  }

  /** Has a node leave the topic, then kills it. */
  leave(node: NodeIndex): void {
    this.input(node, { type: 'LeaveRequested' });
    this.crash(node);
  }

  /** Partitions the network. Messages between sides are lost, and both ends of such a link notice within 30 s. */
  partition(sideOf: (node: NodeIndex) => number): void {
    this.#isCut = true;
    for (const node of this.#nodes) node.side = sideOf(node.index);
    for (const to of this.#nodes) {
      for (const other of to.openLinks.keys()) {
        const from = this.#node(other);
        if (!this.#reaches(to, from))
          this.at(this.nowMs + this.#cutRandom.below(SILENCE_MS), () => this.#lose(to, from));
      }
    }
  }

  mend(): void {
    this.#isCut = false;
  }

  at(atMs: number, run: () => void): void {
    this.#queue.add(atMs, run);
  }

  /** Runs all events due by `untilMs`, and sets the clock to that time. */
  runUntil(untilMs: number): void {
    this.#queue.runUntil(untilMs);
  }

  /** Builds the graph of active views among the live nodes that `counts` accepts. Node i of the graph is `nodes[i]`. */
  graph(counts: (node: NodeIndex) => boolean = () => true): {
    readonly graph: Graph;
    readonly nodes: readonly NodeIndex[];
  } {
    const nodes = this.#nodes.filter(({ index, alive }) => alive && counts(index)).map(({ index }) => index);
    const rank = new Int32Array(this.#nodes.length).fill(-1);
    for (const [at, node] of nodes.entries()) rank[node] = at;
    return { graph: graphOf(nodes.map((node) => this.neighborsOf(node).map((other) => rank[other] as number))), nodes };
  }

  neighborsOf(node: NodeIndex): NodeIndex[] {
    return this.#node(node).actor.neighbors.map((peer) => this.indexOf(peer));
  }

  /** The node's neighbours with those that are leaves: all with whom it exchanges rumors. */
  allNeighborsOf(node: NodeIndex): NodeIndex[] {
    const { neighbors, leaves = [] } = this.#node(node).actor;
    return [...neighbors, ...leaves].map((peer) => this.indexOf(peer));
  }

  isDialable(peer: PeerId): boolean {
    return this.#nodeOf(peer).isDialable;
  }

  /** Sends a message over an open link. Does nothing if the link is closed at the sender's end. */
  send(from: SimulatedNode, peer: PeerId, message: OverlayMessage): void {
    const to = this.#nodeOf(peer);
    const sentMs = from.openLinks.get(to.index);
    if (sentMs === undefined) return;
    const { lossShare } = this.options;
    if (lossShare > 0 && this.#lossRandom.below(1_000_000) < lossShare * 1_000_000) return;
    const atMs = this.#inOrder(from, to, sentMs);
    from.openLinks.set(to.index, atMs);
    this.at(atMs, () => {
      if (to.openLinks.has(from.index) && this.#reaches(from, to)) this.#deliver(to, from, message);
    });
  }

  /** Sends a message over the link to a peer, and dials the peer first if no link is open. */
  connect(from: SimulatedNode, peer: PeerId, message: OverlayMessage): void {
    const to = this.#nodeOf(peer);
    if (from.openLinks.has(to.index)) return this.send(from, peer, message);
    // Three one-way latencies: a round trip for the handshake, and one trip for the message.
    const tookMs = 3 * this.#latencies.ofLink(from.index, to.index);
    return this.at(this.nowMs + tookMs, () => this.#onDial(to, from, message));
  }

  close(from: SimulatedNode, peer: PeerId): void {
    const to = this.#nodeOf(peer);
    const sentMs = from.openLinks.get(to.index);
    if (sentMs === undefined) return;
    from.openLinks.delete(to.index);
    this.at(this.#inOrder(from, to, sentMs), () => this.#lose(to, from));
  }

  setTimer(from: SimulatedNode, timer: OverlayTimer, delayMs: number): void {
    const { restarts } = from;
    this.at(this.nowMs + delayMs, () => {
      if (from.restarts === restarts) this.#input(from, { type: 'TimerFired', timer });
    });
  }

  wake(from: SimulatedNode, delayMs: number): void {
    this.at(this.nowMs + delayMs, () => {
      if (from.alive) from.actor.wake();
    });
  }

  #onDial(to: SimulatedNode, from: SimulatedNode, message: OverlayMessage): void {
    if (!from.alive) return;
    const reaches = to.isDialable && this.#reaches(from, to);
    if (to.alive && reaches) {
      if (!from.openLinks.has(to.index)) from.openLinks.set(to.index, this.nowMs);
      if (!to.openLinks.has(from.index)) to.openLinks.set(from.index, this.nowMs);
      this.#deliver(to, from, message);
    } else {
      // A dial fails at once if the process is dead, and after a timeout at a partition or a firewall.
      const failed = { type: 'ConnectFailed', peer: to.contact.peer } as const;
      this.at(this.nowMs + (reaches ? 0 : DIAL_TIMEOUT_MS), () => this.#input(from, failed));
    }
  }

  #closeLinks(node: SimulatedNode): void {
    for (const other of [...node.openLinks.keys()]) this.close(node, this.contactOf(other).peer);
  }

  #deliver(to: SimulatedNode, from: SimulatedNode, message: OverlayMessage): void {
    this.trace.add(INPUT_CODES[message.type]);
    this.trace.add(from.index);
    this.#input(to, { type: 'MessageReceived', from: from.contact.peer, message });
  }

  #lose(to: SimulatedNode, from: SimulatedNode): void {
    if (to.openLinks.delete(from.index)) this.#input(to, { type: 'LinkLost', peer: from.contact.peer });
  }

  /** Whether two nodes are on the same side of the partition, if there is one. */
  #reaches(a: SimulatedNode, b: SimulatedNode): boolean {
    return !this.#isCut || a.side === b.side;
  }

  /** The arrival time of a message sent now. It is never before the previous message's, so links are FIFO. */
  #inOrder(from: SimulatedNode, to: SimulatedNode, sentMs: number): number {
    return Math.max(sentMs, this.nowMs + this.#latencies.ofMessage(from.index, to.index));
  }

  #input(to: SimulatedNode, input: OverlayInput): void {
    if (!to.alive) return;
    this.trace.add(Math.round(this.nowMs));
    this.trace.add(to.index);
    this.trace.add(INPUT_CODES[input.type]);
    to.actor.input(input);
  }

  #node(index: NodeIndex): SimulatedNode {
    const node = this.#nodes[index];
    assert(node !== undefined, `node ${index} exists`);
    return node;
  }

  #nodeOf(peer: PeerId): SimulatedNode {
    const node = this.#byPeer.get(peer);
    assert(node !== undefined, 'simulated nodes know only simulated nodes');
    return node;
  }
}
