/**
 * Erases the content of messages that were taken back, whether the message or its take-back arrives first.
 * `message-store.ts` stores the result, and `take-back-target-matcher.ts` has the rule.
 *
 * Invariant: after each event, no stored entry that a stored take-back covers has content, and each erased one has a
 * take-back that other members accept. An erased entry whose take-back stops being valid is deleted, which leaves a gap
 * in its author's log. So no member offers an entry that others refuse, and anti-entropy converges.
 */
import { attachmentsIn } from '../../files/attachment.ts';
import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { idOf, isTakeBack } from '../message-log.ts';
import type { Entry, MessageLog } from '../message-log.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import { MAX_TAKE_BACK_BYTES } from '../tombstones.ts';
import { APP_VALUES, ERASED_FILES } from '../../core/saved-group.ts';
import { headerOf } from '../../keys/group-crypto.ts';
import { erased } from './detached-content-format.ts';
import { isSamePerson, TakeBackTargetMatcher } from './take-back-target-matcher.ts';

/**
 * The database key of an index, by author, of the entries that are or carry a take-back. With it, opening a group need
 * not decode the whole message log.
 */
const HOLDERS = 'take-backs';
/**
 * A message may arrive with its signed header but without its content, as when a keeper has redacted it. This is the
 * most such headers that wait in memory for their take-back (our choice). They take at most 4 MiB.
 */
const MAX_BLANKS = 4_096;
/**
 * The database key prefix for the id of each message that arrived without content and waits for its take-back. Each is
 * a gap in the message log. After a restart these gaps must still be exempt from the log's limit on gaps, or the log
 * would stop requesting its oldest missing messages.
 */
const BLANKS = 'blank/';

export interface EraserPort {
  readonly log: MessageLog;
  readonly members: Pick<MembershipLog, 'members' | 'roles'>;
  readonly saved: ReadonlyMap<string, unknown>;
  tombstones(): readonly Entry[];
  save(key: string, value: unknown): void;
  /** Replaces a stored entry by its erased form. */
  replace(entry: Entry, erased: Entry): void;
  /** Deletes the pruned messages of this author that are still on disk, in a block with newer ones. */
  trim(author: PeerId): void;
  /** Requests that the content of an erased entry be purged from the database's files, and redacted at keepers. */
  erased(author: PeerId, number: number): void;
  /**
   * Stores a message in erased form. It had arrived earlier with its content missing, as after redaction at a keeper,
   * and could not be stored until its take-back was known.
   */
  take(entry: Entry): void;
}

export class Eraser {
  readonly #port: EraserPort;
  /**
   * The sequence numbers of the take-backs, and of the erased entries, which hold a take-back in place of their
   * content, by author. They are loaded from the database at the first use.
   */
  #holderNumbers: Map<PeerId, Set<number>> | undefined;
  #hasUnsavedHolders = false;
  #index: TakeBackTargetMatcher | undefined;
  /** The take-backs that the current event has brought. {@link flush} applies them to the log. */
  readonly #due: Entry[] = [];
  /**
   * Messages that arrived with their content missing, as after redaction at a keeper, by id. Until their take-back
   * arrives, the log treats them as not received, so any member may still supply them. Only the ids survive a restart.
   */
  readonly #blanks = new Map<string, Entry | undefined>();
  /** Which person each device belonged to at the last {@link recount}, as one string, to detect a change. */
  #owners: string | undefined;

  constructor(port: EraserPort) {
    this.#port = port;
    for (const key of port.saved.keys())
      if (key.startsWith(BLANKS)) this.#blanks.set(key.slice(BLANKS.length), undefined);
    port.log.blanksOf = (author) => [...this.#blanks.keys()].filter((id) => id.startsWith(author)).length;
  }

  /**
   * Whether an entry is acceptable: one without content must carry a take-back by the person who wrote the entry.
   * Otherwise it is treated as missing.
   */
  accepts(entry: Entry): boolean {
    const { takeBack, isBlank = false } = entry;
    return takeBack === undefined ? !isBlank : isSamePerson(this.#port.members.members, entry, takeBack);
  }

  /**
   * Decides how to store a verified entry that has arrived. Call it with each one.
   * @returns the entry itself, or the entry without its content if it has been taken back. `undefined` if it must not
   *   be stored, because its content is missing and no valid take-back accounts for that
   */
  arrived(entry: Entry): Entry | undefined {
    if (entry.takeBack !== undefined && !this.accepts(entry)) return undefined;
    const { log, members } = this.#port;
    const { author, number } = entry;
    const brought = takeBackIn(entry);
    if (brought !== undefined) {
      // The received entry is a take-back, or an erased message with its take-back attached. Apply that take-back even
      // if the log will not store the entry, as when the device's disk is full.
      const counts = number <= (members.members.get(author)?.upTo ?? 0);
      if (counts && log.get(author, number) === undefined) this.#due.push(brought);
      return entry;
    }
    const takeBack = this.#takeBacks.covering(entry, members.members);
    if (takeBack !== undefined) return erased(entry, takeBack);
    if (entry.isBlank !== true) return entry;
    this.#hold(entry);
    return undefined;
  }

  /**
   * Call it when the message log has stored an entry. If the entry is a take-back, or an erased message with its
   * take-back attached, that take-back is indexed by the message that it deletes.
   */
  stored(entry: Entry): void {
    if (this.#blanks.size > 0) this.#release(idOf(entry.author, entry.number));
    const takeBack = takeBackIn(entry);
    if (takeBack === undefined) return;
    this.#takeBacks.add(takeBack);
    this.#holders.set(entry.author, (this.#holders.get(entry.author) ?? new Set<number>()).add(entry.number));
    this.#hasUnsavedHolders = true;
  }

  /**
   * Removes entries from the indexes of take-backs, once they have been dropped from the message log, or from the
   * tombstones (the take-backs that are retained outside that log).
   */
  dropped(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const takeBack = takeBackIn(entry);
      if (takeBack === undefined) continue;
      this.#index?.delete(takeBack);
      if (this.#port.log.get(entry.author, entry.number) !== undefined) continue;
      if (this.#holders.get(entry.author)?.delete(entry.number) === true) this.#hasUnsavedHolders = true;
      if (entry !== takeBack) this.#port.save(filesKey(entry), undefined);
    }
  }

  /**
   * Indexes tombstones: take-backs that the message log has dropped, and that are retained outside it.
   * @param areNew true if they came from another member, and so have yet to be applied to this device's messages
   */
  retained(tombstones: readonly Entry[], areNew: boolean): void {
    for (const takeBack of tombstones.flatMap((one) => takeBackIn(one) ?? [])) {
      this.#takeBacks.add(takeBack);
      if (areNew) this.#due.push(takeBack);
    }
  }

  /**
   * Applies the take-backs again after a change of the members. A take-back erases only messages of its own person, and
   * devices may now belong to other people than before.
   * @returns the erased entries whose take-back is no longer valid, because its signer and their author are now
   *   different people
   */
  recount(): readonly Entry[] {
    const devices = [...this.#port.members.members.values()];
    const owners = devices.map(({ device, person, former }) => [device, person, former?.person, former?.upTo]).join();
    if (owners === this.#owners) return [];
    this.#owners = owners;
    const counts = new Map<PeerId, number>();
    for (const { person } of devices) counts.set(person, (counts.get(person) ?? 0) + 1);
    const holders = this.#holderEntries;
    const isShared = ({ author }: Entry): boolean => {
      const member = this.#port.members.members.get(author);
      return member !== undefined && (member.former !== undefined || counts.get(member.person)! > 1);
    };
    const unproven = holders.filter((entry) => !this.accepts(entry));
    const takeBacks = [...holders, ...this.#port.tombstones()].flatMap((entry) => takeBackIn(entry) ?? []);
    this.#apply(takeBacks.filter(isShared));
    return unproven;
  }

  /**
   * Applies the event's new take-backs in one pass over the log. Call it near the end of each event.
   * @returns whether there were any
   */
  flush(): boolean {
    if (this.#due.length === 0) return false;
    const takeBacks = this.#due.splice(0);
    this.#apply(takeBacks);
    for (const takeBack of takeBacks) this.#erasePruned(takeBack);
    // Each erased entry carries its take-back, so storing those entries has added the take-backs to this list of
    // pending ones again. They were just applied, so the list is emptied.
    this.#due.length = 0;
    return true;
  }

  /** Saves the index of the entries that are or contain a take-back, if it has changed. Call it after {@link flush}. */
  saveIndex(): void {
    if (!this.#hasUnsavedHolders) return;
    this.#hasUnsavedHolders = false;
    const lines = [...this.#holders].flatMap(([author, numbers]) => (numbers.size > 0 ? [[author, [...numbers]]] : []));
    this.#port.save(HOLDERS, lines.length === 0 ? undefined : Object.fromEntries(lines));
  }

  /**
   * Erases the stored entries to which these take-backs apply. Entries that had arrived without content, and were
   * waiting for one of these take-backs, are stored in erased form.
   */
  #apply(takeBacks: readonly Entry[]): void {
    if (takeBacks.length === 0) return;
    const { log, members } = this.#port;
    const index = new TakeBackTargetMatcher(takeBacks);
    for (const device of this.#devicesBeside(takeBacks))
      for (const entry of log.messagesBy(device)) {
        const takeBack = entry.takeBack === undefined ? index.covering(entry, members.members) : undefined;
        if (takeBack !== undefined) this.#erase(entry, takeBack);
      }
    for (const [key, entry] of this.#blanks) {
      const takeBack = entry && index.covering(entry, members.members);
      if (takeBack !== undefined && this.#release(key)) this.#port.take(erased(entry!, takeBack));
    }
  }

  /**
   * Erases the remains of a message that was taken back after retention had pruned it. They may still be in its block,
   * the database's files or at keepers.
   */
  #erasePruned(takeBack: Entry): void {
    const { log, members } = this.#port;
    const [author, digits] = takeBack.changes!.id.split('/');
    const number = Number(digits);
    if (!isPeerId(author) || !Number.isInteger(number) || number < 1 || number > log.floor(author)) return;
    if (log.get(author, number) !== undefined) return;
    if (!isSamePerson(members.members, { author, number }, takeBack)) return;
    // Pruned messages can linger on disk in a storage block. Delete such remains for all devices of the person who took
    // the message back, since any of these devices may have signed an edit of the message that was taken back.
    for (const device of this.#devicesBeside([takeBack])) if (log.floor(device) > 0) this.#port.trim(device);
    this.#port.erased(author, number);
  }

  #hold(entry: Entry): void {
    const { log, members } = this.#port;
    const { author, number } = entry;
    const header = headerOf(entry.signed);
    if (header.length > MAX_TAKE_BACK_BYTES || !members.members.has(author) || log.get(author, number)) return;
    const id = idOf(author, number);
    this.#blanks.set(id, { ...entry, signed: header.slice() });
    this.#port.save(BLANKS + id, true);
    if (this.#blanks.size > MAX_BLANKS) this.#release(this.#blanks.keys().next().value!);
  }

  /**
   * Forgets a message that arrived without content and was waiting for its take-back.
   * @returns whether a message with this id was waiting
   */
  #release(id: string): boolean {
    const wasHeld = this.#blanks.delete(id);
    if (wasHeld) this.#port.save(BLANKS + id, undefined);
    return wasHeld;
  }

  #erase(entry: Entry, takeBack: Entry): void {
    const rest = erased(entry, takeBack);
    // The hashes and encryption keys of the attachments are saved, because `file-garbage-collector.ts` needs them to
    // delete the files, here and at keepers, after this commit.
    const files = attachmentsIn(entry.data).map(({ file, key }) => ({ file, key, name: '', type: '' }));
    if (files.length > 0) this.#port.save(filesKey(entry), files);
    this.#port.replace(entry, rest);
    this.stored(rest);
    this.#port.erased(entry.author, entry.number);
  }

  /** All devices that belong, or belonged, to the people who wrote these entries. */
  #devicesBeside(entries: readonly Entry[]): readonly PeerId[] {
    const people = new Set(entries.flatMap(({ author }) => this.#ownersOf(author)));
    return [...this.#port.members.members.keys()].filter((one) => this.#ownersOf(one).some((id) => people.has(id)));
  }

  #ownersOf(device: PeerId): readonly PeerId[] {
    const { person = device, former } = this.#port.members.members.get(device) ?? {};
    return former === undefined ? [person] : [person, former.person];
  }

  get #takeBacks(): TakeBackTargetMatcher {
    return (this.#index ??= new TakeBackTargetMatcher(
      [...this.#holderEntries, ...this.#port.tombstones()].flatMap((entry) => takeBackIn(entry) ?? []),
    ));
  }

  get #holders(): Map<PeerId, Set<number>> {
    if (this.#holderNumbers !== undefined) return this.#holderNumbers;
    const saved = (this.#port.saved.get(HOLDERS) ?? {}) as Readonly<Record<string, readonly number[]>>;
    const lines = Object.entries(saved).map(([author, numbers]) => [author as PeerId, new Set(numbers)] as const);
    return (this.#holderNumbers = new Map(lines));
  }

  get #holderEntries(): readonly Entry[] {
    const { log } = this.#port;
    return [...this.#holders].flatMap(([author, numbers]) => [...numbers].flatMap((one) => log.get(author, one) ?? []));
  }
}

/** The take-back that an entry is, or that stands in place of its content. */
function takeBackIn(entry: Entry): Entry | undefined {
  return isTakeBack(entry) && entry.signed.length <= MAX_TAKE_BACK_BYTES ? entry : entry.takeBack;
}

function filesKey({ author, number }: Entry): string {
  return APP_VALUES + ERASED_FILES + idOf(author, number);
}
