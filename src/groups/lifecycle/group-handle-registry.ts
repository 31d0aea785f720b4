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
  /**
   * While the group is closing, a promise that settles when the attempt to close it succeeds or fails. Absent at other
   * times.
   */
  closing?: Promise<unknown>;
}

export class OpenGroupRegistry {
  readonly #entries = new Map<string, OpenGroup>();
  /**
   * For each group that is closing, a promise that settles when the attempt to close it ends. The map's key is the
   * group's handle and not its local name, because a new group may already have taken that name.
   */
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

  /** Resolves once the group of that name has closed, or failed to. `undefined` unless the group is closing. */
  closed(name: string): Promise<unknown> | undefined {
    return this.#entries.get(name)?.closing?.catch(() => undefined);
  }

  /** Whether this group has closed, or is closing. */
  isEnding(handle: AnyHandle): boolean {
    return handle.isClosed || this.#closing.has(handle);
  }

  /**
   * Returns the handle of the group with this local name. Callers share one handle while the group is open or being
   * opened. If the group is closing, the call waits for that to finish, and then reopens it.
   * @param open opens the group; called only if the group is neither open nor being opened
   */
  get(name: string, open: () => Promise<AnyHandle>): Promise<AnyHandle> {
    const entry = this.#entries.get(name);
    if (entry?.closing === undefined) return entry?.opened ?? this.set(name, open());
    const { handle, closing } = entry;
    const over = closing.catch(() => undefined);
    // The group is closing: wait until that is over, and then open it anew. If it was closing because the app called
    // `leave`, and that call fails, the group stays open, and its existing handle is returned.
    return this.set(
      name,
      over.then(() => (handle?.isClosed === false ? handle : open())),
    );
  }

  /**
   * Registers the group that all callers get from now on when they open the local name `name`.
   * @param handle the handle that `opened` will yield, if it is known already
   */
  set(name: string, opened: Promise<AnyHandle>, handle?: AnyHandle): Promise<AnyHandle> {
    const entry: OpenGroup = { opened, ...(handle !== undefined && { handle }) };
    this.#entries.set(name, entry);
    opened.then(
      (found) => {
        entry.handle = found;
        // If the group began to close while it was still opening, `closes` could not find the group's entry in this
        // registry, because the entry had no handle yet. Call `closes` again now, so that it marks the entry as
        // closing.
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
      // Do nothing if the group is still open and a newer attempt to close it has begun, as when the app called `close`
      // during a `leave` that has now failed. This callback runs again when the newer attempt settles, and updates the
      // registry then.
      if (this.#closing.get(handle) !== closing && !handle.isClosed) return;
      if (!handle.isClosed) this.#closing.delete(handle);
      if (entry === undefined) return;
      if (handle.isClosed) this.#forget(handle.name, entry);
      else delete entry.closing;
    };
    closing.then(over, over);
  }

  /**
   * Removes a group from the registry of open groups. Does nothing if another group has since been registered under the
   * same local name.
   */
  #forget(name: string, entry: OpenGroup): void {
    if (this.#entries.get(name) === entry) this.#entries.delete(name);
  }
}
