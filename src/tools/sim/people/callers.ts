/** People of whom few can be dialled, and the doors that the others keep at their friends. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../base/limits.ts';
import type { ConnectionEffect, ConnectionInput } from '../../../network/peers/connections/peer-state.ts';
import { ConnectionManager } from '../../../network/peers/connections/connection-manager.ts';
import { seededRandom } from '../../../base/random.ts';
import { Agenda } from '../agenda.ts';
import type { NodeIndex } from '../nodes.ts';
import type { FriendGraph } from './graphs.ts';

/** The time that a question, its answer and a connection take, each. */
const LATENCY_MS = 50;

interface Caller {
  /** Whether others can dial it. */
  readonly isDialable: boolean;
  readonly people: ConnectionManager;
  /** Friends who have a door here. */
  readonly carried: Set<NodeIndex>;
  hasLeft: boolean;
  /** Only its latest timer counts. */
  timer: object | undefined;
}

export class Callers {
  readonly #friends: FriendGraph;
  readonly #callers: readonly Caller[];
  readonly #agenda = new Agenda();

  /** Everybody dials the friends that can be dialled. */
  constructor(friends: FriendGraph, dialable: ReadonlySet<NodeIndex>) {
    this.#friends = friends;
    this.#callers = friends.map((_, index) => ({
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
      carried: new Set(),
      hasLeft: false,
      timer: undefined,
    }));
    for (const [index, { isDialable }] of this.#callers.entries()) {
      if (isDialable) continue;
      for (const friend of friends[index]!.filter((each) => this.#callers[each]!.isDialable)) {
        const peer = peerOf(friend);
        this.#tell(index, { type: 'Linked', peer, address: addressOf(friend), isCarried: false });
        for (const type of ['meet', 'near'] as const) this.#tell(index, { type: 'PalChanged', change: { type, peer } });
      }
    }
  }

  runFor(ms: number): void {
    this.#agenda.runUntil(this.#agenda.nowMs + ms);
  }

  /** Nodes go, and take their doors with them. */
  leave(nodes: readonly NodeIndex[]): void {
    for (const node of nodes) {
      this.#callers[node]!.hasLeft = true;
      for (const friend of this.#friends[node]!) {
        const peer = peerOf(node);
        const address = this.#callers[friend]!.people.get(peer)?.reservation?.address;
        this.#tell(friend, { type: 'LinkLost', peer, reason: 'lost', isBroken: true });
        this.#tell(friend, { type: 'ReservationClosed', peer, address, why: 'broken' });
      }
    }
  }

  /** Nodes that carry links for others. */
  get carriers(): readonly NodeIndex[] {
    return [...this.#callers.keys()].filter((node) => this.carriedBy(node) > 0 && !this.#callers[node]!.hasLeft);
  }

  /** How many friends have a door at a node. */
  carriedBy(node: NodeIndex): number {
    return this.#callers[node]!.carried.size;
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
        .filter((other) => one < other && !this.#callers[one]!.hasLeft && !this.#callers[other]!.hasLeft)
        .map((other) => ({ pair: [one, other] as const, carrier: this.#carrierOf(one, other) })),
    );
  }

  #carrierOf(one: NodeIndex, other: NodeIndex): NodeIndex | undefined | null {
    if (this.#callers[one]!.isDialable || this.#callers[other]!.isDialable) return undefined;
    const [door] = [one, other].flatMap((node) => this.#callers[node]!.people.relayAddresses);
    return door === undefined ? null : Number.parseInt(door, 10);
  }

  #tell(index: NodeIndex, input: ConnectionInput): void {
    for (const effect of this.#callers[index]!.people.step(input, this.#agenda.nowMs)) this.#perform(index, effect);
  }

  /** Links last here until somebody leaves for good. */
  #perform(index: NodeIndex, effect: ConnectionEffect): void {
    const caller = this.#callers[index]!;
    const later = (delayMs: number, run: () => void): void => this.#agenda.add(this.#agenda.nowMs + delayMs, run);
    if (effect.type === 'SetTimer') {
      const timer = (caller.timer = {});
      later(effect.delayMs, () => caller.timer === timer && this.#tell(index, { type: 'TimerFired' }));
    }
    if (effect.type === 'DropReservation') this.#callers[Number.parseInt(effect.address, 10)]!.carried.delete(index);
    if (effect.type !== 'Reserve') return;
    const { peer } = effect;
    later(3 * LATENCY_MS, () => {
      const why = this.#promise(nodeOf(peer), index);
      if (why === undefined) this.#tell(index, { type: 'ReservationOpened', peer, address: `${peer}/to/${index}` });
      else this.#tell(index, { type: 'ReservationClosed', peer, address: undefined, why });
    });
  }

  /** @returns why a node gives a friend no door, if it does not */
  #promise(node: NodeIndex, friend: NodeIndex): 'refused' | 'broken' | undefined {
    const { carried, hasLeft } = this.#callers[node]!;
    if (hasLeft) return 'broken';
    if (carried.size >= DEFAULT_NODE_LIMITS.maxCarried) return 'refused';
    carried.add(friend);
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
