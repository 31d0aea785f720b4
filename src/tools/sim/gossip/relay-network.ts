/** People of whom few can be dialled, and the doors that the others keep at their friends. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../base/limits.ts';
import type { ConnectionEffect, ConnectionInput } from '../../../network/peers/connections/peer-state.ts';
import { ConnectionManager } from '../../../network/peers/connections/connection-manager.ts';
import { seededRandom } from '../../../base/random.ts';
import { DiscreteEventQueue } from '../event-queue.ts';
import type { NodeIndex } from '../nodes.ts';
import type { FriendGraph } from './graphs.ts';

/** The time that a question, its answer and a connection take, each. */
const LATENCY_MS = 50;

interface RelayNode {
  /** Whether others can dial it. */
  readonly isDialable: boolean;
  readonly people: ConnectionManager;
  /** Friends who have a door here. */
  readonly reservations: Set<NodeIndex>;
  hasLeft: boolean;
  /** Only its latest timer counts. */
  timer: object | undefined;
}

export class RelayNetwork {
  readonly #friends: FriendGraph;
  readonly #nodes: readonly RelayNode[];
  readonly #queue = new DiscreteEventQueue();

  /** Everybody dials the friends that can be dialled. */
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
        this.#step(index, { type: 'Linked', peer, address: addressOf(friend), isCarried: false });
        for (const type of ['meet', 'near'] as const) this.#step(index, { type: 'PalChanged', change: { type, peer } });
      }
    }
  }

  runFor(ms: number): void {
    this.#queue.runUntil(this.#queue.nowMs + ms);
  }

  /** Nodes go, and take their doors with them. */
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

  /** Nodes that carry links for others. */
  get relays(): readonly NodeIndex[] {
    return [...this.#nodes.keys()].filter((node) => this.reservationsAt(node) > 0 && !this.#nodes[node]!.hasLeft);
  }

  /** How many friends have a door at a node. */
  reservationsAt(node: NodeIndex): number {
    return this.#nodes[node]!.reservations.size;
  }

  /**
   * The friendships of those who are there.
   * @returns how each links: directly (`undefined`), through the door at that node, or not at all (`null`)
   */
  friendships(): readonly {
    readonly pair: readonly [NodeIndex, NodeIndex];
    readonly carrier: NodeIndex | undefined | null;
  }[] {
    return this.#friends.flatMap((mine, one) =>
      mine
        .filter((other) => one < other && !this.#nodes[one]!.hasLeft && !this.#nodes[other]!.hasLeft)
        .map((other) => ({ pair: [one, other] as const, carrier: this.#relayOf(one, other) })),
    );
  }

  #relayOf(one: NodeIndex, other: NodeIndex): NodeIndex | undefined | null {
    if (this.#nodes[one]!.isDialable || this.#nodes[other]!.isDialable) return undefined;
    const [door] = [one, other].flatMap((node) => this.#nodes[node]!.people.relayAddresses);
    return door === undefined ? null : Number.parseInt(door, 10);
  }

  #step(index: NodeIndex, input: ConnectionInput): void {
    for (const effect of this.#nodes[index]!.people.step(input, this.#queue.nowMs)) this.#perform(index, effect);
  }

  /** Links last here until somebody leaves for good. */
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

  /** @returns why a node gives a friend no door, if it does not */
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
