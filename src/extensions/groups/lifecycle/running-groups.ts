/**
 * The lifecycle of a node's groups: starts each on demand, and upgrades it. When the user joins a group under the name
 * of one in which they wrote alone, the joined group replaces that one.
 */
import { Subject, type Observable } from 'rxjs';
import type { Agent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { lazily } from '../../../base/util/lazy-import.ts';
import type { Invites } from '../../../pals/invites.ts';
import { idOfGroup, isBelow, NEWEST_PROTOCOL, successorOf, topicOf } from '../keys/group-credentials.ts';
import { withPreviousVersions, type SavedGroup } from '../invites/group-registry-agent.ts';
import type { GroupRegistry } from '../invites/group-registry.ts';
import type { PendingLeaves } from './pending-leaves.ts';
import type { Person } from '../group-types.ts';
import type { RunningAgent } from '../invites/running-agent-interface.ts';
import type { LinkOptions } from '../api/group-handle-ports.ts';
import { KEEP_ALL, type Retention } from '../messages/retention.ts';
import type { GroupShell, GroupShellPort } from '../core/group-shell.ts';
import { OpenGroupRegistry, type AnyHandle } from './open-group-registry.ts';
import type * as chunk from '../group-chunk.ts';
import { BackgroundGroups } from './background-groups.ts';
import type { MeetingPort } from '../presence/meet-members.ts';
import { noGroupError } from '../core/refusals.ts';

/** Loads the code of groups. Call it before changing anything, since in a browser the download can fail. */
const load = /* @__PURE__ */ lazily(() => import('../group-chunk.ts'));
type Code = typeof chunk;

export interface RunningPort extends GroupShellPort, MeetingPort {
  /** The user's name. */
  readonly name: string;
  readonly invites: Invites;
  run(name: string, agent: Agent): Promise<RunningAgent>;
}

/** The part of `node.me` that groups need. */
export interface OwnDevices {
  /** The user's current devices, this one included. */
  readonly inside: readonly PeerId[];
  /** The user's devices, including those that were removed. */
  readonly all: readonly PeerId[];
  /** Records that the user leaves a group with these devices. Resolves once the other devices can learn that. */
  leaves(name: string, devices: readonly PeerId[]): Promise<void>;
  /** Records that this device replaces a private group. Resolves once the other devices can learn that. */
  merges(name: string): Promise<void>;
}

/** The links that work while their maker is offline, whose code loads on demand. */
export interface SharedLinks {
  make(handle: AnyHandle, options: LinkOptions): Promise<string>;
  makePersonal(handle: AnyHandle, name: string | undefined): Promise<string>;
  reportOpen(handle: AnyHandle): Promise<void>;
}

export class RunningGroups {
  readonly #port: RunningPort;
  readonly #registry: GroupRegistry;
  readonly #links: SharedLinks;
  readonly #open = new OpenGroupRegistry();
  readonly background: BackgroundGroups;
  #isClosed = false;
  /** The {@link visit}s in progress, by topic. */
  readonly #visits = new Map<string, Promise<unknown>>();
  /** The calls of {@link enter} in progress, by group id. */
  readonly #entering = new Map<string, Promise<unknown>>();
  /** The {@link upgrade}s in progress, by local name. */
  readonly #upgrades = new Map<string, Promise<unknown>>();
  #pendingLeaves: PendingLeaves | undefined;
  /** The code of groups. Set before the first handle exists. */
  code: Code | undefined;
  /** Set by `node.me` once this device has others, or a backup. */
  own: OwnDevices | undefined;
  readonly #opened = new Subject<AnyHandle>();
  /** Emits each handle once it is attached to a running group. */
  readonly opened$: Observable<AnyHandle> = this.#opened.asObservable();
  /** Emits the handle of each group whose invite link the user has just accepted. */
  readonly accepted$: Subject<AnyHandle> = new Subject<AnyHandle>();

  constructor(port: RunningPort, registry: GroupRegistry, links: SharedLinks) {
    this.#links = links;
    this.#port = port;
    this.#registry = registry;
    this.background = new BackgroundGroups(registry, port.clock, (name) => this.#replicate(name));
  }

  get handles(): readonly AnyHandle[] {
    return this.#open.handles;
  }

  /** The open groups that have both this device and that one. */
  sharedWith(device: PeerId): readonly AnyHandle[] {
    return this.handles.filter(
      ({ shellIfAny: shell }) => shell?.members.mayRead(this.#port.our) === true && shell.members.mayRead(device),
    );
  }

  /** Whether a group that this device has left may have data that no member and no keeper has. */
  get hasLeftUnsent(): boolean {
    return this.#registry.pendingLeaves.some(
      ({ group, isGivenUp }) => !isGivenUp && this.#pendingLeaves?.isSent(idOfGroup(group)) !== true,
    );
  }

  /** The people of all open groups. */
  get people(): readonly Person[] {
    return this.#open.handles.flatMap(({ people }) => people);
  }

  #noteUnsent(name: string, hasUnsent: boolean): void {
    // If this write fails, the data wait until the app opens the group.
    this.#registry.change(name, { hasUnsent: hasUnsent || undefined }).catch(() => undefined);
  }

  /** Resumes the delivery of goodbyes to the groups that this device left while it was offline. */
  async resumePendingLeaves(): Promise<void> {
    if (this.#registry.pendingLeaves.length + this.#registry.returningFiles.size === 0) return;
    const code = await load();
    if (this.#isClosed) return;
    const run = async (group: SavedGroup): Promise<GroupShell> => {
      const shell = await code.runGroup(this.#port, group, KEEP_ALL);
      code.meetMembers(this.#port, shell);
      shell.earlier = group.before && (await run(group.before).catch(() => undefined));
      return shell;
    };
    this.#pendingLeaves ??= new code.PendingLeaves({
      our: this.#port.our,
      clock: this.#port.clock,
      registry: this.#registry,
      files: this.#port.files,
      run,
    });
    this.#pendingLeaves.resume();
  }

  /**
   * Waits until a member has this device's goodbye from the group with this id.
   * @returns `false` if no member has it within `withinMs`
   */
  async pendingLeaveEnded(id: string, withinMs: number): Promise<boolean> {
    await this.resumePendingLeaves();
    return (await this.#pendingLeaves?.ended(id, withinMs)) ?? true;
  }

  /**
   * Runs a group that has no local name yet, for as long as `look` takes. It can only be opened after that.
   * @param failed runs once the group has closed, if `look` has thrown
   */
  visit<T>(group: SavedGroup, look: (shell: GroupShell) => Promise<T>, failed?: () => Promise<void>): Promise<T> {
    const topic = topicOf(group);
    const earlier = this.#visits.get(topic);
    const visit = async (): Promise<T> => {
      if (earlier !== undefined) await earlier;
      const shell = await (await load()).runGroup(this.#port, group, KEEP_ALL, this.#isOwn);
      let hasFailed = true;
      try {
        const result = await look(shell);
        hasFailed = false;
        return result;
      } finally {
        await shell.close();
        if (hasFailed) await failed?.().catch(() => undefined);
      }
    };
    const visiting = visit().finally(() => this.#visits.get(topic) === over && this.#visits.delete(topic));
    const over: Promise<unknown> = Promise.allSettled([visiting]);
    this.#visits.set(topic, over);
    return visiting;
  }

  /** Serialises the saving of a new group by id, since a link and another device of the user may both bring it. */
  async enter<T>(id: string, save: () => Promise<T>): Promise<T> {
    while (this.#entering.has(id)) await this.#entering.get(id);
    const saved = save().finally(() => this.#entering.delete(id));
    this.#entering.set(id, Promise.allSettled([saved]));
    return saved;
  }

  readonly #isOwn = (device: PeerId): boolean => this.own?.inside.includes(device) === true;

  /** Whether this device has a group of that name. */
  async has(name: string): Promise<boolean> {
    return (await this.#open.has(name)) || this.#registry.groups.has(name);
  }

  /** Whether this group has closed, or is closing. */
  isEnding(handle: AnyHandle): boolean {
    return this.#open.isEnding(handle);
  }

  /**
   * Opens a group for the app, or creates it. Another caller may close it meanwhile, so the returned handle may be
   * closing already. {@link isEnding} detects that.
   * @param given `undefined` leaves the retention as it is
   */
  async open(name: string, given: Retention | undefined): Promise<AnyHandle> {
    if (this.#isClosed) throw new HearsayError('HEARSAY_CLOSED', { field: 'node', message: 'The node is closed.' });
    const handle = await this.#open.get(name, () => this.#start(name, given));
    if (this.isEnding(handle)) return handle;
    handle.presence.appear();
    const { isHidden, isOnlyCopy } = this.#registry.groups.get(name) ?? {};
    if (isHidden === true)
      await this.#registry.change(name, { isHidden: isOnlyCopy === true ? undefined : false, isOnlyCopy: undefined });
    if (given === undefined) return handle;
    await handle.command((core) => core.setRetention(given));
    await this.#saveRetention(handle, given);
    return handle;
  }

  /** The retention that the app has just chosen, or else the one that it chose last. */
  #retentionFor(name: string, given: Retention | undefined): Retention {
    return given ?? this.#registry.groups.get(name)?.retention ?? KEEP_ALL;
  }

  async #saveRetention(handle: AnyHandle, retention: Retention): Promise<void> {
    const { messages, bytes } = this.#registry.groups.get(handle.name)?.retention ?? {};
    if (messages === retention.messages && bytes === retention.bytes) return;
    // A group has to open on a full disk, too.
    await this.#registry
      .change(handle.name, { retention })
      .catch(({ message }: Error) =>
        handle.warn({ name: 'not-saved', reason: `\`retention\` is not saved: ${message}` }),
      );
  }

  /**
   * Opens an existing group because the node needs it, for example to admit a newcomer, although the app may not have
   * asked for it.
   */
  async openForFriends(name: string): Promise<AnyHandle> {
    // If the group was left, a failing open must not occupy its name: the app may be creating a new group under it.
    const closed = this.#open.closed(name);
    if (closed !== undefined) await closed;
    if (!this.#registry.groups.has(name)) throw noGroupError(name);
    const handle = await this.#open.get(name, () => this.#start(name, undefined, 'exists'));
    handle.presence.appear();
    return handle;
  }

  async #replicate(name: string): Promise<void> {
    if (!(await this.#open.has(name))) await this.#open.get(name, () => this.#start(name, undefined, 'replicates'));
  }

  /**
   * Saves a joined group under a local name, and opens it. A private group of that name is copied into it.
   * @param keep by default the replaced group's retention, so that the copy loses no message
   */
  async replace(name: string, group: SavedGroup, keep?: Retention): Promise<AnyHandle> {
    const code = await load();
    // A group that is being created is not in the registry yet. Its record would overwrite this one, or the reverse.
    while (!this.#registry.groups.has(name) && this.#open.opening(name) !== undefined) await this.#open.opening(name);
    if (this.#registry.groups.has(name)) await this.own?.merges(name);
    return this.#replace(code, name, group, keep);
  }

  /** Upgrades a group to that protocol version, one version at a time. Concurrent calls run one after the other. */
  async upgrade(name: string, version: number): Promise<void> {
    while (this.#upgrades.has(name)) await this.#upgrades.get(name);
    const moving = this.#upgrade(name, Math.min(version, NEWEST_PROTOCOL)).finally(() => this.#upgrades.delete(name));
    this.#upgrades.set(name, Promise.allSettled([moving]));
    return moving;
  }

  async #upgrade(name: string, version: number): Promise<void> {
    const due = (): SavedGroup | undefined => {
      const group = this.#registry.groups.get(name);
      return group !== undefined && isBelow(group, version) ? group : undefined;
    };
    while (due() !== undefined) {
      const handle = await this.openForFriends(name);
      const group = due();
      // A group that is being left has its goodbye in this topic. One that is closing upgrades at its next start.
      if (group === undefined || handle.isEnding) return;
      (await this.#replace(this.code!, name, { ...group, ...successorOf(group) })).release();
    }
  }

  async #replace(code: Code, name: string, group: SavedGroup, keep?: Retention): Promise<AnyHandle> {
    const old = this.#registry.groups.get(name);
    const early = old && (await this.openForFriends(name));
    const handle = early ?? this.#handle(name, code);
    const before = old && withPreviousVersions(old);
    handle.hold();
    const retention = keep ?? old?.retention;
    const saved = this.#registry.save(name, { ...group, ...(before && { before }), ...(retention && { retention }) });
    const follow = async (): Promise<AnyHandle> => {
      try {
        await saved;
        await this.#follow(
          handle,
          (keep ? undefined : early?.shell.core.messageStore.retention) ?? this.#retentionFor(name, keep),
        );
        return handle;
      } catch (error) {
        handle.release();
        // Restore the previous record, so that nothing has changed and the link is still good.
        await this.#registry.save(name, old).catch(() => undefined);
        if (early !== undefined) void this.#open.set(name, Promise.resolve(early), early);
        throw error;
      }
    };
    return this.#open.set(name, follow(), handle);
  }

  /** Publishes the user's new name in all groups, also in those that the app has not opened. */
  async renamed(): Promise<void> {
    const tell = async (name: string): Promise<void> =>
      (await this.openForFriends(name)).command((core) => core.tick());
    // Failures are ignored: if a group cannot be opened or written, it publishes the user's new name at its next start.
    await Promise.allSettled(Array.from(this.#registry.groups.keys(), tell));
  }

  /**
   * Lets the shared documents of all open groups save their changes. Call it before {@link close}.
   * @returns `undefined` if there is nothing to save
   */
  finish(): Promise<unknown> | undefined {
    const unsaved = this.#open.handles.flatMap((handle) => handle.finish() ?? []);
    return unsaved.length === 0 ? undefined : Promise.all(unsaved);
  }

  /**
   * Ends all groups and their agents. Each announces that this device goes offline before this call returns, so the
   * node may refuse commands from then on.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.background.close();
    this.#pendingLeaves?.close();
    await Promise.all(this.#open.handles.map((handle) => handle.end()));
  }

  async #start(name: string, keep: Retention | undefined, how?: 'exists' | 'replicates'): Promise<AnyHandle> {
    const code = await load();
    // The group may have been left while the caller waited.
    if (how !== undefined && !this.#registry.groups.has(name)) throw noGroupError(name);
    if (!this.#registry.groups.has(name))
      await this.#registry.save(name, {
        creator: this.#port.our,
        secret: this.#port.newSecret(),
        rules: NEWEST_PROTOCOL,
      });
    const handle = this.#handle(name, code);
    handle.files.limits = this.#registry.groups.get(name)?.files ?? {};
    if (how === 'replicates') handle.presence.isHidden = true;
    return this.#follow(handle, this.#retentionFor(name, keep));
  }

  #handle(name: string, code: Code): AnyHandle {
    this.code = code;
    const handle: AnyHandle = new code.GroupHandle(name, {
      our: this.#port.our,
      name: this.#port.name,
      clock: this.#port.clock,
      invites: this.#port.invites,
      files: this.#port.files,
      keepers: this.#port.keepers,
      linkForAnyMember: (options) => this.#links.make(handle, options),
      personalLink: (person) => this.#links.makePersonal(handle, person),
      reportOpenLinks: () => this.#links.reportOpen(handle),
      hides: (group) => this.#registry.change(group, { isHidden: true, isOnlyCopy: true }),
      closes: (closing) => this.#open.closes(handle, closing),
      leaves: async (group, devices) => this.own?.leaves(group, devices),
      isAwaited: (group) => this.#registry.groups.get(group)?.isAwaited === true,
      remembers: (group, past) => this.#registry.command({ type: 'past', name: group, past }),
      upgrades: () => this.upgrade(name, NEWEST_PROTOCOL),
      left: async (group, isHeard) => {
        await this.#port.invites.leave(group);
        await (isHeard ? this.#registry.save(group, undefined) : this.#registry.savePendingLeave(group));
        await this.resumePendingLeaves();
      },
    });
    return handle;
  }

  /**
   * Attaches a handle to the group saved under its name, after copying its predecessor. It must not await a write to
   * the registry: an admission blocks those, and waits for this method.
   */
  async #follow(handle: AnyHandle, keep: Retention): Promise<AnyHandle> {
    const { runGroup, PredecessorGroups, reportMissedUpgrades, meetMembers } = await load();
    const { name } = handle;
    this.background.started(name);
    const group = this.#registry.groups.get(name)!;
    const { before } = group;
    // Wait for any {@link visit}, so that two instances of the group never run at once.
    await this.#visits.get(topicOf(group));
    const shell = await runGroup(this.#port, group, keep, this.#isOwn);
    let isNoted = group.hasUnsent === true;
    shell.onUnsent = (hasUnsent) => {
      // After an upgrade, this shell runs on beside the one that has the unconfirmed data.
      if (hasUnsent !== isNoted && handle.shellIfAny?.succeeds(shell) !== true)
        this.#noteUnsent(name, (isNoted = hasUnsent));
    };
    if (group.isRestored === true) await this.#restored(handle, shell);
    if (before === undefined) await handle.dispatcher.follow(shell);
    else
      await new PredecessorGroups(name, this.#registry, (one) => runGroup(this.#port, one, keep)).replace(
        handle,
        before,
        shell,
      );
    if (this.#registry.returningFiles.has(idOfGroup(group))) {
      await this.resumePendingLeaves();
      await this.#pendingLeaves?.rejoined(idOfGroup(group), handle);
    }
    meetMembers(this.#port, shell);
    if (group.began !== undefined) reportMissedUpgrades(handle);
    if (this.#isClosed) await handle.end();
    else this.#opened.next(handle);
    return handle;
  }

  /** Tells the core and the app of a restore. New messages must not reuse numbers that the copy lacks. */
  async #restored(handle: AnyHandle, shell: GroupShell): Promise<void> {
    await shell.command((core) => core.author.restored());
    handle.warn({
      name: 'restored',
      reason:
        'this node runs on a copy of its directory, such as a backup, or on a repaired one. Newer data may be missing until a member who has them is online',
    });
    this.#registry.change(handle.name, { isRestored: undefined }).catch(() => undefined);
  }
}
