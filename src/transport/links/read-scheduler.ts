/**
 * Fair scheduling of reads between connections. Once handling received messages has taken 10 ms in one event-loop turn,
 * further messages wait for the next turn. A peer that the user added or named by its address has priority: it waits
 * only once its own messages have taken 10 ms. A waiting connection is paused, so TCP slows its sender. A connection
 * without competitors gets all the time there is. I/O adapter.
 */
import { nextTurn } from '#platform';
import type { Clock } from '../../base/clock.ts';
import type { Connection, ConnectionListener } from '../transport.ts';

/** The time budget of one turn (our choice: too short to notice, and a hundred times what most messages take). */
const TURN_MS = 10;
/** Used time below this carries over into the next turn, so that a quiet node schedules nothing for each message. */
const CARRY_OVER_MS = 1;

interface Reader {
  readonly connection: Connection;
  readonly isFriend: () => boolean;
  /** Deferred deliveries, oldest first. They are few, because the connection is paused. */
  readonly waiting: (() => void)[];
  /** Time that the connection's messages took in turn number `turn`. */
  usedMs: number;
  turn: number;
}

export class ReadScheduler {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #waiting = new Set<Reader>();
  #turn = 0;
  /** The time spent handling the messages of all connections in the current event-loop turn. */
  #usedMs = 0;
  #isScheduled = false;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Wraps a listener, so that its calls wait once the turn's budget is used, unless the connection cannot pause. */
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
    const startMs = this.#clock.now();
    call();
    const tookMs = this.#clock.now() - startMs;
    reader.usedMs += tookMs;
    this.#usedMs += tookMs;
    if (this.#usedMs >= CARRY_OVER_MS) this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    nextTurn(() => this.#next());
  }

  /** Starts a new turn, and serves the waiting connections round-robin, one message at a time. */
  #next(): void {
    this.#isScheduled = false;
    this.#turn += 1;
    this.#usedMs = 0;
    for (const reader of this.#waiting) {
      if (!this.#mayRun(reader)) continue;
      // A reader with more messages is added again, at the end of the set.
      this.#waiting.delete(reader);
      const call = reader.waiting.shift();
      if (call !== undefined) this.#run(reader, call);
      if (reader.waiting.length > 0) this.#waiting.add(reader);
      else reader.connection.resume?.();
    }
    if (this.#waiting.size > 0) this.#schedule();
  }
}
