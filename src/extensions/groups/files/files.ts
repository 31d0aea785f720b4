/**
 * The content-addressed files of one group on this device: it imports them, downloads them in verified chunks from
 * several members, and serves them to members. docs/protocol/files.md specifies the transfer. I/O adapter.
 */
import { hash } from '#ciphers';
import { Buffer } from '#platform';
import { aboutPath, affordedBytes, videoAddress, openFileStore, paysForData } from '#file-store';
import {
  catchError,
  defer,
  distinctUntilChanged,
  EMPTY,
  firstValueFrom,
  Observable,
  ReplaySubject,
  skipWhile,
  takeUntil,
} from 'rxjs';
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';
import type { HearsayError } from '../../../base/errors.ts';
import { readHex, type PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { giveBack } from '../../../base/util/buffer-pool.ts';
import { safeName, safeType, sizeOf, type Attachment } from './attachment.ts';
import { CHUNK_BYTES, chunksOf, HASH_BYTES, HASHES, type ChunkRange } from './chunk-layout.ts';
import { bytesOfOthers, SOMEBODY, filesToEvict, US } from './storage/file-eviction.ts';
import { closed, gone } from './file-errors.ts';
import { isDiskFull, notDeleted, notRead, notSaved, stopped } from './io-errors.ts';
import { DownloadScheduler } from './download-scheduler.ts';
import type { FileProgress, FilesPort } from './file-api-interfaces.ts';
import { BUSY, encodeChunkRequest, LACKS, readChunkRequest } from './chunk-request.ts';
import { chunksIn, HashList } from './file-chunker.ts';
import { preferredCipher, KEY_BYTES, open, seal, TAG_BYTES } from './transfer-encryption.ts';
import type { FileSource, FileStore } from './storage/file-store.ts';

const TICK_MS = 1_000;
/** How long members get before keepers are asked for a file, and the retry delay for keepers, in ms (our choice). */
const KEEPERS_MS = 2_000;
const KEEPERS_RETRY_MS = 60_000;
/** The most bytes that are read from disk for one member at a time: as many as an honest one requests. */
const MAX_SERVING_BYTES: number = 4 * CHUNK_BYTES;
/** The most attachments of this run that are remembered (our choice: more than a user picks before sending). */
const MAX_ATTACHED = 1_024;

/** A download that the app has asked for, or that runs automatically. */
interface Load {
  readonly file: string;
  /** Completes when the whole file is on this device. */
  readonly progress: ReplaySubject<FileProgress>;
  hasBegun: boolean;
  /** The person who sent the file, whose share of the quota it counts against. */
  by: string;
  hashes: Uint8Array | undefined;
  /** The monotonic time from which keepers may be asked for the file, in ms. */
  keepersMs: number;
  /** True if no keeper had the file at the last attempt. */
  isNotKept: boolean;
  /** The number of calls that asked for the file, without those that were aborted. */
  callers: number;
}

/**
 * Opens a group's files.
 * @param group the name of their folder or database
 * @throws HearsayError `HEARSAY_STORE_FAILED`
 */
export async function openFiles(dir: string, group: string, port: FilesPort): Promise<Files> {
  return new Files(await openFileStore(dir, group).catch((cause: unknown) => Promise.reject(notSaved(cause))), port);
}

export class Files {
  readonly #store: FileStore;
  readonly #port: FilesPort;
  readonly #scheduler: DownloadScheduler;
  readonly #loads = new Map<string, Load>();
  /** The bytes that are being read from disk for each member. */
  readonly #servingBytes = new Map<PeerId, number>();
  /** The key of the last attachment that this run made of each file. */
  readonly #attached = new Map<string, string>();
  /** Rejects each call of `take` that is still reading its source. */
  readonly #taking = new Set<(error: Error) => void>();
  /** The file whose download finished or began last. It is never evicted, however large it is. */
  #newest = '';
  /** True once the app was warned that not all automatic downloads fit the quota. */
  #isFull = false;
  readonly #deleting = new Set<string>();
  /** The downloaded files that are readable, and not synced yet. */
  readonly #syncing = new Map<string, Promise<unknown>>();
  #isClosed = false;
  /** An upper bound on the bytes of others' files, so that they are counted only when the quota may be exceeded. */
  #takenBytes: number;
  #cancelTick: (() => void) | undefined;

  constructor(store: FileStore, port: FilesPort) {
    this.#store = store;
    this.#port = port;
    this.#takenBytes = bytesOfOthers(store.files);
    this.#scheduler = new DownloadScheduler({
      ask: (peer, part) => this.#ask(peer, part),
      forget: (request) => port.bulkTransfers.forget(request),
      arrived: (...chunk) => void this.#arrived(...chunk),
    });
  }

  /** Stores a file for the public `Group.attach`, and returns its attachment, with a new encryption key. */
  async attach(source: FileSource, given: Partial<Record<'name' | 'type', string | undefined>>): Promise<Attachment> {
    const file = await this.take(source);
    const { name, type } = typeof source === 'string' ? aboutPath(source) : (source as Partial<File>);
    const key = Buffer.from(primitives().randomBytes(KEY_BYTES))
      .toString('base64')
      .slice(0, -1)
      .replace(/\+/g, '-')
      .replace(/\//g, '_');
    this.#attached.delete(file);
    keepNewest(this.#attached.set(file, key), MAX_ATTACHED);
    return {
      file,
      size: sizeOf(file),
      name: safeName(given.name ?? (typeof name === 'string' ? name : '')),
      type: safeType(given.type ?? (typeof type === 'string' ? type : '')),
      key,
    };
  }

  /** Stores content as a file of this device. @returns its content address */
  async take(source: FileSource): Promise<string> {
    if (this.#isClosed) throw closed();
    // A stream may pause for ever, so a close does not wait for the store's answer.
    const file = await new Promise<string>((resolve, reject) => {
      this.#taking.add(reject);
      void this.#store
        .add(source)
        .then(resolve, (cause: unknown) => reject(notSaved(cause)))
        .then(() => this.#taking.delete(reject));
    });
    // If the same file was being downloaded, finish that download: this device now has the whole content.
    const load = this.#loads.get(file);
    if (load !== undefined) this.#complete(load, 0);
    this.#port.arrived(file);
    return file;
  }

  isWhole(file: string): boolean {
    return this.#store.files.get(file)?.isWhole === true;
  }

  /** Whether this device attached the file, and still has it. */
  isOwn(file: string): boolean {
    return this.#store.files.get(file)?.by === US;
  }

  /**
   * Whether the user still needs a file that a take-back would delete: it was attached again, or this device attached
   * it and only others took it back.
   * @param keys of the taken-back attachments. Attaching again makes a new key
   */
  isHeld(file: string, keys: readonly string[], isOurs: boolean): boolean {
    const key = this.#attached.get(file);
    return (key !== undefined && !keys.includes(key)) || (!isOurs && this.isOwn(file));
  }

  /** Deletes a file, whole or partial. @param why the error for callers that wait for it */
  async delete(file: string, why: HearsayError): Promise<void> {
    this.#end(file, why);
    this.#deleting.add(file);
    await this.#store
      .remove(file)
      .catch(notDeleted)
      .finally(() => this.#deleting.delete(file));
  }

  /** The progress of a file. Subscribing does not start its download. */
  progress(file: string): Observable<FileProgress> {
    return defer(() => this.#of(file).progress).pipe(
      distinctUntilChanged(
        (a, b) => a.loadedBytes === b.loadedBytes && a.from === b.from && a.isUnavailable === b.isUnavailable,
      ),
      catchError(() => EMPTY),
    );
  }

  /**
   * Starts a file's download, unless it runs or is complete.
   * @param by the person who sent it
   * @returns its progress
   */
  load(file: string, by?: PeerId): Observable<FileProgress> {
    const load = this.#of(file);
    load.callers += 1;
    if (!load.hasBegun) {
      load.hasBegun = true;
      void this.#port.copy(file);
      load.by = by ?? this.#port.ownerOf(file) ?? SOMEBODY;
      this.#begin(load).catch((cause: unknown) => this.#fail(file, cause));
    }
    return load.progress;
  }

  /** Prefetches the files of a new message, unless the browser reports mobile data or data saving. */
  spread(attachments: readonly Attachment[], by: PeerId): void {
    if (!paysForData()) for (const { file } of attachments) this.load(file, by);
  }

  /** Resumes the downloads that were incomplete when the node ended, of files up to this size. */
  resume(maxBytes: number): void {
    if (paysForData()) return;
    for (const [file, { by, isWhole }] of [...this.#store.files])
      if (!isWhole && sizeOf(file) <= maxBytes) this.load(file, by as PeerId);
  }

  /** Downloads a file with priority, and resolves once it is complete. */
  async whole(file: string, signal?: AbortSignal): Promise<FileStore> {
    if (this.isWhole(file)) await this.#check(file);
    signal?.throwIfAborted();
    this.#scheduler.hurry(file);
    const loaded = this.load(file).pipe(takeUntil(aborted$(signal)));
    const load = this.#loads.get(file);
    await loaded.forEach(() => undefined);
    if (signal?.aborted === true && load !== undefined && this.#loads.get(file) === load && (load.callers -= 1) === 0)
      this.stop(file);
    signal?.throwIfAborted();
    return this.#store;
  }

  /** The content of a file. `undefined` if it is incomplete, and cannot be copied from another of the node's groups. */
  async content(file: string): Promise<Uint8Array | undefined> {
    await (this.isWhole(file) ? this.#check(file) : this.#port.copy(file));
    return this.isWhole(file) ? new Uint8Array(await (await this.#store.blob(file, '')).arrayBuffer()) : undefined;
  }

  /** Downloads the file if it is incomplete, and returns it as a `Blob`, for the public `GroupFile.blob`. */
  async blob(file: string, type: string, signal?: AbortSignal): Promise<Blob> {
    return (await this.whole(file, signal)).blob(file, type).catch(notRead);
  }

  /** Serves `GroupFile.url`. Audio and video stream through the service worker, if any. Others wait for the file. */
  async url(file: string, type: string, signal?: AbortSignal): Promise<string> {
    signal?.throwIfAborted();
    const isVideo = /^(audio|video)/.test(type);
    const address = isVideo ? await videoAddress(file, type, (offset) => this.read(file, offset)) : undefined;
    return address ?? URL.createObjectURL(await this.blob(file, type, signal));
  }

  /** Waits for the chunk that contains this offset. @returns its bytes from the offset on */
  async read(file: string, offset: number): Promise<Uint8Array> {
    const chunk = Math.floor(offset / CHUNK_BYTES);
    const at = offset % CHUNK_BYTES;
    if (this.isWhole(file)) await this.#check(file);
    if (!this.#has(file, chunk)) {
      this.#scheduler.hurry(file);
      this.#scheduler.read(file, chunk, monotonicMs());
      const here = this.load(file).pipe(skipWhile(() => !this.#has(file, chunk)));
      await firstValueFrom(here, { defaultValue: undefined });
    }
    const bytes = Math.min(CHUNK_BYTES - at, sizeOf(file) - offset);
    const failed = (cause: unknown): undefined =>
      this.#isClosed || !this.#has(file, chunk) ? undefined : notRead(cause);
    const found = await this.#store.read(file, chunk, at, bytes).catch(failed);
    if (found !== undefined) return found;
    throw gone(file);
  }

  stop(file: string): void {
    this.#end(file, stopped());
  }

  /** Tells the download scheduler the members that are online now. */
  peersChanged(): void {
    const { online, bulkTransfers } = this.#port;
    if (this.#scheduler.isEmpty) return;
    const peers = online().map((peer) => ({ peer, isRelayed: bulkTransfers.isRelayed(peer) }));
    this.#scheduler.setPeers(peers, monotonicMs());
  }

  /** Serves a member's chunk request. */
  async asked(from: PeerId, payload: Uint8Array, answer: (refused?: string) => void): Promise<void> {
    const request = readChunkRequest(payload);
    if (request === undefined || !this.#port.mayAsk(from, request)) return answer('forbidden');
    const { file, chunk, at, bytes, number, form, key } = request;
    // Each transfer begins with the hash list, so check the file then. If the disk fails, the read below does, too.
    if (chunk === HASHES) await this.#check(file).catch(() => undefined);
    const isComing = !this.#store.files.has(file) && (await this.#port.copy(file));
    if (!this.#has(file, chunk)) return answer(isComing ? BUSY : this.#lacks(file));
    // A member who leaves deletes its copy once its probe of the last chunk is granted.
    if (bytes === 1 && chunk === chunksOf(file) - 1 && !(await this.#isSynced(file))) return answer(BUSY);
    const giving = this.#servingBytes.get(from) ?? 0;
    if (giving + bytes > MAX_SERVING_BYTES || this.#port.bulkTransfers.isFull(from)) return answer(BUSY);
    this.#servingBytes.set(from, giving + bytes);
    try {
      const found = await this.#store.read(file, chunk, at, bytes);
      if (found === undefined) return answer(LACKS);
      const [sealedAs, sealed] = await seal(form, key, found);
      giveBack(found.buffer);
      // The acknowledgement shares a frame with the transfer that follows.
      answer();
      this.#port.bulkTransfers.send(from, number, sealedAs, sealed);
    } catch {
      answer(LACKS);
    } finally {
      const rest = this.#servingBytes.get(from)! - bytes;
      if (rest > 0) this.#servingBytes.set(from, rest);
      else this.#servingBytes.delete(from);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const file of [...this.#loads.keys()]) this.stop(file);
    this.#scheduler.setPeers([], monotonicMs());
    this.#cancelTick?.();
    await this.#store.close();
    for (const reject of this.#taking) reject(closed());
  }

  /** Deletes all files of the group. Nobody can use this object afterwards. */
  async remove(): Promise<void> {
    await this.#store.remove();
  }

  /** Checks that a complete file is intact, so that one that was changed or moved on disk is downloaded again. */
  async #check(file: string): Promise<void> {
    const wasWhole = this.isWhole(file);
    await this.#store.check?.(file).catch(notRead);
    // The file was deleted or the group closed meanwhile, so no download may begin.
    if (this.#isClosed || (wasWhole && this.#deleting.has(file))) throw gone(file);
  }

  async #isSynced(file: string): Promise<boolean> {
    while (this.#syncing.has(file)) await Promise.allSettled([this.#syncing.get(file)]);
    return this.isWhole(file);
  }

  #has(file: string, chunk: number): boolean {
    return this.isWhole(file) || this.#scheduler.has(file, chunk);
  }

  /** The refusal for a chunk that is not here. If the file is partial, this also resumes its download. */
  #lacks(file: string): string {
    if (!this.#store.files.has(file)) return LACKS;
    this.load(file);
    return BUSY;
  }

  #of(file: string): Load {
    const known = this.#loads.get(file);
    if (known !== undefined) return known;
    const load: Load = {
      file,
      progress: new ReplaySubject(1),
      hasBegun: this.isWhole(file),
      by: SOMEBODY,
      hashes: undefined,
      keepersMs: Infinity,
      isNotKept: false,
      callers: 0,
    };
    this.#loads.set(file, load);
    if (load.hasBegun) this.#complete(load, 0);
    return load;
  }

  // The methods below run the downloads.

  async #begin(load: Load): Promise<void> {
    const { file } = load;
    const found = this.#store.files.has(file) ? await this.#store.find(file) : undefined;
    // The file may have been stopped or attached meanwhile.
    if (this.#loads.get(file) !== load) return;
    load.hashes = found?.hashes;
    load.keepersMs = monotonicMs() + KEEPERS_MS;
    this.#scheduler.begin(file, found === undefined ? [] : [HASHES, ...found.chunks], monotonicMs());
    this.peersChanged();
    this.#reportProgress(load);
    this.#cancelTick ??= this.#port.clock.after(TICK_MS, () => this.#tick());
  }

  #tick(): void {
    this.peersChanged();
    this.#scheduler.tick(monotonicMs());
    // Members may have gone offline, which changes the progress.
    for (const load of this.#loads.values()) {
      this.#reportProgress(load);
      this.#askKeepers(load).catch((cause: unknown) => this.#fail(load.file, cause));
    }
    this.#cancelTick = this.#scheduler.isEmpty ? undefined : this.#port.clock.after(TICK_MS, () => this.#tick());
  }

  #reportProgress(load: Load): void {
    const { file, progress } = load;
    const state = this.#scheduler.progress(file);
    if (state === undefined) return;
    if (state.left === 0) return this.#finish(load, state.from);
    const loadedBytes = Math.max(0, sizeOf(file) - state.left * CHUNK_BYTES);
    const isUnavailable = load.isNotKept && this.#scheduler.isLackedByAll(file);
    progress.next({ loadedBytes, from: state.from, ...(isUnavailable && { isUnavailable }) });
  }

  /** Fetches a file from keepers, if no online member delivers it. */
  async #askKeepers(load: Load): Promise<void> {
    const { file, by } = load;
    if (this.#scheduler.progress(file)?.from !== 0 || monotonicMs() < load.keepersMs) return;
    load.keepersMs = monotonicMs() + KEEPERS_RETRY_MS;
    const content = await this.#port.kept(file);
    load.isNotKept = content === undefined;
    if (content === undefined) return;
    const list = new HashList();
    const chunks: (readonly Uint8Array[])[] = [];
    for await (const chunk of chunksIn(content)) {
      await list.add(chunk);
      chunks.push(chunk);
    }
    const { file: name, hashes } = await list.end();
    if (name !== file || this.#loads.get(file) !== load) return;
    this.#takenBytes += sizeOf(file);
    await this.#store.begin(file, by, hashes);
    for (const [number, chunk] of chunks.entries()) await this.#store.write(file, number, chunk);
    if (this.#loads.get(file) === load) this.#finish(load, 0);
  }

  #finish(load: Load, from: number): void {
    const { file } = load;
    this.#newest = file;
    const saved = this.#store.finish(file).finally(() => this.#syncing.delete(file));
    this.#syncing.set(file, saved);
    this.#complete(load, from);
    this.#port.arrived(file);
    saved.then(() => this.#makeRoom()).catch((cause: unknown) => this.#warnNotSaved(cause));
  }

  #complete({ file, progress }: Load, from: number): void {
    this.#loads.delete(file);
    this.#scheduler.end(file);
    progress.next({ loadedBytes: sizeOf(file), from });
    progress.complete();
  }

  #end(file: string, why: HearsayError): void {
    const load = this.#loads.get(file);
    this.#loads.delete(file);
    this.#scheduler.end(file);
    load?.progress.error(why);
  }

  /** Ends a download after a disk error. The written chunks stay for the next one, unless they have filled the disk. */
  #fail(file: string, cause: unknown): void {
    if (!this.#loads.has(file)) return;
    this.#warnNotSaved(cause);
    if (isDiskFull(cause) && !this.isWhole(file))
      this.delete(file, notSaved(cause)).catch((error: unknown) => this.#warnNotSaved(error));
    else this.#end(file, notSaved(cause));
  }

  #warnNotSaved(cause: unknown): void {
    this.#port.warn('not-saved', `a file cannot be saved on this device: ${(cause as Error).message}`);
  }

  async #makeRoom(): Promise<void> {
    const maxBytes = this.#port.keptBytes() ?? (await affordedBytes());
    if (this.#takenBytes <= maxBytes) return;
    for (const file of filesToEvict(this.#store.files, maxBytes, this.#newest)) {
      // A file that the app waits for is never evicted.
      if (this.#scheduler.isAwaited(file)) continue;
      if (this.#loads.has(file)) this.#leaveOut(file);
      await this.#store.remove(file);
    }
    // Downloads that have just begun may not be in the store's list yet.
    this.#takenBytes =
      bytesOfOthers(this.#store.files) + [...this.#loads.keys()].reduce((sum, file) => sum + sizeOf(file), 0);
  }

  /** Stops an automatic download that exceeds the quota, or a member could fill the disk with endless files. */
  #leaveOut(file: string): void {
    this.stop(file);
    if (!this.#isFull)
      this.#port.warn('not-saved', 'there is no room for all new files. Some only load when the app asks for them');
    this.#isFull = true;
  }

  #ask(peer: PeerId, part: ChunkRange): number {
    const { bulkTransfers } = this.#port;
    const key = primitives().randomBytes(KEY_BYTES);
    const pieces: Uint8Array[] = [];
    const ended = (mayHaveIt: boolean, isForbidden?: boolean): void =>
      this.#scheduler.refused(number, mayHaveIt, monotonicMs(), isForbidden);
    const number = bulkTransfers.expect(peer, (piece, leftBytes, form) => {
      if (pieces.length === 0 && piece.length + leftBytes !== part.bytes + TAG_BYTES) return ended(false);
      pieces.push(piece);
      this.#scheduler.receivedPiece(number, monotonicMs());
      if (leftBytes > 0) return;
      bulkTransfers.forget(number);
      void open(form, key, pieces).then((opened) =>
        opened === undefined ? ended(false) : this.#scheduler.receivedAll(number, opened, monotonicMs()),
      );
    });
    const request = encodeChunkRequest({ ...part, number, key, form: preferredCipher() });
    // A refusal may come synchronously, before the scheduler knows the request's number, so it is deferred.
    this.#port.tell(peer, request, (refused) => {
      if (refused !== undefined)
        void Promise.resolve().then(() => ended(![LACKS, 'forbidden'].includes(refused), refused === 'forbidden'));
    });
    return number;
  }

  async #arrived(file: string, chunk: number, pieces: readonly Uint8Array[], from: PeerId): Promise<void> {
    const load = this.#loads.get(file)!;
    try {
      const name = readHex(await hash(pieces), 0);
      const expected = chunk === HASHES ? file : readHex(load.hashes!, chunk * HASH_BYTES);
      if (!expected.startsWith(name)) {
        this.#port.warn('bad-file', 'sent something else than the file', from);
        return this.#scheduler.bad(file, chunk, from, monotonicMs());
      }
      // The file may have been stopped or attached while the chunk was hashed.
      if (this.#loads.get(file) === load) await this.#writeChunk(load, chunk, pieces);
    } catch (cause) {
      this.#fail(file, cause);
    }
    this.#scheduler.written(file, chunk, monotonicMs());
    if (this.#loads.get(file) === load) this.#reportProgress(load);
  }

  async #writeChunk(load: Load, chunk: number, pieces: readonly Uint8Array[]): Promise<void> {
    if (chunk !== HASHES) return this.#store.write(load.file, chunk, pieces);
    const hashes = concat(pieces);
    this.#takenBytes += sizeOf(load.file);
    await this.#store.begin(load.file, load.by, hashes);
    load.hashes = hashes;
    if (this.#scheduler.isAwaited(load.file)) return;
    this.#newest = load.file;
    this.#makeRoom().catch((cause: unknown) => this.#warnNotSaved(cause));
  }
}

/** Responses take less than 1 ms, and the wall clock may be set, so downloads use a monotonic clock. */
function monotonicMs(): number {
  return performance.now();
}

function aborted$(signal: AbortSignal | undefined): Observable<void> {
  return new Observable((subscriber) => {
    const emit = (): void => subscriber.next();
    signal?.addEventListener('abort', emit);
    return () => signal?.removeEventListener('abort', emit);
  });
}
