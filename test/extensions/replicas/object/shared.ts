/** People who each run a wrapped object, for the tests of `withGossip(object, { methods })`. */
import type { Observable } from 'rxjs';
import type { AgentEvent, HearsayNode } from '../../../../src/index.ts';
import { befriend } from '../../../support/nodes.ts';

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

export function eventsOf(app: { readonly events$: Observable<AgentEvent> }, name: string): AgentEvent[] {
  const events: AgentEvent[] = [];
  app.events$.subscribe((event) => void (event.name === name && events.push(event)));
  return events;
}

export async function befriendAll(nodes: readonly HearsayNode[]): Promise<void> {
  for (const [i, node] of nodes.entries()) for (const other of nodes.slice(0, i)) await befriend(other, node);
}
