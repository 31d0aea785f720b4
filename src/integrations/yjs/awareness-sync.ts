/**
 * The Yjs awareness protocol (`y-protocols/awareness`) over a group's ephemeral messages: cursors, selections and names
 * of the members who have a document open.
 * - A device that opens a document queries the others' states. After that, only changes are sent.
 * - A cursor disappears when its document closes, or when the group sees its device go offline. Yjs's own timeout, 30 s
 *   without an update, is disabled.
 */
import { applyAwarenessUpdate, encodeAwarenessUpdate, removeAwarenessStates } from 'y-protocols/awareness';
import type { Awareness } from 'y-protocols/awareness';
import { HearsayError } from '../../base/errors.ts';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import type { GroupEvent, Person } from '../../groups/group-types.ts';
import type { Companion } from '../../groups/api/group-handle-ports.ts';
import type { EphemeralMessage } from '../../groups/messages/wire-format-codecs.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { kindOf } from './document-ephemeral-message-tag.ts';

/** The minimum interval between two broadcasts of this device's awareness state, such as its cursor, in ms. */
const THROTTLE_MS = 50;
/**
 * When another device asks for everybody's awareness state (cursor), this device waits this many ms for each device
 * that has the document open before it answers. With n devices, each answers at most once in n × 50 ms, which makes at
 * most 20 answers a second in all.
 */
const ANSWER_MS = 50;
/**
 * The most bytes in a Yjs awareness update, which carries a device's cursor. The update is sent as an ephemeral message
 * of at most 64 KiB, which must also hold a signature, the encryption overhead and a label for the message's type.
 */
const MAX_BYTES = 65_320;
/**
 * The threshold that tells two kinds of Yjs awareness clock apart. That clock is the counter that orders a client's
 * cursor updates. The current release starts it at the time in ms since 1970, which is above this value. Release
 * 8aa7245 restarts it at 0 whenever a document opens, so a lower value identifies a peer that runs that release.
 */
const FIRST_CLOCK = 1e12;
/** The payload that asks the other devices for their awareness states. */
const QUERY = null;
/**
 * The last awareness clock (the counter that orders a Yjs client's cursor updates) of each document that was open in
 * this process. If the document opens again, its clock continues above that value.
 */
const lastClocks = new WeakMap<object, number>();

export class AwarenessSync {
  readonly #group: DocumentGroup;
  readonly #name: string;
  readonly #kind: string;
  readonly #awareness: Awareness;
  readonly #stops: (() => void)[] = [];
  /** The Yjs client id of each device that has the document open; `undefined` if the device shows no cursor. */
  readonly #clients = new Map<PeerId, number | undefined>();
  /** The person that each device belongs to. */
  #people: ReadonlyMap<PeerId, Person> = new Map();
  #online: ReadonlySet<PeerId> = new Set();
  /**
   * Callbacks that this object registers with the group, so that the other members stop showing this device's editing
   * cursor when the group closes. The group holds one such registration for each document name, so a `Y.Doc` that is
   * opened later under the same name replaces this one.
   */
  readonly #companion: Companion = { finish: () => this.leave(), restored: () => undefined };
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The time at which `#timer` fires, by `performance.now`. */
  #timerMs = 0;
  /** Whether other devices may be showing this device's cursor. */
  #isShown = false;
  /** Whether the app was warned that the current local awareness state cannot be sent. */
  #isWarned = false;
  #maxBytes = MAX_BYTES;

  /** @param name the name under which the group shares the document */
  constructor(group: DocumentGroup, name: string, awareness: Awareness) {
    this.#group = group;
    this.#name = name;
    this.#kind = kindOf(`see/${name}`);
    this.#awareness = awareness;
    // Yjs's awareness protocol shares a user's transient state, such as the editing cursor. Each update carries a
    // counter, called `clock`, and members ignore an update whose counter is lower than the last that they saw from the
    // same Yjs client id. The document may have been open under this id before, so start the counter higher than any
    // value that it had then.
    const mine = awareness.meta.get(awareness.clientID);
    const last = Math.max(mine?.clock ?? 0, lastClocks.get(awareness.doc) ?? 0);
    if (mine !== undefined) mine.clock = Math.max(last + 1, Date.now());
    const changed = (changes: Readonly<Record<'added' | 'updated' | 'removed', number[]>>, origin: unknown): void => {
      if (origin === this || !Object.values(changes).flat().includes(awareness.clientID)) return;
      // The Lexical editor clears the awareness state when its tab closes, so a removal is sent at once, without
      // throttling.
      if (awareness.getLocalState() === null) this.#sendState();
      else this.#scheduleSend();
    };
    // Yjs re-announces the local awareness state, such as the user's cursor, every 15 s even if it is unchanged. Send
    // that to the group in only two cases: a member on release 8aa7245 is online, since that release hides a cursor
    // that is not refreshed; or the other members are not showing this device's cursor, as after it told them to remove
    // it.
    const renewed = (changes: Readonly<Record<'added' | 'updated' | 'removed', number[]>>, origin: unknown): void => {
      if (!this.#isShown || group.hasLegacyMemberOnline) changed(changes, origin);
    };
    awareness.on('change', changed);
    awareness.on('update', renewed);
    const heard = group.ephemeral$.subscribe((ephemeral) => this.#onEphemeral(ephemeral));
    const seen = group.people$.subscribe((people) => this.#onPeople(people));
    const there = group.online$.subscribe((online) => this.#onOnline(online));
    const tab = globalThis as unknown as Partial<EventTarget>;
    const closes = (): void => void this.#hide();
    tab.addEventListener?.('beforeunload', closes);
    const companion = this.#companion;
    group.companions.set(this.#kind, companion);
    this.#stops.push(
      () => awareness.off('change', changed),
      () => awareness.off('update', renewed),
      () => heard.unsubscribe(),
      () => seen.unsubscribe(),
      () => there.unsubscribe(),
      () => tab.removeEventListener?.('beforeunload', closes),
      () => group.companions.get(this.#kind) === companion && group.companions.delete(this.#kind),
    );
    void this.#sendEphemeral(QUERY);
  }

  /**
   * Stops syncing cursors with the group: tells the other devices to remove this device's cursor, and removes theirs
   * here. The Yjs `Awareness` object, which holds the cursors, stays usable, and can be passed to a new
   * `AwarenessSync`.
   */
  async leave(): Promise<void> {
    for (const stop of this.#stops.splice(0)) stop();
    clearTimeout(this.#timer);
    const { meta, clientID, doc } = this.#awareness;
    lastClocks.set(doc, meta.get(clientID)?.clock ?? 0);
    for (const device of this.#clients.keys()) this.#drop(device);
    await this.#hide();
  }

  /**
   * Tells the other devices to remove this device's cursor. This also runs on a browser's `beforeunload`, after which
   * the user may still keep the tab open. So the removal is not final: the next change or periodic renewal of the
   * awareness state shows the cursor again.
   */
  async #hide(): Promise<void> {
    if (!this.#isShown) return;
    this.#isShown = false;
    await this.#sendEphemeral(encodeAwarenessUpdate(this.#awareness, [this.#awareness.clientID], new Map()));
  }

  /** Schedules sending the local awareness state. Changes until then go out as one update. */
  #scheduleSend(delayMs: number = THROTTLE_MS): void {
    const atMs = performance.now() + delayMs;
    if (this.#timer !== undefined && this.#timerMs <= atMs) return;
    clearTimeout(this.#timer);
    this.#timerMs = atMs;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#sendState();
    }, delayMs);
  }

  #sendState(): void {
    // The app may have opened the same shared Yjs document several times on this device. Only the instance that was
    // opened last sends its awareness state, such as the cursor position, to other members.
    if ((this.#group.companions.get(this.#kind) ?? this.#companion) !== this.#companion) return;
    const isEmpty = Object.keys(this.#awareness.getLocalState() ?? {}).length === 0;
    if (isEmpty && !this.#isShown) return;
    const update = this.#encoded(isEmpty);
    if (update === undefined) return;
    this.#isShown = !isEmpty;
    void this.#sendEphemeral(update);
  }

  /** @returns the local state as an awareness update; `undefined`, after warning the app, if it cannot be sent */
  #encoded(isEmpty: boolean): Uint8Array | undefined {
    const { clientID, states } = this.#awareness;
    try {
      const update = encodeAwarenessUpdate(this.#awareness, [clientID], isEmpty ? new Map() : states);
      if (update.length <= this.#maxBytes) {
        this.#isWarned = false;
        return update;
      }
      this.#warn('too-large', `it has ${update.length} bytes, and up to ${this.#maxBytes} can be sent`);
    } catch (error) {
      this.#warn('invalid', (error as Error).message);
    }
    return undefined;
  }

  #warn(name: GroupEvent['name'], reason: string): void {
    if (!this.#isWarned)
      this.#group.warn({ name, reason: `Others do not see what you show in ${this.#name}: ${reason}` });
    this.#isWarned = true;
  }

  async #sendEphemeral(data: Uint8Array | typeof QUERY): Promise<void> {
    try {
      await this.#group.command((core) => core.sendEphemeral(this.#kind, data));
    } catch (error) {
      const code = error instanceof HearsayError ? error.code : undefined;
      if (this.#stops.length === 0 || data === QUERY) return;
      // The group refuses an update that passed this class's size check if the node is configured with a smaller
      // payload limit than the default. Lower the check's limit, so that an update of this size is not sent again.
      if (code === 'HEARSAY_TOO_LARGE') this.#maxBytes = data.length - 1;
      if (code === 'HEARSAY_TOO_LARGE' || code === 'HEARSAY_OVERLOADED') this.#scheduleSend();
    }
  }

  #onEphemeral({ author, kind, data }: EphemeralMessage): void {
    if (kind !== this.#kind) return;
    const isNew = !this.#clients.has(author);
    if (data === QUERY) this.#clients.set(author, this.#clients.get(author));
    else if (!isBytes(data) || this.#people.get(author)?.muted === true) return;
    else if (!this.#applyRemote(author, data) || !isNew) return;
    this.#scheduleSend(ANSWER_MS * this.#clients.size);
  }

  /** Applies another device's awareness update. @returns whether that device now shows a cursor */
  #applyRemote(device: PeerId, update: Uint8Array): boolean {
    try {
      if (!this.#isAboutItself(device, update)) return false;
      applyAwarenessUpdate(this.#awareness, update, this);
      const client = this.#clients.get(device)!;
      if (this.#awareness.states.has(client)) {
        // Yjs removes a remote client's cursor if it has not been updated for a while. Disable that timeout: the cursor
        // is instead removed when the group reports that its device has gone offline.
        this.#awareness.meta.get(client)!.lastUpdated = Infinity;
        return true;
      }
      // The update removed the device's Yjs awareness state (its cursor and other presence data), which means that the
      // device has closed the document.
      this.#clients.delete(device);
      if ((this.#awareness.meta.get(client)?.clock ?? 0) < FIRST_CLOCK) this.#awareness.meta.delete(client);
      return false;
    } catch {
      // A malformed update from a member is ignored.
      return false;
    }
  }

  /**
   * Whether an awareness update is only about the sending device's own Yjs client id. Yjs does not check that, so a
   * device could otherwise change the cursors of others.
   */
  #isAboutItself(device: PeerId, update: Uint8Array): boolean {
    const [count, client] = leadingVarints(update);
    if (count !== 1 || client === undefined || client === this.#awareness.clientID) return false;
    if (client === this.#clients.get(device)) return true;
    // A Yjs client announces that it has closed the document with an awareness update whose state is `null`. Ignore
    // such an update if its client id is not the one that the sending device uses now: the update has arrived late, and
    // the device has since reopened the document under a new client id.
    if (String.fromCharCode(...update.subarray(-4)) === 'null') return false;
    if (this.#awareness.states.has(client)) return false;
    this.#drop(device);
    this.#clients.set(device, client);
    return true;
  }

  #drop(device: PeerId): void {
    const client = this.#clients.get(device);
    this.#clients.delete(device);
    if (client === undefined) return;
    removeAwarenessStates(this.#awareness, [client], this);
    this.#awareness.meta.delete(client);
  }

  #onPeople(people: readonly Person[]): void {
    const before = this.#people;
    this.#people = new Map(people.flatMap((person) => person.devices.map((device) => [device, person])));
    for (const [device, { muted }] of this.#people) if (muted) this.#drop(device);
    const isHeardAgain = [...this.#people].some(([device, { muted }]) => !muted && before.get(device)?.muted === true);
    if (isHeardAgain) void this.#sendEphemeral(QUERY);
  }

  #onOnline(online: ReadonlySet<PeerId>): void {
    const before = this.#online;
    this.#online = online;
    for (const device of before) if (!online.has(device)) this.#drop(device);
    // A device that has just come online has not seen this cursor, so the local awareness state is sent again. The same
    // applies if this device has reconnected.
    if ([...online].some((device) => !before.has(device))) this.#scheduleSend(ANSWER_MS * this.#clients.size);
  }
}

/** Decodes the varints (LEB128) at the start of an awareness update: the number of clients, and the first client id. */
function leadingVarints(update: Uint8Array): readonly number[] {
  const numbers: number[] = [];
  let [number, factor] = [0, 1];
  for (const byte of update.subarray(0, 12)) {
    number += (byte & 127) * factor;
    factor *= 128;
    if (byte > 127) continue;
    numbers.push(number);
    [number, factor] = [0, 1];
  }
  return numbers;
}
