/**
 * Schedules the work of all agents in event-loop turns, with one group commit each. In a turn the agents handle their
 * events, then all their changes are written together, and then rumors are sent. I/O adapter.
 */
import type { Store } from '../../store/store.ts';
import { takeTurn } from '../../base/util/turn-end.ts';

/** A participant in a turn: an agent, or a broadcast, which only sends. */
export interface TurnTaker {
  /** Phase 1: handles queued events. */
  work?(): void;
  /** Phase 2: appends changes to the store. */
  write?(): void;
  /** Phase 3: sends messages to peers, once the changes are on disk. */
  serve(): void;
}

export class TurnScheduler {
  readonly #store: Pick<Store, 'commit' | 'rumorsToDrop'>;
  readonly #makeRoom: (position: number) => void;
  #due: Set<TurnTaker> = new Set();
  #atEnd: (() => void)[] = [];
  #isScheduled = false;

  /** @param makeRoom called with {@link Store.rumorsToDrop} after each turn in which the journal needs truncating */
  constructor(store: Pick<Store, 'commit' | 'rumorsToDrop'>, makeRoom: (position: number) => void) {
    this.#store = store;
    this.#makeRoom = makeRoom;
  }

  /** Adds an agent or a broadcast to the next turn. */
  schedule(agent: TurnTaker): void {
    this.#due.add(agent);
    this.#schedule();
  }

  /** Calls back at the end of this turn or the next, after its rumors have been sent. */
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
