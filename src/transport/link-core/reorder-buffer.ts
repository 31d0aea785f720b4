/**
 * A reorder buffer that preserves the order of a link's messages while the link migrates between connections.
 *
 * Each message has an implicit sequence number, counted from the start of the link. A peer that migrates states the
 * first sequence number of the new connection. Sans-I/O.
 */
import type { ConnectionId } from './inputs-and-effects.ts';

/**
 * Overhead charged for each buffered message, so that a flood of empty messages also reaches the limit of the reorder
 * buffer.
 */
const HEAD_BYTES = 64;

/**
 * How a received message's sequence number compares with the one that the link expects next.
 * - `next`: it is the expected one, so the message can be delivered.
 * - `early`: it is higher. The link is moving to a new connection, and earlier messages are still in flight on the old
 *   one.
 * - `again`: it is lower, and so was used before. The peer has begun a new link, and restarted its numbering.
 */
export type MessageArrival = 'next' | 'early' | 'again';

export class ReorderBuffer {
  /** The sequence number of the next message to deliver. */
  #next = 0;
  /** The sequence number of the next message on each connection. A connection without an entry is at 0. */
  readonly #numbers = new Map<ConnectionId, number>();
  readonly #early = new Map<number, Uint8Array>();
  #earlyBytes = 0;

  /**
   * The size in bytes of the messages that arrived out of order and wait in this buffer. Each counts with a fixed
   * overhead, so that a flood of empty messages also reaches the buffer's limit.
   */
  get earlyBytes(): number {
    return this.#earlyBytes;
  }

  /**
   * Records that the peer has migrated the link to this connection, and that its next message on the connection has the
   * sequence number `number`.
   */
  resumed(connection: ConnectionId, number: number): void {
    this.#numbers.set(connection, number);
  }

  /**
   * Tells whether a received message is the next in the link's sequence, is early, or reuses a sequence number. An
   * early message is buffered until its predecessors have arrived, and {@link take} then returns it.
   */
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

  /**
   * Stops tracking the sequence numbers of a connection that has closed. Messages that it delivered out of order stay
   * in the buffer, since the earlier ones may still arrive over another connection of the same link.
   */
  ended(connection: ConnectionId): void {
    this.#numbers.delete(connection);
  }

  /**
   * Whether the link's next expected message can no longer arrive. While a link moves between connections, its messages
   * are numbered across all of them, and each connection delivers in order. So the expected message is lost if the next
   * message on every open connection will have a higher number.
   * @param open the connections that the peer may still use
   */
  isBroken(open: readonly ConnectionId[]): boolean {
    return open.every((connection) => (this.#numbers.get(connection) ?? 0) > this.#next);
  }
}
