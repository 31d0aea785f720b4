/**
 * The registry of open groups, by name. A caller who asks for a group that is opening or closing waits, and gets a live
 * one.
 */
import type { GroupHandle } from '../api/group-handle.ts';

// The message type is `any`, since each caller knows the type of its own group's messages.
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type AnyHandle = GroupHandle<any>;

interface OpenGroup {
  readonly opened: Promise<AnyHandle>;
  handle?: AnyHandle;
  /** Set while the group closes. */
  closing?: Promise<unknown>;
}

export class OpenGroupRegistry {
  readonly #entries = new Map<string, OpenGroup>();
  /** The closes in progress. They are indexed by handle, since the name may belong to a successor already. */
  readonly #closing = new WeakMap<AnyHandle, Promise<unknown>>();

  /** The handles of all open groups, including those that are closing. */
  get handles(): readonly AnyHandle[] {
    return [...this.#entries.values()].flatMap(({ handle }) => handle ?? []);
  }

  /** Whether a group of that name is open or opening. If it is closing, the answer comes once the close has settled. */
  async has(name: string): Promise<boolean> {
    await this.closed(name);
    return this.#entries.has(name);
  }

  /** Resolves once the group of that name has opened, or failed to. `undefined` unless the group is opening. */
  opening(name: string): Promise<unknown> | undefined {
    const entry = this.#entries.get(name);
    return entry?.handle === undefined ? entry?.opened.catch(() => undefined) : undefined;
  }

  /** Resolves once the group of that name has closed, or failed to. `undefined` unless the group is closing. */
  closed(name: string): Promise<unknown> | undefined {
    return this.#entries.get(name)?.closing?.catch(() => undefined);
  }

  /** Whether this group has closed, or is closing. */
  isEnding(handle: AnyHandle): boolean {
    return handle.isClosed || this.#closing.has(handle);
  }

  /**
   * The group of that name that is open or opening.
   * @param open starts one if there is none
   */
  get(name: string, open: () => Promise<AnyHandle>): Promise<AnyHandle> {
    const entry = this.#entries.get(name);
    if (entry?.closing === undefined) return entry?.opened ?? this.set(name, open());
    const { handle, closing } = entry;
    const over = closing.catch(() => undefined);
    // A group whose `leave` failed stays open.
    return this.set(
      name,
      over.then(() => (handle?.isClosed === false ? handle : open())),
    );
  }

  /** Registers the group for this local name. `handle` is the result of `opened`, if known already. */
  set(name: string, opened: Promise<AnyHandle>, handle?: AnyHandle): Promise<AnyHandle> {
    const entry: OpenGroup = { opened, ...(handle !== undefined && { handle }) };
    this.#entries.set(name, entry);
    opened.then(
      (found) => {
        entry.handle = found;
        // The group may have begun to close before it was registered.
        const closing = this.#closing.get(found);
        if (closing !== undefined) this.closes(found, closing);
      },
      () => this.#forget(name, entry),
    );
    return opened;
  }

  /** Records that the group is closing. It has closed once the promise settles. */
  closes(handle: AnyHandle, closing: Promise<unknown>): void {
    const found = this.#entries.get(handle.name);
    const entry = found?.handle === handle ? found : undefined;
    this.#closing.set(handle, closing);
    if (entry !== undefined) entry.closing = closing;
    const over = (): void => {
      // A `close` may follow a `leave` that fails.
      if (this.#closing.get(handle) !== closing && !handle.isClosed) return;
      if (!handle.isClosed) this.#closing.delete(handle);
      if (entry === undefined) return;
      if (handle.isClosed) this.#forget(handle.name, entry);
      else delete entry.closing;
    };
    closing.then(over, over);
  }

  /** Deletes only this entry: by now, another group may have the name. */
  #forget(name: string, entry: OpenGroup): void {
    if (this.#entries.get(name) === entry) this.#entries.delete(name);
  }
}
