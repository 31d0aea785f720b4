/**
 * A connection on which a callee waits for a call, as the carrier sees it: first its secret, then its answer to a
 * caller, then the call. Shell.
 */
import type { Connection } from '../../transport/transport.ts';
import { HandedConnection, READY } from './handed-connection.ts';

const GREETING = new Uint8Array(0);

export interface WaitingLinePort {
  /** It showed its secret. @returns whether it may wait */
  named(secret: Uint8Array): boolean;
  /** It went before it took a call. */
  gone(): void;
}

export class WaitingLine {
  readonly connection: HandedConnection;
  readonly #port: WaitingLinePort;
  #isNamed = false;
  #onAnswer: ((isReady: boolean) => void) | undefined;

  constructor(connection: Connection, port: WaitingLinePort) {
    this.#port = port;
    this.connection = new HandedConnection(connection, {
      onMessage: (message) => this.#onMessage(message),
      onClose: () => {
        port.gone();
        this.#onAnswer?.(false);
      },
    });
  }

  /** Shows that we are there. It also keeps routers on the way from forgetting the connection. */
  greet(): void {
    this.connection.send(GREETING);
  }

  /** Somebody calls. If the callee answers `true`, the connection is the caller's. */
  ring(tag: Uint8Array, onAnswer: (isReady: boolean) => void): void {
    this.#onAnswer = onAnswer;
    this.connection.send(tag);
  }

  #onMessage(message: Uint8Array): void {
    if (!this.#isNamed) {
      this.#isNamed = this.#port.named(message);
      if (this.#isNamed) return;
    } else if (this.#onAnswer !== undefined && message.length === 1 && message[0] === READY) {
      // At once, because the first message of the call may be right behind.
      this.connection.handOver();
      return this.#onAnswer(true);
    }
    this.connection.terminate();
  }
}
