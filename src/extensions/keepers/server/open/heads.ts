/**
 * Optimistic concurrency on heads, and this instance's subscriptions to them. RAM holds only the followed heads.
 *
 * Each access first tells the subscribers what is new in the head, and then decides from that head alone. A client
 * accuses a keeper whose items are ahead of its reported state, and backs off if it loses a race to an unknown tip.
 */
import { HearsayError } from '../../../../base/errors.ts';
import { KeyedMutex } from '../../../../base/util/keyed-mutex.ts';
import type { Subscriber } from '../../../../runtime/host/subscriptions/incoming-subscriptions.ts';
import { countIn, textOf, type KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';
import { newsIn } from './facts.ts';
import { OutboxFollowers } from './outbox-followers.ts';
import { commitOf, growthOf, headIn, sum, totalKeys, TOTALS, type Change, type Head, type Total } from './records.ts';

/** A change, the reason for a refusal, or nothing to do. */
export type Decision = Change | string | undefined;
/** May be called again, with a newer head. @param value that of the further key, from the same snapshot */
export type Decide = (head: Head | undefined, value: Uint8Array | undefined) => Decision | Promise<Decision>;

interface Followed {
  /** The head that the subscribers know. */
  told: Head | undefined;
  readonly subscribers: Set<Subscriber>;
  isRefreshDue: boolean;
}

/** Each lost race is another instance's progress, so only a flood on one head gets this far (our choice). */
export const MAX_RACES = 64;
const HEADS_PER_READ = 256;

export class Heads {
  /** Those of the last {@link recount}, with this instance's changes since. */
  readonly totals: Record<Total, number> = {
    bytes: 0,
    stores: 0,
    boxes: 0,
    outboxes: 0,
    outboxBytes: 0,
    registrations: 0,
  };
  readonly database: KeeperDatabase;
  readonly outboxes: OutboxFollowers;
  readonly #mutex = new KeyedMutex();
  readonly #followed = new Map<string, Followed>();

  constructor(database: KeeperDatabase) {
    this.database = database;
    this.outboxes = new OutboxFollowers(database);
  }

  get followed(): readonly string[] {
    return [...this.#followed.keys()];
  }

  /** @returns the reason for a refusal, or `undefined` once the change is committed */
  update(path: string, decide: Decide, furtherKey?: string): Promise<string | undefined> {
    return this.#mutex.run(path, async () => {
      for (let races = 0; races < MAX_RACES; races += 1) {
        const [was, value] = await this.database.get(furtherKey === undefined ? [path] : [path, furtherKey]);
        const head = headIn(was);
        await this.#tell(path, head);
        const change = await decide(head, value);
        if (typeof change !== 'object') return change;
        if (!(await this.database.commit(commitOf(path, was, head, change)))) continue;
        const growth = growthOf(head, change.head);
        for (const total of TOTALS) this.totals[total] += growth[total];
        await this.#tell(path, change.head);
        await this.outboxes.check([path]);
        return undefined;
      }
      return 'overloaded';
    });
  }

  /** Like {@link update}, for a change that no peer would repeat. @throws if it was not made */
  async insist(path: string, decide: (head: Head | undefined) => Change | undefined): Promise<void> {
    if ((await this.update(path, decide)) === undefined) return;
    const message = 'Other instances keep changing a store. Try again.';
    throw new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message });
  }

  /** Call it within {@link update}, after giving the subscriber this head. */
  follow(subscriber: Subscriber, head: Head | undefined): void {
    const { path } = subscriber;
    const followed = this.#followed.get(path) ?? { told: head, subscribers: new Set(), isRefreshDue: false };
    this.#followed.set(path, followed);
    followed.subscribers.add(subscriber);
    subscriber.onEnd(() => {
      followed.subscribers.delete(subscriber);
      if (followed.subscribers.size === 0) this.#followed.delete(path);
    });
  }

  /** Tells subscribers of another instance's change. At most one refresh waits for each head. */
  async refresh(path: string): Promise<void> {
    await this.outboxes.check([path]);
    const followed = this.#followed.get(path);
    if (followed === undefined || followed.isRefreshDue) return;
    followed.isRefreshDue = true;
    await this.#mutex.run(path, async () => {
      followed.isRefreshDue = false;
      const [record] = await this.database.get([path]);
      await this.#tell(path, headIn(record));
    });
  }

  /** Makes up for lost hints. */
  async refreshAll(): Promise<void> {
    await this.outboxes.check();
    const all = [...this.#followed];
    while (all.length > 0) {
      const some = all.splice(0, HEADS_PER_READ);
      const records = await this.database.get(some.map(([path]) => path));
      for (const [i, [path, { told }]] of some.entries())
        if (textOf(records[i]) !== (told === undefined ? '' : JSON.stringify(told))) await this.refresh(path);
    }
  }

  async recount(): Promise<void> {
    for (const total of TOTALS) this.totals[total] = sum((await this.database.get(totalKeys(total))).map(countIn));
  }

  async #tell(path: string, head: Head | undefined): Promise<void> {
    const followed = this.#followed.get(path);
    if (followed === undefined) return;
    const facts = await newsIn(this.database, path, followed.told, head);
    followed.told = head;
    for (const subscriber of followed.subscribers) for (const fact of facts) subscriber.give(fact);
  }
}
