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
import { isPeerId, type PeerId } from '../../../../base/ids.ts';
import { idOf, isTakeBack, type Entry, type MessageLog } from '../message-log.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import { MAX_TAKE_BACK_BYTES } from '../tombstones.ts';
import { APP_VALUES, ERASED_FILES } from '../../core/group-storage.ts';
import { headerOf } from '../../keys/keyring.ts';
import { erased } from './detached-content-format.ts';
import { isSamePerson, TakeBackTargetMatcher } from './take-back-target-matcher.ts';
import { DroppedFiles } from './dropped-files.ts';

/** The key of an index, by author, of the entries that are or hold a take-back. It spares a start reading the log. */
const HOLDERS = 'take-backs';
/** The most blank entries, which are headers without content, held in memory (our choice: 4 MiB at most). */
const MAX_BLANKS = 4_096;
/**
 * A key prefix, followed by the id of a blank entry. After a restart the log must still tolerate that entry's gap, or
 * it would raise its floor and give up missing messages.
 */
const BLANKS = 'blank/';

export interface EraserPort {
  readonly our: PeerId;
  readonly log: MessageLog;
  readonly members: Pick<MembershipLog, 'members' | 'roles'>;
  readonly saved: ReadonlyMap<string, unknown>;
  tombstones(): readonly Entry[];
  save(key: string, value: unknown): void;
  /** Replaces a stored entry by its erased form. */
  replace(entry: Entry, erased: Entry): void;
  /** Deletes the pruned messages of this author that a block still holds. */
  trim(author: PeerId): void;
  /** Has the content of this entry purged from the database's files, and redacted at keepers. */
  erased(author: PeerId, number: number): void;
  /** Stores an entry that was blank when it arrived. */
  take(entry: Entry): void;
}

export class Eraser {
  readonly files: DroppedFiles;
  readonly #port: EraserPort;
  /** The index that is saved under {@link HOLDERS}. It is read at its first use. */
  #holderNumbers: Map<PeerId, Set<number>> | undefined;
  #hasUnsavedHolders = false;
  #matcher: TakeBackTargetMatcher | undefined;
  /** The take-backs that the current event has brought. {@link flush} applies them to the log. */
  readonly #due: Entry[] = [];
  /**
   * Messages that arrived without content and wait for their take-back, by id. They are gaps in the log meanwhile,
   * which any member can fill. Only the ids survive a restart.
   */
  readonly #blanks = new Map<string, Entry | undefined>();
  /** The owners of the devices at the last {@link recount}. */
  #owners: string | undefined;

  constructor(port: EraserPort) {
    this.#port = port;
    this.files = new DroppedFiles(port);
    for (const key of port.saved.keys())
      if (key.startsWith(BLANKS)) this.#blanks.set(key.slice(BLANKS.length), undefined);
    port.log.blanksOf = (author) => [...this.#blanks.keys()].filter((id) => id.startsWith(author)).length;
  }

  /** An entry without content counts only with a take-back by the same person. Otherwise it is still missing. */
  accepts(entry: Entry): boolean {
    const { takeBack, isBlank = false } = entry;
    return takeBack === undefined ? !isBlank : isSamePerson(this.#port.members.members, entry, takeBack);
  }

  /** Call it with each verified entry that arrives. @returns the form in which to store it, if any */
  arrived(entry: Entry): Entry | undefined {
    if (entry.takeBack !== undefined && !this.accepts(entry)) return undefined;
    const { log, members } = this.#port;
    const { author, number } = entry;
    const brought = takeBackIn(entry);
    if (brought !== undefined) {
      // The take-back applies even if the log does not store its entry, as on a full device.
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

  /** Indexes the take-back of an entry that the log has stored. */
  stored(entry: Entry): void {
    if (this.#blanks.size > 0) this.#release(idOf(entry.author, entry.number));
    const takeBack = takeBackIn(entry);
    if (takeBack === undefined) return;
    this.#takeBacks.add(takeBack);
    this.#holders.set(entry.author, (this.#holders.get(entry.author) ?? new Set<number>()).add(entry.number));
    this.#hasUnsavedHolders = true;
  }

  /** Unindexes entries that have left the log or the tombstones. */
  dropped(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const takeBack = takeBackIn(entry);
      if (takeBack === undefined) continue;
      this.#matcher?.delete(takeBack);
      if (this.#port.log.get(entry.author, entry.number) !== undefined) continue;
      if (this.#holders.get(entry.author)?.delete(entry.number) === true) this.#hasUnsavedHolders = true;
      if (entry !== takeBack) this.#port.save(filesKey(entry), undefined);
    }
  }

  /** Indexes take-backs that have become tombstones. @param areNew true if they came from a member */
  retained(tombstones: readonly Entry[], areNew: boolean): void {
    for (const takeBack of tombstones.flatMap((one) => takeBackIn(one) ?? [])) {
      this.#takeBacks.add(takeBack);
      if (areNew) this.#due.push(takeBack);
    }
  }

  /**
   * Applies the take-backs again after a change of the members, since each may cover other entries than before.
   * @returns the erased entries whose take-back is no longer by the same person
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
    // Storing the erased entries has listed their take-backs again.
    this.#due.length = 0;
    return true;
  }

  /** Saves the {@link HOLDERS} index if it has changed. Call it after {@link flush}. */
  saveIndex(): void {
    if (!this.#hasUnsavedHolders) return;
    this.#hasUnsavedHolders = false;
    const lines = [...this.#holders].flatMap(([author, numbers]) => (numbers.size > 0 ? [[author, [...numbers]]] : []));
    this.#port.save(HOLDERS, lines.length === 0 ? undefined : Object.fromEntries(lines));
  }

  /** Erases the stored entries that these take-backs cover, and stores the covered blank ones in erased form. */
  #apply(takeBacks: readonly Entry[]): void {
    if (takeBacks.length === 0) return;
    const { log, members } = this.#port;
    const matcher = new TakeBackTargetMatcher(takeBacks);
    for (const device of this.#devicesBeside(takeBacks))
      for (const entry of log.messagesBy(device)) {
        const takeBack = entry.takeBack === undefined ? matcher.covering(entry, members.members) : undefined;
        if (takeBack !== undefined) this.#erase(entry, takeBack);
      }
    for (const [key, entry] of this.#blanks) {
      const takeBack = entry && matcher.covering(entry, members.members);
      if (takeBack !== undefined && this.#release(key)) this.#port.take(erased(entry!, takeBack));
    }
  }

  /** Erases the remains of a pruned message, which may still be in its block, the database's files or at keepers. */
  #erasePruned(takeBack: Entry): void {
    const { log, members } = this.#port;
    const [author, digits] = takeBack.changes!.id.split('/');
    const number = Number(digits);
    if (!isPeerId(author) || !Number.isInteger(number) || number < 1 || number > log.floor(author)) return;
    if (log.get(author, number) !== undefined) return;
    if (!isSamePerson(members.members, { author, number }, takeBack)) return;
    // The message's edits may be by other devices of the same person.
    for (const device of this.#devicesBeside([takeBack])) if (log.floor(device) > 0) this.#port.trim(device);
    this.files.takenBack(idOf(author, number));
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

  /** Forgets a blank entry. @returns whether it was held */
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
    return (this.#matcher ??= new TakeBackTargetMatcher(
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
