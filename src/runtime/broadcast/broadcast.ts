/**
 * A topic: bytes for everybody on other nodes who knows its name, and bytes for one neighbour alone. Shell.
 *
 * We listen to all peers that may know the name: pals, and neighbours in the topic's overlay. They listen to us in the
 * same way. Nothing that travels is on disk. Whoever needs it saves it, and publishes only then: see values.ts.
 */
import type { Report } from '../../base/agent.ts';
import { Alarm } from '../../base/util/alarm.ts';
import type { Clock } from '../../base/clock.ts';
import { primitives } from '../../base/crypto/index.ts';
import { RumorFrameReader, HEAD_BYTES, RUMOR } from '../exchange/wire.ts';
import { HALF_ID_BYTES, writeHex } from '../../base/ids.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { RUMORS_PATH } from '../../marks/reserved-paths.ts';
import { encodeRumor, KNOWN_KINDS, parseRumor, rumorId } from '../../marks/rumor-format.ts';
import type { PeerMetrics } from '../../base/metrics.ts';
import type { RemoteSubscriber, RemoteAgents, RemoteWatch } from './remote-agents.ts';
import { Flooder } from './flooder.ts';
import type { ReceivedRecord } from './flooder.ts';
import { VerifyQueue } from './verify-queue.ts';

export interface BroadcastPort {
  readonly our: PeerId;
  readonly clock: Clock;
  readonly limits: Pick<NodeLimits, 'maxPayloadBytes'>;
  readonly peers: RemoteAgents;
  /** The name of the topic on the wire. */
  readonly wireName: string;
  /** Whether our user and that peer are pals, in one direction at least. */
  isPal(peer: PeerId): boolean;
  pals(): Iterable<PeerId>;
  /** Joins the topic's overlay. @returns leaves it */
  join(changed: (type: 'up' | 'down', peer: PeerId) => void): () => void;
  /** See {@link Broadcast.seek}. */
  seek(peer: PeerId): void;
  /** {@link Broadcast.serve} is due at the end of the next turn. */
  scheduleTurn(): void;
  /** Knows whether anybody wants to hear of each message. Without it, somebody does. */
  readonly app: { readonly isFollowed: boolean } | undefined;
  report(report: Report): void;
}

/** A received broadcast message. */
export interface BroadcastMessage {
  readonly mark: string;
  readonly payload: Uint8Array;
}

/** What a topic tells whoever opened it. No call throws. */
export interface BroadcastEvents {
  /** A neighbour hears us from now on, or no longer. */
  neighbourUp(peer: PeerId): void;
  neighbourDown(peer: PeerId): void;
  /** Bytes for everybody, valid until the call returns. @returns whether they may travel on */
  received(mark: string, payload: Uint8Array, from: PeerId): boolean;
  /** The new messages of one frame as a batch, in place of {@link received}. @returns whether each may be relayed */
  receivedAll?(all: readonly BroadcastMessage[], from: PeerId): readonly boolean[];
  /** Pre-verifies the signatures of a frame's messages, where WebCrypto is faster. Must change no state. */
  preverify?(all: readonly BroadcastMessage[], from: PeerId): Promise<unknown>;
  /** The content of a neighbour's {@link Broadcast.sendReceipt}, valid until the call returns. */
  receivedReceipt?(from: PeerId, content: Uint8Array): void;
  /** Bytes for us alone. Answer once what follows from them is on disk, or with a reason to refuse them. */
  receivedUnicast(from: PeerId, mark: string, payload: Uint8Array, answer: (refused?: string) => void): void;
}

/** How far bytes may travel: to everybody, as long as fewer than this many friends are between us (Urbit). */
const MAX_HOPS = 15;
/** How long we wait after a kick, in ms (Urbit). */
const KICKED_RETRY_MS = 15_000;

export class Broadcast {
  readonly name: string;
  /** Messages so far. */
  readonly counts: Record<'published' | 'received' | 'relayed', number> = { published: 0, received: 0, relayed: 0 };
  readonly #port: BroadcastPort;
  readonly #events: BroadcastEvents;
  readonly #flooder: Flooder;
  readonly #overlay = new Set<PeerId>();
  /** The peers that we listen to, and those that listen to us. */
  readonly #subscriptions = new Map<PeerId, RemoteWatch>();
  /** Peers that ended our subscription. We ask them again later. */
  readonly #kicked = new Set<PeerId>();
  readonly #subscribers = new Map<PeerId, RemoteSubscriber>();
  readonly #verifying = new VerifyQueue();
  #leave: () => void = () => undefined;
  #isClosed = false;
  readonly #alarm: Alarm;

  constructor(name: string, port: BroadcastPort, events: BroadcastEvents) {
    this.name = name;
    this.#port = port;
    this.#events = events;
    this.#alarm = new Alarm(port.clock, () => port.scheduleTurn());
    this.#flooder = new Flooder({
      read: (id, body, from, hops) => this.#read(id, body, from, hops),
      ...(events.receivedAll && { readAll: (arrivals, from) => this.#readAll(arrivals, from) }),
      ...(events.receivedReceipt && { readReceipt: (from, content) => events.receivedReceipt!(from, content) }),
      send: (to, frame) => this.#subscribers.get(to)?.sink.rumors?.(frame) ?? true,
      reply: (to, frame) => this.#subscriptions.get(to)?.receipts(frame),
    });
  }

  /** Call it once peers can find the topic here. */
  start(): void {
    const { peers, wireName, join, pals } = this.#port;
    this.#leave = join((type, peer) => {
      if (type === 'up') this.#overlay.add(peer);
      else this.#overlay.delete(peer);
      this.review(peer);
    });
    for (const peer of pals()) this.review(peer);
    peers.reconsider(wireName);
  }

  /** The peers that hear us directly. */
  get neighbours(): readonly PeerId[] {
    return [...this.#subscribers.keys()];
  }

  /** Joins the overlay by way of a peer with a link: now, or when that peer opens the topic. */
  seek(peer: PeerId): void {
    if (!this.#isClosed && !this.#subscribers.has(peer)) this.#port.seek(peer);
  }

  get metrics(): readonly PeerMetrics[] {
    return this.#flooder.metrics;
  }

  /**
   * Sends bytes to everybody, at the end of this turn or of the next.
   * @param hops how many relays may pass them on in a row. With 0, only neighbours get them
   */
  publish(mark: string, payload: Uint8Array, hops: number = MAX_HOPS - 1): void {
    const id = rumorId(this.name, mark, payload);
    writeHex(id, half, 0, HALF_ID_BYTES);
    this.#flooder.publish(half, encodeRumor(mark, payload).bytes, hops);
    const rumor = { id, mark, data: payload, hops, src: this.#port.our };
    this.counts.published += 1;
    if (this.#port.app?.isFollowed !== false)
      this.#port.report({ type: 'published', rumor: { ...rumor, sent: [], refused: [], passed: false, known: false } });
    this.#port.scheduleTurn();
  }

  /** Sends bytes to one neighbour. @param answer called once: it has them, or why not */
  unicast(to: PeerId, mark: string, payload: Uint8Array, answer: (refused: string | undefined) => void): void {
    this.#port.peers.poke(to, this.#port.wireName, mark, payload, answer);
  }

  /** Sends a receipt to a neighbour, with a frame that leaves anyway or soon. @returns `false` if it cannot read one */
  sendReceipt(to: PeerId, content: Uint8Array): boolean {
    this.#port.scheduleTurn();
    return this.#flooder.sendReceipt(to, content, this.#port.clock.now());
  }

  /** Receipts that wait leave at the end of this turn or of the next. */
  hurryReceipts(): void {
    this.#flooder.hurryReceipts();
    this.#port.scheduleTurn();
  }

  /** Says goodbye to the neighbours. */
  close(): void {
    this.#isClosed = true;
    this.#alarm.stop();
    this.#leave();
    for (const watch of this.#subscriptions.values()) watch.end();
    for (const listener of [...this.#subscribers.values()]) listener.end('stopped');
  }

  // For the node.

  /** A peer subscribes to us, or to something that a topic does not have. */
  watched(listener: RemoteSubscriber, answer: (refused?: string) => void): void {
    const { peer, path } = listener;
    if (path !== RUMORS_PATH) return answer('forbidden');
    answer();
    const before = this.#subscribers.get(peer);
    this.#subscribers.set(peer, listener);
    before?.end('replaced');
    this.#flooder.setSubscriber(peer, true);
    listener.receipts = (frame) => {
      this.#flooder.receiveReply(peer, frame);
      this.#port.scheduleTurn();
    };
    listener.onDrained = () => {
      this.#flooder.drained(peer);
      this.#port.scheduleTurn();
    };
    listener.onEnd(() => {
      if (this.#subscribers.get(peer) !== listener) return;
      this.#subscribers.delete(peer);
      this.#flooder.setSubscriber(peer, false);
      if (!this.#isClosed) this.#events.neighbourDown(peer);
    });
    this.#events.neighbourUp(peer);
    // A peer that kicked us because it stopped runs the topic again when it asks.
    if (this.#kicked.has(peer)) this.#subscribeTo(peer);
  }

  /** A peer sends bytes to us alone. */
  poked(from: PeerId, mark: string, payload: Uint8Array, answer: (refused?: string) => void): void {
    // A link delivers in order: a poke must not overtake rumors that wait for pre-verification.
    this.#verifying.flush();
    this.#events.receivedUnicast(from, mark, payload, answer);
  }

  /** A peer became a pal or a neighbour, or is it no longer. */
  review(peer: PeerId): void {
    const isNear = peer !== this.#port.our && (this.#overlay.has(peer) || this.#port.isPal(peer));
    const watch = this.#subscriptions.get(peer);
    if (isNear === (watch !== undefined) || this.#isClosed) return;
    if (isNear) return this.#subscribeTo(peer);
    this.#subscriptions.delete(peer);
    this.#kicked.delete(peer);
    this.#stopReceiving(peer);
    watch?.end();
  }

  /** Sends everything that waits. */
  serve(): void {
    if (this.#isClosed) return;
    const nowMs = this.#port.clock.now();
    const delayMs = this.#flooder.serve(nowMs);
    if (delayMs === Infinity) this.#alarm.clear();
    else this.#alarm.set(nowMs + delayMs);
  }

  #subscribeTo(peer: PeerId): void {
    const { peers, wireName, clock } = this.#port;
    // The wait after a kick.
    if (this.#kicked.delete(peer)) this.#subscriptions.get(peer)?.end();
    const watch = peers.watch(peer, wireName, RUMORS_PATH, {
      acked: (refused) => {
        if (refused === undefined) this.#flooder.setSubscribedTo(peer, true);
        else this.#reportEvent('watch-refused', peer, refused);
      },
      rumors: (frame) => this.#receiveFrame(peer, frame),
      fact: () => undefined,
      lost: () => this.#stopReceiving(peer),
      kicked: (reason) => {
        if (this.#subscriptions.get(peer) !== watch) return;
        this.#stopReceiving(peer);
        this.#reportEvent('kicked', peer, reason);
        this.#kicked.add(peer);
        this.#subscriptions.set(peer, {
          receipts: () => undefined,
          end: clock.after(KICKED_RETRY_MS, () => this.#subscribeTo(peer)),
        });
      },
    });
    this.#subscriptions.set(peer, watch);
  }

  #stopReceiving(peer: PeerId): void {
    this.#verifying.flush();
    this.#flooder.setSubscribedTo(peer, false);
    this.#port.scheduleTurn();
  }

  /** A frame of rumors. @throws RangeError when no honest peer sends it */
  #receiveFrame(peer: PeerId, frame: Uint8Array): void {
    if (this.#events.preverify === undefined || primitives().ed25519Preverify === undefined)
      return this.#deliver(peer, frame);
    // The link reuses the frame's memory once this call returns.
    const copy = new Uint8Array(frame);
    const rumors = this.#rumorsIn(copy);
    const preverify = (): Promise<unknown> | undefined =>
      rumors.length === 0 ? undefined : this.#events.preverify?.(rumors, peer);
    this.#verifying.add(copy.length, preverify, () => this.#deliver(peer, copy));
  }

  /** @throws RangeError for a malformed frame, so that it ends the link before the frame is queued */
  #rumorsIn(frame: Uint8Array): readonly BroadcastMessage[] {
    const rumors: BroadcastMessage[] = [];
    const reader = new RumorFrameReader();
    for (reader.open(frame); reader.next();) {
      if (reader.kind !== RUMOR) continue;
      const read = parseRumor(frame.subarray(reader.bodyAt, reader.end), this.#port.limits.maxPayloadBytes);
      if (typeof read !== 'string') rumors.push(read);
    }
    return rumors;
  }

  #deliver(peer: PeerId, frame: Uint8Array): void {
    if (this.#isClosed) return;
    this.#port.scheduleTurn();
    this.#flooder.receive(peer, frame, this.#port.clock.now());
  }

  /** See {@link SpreadPort.read}. */
  #read(half: string, body: Uint8Array, from: PeerId, hops: number): boolean | undefined {
    const read = this.#parse(half, body, from);
    return read && this.#events.received(read.mark, read.payload, from) && this.#count(read, from, hops);
  }

  #readAll(arrivals: readonly ReceivedRecord[], from: PeerId): readonly (boolean | undefined)[] {
    const all = arrivals.map(({ id, record }) => this.#parse(id, record.subarray(HEAD_BYTES), from));
    const valid = all.filter((read) => typeof read === 'object');
    const verdicts = this.#events.receivedAll!(valid, from);
    let next = 0;
    return all.map((read, i) => read && verdicts[next++] === true && this.#count(read, from, arrivals[i]!.hops));
  }

  /** @returns `undefined` if it is not the rumor with that id, `false` if we do not know its kind */
  #parse(
    half: string,
    body: Uint8Array,
    from: PeerId,
  ): (BroadcastMessage & { readonly id: RumorId }) | false | undefined {
    const read = parseRumor(body, this.#port.limits.maxPayloadBytes);
    if (typeof read === 'string') return this.#reportEvent('bad-rumor', from, read);
    const { kind, mark, payload } = read;
    const id = rumorId(this.name, mark, payload);
    if (!id.startsWith(half)) return this.#reportEvent('bad-rumor', from, 'wrong-id');
    return KNOWN_KINDS.includes(kind) && { id, mark, payload };
  }

  #count({ id, mark }: BroadcastMessage & { readonly id: RumorId }, from: PeerId, hops: number): true {
    const rumor = { id, mark, data: undefined, hops, src: from };
    this.counts.received += 1;
    if (hops > 0) this.counts.relayed += 1;
    if (this.#port.app?.isFollowed === false) return true;
    this.#port.report({ type: 'received', rumor });
    if (hops > 0) this.#port.report({ type: 'relayed', rumor: { ...rumor, hops: hops - 1 } });
    return true;
  }

  #reportEvent(name: string, peer: PeerId, reason: string): undefined {
    this.#port.report({ type: 'event', event: { name, peer, reason } });
  }
}

const half = new Uint8Array(HALF_ID_BYTES);
