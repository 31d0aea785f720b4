/**
 * One connection to a broker, in the part of MQTT 3.1.1 over WebSocket that circuits need: a clean session, QoS 0, and
 * nothing retained. It ends at its first fault. I/O adapter.
 */
import { openWebSocket } from '#ws';
import type { Clock } from '../../base/clock.ts';
import { primitives } from '../../base/crypto/index.ts';
import { readHex } from '../../base/ids.ts';
import { concat } from '../../base/util/concat.ts';
import type { PlainWebSocket } from '../../transport/ws/plain-web-socket.ts';
import { MAX_SEALED_BYTES } from './circuit-packets.ts';
import { PacketReader, type Packet } from './packet-reader.ts';

/** A broker that needs a login. @beta */
export interface MqttBroker {
  /** Its WebSocket URL, such as `wss://broker.example:8884/mqtt`. */
  readonly url: string;
  /** The login at this broker. Neither it nor the password enters an address or an invite. */
  readonly username?: string | undefined;
  /** Needs a `username`. */
  readonly password?: string | undefined;
}

export interface MqttClientListener {
  /** The broker has confirmed all subscriptions so far. */
  onSubscribed(): void;
  onMessage(topic: string, payload: Uint8Array): void;
  /** Comes once, and not after `close`. @param fault completes a sentence that begins with the broker */
  onFault(fault: string): void;
}

const [CONNECT, CONNACK, PUBLISH, SUBSCRIBE, SUBACK] = [0x10, 0x20, 0x30, 0x82, 0x90];
const [PINGREQ, PINGRESP, DISCONNECT] = [0xc0, 0xd0, 0xe0];
const [RETAIN, CLEAN_SESSION, HAS_PASSWORD, HAS_USERNAME] = [0x01, 0x02, 0x40, 0x80];
const PROTOCOL_LEVEL = 4;
const LOGIN_REFUSALS: readonly unknown[] = [4, 5];
const NOT_MQTT = 'does not speak MQTT 3.1.1';

/** Three times the interval at which the timers of a hidden tab fire. */
const KEEP_ALIVE_SECONDS = 180;
/** Below the 30 s after which home routers begin to forget an idle connection. */
const PING_INTERVAL_MS = 25_000;
/** How long the broker may take to accept the connection, or stay silent after a ping (our choice). */
const ANSWER_MS = 10_000;
/** The most bytes in one WebSocket message from the broker, and unsent to it (our choice: 64 full circuits). */
export const MAX_SOCKET_BYTES: number = 16 * 1024 * 1024;
/** How long the client's message to itself may take. It is below a dial's timeout, whose error so names the cause. */
const ECHO_MS = 5_000;
const MAX_TOPIC_BYTES = 64;

export class MqttClient {
  readonly #clock: Clock;
  readonly #listener: MqttClientListener;
  readonly #reader = new PacketReader(2 + MAX_TOPIC_BYTES + MAX_SEALED_BYTES);
  readonly #topics = new Set<string>();
  #socket: PlainWebSocket | undefined;
  #state: 'connecting' | 'connected' | 'closed' = 'connecting';
  #subscribes = 0;
  #subacks = 0;
  #isHeard = false;
  /** A broker may confirm a forbidden subscription, and drop its messages. So the client first sends itself one. */
  #echo: 'unsent' | 'awaited' | 'heard' = 'unsent';
  #cancelTimer: () => void;

  constructor(broker: MqttBroker, clock: Clock, listener: MqttClientListener) {
    this.#clock = clock;
    this.#listener = listener;
    this.#cancelTimer = clock.after(ANSWER_MS, () => this.#fail('does not answer'));
    openWebSocket(broker.url, 'mqtt', MAX_SOCKET_BYTES).then(
      (socket) => this.#attach(socket, broker),
      (error: Error) => this.#fail(`cannot be dialled from here (${error.message})`),
    );
  }

  /** Whether the broker has accepted the connection and every subscription, and forwards messages. */
  get isReady(): boolean {
    return this.#state === 'connected' && this.#subacks >= this.#subscribes && this.#echo === 'heard';
  }

  subscribe(topic: string): void {
    if (this.#topics.has(topic)) return;
    this.#topics.add(topic);
    if (this.#state === 'connected') this.#sendSubscribe(topic);
  }

  publish(topic: string, payload: Uint8Array): void {
    if (this.#state === 'connected') this.#send(PUBLISH, text(topic), payload);
  }

  /** Pings the broker, and fails unless it sends something soon. */
  ping(): void {
    if (!this.isReady) return;
    this.#isHeard = false;
    this.#send(PINGREQ);
    this.#after(ANSWER_MS, () => {
      if (this.#isHeard) this.#after(PING_INTERVAL_MS - ANSWER_MS, () => this.ping());
      else this.#fail('has stopped answering');
    });
  }

  /** Sends what is buffered, then closes. */
  close(): void {
    if (this.#state === 'connected') this.#send(DISCONNECT);
    this.#state = 'closed';
    this.#cancelTimer();
    this.#socket?.close();
  }

  #attach(socket: PlainWebSocket, broker: MqttBroker): void {
    this.#socket = socket;
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => this.#send(CONNECT, ...connectFields(broker));
    socket.onmessage = ({ data }) =>
      typeof data === 'string' ? this.#fail(NOT_MQTT) : this.#onChunk(new Uint8Array(data as ArrayBuffer));
    // Browsers hide the cause of an error.
    socket.onerror = ({ message }) => this.#fail(message ? `cannot be reached (${message})` : 'cannot be reached');
    socket.onclose = () => this.#fail('closed the connection');
    if (this.#state === 'closed') socket.close();
  }

  #onChunk(chunk: Uint8Array): void {
    this.#isHeard = true;
    for (const packet of this.#reader.read(chunk)) {
      if (this.#state === 'closed') return;
      if (packet === undefined) this.#fail(NOT_MQTT);
      else if (this.#state === 'connecting') this.#onConnack(packet);
      else this.#onPacket(packet);
    }
  }

  #onConnack({ header, body: [, code] }: Packet): void {
    if (header !== CONNACK || code === undefined) return this.#fail(NOT_MQTT);
    if (LOGIN_REFUSALS.includes(code)) return this.#fail('refused the login: check `username` and `password`');
    if (code !== 0) return this.#fail(`refused the connection with the return code ${code}`);
    this.#state = 'connected';
    for (const topic of this.#topics) this.#sendSubscribe(topic);
  }

  #onPacket({ header, body }: Packet): void {
    if (header === PUBLISH) {
      const end = 2 + (((body[0] ?? 0) << 8) | (body[1] ?? 0));
      if (end > body.length) return this.#fail(NOT_MQTT);
      if (this.#echo === 'awaited') {
        this.#echo = 'heard';
        this.#onProgress();
        if (body.length === end + 1) return;
      }
      if (end <= 2 + MAX_TOPIC_BYTES)
        this.#listener.onMessage(String.fromCharCode(...body.subarray(2, end)), body.subarray(end));
    } else if (header === SUBACK && this.#subacks < this.#subscribes) {
      if (body[2] !== 0) return this.#fail('refused a subscription: allow the topics `hearsay/+`');
      this.#subacks += 1;
      this.#onProgress();
    } else if (header !== PINGRESP && header !== (PUBLISH | RETAIN)) this.#fail(NOT_MQTT);
  }

  #onProgress(): void {
    if (this.isReady) {
      this.#after(PING_INTERVAL_MS, () => this.ping());
      this.#listener.onSubscribed();
    } else if (this.#echo === 'unsent') {
      this.#echo = 'awaited';
      this.#after(ECHO_MS, () => this.#fail('drops messages: allow reading and writing the topics `hearsay/+`'));
      this.publish([...this.#topics][0]!, Uint8Array.of(0));
    }
  }

  #sendSubscribe(topic: string): void {
    this.#subscribes += 1;
    this.#after(ANSWER_MS, () => this.#fail('does not answer'));
    this.#send(SUBSCRIBE, twoBytes(this.#subscribes), text(topic), Uint8Array.of(0));
  }

  #send(header: number, ...fields: readonly Uint8Array[]): void {
    const length = fields.reduce((sum, field) => sum + field.length, 0);
    if (this.#socket!.bufferedAmount + length > MAX_SOCKET_BYTES) return this.#fail('has stopped reading');
    this.#socket!.send(concat([Uint8Array.of(header, ...varint(length)), ...fields]));
  }

  #after(delayMs: number, run: () => void): void {
    this.#cancelTimer();
    if (this.#state !== 'closed') this.#cancelTimer = this.#clock.after(delayMs, run);
  }

  #fail(fault: string): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#socket?.terminate?.();
    this.close();
    this.#listener.onFault(fault);
  }
}

function connectFields({ username, password }: MqttBroker): readonly Uint8Array[] {
  const flags =
    CLEAN_SESSION | (username === undefined ? 0 : HAS_USERNAME) | (password === undefined ? 0 : HAS_PASSWORD);
  // Every broker must accept 23 letters and digits [MQTT-3.1.3-5].
  const clientId = readHex(primitives().randomBytes(11), 0, 11);
  const payload = [clientId, username, password].flatMap((field) => (field === undefined ? [] : [text(field)]));
  return [text('MQTT'), Uint8Array.of(PROTOCOL_LEVEL, flags), twoBytes(KEEP_ALIVE_SECONDS), ...payload];
}

function text(value: string): Uint8Array {
  const bytes = new TextEncoder().encode(value);
  return concat([twoBytes(bytes.length), bytes]);
}

function twoBytes(value: number): Uint8Array {
  return Uint8Array.of(value >> 8, value);
}

function varint(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >> 7)];
}
