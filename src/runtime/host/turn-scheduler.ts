/**
 * Turns of the event loop. In each, agents handle their events, then everything that they changed is written at once,
 * then rumors leave. Shell.
 */
import type { Store } from '../../store/store.ts';
import { takeTurn } from '../../base/util/turn-end.ts';

/** An agent in its turn, or a topic, which only sends. */
export interface TurnTaker {
  /** Handles events. */
  work?(): void;
  /** Gives the store what is new. */
  write?(): void;
  /** Sends everything that is on disk now. */
  serve(): void;
}

export class TurnScheduler {
  readonly #store: Pick<Store, 'commit' | 'rumorsToDrop'>;
  readonly #makeRoom: (position: number) => void;
  #due: Set<TurnTaker> = new Set();
  #atEnd: (() => void)[] = [];
  #isScheduled = false;

  /** @param makeRoom called after each turn while the logs of rumors are too long, with {@link Store.rumorsToDrop} */
  constructor(store: Pick<Store, 'commit' | 'rumorsToDrop'>, makeRoom: (position: number) => void) {
    this.#store = store;
    this.#makeRoom = makeRoom;
  }

  /** That agent has something to do, at the latest once everybody had their turn. */
  schedule(agent: TurnTaker): void {
    this.#due.add(agent);
    this.#schedule();
  }

  /** Calls back once the rumors of a turn have left: of this one, or of the next. */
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
