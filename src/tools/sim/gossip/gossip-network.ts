/**
 * A network of gossip nodes on a virtual clock. All run hearsay's cores or, for comparison, Urbit's rules. Links have
 * latencies, and fail only when one end goes offline. Sans-I/O.
 */
import { assert } from '../../../base/errors.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import type { GossipConfig } from '../../../wrapper/config.ts';
import { DiscreteEventQueue } from '../discrete-event-queue.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import { TraceHash } from '../trace-hash.ts';
import type { FriendGraph } from './friend-graph-models.ts';
import type { Latency } from './latency-model.ts';
import { GossipNode, type GossipEnvironment } from './gossip-node.ts';
import { SimulatedRumor } from './simulated-rumor.ts';

export interface GossipNetworkOptions {
  readonly targets: FriendGraph;
  /** The neighbours of each node in the topic's overlay, which count for `anybody`. @defaultValue none */
  readonly neighbors?: FriendGraph;
  readonly latency: Latency;
  readonly random: Random;
  readonly config: (node: NodeIndex) => GossipConfig;
  /** Nodes that follow the protocol, but record where a rumor first came from. @defaultValue none */
  readonly spies?: ReadonlySet<NodeIndex>;
  /** Nodes that acknowledge a rumor in proxy passing, and then drop the rumor. @defaultValue none */
  readonly blackHoles?: ReadonlySet<NodeIndex>;
  /** Called for each frame between two nodes. @defaultValue nothing happens */
  readonly onFrame?: (from: NodeIndex, to: NodeIndex, bytes: number) => void;
  /** Whether all nodes follow Urbit's rules (urbit-reference.ts). @defaultValue false */
  readonly isReference?: boolean;
}

/** The warm-up for subscriptions, which take one round trip. The longest of a million latencies is near 700 ms. */
const SETTLED_MS = 10_000;

export class GossipNetwork implements GossipEnvironment {
  readonly trace: TraceHash = new TraceHash();
  readonly spies: ReadonlySet<NodeIndex>;
  readonly blackHoles: ReadonlySet<NodeIndex>;
  readonly onFrame: Required<GossipNetworkOptions>['onFrame'];
  /** How often a node delivered the same rumor to its agent again. Deduplication must keep this at 0. */
  repeats = 0;
  readonly #latency: Latency;
  readonly #nodes: readonly GossipNode[];
  readonly #byPeer: Map<string, GossipNode> = new Map();
  readonly #rumors: Map<number, SimulatedRumor> = new Map();
  readonly #queue = new DiscreteEventQueue();
  #published = 0;

  /** Starts all nodes, and runs until all their subscriptions to each other are open. */
  constructor({
    targets,
    neighbors = [],
    latency,
    random,
    config,
    spies = new Set(),
    blackHoles = new Set(),
    onFrame = () => undefined,
    isReference = false,
  }: GossipNetworkOptions) {
    this.#latency = latency;
    this.spies = spies;
    this.blackHoles = blackHoles;
    this.onFrame = onFrame;
    this.#nodes = targets.map(
      (_, index) =>
        new GossipNode(
          this,
          index,
          {
            our: index.toString(16).padStart(64, '0') as PeerId,
            config: config(index),
            random: random.fork(`person ${index}`),
          },
          isReference,
        ),
    );
    for (const person of this.#nodes) this.#byPeer.set(person.peer, person);
    for (const person of this.#nodes) person.step({ type: 'Started' });
    for (const [index, added] of targets.entries()) {
      for (const target of added) {
        const [one, other] = [this.#node(index), this.#node(target)];
        one.meet(other.peer);
        other.step({ type: 'PalChanged', change: 'near', peer: one.peer });
      }
    }
    for (const [index, others] of neighbors.entries())
      for (const other of others)
        this.#node(index).step({ type: 'NeighborChanged', change: 'up', peer: this.#node(other).peer });
    this.runFor(SETTLED_MS);
  }

  get nowMs(): number {
    return this.#queue.nowMs;
  }

  get size(): number {
    return this.#nodes.length;
  }

  audiences(): FriendGraph {
    return this.#nodes.map(({ subscribers }) => [...subscribers].map(({ index }) => index));
  }

  publish(origin: NodeIndex): SimulatedRumor {
    const person = this.#node(origin);
    const rumor = new SimulatedRumor((this.#published += 1), origin, person.config.hops - 1, this.size, this.nowMs);
    this.#rumors.set(this.#published, rumor);
    person.publish(rumor);
    return rumor;
  }

  /** Takes a node offline: all its links are down until `comeBack`. */
  leave(node: NodeIndex): void {
    const person = this.#node(node);
    person.isAway = true;
    person.absences += 1;
    for (const other of new Set([...person.subscribers, ...person.sources])) {
      person.lose(other);
      other.lose(person);
    }
  }

  comeBack(node: NodeIndex): void {
    const person = this.#node(node);
    person.isAway = false;
    for (const other of person.sources) person.listenTo(other);
    for (const other of person.subscribers) other.listenTo(person);
  }

  runFor(ms: number): void {
    this.#queue.runUntil(this.nowMs + ms);
  }

  /** Frees the records of all rumors published so far. Call it only when no rumor is in flight. */
  forget(): void {
    this.#rumors.clear();
  }

  // The methods that simulated nodes call.

  after(ms: number, happen: () => void): void {
    this.#queue.add(this.nowMs + ms, happen);
  }

  send(from: GossipNode, to: GossipNode, arrive: () => void): void {
    if (from.isAway || to.isAway) return;
    const absences = from.absences + to.absences;
    this.after(this.#latency(from.index, to.index), () => {
      if (from.absences + to.absences === absences) arrive();
    });
  }

  note(person: GossipNode, what: string): void {
    this.trace.add(Math.round(this.nowMs));
    this.trace.add(person.index);
    this.trace.addName(what);
  }

  at(peer: string): GossipNode {
    const person = this.#byPeer.get(peer);
    assert(person !== undefined, 'people know only people of their world');
    return person;
  }

  rumor(id: RumorId): SimulatedRumor {
    return this.#rumor(parseInt(id, 16));
  }

  rumorAt(bytes: Uint8Array, idAt: number): SimulatedRumor {
    return this.#rumor(new DataView(bytes.buffer, bytes.byteOffset + idAt).getUint32(0, true));
  }

  #rumor(number: number): SimulatedRumor {
    const rumor = this.#rumors.get(number);
    assert(rumor !== undefined, `rumor ${number} exists`);
    return rumor;
  }

  #node(index: NodeIndex): GossipNode {
    const person = this.#nodes[index];
    assert(person !== undefined, `person ${index} exists`);
    return person;
  }
}
