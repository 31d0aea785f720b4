/**
 * In-memory flooding with lazy push. It uses the wire format of `src/runtime/exchange` (docs/protocol/topics.md), but
 * stores nothing on disk and retains nothing for offline peers.
 *
 * An author pushes a new message in full. Other nodes only send an Offer, since most neighbours already have the
 * message from the author. A node that is missing it sends a Want to one offering peer at a time. Offers to a neighbour
 * that has its own link to the author wait up to a second, so that they share a frame or become unnecessary.
 *
 * Receipts travel in the same frames (`receipt-records.ts`). In a busy topic they piggyback on the next frame. In a
 * quiet topic they leave at once, and the author then tells its neighbours who has the message, which cancels their
 * delayed Offers. Sans-I/O.
 */
import {
  ACK,
  ACK_AT,
  ACK_DELAY_MS,
  RumorFrameReader,
  RumorFrameWriter,
  HEAD_BYTES,
  ID_AT,
  OFFER,
  recordOf,
  RUMOR,
  WANT,
} from '../../../runtime/exchange/rumor-frame-format.ts';
import { HALF_ID_BYTES, readHex, type PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import type { PeerMetrics } from '../../../base/metrics-types.ts';
import { Slab } from '../../../base/util/slab.ts';
import {
  DELIVERED,
  deliveredBody,
  MAX_DELIVERED,
  peersIn,
  PROMPT,
  readBody,
  READS_RECEIPTS,
  RECEIPT,
  receiptBody,
  type RecordBody,
} from './receipt-records.ts';

/** The flooder's callbacks. All calls are synchronous, and byte arguments are valid only until the call returns. */
export interface FlooderPort {
  /**
   * Validates and delivers a new message.
   * @param id the first half of the message id, in hex
   * @returns whether the message may be forwarded; `undefined` if the body does not match the id
   */
  read(id: string, body: Uint8Array, from: PeerId, hops: number): boolean | undefined;
  /** Batch form of {@link read} for all new messages of a frame, and preferred if present. Returns one result each. */
  readAll?(arrivals: readonly ReceivedRecord[], from: PeerId): readonly (boolean | undefined)[];
  /** Receives the content of a neighbour's Receipt. Without this callback, neighbours send no Receipts. */
  readReceipt?(from: PeerId, content: Uint8Array): void;
  /**
   * Sends a frame to a subscriber.
   * @returns `false` if the link is now full
   */
  send(to: PeerId, frame: Uint8Array): boolean;
  /** Sends a frame of Acks and Wants to a peer that this node subscribes to. */
  reply(to: PeerId, frame: Uint8Array): void;
}

/** A received message whose id is new. `record` is the encoded message, and shares its memory with the frame. */
export interface ReceivedRecord {
  readonly id: string;
  readonly record: Uint8Array;
  readonly hops: number;
}

interface Message {
  /** The encoded message. `undefined` if the message is not forwarded, or its bytes were evicted from memory. */
  record: Uint8Array | undefined;
  /** The hops left at the peers that receive the message from this node; -1 if it is not forwarded. */
  readonly hops: number;
  readonly isOurs: boolean;
  /** The neighbour that pushed the message without an offer, which only its author does. */
  readonly author: PeerId | undefined;
  /** The peers that have the message, or were offered it. */
  readonly at: Set<PeerId>;
  /** For this node's own messages: the neighbours that sent a prompt Receipt. Once all have, each gets a Delivered. */
  confirmed?: Set<PeerId>;
}

/** A message that was offered and is still missing. */
interface Wanted {
  readonly id: Uint8Array;
  /** The peers that offered the message. The first `asked` of them were sent a Want. */
  readonly from: PeerId[];
  asked: number;
  untilMs: number;
}

const NO_ID: string = '00'.repeat(HALF_ID_BYTES);

/** The state for one peer that subscribes to this node, or that this node subscribes to. */
class Neighbour {
  isSubscriber = false;
  isSubscribedTo = false;
  /** Backpressure: the link to the peer is full. */
  isStalled = false;
  /** Messages waiting to be sent or offered to the peer, in order. */
  queue: Message[] = [];
  /** Authors to which this peer has its own link, judging by its Offers' hops. Offers of their messages are delayed. */
  readonly linkedAuthors = new Set<PeerId>();
  /** The deadline for sending or offering the messages in {@link queue}; `Infinity` if it is empty. */
  queueDueMs: number = Infinity;
  /** This node sent the peer an Ack with {@link NO_ACKS} on its current subscription. */
  knowsNoAcks = false;
  /** The peer's last Ack had {@link NO_ACKS}. Once `knowsNoAcks` is also set, this node stops acknowledging. */
  needsNoAcks = false;
  /** The peer's last Ack had {@link READS_RECEIPTS}. */
  readsReceipts = false;
  /** The id of the last new message from the peer, for the next Receipt to it. */
  lastId: string = NO_ID;
  /** The pending Receipt and Delivered records for the peer, by kind. `recordsDueMs` is their deadline. */
  readonly records = new Map<number, { readonly flags: number; readonly body: Uint8Array }>();
  recordsDueMs: number = Infinity;
  /** Ids of the messages for which the peer has sent a Want. */
  asked: Uint8Array[] = [];
  /** The Rumors and Offers received on the current subscription. `acked` counts those that need no further Ack. */
  received = 0;
  acked = 0;
  ackDueMs: number = Infinity;
  /** Ids of the messages to request from the peer in the next frame. */
  wants: Uint8Array[] = [];
  readonly counts = { told: 0, heard: 0, copies: 0, spared: 0 };
}

/** Message ids retained for deduplication (our choice). */
const MAX_MESSAGES = 8_192;
/**
 * The newest records retained for Wants and congested links. Up to {@link MAX_QUEUED} stay while they fit into 1 MiB,
 * so that a burst of small messages is not evicted before it is forwarded (our choice).
 */
const MAX_RECORDS = 256;
const MAX_RECORD_BYTES: number = 1_024 * 1_024;
/** The most messages queued for one peer. A slower peer misses the oldest (our choice). */
const MAX_QUEUED = 2_048;
/**
 * The delay of Offers to a peer that has its own link to the author. It ends early once `MAX_LAZY` wait: fewer than
 * `MAX_RECORDS`, so that an offered message is still there when requested (our choice).
 */
const LAZY_MS = 1_000;
const MAX_LAZY: number = MAX_RECORDS / 4;
/** How long a Receipt waits to piggyback on a frame (our choice: half the delay of the Offers that it can cancel). */
export const RECEIPT_MS = 500;
/** Flag in the hops byte of an Ack: its sender needs no Acks. The durable exchange needs them, and ignores the byte. */
const NO_ACKS = 1;
/** How long a Want may go unanswered before the next offering peer is asked (our choice). */
const WANT_TIMEOUT_MS = 2_000;

// All topics share one reader and one writer, which is safe because each frame is processed synchronously.
const reader = new RumorFrameReader();
const writer = new RumorFrameWriter();

export class Flooder {
  readonly #port: FlooderPort;
  /** Known messages, by the first half of their id in hex. */
  readonly #messages = new Map<string, Message>();
  readonly #wanted = new Map<string, Wanted>();
  readonly #neighbours = new Map<PeerId, Neighbour>();
  /** The messages whose encoded bytes (`Message.record`) are still in memory, oldest first. */
  readonly #recent: Message[] = [];
  #recentBytes = 0;
  /** Memory for received records. A slab suits them, because they are evicted in arrival order. */
  readonly #slab = new Slab();
  #lastReceiptMs = -Infinity;

  constructor(port: FlooderPort) {
    this.#port = port;
  }

  get metrics(): readonly PeerMetrics[] {
    return [...this.#neighbours].map(([peer, { counts, queue }]) => ({ peer, ...counts, waiting: queue.length }));
  }

  /** Notes that the peer's subscription to this node began or ended, and resets the sending state. */
  setSubscriber(peer: PeerId, isSubscriber: boolean): void {
    const neighbour = this.#neighbourOf(peer);
    Object.assign(neighbour, {
      isSubscriber,
      isStalled: false,
      queue: [],
      asked: [],
      needsNoAcks: false,
      readsReceipts: false,
    });
    neighbour.records.clear();
    this.#forgetIfUnused(peer);
  }

  /** Notes that this node's subscription to the peer began or ended, and resets the receiving state. */
  setSubscribedTo(peer: PeerId, isSubscribedTo: boolean): void {
    Object.assign(this.#neighbourOf(peer), {
      isSubscribedTo,
      received: 0,
      acked: 0,
      ackDueMs: Infinity,
      wants: [],
      knowsNoAcks: false,
    });
    if (!isSubscribedTo) for (const { linkedAuthors } of this.#neighbours.values()) linkedAuthors.delete(peer);
    // An outstanding Want may have gone to this peer, so all of them time out now.
    for (const wanted of this.#wanted.values()) wanted.untilMs = 0;
    this.#forgetIfUnused(peer);
  }

  /** Resumes sending to a peer whose link has room again. */
  drained(peer: PeerId): void {
    const neighbour = this.#neighbours.get(peer);
    if (neighbour !== undefined) neighbour.isStalled = false;
  }

  /** @param hops how many times in a row the message may be forwarded */
  publish(id: Uint8Array, body: Uint8Array, hops: number): void {
    this.#add(readHex(id, 0, HALF_ID_BYTES), recordOf(id, body), hops, true);
  }

  /**
   * Queues a Receipt for a neighbour, replacing any pending one.
   * @param content the Receipt's payload, which the flooder does not interpret: at most a few KB
   * @returns `false` if the neighbour does not read Receipts
   */
  sendReceipt(to: PeerId, content: Uint8Array, nowMs: number): boolean {
    const neighbour = this.#neighbours.get(to);
    if (neighbour?.readsReceipts !== true) return false;
    const isPrompt = Math.abs(nowMs - this.#lastReceiptMs) >= LAZY_MS;
    this.#lastReceiptMs = nowMs;
    neighbour.records.set(RECEIPT, { flags: isPrompt ? PROMPT : 0, body: receiptBody(neighbour.lastId, content) });
    if (isPrompt) neighbour.recordsDueMs = 0;
    return true;
  }

  /** Makes pending Receipts leave with the next {@link serve}. */
  hurryReceipts(): void {
    for (const neighbour of this.#neighbours.values()) neighbour.recordsDueMs = 0;
  }

  /**
   * Processes a frame from a peer that this node subscribes to.
   * @throws RangeError for a frame that violates the wire protocol
   */
  receive(from: PeerId, frame: Uint8Array, nowMs: number): void {
    const neighbour = this.#neighbours.get(from);
    if (neighbour?.isSubscribedTo !== true) return;
    const arrivals = new Map<string, ReceivedRecord>();
    let receipt: RecordBody | undefined;
    for (reader.open(frame); reader.next(DELIVERED);) {
      if (reader.kind > ACK) receipt = this.#readRecord(from) ?? receipt;
      if (reader.kind !== RUMOR && reader.kind !== OFFER) continue;
      neighbour.received += 1;
      if (neighbour.needsNoAcks && neighbour.knowsNoAcks) neighbour.acked = neighbour.received;
      else neighbour.ackDueMs = Math.min(neighbour.ackDueMs, nowMs + ACK_DELAY_MS);
      const id = readHex(reader.bytes, reader.at + ID_AT, HALF_ID_BYTES);
      const known = this.#messages.get(id);
      if (known !== undefined) {
        neighbour.counts.copies += 1;
        if (!known.at.has(from)) neighbour.counts.spared += 1;
        known.at.add(from);
        if (reader.kind === OFFER) this.#learnRoute(neighbour, known, reader.hops);
      } else if (arrivals.has(id)) neighbour.counts.copies += 1;
      else if (reader.kind === OFFER) this.#offered(id, from);
      else if (reader.length > 0)
        arrivals.set(id, { id, record: reader.bytes.subarray(reader.at, reader.end), hops: reader.hops });
      else this.#gone(id);
    }
    if (arrivals.size > 0) this.#arrived([...arrivals.values()], from, neighbour);
    if (receipt !== undefined) this.#port.readReceipt?.(from, receipt.rest);
  }

  /**
   * Processes a subscriber's frame of Acks and Wants.
   * @throws RangeError for a frame that violates the wire protocol
   */
  receiveReply(from: PeerId, frame: Uint8Array): void {
    const neighbour = this.#neighbours.get(from);
    for (reader.open(frame); reader.next();) {
      if (reader.kind === ACK && neighbour !== undefined) {
        neighbour.needsNoAcks = (reader.hops & NO_ACKS) !== 0;
        neighbour.readsReceipts = neighbour.isSubscriber && (reader.hops & READS_RECEIPTS) !== 0;
      }
      if (reader.kind !== WANT) continue;
      if (neighbour === undefined || neighbour.asked.length >= MAX_QUEUED)
        throw new RangeError('wants more than it was offered');
      neighbour.asked.push(reader.id);
      // The peer missed this author's message, so their link may be down. Stop delaying such Offers.
      const { author } = this.#messages.get(readHex(reader.bytes, reader.idAt, HALF_ID_BYTES)) ?? {};
      if (author !== undefined) neighbour.linkedAuthors.delete(author);
    }
  }

  /**
   * Sends all frames that are due.
   * @returns the ms until the next call is due, if nothing happens before
   */
  serve(nowMs: number): number {
    let dueMs = this.#wanted.size === 0 ? Infinity : this.#ask(nowMs);
    for (const [peer, neighbour] of this.#neighbours) {
      if (neighbour.queue.length > 0) neighbour.queueDueMs = Math.min(neighbour.queueDueMs, nowMs + LAZY_MS);
      if (neighbour.records.size > 0) neighbour.recordsDueMs = Math.min(neighbour.recordsDueMs, nowMs + RECEIPT_MS);
      if (neighbour.asked.length > 0 || neighbour.recordsDueMs <= nowMs || this.#isDue(neighbour, nowMs))
        this.#send(peer, neighbour);
      if (neighbour.records.size === 0) neighbour.recordsDueMs = Infinity;
      else if (!neighbour.isStalled) dueMs = Math.min(dueMs, neighbour.recordsDueMs);
      if (neighbour.queue.length === 0) neighbour.queueDueMs = Infinity;
      else if (!neighbour.isStalled) dueMs = Math.min(dueMs, neighbour.queueDueMs);
      if (neighbour.wants.length > 0 || neighbour.ackDueMs <= nowMs || neighbour.received - neighbour.acked >= ACK_AT)
        this.#reply(peer, neighbour, nowMs);
      dueMs = Math.min(dueMs, neighbour.ackDueMs);
    }
    // Evict messages from memory only after sending, or the first messages of a burst would never be sent.
    while (this.#recent.length > MAX_RECORDS && this.#recentBytes > MAX_RECORD_BYTES) this.#evictRecord();
    return Math.max(0, dueMs - nowMs);
  }

  #isDue({ queue, queueDueMs, linkedAuthors }: Neighbour, nowMs: number): boolean {
    if (queue.length === 0) return false;
    if (queueDueMs <= nowMs || queue.length >= MAX_LAZY) return true;
    return queue.some(({ author }) => author === undefined || !linkedAuthors.has(author));
  }

  /** An offer with the same hops as this node's shows that the peer also got the message straight from its author. */
  #learnRoute(neighbour: Neighbour, { author, hops }: Message, offeredHops: number): void {
    if (author !== undefined && offeredHops === hops && this.#neighbours.get(author)?.isSubscribedTo === true)
      neighbour.linkedAuthors.add(author);
  }

  /**
   * Processes the Receipt or Delivered record at the reader's position.
   * @returns the body if the record is a Receipt
   */
  #readRecord(from: PeerId): RecordBody | undefined {
    const body = readBody(reader.bytes.subarray(reader.end - reader.length, reader.end));
    const message = this.#messages.get(body.id);
    if (reader.kind === DELIVERED) {
      if (message?.author === from) for (const peer of peersIn(body)) this.#cancelOffer(message, peer, from);
      return undefined;
    }
    if (reader.hops === PROMPT && message?.isOurs === true) this.#confirm(body.id, message, from);
    return body;
  }

  /**
   * Notes that a neighbour has confirmed a message of this node. Once every neighbour that uses Receipts has, sends
   * them a Delivered record, which lists who has the message, so that they do not offer it to each other.
   */
  #confirm(id: string, message: Message, by: PeerId): void {
    const confirmed = (message.confirmed ??= new Set());
    const peers = [...this.#neighbours].flatMap(([peer, { readsReceipts }]) => (readsReceipts ? peer : []));
    if (peers.length < 2 || peers.length > MAX_DELIVERED || !peers.includes(by) || confirmed.has(by)) return;
    confirmed.add(by);
    if (!peers.every((peer) => confirmed.has(peer))) return;
    const body = deliveredBody(id, peers);
    for (const neighbour of peers.map((peer) => this.#neighbourOf(peer))) {
      neighbour.records.set(DELIVERED, { flags: 0, body });
      neighbour.recordsDueMs = 0;
    }
  }

  #cancelOffer(message: Message, peer: PeerId, author: PeerId): void {
    const neighbour = this.#neighbours.get(peer);
    if (neighbour === undefined) return;
    neighbour.queue = neighbour.queue.filter((one) => one !== message);
    neighbour.linkedAuthors.add(author);
  }

  #neighbourOf(peer: PeerId): Neighbour {
    const neighbour = this.#neighbours.get(peer) ?? new Neighbour();
    this.#neighbours.set(peer, neighbour);
    return neighbour;
  }

  #forgetIfUnused(peer: PeerId): void {
    const { isSubscriber, isSubscribedTo } = this.#neighbourOf(peer);
    if (!isSubscriber && !isSubscribedTo) this.#neighbours.delete(peer);
  }

  /** The peer that was asked no longer has the message, so the next peer is asked at once. */
  #gone(id: string): void {
    const wanted = this.#wanted.get(id);
    if (wanted !== undefined) wanted.untilMs = 0;
  }

  #arrived(arrivals: readonly ReceivedRecord[], from: PeerId, neighbour: Neighbour): void {
    const verdicts =
      this.#port.readAll?.(arrivals, from) ??
      arrivals.map(({ id, record, hops }) => this.#port.read(id, record.subarray(HEAD_BYTES), from, hops));
    for (const [i, { id, record, hops }] of arrivals.entries()) {
      const [travels, wanted] = [verdicts[i], this.#wanted.get(id)];
      if (travels === undefined) continue;
      neighbour.counts.heard += 1;
      neighbour.lastId = id;
      this.#wanted.delete(id);
      this.#add(id, record, travels ? hops - 1 : -1, false, [from, ...(wanted?.from ?? [])]);
    }
  }

  #add(id: string, record: Uint8Array, hops: number, isOurs: boolean, at: readonly PeerId[] = []): void {
    const author = at.length === 1 ? at[0] : undefined;
    const kept = hops < 0 ? undefined : isOurs ? record : this.#slab.copy(record);
    const message: Message = { record: kept, hops, isOurs, author, at: new Set(at) };
    this.#messages.set(id, message);
    // Evict in batches, because finding the oldest key of a Map skips over all deleted entries.
    if (this.#messages.size > MAX_MESSAGES + MAX_RECORDS) keepNewest(this.#messages, MAX_MESSAGES);
    if (hops < 0) return;
    this.#recentBytes += record.length;
    if (this.#recent.push(message) > MAX_QUEUED) this.#evictRecord();
    for (const [peer, { isSubscriber, queue }] of this.#neighbours)
      if (isSubscriber && !message.at.has(peer) && queue.push(message) > MAX_QUEUED) queue.shift();
  }

  #evictRecord(): void {
    const oldest = this.#recent.shift()!;
    this.#recentBytes -= oldest.record!.length;
    oldest.record = undefined;
  }

  #offered(id: string, from: PeerId): void {
    const wanted = this.#wanted.get(id) ?? { id: reader.id, from: [], asked: 0, untilMs: 0 };
    if (!wanted.from.includes(from)) wanted.from.push(from);
    this.#wanted.set(id, wanted);
    keepNewest(this.#wanted, MAX_MESSAGES);
  }

  /**
   * Requests each message whose Want timed out from another of the peers that offered it.
   * @returns the time of the next timeout
   */
  #ask(nowMs: number): number {
    let dueMs = Infinity;
    for (const [id, wanted] of this.#wanted) {
      if (nowMs >= wanted.untilMs) {
        const next = wanted.from[wanted.asked];
        if (next === undefined) this.#wanted.delete(id);
        else this.#neighbours.get(next)?.wants.push(wanted.id);
        wanted.asked += 1;
        wanted.untilMs = nowMs + WANT_TIMEOUT_MS;
      }
      dueMs = Math.min(dueMs, wanted.untilMs);
    }
    return dueMs;
  }

  #send(to: PeerId, neighbour: Neighbour): void {
    while (!neighbour.isStalled && neighbour.asked.length > 0) {
      const id = neighbour.asked.shift()!;
      const { record, hops = 0 } = this.#messages.get(readHex(id, 0, HALF_ID_BYTES)) ?? {};
      this.#makeRoom(to, neighbour, record?.length ?? HEAD_BYTES);
      if (record === undefined) writer.head(RUMOR, 0, 0, id);
      else writer.rumor(record, hops);
    }
    while (!neighbour.isStalled && neighbour.queue.length > 0) {
      const { record, hops, isOurs, at } = neighbour.queue.shift()!;
      if (record === undefined || at.has(to)) continue;
      at.add(to);
      neighbour.counts.told += 1;
      this.#makeRoom(to, neighbour, isOurs ? record.length : HEAD_BYTES);
      if (isOurs) writer.rumor(record, hops);
      else writer.head(OFFER, hops, record.length, record, ID_AT);
    }
    for (const [kind, { flags, body }] of neighbour.isStalled ? [] : neighbour.records) {
      this.#makeRoom(to, neighbour, HEAD_BYTES + body.length);
      writer.other(kind | (flags << 8), body);
      neighbour.records.delete(kind);
    }
    if (!writer.isEmpty) neighbour.isStalled = !this.#port.send(to, writer.take());
  }

  #makeRoom(to: PeerId, neighbour: Neighbour, bytes: number): void {
    if (!writer.hasRoom(bytes)) neighbour.isStalled = !this.#port.send(to, writer.take());
  }

  /**
   * Sends Wants and an Ack. The Ack is held back while a message that this peer offered is still missing, because a
   * peer need not answer a Want once its Offer has been acknowledged.
   */
  #reply(to: PeerId, neighbour: Neighbour, nowMs: number): void {
    for (const id of neighbour.wants.splice(0)) {
      if (!writer.hasRoom(HEAD_BYTES)) this.#port.reply(to, writer.take());
      writer.head(WANT, 0, 0, id);
    }
    const isWaiting = [...this.#wanted.values()].some(({ from }) => from.includes(to));
    neighbour.ackDueMs = isWaiting ? nowMs + ACK_DELAY_MS : Infinity;
    const flags = NO_ACKS | (this.#port.readReceipt === undefined ? 0 : READS_RECEIPTS);
    if (!isWaiting) writer.count(ACK | (flags << 8), (neighbour.acked = neighbour.received));
    neighbour.knowsNoAcks ||= !isWaiting;
    if (!writer.isEmpty) this.#port.reply(to, writer.take());
  }
}
