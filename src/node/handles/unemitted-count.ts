/**
 * Counts the messages that the end of a page may take from `received$`. The stream emits a message once its delivery is
 * on disk, and IndexedDB can complete that write without the page. So the write also saves how many it delivers, and
 * the next one clears that count. If the page ends between the emission and that write, the count is too high.
 */
import type { Subscriber } from 'rxjs';
import { Buffer, hasDurableStorage } from '#platform';
import type { Agent, Effect, Report } from '../../base/agent.ts';
import { laggedEvent } from '../../base/loss-events.ts';
import { traitsOf } from '../../base/traits.ts';
import type { Store } from '../../store/store.ts';
import { needsListener } from '../../wrapper/inbox/inbox.ts';

interface CountedApp {
  readonly name: string;
  report(report: Report): void;
}

/**
 * A process emits in the task of its write, and an app without a handler before it. A store, a class and a group show
 * their messages from a log.
 */
export function needsUnemittedCount(agent: Agent): boolean {
  const isStored = agent.onRumor !== undefined && agent.keepsRumors !== false;
  return !hasDurableStorage && isStored && traitsOf(agent).wrapped === undefined && !traitsOf(agent).isHandlerless;
}

export class UnemittedCount {
  readonly #app: CountedApp;
  readonly #store: Pick<Store, 'readMeta' | 'writeMeta'>;
  #readers = 0;
  #writing = 0;
  #saved = 0;
  #hasEnded = false;

  constructor(app: CountedApp, store: Pick<Store, 'readMeta' | 'writeMeta'>) {
    this.#app = app;
    this.#store = store;
  }

  /** Reports the count that the last run has left. Call it as the agent starts. */
  async reportLastRun(): Promise<void> {
    const saved = await this.#store.readMeta(this.#key);
    if (saved === undefined) return;
    const count = Number(Buffer.from(saved).toString());
    this.#app.report({ type: 'event', event: laggedEvent('page-ended', { count }) });
    this.#save();
  }

  addReader(subscriber: Subscriber<unknown>): void {
    this.#readers += 1;
    subscriber.add(() => (this.#readers -= 1));
    this.noteWriting([], 1);
  }

  noteWriting(effects: readonly Effect[], change: 1 | -1): void {
    this.#writing += change * countDeliveries(effects);
    const count = this.#readers > 0 ? this.#writing : 0;
    if (count === this.#saved || this.#hasEnded) return;
    this.#saved = count;
    this.#save();
  }

  /** `received$` has completed, so the saved count stands. */
  end(): void {
    this.#hasEnded = true;
  }

  get #key(): string {
    return `~unemitted ${this.#app.name}`;
  }

  #save(): void {
    this.#store.writeMeta(this.#key, Buffer.from(this.#saved > 0 ? `${this.#saved}` : ''));
  }
}

function countDeliveries(effects: readonly Effect[]): number {
  let count = 0;
  for (const one of effects)
    if (one.type === 'report' && one.report.type === 'received' && needsListener(one.report.rumor)) count += 1;
  return count;
}
