/**
 * Saves each `outbox-trimmed` that comes after `node.events$` has completed, and repeats it at the next start. The
 * count goes to disk in the same write as the deletion. I/O adapter.
 */
import type { NodeEvents } from '../../../network/peers/node-events.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';

export class UnheardTrims {
  readonly #events: NodeEvents;
  readonly #records: OutboxRecords;

  constructor(events: NodeEvents, records: OutboxRecords) {
    this.#events = events;
    this.#records = records;
    events.stream.subscribe((event) => {
      if (event.type !== 'outbox-trimmed' || !events.isClosing) return;
      const key = `${event.reason} ${event.agent ?? ''}`;
      records.trims.set(key, { ...event, count: event.count + (records.trims.all.get(key)?.count ?? 0) });
    });
  }

  /** Call it once the program has the node. A crash before the next write repeats the reports once more. */
  repeat(): void {
    for (const [key, event] of this.#records.trims.all) {
      // A subscriber may close the node.
      if (this.#events.isClosing) return;
      this.#records.trims.delete(key);
      this.#events.emit(event);
    }
  }
}
