/** A peer that authenticates itself correctly, and then sends whatever a test wants. */
import { processClock } from '../../src/base/clock.ts';
import { topicOf } from '../../src/runtime/host/broadcast-registry.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { nodeLimits } from '../../src/base/limits.ts';
import { encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { decodeMessage, encodeMessage, type NodeMessage } from '../../src/network/peers/wire/messages.ts';
import { nameOf } from '../../src/network/peers/wire/topic-names.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { Links } from '../../src/transport/links/links.ts';
import type { Transport } from '../../src/transport/transport.ts';

/** The default network. */
const NETWORK = 'hearsay';
/** The number of the poke that {@link HostilePeer.heard} waits for. */
const LAST = 4_000_000_000;

export class HostilePeer {
  readonly id: PeerId;
  /** Received messages that no test has taken yet. */
  readonly inbox: NodeMessage[] = [];
  readonly #identity = createIdentity();
  readonly #links: Links;
  readonly #waiting = new Set<() => void>();
  readonly #victim: string;
  #victimId: PeerId | undefined;

  /** @param victim the address of the node to attack */
  constructor(transport: Transport, victim: string) {
    this.id = this.#identity.id;
    this.#victim = victim;
    this.#links = new Links({
      identity: this.#identity,
      networkId: NETWORK,
      transports: [transport],
      limits: nodeLimits({ maxStalledBytes: 2 ** 30 }),
      now: () => Date.now(),
      timers: processClock,
      addressesOf: () => [],
      events: {
        onUp: () => this.#changed(),
        onMoved: () => undefined,
        onDown: () => this.#changed(),
        onMessage: (_peer, bytes) => {
          const decoded = decodeMessage(bytes);
          if (decoded.ok) this.inbox.push(decoded.message);
          this.#changed();
        },
        onRefused: () => undefined,
        onDialFailed: () => undefined,
        onWoken: () => undefined,
        onBulkPiece: () => undefined,
        onDrained: () => undefined,
      },
    });
  }

  get isUp(): boolean {
    return this.#victimId !== undefined && this.#links.isUp(this.#victimId);
  }

  async connect(): Promise<void> {
    if (!this.isUp) this.#victimId = await this.#links.connect(this.#victim);
  }

  send(message: NodeMessage): void {
    this.raw(encodeMessage(message));
  }

  raw(bytes: Uint8Array): void {
    if (this.#victimId !== undefined) this.#links.send(this.#victimId, bytes);
  }

  /** Sends a valid gesture. */
  hey(number = 0): void {
    this.poke('pals', 'pals-gesture', { kind: 'hey', seq: Date.now(), incarnation: '0'.repeat(32) }, number);
  }

  poke(agent: string, mark: string, data: unknown, number = 0): void {
    this.send({ type: 'Poke', number, topic: this.topic(agent), mark, payload: encodePayload(data) });
  }

  /** What it calls an agent's topic in messages to its victim. */
  topic(agent: string): string {
    return nameOf(topicOf(NETWORK, agent), this.id, this.#victimId ?? (this.#victim.split('#')[1] as PeerId));
  }

  /** Takes the first matching message from the inbox, or waits for one. */
  async next<T extends NodeMessage['type']>(
    type: T,
    fits: (message: Extract<NodeMessage, { type: T }>) => boolean = () => true,
  ): Promise<Extract<NodeMessage, { type: T }>> {
    let taken = this.#take(type, fits);
    for (; taken === undefined; taken = this.#take(type, fits)) await this.#change();
    return taken;
  }

  /** Resolves when the victim has read everything, or has closed the link. Relies on answers in order. */
  async heard(): Promise<void> {
    this.send({ type: 'Poke', number: LAST, topic: 'f'.repeat(32), mark: 'm', payload: new Uint8Array(1) });
    while (this.isUp && this.#take('PokeAck', ({ number }) => number === LAST) === undefined) await this.#change();
  }

  /** Resolves when the link is closed. */
  async down(): Promise<void> {
    while (this.isUp) await this.#change();
  }

  close(): Promise<void> {
    return this.#links.close();
  }

  #take<T extends NodeMessage['type']>(
    type: T,
    fits: (message: Extract<NodeMessage, { type: T }>) => boolean,
  ): Extract<NodeMessage, { type: T }> | undefined {
    const at = this.inbox.findIndex(
      (message) => message.type === type && fits(message as Extract<NodeMessage, { type: T }>),
    );
    return at < 0 ? undefined : (this.inbox.splice(at, 1)[0] as Extract<NodeMessage, { type: T }>);
  }

  #change(): Promise<void> {
    return new Promise((resolve) => this.#waiting.add(resolve));
  }

  #changed(): void {
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }
}
