/** The relay's side of a connection for presence queries. It ends when it is idle, or breaks a rule. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import type { Connection } from '../../../transport/transport.ts';
import { KEEPALIVE_MS } from '../relay-protocol.ts';
import { decodeQuery, encodeAnswer, MAX_CALLS, QUERY_PAUSE_MS } from './presence-codec.ts';

/** The most queries in one round of `KEEPALIVE_MS`: twice what a correct caller sends. */
export const MAX_QUERIES: number = (2 * KEEPALIVE_MS) / QUERY_PAUSE_MS;

export interface PresencePort {
  /** Whether a dial of each reservation may succeed. Never rejects. */
  lookUp(calls: readonly string[]): Promise<readonly boolean[]>;
  gone(): void;
}

export class PresenceConnection {
  readonly hostPrefix: string;
  readonly #connection: Connection;
  readonly #clock: Clock;
  readonly #port: PresencePort;
  /** In this round. */
  #queries = 0;
  #isAnswering = false;
  #cancelRound: () => void;

  constructor(connection: Connection, hostPrefix: string, clock: Clock, port: PresencePort) {
    this.hostPrefix = hostPrefix;
    this.#connection = connection;
    this.#clock = clock;
    this.#port = port;
    this.#cancelRound = clock.after(KEEPALIVE_MS, () => this.#round());
    connection.listen({ onMessage: (message) => void this.answer(decodeQuery(message)), onClose: () => this.end() });
  }

  /** @param calls `undefined` for a malformed query */
  async answer(calls: readonly string[] | undefined): Promise<void> {
    this.#queries += 1;
    const isEarly = this.#isAnswering || this.#connection.bufferedBytes > MAX_CALLS || this.#queries > MAX_QUERIES;
    if (calls === undefined || isEarly) return this.end();
    this.#isAnswering = true;
    this.#connection.send(encodeAnswer(await this.#port.lookUp(calls)));
    this.#isAnswering = false;
  }

  end(): void {
    this.#cancelRound();
    this.#connection.terminate();
    this.#port.gone();
  }

  #round(): void {
    if (this.#queries === 0) return this.end();
    this.#queries = 0;
    this.#cancelRound = this.#clock.after(KEEPALIVE_MS, () => this.#round());
  }
}
