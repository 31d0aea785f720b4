/** Opens a node's groups, and mirrors them into the web page's view model. */
import { Subscription } from 'rxjs';
import type { Group } from '../../extensions/groups/group-types.ts';
import type { HearsayNode } from '../../full/hearsay-node.ts';
import { GroupObserver, PAGE_GROUP_OPTIONS } from './group-observer.ts';
import type { GroupView } from './page-protocol.ts';
import type { ViewModel } from './view-model.ts';
import { autoGroupCreatedMs } from './default-gossip-app.ts';

/** A group that the page created is left if it is still empty after this time, when its invite has expired. */
const UNUSED_MS: number = 8 * 24 * 60 * 60 * 1_000;
/** The delay before retrying a group that failed to open, since the user may free disk space meanwhile. */
const RETRY_MS = 60_000;

export class GroupListObserver {
  readonly #node: HearsayNode;
  readonly #model: ViewModel;
  readonly #subscriptions = new Map<string, Subscription>();
  readonly #views = new Map<string, GroupView>();
  /** The time of the next attempt for each group that failed to open. */
  readonly #retries = new Map<string, number>();
  #refreshed: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(node: HearsayNode, model: ViewModel) {
    [this.#node, this.#model] = [node, model];
  }

  /** Opens new groups. Call it every few seconds. A group that the app has closed stays closed. */
  refresh(): Promise<void> {
    // Refreshes run in sequence, so that the result also covers the groups that the previous one is still opening.
    return (this.#refreshed = this.#refreshed.catch(() => undefined).then(() => this.#refresh()));
  }

  async #refresh(): Promise<void> {
    const { groups } = this.#node;
    for (const name of this.#subscriptions.keys()) if (!groups.includes(name)) this.#subscriptions.delete(name);
    for (const name of groups) {
      if (this.#subscriptions.has(name) || Date.now() < (this.#retries.get(name) ?? 0)) continue;
      this.#subscriptions.set(name, new Subscription());
      try {
        await this.#open(name);
      } catch (error) {
        this.#subscriptions.delete(name);
        // If the user left the group while it was opening, the failure needs neither a retry nor a warning.
        if (!this.#node.groups.includes(name)) continue;
        this.#retries.set(name, Date.now() + RETRY_MS);
        this.#model.logActivity((error as Error).message, undefined, true);
      }
      if (this.#isClosed) return;
    }
  }

  async #open(name: string): Promise<void> {
    const group = await this.#node.group(name, { create: false, ...PAGE_GROUP_OPTIONS });
    if (this.#isClosed) return;
    if (isAbandoned(group)) await group.leave();
    else this.#follow(group, this.#subscriptions.get(name)!);
  }

  nameOf(peer: string): string | undefined {
    return [...this.#views.values()].flatMap(({ people }) => people).find(({ id }) => id === peer)?.name;
  }

  close(): void {
    this.#isClosed = true;
    for (const subscription of this.#subscriptions.values()) subscription.unsubscribe();
  }

  #follow(group: Group, subscription: Subscription): void {
    const { name } = group;
    subscription.add(
      new GroupObserver(group, this.#model).follow({
        next: (view) => {
          this.#views.set(name, view);
          this.#model.groups([...this.#views.values()]);
        },
        // The app closed the group, or the user left it.
        complete: () => subscription.unsubscribe(),
      }),
    );
    subscription.add(() => {
      this.#views.delete(name);
      if (!this.#isClosed) this.#model.groups([...this.#views.values()]);
    });
  }
}

function isAbandoned({ name, people, history }: Group): boolean {
  const since = autoGroupCreatedMs(name);
  return since !== undefined && people.length < 2 && history.length === 0 && Date.now() - since > UNUSED_MS;
}
