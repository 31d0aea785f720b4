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
 * (`files-orphaned-by-merge.ts`).
 */
import type { Attachment } from '../files/attachment.ts';
import type { Erasure } from '../files/group-files-lazy-import.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import type { FileIndex, FileUse } from './file-index.ts';
import { DISCARDED_FILES, ERASED_FILES } from '../core/storage-keys-and-loader.ts';

/**
 * The key prefix of the saved notes that record where a taken-back message's files have been deleted already: on this
 * device, and at which keepers. The message's id follows the prefix.
 */
const ERASED = 'erased/';
/**
 * Stands for this device in the list of locations where a message's files are deleted. The other locations are ids of
 * keepers.
 */
const HERE = 'here';
/**
 * For each message that was taken back, this device records where the attached files have already been deleted: on this
 * device, and at which keepers. This is the maximum length of that list. It has room for this device and all keepers
 * that a group can use.
 */
const MAX_LOCATIONS = 32;
/**
 * The database key of a list that identifies the attachments of messages that were taken back. It holds the first
 * characters of each attachment's encryption key, so that this device can recognise the attachment even when it no
 * longer stores the message.
 */
const SPENT = 'spent';
/**
 * When a message is taken back, this device saves the first characters of the encryption key of each of its
 * attachments, so that it can tell later that the attachment was taken back. `MAX_SPENT` is the most key prefixes to
 * save, and `SPENT_CHARACTERS` is the length of each (our choice).
 */
const MAX_SPENT = 256;
const SPENT_CHARACTERS = 8;
/** The database key of the list of keepers to which this device may have uploaded files. */
const KEEPERS = 'file-keepers';

export interface TakenBackPort {
  readonly our: PeerId;
  /** False if the node has no directory for files. */
  readonly hasFolder: boolean;
  /** The values that are saved for this group on this device, including Yjs documents, under keys with this prefix. */
  saved(prefix: string): Readonly<Record<string, unknown>>;
  /**
   * Saves values for this group on this device. `undefined` deletes a key.
   * @param isErasure true if deleted values must also be purged from the database's files
   */
  save(values: Readonly<Record<string, unknown>>, isErasure?: boolean): void;
}

export class FileGarbageCollector {
  readonly #index: FileIndex;
  readonly #port: TakenBackPort;
  /**
   * For each taken-back message, where its files have been deleted already: on this device, and at which keepers.
   * Loaded from the saved values at the first use.
   */
  #notes: Map<string, readonly string[]> | undefined;
  #spentKeys: readonly string[] | undefined;
  #keeperIds: readonly PeerId[] | undefined;
  #messages: FileIndex['takenBack'] | undefined;

  constructor(index: FileIndex, port: TakenBackPort) {
    this.#index = index;
    this.#port = port;
  }

  /**
   * Clears the cached list of messages that were taken back. Call it whenever the set of files that are attached to the
   * group's messages may have changed.
   */
  changed(): void {
    this.#messages = undefined;
  }

  /**
   * Whether the attachment was in a message that was taken back, and no other message or document refers to its file.
   * Once such a message is no longer stored, or its content is erased, the answer relies on a saved list of the last
   * {@link MAX_SPENT} attachments that were taken back. For older ones it is false.
   */
  had({ file, key }: Attachment): boolean {
    if (this.#takenBack.size > 0 && this.#lostUsesOf([file]).some(({ attachment }) => attachment.key === key))
      return true;
    return this.#spent.includes(key.slice(0, SPENT_CHARACTERS)) && !this.#isNamed(file);
  }

  /**
   * Whether the file is still referenced, either as the attachment of a message, or from the group's saved values,
   * which include its Yjs documents.
   */
  #isNamed(file: string): boolean {
    if (this.#index.usesOf(file).length > 0) return true;
    return filesIn(Object.values(this.#port.saved(''))).has(file.slice(0, HASH_DIGITS));
  }

  /**
   * The files that this device has yet to delete because nothing refers to them any more: their messages were taken
   * back, or they are left over from a merge of groups. Call the returned `done` once they are deleted.
   */
  erasures(): { readonly files: readonly Erasure[]; done(): void } {
    const messages = this.#lacking(HERE);
    const files = new Map<string, Erasure>();
    const add = ({ file, key }: Attachment, isOurUse: boolean): void => {
      const { keys = [], isOurs = false } = files.get(file) ?? {};
      files.set(file, { file, keys: [...keys, key], isOurs: isOurs || isOurUse });
    };
    for (const use of this.#lostUsesOf(messages.flatMap(([, named]) => named))) add(use.attachment, this.#isOurs(use));
    const discarded = this.#port.saved(DISCARDED_FILES) as Readonly<Record<string, Attachment>>;
    for (const one of Object.values(discarded)) if (!this.#isNamed(one.file)) add(one, true);
    const ids = messages.map(([id]) => id);
    const spent = [...files.values()].flatMap(({ keys }) => keys.map((key) => key.slice(0, SPENT_CHARACTERS)));
    const done = (): void => {
      if (spent.length > 0) this.#spentKeys = [...new Set([...this.#spent, ...spent])].slice(-MAX_SPENT);
      const more = spent.length > 0 ? { [SPENT]: this.#spent } : {};
      this.#note(ids, HERE, more);
      this.#delete(Object.keys(discarded), more);
    };
    return { files: [...files.values()], done };
  }

  /**
   * The files that the user attached to messages which were since taken back, and that have yet to be deleted at this
   * keeper. Call the result's `done` once they are deleted.
   */
  nextAt(keeper: PeerId): { readonly attachments: readonly Attachment[]; done(): void } | undefined {
    const messages = this.#lacking(keeper);
    if (messages.length === 0) return undefined;
    const ours = this.#lostUsesOf(messages.flatMap(([, named]) => named)).filter((use) => this.#isOurs(use));
    const ids = messages.map(([id]) => id);
    return { attachments: ours.map(({ attachment }) => attachment), done: () => this.#note(ids, keeper) };
  }

  /**
   * Adds the group's current keepers to a saved list of the keepers to which this user's files may have been uploaded.
   * When the user takes back a message, its files have to be deleted at those keepers, too.
   */
  keptAt(keepers: readonly PeerId[]): void {
    if (!this.#port.hasFolder || keepers.every((keeper) => this.#keepers.includes(keeper))) return;
    this.#keeperIds = [...new Set([...this.#keepers, ...keepers])].slice(1 - MAX_LOCATIONS);
    this.#port.save({ [KEEPERS]: this.#keeperIds });
  }

  /**
   * When an entry is erased, the hashes and encryption keys of its files are saved so that the files can be deleted
   * later. This drops those records once the files are gone from this device, and from the keepers that it uploads to.
   */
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

  /**
   * Deletes the group's saved values with these keys, and also purges the old data from the database's files on disk.
   * Does nothing if `keys` is empty.
   * @param more other values to save atomically with the deletion
   */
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

  /**
   * Records that the files of these taken-back messages are now deleted at a location, which is this device or a
   * keeper. It also drops the records of messages that are no longer stored.
   */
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
    const inDocuments = filesIn(Object.values(this.#port.saved('')));
    return uses.filter(({ attachment }) => !inDocuments.has(attachment.file.slice(0, HASH_DIGITS)));
  }

  #isOurs({ entry }: FileUse): boolean {
    return this.#index.personOf(entry.author) === this.#index.personOf(this.#port.our);
  }
}

const HASH_DIGITS = 64;
const DASH = '-'.charCodeAt(0);

/**
 * The hashes of the files that saved Yjs documents may name. A file's content address has the form `<hash>-<size>`, and
 * Yjs stores it verbatim, so a scan of the bytes for that pattern finds them all without opening a document. A false
 * positive only retains a file.
 */
function filesIn(values: readonly unknown[]): ReadonlySet<string> {
  const hashes = new Set<string>();
  for (const bytes of values.filter(isBytes))
    for (let at = bytes.indexOf(DASH, HASH_DIGITS); at >= 0; at = bytes.indexOf(DASH, at + 1)) {
      const before = bytes.subarray(at - HASH_DIGITS, at);
      if (before.every(isHexDigit)) hashes.add(String.fromCharCode(...before));
    }
  return hashes;
}

function isHexDigit(code: number): boolean {
  return (code >= 0x30 && code <= 0x39) || (code >= 0x61 && code <= 0x66);
}
