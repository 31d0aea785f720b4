/**
 * A connection on which a callee waits for a call, as the carrier sees it: first its secret, then its answer to a
 * caller, then the call. Shell.
 */
import type { Connection } from '../../transport/transport.ts';
import { HandoverConnection, READY } from './handover-connection.ts';

const KEEPALIVE = new Uint8Array(0);

export interface StandbyPort {
  /** It showed its secret. @returns whether it may wait */
  identified(secret: Uint8Array): boolean;
  /** It went before it took a call. */
  gone(): void;
}

export class StandbyConnection {
  readonly connection: HandoverConnection;
  readonly #port: StandbyPort;
  #isIdentified = false;
  #onAnswer: ((isReady: boolean) => void) | undefined;

  constructor(connection: Connection, port: StandbyPort) {
    this.#port = port;
    this.connection = new HandoverConnection(connection, {
      onMessage: (message) => this.#onMessage(message),
      onClose: () => {
        port.gone();
        this.#onAnswer?.(false);
      },
    });
  }

  /** Shows that we are there. It also keeps routers on the way from forgetting the connection. */
  sendKeepalive(): void {
    this.connection.send(KEEPALIVE);
  }

  /** Somebody calls. If the callee answers `true`, the connection is the caller's. */
  ring(tag: Uint8Array, onAnswer: (isReady: boolean) => void): void {
    this.#onAnswer = onAnswer;
    this.connection.send(tag);
  }

  #onMessage(message: Uint8Array): void {
    if (!this.#isIdentified) {
      this.#isIdentified = this.#port.identified(message);
      if (this.#isIdentified) return;
    } else if (this.#onAnswer !== undefined && message.length === 1 && message[0] === READY) {
      // At once, because the first message of the call may be right behind.
      this.connection.handOver();
      return this.#onAnswer(true);
    }
    this.connection.terminate();
  }
}
