/**
 * Copies a file from one group to another when the user forwards an attachment, since each group stores its own files.
 * A file is copied into a group only if this device has sent a message with that file there. Otherwise a member who
 * knew a file's content address could request it, and so read a file from any of the user's other groups.
 */
import type { LazyGroupFiles } from '../files/group-files-lazy-import.ts';

export interface CrossGroupFileCopierPort {
  readonly files: Pick<LazyGroupFiles, 'take'>;
  /**
   * Whether this device has sent a message with this file as an attachment to the group that the file would be copied
   * into, and has not taken that message back.
   */
  isSentHere(file: string): boolean;
  /**
   * The node's other open groups from which the file might be copied. For each, `files` gives access to that group's
   * files, and `isNamed` is true if one of its messages has this file as an attachment.
   */
  sources(file: string): readonly { readonly files: Pick<LazyGroupFiles, 'lend'>; readonly isNamed: boolean }[];
  now(): number;
  failed(cause: unknown): void;
}

/**
 * A member may request a forwarded file that this node is still downloading in the group that the file came from. For
 * this long, in ms, the member is told to retry soon, instead of being told that the file is missing (our choice).
 */
const COMING_MS = 30_000;

export class CrossGroupFileCopier {
  readonly #port: CrossGroupFileCopierPort;
  readonly #copying = new Map<string, Promise<void>>();
  /**
   * The files that will be copied into this group once another of the node's groups has downloaded them, each with the
   * time at which that download was requested.
   */
  readonly #awaited = new Map<string, number>();

  constructor(port: CrossGroupFileCopierPort) {
    this.#port = port;
  }

  /**
   * Copies a file from another of the node's groups into this one, provided that this device has sent a message with
   * that file in this group. If no other group has the whole file yet, it resolves without copying. Another group whose
   * messages name the file then downloads it, and the file is copied after that download. Rejects if copying fails.
   */
  copy(file: string): Promise<void> {
    if (!this.#port.isSentHere(file)) return Promise.resolve();
    const copying = this.#copying.get(file) ?? this.#copy(file).finally(() => this.#copying.delete(file));
    this.#copying.set(file, copying);
    return copying;
  }

  /**
   * Copies a file from another group of the node, and reports a failure through the port instead of rejecting.
   * @returns whether another group is still downloading the file, so that it is likely to be here soon
   */
  async tryCopy(file: string): Promise<boolean> {
    await this.copy(file).catch((cause: unknown) => this.#port.failed(cause));
    return this.#port.now() < (this.#awaited.get(file) ?? -Infinity) + COMING_MS;
  }

  async #copy(file: string): Promise<void> {
    const sources = this.#port.sources(file);
    for (const { files } of sources) if (await this.#copyFrom(files, file, false)) return;
    const source = sources.find(({ isNamed }) => isNamed);
    if (source === undefined || this.#awaited.has(file)) return;
    this.#awaited.set(file, this.#port.now());
    void this.#copyFrom(source.files, file, true)
      .catch((cause: unknown) => this.#port.failed(cause))
      .finally(() => this.#awaited.delete(file));
  }

  /**
   * Copies a file from one other group into this group.
   * @returns whether the other group had the file
   */
  async #copyFrom(source: Pick<LazyGroupFiles, 'lend'>, file: string, mayLoad: boolean): Promise<boolean> {
    // Reading the file fails if the other group closes, or stops downloading it. Ignore that: the copy is attempted
    // again when the file is next requested.
    const blob = await source.lend(file, mayLoad).catch(() => undefined);
    if (blob === undefined) return false;
    await this.#port.files.take(blob, () => this.#port.isSentHere(file));
    return true;
  }
}
