/** One app's view of its group's log: it reads the app's messages, and appends new ones. */
import type { Bowl, Effects } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { AppEntryLog } from '../groups/messages/app-entry-log.ts';
import { pendingCopiesIn } from '../groups/history/pending-copies.ts';
import type { GroupHandle } from '../groups/api/group-handle.ts';
import type { GroupShell } from '../groups/core/group-shell.ts';
import { authorOf } from '../groups/keys/keyring.ts';
import type { Entry } from '../groups/messages/message-log.ts';
import { protocolOf } from '../groups/protocol-versions.ts';
import { refusalOf } from '../groups/core/refusals.ts';
import type { VoidRanges } from '../groups/roles/void-ranges.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { rumorId } from '../../marks/rumor-format.ts';
import type { WrappedRun } from '../../wrapper/wrapped-run.ts';
import { ENTRY_OVERHEAD_BYTES, messageIn, entryContentOf, nameOf, type AppMessage } from './app-message-codec.ts';
import { AppLogStatus } from './app-log-status.ts';
import { ownerOf } from './owner-of.ts';

/** An app's message as read from the group's log, with the device that signed it and that device's person. */
export interface LoggedMessage extends AppMessage {
  readonly device: PeerId;
  /** The person to whom `device` belongs. */
  readonly by: PeerId;
}

/**
 * A function that is queued as an event for the app's agent, and then runs like one of the agent's handlers: it gets
 * the handler's context, and returns effects.
 */
export type Task = (bowl: Bowl) => Effects;

/** The wire on which the agent gets a {@link Task}. */
export const TASK_WIRE = '/~/group/task';

/** A run of an app in a group. It turns changes of the group's log into tasks for the agent. */
export interface GroupRun extends WrappedRun {
  /** True while one of the replicated object's methods is executing. */
  readonly isInside: boolean;
  /** Further fields of the app's status. */
  readonly flags?: object;
  /** Returns the tasks that deliver new entries of the log to the app. */
  added(entries: readonly Entry[]): readonly Task[];
  /**
   * Returns the tasks that update the app after entries were revoked, or the log was replaced.
   * @param added the entries that came in the same event
   */
  reset(revoked: readonly Entry[], added?: readonly Entry[]): readonly Task[];
  /** Runs as an event once the group has fetched all that it lacked. */
  caughtUp?(bowl: Bowl): Effects;
  /** Resolves once the group has accepted or refused all messages that the agent has committed. */
  flush(): Promise<void>;
  stop(): void;
}

/**
 * An output parameter of a poke. If the poke's handler publishes a message, it sets `stored` to a promise that resolves
 * once the message is on disk, and the caller of the poke awaits that promise.
 */
export interface Receipt {
  stored?: Promise<void>;
}

export class AppLogView {
  readonly app: string;
  /** The name under which the app's agent runs on this device. */
  readonly agent: string;
  readonly #group: GroupHandle;
  readonly our: PeerId;
  /** Queues events for the agent. */
  readonly queue: (tasks: readonly Task[]) => Promise<void>;
  receipt: Receipt = {};

  constructor(app: string, agent: string, group: GroupHandle, our: PeerId, queue: AppLogView['queue']) {
    [this.app, this.agent, this.#group, this.our, this.queue] = [app, agent, group, our, queue];
  }

  get #shell(): GroupShell {
    return this.#group.shell;
  }

  /** Identifies the log. The name changes when a private group is merged into a friend's. */
  get logName(): string {
    return this.#shell.name;
  }

  /**
   * The group's log of app messages, which all apps in the group share. Each entry is decoded lazily, when a field
   * other than its number is read.
   */
  get log(): AppEntryLog<Entry> {
    return this.#shell.core.apps.log;
  }

  /** Whether the group is fetching entries that it knows it lacks. */
  get isFetching(): boolean {
    return this.#shell.core.logProgress.isFetching;
  }

  /** The person id of this device's user in the group. */
  get me(): PeerId {
    return this.personOf(this.our);
  }

  personOf(device: PeerId): PeerId {
    return ownerOf(this.#shell.members, device);
  }

  /** The entries that readers wrote, which are in the log but have no effect. `undefined` in a group without roles. */
  get voids(): VoidRanges | undefined {
    return this.#group.protocol.roles?.voidRangesOf(this.#shell.members);
  }

  /** Whether an entry is still in the log and not void. A notification of it may predate its revocation. */
  counts(entry: Entry): boolean {
    return this.log.get(entry.author, entry.number) !== undefined && this.voids?.hides(entry) !== true;
  }

  /** @returns `undefined` if the entry is void, or belongs to another app */
  read(entry: Entry): LoggedMessage | undefined {
    return this.voids?.hides(entry) === true ? undefined : this.readRevoked(entry);
  }

  readRevoked(entry: Entry): LoggedMessage | undefined {
    return this.#signed(messageIn(this.app, entry), entry.author);
  }

  /** This device's messages from the group that this one replaced, which wait to be appended again. */
  waiting(): readonly LoggedMessage[] {
    return pendingCopiesIn(this.#shell).flatMap((said) => this.#signed(messageIn(this.app, said), this.our) ?? []);
  }

  /** This app's void messages, and those that a removal revoked, of which the group stores only the newest. */
  revoked(): readonly LoggedMessage[] {
    const { apps } = this.#shell.core;
    const { voids } = this;
    const hidden = [...(voids?.ranges.keys() ?? [])].flatMap((device) =>
      this.log.by(device).filter((one) => voids!.hides(one)),
    );
    const removed = apps.revoked.map((signed) => protocolOf(this.#shell).messages.entryOf(signed)!);
    return [...removed, ...hidden].flatMap((entry) => this.readRevoked(entry) ?? []);
  }

  /**
   * This device's messages that are void or revoked, in the order of their writing.
   * @param latest entries that were just revoked, which may be more than the group stores
   */
  droppedOwn(latest: readonly Entry[]): readonly LoggedMessage[] {
    const { our, voids, log } = this;
    const hidden = voids?.ranges.has(our) === true ? log.by(our).filter((entry) => voids.hides(entry)) : [];
    const saved = this.#shell.core.apps.revoked.filter((signed) => authorOf(signed) === our);
    const removed = saved.flatMap((signed) => protocolOf(this.#shell).messages.entryOf(signed) ?? []);
    const entries = [...removed, ...hidden, ...latest.filter(({ author }) => author === our)];
    const dropped = new Map<string, LoggedMessage>();
    for (const entry of entries.sort((a, b) => a.number - b.number)) {
      const message = this.readRevoked(entry);
      // A readmission brings an entry back, and lets another one take its number.
      const present = log.get(our, entry.number);
      const counted = present && this.read(present);
      if (message !== undefined && (counted === undefined || nameOf(counted) !== nameOf(message)))
        dropped.set(nameOf(message), message);
    }
    return [...dropped.values()];
  }

  /** The id under which the app sees a message. It is the same at every member. */
  idOf({ by, session, number }: Pick<LoggedMessage, 'by' | 'session' | 'number'>): RumorId {
    return rumorId(this.app, 'gossip-entry', new TextEncoder().encode(`${by}/${session}/${number}`));
  }

  /**
   * Checks that a message can be appended. Call it before changing any state.
   * @param bytes the size of `data`, plus that of other messages that wait to be appended to the group's log
   * @throws HearsayError `HEARSAY_NOT_A_MEMBER`, `HEARSAY_TOO_LARGE`, `HEARSAY_BAD_DATA` if `data` names a deleted
   *   attachment, `HEARSAY_REFUSED` if the user's role in the group is reader
   */
  expectWritable(data: unknown, bytes: number): void {
    const before = this.#shell.core.apps;
    if (before.log.bytes + before.pendingBytes + bytes + ENTRY_OVERHEAD_BYTES > before.maxBytes) this.flush();
    const [group, { apps, members }] = [this.#group, this.#shell.core];
    if (!group.isJoining && !members.isIn(this.our)) throw refusalOf('not-a-member', group.name);
    if (group.isReader) throw group.refusal('reader');
    group.files.expectSendable(data);
    if (apps.log.bytes + bytes + ENTRY_OVERHEAD_BYTES <= apps.maxBytes) return;
    new AppLogStatus(group).refused(bytes + ENTRY_OVERHEAD_BYTES);
    throw new HearsayError('HEARSAY_TOO_LARGE', {
      field: 'in',
      message: `The apps in "${group.name}" have used their ${apps.maxBytes} bytes, and hearsay evicts none of their messages. Go on in a new group, or raise limits.maxLogBytes (or limits.maxSavedBytes, if you set only that) at every member: apps get a quarter of it.`,
      value: apps.log.bytes,
    });
  }

  /** Appends a message, usually before the call returns. Resolves once it is on disk. */
  append(message: AppMessage): Promise<void> {
    const group = this.#group;
    const say = (): Promise<void> => group.sending.append(entryContentOf(this.app, message));
    return group.isJoining ? group.admitted().then(say) : say();
  }

  /**
   * Appends a message to the group's log in one batch with the other messages of this turn. The log has it after a
   * microtask, or after {@link flush}.
   * @param bytes the size of the message's data
   */
  appendBatched(message: AppMessage, bytes: number): Promise<void> {
    if (this.#group.isJoining) return this.append(message);
    this.#shell.core.apps.pendingBytes += bytes + ENTRY_OVERHEAD_BYTES;
    return this.#group.sending.append(entryContentOf(this.app, message), true);
  }

  /** Appends the messages that wait in this turn's batch ({@link appendBatched}) to the group's log now. */
  flush(): void {
    this.#shell.batcher.flush();
  }

  #signed(message: AppMessage | undefined, device: PeerId): LoggedMessage | undefined {
    if (message === undefined) return undefined;
    const { session, number, mark, data, count } = message;
    return { session, number, mark, data, count, device, by: this.personOf(device) };
  }
}

/**
 * Creates the error for using a gossip feature that apps in a group do not have.
 * @param field the name of the feature
 */
export function notInGroups(field: string, why: string): HearsayError {
  return new HearsayError('HEARSAY_NOT_SUPPORTED', {
    field,
    message: `An app in a group has no \`${field}\`: ${why}.`,
  });
}

export function noConfig(): HearsayError {
  return notInGroups('config', 'all members hear and tell each other');
}
