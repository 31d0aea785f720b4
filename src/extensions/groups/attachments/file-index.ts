/**
 * An index between a group's messages and the files that they name. It covers all stored messages, whatever the app
 * shows. It is built at the first query, since that takes longer than all else in opening a group. Sans-I/O.
 */
import { attachmentsIn, type Attachment } from '../files/attachment.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import { isFinal } from '../messages/change-index.ts';
import { idOf } from '../history/history.ts';
import type { Entry } from '../messages/message-log.ts';
import type { KnownPerson } from '../core/group-update-types.ts';

/** One attachment in a message, or in an edit of it. */
export interface FileUse {
  readonly attachment: Attachment;
  /** The id of the message that has the attachment. */
  readonly message: string;
  readonly entry: Entry;
}

/** The most copies of one message that are indexed. A copy is signed again after a fork or a merge. */
const MAX_COPIES = 32;

export class FileIndex {
  /** The person who owns each device. */
  #people: ReadonlyMap<string, PeerId> = new Map();
  #unread: readonly Entry[] = [];
  /** The ids of entries that were dropped before they were indexed. */
  readonly #gone = new Set<string>();
  /** For each entry that has files or is a change: the id of its message, by the entry's id. */
  readonly #indexed = new Map<string, string>();
  readonly #byFile = new Lists<FileUse>();
  readonly #byMessage = new Lists<FileUse>();
  /** Edits and take-backs, by the id of their message. */
  readonly #changes = new Lists<Entry>();
  /** The ids of messages with files that are copies of each other, by their origin. */
  readonly #copies = new Lists<string>();

  readonly #erasedFilesOf: (id: string) => unknown;
  readonly #isVoid: (entry: Entry) => boolean;

  /**
   * Creates an empty index.
   * @param erasedFilesOf looks up the attachments, without file names, that were saved when an entry's content was
   *   erased
   * @param isVoid whether a reader wrote the entry. Its files then matter only for deletion after a take-back
   */
  constructor(
    erasedFilesOf: (id: string) => unknown = () => undefined,
    isVoid: (entry: Entry) => boolean = () => false,
  ) {
    this.#erasedFilesOf = erasedFilesOf;
    this.#isVoid = isVoid;
  }

  /** Whether any message has a file. */
  get hasFiles(): boolean {
    this.#read();
    return this.#byFile.size > 0;
  }

  /** The content addresses that any stored entry names. */
  get files(): readonly string[] {
    this.#read();
    return [...this.#byFile.keys()];
  }

  setPeople(people: readonly Pick<KnownPerson, 'id' | 'devices'>[]): void {
    this.#people = new Map(people.flatMap(({ id, devices }) => devices.map((device) => [device, id])));
  }

  personOf(device: PeerId): PeerId {
    return this.#people.get(device) ?? device;
  }

  /** Resets the index to these stored entries, which are decoded at the first query. */
  restore(entries: readonly Entry[]): void {
    for (const all of [this.#gone, this.#indexed, this.#byFile, this.#byMessage, this.#changes, this.#copies])
      all.clear();
    this.#unread = entries;
  }

  /** @returns whether any of the entries has a file or changes a message */
  add(entries: readonly Entry[]): boolean {
    return entries.filter((entry) => this.#add(entry)).length > 0;
  }

  /** @returns whether any of the entries was in the index */
  drop(entries: readonly Entry[]): boolean {
    return entries.filter((entry) => this.#drop(entry)).length > 0;
  }

  /** The uses of a file in messages that are neither void nor taken back, also in their earlier versions. */
  usesOf(file: string): readonly FileUse[] {
    this.#read();
    return this.#byFile
      .at(file)
      .filter(
        ({ entry, message }) => this.#counts(entry, message) && !this.#isVoid(entry) && !this.#isTakenBack(message),
      );
  }

  /** The message that an entry with files is, or edits. `undefined` until the index has that entry. */
  messageOf(entry: string): string | undefined {
    this.#read();
    return this.#indexed.get(entry);
  }

  /** The files in the current version of each message by the person who has that device, oldest first. */
  sentBy(device: PeerId): readonly FileUse[] {
    this.#read();
    const person = this.personOf(device);
    return [...this.#byMessage]
      .filter(([message]) => this.#authorOf(message) === person && !this.#isTakenBack(message))
      .flatMap(([message, uses]) => {
        const edits = this.#changesOf(message).filter((entry) => !this.#isVoid(entry));
        const edit = edits.sort(inOrder).at(-1);
        return uses.filter(({ entry }) => (edit === undefined ? changeIn(entry) === undefined : entry === edit));
      })
      .filter(({ entry }) => !this.#isVoid(entry))
      .sort((a, b) => inOrder(a.entry, b.entry));
  }

  /** The uses of a file in messages that were taken back. None while another message names it. */
  lostUsesOf(file: string): readonly FileUse[] {
    if (this.usesOf(file).length > 0) return [];
    return this.#byFile.at(file).filter(({ entry, message }) => this.#counts(entry, message));
  }

  /** The files of all versions of each message that was taken back, by the message's id. */
  get takenBack(): ReadonlyMap<string, readonly string[]> {
    this.#read();
    const messages = [...this.#byMessage.keys()].filter((id) => this.#isTakenBack(id));
    const filesOf = (id: string): readonly string[] =>
      this.#byMessage.at(id).flatMap(({ attachment, entry }) => (this.#counts(entry, id) ? attachment.file : []));
    return new Map(messages.map((id) => [id, [...new Set(filesOf(id))]]));
  }

  #read(): void {
    const entries = this.#unread;
    this.#unread = [];
    for (const entry of entries)
      try {
        if (!this.#gone.has(idOf(entry.author, entry.number))) this.#add(entry);
      } catch {
        // The entry has just left the disk, and its `dropped` update is on its way.
      }
    this.#gone.clear();
  }

  #add(entry: Entry): boolean {
    if (entry.isUnloaded === true) return false;
    const changes = changeIn(entry);
    const attachments = attachmentsIn(
      entry.takeBack ? this.#erasedFilesOf(idOf(entry.author, entry.number)) : entry.data,
    );
    if (changes === undefined && attachments.length === 0) return false;
    const id = idOf(entry.author, entry.number);
    // An entry is added a second time when it stops being void, which changes the uses of its files.
    if (this.#indexed.has(id)) return true;
    const message = changes?.id ?? id;
    this.#indexed.set(id, message);
    if (changes !== undefined) this.#changes.add(message, entry);
    else if (entry.origin !== undefined && this.#copies.at(entry.origin).length < MAX_COPIES)
      this.#copies.add(entry.origin, id);
    for (const attachment of attachments) {
      const use = { attachment, message, entry };
      this.#byFile.add(attachment.file, use);
      this.#byMessage.add(message, use);
    }
    return true;
  }

  #drop(entry: Entry): boolean {
    const id = idOf(entry.author, entry.number);
    if (this.#unread.length > 0) this.#gone.add(id);
    const message = this.#indexed.get(id);
    if (message === undefined) return false;
    this.#indexed.delete(id);
    const isIt = ({ author, number }: Entry): boolean => author === entry.author && number === entry.number;
    this.#changes.remove(message, isIt);
    this.#copies.remove(this.#originOf(message) ?? '', (copy) => copy === id);
    const files = new Set(this.#byMessage.at(message).map(({ attachment }) => attachment.file));
    for (const file of files) this.#byFile.remove(file, (use) => isIt(use.entry));
    this.#byMessage.remove(message, (use) => isIt(use.entry));
    return true;
  }

  #isTakenBack(message: string): boolean {
    const isErased = ({ entry }: FileUse): boolean => entry.takeBack !== undefined && this.#counts(entry, message);
    return this.#byMessage.at(message).some(isErased) || this.#changesOf(message).some(isFinal);
  }

  /** A change of one copy of a message counts for all. */
  #changesOf(message: string): Entry[] {
    if (this.#changes.size === 0) return [];
    const copies = this.#copies.at(this.#originOf(message) ?? '');
    const ids = new Set([message, ...copies.filter((copy) => this.#authorOf(copy) === this.#authorOf(message))]);
    return [...ids].flatMap((id) => this.#changes.at(id)).filter((entry) => this.#counts(entry, message));
  }

  #originOf(message: string): string | undefined {
    return this.#byMessage.at(message).find(({ entry }) => entry.changes === undefined)?.entry.origin;
  }

  /** Whether an entry is by the person who wrote the message. Nobody else can edit it or take it back. */
  #counts({ author }: Entry, message: string): boolean {
    return this.personOf(author) === this.#authorOf(message);
  }

  #authorOf(message: string): PeerId {
    return this.personOf(message.slice(0, message.indexOf('/')) as PeerId);
  }
}

/** A multimap that has no empty lists. */
class Lists<T> extends Map<string, T[]> {
  at(key: string): readonly T[] {
    return this.get(key) ?? [];
  }

  add(key: string, value: T): void {
    if (this.get(key)?.push(value) === undefined) this.set(key, [value]);
  }

  remove(key: string, isIt: (value: T) => boolean): void {
    const others = this.at(key).filter((value) => !isIt(value));
    if (others.length > 0) this.set(key, others);
    else this.delete(key);
  }
}

/** An entry's edit or take-back. An app entry is only encoded as an edit, and counts here as a message. */
function changeIn(entry: Entry): Entry['changes'] {
  return isOfApp(entry) ? undefined : entry.changes;
}

function inOrder(a: Entry, b: Entry): number {
  return a.order - b.order || a.at - b.at || (a.author < b.author ? -1 : Number(a.author > b.author));
}
