/**
 * The transport of a group: in-memory broadcast to all peers that know a topic's name, and unicast to one neighbour. It
 * connects `flooder.ts` to the links. See docs/protocol/topics.md.
 *
 * This node subscribes to every peer that may know the name: its pals, and its neighbours in the topic's overlay. They
 * subscribe to it likewise. Messages never reach the disk here. A caller that needs durability saves a message first,
 * with `durable-values.ts`, and then publishes it. I/O adapter.
 */
import type { AgentEventName } from '../../../base/agent-event-names.ts';
import type { Report } from '../../../base/agent.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import type { Clock } from '../../../base/clock.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { ACK, RumorFrameReader, HEAD_BYTES, RUMOR } from '../../../runtime/exchange/rumor-frame-format.ts';
import { HALF_ID_BYTES, writeHex, type PeerId, type RumorId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { RUMORS_PATH } from '../../../marks/reserved-paths.ts';
import { encodeRumor, KNOWN_KINDS, parseRumor, rumorId } from '../../../marks/rumor-format.ts';
import type { PeerMetrics } from '../../../base/metrics-types.ts';
import type { RemoteSubscriber, RemoteAgents, RemoteWatch } from '../../../runtime/common/remote-agent-interfaces.ts';
import { Flooder, type ReceivedRecord } from './flooder.ts';
import { DELIVERED, readBody } from './receipt-records.ts';
import { SignaturePreverifyQueue } from '../../../runtime/common/signature-preverify-queue.ts';

export interface BroadcastPort {
  readonly our: PeerId;
  readonly clock: Clock;
  readonly limits: Pick<NodeLimits, 'maxPayloadBytes'>;
  readonly peers: RemoteAgents;
  /** The hashed name of the topic on the wire. */
  readonly wireName: string;
  /** Whether the user added the peer as a pal, or the peer added the user. */
  isPal(peer: PeerId): boolean;
  pals(): Iterable<PeerId>;
  /**
   * Joins the topic's overlay.
   * @returns a function that leaves the overlay
   */
  join(changed: (type: 'up' | 'down', peer: PeerId) => void): () => void;
  /** Asks the peer to become a neighbour in the topic's HyParView overlay. */
  seek(peer: PeerId): void;
  /** Schedules a call of {@link Broadcast.serve}, which sends the frames that are due, for the end of the next turn. */
  scheduleTurn(): void;
  /** `isFollowed` says whether the app listens for per-message reports. Without an app handle, they are always made. */
  readonly app: { readonly isFollowed: boolean } | undefined;
  report(report: Report): void;
}

/** A received broadcast message. */
export interface BroadcastMessage {
  readonly mark: string;
  readonly payload: Uint8Array;
}

/** The callbacks of the code that opened a broadcast, such as a group. They must not throw. */
export interface BroadcastEvents {
  /** A neighbour subscribed to this node. `neighbourDown` follows when its subscription ends. */
  neighbourUp(peer: PeerId): void;
  neighbourDown(peer: PeerId): void;
  /**
   * Receives a broadcast message. `payload` is valid only until the call returns.
   * @returns whether the message may be forwarded
   */
  received(mark: string, payload: Uint8Array, from: PeerId): boolean;
  /**
   * Batch form of {@link received} for the new messages of one frame, and preferred if present.
   * @returns for each message, whether it may be forwarded
   */
  receivedAll?(all: readonly BroadcastMessage[], from: PeerId): readonly boolean[];
  /** Pre-verifies the signatures of a frame's messages, where WebCrypto is faster. Must change no state. */
  preverify?(all: readonly BroadcastMessage[], from: PeerId): Promise<unknown>;
  /** Receives the content of a neighbour's {@link Broadcast.sendReceipt}, valid only until the call returns. */
  receivedReceipt?(from: PeerId, content: Uint8Array): void;
  /** Receives a unicast message. Call `answer` once its effects are on disk, or with a reason to refuse it. */
  receivedUnicast(from: PeerId, mark: string, payload: Uint8Array, answer: (refused?: string) => void): void;
}

/** The hop limit of a broadcast (Urbit's maximum). */
const MAX_HOPS = 15;
/** The delay before subscribing again after a kick, in ms (Urbit). */
const KICKED_RETRY_MS = 15_000;

export class Broadcast {
  readonly name: string;
  /** Message counts since the broadcast was opened, for metrics. */
  readonly counts: Record<'published' | 'received' | 'relayed', number> = { published: 0, received: 0, relayed: 0 };
  readonly #port: BroadcastPort;
  readonly #events: BroadcastEvents;
  readonly #flooder: Flooder;
  readonly #overlay = new Set<PeerId>();
  /** This node's subscriptions, by peer. */
  readonly #subscriptions = new Map<PeerId, RemoteWatch>();
  /** Peers that ended this node's subscription. Each has a timer in `#subscriptions` that resubscribes. */
  readonly #kicked = new Set<PeerId>();
  readonly #subscribers = new Map<PeerId, RemoteSubscriber>();
  readonly #verifying = new SignaturePreverifyQueue();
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

  /** Joins the overlay, subscribes to pals and retries refused watches. Call it once watches are routed here. */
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

  /** The peers that subscribe to this broadcast at this node. */
  get neighbours(): readonly PeerId[] {
    return [...this.#subscribers.keys()];
  }

  /**
   * Asks a peer to become a neighbour in the topic's overlay, and dials it if needed. A connected peer that has not
   * opened the topic yet remembers the request. Once it opens the topic, it asks this node to become its neighbour.
   */
  seek(peer: PeerId): void {
    if (!this.#isClosed && !this.#subscribers.has(peer)) this.#port.seek(peer);
  }

  get metrics(): readonly PeerMetrics[] {
    return this.#flooder.metrics;
  }

  /**
   * Broadcasts a message at the end of this turn or the next.
   * @param hops how many times in a row it may be forwarded. With 0, only neighbours receive it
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

  /**
   * Sends a message to one neighbour.
   * @param answer called once, with a reason if the message was not accepted
   */
  unicast(to: PeerId, mark: string, payload: Uint8Array, answer: (refused: string | undefined) => void): void {
    this.#port.peers.poke(to, this.#port.wireName, mark, payload, answer);
  }

  /**
   * Sends a receipt to a neighbour, piggybacked on another frame or after a short delay.
   * @returns `false` if the neighbour does not read receipts
   */
  sendReceipt(to: PeerId, content: Uint8Array): boolean {
    this.#port.scheduleTurn();
    return this.#flooder.sendReceipt(to, content, this.#port.clock.now());
  }

  /** Makes pending receipts leave at the end of this turn or the next. */
  hurryReceipts(): void {
    this.#flooder.hurryReceipts();
    this.#port.scheduleTurn();
  }

  /** Leaves the overlay, and ends all subscriptions in both directions. */
  close(): void {
    this.#isClosed = true;
    this.#alarm.stop();
    this.#leave();
    for (const watch of this.#subscriptions.values()) watch.end();
    for (const listener of [...this.#subscribers.values()]) listener.end('stopped');
  }

  // The methods below are called by the agent runtime (`host.ts`), not by the code that opened the broadcast.

  /** Handles a peer's watch. A broadcast has only one path to watch, `RUMORS_PATH`, and refuses any other. */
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
    // If the peer kicked this node because it stopped, its watch shows that it runs the topic again.
    if (this.#kicked.has(peer)) this.#subscribeTo(peer);
  }

  /** Handles a peer's unicast message. */
  poked(from: PeerId, mark: string, payload: Uint8Array, answer: (refused?: string) => void): void {
    // A link delivers in order: a poke must not overtake rumors that wait for pre-verification.
    this.#verifying.flush();
    this.#events.receivedUnicast(from, mark, payload, answer);
  }

  /** Subscribes to the peer or unsubscribes, after it became or ceased to be a pal or an overlay neighbour. */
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

  /** Sends all frames that are due, and sets the timer for the next ones. */
  serve(): void {
    if (this.#isClosed) return;
    const nowMs = this.#port.clock.now();
    const delayMs = this.#flooder.serve(nowMs);
    if (delayMs === Infinity) this.#alarm.clear();
    else this.#alarm.set(nowMs + delayMs);
  }

  #subscribeTo(peer: PeerId): void {
    const { peers, wireName, clock } = this.#port;
    // After a kick, `end` cancels the retry timer.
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

  /**
   * Delivers a frame's messages, at once or after pre-verification.
   * @throws RangeError for a frame that violates the wire protocol
   */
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
    for (reader.open(frame); reader.next(DELIVERED);) {
      if (reader.kind > ACK) readBody(frame.subarray(reader.end - reader.length, reader.end));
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

  /** See `FlooderPort.read`. */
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

  /** @returns `undefined` if the rumor is malformed or does not match its id, `false` if its kind is unknown */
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

  #reportEvent(name: AgentEventName, peer: PeerId, reason: string): undefined {
    this.#port.report({ type: 'event', event: { name, peer, reason } });
  }
}

const half = new Uint8Array(HALF_ID_BYTES);
