/**
 * The materialised view of a group's log that the app sees: messages in causal order, with their senders, and with
 * edits and take-backs applied. It omits muted people and data that fail the schema. docs/protocol/messages.md has the
 * rules.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { withDenseData, type DenseData } from '../../../marks/dense-data.ts';
import { copyData, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { validate, type Validated } from '../../../marks/schema-validation.ts';
import { ChangeIndex, isFinal } from '../messages/change-index.ts';
import { appliesTo, DuplicateMessages, forkOrigin } from '../messages/duplicate-messages.ts';
import type { GroupEvent, Message } from '../group-types.ts';
import { idOf, type MessageChange, type Entry } from '../messages/message-log.ts';
import { isUpgradeNotice } from '../messages/upgrade-notice.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import { ScrollbackIterator } from './scrollback-iterator.ts';
import { SenderResolver } from './sender-resolver.ts';
import { CausalOrder, timeOfTie } from '../messages/causal-order.ts';
import { Receipts, type ReceiptNumbers } from '../messages/receipts.ts';
import { checkToSend, type CheckedToSend } from '../../../marks/strip-undeclared-fields.ts';
import { hashOfMessage } from '../keys/keyring.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';

/** A message that the user wrote in a private group, before joining this one. It waits to be appended here. */
export interface PendingMessage {
  readonly key: string;
  readonly data: unknown;
  readonly at: number;
  /** The id of the original, if this is a copy. The app sees only one copy of each. */
  readonly origin?: string | undefined;
  readonly changes?: Entry['changes'];
  /** The device that last edited the message. */
  readonly editedBy?: PeerId | undefined;
}

interface Stored<T> {
  readonly id: string;
  readonly entry: Entry;
  readonly isNew: boolean;
  /** The message's sort key, usually its Lamport timestamp. See {@link CausalOrder.rankOf}. */
  rank: number;
  /** The message has been emitted to the app. */
  isShown: boolean;
  /** The app has had an `invalid` event for this message. */
  isReported: boolean;
  /** The message as the app sees it, or `undefined` if it is hidden. */
  message: Message<T> | undefined;
  isDropped: boolean;
}

/** A message's data as the app gets them. Dense ones are only in `dense`. */
type Content<T> = { readonly data: T; readonly dense?: never } | { readonly data?: never; readonly dense: DenseData };

export { idOf };

export class History<T> {
  readonly #senders: SenderResolver;
  readonly #report: (event: GroupEvent) => void;
  readonly #stored = new Map<string, Stored<T>>();
  /** The ids of messages that were emitted before the group's upgrade, and must not be emitted again. */
  #seen: ReadonlySet<string> = new Set();
  #schema: StandardSchemaV1<unknown, T> | undefined;
  /** The schema's result for dense data, `null` if it refuses them, so that a rebuild need not decode them again. */
  #checked = new WeakMap<DenseData, DenseData | null>();
  #order = new CausalOrder();
  /** The visible messages in order. Dropped ones stay in it until `#tidy` runs. */
  #list: Stored<T>[] = [];
  #droppedInList = 0;
  /** The cached value of {@link messages}, or `undefined` after a change. */
  #shown: readonly Message<T>[] | undefined;
  readonly #changes = new ChangeIndex();
  #receipts = new Receipts(undefined);
  readonly #duplicates = new DuplicateMessages((one, other) => this.#senders.isSamePerson(one, other));
  /** The highest sequence number that has arrived from each author, whether the app sees that entry or not. */
  readonly lastNumbers: Map<PeerId, number> = new Map<PeerId, number>();
  /** The pending messages of {@link setPending}, in order. */
  #pending: Stored<T>[] = [];
  readonly #scrollback = new ScrollbackIterator();
  /** Late arrivals that sort among the older messages that are not shown yet. {@link showOlder} lists them. */
  #early: Stored<T>[] = [];
  /** The rank at which the visible history begins. `undefined` until the app has opened the group. */
  #fromRank: number | undefined;

  /** `name` is the display name of this device's user. */
  constructor(our: PeerId, name: string, report: (event: GroupEvent) => void) {
    this.#senders = new SenderResolver(our, name);
    this.#report = report;
  }

  /** The visible messages in order. It is the same array until something changes. */
  get messages(): readonly Message<T>[] {
    if (this.#shown === undefined) {
      this.#tidy();
      this.#shown = this.#list.map(({ message }) => message!);
    }
    return this.#shown;
  }

  /** Makes {@link messages} a new array, so that an app that compares arrays renders again. */
  touch(): void {
    this.#shown = undefined;
  }

  /** The visible messages of other people whose entries pass the test, in order. */
  othersWhere(fits: (entry: Entry) => boolean): readonly Message<T>[] {
    return this.messages.filter(({ from }, i) => !from.me && fits(this.#list[i]!.entry));
  }

  /** Whether a message of {@link setPending} has yet to be appended to the log. */
  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  get hasMessages(): boolean {
    return this.#stored.size > 0 || this.#scrollback.lines.size > 0;
  }

  personOf(device: PeerId): KnownPerson | undefined {
    return this.#senders.personOf(device);
  }

  /**
   * Forgets all messages, because another group replaces this one.
   * @param hasMoved true for a protocol upgrade, after which the same messages arrive again
   */
  clear(hasMoved: boolean = false): void {
    const shown = [...this.#stored.values()].filter(({ isShown }) => isShown);
    this.#seen = new Set(hasMoved ? shown.map(({ id }) => id) : []);
    this.#stored.clear();
    this.#order = new CausalOrder();
    this.#list = [];
    this.#droppedInList = 0;
    this.#pending = [];
    this.#scrollback.clear();
    this.#changes.clear();
    this.#duplicates.clear();
    this.lastNumbers.clear();
    this.#early = [];
    if (this.#fromRank !== undefined && !hasMoved) this.#fromRank = -Infinity;
    this.#shown = undefined;
  }

  /** Whether {@link showOlder} has more to show. */
  get hasOlder(): boolean {
    return this.#scrollback.lines.size > 0;
  }

  /**
   * Takes all stored entries. Those before the visible history are not decoded until {@link showOlder} needs them.
   * @returns messages that can be shown for the first time, in order
   */
  restore(entries: readonly Entry[], isNew: boolean): readonly Message<T>[] {
    const isKnown = ({ author, number }: Entry): boolean => this.#stored.has(idOf(author, number));
    const unknown = this.#stored.size === 0 ? entries : entries.filter((entry) => !isKnown(entry));
    this.#count(entries);
    const from = this.#fromRank;
    // Reading `order` decodes an entry from disk, so no entry is filtered before the app opens the group.
    const shown = from === undefined ? [] : unknown.filter(({ order }) => order >= from);
    this.#scrollback.clear();
    this.#scrollback.add(from === undefined ? unknown : unknown.filter(({ order }) => order < from));
    return this.add(shown, isNew);
  }

  /** Prepends up to this many older messages to the history. They are not emitted as new. */
  showOlder(count: number): void {
    const taken: Stored<T>[] = [];
    const take = (entry: Entry): void => {
      this.#order.add(entry);
      const stored = this.#store(idOf(entry.author, entry.number), entry, false, true);
      if (this.#read(stored)) taken.push(stored);
    };
    if (count >= this.#scrollback.size) {
      const all = this.#scrollback.takeAll();
      for (const entry of all) this.#changes.add(entry);
      all.forEach(take);
    }
    while (taken.length < count) {
      const entry = this.#scrollback.takeNewest((one) => this.#order.rankFor(one));
      if (entry === undefined) break;
      // A change sorts after its target, so going backwards it is indexed before the target is read.
      this.#changes.add(entry);
      take(entry);
      this.#fromRank = this.#order.rankOf(entry);
    }
    if (this.#scrollback.lines.size === 0) this.#fromRank = -Infinity;
    const early = this.#early.filter(({ isDropped }) => !isDropped);
    this.#early = early.filter((stored) => this.#isEarly(stored));
    this.#insert([...taken, ...early.filter((stored) => !this.#isEarly(stored))]);
    this.#refreshCopies(taken.map(({ id }) => id));
    // The array is renewed even if its content is the same, since `hasOlder` may have changed.
    this.#shown = undefined;
  }

  /** Sets the pending messages. The app has seen them, so each stays visible until {@link add} brings its entry. */
  setPending(pending: readonly PendingMessage[]): void {
    this.#drop(this.#pending.splice(0));
    this.#pending = pending.map(({ key, data, at, origin, changes }) => {
      const entry: Entry = {
        author: this.#senders.self.id,
        number: 0,
        at,
        order: at,
        data: copyData(data),
        origin,
        changes,
        link: '',
        signed: new Uint8Array(0),
      };
      return this.#store(key, entry, false, true);
    });
    this.#insert(this.#pending.filter((stored) => this.#read(stored)));
  }

  /** Adds entries that have just been stored. @returns messages that can be shown for the first time, in order */
  add(entries: readonly Entry[], isNew: boolean): readonly Message<T>[] {
    const [read, added]: [Stored<T>[], string[]] = [[], []];
    const changed = entries.flatMap((entry) => this.#changes.add(entry) ?? []);
    let haveMoved = false;
    this.#count(entries);
    for (const entry of entries) {
      const id = idOf(entry.author, entry.number);
      if (this.#stored.has(id)) continue;
      const wasShown = this.#pending.length > 0 && this.#isAwaited(entry);
      haveMoved = this.#order.add(entry) || haveMoved;
      const stored = this.#store(id, entry, isNew && !wasShown, wasShown);
      added.push(id);
      if (this.#read(stored)) read.push(stored);
    }
    if (haveMoved) this.#readAll();
    else this.#insert(this.#withoutEarly(read));
    for (const id of changed) this.#refresh(id);
    this.#refreshCopies([...added, ...changed]);
    return firstShown(read.filter(({ message }) => message !== undefined).sort(inOrder));
  }

  /** How an edit or a take-back names a message. `undefined` unless this user wrote the message, and it is visible. */
  targetOf(id: string): Omit<MessageChange, 'isTakenBack'> | undefined {
    const stored = this.#stored.get(id);
    if (stored?.message?.from.me !== true) return undefined;
    const { number, origin, signed } = stored.entry;
    // A pending message gets another id when it is appended, so a change names its origin.
    if (number === 0) return origin === undefined ? undefined : { id: origin };
    return { id, hash: hashOfMessage(signed), ...(origin !== undefined && { origin }) };
  }

  /** Restores the delivery receipts from a saved copy of {@link receipts}. */
  restoreReceipts(saved: unknown): void {
    this.#receipts = new Receipts(saved);
  }

  /** All receipts, as plain data. */
  get receipts(): Readonly<Record<PeerId, ReceiptNumbers>> {
    return this.#receipts.all;
  }

  /** Notes that a person has this user's messages up to these numbers. @returns whether any number rose */
  addReceipt(id: PeerId, numbers: ReceiptNumbers): boolean {
    const person = this.#senders.personOf(id);
    if (person === undefined || person.devices.includes(this.#senders.self.id)) return false;
    const ours = Object.entries(numbers).filter(([author]) => this.#senders.get(author as PeerId)?.me === true);
    const advances = this.#receipts.add(person.id, Object.fromEntries(ours));
    for (const [author, after, upTo] of advances) {
      // The range has gaps, such as the entries of apps, and after a restore it can be far longer than the history.
      const ids =
        upTo - after <= this.#stored.size
          ? Array.from({ length: upTo - after }, (_, i) => idOf(author, after + 1 + i))
          : [...this.#stored.keys()].filter((one) => one.startsWith(author));
      for (const one of ids) if (this.#stored.has(one)) this.#refresh(one);
    }
    return advances.length > 0;
  }

  drop(entries: readonly Entry[]): void {
    for (const entry of entries) this.#scrollback.drop(entry);
    const dropped = entries.flatMap(({ author, number }) => this.#stored.get(idOf(author, number)) ?? []);
    this.#drop(dropped);
    for (const { entry } of dropped) this.#refresh(this.#changes.drop(entry) ?? '');
    // Without older messages, the app cannot scroll to the late arrivals, so they are listed now.
    if (this.#early.length > 0 && !this.hasOlder) this.showOlder(0);
  }

  /**
   * Rebuilds the view after the people, their names, the muted ones or the schema changed.
   * @returns messages that can be shown for the first time, in order
   */
  reread({
    people,
    muted,
    schema,
  }: {
    readonly people?: readonly KnownPerson[];
    readonly muted?: ReadonlySet<PeerId>;
    readonly schema?: StandardSchemaV1<unknown, T> | undefined;
  }): readonly Message<T>[] {
    this.#senders.update(people, muted);
    if (schema !== undefined && schema !== this.#schema) [this.#schema, this.#checked] = [schema, new WeakMap()];
    this.#readAll();
    return firstShown(this.#list);
  }

  /**
   * An ephemeral message as the app sees it. `undefined` if its sender is unknown or muted, or its data are invalid.
   */
  ephemeral({ author, number, data }: EphemeralMessage, at: number): Message<T> | undefined {
    const from = this.#senders.get(author);
    const value = from && this.#validated(data, from.id);
    return value && { id: `${author}/now/${number}`, from: from!, data: value.data, at, isNew: true, kept: false };
  }

  /** The schema with which the history is read. */
  get schema(): StandardSchemaV1 | undefined {
    return this.#schema;
  }

  /** Validates outgoing data against the schema, and returns the value to send. */
  checkToSend(data: unknown, schema: StandardSchemaV1 | undefined = this.#schema): CheckedToSend {
    return guarded(() => (schema === undefined ? { ok: true, value: data, toSend: data } : checkToSend(schema, data)));
  }

  #store(id: string, entry: Entry, isNew: boolean, isShown: boolean): Stored<T> {
    const stored = {
      id,
      entry,
      isNew,
      rank: 0,
      isShown: isShown || this.#seen.has(id),
      isReported: false,
      message: undefined,
      isDropped: false,
    };
    this.#stored.set(id, stored);
    this.#duplicates.add(entry);
    if (entry.origin !== undefined && this.#senders.get(entry.author)?.me === true)
      stored.isShown ||= this.#pending.some((one) => one.entry.origin === entry.origin);
    // A message is not emitted again if the app has had it as another copy, or as the original of a fork.
    stored.isShown ||= this.#duplicates.affectedBy(id, entry).some((other) => {
      const known = this.#stored.get(other);
      return (
        known?.isShown === true &&
        (entry.origin ?? forkOrigin(entry)) === (known.entry.origin ?? forkOrigin(known.entry))
      );
    });
    return stored;
  }

  #count(entries: readonly Entry[]): void {
    for (let i = 0; i < entries.length; i += 1) {
      const { author, number } = entries[i]!;
      const next = entries[i + 1];
      // A start passes all stored entries, so only the last of an author's run is looked up.
      if (next?.author === author && next.number > number) continue;
      if (number > (this.lastNumbers.get(author) ?? 0)) this.lastNumbers.set(author, number);
    }
  }

  #refreshCopies(ids: readonly string[]): void {
    // Another device of this user may have appended a message that is pending here.
    if (this.#pending.length > 0) {
      const origins = new Set<string | undefined>(ids.map((id) => this.#stored.get(id)?.entry.origin ?? id));
      for (const { id, entry } of this.#pending) if (origins.has(entry.origin)) this.#refresh(id);
    }
    for (const id of ids)
      for (const other of this.#duplicates.affectedBy(id, this.#stored.get(id)?.entry)) this.#refresh(other);
  }

  #readAll(): void {
    const read = [...this.#stored.values()].filter((stored) => this.#read(stored));
    this.#early = [];
    this.#list = this.#withoutEarly(read).sort(inOrder);
    this.#droppedInList = 0;
    this.#shown = undefined;
  }

  /** Whether the message sorts before the visible history, among older messages that are not shown yet. */
  #isEarly({ rank, entry }: Stored<T>): boolean {
    return this.#scrollback.lines.size > 0 && entry.number > 0 && rank < (this.#fromRank ?? -Infinity);
  }

  #withoutEarly(read: readonly Stored<T>[]): Stored<T>[] {
    if (this.#scrollback.lines.size === 0) return [...read];
    for (const stored of read) if (this.#isEarly(stored)) this.#early.push(stored);
    return read.filter((stored) => !this.#isEarly(stored));
  }

  /** Rebuilds one message after an edit, a take-back, a copy or a receipt for it came or went. */
  #refresh(id: string): void {
    const stored = this.#stored.get(id);
    if (stored === undefined) return;
    const wasShown = stored.message !== undefined;
    const isShown = this.#read(stored);
    if (wasShown && !isShown) this.#list = this.#list.filter((one) => one !== stored);
    else if (isShown && !wasShown) this.#insert(this.#withoutEarly([stored]));
    this.#shown = undefined;
  }

  /** Computes the rank and the `message` of a stored entry. @returns whether the app may see it */
  #read(stored: Stored<T>): boolean {
    const { id, entry, isNew, isReported } = stored;
    const { author, at, order, seenAt = at } = entry;
    stored.rank = entry.number === 0 ? at : this.#order.rankOf(entry);
    // Pending messages are visible before this device is admitted, when it is no known sender yet.
    const from = this.#senders.get(author) ?? (entry.number === 0 ? this.#senders.self : undefined);
    stored.message = undefined;
    if (from === undefined || !isForReaders(entry)) return false;
    if (this.#duplicates.isHidden(id, entry)) return false;
    const ids = this.#duplicates.idsOf(id, entry);
    const change = this.#changes.latest(ids, (one) => this.#senders.isSamePerson(one, entry) && appliesTo(entry, one));
    if (change !== undefined && isFinal(change)) return false;
    const changed = change && this.#contentOf(change, undefined);
    const value = changed ?? this.#contentOf(entry, isReported ? undefined : from.id);
    stored.isReported ||= value === undefined;
    if (value === undefined) return false;
    // A clock that was ahead affects the order, but `at` never shows a future date. Under v1 the rank is a time, and
    // more reliable than the message's own.
    const message: Message<T> = {
      id,
      from,
      data: value.data as T,
      at: Math.min(order === at ? stored.rank : at, seenAt),
      isNew,
      kept: true,
      ...(changed !== undefined && { edited: true }),
      ...(from.me && entry.number > 0 && { reached: this.#receipts.of(author, entry.number) }),
    };
    stored.message = withDenseData(message, value.dense);
    return true;
  }

  /** Inserts messages into the sorted list. Nearly always they belong at its end. */
  #insert(read: Stored<T>[]): void {
    if (read.length === 0) return;
    read.sort(inOrder);
    let index = this.#list.length;
    while (index > 0 && inOrder(this.#list[index - 1]!, read[0]!) > 0) index -= 1;
    const later = this.#list.splice(index);
    for (const stored of later.length === 0 ? read : [...later, ...read].sort(inOrder)) this.#list.push(stored);
    this.#shown = undefined;
  }

  /** If the entry is the appended form of a pending message, drops that message. @returns whether it was */
  #isAwaited({ author, data, origin }: Entry): boolean {
    const isCopy = ({ entry }: Stored<T>, i: number): boolean =>
      origin === undefined ? i === 0 && isSame(entry.data, data) : origin === entry.origin;
    const index = author === this.#senders.self.id ? this.#pending.findIndex(isCopy) : -1;
    if (index >= 0) this.#drop(this.#pending.splice(index, 1));
    return index >= 0;
  }

  /**
   * Marks messages as dropped. They leave the list at the app's next read, or when they are more than half of it, so
   * eviction in a full group takes amortised constant time.
   */
  #drop(dropped: readonly Stored<T>[]): void {
    if (dropped.length === 0) return;
    for (const stored of dropped) {
      this.#stored.delete(stored.id);
      if (stored.entry.number > 0) this.#order.drop(stored.entry);
      stored.isDropped = true;
      this.#duplicates.drop(stored.entry);
      if (stored.message !== undefined) this.#droppedInList += 1;
    }
    this.#shown = undefined;
    if (this.#droppedInList > this.#list.length / 2) this.#tidy();
  }

  #tidy(): void {
    if (this.#droppedInList > 0) this.#list = this.#list.filter(({ isDropped }) => !isDropped);
    this.#droppedInList = 0;
  }

  /** As `#validated`, but dense data stay bytes, also once the schema has accepted them. */
  #contentOf(entry: Entry, author: PeerId | undefined): Content<T> | undefined {
    const { dense } = entry;
    const schema = this.#schema;
    if (dense === undefined) return this.#validated(entry.data, author);
    if (schema === undefined) return { dense };
    if (!this.#checked.has(dense)) {
      const output = this.#validated(dense.value, author);
      this.#checked.set(dense, output === undefined ? null : dense.map(outputOf(schema)).keep(output.data));
    }
    const checked = this.#checked.get(dense);
    return checked ? { dense: checked } : undefined;
  }

  /** Applies the schema. @param author the person to name in an `invalid` event. `undefined` reports nothing */
  #validated(data: unknown, author: PeerId | undefined): { readonly data: T } | undefined {
    const checked = guarded<Validated>(() =>
      this.#schema === undefined ? { ok: true, value: data } : validate(this.#schema, data),
    );
    if (checked.ok) return { data: checked.value as T };
    if (author !== undefined) this.#report({ name: 'invalid', person: author, reason: checked.reason });
    return undefined;
  }
}

/** Edits, take-backs, erased entries and the notice of a protocol upgrade are entries, but no messages. */
function isForReaders(entry: Entry): boolean {
  return entry.changes === undefined && entry.takeBack === undefined && !isUpgradeNotice(entry);
}

/** Applies a schema again to data that it has accepted. */
function outputOf(schema: StandardSchemaV1): (data: unknown) => unknown {
  return (data) => {
    const checked = validate(schema, data);
    if (checked.ok) return checked.value;
    const message = `The schema now refuses a message that it has accepted (${checked.reason}). Let it depend on the data alone.`;
    throw new HearsayError('HEARSAY_BAD_DATA', { field: 'schema', message });
  };
}

/** Turns an exception, such as that for an asynchronous schema, into a failed check, so that no event is lost. */
function guarded<V>(check: () => V): V | { readonly ok: false; readonly reason: string } {
  try {
    return check();
  } catch (error) {
    return { ok: false, reason: (error as Error).message };
  }
}

function firstShown<T>(read: readonly Stored<T>[]): readonly Message<T>[] {
  const first = read.filter(({ isShown }) => !isShown);
  for (const stored of first) stored.isShown = true;
  return first.map(({ message }) => message!);
}

/** The total order of messages, equal at all members: by rank, the authors' clocks, author and number. */
function inOrder<T>(a: Stored<T>, b: Stored<T>): number {
  return a.rank - b.rank || timeOfTie(a.entry) - timeOfTie(b.entry) || (a.id < b.id ? -1 : 1);
}

function isSame(a: unknown, b: unknown): boolean {
  const [one, other] = [encodePayload(a), encodePayload(b)];
  return one.length === other.length && one.every((byte, i) => byte === other[i]);
}
