/**
 * Erases the content of messages that were taken back, whether the message or its take-back arrives first.
 * `take-back-target-matcher.ts` decides which messages a take-back applies to, and `message-store.ts` saves the erased
 * messages.
 *
 * After each event, two invariants hold. No stored message has content if a stored take-back applies to it. And each
 * erased message has a valid take-back attached, without which other members would refuse the message. A take-back
 * becomes invalid if a change of membership shows that its signer and the message's author are different people. The
 * erased message is then deleted, which leaves a gap in its author's log. So no member offers a message that others
 * refuse, and anti-entropy converges.
 */
import { attachmentsIn } from '../../files/attachment.ts';
import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { idOf, isTakeBack } from '../message-log.ts';
import type { Entry, MessageLog } from '../message-log.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import { MAX_TAKE_BACK_BYTES } from '../tombstones.ts';
import { APP_VALUES, ERASED_FILES } from '../../core/storage-keys-and-loader.ts';
import { headerOf } from '../../keys/group-crypto.ts';
import { erased } from './detached-content-format.ts';
import { isSamePerson, TakeBackTargetMatcher } from './take-back-target-matcher.ts';

/**
 * The database key of an index that lists, for each author, the sequence numbers of take-backs and of erased messages.
 * An erased message is listed because it stores its take-back in place of its content. With this index, opening a group
 * need not decode the whole message log to find the take-backs.
 */
const HOLDERS = 'take-backs';
/**
 * When an author takes a message back, a keeper may erase its content and pass on only its signed header. A device
 * holds such a header in memory until the take-back arrives, which proves that the author deleted the content. This is
 * the most headers that it holds (our choice). They take at most 4 MiB.
 */
const MAX_BLANKS = 4_096;
/**
 * A message can arrive with its content erased, before the take-back that justifies the erasure. It cannot be stored
 * yet, so it remains a gap in its author's log, and only its id is saved, under this database key prefix. When an
 * author has too many gaps, the log stops requesting the oldest missing messages. These gaps do not count towards that
 * limit, and the saved ids keep it so after a restart.
 */
const BLANKS = 'blank/';

export interface EraserPort {
  readonly log: MessageLog;
  readonly members: Pick<MembershipLog, 'members' | 'roles'>;
  readonly saved: ReadonlyMap<string, unknown>;
  tombstones(): readonly Entry[];
  save(key: string, value: unknown): void;
  /**
   * Replaces the stored entry of a taken-back message by `erased`, a copy that has the signed header but no content.
   */
  replace(entry: Entry, erased: Entry): void;
  /**
   * Deletes from disk this author's messages that were already pruned from the log. Such messages remain on disk if
   * they share one database value (a block) with newer messages that are still retained.
   */
  trim(author: PeerId): void;
  /**
   * Reports that the content of a message was deleted, because its author took it back. This requests that the content
   * also be purged from the database's files, and from the copies that keepers store.
   */
  erased(author: PeerId, number: number): void;
  /**
   * Stores a deleted message in erased form: its signed header, with its author's take-back in place of the content.
   * This is for a message that arrived earlier without content, as when a keeper had already deleted the content, and
   * so could not be stored until the take-back arrived.
   */
  take(entry: Entry): void;
}

export class Eraser {
  readonly #port: EraserPort;
  /**
   * For each author, the sequence numbers of its log entries that contain a take-back. Such an entry is either a
   * take-back itself, or an erased message, whose content was replaced with the take-back that deleted it. The numbers
   * are loaded from the database when they are first needed.
   */
  #holderNumbers: Map<PeerId, Set<number>> | undefined;
  #hasUnsavedHolders = false;
  #index: TakeBackTargetMatcher | undefined;
  /**
   * The take-backs (an author's deletions of earlier messages) that are waiting to be applied. {@link flush} erases the
   * content of the deleted messages from the message log, and empties this list.
   */
  readonly #due: Entry[] = [];
  /**
   * Messages that arrived without their content and without a take-back to justify that, by message id. This happens,
   * for example, when the content of a deleted message was erased from a keeper's store. Until the take-back arrives,
   * the message log treats such a message as not received, so any member may still supply it. Only the ids are saved,
   * so the values are `undefined` after a restart.
   */
  readonly #blanks = new Map<string, Entry | undefined>();
  /**
   * Which person each device belonged to when the group's members were last checked, serialised as one string. A
   * take-back can erase only messages of the same person, so take-backs are applied again when this string changes.
   */
  #owners: string | undefined;

  constructor(port: EraserPort) {
    this.#port = port;
    for (const key of port.saved.keys())
      if (key.startsWith(BLANKS)) this.#blanks.set(key.slice(BLANKS.length), undefined);
    port.log.blanksOf = (author) => [...this.#blanks.keys()].filter((id) => id.startsWith(author)).length;
  }

  /**
   * Whether an entry may be stored. An entry whose content was erased is acceptable only if it comes with the take-back
   * that erased it, and the same person wrote both. An unacceptable entry is treated as if it had not been received.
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
   * Call it when the message log has stored an entry. It adds the entry's take-back, if any, to an index that finds the
   * take-back for a given message. The entry may be a take-back itself, or a message whose content was erased, which
   * carries the take-back that caused the erasure.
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
   * Adds tombstones to the index of known take-backs. A tombstone is a take-back that was pruned from the message log,
   * and that is still stored separately.
   * @param areNew true if the tombstones came from another member, so that this device has yet to erase the messages
   *   that they take back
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
   * Erases the messages that were taken back during the group's current event, all in one pass over the message log.
   * Call it near the end of each event.
   * @returns whether there were any take-backs to apply
   */
  flush(): boolean {
    if (this.#due.length === 0) return false;
    const takeBacks = this.#due.splice(0);
    this.#apply(takeBacks);
    for (const takeBack of takeBacks) this.#erasePruned(takeBack);
    // Erasing a message stores its log entry again, without the content, and with the author's request to delete it
    // (the take-back) embedded as proof. Storing any entry that contains a take-back adds that take-back to `#due`, the
    // queue of deletions to carry out. So the deletions that this method has just carried out are in the queue again.
    // Discard them.
    this.#due.length = 0;
    return true;
  }

  /**
   * Saves the index of the log entries that hold a take-back (an author's deletion of their own message), if that index
   * has changed. Such an entry is either the take-back itself, or an erased message with the take-back embedded in it.
   * Call this after {@link flush}, which erases messages and so can change the index.
   */
  saveIndex(): void {
    if (!this.#hasUnsavedHolders) return;
    this.#hasUnsavedHolders = false;
    const lines = [...this.#holders].flatMap(([author, numbers]) => (numbers.size > 0 ? [[author, [...numbers]]] : []));
    this.#port.save(HOLDERS, lines.length === 0 ? undefined : Object.fromEntries(lines));
  }

  /**
   * Erases the content of the stored entries that these take-backs delete. An entry that arrives with its content
   * already erased is held in memory until a take-back justifies the erasure. If one of these take-backs does, that
   * entry is now added to the message log, without content.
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
    // A pruned message can remain on disk if it shares a database value (a block) with newer messages. Delete such
    // pruned messages for every device of the person who took the message back, since any of those devices may have
    // written an edit of it.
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
   * Stops tracking a message that arrived with its content erased. Such a message is held outside the log while this
   * device waits for the take-back (the author's deletion) that justifies the erasure.
   * @returns whether a message with this id was being held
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

/**
 * Finds the take-back (the entry by which an author deletes a message) in a log entry. Returns the entry itself if it
 * is a take-back within the size limit. If the entry is a message whose content was erased, returns the take-back that
 * is stored in place of that content.
 */
function takeBackIn(entry: Entry): Entry | undefined {
  return isTakeBack(entry) && entry.signed.length <= MAX_TAKE_BACK_BYTES ? entry : entry.takeBack;
}

function filesKey({ author, number }: Entry): string {
  return APP_VALUES + ERASED_FILES + idOf(author, number);
}
