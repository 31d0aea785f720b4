/** A newcomer's first steps in a group: waits for the history, and sends what the user wrote before joining. */
import { filter, firstValueFrom, merge } from 'rxjs';
import { pendingCopiesIn } from '../history/pending-copies.ts';
import { sendPendingCopies } from '../history/send-pending-copies.ts';
import type { PresenceDriver } from './presence-driver.ts';
import type { HistoryView } from '../history/history-view.ts';
import type { GroupContext } from './group-context.ts';
import type { AttachmentLifecycle } from '../attachments/attachment-lifecycle.ts';
import type { PersonalStore } from '../history/personal-store.ts';

/** The parts of a handle that show the group to the app. */
export interface Parts<T> {
  readonly view: HistoryView<T>;
  readonly personal: PersonalStore<T>;
  readonly presence: PresenceDriver;
  readonly files: AttachmentLifecycle;
}

export class Joining<T> {
  /** True if a message that arrives now is new to the user: not a stored one, nor history that a newcomer gets. */
  isLive = false;
  readonly #group: GroupContext;
  readonly #parts: Parts<T>;
  #sendingPending: Promise<void> | undefined;

  constructor(group: GroupContext, parts: Parts<T>) {
    [this.#group, this.#parts] = [group, parts];
  }

  /**
   * For a newcomer: resolves once this device is a member and has the history, or after this time.
   * @param isRead whether that history counts as read
   */
  async joined(withinMs: number, isRead: () => boolean = () => false): Promise<void> {
    const [group, { personal, presence }] = [this.#group, this.#parts];
    const { reported } = group;
    this.isLive = false;
    const upToDate$ = merge(reported.sync$, group.people$).pipe(filter(() => reported.isUpToDate));
    await firstValueFrom(merge(upToDate$, group.after(withinMs)));
    // Joining has succeeded, even if the read marks cannot be saved.
    if (isRead()) await personal.setBaseline().catch(() => undefined);
    // Pending messages go first, ahead of the writes that wait for the stage `ready`.
    await this.sendPending();
    group.release();
    this.isLive = true;
    // Members did not list this device before its admission, so it announces itself again.
    presence.beat(true);
  }

  /** The opener of a personal link has read a keeper before its admission, and may meet no member for days. */
  get #isUpToDate(): boolean {
    const { reported, shell } = this.#group;
    return reported.isUpToDate || (reported.isIn && shell.members.cameByLink?.(shell.our) === true);
  }

  /** Sends the messages that the user wrote before joining, once this device is up to date. The next tick retries. */
  async sendPending(): Promise<void> {
    const [group, { view, files }] = [this.#group, this.#parts];
    if (!view.history.hasPending || !this.#isUpToDate || group.isReader) return;
    const over = (): void => {
      this.#sendingPending = undefined;
      // Another device of this user may have sent some of the pending messages.
      view.history.setPending(pendingCopiesIn(group.shell));
      view.listSoon();
      files.erase();
    };
    await (this.#sendingPending ??= sendPendingCopies(group.shell, group.shell.our).then(over, over));
  }
}
