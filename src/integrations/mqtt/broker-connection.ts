/** Stays connected to one broker from `open` until `close`, and reconnects with exponential back-off. I/O adapter. */
import { onWake } from '#platform';
import type { Clock } from '../../base/clock.ts';
import { backoff } from '../../base/util/backoff.ts';
import { primitives } from '../../base/crypto/index.ts';
import { MqttClient, type MqttBroker } from './mqtt-client.ts';

export interface BrokerListener {
  /** The topics to subscribe to on a new connection. */
  topics(): Iterable<string>;
  onUp(): void;
  onDown(): void;
  onMessage(topic: string, payload: Uint8Array): void;
}

/** Our choice. A connection that lasted `max` resets the back-off. */
const RETRY_MS = { first: 1_000, max: 30_000 };
/** A dial, an invite or a wake cuts the back-off short, but not within this time of a fault. */
const HURRY_AFTER_MS = 2_000;

export class BrokerConnection {
  readonly #broker: MqttBroker;
  readonly #clock: Clock;
  readonly #listener: BrokerListener;
  readonly #stopWaking: () => void;
  /** `undefined` during the back-off. */
  #client: MqttClient | undefined;
  #fault = 'has not answered yet';
  #failures = 0;
  /** When the current attempt or back-off began. */
  #sinceMs = 0;
  #cancelRetry: () => void = () => undefined;
  #attempt: { readonly ended: Promise<void>; end(): void } | undefined;

  constructor(broker: MqttBroker, clock: Clock, listener: BrokerListener) {
    this.#broker = broker;
    this.#clock = clock;
    this.#listener = listener;
    // After sleep or a change of network, the connection may have died silently.
    this.#stopWaking = onWake(() => (this.#client === undefined ? this.#hurry() : this.#client.ping()));
    this.#connect();
  }

  /** A sentence that says why the broker is of no use now, or `undefined` if it is up. */
  get outage(): string | undefined {
    return this.#client?.isReady === true ? undefined : `The MQTT broker ${this.#broker.url} ${this.#fault}.`;
  }

  /** Resolves once no attempt to connect or subscribe is under way. */
  settled(): Promise<void> {
    this.#hurry();
    if (this.#client === undefined || this.#client.isReady) return Promise.resolve();
    let end = (): void => undefined;
    this.#attempt ??= { ended: new Promise((resolve) => (end = resolve)), end };
    return this.#attempt.ended;
  }

  subscribe(topic: string): void {
    this.#client?.subscribe(topic);
  }

  publish(topic: string, payload: Uint8Array): void {
    this.#client?.publish(topic, payload);
  }

  close(): void {
    this.#stopWaking();
    this.#client?.close();
    this.#cancelRetry();
    this.#endAttempt();
  }

  #hurry(): void {
    if (this.#client === undefined && Math.abs(this.#clock.now() - this.#sinceMs) >= HURRY_AFTER_MS) this.#connect();
  }

  #connect(): void {
    this.#cancelRetry();
    this.#sinceMs = this.#clock.now();
    this.#client = new MqttClient(this.#broker, this.#clock, {
      onSubscribed: () => {
        this.#endAttempt();
        this.#listener.onUp();
      },
      onMessage: (topic, payload) => this.#listener.onMessage(topic, payload),
      onFault: (fault) => this.#onFault(fault),
    });
    for (const topic of this.#listener.topics()) this.#client.subscribe(topic);
  }

  #onFault(fault: string): void {
    const nowMs = this.#clock.now();
    if (nowMs - this.#sinceMs >= RETRY_MS.max) this.#failures = 0;
    [this.#client, this.#fault, this.#sinceMs] = [undefined, fault, nowMs];
    // Jitter spreads the reconnects of all users of a broker that restarts.
    const share = 0.5 + primitives().randomBytes(1)[0]! / 512;
    const delayMs = share * backoff(RETRY_MS.first, this.#failures++, RETRY_MS.max);
    this.#cancelRetry = this.#clock.after(delayMs, () => this.#connect());
    this.#endAttempt();
    this.#listener.onDown();
  }

  #endAttempt(): void {
    this.#attempt?.end();
    this.#attempt = undefined;
  }
}
