/** The public types of a group's files, and the ports through which they reach their node and group. Types only. */
import type { Observable } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Attachment } from './attachment.ts';
import type { ChunkRange } from './chunk-layout.ts';

/** The progress of a file's download. @beta */
export interface FileProgress {
  /** The bytes that are on this device. Until the file is whole, it can be up to 256 KiB too low. */
  readonly loadedBytes: number;
  /**
   * The number of devices from which the rest comes. It is 0 until the first of them answers, and while nobody who has
   * the file is online.
   */
  readonly from: number;
  /**
   * `true` once every online member and every keeper has been asked in vain, which takes about 3 s, and absent
   * otherwise. Loading waits for somebody who has the file.
   */
  readonly isUnavailable?: true;
}

/** The options of the calls that read a {@link GroupFile}. @beta */
export interface LoadOptions {
  /**
   * An `AbortSignal`, such as `AbortSignal.timeout(30_000)`. It rejects the call with its reason. Loading stops, unless
   * another call or an automatic download wants the file.
   */
  readonly signal?: AbortSignal | undefined;
}

/** A file of a group. Its name and media type are sanitised, so they are safe to use whoever wrote them. @beta */
export interface GroupFile extends Attachment {
  /**
   * Emits the latest `FileProgress`, and each change. It completes when the whole file is here, or loading ends. It
   * does not load the file, and emits nothing for a missing file until loading begins.
   */
  readonly progress$: Observable<FileProgress>;
  /**
   * Resolves with the whole file. Downloads the missing chunks, and if necessary waits for a member or a keeper that
   * has them. After a restart, call it again: the download resumes where it stopped.
   * @throws HearsayError `HEARSAY_STORE_FAILED` if the disk is full, `HEARSAY_CLOSED` after {@link stop} or
   *   {@link delete}, and if its message was taken back
   */
  blob(options?: LoadOptions): Promise<Blob>;
  /**
   * Like {@link blob}, but resolves with the file's path on disk, in Node. That file is this device's only copy, so it
   * is read-only, and a copy made with `fs.copyFile` is read-only, too. If the file is changed or moved all the same,
   * it is downloaded again.
   */
  path(options?: LoadOptions): Promise<string>;
  /**
   * A URL for an `<img>`, an `<audio>` or a `<video>`. It resolves once the whole file is here, as with {@link blob}.
   * In a page with hearsay's service worker, audio and video get it at once, and can seek while they load. Call
   * `URL.revokeObjectURL` with it when it is no longer displayed. For a link that saves a video, make a URL of
   * {@link blob}: browsers do not ask the service worker for downloads.
   */
  url(options?: LoadOptions): Promise<string>;
  /**
   * Streams the content, also while the file is still loading. Throws `HEARSAY_BAD_CONFIG` unless `from` is a whole
   * number from 0 to `size`.
   * @param options.from the byte offset at which to start. The bytes before it load later
   */
  stream(options?: { readonly from?: number }): ReadableStream<Uint8Array>;
  /**
   * Stops loading. The loaded chunks stay, and the next call resumes. A partly loaded file of up to `files.load`
   * resumes by itself when the group is next opened.
   */
  stop(): void;
  /**
   * Deletes the file on this device, to free its room. Asking for it loads it again, if somebody else has it.
   * @throws HearsayError `HEARSAY_STORE_FAILED`
   */
  delete(): Promise<void>;
}

/** Bulk transfers, which carry the responses to chunk requests. See src/network/peers/wire/bulk-transfers.ts. */
export interface BulkTransferPort {
  expect(from: PeerId, take: (piece: Uint8Array, leftBytes: number, form: number) => void): number;
  forget(number: number): void;
  isFull(peer: PeerId): boolean;
  send(to: PeerId, number: number, form: number, parts: readonly Uint8Array[]): void;
  isRelayed(peer: PeerId): boolean;
}

/** The services of a node that the files of its groups use. */
export interface FilesContext {
  /** The node's directory, below which it stores files. `undefined` if its database came without one. */
  readonly dir: string | undefined;
  readonly bulkTransfers: BulkTransferPort;
  /** All of the node's groups, open or not. */
  readonly groupNames?: () => readonly string[];
}

export interface FilesPort {
  readonly clock: Clock;
  readonly bulkTransfers: BulkTransferPort;
  /** The other devices from which files may be downloaded now. */
  online(): readonly PeerId[];
  mayAsk(device: PeerId, range: ChunkRange): boolean;
  /** Sends a chunk request to a member. Calls `answer` once. */
  tell(to: PeerId, request: Uint8Array, answer: (refused: string | undefined) => void): void;
  /** The person who sent a file. `undefined` if no stored message names the file. */
  ownerOf(file: string): PeerId | undefined;
  /** Fetches a file from the group's keepers. `undefined` if none of them has all of it. */
  kept(file: string): Promise<Uint8Array | undefined>;
  /** Copies a file that this device sent from another group. Never rejects. @returns whether it is yet to come */
  copy(file: string): Promise<boolean>;
  /** Called when a file is complete on this device. */
  arrived(file: string): void;
  /** The disk quota for files that others sent, in bytes. `undefined` selects the platform's default. */
  keptBytes(): number | undefined;
  /** Emits an event. `bad-file`: a member sent a corrupt chunk. `not-saved`: the disk is full. */
  warn(name: 'bad-file' | 'not-saved', reason: string, device?: PeerId): void;
}
