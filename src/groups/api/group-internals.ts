/**
 * The interfaces of an open group that other folders may use beyond the public `Group`, one for each kind of caller.
 */
import type { Observable } from 'rxjs';
import { implementationOf } from '../../base/util/public-api-facade.ts';
import type { PeerId } from '../../base/ids.ts';
import type { RemoveAndLeaveOperations } from '../membership/remove-and-leave-operations.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupHandle } from './group-handle.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Group, GroupEvent } from '../group-types.ts';
import type { Companion } from './group-handle-ports.ts';
import type { PersonalStore } from '../history/read-marks-and-mutes.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';
import type { Replica } from '../sync/anti-entropy.ts';

/**
 * Lets code outside a group's core (its state machine) run a function on it. The type parameter `Members` lists the
 * properties and methods of the core that the function may use.
 */
interface Commands<Members extends keyof GroupCore> {
  /**
   * Calls `run` with the group's state machine (its core), and saves all changes that `run` makes in one atomic write.
   * Resolves once they are on disk.
   * @throws HearsayError if the state machine rejects the operation, as when this device is not a member of the group
   */
  command(run: (core: Pick<GroupCore, Members>) => void): Promise<void>;
}

/** The internal properties and methods of a group's handle that both `hearsay/yjs` and `node.me` use. */
interface Services {
  /** The devices that are online. This device is one of them if it has a neighbour. */
  readonly online$: Observable<ReadonlySet<PeerId>>;
  /**
   * Reads the key-value pairs whose keys start with `prefix` from this group's local storage on this device. It covers
   * only the part of that storage that is set aside for code outside the group's core, such as `hearsay/yjs`.
   */
  saved(prefix: string): Readonly<Record<string, unknown>>;
  /** Emits an event on the app's `events$`. */
  warn(event: GroupEvent): void;
}

/** The view of a group that `hearsay/yjs` uses to share Yjs documents and cursors. */
export interface DocumentGroup
  extends Pick<Group, 'people' | 'people$' | 'share'>, Services, Commands<'save' | 'sendEphemeral' | 'outbox'> {
  /** The replicas of `group.share`, by name. */
  readonly replicas: ReadonlyMap<string, Replica>;
  savedKeys(prefix: string): readonly string[];
  savedValue(key: string): unknown;
  /** The ephemeral messages that members send with `core.sendEphemeral`. Completes when the group closes. */
  readonly ephemeral$: Observable<EphemeralMessage>;
  /** The Yjs documents in memory, by name. Before the group closes, it waits until each has saved its changes. */
  readonly companions: Map<string, Companion>;
  /** Whether this device's user has the role `reader`. */
  readonly isReader: boolean;
  /** Makes the error that the app gets when the group's core refuses a command for the given reason. */
  refusal(reason: string): Error;
  /**
   * Whether a device of release 8aa7245 is online. That release forgets ephemeral state, such as cursors, that is not
   * repeated every 15 s.
   */
  readonly hasLegacyMemberOnline: boolean;
  /**
   * Resolves once every replica that was passed to `group.share` so far, such as a Yjs document, has been registered
   * with the group's state machine for anti-entropy.
   */
  whenShared(): Promise<void>;
  /** Resolves once this device has caught up with its neighbours, or after this time. */
  caughtUp(withinMs: number): Promise<void>;
}

/**
 * The methods and fields of a group's handle that the web page and the `hearsay` command use to check whether an
 * action, such as removing a person, is allowed before they offer it to the user.
 */
export interface ShownGroup extends Pick<Group, 'people'>, Commands<'mayRemove'> {
  readonly protocol: GroupProtocol;
  readonly shell: Pick<GroupShell, 'members'> | undefined;
}

/**
 * The methods and fields of a group's handle that `node.me` uses to keep all of the user's devices in that group.
 * Despite its name, this type describes any open group, not only the hidden device group.
 */
export interface DeviceGroup
  extends
    Pick<Group, 'name' | 'people' | 'people$' | 'renew' | 'leave' | 'close'>,
    Services,
    Commands<'members' | 'membership' | 'map' | 'save' | 'wipe' | 'bring' | 'letIn' | 'remove' | 'mayRemove'> {
  readonly protocol: GroupProtocol;
  readonly isClosed: boolean;
  readonly shell: GroupShell | undefined;
  readonly departures: RemoveAndLeaveOperations;
  readonly personal: PersonalStore<unknown>;
  /**
   * Whether every device that is or ever was a member of the group is in the given list. Callers pass the user's own
   * devices, to check that nobody else has been in the group.
   */
  isOnlyOf(ours: readonly PeerId[]): boolean;
  /** For a newcomer: resolves once this device is a member and has the history, or after this time. */
  joined(withinMs: number): Promise<void>;
}

/**
 * Returns the internal `GroupHandle` of a group. The object that an app holds only wraps it, and exposes just the
 * public members.
 * @param group from `node.group` or `node.accept`
 */
const handleOf = (group: Pick<Group, 'share'>): GroupHandle => implementationOf(group) as GroupHandle;

export const documentGroupOf: (group: Pick<Group, 'share'>) => DocumentGroup = handleOf;
export const shownGroupOf: (group: Group) => ShownGroup = handleOf;
