/**
 * Simulates circuit relay reservations with the real connection manager, among friends of whom few can be dialled.
 * Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../base/limits.ts';
import type { ConnectionEffect, ConnectionInput } from '../../../network/peers/connections/connection-manager-types.ts';
import { ConnectionManager } from '../../../network/peers/connections/connection-manager.ts';
import { seededRandom } from '../../../base/random.ts';
import { DiscreteEventQueue } from '../discrete-event-queue.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import type { FriendGraph } from './friend-graph-models.ts';

/** The duration of each of a reservation's three steps: request, reply and connection. */
const LATENCY_MS = 50;

interface RelayNode {
  /** Whether other nodes can dial this one. */
  readonly isDialable: boolean;
  readonly people: ConnectionManager;
  /** The friends that hold a reservation at this node. */
  readonly reservations: Set<NodeIndex>;
  hasLeft: boolean;
  /** Identifies the node's latest timer, so that a superseded timer does nothing when it fires. */
  timer: object | undefined;
}

export class CircuitRelayNetwork {
  readonly #friends: FriendGraph;
  readonly #nodes: readonly RelayNode[];
  readonly #queue = new DiscreteEventQueue();

  /** Starts with each undialable node linked to its dialable friends. */
  constructor(friends: FriendGraph, dialable: ReadonlySet<NodeIndex>) {
    this.#friends = friends;
    this.#nodes = friends.map((_, index) => ({
      isDialable: dialable.has(index),
      people: new ConnectionManager(
        {
          self: peerOf(index),
          limits: DEFAULT_NODE_LIMITS,
          canMeet: false,
          isUsed: () => false,
          isUseful: () => true,
        },
        seededRandom(index),
      ),
      reservations: new Set(),
      hasLeft: false,
      timer: undefined,
    }));
    for (const [index, { isDialable }] of this.#nodes.entries()) {
      if (isDialable) continue;
      for (const friend of friends[index]!.filter((each) => this.#nodes[each]!.isDialable)) {
        const peer = peerOf(friend);
        this.#step(index, { type: 'Linked', peer, address: addressOf(friend), isRelayed: false });
        for (const type of ['meet', 'near'] as const) this.#step(index, { type: 'PalChanged', change: { type, peer } });
      }
    }
  }

  runFor(ms: number): void {
    this.#queue.runUntil(this.#queue.nowMs + ms);
  }

  /** Removes nodes for good, which ends the reservations held at them. */
  leave(nodes: readonly NodeIndex[]): void {
    for (const node of nodes) {
      this.#nodes[node]!.hasLeft = true;
      for (const friend of this.#friends[node]!) {
        const peer = peerOf(node);
        const address = this.#nodes[friend]!.people.get(peer)?.reservation?.address;
        this.#step(friend, { type: 'LinkLost', peer, reason: 'lost', isBroken: true });
        this.#step(friend, { type: 'ReservationClosed', peer, address, why: 'broken' });
      }
    }
  }

  /** The remaining nodes at which a friend holds a reservation. */
  get relays(): readonly NodeIndex[] {
    return [...this.#nodes.keys()].filter((node) => this.reservationsAt(node) > 0 && !this.#nodes[node]!.hasLeft);
  }

  /** Counts the friends that hold a relay reservation at a node. */
  reservationsAt(node: NodeIndex): number {
    return this.#nodes[node]!.reservations.size;
  }

  /**
   * Lists the friendships among the remaining nodes.
   * @returns for each pair, `relay`: the relay's index, `undefined` for a direct link, or `null` for no link
   */
  friendships(): readonly {
    readonly pair: readonly [NodeIndex, NodeIndex];
    readonly relay: NodeIndex | undefined | null;
  }[] {
    return this.#friends.flatMap((mine, one) =>
      mine
        .filter((other) => one < other && !this.#nodes[one]!.hasLeft && !this.#nodes[other]!.hasLeft)
        .map((other) => ({ pair: [one, other] as const, relay: this.#relayOf(one, other) })),
    );
  }

  #relayOf(one: NodeIndex, other: NodeIndex): NodeIndex | undefined | null {
    if (this.#nodes[one]!.isDialable || this.#nodes[other]!.isDialable) return undefined;
    const [relayAddress] = [one, other].flatMap((node) => this.#nodes[node]!.people.relayAddresses);
    return relayAddress === undefined ? null : Number.parseInt(relayAddress, 10);
  }

  #step(index: NodeIndex, input: ConnectionInput): void {
    for (const effect of this.#nodes[index]!.people.step(input, this.#queue.nowMs)) this.#perform(index, effect);
  }

  /** Performs only timers and reservations: simulated links last until a node leaves for good. */
  #perform(index: NodeIndex, effect: ConnectionEffect): void {
    const simulated = this.#nodes[index]!;
    const later = (delayMs: number, run: () => void): void => this.#queue.add(this.#queue.nowMs + delayMs, run);
    if (effect.type === 'SetTimer') {
      const timer = (simulated.timer = {});
      later(effect.delayMs, () => simulated.timer === timer && this.#step(index, { type: 'TimerFired' }));
    }
    if (effect.type === 'DropReservation') this.#nodes[Number.parseInt(effect.address, 10)]!.reservations.delete(index);
    if (effect.type !== 'Reserve') return;
    const { peer } = effect;
    later(3 * LATENCY_MS, () => {
      const why = this.#reserve(nodeOf(peer), index);
      if (why === undefined) this.#step(index, { type: 'ReservationOpened', peer, address: `${peer}/to/${index}` });
      else this.#step(index, { type: 'ReservationClosed', peer, address: undefined, why });
    });
  }

  /** Reserves a slot for a friend at a relay. @returns the reason if that fails */
  #reserve(node: NodeIndex, friend: NodeIndex): 'refused' | 'broken' | undefined {
    const { reservations, hasLeft } = this.#nodes[node]!;
    if (hasLeft) return 'broken';
    if (reservations.size >= DEFAULT_NODE_LIMITS.maxCarried) return 'refused';
    reservations.add(friend);
    return undefined;
  }
}

function peerOf(node: NodeIndex): PeerId {
  return addressOf(node) as PeerId;
}

function nodeOf(peer: PeerId): NodeIndex {
  return Number(peer);
}

function addressOf(node: NodeIndex): string {
  return String(node);
}
