/**
 * A second implementation of the protocol, written from docs/protocol. It imports nothing from `src`, so it also shows
 * that the document is complete. It proves who it is, as every peer must, and then sends whatever an attack wants.
 */
import { WebSocket } from 'ws';
import {
  ack,
  message,
  read,
  reasonIn,
  recordsIn,
  text1,
  text2,
  TOPIC_BYTES,
  topicFor,
  u32,
  type ExchangeRecord,
  type Message,
  type MessageType,
} from './messages.ts';
import { Handshake, newKeys, type Cipher, type Keys, type Network, type Version } from './noise.ts';
import { encode } from './payload.ts';

const MAX_FRAME_BYTES = 65_519;
const MAX_CHUNK_BYTES = 32_768;
/** Kinds of records. */
const [LAST, MORE, CONTROL] = [0, 1, 2];
const [PING, PONG, GOAWAY] = [0, 1, 2];
/** Sent bytes that may wait for the line. */
const MAX_WAITING_BYTES = 1_048_576;

export interface DialOptions {
  readonly keys?: Keys;
  readonly network?: Network;
  /** Our own IP address. All of 127.0.0.0/8 leads to this machine. */
  readonly from?: string;
  /** By default the first. */
  readonly version?: Version;
}

export class Peer {
  readonly keys: Keys;
  /** Who answered. */
  victim: Buffer = Buffer.alloc(0);
  /** Messages that nobody has taken yet. */
  readonly inbox: Message[] = [];
  /** Resolves with the reason that the other side gave, or with '' if there was none. */
  readonly closed: Promise<string>;
  isUp = false;
  readonly #network: Network;
  readonly #socket: WebSocket;
  #sending: Cipher | undefined;
  #receiving: Cipher | undefined;
  #chunks: Buffer[] = [];
  #reason = '';
  #numbers = 0;
  /** How many rumors and offers came, by subscription. */
  readonly #came = new Map<number, number>();
  #changed: () => void = () => undefined;
  #change: Promise<void> = new Promise((resolve) => (this.#changed = resolve));

  /** Resolves when the other side has let us in. @throws with its reason if it did not */
  static async dial(address: string, options: DialOptions = {}): Promise<Peer> {
    const peer = new Peer(address, options);
    const ended = peer.closed.then((reason) => {
      throw new Error(`refused: ${reason}`);
    });
    ended.catch(() => undefined);
    while (!peer.isUp) await Promise.race([peer.#change, ended]);
    return peer;
  }

  private constructor(
    address: string,
    { keys = newKeys('ed25519'), network = { id: 'hearsay' }, from, version }: DialOptions,
  ) {
    this.keys = keys;
    this.#network = network;
    this.#socket = new WebSocket(address.replace(/#.*/, ''), 'hearsay.v1', {
      perMessageDeflate: false,
      ...(from !== undefined && { localAddress: from }),
    });
    const handshake = new Handshake(keys, network, version);
    this.#socket.on('open', () => this.#socket.send(handshake.hello()));
    this.#socket.on('message', (bytes: Buffer) => this.#received(handshake, bytes));
    this.#socket.on('error', (error) => (this.#reason ||= error.message));
    this.closed = new Promise((resolve) => {
      this.#socket.on('close', () => {
        this.isUp = false;
        this.#wake();
        resolve(this.#reason);
      });
    });
  }

  /** Seals messages, many in one frame. Resolves when the line has taken most of what we sent. */
  async send(...messages: readonly Buffer[]): Promise<void> {
    let frame: Buffer[] = [];
    let bytes = 0;
    for (const record of messages.flatMap(recordsOf)) {
      if (bytes + record.length > MAX_FRAME_BYTES) {
        this.frame(Buffer.concat(frame));
        [frame, bytes] = [[], 0];
      }
      frame.push(record);
      bytes += record.length;
    }
    this.frame(Buffer.concat(frame));
    while (this.#socket.bufferedAmount > MAX_WAITING_BYTES)
      await new Promise((resolve) => this.#socket.send(this.#seal(recordOf(CONTROL, Buffer.of(PONG))), resolve));
  }

  /** Seals a frame as it is. */
  frame(plain: Buffer): void {
    this.raw(this.#seal(plain));
  }

  /** Sends a message of the WebSocket. */
  raw(bytes: Buffer): void {
    this.#socket.send(bytes, () => undefined);
  }

  /** What we call an agent in messages to the victim. */
  topic(agent: string): Buffer {
    return topicFor(this.#network.id, agent, this.keys.id, this.victim);
  }

  /** What the victim calls it in messages to us: the ids the other way round. */
  theirTopic(agent: string): Buffer {
    return topicFor(this.#network.id, agent, this.victim, this.keys.id);
  }

  /** A Poke, to send. */
  poke(agent: string, mark: string, data: Buffer, number: number = this.number()): Buffer {
    return message('Poke', u32(number), this.topic(agent), text1(mark), data);
  }

  /** Pokes and waits. @returns the refusal, or '' */
  async ask(agent: string, mark: string, data: unknown): Promise<string> {
    const number = this.number();
    await this.send(this.poke(agent, mark, encode(data), number));
    return reasonIn(await this.next('PokeAck', (answer) => answer.number === number));
  }

  /** Adds the victim as a pal. */
  hey(): Promise<string> {
    return this.ask('pals', 'pals-gesture', {
      kind: 'hey',
      seq: Date.now(),
      incarnation: this.keys.id.toString('hex', 0, 16),
    });
  }

  /** @returns the number of the subscription, and the refusal, or '' */
  async watch(agent: string, path: string): Promise<{ readonly sub: number; readonly refused: string }> {
    const sub = this.number();
    await this.send(message('Watch', u32(sub), this.topic(agent), text2(path)));
    return { sub, refused: reasonIn(await this.next('WatchAck', ({ number }) => number === sub)) };
  }

  /** Waits until the victim hears an agent of ours, and accepts. @returns the number of its subscription */
  async heardOn(agent: string): Promise<number> {
    const topic = this.theirTopic(agent);
    const { number } = await this.next('Watch', ({ rest }) => rest.subarray(0, TOPIC_BYTES).equals(topic));
    await this.send(message('WatchAck', u32(number), text2('')));
    return number;
  }

  /** Takes the next rumors of a subscription of ours, and acknowledges them. */
  async rumors(sub: number): Promise<readonly ExchangeRecord[]> {
    const records = recordsIn((await this.next('Rumors', ({ number }) => number === sub)).rest);
    const came = (this.#came.get(sub) ?? 0) + records.length;
    this.#came.set(sub, came);
    await this.send(message('Receipts', u32(sub), ack(came)));
    return records;
  }

  /** Takes a message from the inbox, or waits for it. @throws when the connection ends */
  async next(type: MessageType, fits: (one: Message) => boolean = () => true): Promise<Message> {
    for (;;) {
      const at = this.inbox.findIndex((one) => one.type === type && fits(one));
      const found = at < 0 ? undefined : this.inbox.splice(at, 1)[0];
      if (found !== undefined) return found;
      if (!this.isUp) throw new Error(`closed: ${this.#reason}`);
      await this.#change;
    }
  }

  /** Resolves when the victim has read everything: it answers in order. */
  async settled(): Promise<void> {
    await this.ask('nothing', 'nothing', null);
  }

  async close(): Promise<void> {
    this.#socket.terminate();
    await this.closed;
  }

  /** A number for a poke or a subscription. */
  number(): number {
    this.#numbers += 1;
    return this.#numbers;
  }

  #seal(plain: Buffer): Buffer {
    return this.#sending?.seal(plain) ?? plain;
  }

  #received(handshake: Handshake, bytes: Buffer): void {
    if (this.#receiving === undefined) {
      if (bytes.length < 100) return this.#refused(bytes);
      const { peer, last, sending, receiving } = handshake.answer(bytes);
      this.victim = peer;
      this.#socket.send(last);
      [this.#sending, this.#receiving] = [sending, receiving];
      return;
    }
    if (bytes.length < 16) return this.#refused(bytes);
    this.#read(this.#receiving.open(bytes));
    this.#wake();
  }

  #refused([code = 0]: Buffer): void {
    this.#reason = ['', 'version', 'network', 'key', 'clock'][code] ?? '';
    this.#socket.close();
  }

  #read(frame: Buffer): void {
    for (let at = 0; at < frame.length;) {
      let head = 0;
      for (let shift = 0, byte = 128; byte >= 128; shift += 7, at += 1) {
        byte = frame.readUInt8(at);
        head |= (byte & 127) << shift;
      }
      this.#take(head & 3, frame.subarray(at, at + (head >> 2)));
      at += head >> 2;
    }
  }

  #take(kind: number, bytes: Buffer): void {
    if (kind === CONTROL) return this.#control(bytes);
    this.isUp = true;
    this.#chunks.push(bytes);
    if (kind === MORE) return;
    const whole = read(Buffer.concat(this.#chunks));
    this.#chunks = [];
    if (whole === undefined) return;
    this.inbox.push(whole);
    // We run no agents. A node that passes a rumor on then asks another peer.
    if (whole.type === 'Poke') void this.send(message('PokeAck', u32(whole.number), text2('forbidden')));
  }

  #control(bytes: Buffer): void {
    if (bytes[0] === GOAWAY) {
      this.#reason = bytes.toString('latin1', 1);
      this.frame(recordOf(CONTROL, Buffer.of(GOAWAY)));
      this.#socket.close();
    } else {
      this.isUp = true;
      if (bytes[0] === PING) this.frame(recordOf(CONTROL, Buffer.of(PONG)));
    }
  }

  #wake(): void {
    const changed = this.#changed;
    this.#change = new Promise((resolve) => (this.#changed = resolve));
    changed();
  }
}

function recordsOf(bytes: Buffer): Buffer[] {
  const records: Buffer[] = [];
  for (let at = 0; at === 0 || at < bytes.length; at += MAX_CHUNK_BYTES)
    records.push(recordOf(at + MAX_CHUNK_BYTES < bytes.length ? MORE : LAST, bytes.subarray(at, at + MAX_CHUNK_BYTES)));
  return records;
}

/** A record of a frame. */
export function recordOf(kind: number, bytes: Buffer): Buffer {
  const head: number[] = [];
  for (let left = (bytes.length << 2) | kind; left > 0 || head.length === 0; left >>>= 7)
    head.push((left & 127) | (left > 127 ? 128 : 0));
  return Buffer.concat([Buffer.from(head), bytes]);
}
