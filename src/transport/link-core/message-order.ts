/**
 * Puts the messages of a link in the order in which the peer sent them, while the link moves from one connection to
 * another. Pure.
 *
 * Each message has a number, counted from the start of the link. A peer that goes on over another connection says which
 * number comes first there.
 */
import type { ConnectionId } from './events.ts';

/** Counted for each message besides its bytes, or empty ones would be free. */
const HEAD_BYTES = 64;

/**
 * What a message is. next: hand it over. early: others come before it, over a slower connection. again: the peer has
 * begun a new link.
 */
export type MessageArrival = 'next' | 'early' | 'again';

export class MessageOrder {
  /** The message to hand over next. */
  #next = 0;
  /** The number of the next message on each connection; 0 if there is none. */
  readonly #numbers = new Map<ConnectionId, number>();
  readonly #early = new Map<number, Uint8Array>();
  #earlyBytes = 0;

  /** Bytes of messages that came early. */
  get earlyBytes(): number {
    return this.#earlyBytes;
  }

  /** The peer goes on over this connection, with the message of that number. */
  resumed(connection: ConnectionId, number: number): void {
    this.#numbers.set(connection, number);
  }

  /** A message came. If it is early, it waits here for {@link take}. */
  received(connection: ConnectionId, message: Uint8Array): MessageArrival {
    const number = this.#numbers.get(connection) ?? 0;
    this.#numbers.set(connection, number + 1);
    if (number < this.#next) return 'again';
    if (number === this.#next) {
      this.#next += 1;
      return 'next';
    }
    // A copy, because the message may be a small part of a frame.
    this.#early.set(number, message.slice());
    this.#earlyBytes += message.length + HEAD_BYTES;
    return 'early';
  }

  /** @returns the next message, if it came early */
  take(): Uint8Array | undefined {
    const message = this.#early.get(this.#next);
    if (message === undefined) return undefined;
    this.#early.delete(this.#next);
    this.#earlyBytes -= message.length + HEAD_BYTES;
    this.#next += 1;
    return message;
  }

  /** The connection is closed. What came early there is safe. */
  ended(connection: ConnectionId): void {
    this.#numbers.delete(connection);
  }

  /** Whether the next message can no longer come. @param open the connections that the peer may still use */
  isBroken(open: readonly ConnectionId[]): boolean {
    return open.every((connection) => (this.#numbers.get(connection) ?? 0) > this.#next);
  }
}
