/**
 * Schedules the work of all agents in event-loop turns, with one group commit each. In a turn the agents handle their
 * events, then all their changes are written together, and then rumors are sent. I/O adapter.
 */
import type { Store } from '../../store/store.ts';
import { takeTurn } from '../../base/util/turn-end.ts';

/**
 * An object that the scheduler calls in a turn of the event loop. It is either an agent, or a group's in-memory
 * flooding service (`Broadcast`), which takes part only to send messages.
 */
export interface TurnTaker {
  /**
   * Handles an agent's queued events. This is the first phase of an event-loop turn, before changes are written to the
   * journal and messages are sent to peers.
   */
  work?(): void;
  /**
   * Appends the agent's changes to the journal. In each turn of the event loop, this is called after the agents have
   * handled their queued events, and before they send messages to peers.
   */
  write?(): void;
  /**
   * Sends messages to peers. This is the last phase of an event-loop turn, after the agents have handled their events
   * and their changes have been written to disk.
   */
  serve(): void;
}

export class TurnScheduler {
  readonly #store: Pick<Store, 'commit' | 'rumorsToDrop'>;
  readonly #makeRoom: (position: number) => void;
  #due: Set<TurnTaker> = new Set();
  #atEnd: (() => void)[] = [];
  #isScheduled = false;

  /**
   * @param makeRoom called after each turn in which the journal is over its size limit, with the position before which
   *   the journal should be truncated
   */
  constructor(store: Pick<Store, 'commit' | 'rumorsToDrop'>, makeRoom: (position: number) => void) {
    this.#store = store;
    this.#makeRoom = makeRoom;
  }

  /**
   * Schedules a participant to run in the next turn of the event loop. An agent then handles its events, writes its
   * changes and sends its messages. A topic that is flooded only in memory, as a group's is, just sends.
   */
  schedule(agent: TurnTaker): void {
    this.#due.add(agent);
    this.#schedule();
  }

  /**
   * Calls `done` once the turn in progress has written its changes and sent its rumors to peers. If no turn is in
   * progress, schedules one and calls `done` at its end.
   */
  atEnd(done: () => void): void {
    this.#atEnd.push(done);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    takeTurn(() => this.#run());
  }

  #run(): void {
    this.#isScheduled = false;
    const due = this.#due;
    this.#due = new Set();
    for (const agent of due) agent.work?.();
    for (const agent of due) agent.write?.();
    this.#store.commit();
    for (const agent of due) agent.serve();
    if (this.#atEnd.length > 0) for (const done of this.#atEnd.splice(0)) done();
    const { rumorsToDrop } = this.#store;
    if (rumorsToDrop !== undefined) this.#makeRoom(rumorsToDrop);
  }
}
