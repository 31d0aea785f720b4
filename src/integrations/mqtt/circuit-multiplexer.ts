/** Opens and accepts the circuits through one broker, and is connected while any is needed. I/O adapter. */
import { onPageHide } from '#platform';
import type { Clock } from '../../base/clock.ts';
import { primitives } from '../../base/crypto/index.ts';
import { HearsayError } from '../../base/errors.ts';
import { readHex } from '../../base/ids.ts';
import { parseAddress } from '../../transport/address/address.ts';
import { unreachable, type Connection, type Listening } from '../../transport/transport.ts';
import { BrokerCircuit } from './broker-circuit.ts';
import { BrokerConnection } from './broker-connection.ts';
import {
  ACCEPT,
  CIRCUIT_ID_BYTES,
  circuitIdIn,
  inboxOf,
  OPEN,
  openPacket,
  sealPacket,
  TOPIC_ID_BYTES,
  topicOf,
  type CircuitPacket,
  type Route,
} from './circuit-packets.ts';
import type { MqttBroker } from './mqtt-client.ts';

export interface Callee {
  onConnection(connection: Connection): void;
  onRefused(reason: string, host: string): void;
}

interface Inbox extends Callee {
  readonly key: Uint8Array;
  onUp(): void;
}

/** This end of a circuit, or of a dial. */
interface Endpoint {
  readonly key: Uint8Array;
  receive(packet: CircuitPacket): void;
  lose(): void;
}

/** As many as the sockets of a WebSocket listener. A node's own limits on handshakes and links are lower. */
export const MAX_CIRCUITS = 1_024;
/** A dial repeats its `OPEN`: the callee may be reconnecting, and a cluster takes time to spread a subscription. */
const OPEN_INTERVAL_MS = 1_000;
const MAX_OPENS = 4;

export class CircuitMultiplexer {
  readonly #broker: MqttBroker;
  readonly #host: string;
  readonly #clock: Clock;
  readonly #inboxes = new Map<string, Inbox>();
  /** By the topic on which they receive, and their circuit id. */
  readonly #endpoints = new Map<string, Endpoint>();
  /** Names the topic on which callees answer this node's dials. */
  readonly #replyId = primitives().randomBytes(TOPIC_ID_BYTES);
  #connection: BrokerConnection | undefined;
  #stopWatchingPage: () => void = () => undefined;

  constructor(broker: MqttBroker, clock: Clock) {
    this.#broker = broker;
    this.#host = parseAddress(broker.url).host;
    this.#clock = clock;
  }

  /** Does not wait for the broker, so that a node starts offline. @throws HearsayError `HEARSAY_PORT_IN_USE` */
  listen(address: string, call: string, callee: Callee): Listening {
    const { topic, key } = inboxOf(call);
    if (this.#inboxes.has(topic)) {
      const message = `This transport already listens at ${address}.`;
      throw new HearsayError('HEARSAY_PORT_IN_USE', { field: 'listen address', message, value: address });
    }
    const inbox: Inbox = { ...callee, key, onUp: () => undefined };
    this.#inboxes.set(topic, inbox);
    const connection = this.#connect();
    connection.subscribe(topic);
    const isOpen = (): boolean => this.#inboxes.get(topic) === inbox;
    return {
      address,
      broker: {
        outage: () => connection.outage,
        settled: async () => (isOpen() ? connection.settled() : undefined),
        onUp: (listener) => void (inbox.onUp = listener),
      },
      close: async () => {
        if (isOpen()) this.#inboxes.delete(topic);
        this.#disconnectIfIdle();
      },
    };
  }

  /** @throws HearsayError `HEARSAY_UNREACHABLE` */
  dial(address: string, call: string, signal: AbortSignal): Promise<Connection> {
    if (signal.aborted) return Promise.reject(unreachable(address, signal.reason));
    const route = { ...inboxOf(call), circuitId: primitives().randomBytes(CIRCUIT_ID_BYTES) };
    const name = nameOf(topicOf(this.#replyId), route.circuitId);
    const connection = this.#connect();
    return new Promise((resolve, reject) => {
      let cancelTimer = (): void => undefined;
      const stop = (): void => {
        cancelTimer();
        signal.removeEventListener('abort', fail);
      };
      const fail = (): void => {
        stop();
        reject(dialError(address, connection.outage, signal.reason));
        this.#forget(name);
      };
      const open = (count: number): void => {
        if (!this.#endpoints.has(name)) return;
        if (count === MAX_OPENS || connection.outage !== undefined) return fail();
        cancelTimer = this.#clock.after(OPEN_INTERVAL_MS, () => open(count + 1));
        this.#publish(route, { type: OPEN, sequence: 0, body: this.#replyId });
      };
      const receive = ({ type }: CircuitPacket): void => {
        if (type !== ACCEPT) return;
        stop();
        resolve(this.#addCircuit(name, route, this.#host, undefined));
      };
      this.#endpoints.set(name, { key: route.key, receive, lose: fail });
      signal.addEventListener('abort', fail);
      void connection.settled().then(() => open(0));
    });
  }

  #onMessage(topic: string, payload: Uint8Array): void {
    const circuitId = circuitIdIn(payload);
    if (circuitId === undefined) return;
    const name = nameOf(topic, circuitId);
    const [endpoint, inbox] = [this.#endpoints.get(name), this.#inboxes.get(topic)];
    const key = (endpoint ?? inbox)?.key;
    const packet = key && openPacket({ topic, key, circuitId }, payload);
    if (packet === undefined) return;
    if (packet.type !== OPEN) return endpoint?.receive(packet);
    if (inbox === undefined || packet.body.length !== TOPIC_ID_BYTES) return;
    const route = { topic: topicOf(packet.body), key: inbox.key, circuitId };
    const caller = `caller-${readHex(packet.body, 0, 8)}`;
    if (endpoint === undefined && this.#endpoints.size >= MAX_CIRCUITS)
      return inbox.onRefused('too-many-circuits', caller);
    const circuit = endpoint === undefined ? this.#addCircuit(name, route, caller, this.#host) : undefined;
    this.#publish(route, { type: ACCEPT, sequence: 0, body: new Uint8Array() });
    if (circuit !== undefined) inbox.onConnection(circuit);
  }

  #addCircuit(name: string, route: Route, remoteHost: string, carrier: string | undefined): Connection {
    const circuit = new BrokerCircuit({
      remoteHost,
      carrier,
      publish: (packet) => this.#publish(route, packet),
      onEnd: () => this.#forget(name),
    });
    this.#endpoints.set(name, {
      key: route.key,
      receive: (packet) => circuit.receive(packet),
      lose: () => circuit.lose(),
    });
    return circuit;
  }

  #publish(route: Route, packet: CircuitPacket): void {
    this.#connection?.publish(route.topic, sealPacket(route, packet));
  }

  #connect(): BrokerConnection {
    if (this.#connection !== undefined) return this.#connection;
    const loseAll = (): void => [...this.#endpoints.values()].forEach((endpoint) => endpoint.lose());
    // A broker tells nobody that a client has left, so friends would wait for their heartbeats to fail.
    this.#stopWatchingPage = onPageHide(loseAll);
    return (this.#connection = new BrokerConnection(this.#broker, this.#clock, {
      topics: () => [topicOf(this.#replyId), ...this.#inboxes.keys()],
      onMessage: (topic, payload) => this.#onMessage(topic, payload),
      onUp: () => this.#inboxes.forEach((inbox) => inbox.onUp()),
      onDown: loseAll,
    }));
  }

  #forget(name: string): void {
    this.#endpoints.delete(name);
    this.#disconnectIfIdle();
  }

  #disconnectIfIdle(): void {
    if (this.#inboxes.size + this.#endpoints.size > 0) return;
    this.#stopWatchingPage();
    this.#connection?.close();
    this.#connection = undefined;
  }
}

function nameOf(topic: string, circuitId: Uint8Array): string {
  return `${topic} ${readHex(circuitId, 0, CIRCUIT_ID_BYTES)}`;
}

function dialError(address: string, outage: string | undefined, cause: unknown): HearsayError {
  if (outage === undefined) return unreachable(address, cause);
  return new HearsayError('HEARSAY_UNREACHABLE', { field: 'broker', message: outage, value: address, cause });
}
