/**
 * Delays a device's goodbye until a keeper or a remaining member has the user's files and the app's replicas, such
 * as Yjs documents. After the goodbye, members take only its files (`files-of-leaver.ts`) and documents
 * (`documents-of-leaver.ts`), and no change of another replica. I/O adapter.
 */
import { firstValueFrom } from 'rxjs';
import { HearsayError } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { isCoveredBy } from '../app-replica-registry.ts';
import type { AttachmentLifecycle } from '../../attachments/attachment-lifecycle.ts';
import type { GroupCore } from '../../core/group-core.ts';
import { FILE } from '../../core/group-shell.ts';
import type { FilesPort } from '../../files/file-api-interfaces.ts';
import { RemoteCopyProbe } from '../../files/remote-copy-probe.ts';
import { intactChainIn } from '../../keepers/client/remote-store-state.ts';
import type { Replica } from '../../sync/anti-entropy.ts';
import { MOVED } from '../../sync/move-notices.ts';
import { SHARED } from '../../sync/replica-names.ts';
import type { GroupContext } from '../group-context.ts';
import { appendDocument, appendFilesOfDocuments } from './documents-of-leaver.ts';
import type { SyncBarrier } from '../sync-barrier.ts';
import type { OnlyCopies } from '../../sync/unconfirmed-data.ts';

/** The longest wait for files and replicas, in ms (our choice). A download of 16 MiB at 5 Mbit/s fits into it. */
const HANDOFF_MS = 30_000;
/** The wait ends early once no transfer has been under way for this long, in ms (our choice). */
const IDLE_MS = 5_000;
/** The interval between two checks, in ms (our choice). */
const POLL_MS = 100;
/** How many of the user's files are checked, newest first, and how many members are asked for them (our choices). */
const MAX_FILES = 64;
const MAX_PROBED = 8;

export class Handoff {
  readonly #group: GroupContext;
  readonly #barrier: SyncBarrier;
  readonly #attachments: AttachmentLifecycle;
  /** The devices that leave, including this one. Their copies do not count. */
  readonly #leaving: readonly PeerId[];
  /** Whether other devices of the user leave, too. They may have files that this device lacks. */
  readonly #isEverywhere: boolean;
  /** The files of which no other copy is confirmed yet: the name of each, by its content address. */
  readonly #files = new Map<string, string>();
  /** The replicas of which no other copy is confirmed yet, by name. */
  readonly #replicas: Map<string, Replica>;
  readonly #probes = new Map<PeerId, RemoteCopyProbe>();
  /** The members for which {@link #probeFiles} is running. */
  readonly #probing = new Set<PeerId>();
  /** The time since the last sign of a transfer, in ms. */
  #idleMs = 0;

  constructor(group: GroupContext, barrier: SyncBarrier, attachments: AttachmentLifecycle, leaving: readonly PeerId[]) {
    [this.#group, this.#barrier, this.#attachments, this.#leaving] = [group, barrier, attachments, leaving];
    this.#isEverywhere = barrier.peersAmong(leaving).length > 0;
    const { documents } = group.shell.core.unconfirmedData;
    // A closed and confirmed document has a copy elsewhere, unless that is on a device that leaves, too.
    const isSafe = (name: string, replica: Replica & { readonly isClosedDocument?: boolean }): boolean =>
      (replica.isClosedDocument === true && !documents.has(name) && !this.#isEverywhere) || isCoveredBy(replica, null);
    this.#replicas = new Map([...group.replicas.all].filter((shared) => !isSafe(...shared)));
  }

  /**
   * Waits for the copies, and emits the event `undelivered` if some remain unconfirmed.
   * @throws HearsayError `HEARSAY_UNREACHABLE` if leaving may delete the only copy of some data, unless `isForced`
   */
  async run(isForced: boolean): Promise<void> {
    await this.#listFiles();
    if (!this.#isDone) await this.#wait();
    const files = [...this.#files.values()];
    const lastFiles = [...this.#files].flatMap(([file, name]) => (this.#mayBeLastCopy(file) ? name : []));
    // This ends the probes that are still running.
    this.#files.clear();
    const unlogged = await this.#appendDocuments();
    const { shell, replicas, peopleList } = this.#group;
    const hasNotice = shell.core.map.replica.writersOf(MOVED).some((one) => this.#leaving.includes(one));
    const notices = hasNotice && this.#members.length === 0 ? [MOVED] : [];
    const documents = unlogged.filter((name) =>
      (replicas.all.has(name) ? this.#replicas : shell.core.unconfirmedData.documents).has(name),
    );
    if (!isForced) this.#expectNone([...documents, ...lastFiles, ...notices]);
    const absent = this.#barrier.peersAmong(this.#leaving).filter((one) => !peopleList.online$.value.has(one));
    this.#warn('files', files);
    this.#warn('documents', [...new Set([...this.#replicas.keys(), ...unlogged])]);
    this.#warn("offline devices' unsent data", absent);
    this.#warn('notices', notices);
  }

  /** Any other file of the user was confirmed earlier, by a member or by a keeper that members use. */
  #mayBeLastCopy(file: string): boolean {
    const { keeperFiles, orphans } = this.#attachments;
    const isAtUnusedKeeper = keeperFiles?.isKept(file, this.#group.keepers) === true;
    return isAtUnusedKeeper || this.#onlyCopies.files.includes(file) || orphans.some((one) => one.file === file);
  }

  #expectNone(onlyCopies: readonly string[]): void {
    if (onlyCopies.length === 0) return;
    throw new HearsayError('HEARSAY_UNREACHABLE', {
      field: 'force',
      message: `Leaving "${this.#group.name}" may delete the only copy of ${onlyCopies.join(', ')}. Try again while a member is online, and has the documents open, or go ahead all the same with { force: true }.`,
      value: onlyCopies,
    });
  }

  async #wait(): Promise<void> {
    await this.#barrier.awaitLinks();
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      this.#checkFiles();
      if (this.#replicas.size > 0) await this.#group.command((core) => this.#checkReplicas(core));
      const isAlone = this.#members.length + this.#group.keepers.length === 0;
      if (this.#isDone || isAlone || waitedMs >= HANDOFF_MS || this.#idleMs >= IDLE_MS) break;
      this.#idleMs += POLL_MS;
      await firstValueFrom(this.#group.after(POLL_MS));
    }
    this.#confirmKeptFiles();
  }

  /** @returns the documents that members may lack, and that are not loaded, or do not fit into the log */
  async #appendDocuments(): Promise<readonly string[]> {
    const group = this.#group;
    if (group.isReader) return [];
    // A full disk must not keep this device from leaving.
    const append = async (what: string, run: (core: GroupCore) => boolean | void): Promise<boolean> => {
      let fits = false;
      try {
        await group.command((core) => void (fits = run(core) !== false));
        return fits;
      } catch (error) {
        group.warn({ name: 'not-saved', reason: `unsent ${what} are lost: ${(error as Error).message}` });
        return false;
      }
    };
    const loaded = new Map([...group.replicas.all].filter(([, replica]) => 'isClosedDocument' in replica));
    // A change enters the unconfirmed data when it is saved.
    for (const name of loaded.keys()) await group.companions.get(name)?.finish();
    const ofSiblings = this.#isEverywhere ? [...this.#replicas.keys()].filter((name) => loaded.has(name)) : [];
    const unlogged: string[] = [];
    for (const name of new Set([...this.#onlyCopies.documents, ...ofSiblings])) {
      const replica = loaded.get(name);
      const isLogged =
        replica !== undefined &&
        (await append(`changes of ${name}`, (core) => appendDocument(core, core.our, name, replica)));
      if (!isLogged) unlogged.push(name);
    }
    await append('files of documents', appendFilesOfDocuments);
    return unlogged;
  }

  get #onlyCopies(): OnlyCopies {
    return this.#group.shell.core.unconfirmedData.onlyCopies;
  }

  get #isDone(): boolean {
    return this.#files.size + this.#replicas.size === 0;
  }

  /** The devices that are online and stay in the group. */
  get #members(): readonly PeerId[] {
    const { shell, peopleList } = this.#group;
    return [...peopleList.online$.value].filter(
      (device) => shell.members.isIn(device) && !this.#leaving.includes(device),
    );
  }

  async #listFiles(): Promise<void> {
    if (this.#group.port.files.dir === undefined) return;
    // An unreadable file store has nothing to hand off, and must not keep this device from leaving.
    const lacks = (file: string): Promise<boolean> => this.#attachments.lacks(file).catch(() => true);
    for (const { attachment } of this.#attachments.ownFiles.slice(-MAX_FILES).reverse())
      if (this.#isEverywhere || !(await lacks(attachment.file)))
        this.#files.set(attachment.file, attachment.name || attachment.file);
    for (const { file, name } of this.#attachments.orphans.slice(-MAX_FILES))
      if (!(await lacks(file))) this.#files.set(file, name || file);
    for (const file of this.#onlyCopies.files)
      if (!this.#files.has(file) && !(await lacks(file))) this.#files.set(file, file);
  }

  #checkFiles(): void {
    const members = this.#members.slice(0, MAX_PROBED);
    // Members may lose touch with this user's keeper, so an online member gets a chance even if a keeper has a file.
    if (members.length === 0) this.#confirmKeptFiles();
    if (this.#files.size === 0) return;
    if (this.#attachments.keeperFiles?.isBusy === true) this.#idleMs = 0;
    for (const peer of members) if (!this.#probing.has(peer)) void this.#probeFiles(peer);
  }

  #confirmKeptFiles(): void {
    const { keeperFiles } = this.#attachments;
    const staying = this.#group.people.filter(({ devices }) => devices.some((one) => !this.#leaving.includes(one)));
    const used = this.#group.keepers.filter(({ unusedBy = [] }) => staying.some(({ id }) => !unusedBy.includes(id)));
    for (const file of this.#files.keys()) if (keeperFiles?.isKept(file, used) === true) this.#files.delete(file);
  }

  /** Asks a member once about each file that is still unconfirmed. */
  async #probeFiles(peer: PeerId): Promise<void> {
    const tell: FilesPort['tell'] = (to, request, answer) => this.#group.shell.topic.unicast(to, FILE, request, answer);
    const probe = this.#probes.get(peer) ?? new RemoteCopyProbe({ ...this.#group.port.files, tell }, peer);
    this.#probes.set(peer, probe);
    this.#probing.add(peer);
    for (const file of this.#files.keys())
      while (this.#files.has(file)) {
        const isNew = !probe.hasProbed(file);
        const copy = await probe.next(file);
        if (isNew || copy !== 'absent') this.#idleMs = 0;
        if (copy === 'whole') {
          this.#files.delete(file);
          await this.#group.command(({ unconfirmedData }) => unconfirmedData.files.delete(file)).catch(() => undefined);
        }
        if (copy !== 'partial') break;
      }
    this.#probing.delete(peer);
  }

  /**
   * Checks each unconfirmed replica against the summaries of members and stores. If none covers it, it is announced and
   * uploaded now.
   */
  #checkReplicas(core: GroupCore): void {
    const members = this.#members;
    const stores = core.keepers.connected.filter(({ keeper }) => !this.#leaving.includes(keeper));
    for (const [name, replica] of this.#replicas) {
      const open = members.map((peer) => core.sync.summaryAt(peer, SHARED + name)).filter((one) => one !== undefined);
      const stored = stores.flatMap((store) => intactChainIn(store, SHARED + name) ?? []);
      const summaries = [...open, ...stored.map(({ summary }) => summary)];
      if (summaries.some((summary) => summary !== undefined && isCoveredBy(replica, summary))) {
        this.#replicas.delete(name);
        continue;
      }
      if (open.length > 0 || stored.some(({ job }) => job !== undefined)) this.#idleMs = 0;
      if (open.length > 0) core.replicas.changed(name);
      if (stored.length > 0) core.keepers.run((keeperSync) => keeperSync.hurry(core.nowMs, SHARED + name));
    }
  }

  #warn(kind: string, names: readonly string[]): void {
    const reason = `this device is leaving, and no member or keeper has confirmed a copy of these ${kind}: ${names.join(', ')}`;
    if (names.length > 0) this.#group.warn({ name: 'undelivered', reason });
  }
}
