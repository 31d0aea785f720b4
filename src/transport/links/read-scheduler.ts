/**
 * Shares the time of the event loop between connections. Shell. Once the messages of a turn have taken 10 ms, strangers
 * wait for the next turn. A friend waits only once its own messages have taken 10 ms. We do not read from a connection
 * that waits, so TCP slows the sender. A connection without others gets all the time there is.
 */
import { nextTurn } from '#platform';
import type { Connection, ConnectionListener } from '../transport.ts';

/** Our choice: short enough that nobody notices, and a hundred times as long as most messages take. */
const TURN_MS = 10;
/** Less time than this is carried into the next turn, so that a quiet node schedules nothing for each message. */
const CARRY_OVER_MS = 1;

interface Reader {
  readonly connection: Connection;
  readonly isFriend: () => boolean;
  /** Messages that came while it had to wait, oldest first. Few, because the connection is paused. */
  readonly waiting: (() => void)[];
  /** Time that it took in `turn`. */
  usedMs: number;
  turn: number;
}

export class ReadScheduler {
  readonly #waiting = new Set<Reader>();
  #turn = 0;
  /** Time that all took in this turn. */
  #usedMs = 0;
  #isScheduled = false;

  /**
   * The same listener, which is called when it is the connection's turn. In a browser that is at once, because its
   * sockets cannot wait.
   */
  share(connection: Connection, listener: ConnectionListener, isFriend: () => boolean): ConnectionListener {
    if (connection.pause === undefined) return listener;
    const reader: Reader = { connection, isFriend, waiting: [], usedMs: 0, turn: 0 };
    return {
      onMessage: (message) => this.#take(reader, () => listener.onMessage(message)),
      onClose: (reason) => this.#take(reader, () => listener.onClose(reason)),
    };
  }

  #take(reader: Reader, call: () => void): void {
    if (reader.waiting.length === 0 && this.#mayRun(reader)) return this.#run(reader, call);
    reader.waiting.push(call);
    reader.connection.pause?.();
    this.#waiting.add(reader);
  }

  #mayRun(reader: Reader): boolean {
    return this.#usedMs < TURN_MS || (reader.isFriend() && (reader.turn !== this.#turn || reader.usedMs < TURN_MS));
  }

  #run(reader: Reader, call: () => void): void {
    if (reader.turn !== this.#turn) [reader.turn, reader.usedMs] = [this.#turn, 0];
    const startMs = performance.now();
    call();
    const tookMs = performance.now() - startMs;
    reader.usedMs += tookMs;
    this.#usedMs += tookMs;
    if (this.#usedMs >= CARRY_OVER_MS) this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    nextTurn(() => this.#next());
  }

  /** Those who waited come first, one message each at a time. */
  #next(): void {
    this.#isScheduled = false;
    this.#turn += 1;
    this.#usedMs = 0;
    for (const reader of this.#waiting) {
      if (!this.#mayRun(reader)) continue;
      // If it has more, it comes again at the end.
      this.#waiting.delete(reader);
      const call = reader.waiting.shift();
      if (call !== undefined) this.#run(reader, call);
      if (reader.waiting.length > 0) this.#waiting.add(reader);
      else reader.connection.resume?.();
    }
    if (this.#waiting.size > 0) this.#schedule();
  }
}
