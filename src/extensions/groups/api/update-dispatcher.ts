/**
 * Receives the updates that a group's I/O adapter reports, such as new messages, and passes them to the components
 * behind the app's `Group` object, such as its history, presence and attachments. It also runs their periodic work.
 */
import { Subject, type Subscription } from 'rxjs';
import { pendingCopiesIn } from '../history/pending-copies.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { documentLibrary } from './document-library.ts';
import { mergeDocuments } from './leave/documents-of-leaver.ts';
import { updatesForFiles } from '../attachments/updates-for-files.ts';
import { PRESENCE_KINDS } from './presence-driver.ts';
import type { Joining, Parts } from './joining.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { TICK_MS } from '../presence/failure-detector.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';
import type { GroupContext } from './group-context.ts';

/** A tick that is later than this, in ms, was throttled by the browser in a hidden tab (our choice). */
const MAX_TIMER_DELAY_MS = 1_000;

export class UpdateDispatcher<T> {
  /** The ephemeral messages of members that no part of the handle reads: changes of documents, and cursors. */
  readonly ephemeral$: Subject<EphemeralMessage> = new Subject<EphemeralMessage>();
  readonly #group: GroupContext;
  readonly #parts: Parts<T>;
  readonly #joining: Joining<T>;
  readonly #close: () => Promise<void>;
  #updates: Subscription | undefined;
  #cancelTick: (() => void) | undefined;
  #nextTickMs = Infinity;
  #hasDocuments = false;

  constructor(group: GroupContext, parts: Parts<T>, joining: Joining<T>, close: () => Promise<void>) {
    [this.#group, this.#parts, this.#joining, this.#close] = [group, parts, joining, close];
  }

  /** Subscribes to this shell in place of the previous one. Resolves after its snapshot and its first tick. */
  async follow(shell: GroupShell): Promise<void> {
    const [group, { view, personal, files }, joining] = [this.#group, this.#parts, this.#joining];
    const { people$ } = group.peopleList;
    group.openedMs = group.port.clock.now();
    this.unfollow();
    joining.isLive = false;
    const before = group.shellIfAny;
    group.shellIfAny = shell;
    shell.files = files;
    if (group.stage$.value === 'switching') group.stage$.next('joining');
    personal.restore(shell);
    const hasMoved = before !== undefined && shell.succeeds(before);
    view.history.clear(hasMoved);
    view.history.reread({ muted: personal.muted });
    this.#updates = shell.updates$.subscribe({
      next: (update) => this.#dispatch(update),
      // The shell has failed for good, so the handle closes.
      error: ({ message: reason = 'the agent has ended' }: Error) => {
        group.warn({ name: 'stopped', reason });
        this.#close().catch(() => undefined);
      },
    });
    this.#updates.add(this.#parts.presence.followPages());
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
    const [group, { personal, presence }] = [this.#group, this.#parts];
    const { clock } = group.port;
    if (group.isClosed) return;
    const nowMs = clock.now();
    this.stopTicking();
    this.#cancelTick = clock.after(TICK_MS, () => void this.#tick());
    this.#nextTickMs = nowMs + TICK_MS;
    if (isFirst || presence.isDue(nowMs)) presence.beat();
    const ticked = group.command((core) => core.tick()).catch(() => undefined);
    personal.save();
    // The app may import `hearsay/yjs` after it has opened the group.
    if (!this.#hasDocuments) this.#shareStored();
    this.#fetchPinned();
    group.shell.tickEarlier();
    presence.listPeople();
    await ticked;
    await this.#joining.sendPending();
  }

  #dispatch(update: GroupUpdate): void {
    const [group, { view, presence, files }, joining] = [this.#group, this.#parts, this.#joining];
    const [{ reported }, { clock }] = [group, group.port];
    // Browsers throttle the timers of a hidden tab. If the group's periodic tick is overdue, run it now.
    if (clock.now() > this.#nextTickMs + MAX_TIMER_DELAY_MS) void this.#tick();
    for (const part of updatesForFiles(update, group.shell.core)) files.onUpdate(part, joining.isLive);
    if (endsSilence(update)) presence.detector.active(clock.now());
    group.updates$.next(update);
    switch (update.type) {
      case 'all':
        return this.#onSnapshot(update);
      case 'moved':
        return this.#upgrade();
      case 'messages':
        return view.show(view.history.add(update.entries, joining.isLive));
      case 'dropped':
        view.history.drop(update.entries);
        return view.listSoon();
      case 'people':
        reported.people = update.people;
        view.show(view.history.reread({ people: update.people }));
        return presence.listPeople();
      case 'now':
        return this.#onEphemeral(update.message);
      case 'lost':
        return presence.detector.lost(update.device, clock.now());
      case 'sync': {
        const { hasNeighbours } = reported;
        reported.sync$.next(update);
        if (update.hasNeighbours !== hasNeighbours) presence.linksChanged(update.hasNeighbours);
        return void joining.sendPending();
      }
      case 'apps':
        return mergeDocuments(group, update.added);
      case 'keepers':
        return this.#fetchPinned();
      case 'progress':
      case 'map':
      case 'voids':
        return undefined;
      case 'event':
        return group.warn(update.event);
    }
  }

  /** Applies the snapshot of a core that has started, or was rebuilt from disk. */
  #onSnapshot(update: Extract<GroupUpdate, { type: 'all' }>): void {
    const [group, { view, personal, presence }] = [this.#group, this.#parts];
    const { reported, replicas } = group;
    reported.people = update.people;
    view.history.reread({ people: update.people });
    view.show(view.history.restore(update.entries, this.#joining.isLive));
    personal.begin(update.entries, reported.isIn);
    view.history.setPending(pendingCopiesIn(group.shell));
    if (replicas.all.size > 0) group.command((core) => core.replicas.share(replicas.all)).catch(() => undefined);
    for (const companion of group.companions.values()) companion.restored();
    this.#shareStored();
    presence.listPeople();
    if (update.hasMoved) this.#upgrade();
    reported.sync$.next(update);
  }

  /** If the upgrade fails, it is tried again when the group next starts. */
  #upgrade(): void {
    this.#group.port.upgrades().catch(() => undefined);
  }

  /** Registers the stored documents for anti-entropy. */
  #shareStored(): void {
    this.#hasDocuments = documentLibrary.shareStored !== undefined;
    documentLibrary.shareStored?.(this.#group);
    mergeDocuments(this.#group);
  }

  /** Only a device with pins can bring a document from the store of an earlier key to the current one. */
  #fetchPinned(): void {
    documentLibrary.fetch?.(this.#group, this.#group.shell.core.documents.pinned);
  }

  #onEphemeral(ephemeral: EphemeralMessage): void {
    const { view, personal, presence } = this.#parts;
    const [{ author, kind }, nowMs] = [ephemeral, this.#group.port.clock.now()];
    if (kind === 'message') view.showEphemeral(ephemeral, nowMs);
    else if (kind === 'got') {
      personal.receiveReceipt(author, ephemeral.data);
      view.listSoon();
    } else if (PRESENCE_KINDS.has(kind)) presence.receive(ephemeral, nowMs);
    else if (view.history.personOf(author) !== undefined) this.ephemeral$.next(ephemeral);
  }
}

function endsSilence(update: GroupUpdate): boolean {
  return update.type === 'now' ? !PRESENCE_KINDS.has(update.message.kind) : ['messages', 'apps'].includes(update.type);
}
