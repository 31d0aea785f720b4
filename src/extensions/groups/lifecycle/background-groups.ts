/**
 * Starts the groups that the app has not opened: one with unconfirmed data, and one for which a peer asks. A group
 * that has run since the node started is left alone, so the app's `close` is a pause. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { Predecessor, SavedGroup } from '../invites/group-registry-agent.ts';
import type { GroupRegistry } from '../invites/group-registry.ts';
import { topicOf } from '../keys/group-credentials.ts';

/** How long after its start a node leaves its time to the groups that the app opens, in ms (our choice). */
const START_MS = 1_000;

export class BackgroundGroups {
  readonly #registry: Pick<GroupRegistry, 'groups'>;
  readonly #clock: Clock;
  readonly #replicate: (name: string) => Promise<void>;
  readonly #started = new Set<string>();
  readonly #due = new Set<string>();
  readonly #topics = new WeakMap<SavedGroup, readonly string[]>();
  #state: 'waiting' | 'idle' | 'starting' | 'closed' = 'waiting';
  #cancel: (() => void) | undefined;

  constructor(registry: Pick<GroupRegistry, 'groups'>, clock: Clock, replicate: (name: string) => Promise<void>) {
    [this.#registry, this.#clock, this.#replicate] = [registry, clock, replicate];
  }

  start(): void {
    const { groups } = this.#registry;
    for (const [name, { hasUnsent }] of groups) if (hasUnsent === true) this.#due.add(name);
    if (groups.size === 0) this.#state = 'idle';
    else this.#cancel = this.#clock.after(START_MS, () => void this.#startDue());
  }

  started(name: string): void {
    this.#started.add(name);
  }

  /** @param isTopic whether the peer means the topic of that name */
  asked(isTopic: (name: string) => boolean): void {
    for (const [name, group] of this.#registry.groups) {
      if (this.#started.has(name) || this.#due.has(name)) continue;
      if (!this.#topics.has(group)) this.#topics.set(group, topicsOf(group));
      if (this.#topics.get(group)!.some(isTopic)) this.#due.add(name);
    }
    if (this.#state === 'idle') void this.#startDue();
  }

  close(): void {
    this.#state = 'closed';
    this.#cancel?.();
    this.#due.clear();
  }

  async #startDue(): Promise<void> {
    this.#state = 'starting';
    for (const name of this.#due) {
      // The app gets the error when it opens the group.
      if (!this.#started.has(name) && this.#state === 'starting') await this.#replicate(name).catch(() => undefined);
      this.#due.delete(name);
    }
    if (this.#state === 'starting') this.#state = 'idle';
  }
}

/** A member who has missed an upgrade asks for an earlier topic. */
function topicsOf(group: Predecessor): readonly string[] {
  return [topicOf(group), ...(group.before === undefined ? [] : topicsOf(group.before))];
}
