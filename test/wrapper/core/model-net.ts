/**
 * A network on a virtual clock, with the real gossip core and the real exchange in each node. The nodes are mutual pals
 * with links of random latency; some are black holes, and any may restart. Counts the rumors that each agent gets, and
 * records everything that leaves a node.
 */
import type { ConfirmedTime } from '../../../src/base/confirmed-time.ts';
import type { Seen } from '../../../src/base/agent.ts';
import { Exchange, type ExchangeIo, type RelayTerms } from '../../../src/runtime/exchange/exchange.ts';
import type { Peer } from '../../../src/runtime/exchange/peer.ts';
import {
  RumorFrameReader,
  RumorFrameWriter,
  OFFER,
  recordOf,
  RUMOR,
  WANT,
} from '../../../src/runtime/exchange/rumor-frame-format.ts';
import type { PeerId, RumorId } from '../../../src/base/ids.ts';
import type { Random } from '../../../src/base/random.ts';
import { DiscreteEventQueue } from '../../../src/tools/sim/discrete-event-queue.ts';
import { gossipConfig, type GossipConfig } from '../../../src/wrapper/config.ts';
import { GossipCore } from '../../../src/wrapper/core/gossip-core.ts';
import type { GossipEffect, Input, Timer } from '../../../src/wrapper/core/inputs-and-effects.ts';
import type { RestoredRumor } from '../../../src/wrapper/core/rumor-holder.ts';
import { BOUNDS, NOW, peerOf, rumorOf } from './names.ts';

type Out = GossipEffect<string>;
type In = Input<string>;

/** A record that left a node. `Pass` is a rumor for a proxy. */
export interface Wire {
  readonly atMs: number;
  readonly from: PeerId;
  readonly type: 'Rumor' | 'Offer' | 'Pass' | 'Want' | 'Ack';
  readonly hops: number;
}

export interface NetOptions {
  readonly config: Partial<GossipConfig>;
  /** Pairs of node numbers that are mutual pals. */
  readonly edges: readonly (readonly [number, number])[];
  readonly nodes: number;
  readonly random: Random;
  /** Nodes that accept rumors to pass on, and swallow them. */
  readonly blackHoles?: readonly number[];
  /** Of a link, in ms, both inclusive. @defaultValue 10 to 100 */
  readonly latencyMs?: readonly [number, number];
}

/** Large enough to be offered before it is sent. */
const BODY_BYTES = 100;

const reader = new RumorFrameReader();

/** All nodes and the clock. */
export class ModelNet {
  readonly nodes: readonly ModelNode[];
  readonly wires: Wire[] = [];
  readonly #options: NetOptions;
  readonly #agenda = new DiscreteEventQueue();
  readonly #latencies = new Map<string, number>();

  constructor(options: NetOptions) {
    this.#options = options;
    this.runFor(NOW);
    this.nodes = Array.from({ length: options.nodes }, (_, n) => new ModelNode(this, n, options));
    for (const [a, b] of options.edges) this.befriend(a, b);
    this.runFor(10_000);
    this.wires.length = 0;
  }

  get nowMs(): number {
    return this.#agenda.nowMs;
  }

  befriend(a: number, b: number): void {
    for (const [one, other] of [
      [a, b],
      [b, a],
    ] as const) {
      this.nodes[one]?.pals.add(peerOf(other + 1));
      for (const change of ['meet', 'near'] as const)
        this.nodes[one]?.input({ type: 'PalChanged', change, peer: peerOf(other + 1) });
    }
  }

  at(peer: PeerId): ModelNode {
    return this.nodes[parseInt(peer, 16) - 1] as ModelNode;
  }

  later(delayMs: number, run: () => void): void {
    this.#agenda.add(this.nowMs + delayMs, run);
  }

  /** Fixed for each direction of a link, so that links keep their order. */
  latency(from: PeerId, to: PeerId): number {
    const key = `${from} ${to}`;
    const [min, max] = this.#options.latencyMs ?? [10, 100];
    const latencyMs = this.#latencies.get(key) ?? min + this.#options.random.below(max - min + 1);
    this.#latencies.set(key, latencyMs);
    return latencyMs;
  }

  runFor(ms: number): void {
    this.#agenda.runUntil(this.nowMs + ms);
  }

  /** Has one node publish a rumor. */
  say(origin: number, n: number): RumorId {
    const id = rumorOf(n);
    this.nodes[origin]?.input({ type: 'Published', id, body: id, bytes: 100 });
    return id;
  }
}

interface ModelRumor extends RelayTerms {
  readonly id: RumorId;
  readonly hops: number;
}

/** One node: its core, its exchange, its disk and its timers. */
export class ModelNode implements ExchangeIo<ModelRumor> {
  readonly id: PeerId;
  readonly pals = new Set<PeerId>();
  readonly blackHole: boolean;
  readonly seen = new Map<RumorId, Seen>();
  /** Rumors held for proxies. */
  readonly disk = new Map<RumorId, Extract<Out, { type: 'SaveHeld' }>>();
  readonly given = new Map<RumorId, number>();
  /** Every effect, if a test sets it to a list. */
  log: Out[] | undefined;
  core!: GossipCore<string>;
  exchange!: Exchange<ModelRumor>;
  readonly #net: ModelNet;
  readonly #config: GossipConfig;
  readonly #random: Random;
  readonly #timers = new Map<string, object>();
  /** The journal. */
  readonly #parts: { readonly part: Uint8Array; readonly position: number }[] = [];
  #size = 0;
  #handed = 0;
  #runs = 0;
  #turnAtMs = Infinity;
  #isImpersonated = false;

  constructor(net: ModelNet, n: number, { config, random, blackHoles }: NetOptions) {
    this.#net = net;
    this.id = peerOf(n + 1);
    this.blackHole = blackHoles?.includes(n) === true;
    this.#config = gossipConfig({ hear: 'mutuals', tell: 'mutuals', ...config }, 15);
    this.#random = random.fork(`node ${n}`);
    this.#start();
  }

  /** Ends the process, and starts another one on the same disk. */
  restart(): void {
    for (const peer of this.pals) this.#net.at(peer).linkLost(this.id);
    this.#start();
    for (const peer of this.pals) {
      for (const change of ['meet', 'near'] as const) this.input({ type: 'PalChanged', change, peer });
      this.#net.later(this.#net.latency(peer, this.id), () => this.asked(peer));
    }
  }

  linkLost(id: PeerId): void {
    const peer = this.exchange.peer(id, true);
    if (peer.isSubscriber) this.input({ type: 'SubscriberLeft', peer: id });
    this.exchange.stopSending(peer, this.#net.nowMs);
    this.exchange.stopReceiving(peer, this.#net.nowMs);
  }

  /** A peer asks to hear us. */
  asked(by: PeerId): void {
    if (this.exchange.peer(by, true).isSubscriber) return;
    if (this.input({ type: 'WatchAsked', peer: by }).some(({ type }) => type === 'Refuse')) return;
    this.exchange.startSending(this.exchange.peer(by, true), this.#net.nowMs);
    this.#soon(0);
    const other = this.#net.at(by);
    other.exchange.startReceiving(other.exchange.peer(this.id, true), this.#net.nowMs);
  }

  input(input: In): readonly Out[] {
    const effects = this.core.step(input, this.#net.nowMs);
    this.log?.push(...effects);
    for (const effect of effects) this.#perform(effect);
    return effects;
  }

  /** Receives a rumor that the test sends in the name of a peer. */
  hears(id: RumorId, hops: number, from: PeerId): void {
    this.#net.at(from).#isImpersonated = true;
    const writer = new RumorFrameWriter();
    writer.rumor(recordOf(bytesOf(id), bodyOf(id)), hops);
    this.#receive(from, writer.take(), 'receive');
  }

  /** Receives an offer that the test sends in the name of a peer. */
  isOffered(id: RumorId, hops: number, from: PeerId): void {
    this.#net.at(from).#isImpersonated = true;
    const writer = new RumorFrameWriter();
    writer.head(OFFER, hops, BODY_BYTES, bytesOf(id));
    this.#receive(from, writer.take(), 'receive');
  }

  /** Receives a rumor to pass on. */
  poked(id: RumorId, hops: number, from: PeerId): readonly Out[] {
    return this.blackHole
      ? []
      : this.input({
          type: 'RumorPoked',
          id,
          from,
          hops,
          seen: this.seenOf(id),
          verdict: { type: 'valid' },
          body: id,
          bytes: 100,
        });
  }

  seenOf(id: RumorId): Seen | undefined {
    const seen = this.seen.get(id);
    const reach = this.exchange.reachOf(bytesOf(id));
    return reach < 0
      ? seen
      : {
          hops: Math.max(reach, seen?.hops ?? 0),
          delivered: seen?.delivered === true,
          relayed: reach > 0 || seen?.relayed === true,
        };
  }

  #start(): void {
    this.#runs += 1;
    this.#turnAtMs = Infinity;
    this.exchange = new Exchange<ModelRumor>(
      { maxRumors: 16_384, maxBytes: 1_000_000, offerFromBytes: 8_192, maxAnswerBytes: Infinity },
      [3, 5],
      this,
    );
    for (const { part, position } of this.#parts) this.exchange.restore(part, position);
    this.exchange.restored(this.#handed);
    const held = [...this.disk.values()].map(
      ({ id, hops, successor, deadlineMs, delivered, body }): RestoredRumor<string> => ({
        id,
        hops,
        successor,
        deadlineMs,
        delivered,
        body,
        bytes: 100,
      }),
    );
    this.core = new GossipCore<string>({
      ...BOUNDS,
      our: this.id,
      maxHops: 15,
      given: this.#config,
      persisted: this.#config,
      held,
      random: this.#random.fork(`run ${this.#runs}`),
    });
    this.input({ type: 'Started' });
  }

  #perform(effect: Out): void {
    switch (effect.type) {
      case 'Watch':
        return this.#net.later(this.#net.latency(this.id, effect.peer), () => this.#net.at(effect.peer).asked(this.id));
      case 'SetTimer':
        return this.#setTimer(effect.timer, effect.delayMs);
      case 'CancelTimer':
        return void this.#timers.delete(JSON.stringify(effect.timer));
      case 'Relay':
        return this.exchange.setPolicy(effect);
      case 'Remember':
        return this.#remember(effect.id, effect);
      case 'SaveHeld':
        return void this.disk.set(effect.id, effect);
      case 'ForgetHeld':
        return void this.disk.delete(effect.id);
      case 'Deliver':
        this.#give(effect.id);
        return void this.input({ type: 'HeldDelivered', id: effect.id });
      case 'Publish':
        return this.#publish(effect);
      case 'Pass':
        this.#net.wires.push({ atMs: this.#net.nowMs, from: this.id, type: 'Pass', hops: effect.hops });
        return this.#net.later(this.#net.latency(this.id, effect.to), () => this.#pass(effect));
      default:
        return undefined;
    }
  }

  #publish({ id, hops, from, had, isHidden }: Extract<Out, { type: 'Publish' }>): void {
    const by = from === this.id ? (had ? 'us' : 'somebody') : this.exchange.peer(from, true);
    this.exchange.publish(bytesOf(id), bodyOf(id), hops + 1, by, isHidden, this.#net.nowMs);
    if (had) this.#remember(id, { hops: hops + 1, delivered: true, relayed: true });
    this.#soon(0);
  }

  #remember(id: RumorId, { hops, delivered, relayed }: Seen): void {
    const before = this.seen.get(id);
    this.seen.set(id, {
      hops: Math.max(hops, before?.hops ?? 0),
      delivered: delivered || before?.delivered === true,
      relayed: relayed || before?.relayed === true,
    });
  }

  #give(id: RumorId): void {
    this.given.set(id, (this.given.get(id) ?? 0) + 1);
  }

  #pass({ id, to, hops }: Extract<Out, { type: 'Pass' }>): void {
    const isRefused = this.#net
      .at(to)
      .poked(id, hops, this.id)
      .some(({ type }) => type === 'Refuse');
    this.#net.later(this.#net.latency(to, this.id), () =>
      this.input({ type: 'PassAnswered', id, peer: to, refused: isRefused }),
    );
  }

  #setTimer(timer: Timer, delayMs: number): void {
    const key = JSON.stringify(timer);
    const mine = {};
    this.#timers.set(key, mine);
    this.#net.later(delayMs, () => {
      if (this.#timers.get(key) !== mine) return;
      this.#timers.delete(key);
      const tellers = timer.of === 'embargo' ? this.#tellers(timer.id) : [];
      this.input({ type: 'TimerFired', timer, tellers });
    });
  }

  #tellers(id: RumorId): readonly PeerId[] {
    const peers = this.exchange.routeOf(bytesOf(id))?.peers ?? [];
    return peers.filter(({ state }) => state === 'had').map(({ peer }) => peer);
  }

  #soon(ms: number): void {
    const atMs = this.#net.nowMs + ms;
    if (atMs >= this.#turnAtMs) return;
    this.#turnAtMs = atMs;
    const run = this.#runs;
    this.#net.later(ms, () => {
      if (run !== this.#runs || this.#net.nowMs < this.#turnAtMs) return;
      this.#turnAtMs = Infinity;
      this.#turn();
    });
  }

  #turn(): void {
    const position = this.#size;
    const parts = this.exchange.record();
    for (const part of parts) {
      this.#parts.push({ part: part.slice(), position: this.#size });
      this.#size += part.length;
    }
    if (parts.length > 0) this.exchange.wrote(position);
    const delayMs = this.exchange.serve(this.#net.nowMs, true);
    this.#handed = this.exchange.handed;
    if (delayMs < Infinity) this.#soon(delayMs);
  }

  #receive(from: PeerId, frame: Uint8Array, as: 'receive' | 'receiveReply'): void {
    // The peer never sent the frame that this answers: the test did.
    if (as === 'receiveReply' && this.#isImpersonated) return;
    this.exchange[as](this.exchange.peer(from, true), frame, this.#net.nowMs);
    this.#soon(0);
  }

  #carry(to: Peer, frame: Uint8Array, as: 'receive' | 'receiveReply'): void {
    const [other, copy] = [this.#net.at(to.id as PeerId), frame.slice()];
    const runs = [this.#runs, other.#runs];
    this.#net.later(this.#net.latency(this.id, other.id), () => {
      // A frame is lost when either process dies.
      if (runs[0] === this.#runs && runs[1] === other.#runs) other.#receive(this.id, copy, as);
    });
  }

  // The port of the exchange.

  remembers(bytes: Uint8Array, idAt: number): boolean {
    return this.seen.has(idIn(bytes, idAt));
  }

  read(
    bytes: Uint8Array,
    idAt: number,
    _bodyAt: number,
    _end: number,
    _from: Peer | undefined,
    hops: number,
  ): ModelRumor {
    const id = idIn(bytes, idAt);
    return { id, hops, ...this.core.relaying(id, { type: 'valid' }) };
  }

  send(to: Peer, frame: Uint8Array): boolean {
    if (this.blackHole) return true;
    this.#note(frame, 'Rumor', 'Offer');
    this.#carry(to, frame, 'receive');
    return true;
  }

  #note(frame: Uint8Array, first: Wire['type'], other: Wire['type']): void {
    for (reader.open(frame); reader.next();)
      this.#net.wires.push({
        atMs: this.#net.nowMs,
        from: this.id,
        type: reader.kind === RUMOR || reader.kind === WANT ? first : other,
        hops: reader.hops,
      });
  }

  reply(to: Peer, frame: Uint8Array): void {
    this.#note(frame, 'Want', 'Ack');
    this.#carry(to, frame, 'receiveReply');
  }

  deliver({ id, hops }: ModelRumor, _number: number, reach: number, from: Peer | undefined): boolean {
    const isNew = this.seen.get(id)?.delivered !== true && !this.core.isDelivered(id);
    if (isNew) this.#give(id);
    this.input({
      type: 'RumorHeard',
      id,
      from: (from?.id ?? this.id) as PeerId,
      hops,
      verdict: { type: 'valid' },
      bytes: 100,
      body: id,
    });
    this.#remember(id, { hops: reach, delivered: true, relayed: reach > 0 });
    return true;
  }

  load(number: number, position: number, bytes: number): void {
    const found = this.#parts.findLast((each) => each.position <= position);
    this.exchange.loaded(number, found?.part.slice(position - found.position, position - found.position + bytes));
  }

  lost(): void {
    throw new Error('the log is large enough');
  }

  missed(): void {
    throw new Error('the log is large enough');
  }

  confirmedNow(): ConfirmedTime {
    return this.#net.nowMs as ConfirmedTime;
  }

  lagged(): void {
    throw new Error('the agent is never behind');
  }

  tooManyOffers(): void {
    throw new Error('nobody offers too much');
  }
}

function bodyOf(id: RumorId): Uint8Array {
  const body = new Uint8Array(BODY_BYTES);
  body.set(bytesOf(id));
  return body;
}

/** The last 16 bytes of an id, since test ids begin with zeros. */
function bytesOf(id: RumorId): Uint8Array {
  return Uint8Array.from({ length: 16 }, (_, i) => parseInt(id.slice(32 + 2 * i, 34 + 2 * i), 16));
}

function idIn(bytes: Uint8Array, at: number): RumorId {
  return Array.from(bytes.subarray(at, at + 16), (byte) => byte.toString(16).padStart(2, '0'))
    .join('')
    .padStart(64, '0') as RumorId;
}
