/**
 * The Yjs awareness protocol (`y-protocols/awareness`) over a group's ephemeral messages: cursors, selections and names
 * of the members who have a document open.
 * - A device that opens a document queries the others' states. After that, only changes are sent.
 * - A cursor disappears when its document closes, or when the group sees its device go offline. Yjs's own timeout, 30 s
 *   without an update, is disabled.
 */
import {
  applyAwarenessUpdate,
  encodeAwarenessUpdate,
  removeAwarenessStates,
  type Awareness,
} from 'y-protocols/awareness';
import { HearsayError } from '../../base/errors.ts';
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import type { GroupEvent, Person } from '../../extensions/groups/group-types.ts';
import type { Companion } from '../../extensions/groups/api/group-handle-ports.ts';
import type { EphemeralMessage } from '../../extensions/groups/messages/wire-format-codecs.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { kindOf } from './ephemeral-kind.ts';

/** The minimum interval between two broadcasts of this device's awareness state, such as its cursor, in ms. */
const THROTTLE_MS = 50;
/** The delay of a reply to a query, in ms per known client. All replies together stay within 20 a second. */
const ANSWER_MS = 50;
/** The largest awareness update: a payload of 64 KiB, less its signature, encryption overhead and kind. */
const MAX_BYTES = 65_320;
/** The payload that asks the other devices for their awareness states. */
const QUERY = null;
/** The last awareness clock of each document that was open in this process. */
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
  /** This instance's entry in `group.companions`. For each name, the group holds only the one registered last. */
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
    // Members ignore a clock below the last one they saw from this client, which may have opened the document before.
    const mine = awareness.meta.get(awareness.clientID);
    const last = Math.max(mine?.clock ?? 0, lastClocks.get(awareness.doc) ?? 0);
    if (mine !== undefined) mine.clock = Math.max(last + 1, Date.now());
    const changed = (changes: Readonly<Record<'added' | 'updated' | 'removed', number[]>>, origin: unknown): void => {
      if (origin === this || !Object.values(changes).flat().includes(awareness.clientID)) return;
      // Lexical clears the state when its tab closes, which leaves no time for throttling.
      if (awareness.getLocalState() === null) this.#sendState();
      else this.#scheduleSend();
    };
    // Yjs renews each state every 15 s. Only the members who saw this cursor hide need that.
    const renewed = (changes: Readonly<Record<'added' | 'updated' | 'removed', number[]>>, origin: unknown): void => {
      if (!this.#isShown) changed(changes, origin);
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

  /** Withdraws the local cursor and drops the remote ones. The awareness can then be shared again. */
  async leave(): Promise<void> {
    for (const stop of this.#stops.splice(0)) stop();
    clearTimeout(this.#timer);
    const { meta, clientID, doc } = this.#awareness;
    lastClocks.set(doc, meta.get(clientID)?.clock ?? 0);
    for (const device of this.#clients.keys()) this.#drop(device);
    await this.#hide();
  }

  /** Withdraws the local cursor until the next change or renewal, since the user may stay in the tab after all. */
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
    // A device shows one cursor: that of the document which it opened last.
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
      // This node's limit on payloads is below the default.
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
        // Disables Yjs's timeout: the group's presence decides when this cursor goes.
        this.#awareness.meta.get(client)!.lastUpdated = Infinity;
        return true;
      }
      // The device closed the document.
      this.#clients.delete(device);
      return false;
    } catch {
      // A malformed update from a member is ignored.
      return false;
    }
  }

  /** Yjs accepts updates about any client from anybody. This check lets a device update only its own client. */
  #isAboutItself(device: PeerId, update: Uint8Array): boolean {
    const [count, client] = leadingVarints(update);
    if (count !== 1 || client === undefined || client === this.#awareness.clientID) return false;
    if (client === this.#clients.get(device)) return true;
    // A late removal for a client that the device has replaced by reopening the document.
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
    // A device came online, or this one did, so resend the local state.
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
