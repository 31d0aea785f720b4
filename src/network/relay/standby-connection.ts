/**
 * The relay's side of a standby connection, on which a peer with a reservation (the callee) waits for a caller. The
 * callee first presents its reservation secret. Later it accepts a caller that the relay announces, and the connection
 * becomes one end of a circuit. I/O adapter.
 */
import type { Connection } from '../../transport/transport.ts';
import { TransferableConnection, READY } from './transferable-connection.ts';

const KEEPALIVE = new Uint8Array(0);

export interface StandbyPort {
  /** The callee presented its secret. @returns whether the connection may stay */
  identified(secret: Uint8Array): boolean;
  /** Called if the standby connection closes before it has become part of a circuit. */
  gone(): void;
}

export class StandbyConnection {
  readonly connection: TransferableConnection;
  readonly #port: StandbyPort;
  #isIdentified = false;
  #onAnswer: ((isReady: boolean) => void) | undefined;

  constructor(connection: Connection, port: StandbyPort) {
    this.#port = port;
    this.connection = new TransferableConnection(connection, {
      onMessage: (message) => this.#onMessage(message),
      onClose: () => {
        port.gone();
        this.#onAnswer?.(false);
      },
    });
  }

  /** Sends an empty message, which shows that the relay is alive and keeps NAT mappings on the path open. */
  sendKeepalive(): void {
    this.connection.send(KEEPALIVE);
  }

  /** Announces a caller by its tag. If `onAnswer` gets `true`, the connection is ready for the circuit. */
  ring(tag: Uint8Array, onAnswer: (isReady: boolean) => void): void {
    this.#onAnswer = onAnswer;
    this.connection.send(tag);
  }

  #onMessage(message: Uint8Array): void {
    if (!this.#isIdentified) {
      this.#isIdentified = this.#port.identified(message);
      if (this.#isIdentified) return;
    } else if (this.#onAnswer !== undefined && message.length === 1 && message[0] === READY) {
      // Hand over at once, because the first message of the circuit may be right behind.
      this.connection.handOver();
      return this.#onAnswer(true);
    }
    this.connection.terminate();
  }
}
