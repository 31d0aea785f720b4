/**
 * Connects the files of a group with its messages and its keepers: it prefetches, forwards, uploads and deletes them as
 * messages come and go. docs/protocol/files.md specifies attachments. I/O adapter.
 */
import { filter, Subject, type Observable } from 'rxjs';
import { HearsayError } from '../../../base/errors.ts';
import { attachmentsIn, bringsFiles, type Attachment } from '../files/attachment.ts';
import { LazyGroupFiles, folderNameOf } from '../files/lazy-group-files.ts';
import type { FilesContext } from '../files/file-api-interfaces.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { lazily } from '../../../base/util/lazy-import.ts';
import { LACKS, readChunkRequest } from '../files/chunk-request.ts';
import { FileConfirmations } from './file-confirmations.ts';
import { FileIndex } from './file-index.ts';
import { CrossGroupFileCopier } from './cross-group-file-copier.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { HandlePort } from '../api/group-handle-ports.ts';
import type { Keeper, Message } from '../group-types.ts';
import { FILE } from '../core/group-shell.ts';
import { connectionsOf } from '../keepers/client/shared-keeper-connections.ts';
import { unsentAppFiles } from './unsent-app-files.ts';
import {
  KeeperFiles,
  KEPT_BYTES,
  MAX_RELAYED_BYTES,
  type KeeperFilesPort,
  type RefusedFile,
  type SentFile,
} from './keeper-files.ts';
import type { Entry } from '../messages/message-log.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { ERASED_FILES } from '../core/group-storage.ts';
import type { SharedFile } from '../sync/shared-files.ts';
import { FILES_FULL } from '../sync/shared-map-wiring.ts';
import { FileGarbageCollector } from './file-garbage-collector.ts';
import type { GroupContext } from '../api/group-context.ts';

const loadStoredFiles = /* @__PURE__ */ lazily(() => import('./file-backup.ts'));

/** The key of the files among a group's companions. No document can have this name. */
const COMPANION = '\0files';
/** The delay of the search for files that an earlier run failed to delete, in ms (our choice: after the start-up). */
const LEFTOVERS_MS = 1_000;
/** The most files of this device's ephemeral messages that members can still get from other groups (our choice). */
const MAX_EPHEMERAL_FILES = 64;
/** The key of those files' addresses, which a leave needs after a restart. Their names and keys are not saved. */
const EPHEMERAL_FILES = 'ephemeral-files';

type NamedFile = Pick<Attachment, 'file' | 'name'>;

/** The files of each node's open groups, so that an attachment can be copied from one group to another. */
const OPEN = new WeakMap<FilesContext, Set<AttachmentLifecycle>>();

export class AttachmentLifecycle extends LazyGroupFiles {
  /** Emits when {@link unsentOf} may have changed without an update of the group. */
  readonly unsentChanged$: Subject<void> = new Subject();
  readonly #index = new FileIndex(
    (id) => this.#group.shell.savedValue(ERASED_FILES + id),
    ({ author, number }) => this.#group.shell.members.roles?.isVoid(author, number) === true,
  );
  /** Uploads this group's files to keepers, and fetches them from there. Created when first needed. */
  #keeperFiles: KeeperFiles | undefined;
  readonly #keeperFilesPort: Omit<KeeperFilesPort, 'connections'>;
  readonly #keepers: HandlePort['keepers'];
  readonly #garbageCollector: FileGarbageCollector;
  readonly #copier: CrossGroupFileCopier;
  readonly #confirmations: FileConfirmations;
  readonly #group: GroupContext;
  readonly #our: PeerId;
  readonly #clock: HandlePort['clock'];
  /** The files of this group, and of the node's other open groups. */
  readonly #all: Set<AttachmentLifecycle>;
  readonly #ephemeralFiles = new Map<string, Attachment>();
  #online: readonly PeerId[] = [];
  #cancelLeftovers: (() => void) | undefined;

  /** Construct it before the group has messages: only those that arrive from now on count as new. */
  constructor(group: GroupContext, messages$: Observable<Message>) {
    const { our, clock, keepers, files: context } = group.port;
    const { dir, bulkTransfers } = context;
    const personOf = (device: PeerId): PeerId | undefined =>
      group.people.find(({ devices }) => devices.includes(device))?.id;
    const isLeaver = (device: PeerId): boolean => group.shell.isLeaver(device);
    const isSource = (device: PeerId): boolean => group.shell.members.isIn(device) || isLeaver(device);
    super({
      dir,
      group: folderNameOf(group.name),
      clock,
      bulkTransfers,
      // A neighbour sends no heartbeats while it only replicates, or once it has left.
      online: () => [...new Set([...this.#online, ...(group.shellIfAny?.topic.neighbours.filter(isSource) ?? [])])],
      // A leaver may only probe for its own files, and is asked for no others.
      mayAsk: (device, { file, at, bytes }) =>
        personOf(device) !== undefined || (at === 0 && bytes === 1 && isLeaver(device) && this.#hasSent(device, file)),
      tell: (to, request, answer) => {
        if (group.shellIfAny === undefined) answer('unreachable');
        else if (isLeaver(to) && !this.#hasSent(to, readChunkRequest(request)!.file)) answer(LACKS);
        else group.shell.topic.unicast(to, FILE, request, answer);
      },
      asked: (from, request) => personOf(from) && this.#confirmations.asked(from, request),
      deleted: (file, isTakenBack) => {
        this.#withdraw(({ attachment }) => attachment.file === file, isTakenBack);
        this.#confirmations.drop(file);
      },
      ownerOf: (file) => this.#ownerOf(file),
      warn: (name, reason, device) => {
        const person = device && personOf(device);
        group.warn({ name, reason, ...(person !== undefined && { person }) });
      },
      kept: (file) => this.#findAtKeepers(file),
      copy: (file) => this.#copier.tryCopy(file),
      arrived: (file) => this.#keeperFiles?.arrived(file),
      erasures: () => this.#garbageCollector.erasures(),
      isTakenBack: (attachment) => this.#garbageCollector.had(attachment),
      hasFiles: () => this.#index.hasFiles,
      opened: () => group.companions.set(COMPANION, { finish: () => this.close(), restored: () => undefined }),
    });
    [this.#group, this.#our, this.#clock] = [group, our, clock];
    this.#confirmations = new FileConfirmations(
      () => group.shell,
      context,
      clock,
      () => {
        // Only so many unconfirmed files are checked at a time, and the next one moves up.
        this.#keeperFiles?.changed();
        this.unsentChanged$.next();
      },
    );
    this.#all = OPEN.get(context) ?? new Set();
    OPEN.set(context, this.#all);
    this.#copier = new CrossGroupFileCopier({
      files: this,
      isSentHere: (file) => this.#ephemeralFiles.has(file) || this.#hasSent(our, file),
      sources: (file) => this.#sources(file),
      now: () => clock.now(),
      failed: (cause) => group.warn({ name: 'not-saved', reason: (cause as Error).message }),
    });
    this.#garbageCollector = new FileGarbageCollector(this.#index, {
      our,
      hasFolder: dir !== undefined,
      saved: (prefix) => group.shell.saved(prefix),
      save: (values, isErasure) => this.#saveNotes(values, isErasure),
      releaseDue: () => this.ownFilesChanged(),
    });
    this.#keepers = keepers;
    this.#keeperFilesPort = {
      clock,
      storeIdAt: (keeper) => group.shell.core.keepers.storeIdAt(keeper),
      sent: () => (dir === undefined ? [] : this.ownFiles),
      content: (file) => this.content(file),
      takenBack: (keeper) => (dir === undefined ? undefined : this.#garbageCollector.nextAt(keeper)),
      named: () => [...keepers.named.keys()],
      isUnsent: (file) => group.shell.core.unconfirmedData.files.has(file),
      hasUnloadedDocument: () => this.#hasUnloadedDocument,
      kept: (file) => this.#confirmations.drop(file),
      quotaUsed: (use) => this.#noteQuota(use),
      list: (listed) => (group.keeperList$.next(listed), this.unsentChanged$.next()),
    };
    this.#follow(messages$);
  }

  /** The files in the user's stored messages, and those that this device has shared elsewhere, oldest first. */
  get ownFiles(): readonly SentFile[] {
    const stored = this.#index
      .sentBy(this.#our)
      .map(({ attachment, entry: { at, author } }) => ({ attachment, atMs: at, by: author }));
    const others = this.#group.shell.core.unconfirmedData.sharedFiles.all.filter(
      ({ source }) => this.#index.messageOf(source) === undefined,
    );
    return [...others, ...stored]
      .sort((a, b) => a.atMs - b.atMs)
      .map(({ attachment, atMs, by }) => ({ attachment, atMs, isSentHere: by === this.#our }));
  }

  /** The files that no member is bound to keep, since their senders are out, or their message was ephemeral. */
  get orphans(): readonly NamedFile[] {
    const ofFormerMembers = this.#index.files
      .map((file) => this.#index.usesOf(file))
      .filter((uses) => !uses.some(({ entry }) => this.#group.shell.members.isIn(entry.author)))
      .flatMap(([use]) => use?.attachment ?? []);
    return [...ofFormerMembers, ...this.#sentEphemerally];
  }

  get #sentEphemerally(): readonly NamedFile[] {
    const saved = (this.#group.shell.savedValue(EPHEMERAL_FILES) ?? []) as readonly string[];
    const earlier = saved.filter((file) => !this.#ephemeralFiles.has(file)).map((file) => ({ file, name: '' }));
    return [...earlier, ...this.#ephemeralFiles.values()].slice(-MAX_EPHEMERAL_FILES);
  }

  #noteEphemeral(attachments: readonly Attachment[]): void {
    const isNews = attachments.some(({ file }) => !this.#ephemeralFiles.has(file));
    for (const one of attachments) keepNewest(this.#ephemeralFiles.set(one.file, one), MAX_EPHEMERAL_FILES);
    if (isNews) this.#saveNotes({ [EPHEMERAL_FILES]: this.#sentEphemerally.map(({ file }) => file) });
  }

  /** Whether this group knows nothing of a file that another group has. */
  async isForeign(file: string): Promise<boolean> {
    const sources = this.#sources(file);
    if (this.#index.usesOf(file).length > 0 || !(await this.lacks(file))) return false;
    for (const { files, isNamed } of sources) if (isNamed || !(await files.lacks(file))) return true;
    const { dir, groupNames } = this.#group.port.files;
    const others = groupNames?.().filter((name) => name !== this.#group.name) ?? [];
    return dir !== undefined && others.length > 0 && (await loadStoredFiles()).isStoredIn(dir, others, file);
  }

  /** An app's files that have no second copy: the number that await one, and those that no keeper takes. */
  unsentOf(app: string): { readonly awaited: number; readonly refused: readonly RefusedFile[] } {
    const unsent = unsentAppFiles(this.#group.shell.core.unconfirmedData, app);
    const { named, unmet } = this.#keepers;
    const maxBytes = named.size + unmet.length > 0 ? MAX_RELAYED_BYTES : KEPT_BYTES;
    const refused = unsent.flatMap((attachment) => {
      const reason = attachment.size > maxBytes ? 'too-large' : this.#keeperFiles?.refusalOf(attachment);
      return reason === undefined ? [] : { attachment, reason };
    });
    return { awaited: unsent.length - refused.length, refused };
  }

  #seekCopies(): void {
    const unconfirmedData = this.#group.shellIfAny?.core.unconfirmedData;
    // A probe resumes a stopped download, so large files are spared.
    const files = unconfirmedData ? unsentAppFiles(unconfirmedData).filter(({ size }) => size <= KEPT_BYTES) : [];
    this.#confirmations.seek(
      this.#online,
      files.map(({ file }) => file),
    );
  }

  /** Call it when a document has changed `sharedFiles`. */
  ownFilesChanged(): void {
    this.#keeperFiles?.changed();
  }

  #withdraw(isGone: (shared: SharedFile) => boolean, isErasure: boolean): void {
    if (!this.#group.shell.core.unconfirmedData.sharedFiles.all.some(isGone)) return;
    const withdrawn = this.#group.command(({ unconfirmedData }) =>
      unconfirmedData.sharedFiles.withdraw(isGone, isErasure),
    );
    withdrawn.then(() => this.ownFilesChanged()).catch(() => undefined);
  }

  get keeperFiles(): Pick<KeeperFiles, 'isKept' | 'isBusy'> | undefined {
    return this.#keeperFiles;
  }

  get #hasUnloadedDocument(): boolean {
    const { shell, replicas } = this.#group;
    return [...shell.core.unconfirmedData.documents.all.keys()].some((name) => !replicas.all.has(name));
  }

  #ownerOf(file: string): PeerId | undefined {
    const [use] = this.#index.usesOf(file);
    return use && this.#index.personOf(use.entry.author);
  }

  #hasSent(device: PeerId, file: string): boolean {
    return this.#index.usesOf(file).some(({ entry }) => entry.author === device);
  }

  async #findAtKeepers(file: string): Promise<Uint8Array | undefined> {
    const uses = this.#index.usesOf(file);
    const hasLeft = uses.some(({ entry }) => !this.#group.shell.members.isIn(entry.author));
    const friends = hasLeft ? this.#keepers.friends : [];
    // The last member of a group uses no keepers, so the core may never have reported any.
    const keeperFiles = friends.length > 0 ? this.#startKeeperFiles() : this.#keeperFiles;
    const attachments = [...this.requestsOf(file), ...uses.map(({ attachment }) => attachment)];
    return keeperFiles?.find(attachments, friends);
  }

  #startKeeperFiles(): KeeperFiles {
    return (this.#keeperFiles ??= new KeeperFiles({
      ...this.#keeperFilesPort,
      connections: connectionsOf(this.#keepers),
    }));
  }

  #saveNotes(values: Readonly<Record<string, unknown>>, isErasure: boolean = false): void {
    const save = (core: GroupCore): void => {
      core.save(values);
      if (isErasure) core.purge();
    };
    // If the note is not saved, the next start only repeats the work.
    this.#group.command(save).catch(() => undefined);
  }

  #follow(messages$: Observable<Message>): void {
    this.#group.replicas.onShared = () => this.#keeperFiles?.changed();
    this.#group.online$.subscribe({
      next: (devices) => {
        this.#online = [...devices].filter((device) => device !== this.#our);
        this.peersChanged();
        this.#seekCopies();
      },
      complete: () => {
        this.hasEnded = true;
        this.#all.delete(this);
        this.#cancelLeftovers?.();
        this.#confirmations.end();
        this.#keeperFiles?.end();
      },
    });
    messages$.pipe(filter<Message>(bringsFiles)).subscribe(({ id, data, from, kept }) => {
      if (!id.startsWith(this.#our)) return this.received(data, from.id);
      if (!kept) this.#noteEphemeral(attachmentsIn(data));
      this.sent(data);
    });
  }

  /**
   * Call it with each update of the group, before the app gets it.
   * @param isNew false for the history that a newcomer gets
   */
  onUpdate(update: GroupUpdate, isNew: boolean = true): void {
    // Not before its first update: a group that fails to start never ends.
    if (update.type === 'all' && !this.hasEnded) this.#all.add(this);
    if (update.type === 'keepers') return this.#useKeepers(update.keepers);
    if (!this.#updateIndex(update)) return;
    // After an upgrade or a failed write, the new core's keepers replace those of the previous one.
    if (update.type === 'all' && (this.#keeperFiles || update.keepers.length > 0)) this.#useKeepers(update.keepers);
    this.#garbageCollector.changed();
    this.#keeperFiles?.changed();
    this.#seekCopies();
    if (update.type === 'messages' || update.type === 'voids') {
      this.erase();
      if (update.entries.some(({ takeBack }) => takeBack !== undefined)) this.#garbageCollector.forgetSettled();
      for (const entry of update.entries) this.#onTakeBack(entry);
      for (const entry of update.entries) this.#onEdit(entry, isNew);
    } else
      this.#cancelLeftovers ??= this.#clock.after(LEFTOVERS_MS, () => {
        this.#cancelLeftovers = undefined;
        this.erase();
        this.#garbageCollector.forgetSettled();
      });
  }

  /** Another device of the user can take back a message that this one has pruned. */
  #onTakeBack({ author, changes }: Entry): void {
    if (changes?.isTakenBack === true && this.#index.personOf(author) === this.#index.personOf(this.#our))
      this.#withdraw(({ source, item }) => source === changes.id && item === undefined, true);
  }

  #useKeepers(keepers: readonly Keeper[]): void {
    if (this.#group.protocol.eraser !== undefined) this.#garbageCollector.keptAt(keepers.map(({ id }) => id));
    this.#startKeeperFiles().use(keepers);
  }

  /** Spreads the files of an edit, which `messages$` does not emit. */
  #onEdit(entry: Entry, isNew: boolean): void {
    const { author, changes, data } = entry;
    const [first] = changes === undefined ? [] : attachmentsIn(data);
    if (first === undefined || !this.#index.usesOf(first.file).some((use) => use.entry === entry)) return;
    const sender = this.#group.people.find(({ devices }) => devices.includes(author));
    if (author === this.#our) this.sent(data);
    // A leaver's last entries can arrive after its goodbye.
    else if (isNew && (sender ? !sender.muted : this.#group.shell.isLeaver(author)))
      this.received(data, sender?.id ?? author);
  }

  /** Copies from another group the complete files whose attachments both name. The key proves who had one. */
  async inherit(source: AttachmentLifecycle): Promise<void> {
    for (const file of this.#index.files) {
      const keys = source.#index.usesOf(file).map(({ attachment }) => attachment.key);
      const isWanted = (): boolean => this.#index.usesOf(file).some(({ attachment }) => keys.includes(attachment.key));
      const blob = isWanted() && (await this.lacks(file)) ? await source.lend(file, false) : undefined;
      if (blob !== undefined) await this.take(blob, isWanted);
    }
  }

  /**
   * Copies a complete file from another open group that has shared it. The key proves that the user had it.
   * @returns whether it did
   */
  async adopt({ file, key }: Attachment): Promise<boolean> {
    for (const source of [...this.#all].filter((other) => other !== this)) {
      const uses = [...source.#index.usesOf(file), ...source.#group.shell.core.unconfirmedData.sharedFiles.all];
      const isShared = uses.some(({ attachment }) => attachment.file === file && attachment.key === key);
      const blob = isShared && (await this.lacks(file)) ? await source.lend(file, false) : undefined;
      if (blob === undefined) continue;
      await this.take(blob, () => true);
      return true;
    }
    return false;
  }

  /** Tells all members. Each device has a quota, and so an entry, of its own. */
  #noteQuota(use: 'nearly' | 'full' | null): void {
    const noted = this.#group.shell.core.map.replica.entriesOf(FILES_FULL).find(({ by }) => by === this.#our);
    if ((noted?.value ?? null) === use) return;
    // The next start finds it out again.
    this.#group.command(({ map }) => map.noteAll({ [FILES_FULL]: use }, true)).catch(() => undefined);
  }

  #sources(file: string): readonly { readonly files: LazyGroupFiles; readonly isNamed: boolean }[] {
    const others = [...this.#all].filter((files) => files !== this);
    const sources = others.map((files) => ({ files, isNamed: files.#index.usesOf(file).length > 0 }));
    return sources.filter(({ files, isNamed }) => isNamed || files.isOpen);
  }

  /**
   * Sends a message. Resolves once this group has its own copy of each attached file that another open group has on
   * this device, so that the original may be deleted.
   * @throws HearsayError `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED` if one of the groups closes first, or
   *   `HEARSAY_BAD_DATA` if the original is deleted or taken back first
   */
  async secure(data: unknown, send: () => Promise<void>): Promise<void> {
    const forwards = attachmentsIn(data).map(({ file }) => {
      const sources = this.#sources(file);
      return { file, sources, lacked: Promise.all(sources.map(({ files }) => files.lacks(file).catch(() => true))) };
    });
    await send();
    for (const { file, sources, lacked } of forwards) {
      if (sources.length === 0 || (!this.isClosed && !(await this.lacks(file)))) continue;
      await this.#copier.copy(file);
      const isNamed = sources.some((source) => source.isNamed);
      const isClosed = sources.some((source) => source.isNamed && (source.files.isClosed || this.isClosed));
      const isOwed = (await lacked).includes(false) || (isNamed && !this.#sources(file).some((one) => one.isNamed));
      if (!isClosed && !(isOwed && (await this.lacks(file)))) continue;
      const message = `The message is out, but its file was not copied: ${isClosed ? 'a group closed' : 'it was deleted'} first.`;
      throw new HearsayError(isClosed ? 'HEARSAY_CLOSED' : 'HEARSAY_BAD_DATA', { field: 'file', message, value: file });
    }
  }

  /** @throws HearsayError `HEARSAY_BAD_DATA` if a take-back has deleted a file in `data`, so no member could load it */
  expectSendable(data: unknown): void {
    const all = [...this.#all];
    const gone = attachmentsIn(data).find(
      (one) =>
        all.some((files) => files.#garbageCollector.had(one)) &&
        !all.some((files) => files.#index.usesOf(one.file).length > 0) &&
        (this.#garbageCollector.had(one) || !this.#ephemeralFiles.has(one.file)),
    );
    if (gone === undefined) return;
    const message = 'A file in `data` was deleted, because its message was taken back. Attach the file again.';
    throw new HearsayError('HEARSAY_BAD_DATA', { field: 'data', message, value: gone.file });
  }

  /** @returns whether messages may name other files than before */
  #updateIndex(update: GroupUpdate): boolean {
    if (update.type === 'messages' || update.type === 'voids') return this.#index.add(update.entries);
    if (update.type === 'dropped') return this.#index.drop(update.entries);
    if (update.type !== 'all' && update.type !== 'people') return false;
    if (update.type === 'all') this.#index.restore(update.entries.concat(update.voids));
    this.#index.setPeople(update.people);
    return true;
  }
}
