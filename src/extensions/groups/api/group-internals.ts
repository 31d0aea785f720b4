/**
 * The interfaces of an open group that other folders may use beyond the public `Group`, one for each kind of caller.
 */
import type { Observable } from 'rxjs';
import { implementationOf } from '../../../base/util/public-api-facade.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { AttachmentLifecycle } from '../attachments/attachment-lifecycle.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupHandle } from './group-handle.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Group, GroupEvent } from '../group-types.ts';
import type { Companion } from './group-handle-ports.ts';
import type { PersonalStore } from '../history/personal-store.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';
import type { AppReplicaRegistry } from './app-replica-registry.ts';
import type { Joining } from './joining.ts';
import type { Mover } from './move-to.ts';
import type { SyncBarrier } from './sync-barrier.ts';

/** Runs commands that may use only the named members of the group's core. */
interface Commands<Members extends keyof GroupCore> {
  /** Runs one event. Resolves once its changes are on disk. @throws HearsayError if the core refuses it */
  command(run: (core: Pick<GroupCore, Members>) => void): Promise<void>;
}

/** The internal properties and methods of a group's handle that both `hearsay/yjs` and `node.me` use. */
interface Services {
  /** The devices that are online. This device is one of them if it has a neighbour. */
  readonly online$: Observable<ReadonlySet<PeerId>>;
  /** Emits an event on the app's `events$`. */
  warn(event: GroupEvent): void;
}

/** The view of a group that `hearsay/yjs` uses to share Yjs documents and cursors. */
export interface DocumentGroup
  extends
    Pick<Group, 'people' | 'people$' | 'share'>,
    Services,
    Commands<'documents' | 'save' | 'sendEphemeral' | 'unconfirmedData'> {
  /** The replicas of `group.share`, by name. */
  readonly replicas: AppReplicaRegistry;
  readonly shell: Pick<GroupShell, 'core' | 'members' | 'our' | 'saved' | 'savedKeys' | 'savedValue'>;
  readonly files: Pick<AttachmentLifecycle, 'isOwn' | 'isForeign' | 'adopt' | 'ownFilesChanged'>;
  readonly isEnding: boolean;
  /** The ephemeral messages that members send with `core.sendEphemeral`. Completes when the group closes. */
  readonly ephemeral$: Observable<EphemeralMessage>;
  /** The Yjs documents in memory, by name. Before the group closes, it waits until each has saved its changes. */
  readonly companions: Map<string, Companion>;
  /** Whether this device's user has the role `reader`. */
  readonly isReader: boolean;
  /** Makes the error that the app gets when the group's core refuses a command for the given reason. */
  refusal(reason: string): Error;
  readonly barrier: Pick<SyncBarrier, 'caughtUp'>;
}

/** A group, for the page and the command, which ask what it allows before they offer it. */
export interface ShownGroup extends Pick<Group, 'people'>, Commands<'membership' | 'save' | 'purge'> {
  readonly protocol: GroupProtocol;
  readonly shell: GroupShell;
  readonly companions: DocumentGroup['companions'];
  /** As `invite`. This node also adds the link's users as pals, and the link says so. */
  readonly inviteFriends: Group['invite'];
  /** The people who have said that they go on in another group, the latest first. */
  readonly movers: readonly Mover[];
}

/** A group, for `node.me`, which keeps all devices of one person in it. */
export interface DeviceGroup
  extends
    Pick<Group, 'name' | 'people' | 'people$' | 'leave' | 'close'>,
    Services,
    Commands<'members' | 'membership' | 'map' | 'save' | 'wipe' | 'bring'> {
  readonly protocol: GroupProtocol;
  readonly isClosed: boolean;
  readonly shell: GroupShell;
  readonly barrier: SyncBarrier;
  readonly joining: Pick<Joining<unknown>, 'joined'>;
  readonly personal: PersonalStore<unknown>;
  /** Whether no device but these was ever in the group. */
  isOnlyOf(ours: readonly PeerId[]): boolean;
}

/** The handle behind a public facade. @param group from `node.group` or `node.accept` */
const handleOf = (group: Pick<Group, 'share'>): GroupHandle => implementationOf(group) as GroupHandle;

export const documentGroupOf: (group: Pick<Group, 'share'>) => DocumentGroup = handleOf;
export const shownGroupOf: (group: Group) => ShownGroup = handleOf;
