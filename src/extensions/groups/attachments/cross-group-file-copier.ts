/**
 * Copies a file from one group to another when the user forwards an attachment, since each group stores its own files.
 * A file is copied into a group only if this device has sent a message with that file there. Otherwise a member who
 * knew a file's content address could request it, and so read a file from any of the user's other groups.
 */
import type { LazyGroupFiles } from '../files/lazy-group-files.ts';

export interface CrossGroupFileCopierPort {
  readonly files: Pick<LazyGroupFiles, 'take'>;
  /** Whether a message of this device has the file, and is not taken back. */
  isSentHere(file: string): boolean;
  /** The node's other open groups that may have the file, and whether a message there names it. */
  sources(file: string): readonly { readonly files: Pick<LazyGroupFiles, 'lend'>; readonly isNamed: boolean }[];
  now(): number;
  failed(cause: unknown): void;
}

/** How long members are told to ask again soon for a file that another group loads, in ms (our choice). */
const COMING_MS = 30_000;

export class CrossGroupFileCopier {
  readonly #port: CrossGroupFileCopierPort;
  readonly #copying = new Map<string, Promise<void>>();
  /** Files that another group has yet to download, with the time at which the wait began. */
  readonly #awaited = new Map<string, number>();

  constructor(port: CrossGroupFileCopierPort) {
    this.#port = port;
  }

  /**
   * Resolves once the file is copied, or no other group has all of it. In that case one downloads it, and the copy
   * follows. Rejects if the copy fails.
   */
  copy(file: string): Promise<void> {
    if (!this.#port.isSentHere(file)) return Promise.resolve();
    const copying = this.#copying.get(file) ?? this.#copy(file).finally(() => this.#copying.delete(file));
    this.#copying.set(file, copying);
    return copying;
  }

  /** Like {@link copy}, but reports a failure. @returns whether the file is likely to be here soon */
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

  /** @returns whether the source group had the file */
  async #copyFrom(source: Pick<LazyGroupFiles, 'lend'>, file: string, mayLoad: boolean): Promise<boolean> {
    // If the source group closes or stops downloading, the next request for the file starts anew.
    const blob = await source.lend(file, mayLoad).catch(() => undefined);
    if (blob === undefined) return false;
    await this.#port.files.take(blob, () => this.#port.isSentHere(file));
    return true;
  }
}
