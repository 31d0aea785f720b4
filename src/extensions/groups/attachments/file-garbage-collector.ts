/**
 * Garbage collection for the files of messages that were taken back: a file is deleted if no other message and no Yjs
 * document refers to it. The files to delete are computed from the stored messages, so a deletion that a crash
 * interrupts is repeated. For each such message, a saved record says where its files have been deleted already: on this
 * device, and at which keepers. Without that record, each start of the node would delete a file again, even if the user
 * has attached it anew.
 *
 * Erasing a message's content also erases its references to files. So the hashes and encryption keys of those files are
 * saved separately, until the files are gone from this device and, if this user sent them, from the keepers. The same
 * collector deletes the files that are left unused when a private group is merged into another
 * (`discard-files.ts`), and those of entries that have left the log (`dropped-files.ts`).
 */
import type { Attachment } from '../files/attachment.ts';
import type { Erasure } from '../files/lazy-group-files.ts';
import type { PeerId } from '../../../base/ids.ts';
import { fileHashesIn, hashOfFile } from '../files/file-hashes-in.ts';
import type { FileIndex, FileUse } from './file-index.ts';
import { DISCARDED_FILES, ERASED_FILES } from '../core/group-storage.ts';
import type { DiscardedFile } from '../messages/erasure/dropped-files.ts';
import { idOf } from '../messages/message-log.ts';

/** The key prefix of the notes. The id of the message follows it. */
const ERASED = 'erased/';
/** Stands for this device in a note, whose other locations are ids of keepers. */
const HERE = 'here';
/** The most locations in one note: this device, and all keepers that a group can ask. */
const MAX_LOCATIONS = 32;
/** The saved list of taken-back attachments, each by a prefix of its `key`. The list outlasts their messages. */
const SPENT = 'spent';
/** The length of the {@link SPENT} list, and the characters of each prefix in it (our choice). */
const MAX_SPENT = 256;
const SPENT_CHARACTERS = 8;
/** The database key of the list of keepers to which this device may have uploaded files. */
const KEEPERS = 'file-keepers';
/** The key of the list of each {@link Unreleased}, and its length (our choice). Older copies expire at the keeper. */
const UNRELEASED = 'unreleased-files';
const MAX_UNRELEASED = 256;

/** A keeper's copy of a file whose message was pruned, and then taken back. */
type Unreleased = readonly [keeper: PeerId, attachment: Attachment];

export interface FileGarbageCollectorPort {
  readonly our: PeerId;
  /** False if the node has no directory for files. */
  readonly hasFolder: boolean;
  /** The values that are saved for this group on this device, including Yjs documents, under keys with this prefix. */
  saved(prefix: string): Readonly<Record<string, unknown>>;
  /** @param isErasure true if deleted values must also be purged from the database's files */
  save(values: Readonly<Record<string, unknown>>, isErasure?: boolean): void;
  /** Called when {@link FileGarbageCollector.nextAt} has more, without a change of the file index. */
  releaseDue?(): void;
}

export class FileGarbageCollector {
  readonly #index: FileIndex;
  readonly #port: FileGarbageCollectorPort;
  /** For each message, the locations where its files are deleted. It is read at the first use. */
  #notes: Map<string, readonly string[]> | undefined;
  #spentKeys: readonly string[] | undefined;
  #keeperIds: readonly PeerId[] | undefined;
  #unreleasedCopies: readonly Unreleased[] | undefined;
  #messages: FileIndex['takenBack'] | undefined;

  constructor(index: FileIndex, port: FileGarbageCollectorPort) {
    this.#index = index;
    this.#port = port;
  }

  /** Call it when the file index has changed. */
  changed(): void {
    this.#messages = undefined;
  }

  /**
   * Whether the attachment was in a message that was taken back, and nothing else names its file. Once that message is
   * erased or no longer stored, only the latest such attachments are recognised.
   */
  had({ file, key }: Attachment): boolean {
    if (this.#takenBack.size > 0 && this.#lostUsesOf([file]).some(({ attachment }) => attachment.key === key))
      return true;
    return this.#spent.includes(key.slice(0, SPENT_CHARACTERS)) && !this.#isNamed(file);
  }

  /** Whether a message or a document names the file. */
  #isNamed(file: string): boolean {
    if (this.#index.usesOf(file).length > 0) return true;
    return fileHashesIn(Object.values(this.#port.saved(''))).has(hashOfFile(file));
  }

  /** The files that are still to be deleted on this device. Call `done` once they are. */
  erasures(): { readonly files: readonly Erasure[]; done(): void } {
    const messages = this.#lacking(HERE);
    const files = new Map<string, Erasure>();
    const add = ({ file, key }: Attachment, isOurUse: boolean): void => {
      const { keys = [], isOurs = false } = files.get(file) ?? {};
      files.set(file, { file, keys: [...keys, key], isOurs: isOurs || isOurUse });
    };
    for (const use of this.#lostUsesOf(messages.flatMap(([, named]) => named))) add(use.attachment, this.#isOurs(use));
    const discarded = this.#discarded;
    const unnamed = [...discarded.values()].filter(({ file }) => !this.#isNamed(file));
    for (const one of unnamed) add(one, one.isOthers !== true);
    const ids = messages.map(([id]) => id);
    const spent = [...files.values()].flatMap(({ keys }) => keys.map((key) => key.slice(0, SPENT_CHARACTERS)));
    const done = (): void => {
      if (spent.length > 0) this.#spentKeys = [...new Set([...this.#spent, ...spent])].slice(-MAX_SPENT);
      const more = spent.length > 0 ? { [SPENT]: this.#spent } : {};
      this.#note(ids, HERE, more);
      this.#release(unnamed.filter(({ isAtKeepers }) => isAtKeepers));
      this.#delete(
        [...this.#discarded.keys()].filter((key) => discarded.has(key)),
        more,
      );
    };
    return { files: [...files.values()], done };
  }

  /**
   * The discarded files by their keys, without those whose entry is still in the index. The index learns of a dropped
   * entry only once that is on disk, and until then would take the entry for another use of the file.
   */
  get #discarded(): ReadonlyMap<string, DiscardedFile> {
    const saved = this.#port.saved(DISCARDED_FILES) as Readonly<Record<string, DiscardedFile>>;
    const isDue = ({ file, entry: id }: DiscardedFile): boolean =>
      this.#index.usesOf(file).every(({ entry }) => idOf(entry.author, entry.number) !== id);
    return new Map(Object.entries(saved).filter(([, one]) => isDue(one)));
  }

  /** The next files of this user to delete at a keeper. Call `done` once they are deleted. */
  nextAt(keeper: PeerId): { readonly attachments: readonly Attachment[]; done(): void } | undefined {
    const messages = this.#lacking(keeper);
    if (messages.length === 0) return this.#nextUnreleasedAt(keeper);
    const ours = this.#lostUsesOf(messages.flatMap(([, named]) => named)).filter((use) => this.#isOurs(use));
    const ids = messages.map(([id]) => id);
    return { attachments: ours.map(({ attachment }) => attachment), done: () => this.#note(ids, keeper) };
  }

  #release(files: readonly Attachment[]): void {
    const copies = files.flatMap((file) => this.#keepers.map((keeper) => [keeper, file] as const));
    if (copies.length === 0) return;
    this.#saveUnreleased([...this.#unreleased, ...copies].slice(-MAX_UNRELEASED));
    this.#port.releaseDue?.();
  }

  #nextUnreleasedAt(keeper: PeerId): ReturnType<FileGarbageCollector['nextAt']> {
    const due = this.#unreleased.filter(([at]) => at === keeper);
    if (due.length === 0) return undefined;
    const done = (): void => this.#saveUnreleased(this.#unreleased.filter((one) => !due.includes(one)));
    return { attachments: due.map(([, attachment]) => attachment), done };
  }

  get #unreleased(): readonly Unreleased[] {
    this.#unreleasedCopies ??= (this.#port.saved(UNRELEASED)[UNRELEASED] as readonly Unreleased[] | undefined) ?? [];
    return this.#unreleasedCopies;
  }

  #saveUnreleased(copies: readonly Unreleased[]): void {
    this.#unreleasedCopies = copies;
    this.#port.save({ [UNRELEASED]: copies.length > 0 ? copies : undefined }, true);
  }

  /** Records the group's current keepers, which may get this user's files. */
  keptAt(keepers: readonly PeerId[]): void {
    if (!this.#port.hasFolder || keepers.every((keeper) => this.#keepers.includes(keeper))) return;
    this.#keeperIds = [...new Set([...this.#keepers, ...keepers])].slice(1 - MAX_LOCATIONS);
    this.#port.save({ [KEEPERS]: this.#keeperIds });
  }

  /** Deletes the saved hashes and keys of erased entries whose files are gone wherever this device has put them. */
  forgetSettled(): void {
    const { our, hasFolder } = this.#port;
    const isSettled = (key: string): boolean => {
      const entry = key.slice(ERASED_FILES.length);
      const isOurs = this.#index.personOf(entry.split('/')[0] as PeerId) === this.#index.personOf(our);
      const done = this.#noted.get(this.#index.messageOf(entry) ?? '') ?? [];
      return [HERE, ...(isOurs ? this.#keepers : [])].every((location) => done.includes(location));
    };
    this.#delete(Object.keys(this.#port.saved(ERASED_FILES)).filter((key) => !hasFolder || isSettled(key)));
    if (!hasFolder) this.#delete(Object.keys(this.#port.saved(DISCARDED_FILES)));
  }

  /** Deletes saved values, and purges them from the database's files. @param more values to save in the same commit */
  #delete(keys: readonly string[], more: object = {}): void {
    if (keys.length > 0) this.#port.save({ ...more, ...Object.fromEntries(keys.map((key) => [key, undefined])) }, true);
  }

  get #keepers(): readonly PeerId[] {
    return (this.#keeperIds ??= (this.#port.saved(KEEPERS)[KEEPERS] as readonly PeerId[] | undefined) ?? []);
  }

  get #takenBack(): FileIndex['takenBack'] {
    return (this.#messages ??= this.#index.takenBack);
  }

  get #spent(): readonly string[] {
    return (this.#spentKeys ??= (this.#port.saved(SPENT)[SPENT] as readonly string[] | undefined) ?? []);
  }

  get #noted(): Map<string, readonly string[]> {
    return (this.#notes ??= new Map(
      Object.entries(this.#port.saved(ERASED)).map(([key, locations]) => [
        key.slice(ERASED.length),
        locations as string[],
      ]),
    ));
  }

  /** The taken-back messages whose files have yet to be deleted at a location, which is this device or a keeper. */
  #lacking(location: string): readonly (readonly [id: string, files: readonly string[]])[] {
    return [...this.#takenBack].filter(([id]) => this.#noted.get(id)?.includes(location) !== true);
  }

  /** Records that these messages' files are deleted at a location. Drops the notes of messages no longer stored. */
  #note(ids: readonly string[], location: string, more: object = {}): void {
    if (ids.length === 0) return;
    const noted = this.#noted;
    const gone = [...noted.keys()].filter((id) => !this.#takenBack.has(id));
    for (const id of ids) {
      const locations = [...new Set(noted.get(id)).add(location)];
      noted.set(
        id,
        locations.length > MAX_LOCATIONS
          ? [...new Set([...locations.filter((one) => one === HERE), location])]
          : locations,
      );
    }
    for (const id of gone) noted.delete(id);
    this.#port.save({ ...more, ...Object.fromEntries([...ids, ...gone].map((id) => [ERASED + id, noted.get(id)])) });
    this.forgetSettled();
  }

  #lostUsesOf(files: readonly string[]): readonly FileUse[] {
    const uses = [...new Set(files)].flatMap((file) => this.#index.lostUsesOf(file));
    if (uses.length === 0) return uses;
    const inDocuments = fileHashesIn(Object.values(this.#port.saved('')));
    return uses.filter(({ attachment }) => !inDocuments.has(hashOfFile(attachment.file)));
  }

  #isOurs({ entry }: FileUse): boolean {
    return this.#index.personOf(entry.author) === this.#index.personOf(this.#port.our);
  }
}
