/**
 * Fair scheduling of reads between connections. Once handling received messages has taken 10 ms in one event-loop turn,
 * further messages wait for the next turn. A peer that the user added or named by its address has priority: it waits
 * only once its own messages have taken 10 ms. A waiting connection is paused, so TCP slows its sender. A connection
 * without competitors gets all the time there is. I/O adapter.
 */
import { nextTurn } from '#platform';
import type { Connection, ConnectionListener } from '../transport.ts';

/**
 * The time budget for handling received messages in one event-loop turn (our choice). A user does not notice a pause
 * this short, and about a hundred typical messages fit into it.
 */
const TURN_MS = 10;
/**
 * The scheduler arranges to reset its time budget in the next event-loop turn only once message handlers have used this
 * much time. Less than that carries over to later turns, so that a quiet node does not schedule a callback for each
 * message.
 */
const CARRY_OVER_MS = 1;

interface Reader {
  readonly connection: Connection;
  readonly isFriend: () => boolean;
  /**
   * The deliveries of this connection's received messages that were put off to a later event-loop turn, oldest first.
   * They stay few, because the connection is paused while any of them waits.
   */
  readonly waiting: (() => void)[];
  /**
   * The time spent handling this connection's received messages within a single turn of the event loop, in ms. The next
   * field, `turn`, identifies that turn by a running count.
   */
  usedMs: number;
  turn: number;
}

export class ReadScheduler {
  readonly #waiting = new Set<Reader>();
  #turn = 0;
  /** The time spent handling the messages of all connections in the current event-loop turn. */
  #usedMs = 0;
  #isScheduled = false;

  /**
   * Wraps a connection's listener, so that its calls are put off to a later event-loop turn once handling messages has
   * taken too long in the current one. A connection that cannot pause, as in a browser, gets the listener unchanged.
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

  /**
   * Runs in a new turn of the event loop. Handling incoming messages may take only a limited time in each turn, and the
   * rest are queued. This method handles the queued messages round-robin, one from each connection at a time, as far as
   * the time limits allow.
   */
  #next(): void {
    this.#isScheduled = false;
    this.#turn += 1;
    this.#usedMs = 0;
    for (const reader of this.#waiting) {
      if (!this.#mayRun(reader)) continue;
      // Remove the connection from the queue of connections with unprocessed messages. If it has more after the one
      // that is processed here, it rejoins the queue at the back, so that the connections are served round-robin.
      this.#waiting.delete(reader);
      const call = reader.waiting.shift();
      if (call !== undefined) this.#run(reader, call);
      if (reader.waiting.length > 0) this.#waiting.add(reader);
      else reader.connection.resume?.();
    }
    if (this.#waiting.size > 0) this.#schedule();
  }
}
