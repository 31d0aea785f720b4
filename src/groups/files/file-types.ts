/** What the files of a group need of their node and of the group, and what an app sees of them. Types only. */
import type { Observable } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Attachment } from './attachment.ts';

/** How much of a file is here. */
export interface FileProgress {
  readonly loadedBytes: number;
  /** The number of members that the rest comes from. 0 while nobody who has the file is online. */
  readonly from: number;
  /** No member who is online has the file, and no keeper does. Loading waits for somebody who does. */
  readonly isUnavailable?: true;
}

export interface LoadOptions {
  /** Rejects the call with the signal's reason. Loading stops, unless something else wants the file. */
  readonly signal?: AbortSignal | undefined;
}

/** A file of a group. Its name and its type are safe to use, whoever wrote them. */
export interface GroupFile extends Attachment {
  /**
   * Emits the latest progress, and each change. Completes when the whole file is here, or loading ends. Does not load
   * the file itself.
   */
  readonly progress$: Observable<FileProgress>;
  /**
   * The whole file. Loads what is missing, and waits for somebody who has it. After a restart, ask again: it goes on
   * where it stopped.
   * @throws HearsayError `HEARSAY_STORE_FAILED` if the disk is full, `HEARSAY_CLOSED` after {@link stop} or
   *   {@link delete}, and if its message was taken back
   */
  blob(options?: LoadOptions): Promise<Blob>;
  /**
   * The same as a path, in Node. It is this device's only copy, and read-only, as is a `copyFile` of it. If it is
   * changed or moved all the same, it loads again.
   */
  path(options?: LoadOptions): Promise<string>;
  /**
   * An address for an `<img>`, an `<audio>` or a `<video>`. It is there once the whole file is, as with {@link blob}.
   * Sound and films in a page with hearsay's service worker have it at once, and one can jump ahead while they come.
   * Call `URL.revokeObjectURL` with it when nobody looks at it any more. For a link that saves a film, make an address
   * of {@link blob}: browsers do not ask the service worker for downloads.
   */
  url(options?: LoadOptions): Promise<string>;
  /**
   * The content, while the rest still comes.
   * @param options.from skips so many bytes. They load later
   */
  stream(options?: { readonly from?: number }): ReadableStream<Uint8Array>;
  /** Stops loading. What is here stays. A file that loads by itself goes on after a restart. */
  stop(): void;
  /**
   * Deletes the file on this device, to free its room. Asking for it loads it again, if somebody else has it.
   * @throws HearsayError `HEARSAY_STORE_FAILED`
   */
  delete(): Promise<void>;
}

/** Large answers. See src/network/peers/wire/bulk-transfers.ts. */
export interface BulkTransferPort {
  expect(from: PeerId, take: (piece: Uint8Array, leftBytes: number, form: number) => void): number;
  forget(number: number): void;
  isFull(peer: PeerId): boolean;
  send(to: PeerId, number: number, form: number, parts: readonly Uint8Array[]): void;
  isCarried(peer: PeerId): boolean;
}

/** What files need of their node. */
export interface FilesContext {
  /** Where the node keeps them. `undefined` if its database came without a directory. */
  readonly dir: string | undefined;
  readonly parcels: BulkTransferPort;
}

export interface FilesPort {
  readonly clock: Clock;
  readonly parcels: BulkTransferPort;
  /** Devices of members who are online, without ours. */
  online(): readonly PeerId[];
  isMember(device: PeerId): boolean;
  /** Asks a member. Calls `answer` once. */
  tell(to: PeerId, request: Uint8Array, answer: (refused: string | undefined) => void): void;
  /** The person who sent that file, if a message has it. */
  ownerOf(file: string): PeerId | undefined;
  /** Looks for a file at friends who keep for the group. `undefined` if none of them has all of it. */
  kept(file: string): Promise<Uint8Array | undefined>;
  /** Copies a file that this device sent from another group. Never rejects. @returns whether it is yet to come */
  copy(file: string): Promise<boolean>;
  /** All of a file is here now. */
  arrived(file: string): void;
  /** How many bytes of files by others to keep. `undefined`: as many as this device can afford. */
  keptBytes(): number | undefined;
  /** `bad-file`: a member sent garbage. `not-saved`: the disk is full. */
  warn(name: 'bad-file' | 'not-saved', reason: string, device?: PeerId): void;
}
