/**
 * A typed interface to the built-in agent named `groups`, which every node runs. Through it, other code reads and
 * changes the saved list of this node's groups, and sends requests to that agent on other nodes, as when redeeming an
 * invite.
 */
import { filter, from, ignoreElements, map, merge, Observable, Subject, throwIfEmpty } from 'rxjs';
import type { Agent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { SavedInvite } from '../../../pals/invite-table.ts';
import type { Invites } from '../../../pals/invites.ts';
import {
  ANSWERS_PATH,
  groupRegistryAgent,
  GROUPS,
  type RegistryAnswer,
  type Attempts,
  type RegistryCommand,
  type GroupRegistryPort,
  type GroupChange,
  type ReturningFiles,
  type SavedPendingLeave,
  type SavedGroup,
} from './group-registry-agent.ts';
import type { RunningAgent } from './running-agent-interface.ts';

export interface GroupRegistryHost {
  readonly invites: Invites;
  run(name: string, agent: Agent): Promise<RunningAgent>;
}

export class GroupRegistry {
  #app!: RunningAgent;
  /** Names of new groups that are not on disk. The agent shows them at once, and for a while after a failed write. */
  readonly #unsaved = new Set<string>();
  /** The latest request for each peer and path, until it is answered. Equal requests share one subscription. */
  readonly #unanswered = new Map<string, object>();
  readonly #changes = new Subject<void>();
  /** Emits when a group is saved or removed. */
  readonly changes$: Observable<void> = this.#changes.asObservable();

  /** @param folder the id of the node's data directory, if it has one */
  async start(
    { invites, run }: GroupRegistryHost,
    newcomers: Omit<GroupRegistryPort, 'invite'>,
    folder: string | undefined,
  ): Promise<void> {
    this.#app = await run(GROUPS, groupRegistryAgent({ invite: (token) => invites.of(token), ...newcomers }));
    const earlier = this.#app.peek('/invites') as Readonly<Record<string, SavedInvite>>;
    if (Object.keys(earlier).length > 0) {
      await invites.add(earlier);
      await this.command({ type: 'moved' });
    }
    if (folder !== undefined) await this.command({ type: 'folder', id: folder });
  }

  /** The saved groups, by local name. */
  get groups(): ReadonlyMap<string, SavedGroup> {
    const all = this.#app.peek('/groups') as ReadonlyMap<string, SavedGroup>;
    return this.#unsaved.size === 0 ? all : new Map([...all].filter(([name]) => !this.#unsaved.has(name)));
  }

  /** Groups that this device has left, and whose members have yet to receive its goodbye. */
  get pendingLeaves(): readonly SavedPendingLeave[] {
    return this.#app.peek('/farewells') as readonly SavedPendingLeave[];
  }

  /** By group id. */
  get returningFiles(): ReadonlyMap<string, ReturningFiles> {
    return this.#app.peek('/returning') as ReadonlyMap<string, ReturningFiles>;
  }

  get attempts(): Attempts {
    return this.#app.peek('/attempts') as Attempts;
  }

  /** Frees the name of a group that was left, and saves the group among the {@link pendingLeaves}. */
  async savePendingLeave(name: string): Promise<void> {
    await this.command({ type: 'farewell', name });
    this.#changes.next();
  }

  /** The local name of the first saved group for which the predicate `fits` is true; `undefined` if there is none. */
  nameOf(fits: (group: SavedGroup) => boolean): string | undefined {
    return [...this.groups].find(([, group]) => fits(group))?.[0];
  }

  /**
   * Saves a group under a local name.
   * @param group `undefined` deletes the record, after leaving
   */
  async save(name: string, group: SavedGroup | undefined): Promise<void> {
    if (!this.groups.has(name)) this.#unsaved.add(name);
    await this.command({ type: 'group', name, group });
    this.#unsaved.delete(name);
    this.#changes.next();
  }

  /** Changes some fields of a saved group, if it still exists. Concurrent changes of other fields are preserved. */
  change(name: string, change: GroupChange): Promise<void> {
    return this.command({ type: 'change', name, change });
  }

  command(command: RegistryCommand): Promise<void> {
    return this.#app.poke('command', command);
  }

  /**
   * Subscribes to a path of a peer's `groups` agent, and emits the answer. Unsubscribing cancels the request, or the
   * node would repeat it at each new link, and an inviter would admit a device that has given up.
   * @param shown sent ahead, in a poke
   */
  ask(peer: PeerId, path: string, shown?: object): Observable<RegistryAnswer> {
    const key = peer + path;
    const answers = this.#app.watch(ANSWERS_PATH).pipe(
      map(({ data }) => data as RegistryAnswer),
      filter((answer) => answer.peer === peer && answer.path === path),
      map((answer) => {
        this.#unanswered.delete(key);
        return answer;
      }),
      throwIfEmpty(() => new HearsayError('HEARSAY_CLOSED', { field: 'node', message: 'The node is closed.' })),
    );
    const cancellation = new Observable<never>(() => {
      this.#unanswered.set(key, answers);
      return () => {
        if (this.#unanswered.get(key) !== answers) return;
        this.#unanswered.delete(key);
        // The command fails if the node is closed, which has ended the subscription, too.
        this.command({ type: 'cancel', peer, path }).catch(() => undefined);
      };
    });
    // `merge` subscribes to the answers before it asks, so that none is missed.
    return merge(cancellation, answers, from(this.command({ type: 'ask', peer, path, shown })).pipe(ignoreElements()));
  }
}
