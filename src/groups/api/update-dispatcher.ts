/**
 * Receives the updates that a group's I/O adapter reports, such as new messages, and passes them to the components
 * behind the app's `Group` object, such as its history, presence and attachments. It also runs their periodic work.
 */
import { Subject, type Subscription } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import { pendingCopiesIn } from '../history/pending-copies.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { AttachmentLifecycle } from '../attachments/attachment-lifecycle.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupEvent } from '../group-types.ts';
import { documentLibrary } from './document-library.ts';
import type { Companion } from './group-handle-ports.ts';
import { updatesForFiles } from '../attachments/updates-for-files.ts';
import { PRESENCE_KINDS, type PresenceDriver } from './presence-driver.ts';
import type { HistoryView } from '../history/history-view.ts';
import type { CallsAwaitingAdmission } from './calls-awaiting-admission.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import type { PersonalStore } from '../history/personal-store.ts';
import { TICK_MS } from '../presence/failure-detector.ts';
import type { AppReplicaRegistry } from './app-replica-registry.ts';
import type { MemberAndSyncState } from './member-and-sync-state.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';

/** A tick that is later than this, in ms, was throttled by the browser in a hidden tab (our choice). */
const MAX_TIMER_DELAY_MS = 1_000;

/** The part of a group's handle that the dispatcher needs. */
export interface UpdateDispatcherHost<T> {
  readonly isClosed: boolean;
  readonly files: AttachmentLifecycle;
  readonly personal: PersonalStore<T>;
  readonly companions: ReadonlyMap<string, Companion>;
  readonly updates$: Subject<GroupUpdate>;
  command(run: (core: GroupCore) => void): Promise<void>;
  warn(event: GroupEvent): void;
  close(): Promise<void>;
}

export interface UpdateDispatcherPort<T> {
  readonly clock: Clock;
  readonly reported: MemberAndSyncState;
  readonly view: HistoryView<T>;
  readonly heartbeats: PresenceDriver;
  readonly joining: CallsAwaitingAdmission<T>;
  readonly sharing: Pick<AppReplicaRegistry, 'all'>;
  /**
   * `move` upgrades the group to the next protocol version. If it fails, the upgrade is tried again when the group next
   * starts. `shareStored` registers the stored documents for anti-entropy.
   */
  readonly calls: { move(): Promise<void>; shareStored(): void };
}

export class UpdateDispatcher<T> {
  /** Unset until the first {@link follow}. */
  shell!: GroupShell;
  /** The ephemeral messages of members that no part of the handle reads: changes of documents, and cursors. */
  readonly ephemeral$: Subject<EphemeralMessage> = new Subject<EphemeralMessage>();
  readonly #group: UpdateDispatcherHost<T>;
  readonly #port: UpdateDispatcherPort<T>;
  #updates: Subscription | undefined;
  #cancelTick: (() => void) | undefined;
  #nextTickMs = Infinity;
  #hasDocuments = false;

  constructor(group: UpdateDispatcherHost<T>, port: UpdateDispatcherPort<T>) {
    this.#group = group;
    this.#port = port;
  }

  /** Subscribes to this shell in place of the previous one. Resolves after its snapshot and its first tick. */
  async follow(shell: GroupShell): Promise<void> {
    const [group, { view, joining }] = [this.#group, this.#port];
    const { people$ } = this.#port.heartbeats.peopleList;
    this.unfollow();
    joining.isLive = false;
    const before = this.shell as GroupShell | undefined;
    this.shell = shell;
    shell.files = group.files;
    if (joining.isSwitching) joining.stage$.next('joining');
    group.personal.restore(shell);
    const hasMoved = before !== undefined && shell.succeeds(before);
    view.history.clear(hasMoved);
    view.history.reread({ muted: group.personal.muted });
    this.#updates = shell.updates$.subscribe({
      next: (update) => this.#dispatch(update),
      // The shell has failed for good, so the handle closes.
      error: ({ message: reason = 'the agent has ended' }: Error) => {
        group.warn({ name: 'stopped', reason });
        group.close().catch(() => undefined);
      },
    });
    // Emitting `people$` is how apps learn of an upgrade, even if no role has changed.
    if (hasMoved) people$.next([...people$.value]);
    await this.#tick(true);
    joining.isLive = true;
  }

  unfollow(): void {
    this.#updates?.unsubscribe();
  }

  stopTicking(): void {
    this.#cancelTick?.();
  }

  async #tick(isFirst: boolean = false): Promise<void> {
    const [group, { clock, heartbeats, joining }] = [this.#group, this.#port];
    if (group.isClosed) return;
    const nowMs = clock.now();
    this.stopTicking();
    this.#cancelTick = clock.after(TICK_MS, () => void this.#tick());
    this.#nextTickMs = nowMs + TICK_MS;
    if (isFirst || heartbeats.isDue(nowMs)) heartbeats.beat();
    const ticked = group.command((core) => core.tick()).catch(() => undefined);
    group.personal.save();
    // The app may import `hearsay/yjs` after it has opened the group.
    if (!this.#hasDocuments) this.#shareStored();
    this.shell.tickEarlier();
    heartbeats.listPeople();
    await ticked;
    await joining.sendPending();
  }

  #dispatch(update: GroupUpdate): void {
    const group = this.#group;
    const { clock, reported, view, heartbeats, joining, calls } = this.#port;
    // Browsers throttle the timers of a hidden tab. If the group's periodic tick is overdue, run it now.
    if (clock.now() > this.#nextTickMs + MAX_TIMER_DELAY_MS) void this.#tick();
    for (const part of updatesForFiles(update, this.shell)) group.files.onUpdate(part, joining.isLive);
    if (endsSilence(update)) heartbeats.presence.active(clock.now());
    group.updates$.next(update);
    switch (update.type) {
      case 'all':
        return this.#onSnapshot(update);
      case 'moved':
        return void calls.move().catch(() => undefined);
      case 'messages':
        return view.show(view.history.add(update.entries, joining.isLive));
      case 'dropped':
        view.history.drop(update.entries);
        return view.listSoon();
      case 'people':
        reported.people = update.people;
        view.show(view.history.reread({ people: update.people }));
        return heartbeats.listPeople();
      case 'now':
        return this.#onEphemeral(update.message);
      case 'lost':
        return heartbeats.presence.lost(update.device, clock.now());
      case 'sync': {
        const { hasNeighbours } = reported;
        reported.sync$.next(update);
        if (update.hasNeighbours !== hasNeighbours) heartbeats.linksChanged(update.hasNeighbours);
        return void joining.sendPending();
      }
      case 'apps':
      case 'keepers':
      case 'map':
      case 'voids':
        return undefined;
      case 'event':
        return group.warn(update.event);
    }
  }

  /** Applies the snapshot of a core that has started, or was rebuilt from disk. */
  #onSnapshot(update: Extract<GroupUpdate, { type: 'all' }>): void {
    const group = this.#group;
    const { reported, view, heartbeats, joining, sharing, calls } = this.#port;
    reported.people = update.people;
    view.history.reread({ people: update.people });
    view.show(view.history.restore(update.entries, joining.isLive));
    group.personal.begin(update.entries, reported.isIn);
    view.history.setPending(pendingCopiesIn(this.shell));
    if (sharing.all.size > 0) group.command((core) => core.share(sharing.all)).catch(() => undefined);
    for (const companion of group.companions.values()) companion.restored();
    this.#shareStored();
    heartbeats.listPeople();
    if (update.hasMoved) calls.move().catch(() => undefined);
    reported.sync$.next(update);
  }

  #shareStored(): void {
    this.#hasDocuments = documentLibrary.shareStored !== undefined;
    this.#port.calls.shareStored();
  }

  #onEphemeral(ephemeral: EphemeralMessage): void {
    const { clock, view, heartbeats } = this.#port;
    const [{ author, kind }, nowMs] = [ephemeral, clock.now()];
    if (kind === 'message') view.showEphemeral(ephemeral, nowMs);
    else if (kind === 'got') {
      this.#group.personal.receiveReceipt(author, ephemeral.data);
      view.listSoon();
    } else if (PRESENCE_KINDS.has(kind)) heartbeats.receive(ephemeral, nowMs);
    else if (view.history.personOf(author) !== undefined) this.ephemeral$.next(ephemeral);
  }
}

function endsSilence(update: GroupUpdate): boolean {
  return update.type === 'now' ? !PRESENCE_KINDS.has(update.message.kind) : ['messages', 'apps'].includes(update.type);
}
