/**
 * A lazy proxy for the files of a group: it serves `attach` and `file`, and loads `files.ts` at the
 * first use. I/O adapter.
 */
import { defer, EMPTY, from as eventually, mergeMap, type Observable } from 'rxjs';
import { optionsOf } from '../../../base/argument-checks.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { expect, HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { lazily } from '../../../base/util/lazy-import.ts';
import { attachmentOf, attachmentsIn, MAX_IN_MESSAGE, type Attachment } from './attachment.ts';
import { closed, gone, takenBack } from './file-errors.ts';
import type { Files } from './files.ts';
import type { FileProgress, FilesPort, GroupFile, LoadOptions } from './file-api-interfaces.ts';
import type { FileSource } from './storage/file-store.ts';
import { sourceOf } from './attachment-source-validation.ts';

/** A file to delete, because its messages were taken back. */
export interface Erasure {
  readonly file: string;
  /** The keys of the file's attachments in those messages. */
  readonly keys: readonly string[];
  /** True if this user took one of the messages back. Otherwise, a file that this device attached stays. */
  readonly isOurs: boolean;
}

export interface GroupFilesPort extends Omit<FilesPort, 'keptBytes'> {
  /** The node's directory, below which it stores files. `undefined` if its database came without one. */
  readonly dir: string | undefined;
  /** The name of the group's folder or database. */
  readonly group: string;
  /** Whether any stored message has an attachment. */
  hasFiles(): boolean;
  /** The files of taken-back messages that have yet to be deleted. Call `done` once they are gone. */
  erasures(): { readonly files: readonly Erasure[]; done(): void };
  /** Whether the attachment was in a message that was taken back, and nothing else in the group names its file. */
  isTakenBack(attachment: Attachment): boolean;
  /** Called when the group's file store is opened, so that the group knows to close it when the group closes. */
  opened(): void;
  /** Called with each chunk request, before it is served. */
  asked(from: PeerId, request: Uint8Array): void;
  /** Called when the app or a take-back deletes a file. */
  deleted(file: string, isTakenBack: boolean): void;
}

/** The limits of `GroupOptions.files`, in bytes. */
export interface FilesLimits {
  readonly load?: number;
  readonly quota?: number;
}

/** The default size up to which a file downloads automatically (our choice: a photo from a phone). */
const LOADED_BYTES: number = 16 * 2 ** 20;

/** The most attachments whose keys are remembered for their downloads from keepers (our choice). */
const MAX_REQUESTED = 1_024;

const loadCode = /* @__PURE__ */ lazily(() => import('./files.ts'));

/** The name of a group's folder. It derives from the group's name, which a protocol upgrade does not change. */
export function folderNameOf(group: string): string {
  return primitives().sha256Hex(new TextEncoder().encode(group)).slice(0, 32);
}

export class LazyGroupFiles {
  readonly #port: GroupFilesPort;
  /** The attachments of the latest downloads, by their keys. No stored message need name them. */
  readonly #requested = new Map<string, Attachment>();
  /** Until the app opens the group, those that it gave last. */
  limits: FilesLimits = {};
  #given: FilesLimits = {};
  #files: Promise<Files> | undefined;
  /** Resolves when the deletions so far are over. Never rejects. */
  #deletions: Promise<void> | undefined;
  /** True after {@link close}. Only a call of the app opens the files again, and no member's request does. */
  #isClosed = false;
  /** True if the app has opened the group, and the downloads of the last run have yet to be resumed. */
  #mayResume = false;
  /** True once the group has closed, or was left. */
  protected hasEnded = false;

  constructor(port: GroupFilesPort) {
    this.#port = port;
  }

  use(limits: FilesLimits): void {
    this.#given = { ...this.#given, ...limits };
    this.limits = this.#given;
    this.#mayResume = true;
    // The group's messages, which show whether it has files, are there a microtask later.
    void Promise.resolve().then(() => this.peersChanged());
  }

  async attach(
    source: FileSource,
    about: { readonly name?: string; readonly type?: string } = {},
  ): Promise<Attachment> {
    const { name, type } = optionsOf((about as typeof about | null) ?? undefined, ['name', 'type']);
    for (const [field, value] of Object.entries({ name, type }))
      if (value !== undefined && typeof value !== 'string')
        throw new HearsayError('HEARSAY_BAD_DATA', { field, rule: 'to be a string', value });
    const checked = sourceOf(source);
    // A reopened group has its own index of the folder, and would never see a file that this object adds.
    if (this.hasEnded) throw closed();
    return (await this.#open()).attach(checked, { name, type });
  }

  /** Serves `Group.file`. @throws HearsayError `HEARSAY_BAD_DATA` */
  file(data: Attachment): GroupFile {
    const attachment = attachmentOf(data);
    if (attachment === undefined)
      throw new HearsayError('HEARSAY_BAD_DATA', { field: 'attachment', rule: 'to come from `attach`', value: data });
    const { file, size, name, type, key } = attachment;
    const open = async (): Promise<Files> => {
      const files = await this.#open();
      if (size === 0 && !files.isWhole(file)) await files.take(new Uint8Array());
      // A member that has not got the take-back may still serve a taken-back file, so it is not requested.
      if (!files.isWhole(file) && this.#port.isTakenBack(attachment)) throw takenBack(file);
      if (!files.isWhole(file)) this.#request(attachment);
      return files;
    };
    return {
      file,
      size,
      name,
      type,
      key,
      progress$: defer(() => progressOf(open(), file)),
      blob: async (options) => (await open()).blob(file, type, signalOf(options)),
      url: async (options) => (await open()).url(file, type, signalOf(options)),
      path: async (options) => (await (await open()).whole(file, signalOf(options))).pathOf(file) ?? notInPages(),
      stream: (options) => {
        const { from = 0 } = optionsOf(options, ['from']);
        expect(Number.isSafeInteger(from) && from >= 0 && from <= size, 'from', `to be from 0 to ${size}`, from);
        let at = from;
        const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
          if (at === size) return controller.close();
          const bytes = await (await open()).read(file, at);
          at += bytes.length;
          controller.enqueue(bytes);
        };
        return new ReadableStream({ pull }, { highWaterMark: 0 });
      },
      stop: () => void this.#files?.then((files) => files.stop(file)).catch(() => undefined),
      delete: async () => this.#delete(await this.#open(), file, false),
    };
  }

  /** Prefetches the small files of a new message, so that they are available when their author is offline. */
  received(data: unknown, by: PeerId): void {
    const small = attachmentsIn(data)
      .filter(({ size }) => size <= this.#loadedBytes)
      .slice(0, MAX_IN_MESSAGE);
    for (const attachment of small) this.#request(attachment);
    if (small.length > 0 && this.#port.dir !== undefined && !this.#isClosed)
      this.#open().then(
        (files) => files.spread(small, by),
        (cause: unknown) => this.#port.warn('not-saved', (cause as Error).message),
      );
  }

  #request(attachment: Attachment): void {
    keepNewest(this.#requested.set(attachment.key, attachment), MAX_REQUESTED);
  }

  /** The attachments by which the app or a new message has asked for a file. */
  protected requestsOf(file: string): readonly Attachment[] {
    return [...this.#requested.values()].filter((attachment) => attachment.file === file);
  }

  /**
   * Whether this device attached the file. It is assumed if the files cannot be read.
   * @param mayOpen false while the group closes, since nothing would close the files again
   */
  async isOwn(file: string, mayOpen: boolean): Promise<boolean> {
    if (this.#port.dir === undefined) return false;
    if (this.isClosed || !(mayOpen || this.isOpen)) return true;
    return (await this.#open().catch(() => undefined))?.isOwn(file) !== false;
  }

  /** Whether the app, or a member, has used files of this group in this run. */
  get isOpen(): boolean {
    return this.#files !== undefined;
  }

  get isClosed(): boolean {
    return this.#isClosed || this.hasEnded;
  }

  /** Whether this group could store the file, and does not have all of it. */
  async lacks(file: string): Promise<boolean> {
    return this.#port.dir !== undefined && !this.#isClosed && !(await this.#open()).isWhole(file);
  }

  progress(file: string): Observable<FileProgress> {
    return progressOf(this.#open(), file);
  }

  /** Reads a file for another group, or a backup. @param mayLoad whether to download it if it is incomplete */
  async lend(file: string, mayLoad: boolean, signal?: AbortSignal): Promise<Blob | undefined> {
    if (this.#isClosed) return undefined;
    const files = await this.#open();
    return mayLoad || files.isWhole(file) ? files.blob(file, '', signal) : undefined;
  }

  /** Stores a file from another group. @param isWanted checked before and after, since a take-back may intervene */
  async take(blob: Blob, isWanted: () => boolean): Promise<void> {
    if (this.#isClosed || !isWanted()) return;
    const files = await this.#open();
    const file = await files.take(blob);
    if (!isWanted()) await files.delete(file, takenBack(file));
  }

  /** Call it when this device has sent a message. Files of other groups are copied now, before a member asks. */
  sent(data: unknown): void {
    if (this.#port.dir === undefined || this.#isClosed) return;
    this.#open().then(
      (files) => {
        for (const { file } of attachmentsIn(data)) if (!files.isWhole(file)) void this.#port.copy(file);
      },
      (cause: unknown) => this.#port.warn('not-saved', (cause as Error).message),
    );
  }

  /** Deletes the files of messages that were taken back. */
  erase(): void {
    if (this.#port.dir === undefined || this.#isClosed) return;
    const erasures = this.#port.erasures();
    if (erasures.files.length === 0) return erasures.done();
    // Opening the files also runs the deletions.
    const erased = this.#files?.then((files) => this.#erase(files)) ?? this.#open();
    erased.catch((cause: unknown) => this.#warnNotErased(cause));
  }

  /** Resolves once the deletions that {@link erase} has begun are over. A failure is an event. */
  async erased(): Promise<void> {
    await this.#files?.catch(() => undefined);
    await this.#deletions;
  }

  /** Deletes taken-back files. They are unavailable from this call on, and leave the disk asynchronously. */
  #erase(files: Files): void {
    const erasures = this.#port.erasures();
    const unwanted = erasures.files.filter(({ file, keys, isOurs }) => !files.isHeld(file, keys, isOurs));
    const deletions = unwanted.map(({ file }) => this.#delete(files, file, true));
    this.#deletions = Promise.all([this.#deletions, ...deletions]).then(
      () => erasures.done(),
      (cause: unknown) => this.#warnNotErased(cause),
    );
  }

  #delete(files: Files, file: string, isTakenBack: boolean): Promise<void> {
    this.#port.deleted(file, isTakenBack);
    return files.delete(file, isTakenBack ? takenBack(file) : gone(file));
  }

  #warnNotErased(cause: unknown): void {
    const reason = `a file that was taken back is still on this device, until the next start: ${(cause as Error).message}`;
    this.#port.warn('not-saved', reason);
  }

  /** The content of a file, or `undefined` if this device does not have all of it. */
  async content(file: string): Promise<Uint8Array | undefined> {
    return this.#isClosed ? undefined : (await this.#open()).content(file);
  }

  /** Serves a member's chunk request. */
  asked(from: PeerId, request: Uint8Array, answer: (refused?: string) => void): void {
    if (this.#port.dir === undefined || this.#isClosed) return answer('forbidden');
    this.#port.asked(from, request);
    this.#open().then(
      (files) => files.asked(from, request, answer),
      () => answer('forbidden'),
    );
  }

  get #loadedBytes(): number {
    return this.limits.load ?? LOADED_BYTES;
  }

  /** Call it when a member has come online or gone offline. */
  peersChanged(): void {
    const { dir, online, hasFiles } = this.#port;
    if (this.#mayResume && dir !== undefined && !this.#isClosed && online().length > 0) {
      this.#mayResume = false;
      if (this.#files === undefined && hasFiles()) this.#open().catch(() => undefined);
    }
    this.#files?.then((files) => files.peersChanged()).catch(() => undefined);
  }

  async close(): Promise<void> {
    const files = this.#files;
    this.#files = undefined;
    this.#isClosed = true;
    await (await files)?.close();
  }

  /** Deletes all files of the group. */
  async remove(): Promise<void> {
    if (this.#port.dir === undefined) return;
    const files = await this.#open();
    await this.close();
    await files.remove();
  }

  #open(): Promise<Files> {
    if (this.#files !== undefined) return this.#files;
    const { dir, group } = this.#port;
    if (dir === undefined)
      return Promise.reject(
        new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'dir', message: 'Files need a node with a `dir`.' }),
      );
    const opening = loadCode().then(async ({ openFiles }) => {
      const files = await openFiles(dir, group, { ...this.#port, keptBytes: () => this.limits.quota });
      this.#erase(files);
      return files;
    });
    this.#files = opening;
    this.#isClosed = false;
    this.#port.opened();
    opening.then(
      (files) => files.resume(this.#loadedBytes),
      // If the group's file store has failed to open, forget this attempt, so that the next call tries again.
      () => this.#files === opening && (this.#files = undefined),
    );
    return opening;
  }
}

function progressOf(opening: Promise<Files>, file: string): Observable<FileProgress> {
  return eventually(opening.catch(() => undefined)).pipe(mergeMap((files) => files?.progress(file) ?? EMPTY));
}

function signalOf(options: LoadOptions | undefined): AbortSignal | undefined {
  const { signal } = optionsOf(options, ['signal']);
  const isSignal =
    signal === undefined || typeof (signal as Partial<AbortSignal> | null)?.throwIfAborted === 'function';
  expect(isSignal, 'signal', 'to be an AbortSignal', signal);
  return signal;
}

function notInPages(): never {
  throw new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'path', message: 'A page has no paths. Use blob().' });
}
