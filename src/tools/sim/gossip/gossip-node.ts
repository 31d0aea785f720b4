/**
 * A simulated node with the real gossip core and exchange. It stands in for the wrapper, the host and the pals agent,
 * and its journal commits instantly. Sans-I/O.
 */
import { confirmedTimeAt, type ConfirmedTime } from '../../../base/confirmed-time.ts';
import { Exchange, type ExchangeIo, type RelayTerms } from '../../../runtime/exchange/exchange.ts';
import type { Peer } from '../../../runtime/exchange/peer.ts';
import { RumorFrameReader, LOST, RUMOR } from '../../../runtime/exchange/rumor-frame-format.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../base/limits.ts';
import { MAX_HOPS, type GossipConfig } from '../../../wrapper/config.ts';
import { GossipCore } from '../../../wrapper/core/gossip-core.ts';
import type { GossipEffect, Input, Timer } from '../../../wrapper/core/inputs-and-effects.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import { UrbitReference, type NodeSetup } from './urbit-reference.ts';
import type { SimulatedRumor } from './simulated-rumor.ts';

type Effect = GossipEffect<SimulatedRumor>;
type Of<T extends Effect['type']> = Extract<Effect, { type: T }>;

export interface GossipEnvironment {
  readonly nowMs: number;
  readonly spies: ReadonlySet<NodeIndex>;
  readonly blackHoles: ReadonlySet<NodeIndex>;
  /** How often a node delivered the same rumor to its agent again. */
  repeats: number;
  at(peer: string): GossipNode;
  rumor(id: RumorId): SimulatedRumor;
  rumorAt(bytes: Uint8Array, idAt: number): SimulatedRumor;
  after(ms: number, happen: () => void): void;
  /** Runs `arrive` after the link's latency, unless either node is offline or goes offline meanwhile. */
  send(from: GossipNode, to: GossipNode, arrive: () => void): void;
  onFrame(from: NodeIndex, to: NodeIndex, bytes: number): void;
  /** Adds a node's event to the hash over all events of the simulation, which shows whether two runs were identical. */
  note(person: GossipNode, what: string): void;
}

/** A rumor as the exchange has read it from a frame. */
interface ParsedRumor extends RelayTerms {
  readonly rumor: SimulatedRumor;
  readonly hops: number;
}

const VALID = { type: 'valid' } as const;
/** The body of every rumor: just large enough to be offered by id when a peer catches up. */
const BODY = new Uint8Array(40);
/** The rumor log's limits. It holds, in RAM, more than are in flight or published during an absence. */
const LOG = {
  maxRumors: 256,
  maxBytes: Infinity,
  offerFromBytes: DEFAULT_NODE_LIMITS.offerFromBytes,
  maxAnswerBytes: Infinity,
};
/** The key with which the exchange hashes rumor ids. It can be fixed, since no simulated node crafts colliding ids. */
const HASH_KEY = [0x9e3779b1, 1] as const;

const reader = new RumorFrameReader();

export class GossipNode implements ExchangeIo<ParsedRumor> {
  readonly index: NodeIndex;
  readonly peer: PeerId;
  readonly config: GossipConfig;
  /** The nodes that subscribe to this one. `sources` is the reverse. Both outlast a link's failure. */
  readonly subscribers: Set<GossipNode> = new Set();
  readonly sources: Set<GossipNode> = new Set();
  isAway = false;
  absences = 0;
  readonly #network: GossipEnvironment;
  readonly #core: GossipCore<SimulatedRumor> | UrbitReference;
  readonly #exchange: Exchange<ParsedRumor> = new Exchange(LOG, HASH_KEY, this);
  readonly #targets: Set<PeerId> = new Set();
  /** The callbacks of the pending timers, by `keyOf(timer)`. Setting a timer again supersedes the earlier callback. */
  readonly #timers: Map<string, () => void> = new Map();
  #turnAtMs = Infinity;

  constructor(network: GossipEnvironment, index: NodeIndex, self: NodeSetup, isReference: boolean) {
    const { our, config } = self;
    this.#network = network;
    this.index = index;
    this.peer = our;
    this.config = config;
    this.#core = isReference
      ? new UrbitReference(self)
      : new GossipCore({
          ...DEFAULT_NODE_LIMITS,
          ...self,
          maxHops: MAX_HOPS,
          given: config,
          persisted: config,
          quarantined: [],
          held: [],
        });
  }

  meet(peer: PeerId): void {
    this.#targets.add(peer);
    this.step({ type: 'PalChanged', change: 'meet', peer });
  }

  publish(rumor: SimulatedRumor): void {
    rumor.give(this.index, this.#network.nowMs);
    this.step({ type: 'Published', id: rumor.id, body: rumor, bytes: BODY.length });
  }

  /** @returns whether the core accepted the input */
  step(input: Input<SimulatedRumor>): boolean {
    this.#network.note(this, input.type);
    let isTaken = true;
    for (const effect of this.#core.step(input, this.#network.nowMs)) {
      if (effect.type === 'Refuse') isTaken = false;
      else this.#perform(effect);
    }
    return isTaken;
  }

  #perform(effect: Effect): void {
    switch (effect.type) {
      case 'Watch':
        return this.listenTo(this.#network.at(effect.peer));
      case 'Relay':
        return this.#exchange.setPolicy(effect);
      case 'Publish':
        return this.#publish(effect);
      case 'Pass':
        return this.#pass(effect);
      case 'Deliver':
        if (!effect.body.give(this.index, this.#network.nowMs)) this.#network.repeats += 1;
        return undefined;
      case 'SetTimer':
        return this.#setTimer(effect);
      case 'CancelTimer':
        return void this.#timers.delete(keyOf(effect.timer));
      default:
        return undefined; // The other effects concern the disk and the user, which are not simulated.
    }
  }

  #setTimer({ timer, delayMs }: Of<'SetTimer'>): void {
    const key = keyOf(timer);
    const ring = (): void => {
      if (this.#timers.get(key) !== ring) return;
      this.#timers.delete(key);
      this.step({ type: 'TimerFired', timer, ...(timer.of === 'embargo' && { tellers: this.#senders(timer.id) }) });
    };
    this.#timers.set(key, ring);
    this.#network.after(delayMs, ring);
  }

  #senders(id: RumorId): readonly PeerId[] {
    const peers = this.#exchange.routeOf(this.#network.rumor(id).bytes)?.peers ?? [];
    return peers.filter(({ state }) => state === 'had').map(({ peer }) => peer);
  }

  // The methods below handle this node's subscriptions and links to other nodes.

  /** Subscribes to another node's rumors. */
  listenTo(other: GossipNode): void {
    this.#network.send(this, other, () => {
      if (!other.step({ type: 'WatchAsked', peer: this.peer }))
        return this.#network.send(other, this, () =>
          this.step({ type: 'WatchRefused', peer: other.peer, reason: 'gossip-forbidden' }),
        );
      other.subscribers.add(this);
      this.sources.add(other);
      this.#network.send(other, this, () => this.#exchange.startReceiving(this.#peerOf(other), this.#network.nowMs));
      other.#exchange.startSending(other.#peerOf(this), this.#network.nowMs);
      return other.#scheduleTurn();
    });
  }

  /** Handles the loss of the link to another node. */
  lose(other: GossipNode): void {
    const peer = this.#exchange.known(other.peer);
    if (peer === undefined) return;
    if (peer.isSubscriber) this.step({ type: 'SubscriberLeft', peer: other.peer });
    this.#exchange.stopReceiving(peer, this.#network.nowMs);
    this.#exchange.stopSending(peer, this.#network.nowMs);
    this.#scheduleTurn();
  }

  #peerOf(other: GossipNode): Peer {
    return this.#exchange.peer(other.peer, this.#targets.has(other.peer));
  }

  // The methods below publish rumors, pass them to proxies, and record their arrival.

  #publish({ hops, body: rumor, from, had, isHidden }: Of<'Publish'>): void {
    rumor.recordPublisher(this.index, hops);
    if (this.#core instanceof UrbitReference) return this.#flood(rumor, hops);
    const isOurs = from === this.peer;
    const peer = isOurs ? undefined : this.#exchange.known(from);
    this.#exchange.publish(
      rumor.bytes,
      BODY,
      hops + 1,
      peer ?? (had && isOurs ? 'us' : 'somebody'),
      isHidden,
      this.#network.nowMs,
    );
    return this.#scheduleTurn();
  }

  /** Floods a rumor as Urbit does, without the exchange: every subscriber gets a copy, even the rumor's sender. */
  #flood(rumor: SimulatedRumor, hops: number): void {
    for (const other of this.subscribers) {
      this.#network.send(this, other, () => {
        other.#count(rumor, this, true);
        other.#receive(rumor, hops, this.peer);
      });
    }
  }

  #pass({ id, to, hops, body: rumor }: Of<'Pass'>): void {
    const proxy = this.#network.at(to);
    if (rumor.publishers.length === 0) rumor.stem.push({ from: this.index, to: proxy.index });
    this.#network.send(this, proxy, () => {
      const refused = !proxy.#acceptsPass(rumor, hops, this);
      this.#network.send(proxy, this, () => this.step({ type: 'PassAnswered', id, peer: to, refused }));
    });
  }

  /** Whether this node agrees to be a rumor's proxy. A black hole, a malicious proxy, agrees and drops the rumor. */
  #acceptsPass(rumor: SimulatedRumor, hops: number, from: GossipNode): boolean {
    this.#spy(rumor, from);
    if (this.#network.blackHoles.has(this.index)) return true;
    const reach = this.#exchange.reachOf(rumor.bytes);
    const seen = reach < 0 ? undefined : { hops: reach, delivered: true, relayed: reach > 0 };
    return this.step({
      type: 'RumorPoked',
      id: rumor.id,
      from: from.peer,
      hops,
      seen,
      verdict: VALID,
      body: rumor,
      bytes: BODY.length,
    });
  }

  #receive(rumor: SimulatedRumor, hops: number, from: PeerId): void {
    this.step({ type: 'RumorHeard', id: rumor.id, from, hops, verdict: VALID, body: rumor, bytes: BODY.length });
  }

  #count(rumor: SimulatedRumor, from: GossipNode, isWhole: boolean): void {
    if (isWhole) rumor.payloads += 1;
    else rumor.headers += 1;
    this.#spy(rumor, from);
  }

  #spy(rumor: SimulatedRumor, from: GossipNode): void {
    if (this.#network.spies.has(this.index)) rumor.firstSpied ??= { from: from.index, to: this.index };
  }

  // The methods below schedule the work of this node's exchange, and implement its port `ExchangeIo`.

  #scheduleTurn(ms = 0): void {
    const atMs = this.#network.nowMs + ms;
    if (atMs >= this.#turnAtMs) return;
    this.#turnAtMs = atMs;
    this.#network.after(ms, () => {
      if (atMs === this.#turnAtMs) this.#turn();
    });
  }

  #turn(): void {
    this.#turnAtMs = Infinity;
    if (this.#exchange.record().length > 0) this.#exchange.wrote(0);
    this.#scheduleTurn(Math.ceil(this.#exchange.serve(this.#network.nowMs, true)));
  }

  send({ id }: Peer, frame: Uint8Array): boolean {
    this.#transmit(id, frame, (other, copy) => {
      for (reader.open(copy); reader.next();)
        if (reader.kind !== LOST) other.#count(this.#network.rumorAt(copy, reader.idAt), this, reader.kind === RUMOR);
      other.#exchange.receive(other.#peerOf(this), copy, this.#network.nowMs);
    });
    return true;
  }

  reply({ id }: Peer, frame: Uint8Array): void {
    this.#transmit(id, frame, (other, copy) => other.#exchange.receiveReply(other.#peerOf(this), copy));
  }

  /** Sends a copy of the frame, because the exchange reuses its buffer after the call. */
  #transmit(to: string, frame: Uint8Array, arrive: (other: GossipNode, copy: Uint8Array) => void): void {
    const other = this.#network.at(to);
    const copy = frame.slice();
    this.#network.onFrame(this.index, other.index, copy.length);
    this.#network.send(this, other, () => {
      this.#network.note(other, 'frame');
      arrive(other, copy);
      other.#scheduleTurn();
    });
  }

  read(
    bytes: Uint8Array,
    idAt: number,
    _bodyAt: number,
    _end: number,
    _from: Peer | undefined,
    hops: number,
  ): ParsedRumor | undefined {
    const rumor = this.#network.rumorAt(bytes, idAt);
    return this.#core instanceof UrbitReference ? undefined : { rumor, hops, ...this.#core.relaying(rumor.id, VALID) };
  }

  deliver({ rumor, hops }: ParsedRumor, _number: number, _reach: number, from: Peer | undefined): boolean {
    if (!rumor.hand(this.index)) this.#network.repeats += 1;
    rumor.give(this.index, this.#network.nowMs);
    this.#receive(rumor, hops, (from?.id as PeerId | undefined) ?? this.peer);
    return true;
  }

  remembers(): boolean {
    return false; // No seen-set is needed: the exchange's rumor log outlasts any rumor in flight.
  }

  load(): void {} // Nothing to load from disk: all rumors are in RAM.

  // The exchange's reports of lost or skipped rumors need no handling: the simulation itself counts the rumors that a
  // node never received.
  lost(): void {}
  missed(): void {}
  confirmedNow(): ConfirmedTime {
    return confirmedTimeAt(this.#network.nowMs, true);
  }

  lagged(): void {}
  tooManyOffers(): void {}
}

function keyOf(timer: Timer): string {
  return `${timer.of} ${'id' in timer ? timer.id : 'peer' in timer ? timer.peer : ''}`;
}
