/**
 * `signOut`. A note in `localStorage` is its commit point: nothing is erased before it, and no tab runs the app while
 * it stands. Any load that finds the note finishes the erasure. The store is emptied only after the identity is gone,
 * so that this can never reach the group as an edit.
 */
import { firstValueFrom, from, throwError, timeout, timer } from 'rxjs';
import { flagsOf } from '../../../base/argument-checks.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { HearsayNode } from '../../../full/hearsay-node.ts';
import { eraseDatabases } from '../../../store/database/erase-databases.ts';
import { isLockWanted, lockForTab } from '../../../store/database/tab-lock.ts';
import { sayGoodbye } from './own-access.ts';
import { reloadPage } from './page-address.ts';
import { eraseData, eraseNotes, hasStashedChanges, ignoreWrites, leavesData } from './page-erasure.ts';
import { PageMemory } from './page-memory.ts';
import type { Sharing } from './sharing.ts';
import { lossesIn, refusalFor, LOSSES, type Loss } from './sign-out-losses.ts';

/** The relay gets 10 s to confirm the last changes (our choice). */
const POLL_MS = 250;
const MAX_POLLS = 40;
/** How long another tab may keep the databases open (our choice: longer than its wait for a goodbye). */
const LOCKED_MS = 60_000;

export class SignOut {
  /** Why the erasure has failed. The next load tries again. */
  failure: unknown;
  readonly #sharing: Sharing;
  readonly #note: PageMemory<true>;
  #running: Promise<void> | undefined;
  #hasCommitted = false;
  /** Whether another tab has finished the erasure, so that the databases may be the next user's. */
  #isOver = false;

  constructor(sharing: Sharing) {
    const { options, signal } = sharing.start;
    this.#sharing = sharing;
    this.#note = new PageMemory('localStorage', 'signing-out', options.name);
    addEventListener('storage', (event) => event.key === this.#note.key && this.#heard(event), { signal });
  }

  /** Finishes what another page has begun. @returns whether there is such a thing, so that the app must not start */
  resume(): boolean {
    if (this.#note.value === undefined) return false;
    void this.#stop();
    this.#erase().catch(() => undefined); // The bar shows the failure.
    return true;
  }

  async call(options?: { readonly force?: boolean }): Promise<void> {
    const { force } = flagsOf(options, { force: false });
    return this.start(force ? LOSSES : []);
  }

  /** @param accepted the losses to which the user has agreed */
  start(accepted: readonly Loss[]): Promise<void> {
    this.#running ??= this.#run(accepted).finally(() => (this.#running = undefined));
    return this.#running;
  }

  /** The losses that signing out would cause, after a wait for the relay. @param left a group that the user leaves */
  async losses(left?: string): Promise<readonly Loss[]> {
    for (let polls = 0; ; polls += 1) {
      const losses = await this.#lossesNow(left);
      if (!losses.includes('unsent') || polls === MAX_POLLS) return losses;
      await firstValueFrom(timer(POLL_MS));
    }
  }

  /** The losses that are left once the relay has everything. @returns `undefined` if they are no longer wanted */
  async onceSent(isWanted: () => boolean): Promise<readonly Loss[] | undefined> {
    while (isWanted()) {
      // Looking moves the node here, so a hidden tab waits.
      const losses = document.hidden ? undefined : await this.#lossesNow();
      if (losses?.includes('unsent') === false && isWanted()) return losses;
      await firstValueFrom(timer(4 * POLL_MS));
    }
    return undefined;
  }

  /** @throws HearsayError for the first loss that is not among `accepted` */
  async #expectOnly(accepted: readonly Loss[]): Promise<void> {
    if (LOSSES.every((loss) => accepted.includes(loss))) return;
    const losses = await (accepted.includes('unsent') ? this.#lossesNow() : this.losses());
    const refused = losses.find((loss) => !accepted.includes(loss));
    if (refused !== undefined) throw refusalFor(refused);
  }

  async #lossesNow(left?: string): Promise<readonly Loss[]> {
    const sharing = this.#sharing;
    const { name } = sharing.start.options;
    const app = sharing.open();
    await sharing.saved().catch(() => undefined); // The status counts a change that could not be saved.
    return sharing.tab.use(async (node) => {
      const groups = await Promise.all(node.groups.map((one) => node.group(one)));
      // A tab asks for the node as soon as it has a change to save.
      const isWanted = await isLockWanted(name);
      const losses = new Set(
        groups.flatMap((group) => lossesIn(group).filter((loss) => loss !== 'access' || group.name !== left)),
      );
      if (app.status.unconfirmed > 0) losses.add(sharing.isShared ? 'unsent' : 'private');
      if (isWanted || hasStashedChanges(name) || !sharing.isReady) losses.add('unsent');
      const { owesMembers, memberChanges = [] } = sharing.memory.read() ?? {};
      if (owesMembers === true || memberChanges.some(({ type }) => type !== 'leave')) losses.add('unsent');
      if (sharing.lostWords.texts.length > 0) losses.add('private');
      if (leavesData(sharing)) losses.add('copy');
      return LOSSES.filter((loss) => losses.has(loss));
    });
  }

  async #run(accepted: readonly Loss[]): Promise<void> {
    const sharing = this.#sharing;
    if (sharing.start.signal.aborted || sharing.isStopped)
      throw new HearsayError('HEARSAY_CLOSED', { field: 'app', message: 'The app is closed. Call `share` again.' });
    await this.#expectOnly(accepted);
    this.#hasCommitted = true;
    this.#note.write(true);
    await this.#stop();
    // Without a goodbye, the group goes on listing a device whose key no longer exists.
    const leave = async (node: HearsayNode): Promise<void> => (this.#isOver ? undefined : sayGoodbye(node));
    await sharing.tab.use((node) => leave(node).finally(() => node.close())).catch(reportError);
    await this.#erase();
  }

  #heard({ newValue }: StorageEvent): void {
    this.#isOver = newValue === null;
    if (this.#hasCommitted) return;
    void this.#stop();
    reloadPage();
  }

  #stop(): Promise<void> {
    ignoreWrites(this.#sharing.start.options);
    return this.#sharing.stop();
  }

  async #erase(): Promise<void> {
    const message = 'Another tab keeps the data open. Close it, and reload this one.';
    const locked$ = throwError(() => new HearsayError('HEARSAY_LOCKED', { field: 'dir', message }));
    try {
      await firstValueFrom(from(this.#eraseUnderLock()).pipe(timeout({ first: LOCKED_MS, with: () => locked$ })));
    } catch (error) {
      this.failure = error;
      this.#sharing.update();
      throw error;
    }
    reloadPage();
  }

  async #eraseUnderLock(): Promise<void> {
    const { start, memory, defaults } = this.#sharing;
    const { name } = start.options;
    const unlock = await lockForTab(name, true, () => undefined);
    try {
      if (!this.#isOver) await eraseDatabases(name);
      await eraseData(start, defaults);
      eraseNotes(name, [this.#note.key, start.link.key, memory.key, defaults.key]);
      // A store that saves itself late may still show the old data at the next load.
      if (!this.#isOver) memory.write({ group: name, discards: true });
      this.#note.write(undefined);
    } finally {
      unlock?.();
    }
  }
}
