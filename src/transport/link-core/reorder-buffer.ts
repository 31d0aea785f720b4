/**
 * A reorder buffer that preserves the order of a link's messages while the link migrates between connections.
 *
 * Each message has an implicit sequence number, counted from the start of the link. A peer that migrates states the
 * first sequence number of the new connection. Sans-I/O.
 */
import type { ConnectionId } from './inputs-and-effects.ts';

/** Overhead charged for each buffered message, or empty messages would be free. */
const HEAD_BYTES = 64;

/**
 * How a message relates to the expected sequence number. next: deliver it. early: its predecessors are still on a
 * slower connection. again: the number was used before, so the peer has begun a new link.
 */
export type MessageArrival = 'next' | 'early' | 'again';

export class ReorderBuffer {
  /** The sequence number of the next message to deliver. */
  #next = 0;
  /** The sequence number of the next message on each connection. A connection without an entry is at 0. */
  readonly #numbers = new Map<ConnectionId, number>();
  readonly #early = new Map<number, Uint8Array>();
  #earlyBytes = 0;

  /** Bytes of buffered out-of-order messages, including their overhead. */
  get earlyBytes(): number {
    return this.#earlyBytes;
  }

  /** Records that the peer continues on this connection, starting with sequence number `number`. */
  resumed(connection: ConnectionId, number: number): void {
    this.#numbers.set(connection, number);
  }

  /** Classifies a received message. An early one is buffered for {@link take}. */
  received(connection: ConnectionId, message: Uint8Array): MessageArrival {
    const number = this.#numbers.get(connection) ?? 0;
    this.#numbers.set(connection, number + 1);
    if (number < this.#next) return 'again';
    if (number === this.#next) {
      this.#next += 1;
      return 'next';
    }
    // The message is copied, because a view would keep its whole frame in memory.
    this.#early.set(number, message.slice());
    this.#earlyBytes += message.length + HEAD_BYTES;
    return 'early';
  }

  /** Removes and returns the next message in sequence, if it is buffered. */
  take(): Uint8Array | undefined {
    const message = this.#early.get(this.#next);
    if (message === undefined) return undefined;
    this.#early.delete(this.#next);
    this.#earlyBytes -= message.length + HEAD_BYTES;
    this.#next += 1;
    return message;
  }

  /** Forgets a closed connection. Early messages from it stay buffered. */
  ended(connection: ConnectionId): void {
    this.#numbers.delete(connection);
  }

  /** Whether the next message can no longer come. @param open the connections that the peer may still use */
  isBroken(open: readonly ConnectionId[]): boolean {
    return open.every((connection) => (this.#numbers.get(connection) ?? 0) > this.#next);
  }
}
