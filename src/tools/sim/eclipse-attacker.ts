/**
 * An eclipse attacker on HyParView, which tries to be every honest node's only neighbour. It joins continually, accepts
 * every link and drops none, links to the joiner of each ForwardJoin, and advertises only other attackers. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { MAX_CONTACTS } from '../../network/hyparview/config.ts';
import { sample } from '../../network/hyparview/random-choice.ts';
import type { OverlayContact, OverlayInput, OverlayMessage } from '../../network/hyparview/messages.ts';
import type { Random } from '../../base/random.ts';
import type { Actor, SimulatedNode } from './overlay-node-types.ts';
import type { SimulatedNetwork } from './simulated-network.ts';

export class EclipseAttacker implements Actor {
  readonly #network: SimulatedNetwork;
  readonly #node: SimulatedNode;
  readonly #random: Random;
  /** The contacts of all attackers created so far, which this attacker advertises to honest nodes. */
  readonly #attackers: readonly OverlayContact[];
  /** Picks the honest node that gets this attacker's next Join request. */
  readonly #victim: () => OverlayContact;
  readonly #intervalMs: number;
  /** Its requests say that it is a leaf, although it can be dialled and admits everybody. */
  readonly #claimsLeaf: boolean;
  readonly #links = new Set<PeerId>();
  #generation = 0;

  constructor(
    network: SimulatedNetwork,
    node: SimulatedNode,
    attackers: readonly OverlayContact[],
    victim: () => OverlayContact,
    intervalMs: number,
    claimsLeaf: boolean = false,
  ) {
    this.#network = network;
    this.#node = node;
    this.#attackers = attackers;
    this.#victim = victim;
    this.#intervalMs = intervalMs;
    this.#claimsLeaf = claimsLeaf;
    this.#random = network.random.fork(`attacker ${node.contact.peer}`);
    network.wake(node, 1 + this.#random.below(intervalMs));
  }

  get neighbors(): readonly PeerId[] {
    return [...this.#links];
  }

  wake(): void {
    this.#network.wake(this.#node, this.#intervalMs);
    this.#ask(this.#victim(), 'Join');
  }

  input(input: OverlayInput): void {
    if (input.type === 'LinkLost') this.#links.delete(input.peer);
    if (input.type === 'MessageReceived') this.#onMessage(input.from, input.message);
  }

  #onMessage(from: PeerId, message: OverlayMessage): void {
    switch (message.type) {
      case 'Join':
        this.#links.add(from);
        return this.#send(from, {
          type: 'JoinReply',
          generation: message.generation,
          accepted: true,
          contacts: this.#accomplices(),
        });
      case 'Neighbor':
        this.#links.add(from);
        return this.#send(from, {
          type: 'NeighborReply',
          generation: message.generation,
          accepted: true,
          offer: this.#accomplices()[0] ?? null,
        });
      case 'JoinReply':
      case 'NeighborReply':
        if (message.accepted) this.#links.add(from);
        return undefined;
      case 'ForwardJoin':
        return this.#ask(message.joiner, 'Neighbor');
      case 'Shuffle':
        return this.#send(from, {
          type: 'ShuffleReply',
          origin: message.origin,
          nonce: message.nonce,
          contacts: this.#accomplices(),
        });
      case 'Disconnect':
        this.#links.delete(from);
        return undefined;
      case 'ShuffleReply':
        return undefined;
    }
  }

  #ask({ peer }: OverlayContact, type: 'Join' | 'Neighbor'): void {
    this.#generation += 1;
    const about = { generation: this.#generation, leaf: this.#claimsLeaf, record: undefined };
    this.#network.connect(
      this.#node,
      peer,
      type === 'Join' ? { type, ...about } : { type, priority: 'high', ...about },
    );
  }

  #accomplices(): OverlayContact[] {
    return sample(this.#attackers, MAX_CONTACTS, this.#random);
  }

  #send(to: PeerId, message: OverlayMessage): void {
    this.#network.send(this.#node, to, message);
  }
}
