/** People who each run a wrapped object, for the tests of `withGossip(object, { methods })`. */
import type { Observable } from 'rxjs';
import type { AgentEvent, HearsayNode } from '../../../src/index.ts';
import type { ManualClock } from '../../support/clock.ts';
import { befriend } from '../../support/nodes.ts';

/** An ordinary class whose calls do not commute. */
export class List {
  /** Calls of `add`, replays included. */
  adds = 0;
  #items: string[] = [];

  get items(): readonly string[] {
    return [...this.#items];
  }

  add(item: string): void {
    this.adds += 1;
    this.#items.push(item);
  }

  reverse(): void {
    this.#items.reverse();
  }

  /** Changes the list before it throws. */
  addOnce(item: string): void {
    this.#items.push(item);
    if (this.#items.indexOf(item) < this.#items.length - 1) throw new Error(`${item} is there already`);
  }

  load(items: readonly string[]): void {
    this.#items = [...items];
  }
}

/** Resolves once `holds`, which is asked whenever an app has changed. */
export function until(apps: readonly { readonly changed$: Observable<void> }[], holds: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const look = (): void => {
      if (!holds()) return;
      for (const subscription of subscriptions) subscription.unsubscribe();
      resolve();
    };
    const subscriptions = apps.map(({ changed$ }) => changed$.subscribe(look));
    look();
  });
}

export function eventsOf(app: { readonly events$: Observable<AgentEvent> }, name: string): AgentEvent[] {
  const events: AgentEvent[] = [];
  app.events$.subscribe((event) => void (event.name === name && events.push(event)));
  return events;
}

export async function befriendAll(nodes: readonly HearsayNode[]): Promise<void> {
  for (const [i, node] of nodes.entries()) for (const other of nodes.slice(0, i)) await befriend(other, node);
}

/** Lets time pass until the promise settles. With `pass`, a rumor may wait for an embargo of up to two minutes. */
export async function inTime<T>(clock: ManualClock, awaited: Promise<T>): Promise<T> {
  const state = { isSettled: false };
  const settled = awaited.finally(() => (state.isSettled = true));
  const run = async (): Promise<void> => {
    while (!state.isSettled) {
      clock.advance(500);
      for (let turn = 0; turn < 20; turn += 1) await new Promise(setImmediate);
    }
  };
  return (await Promise.all([settled, run()]))[0];
}
