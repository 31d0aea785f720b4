/** Reads the user's own files from disk into a backup, and writes them back. It works whether or not a group runs. */
import { openFileStore } from '#file-store';
import { HearsayError } from '../../../base/errors.ts';
import { sizeOf } from '../files/attachment.ts';
import { US } from '../files/storage/file-eviction.ts';
import type { FileStore } from '../files/storage/file-store.ts';
import { folderNameOf } from '../files/lazy-group-files.ts';
import { chunksIn, HashList } from '../files/file-chunker.ts';
import type { PeerId } from '../../../base/ids.ts';
import { SavedValuesView } from '../../../runtime/common/saved-values-view.ts';
import { Blocks } from '../messages/blocks.ts';
import type { GroupCredentials } from '../keys/group-credentials.ts';
import { FileIndex } from './file-index.ts';
import { MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { protocolOf } from '../protocol-versions.ts';
import { APP_VALUES, ERASED_FILES, restore } from '../core/group-storage.ts';
import { Keyring } from '../keys/keyring.ts';
import { FileGarbageCollector } from './file-garbage-collector.ts';

/** The most bytes of files in a backup, which is encrypted in one piece in RAM, also on a phone (our choice). */
const MAX_BACKUP_BYTES: number = 64 * 2 ** 20;

/** The key prefix under which `hearsay/yjs` saves updates. */
const DOCUMENT_UPDATES = `${APP_VALUES}chain/`;
/** A content address of 66 to 75 characters, after the byte with that length. */
const ENCODED_ADDRESS = /([B-K])([0-9a-f]{64}-[1-9]\d{0,9})/g;

/** A file of yours that a backup does not hold. @beta */
export interface LeftOutFile {
  /** The name of the file's group. */
  readonly group: string;
  /** The file's content address: the hash of its list of chunk hashes, with its size. */
  readonly file: string;
  /** The file's size in bytes. */
  readonly size: number;
  /**
   * The file's name, taken from the user's message to which it is attached. Absent if there is no such message, as when
   * the file is only used in a shared document, or was attached but never sent.
   */
  readonly name?: string;
  /**
   * The reason why the file is not in the backup. `no-room`: it did not fit within the backup's limit of 64 MiB for all
   * files. `not-here`: this device has no complete, intact copy of it.
   */
  readonly reason: 'no-room' | 'not-here';
}

/** The content of each file in a backup, with the name of its group. */
export type BackedUpFiles = readonly (readonly [group: string, content: Uint8Array])[];

export interface OwnFiles {
  readonly files: BackedUpFiles;
  readonly leftOut: readonly LeftOutFile[];
  /** Those of `leftOut` that would fit if this device had them. */
  readonly wanted: readonly LeftOutFile[];
}

/** A group as it is saved. */
export interface GroupOnDisk {
  readonly name: string;
  readonly credentials: GroupCredentials;
  /** The group's saved values by key, in CBOR. */
  readonly values: Readonly<Record<string, Uint8Array>>;
  /** An empty membership log, into which the backup code loads the group's saved membership statements. */
  readonly members: MembershipLog;
}

interface Candidate {
  readonly about: Omit<LeftOutFile, 'reason'>;
  readonly store: FileStore;
  readonly atMs: number;
  /** True if no other person is in the file's group, so no friend has a copy. */
  readonly isPrivate: boolean;
}

/**
 * Reads the files that the user sent or attached. If not all fit, private groups come first, and then the newest.
 * @throws HearsayError `HEARSAY_STORE_FAILED`
 */
export async function readOwnFiles(
  dir: string,
  our: PeerId,
  groups: readonly GroupOnDisk[],
  maxBytes: number = MAX_BACKUP_BYTES,
): Promise<OwnFiles> {
  const stores: FileStore[] = [];
  const [files, leftOut]: [BackedUpFiles[number][], LeftOutFile[]] = [[], []];
  try {
    for (const { name } of groups)
      stores.push(await openFileStore(dir, folderNameOf(name), true).catch(failed('read')));
    const all = groups.flatMap((group, i) => candidatesIn(group, stores[i]!, our));
    const wanted: LeftOutFile[] = [];
    let room = maxBytes;
    let wantedBytes = 0;
    for (const { about, store } of all.sort((a, b) => Number(b.isPrivate) - Number(a.isPrivate) || b.atMs - a.atMs)) {
      // The hash decides, since the app has a download before the folder marks it as whole.
      const content = about.size <= room ? await intact(store, about.file) : undefined;
      const isHere = store.files.get(about.file)?.isWhole === true;
      if (content === undefined)
        leftOut.push({ ...about, reason: isHere && about.size > room ? 'no-room' : 'not-here' });
      else files.push([about.group, content]);
      room -= content?.length ?? 0;
      if (content !== undefined || wantedBytes + about.size > room) continue;
      wanted.push({ ...about, reason: 'not-here' });
      wantedBytes += about.size;
    }
    return { files, leftOut, wanted };
  } finally {
    for (const store of stores) await store.close();
  }
}

export async function isStoredIn(dir: string, groups: readonly string[], file: string): Promise<boolean> {
  for (const name of groups) {
    const store = await openFileStore(dir, folderNameOf(name), true);
    const isStored = store.files.has(file);
    await store.close();
    if (isStored) return true;
  }
  return false;
}

/** Stores the files of a backup as if this device had attached them. @throws HearsayError `HEARSAY_STORE_FAILED` */
export async function writeOwnFiles(dir: string, files: BackedUpFiles): Promise<void> {
  for (const name of new Set(files.map(([group]) => group))) {
    const store = await openFileStore(dir, folderNameOf(name)).catch(failed('restored'));
    try {
      for (const [group, content] of files) if (group === name) await store.add(content).catch(failed('restored'));
    } finally {
      await store.close();
    }
  }
}

function candidatesIn({ name, credentials, values, members }: GroupOnDisk, store: FileStore, our: PeerId): Candidate[] {
  const protocol = protocolOf(credentials);
  const saved = new SavedValuesView(new Map(Object.entries(values)));
  const log = new MessageLog((author) => members.members.get(author)?.upTo ?? 0);
  restore(
    saved,
    protocol.messages,
    members,
    new Keyring(credentials.secret, protocol.version),
    log,
    new Blocks({ get: () => undefined, save: () => undefined }),
  );
  const devices = [...members.members.values()];
  const index = new FileIndex((id) => saved.get(APP_VALUES + ERASED_FILES + id));
  index.setPeople(devices.map(({ person, device }) => ({ id: person, devices: [device] })));
  index.restore(log.entries.concat(log.apps.entries));
  const isPrivate = devices.every(({ person, isIn }) => !isIn || person === index.personOf(our));
  const found = new Map<string, Candidate>();
  const note = (file: string, atMs: number, named?: { readonly name: string }): void =>
    void found.set(file, { about: { group: name, file, size: sizeOf(file), ...named }, store, atMs, isPrivate });
  // In a private group every file is the user's, also one that another device has put into a document.
  if (isPrivate) for (const file of filesInDocuments(values)) note(file, 0);
  for (const [file, { by, atMs }] of store.files) if (by === US || isPrivate) note(file, atMs);
  for (const { attachment, entry } of index.sentBy(our)) note(attachment.file, entry.at, { name: attachment.name });
  const appValues = (prefix: string): Readonly<Record<string, unknown>> => {
    const keys = [...saved.keys()].filter((key) => key.startsWith(APP_VALUES + prefix));
    return Object.fromEntries(keys.map((key) => [key.slice(APP_VALUES.length), saved.get(key)]));
  };
  // Taken-back files are still on disk if the take-back has just arrived, or the group has not run since.
  const { files } = new FileGarbageCollector(index, {
    our,
    hasFolder: true,
    saved: appValues,
    save: () => undefined,
  }).erasures();
  for (const { file, isOurs } of files) if (isOurs || isPrivate) found.delete(file);
  return [...found.values()];
}

/**
 * Finds content addresses in the saved updates of documents, since the program that makes a backup may not have Yjs.
 * A removed attachment is found, too, until the document's log is compacted.
 */
function filesInDocuments(values: GroupOnDisk['values']): readonly string[] {
  const decoder = new TextDecoder();
  return Object.entries(values)
    .filter(([key]) => key.startsWith(DOCUMENT_UPDATES))
    .flatMap(([, bytes]) => Array.from(decoder.decode(bytes).matchAll(ENCODED_ADDRESS), addressIn));
}

/** Yjs writes a string after its length, which tells where the digits of the size end. */
function addressIn([, length = '', text = '']: RegExpMatchArray): string {
  return text.slice(0, length.charCodeAt(0));
}

/** Reads a file, and verifies its hash. @returns `undefined` if the file is partial, was changed or has gone */
async function intact(store: FileStore, file: string): Promise<Uint8Array | undefined> {
  try {
    const content = new Uint8Array(await (await store.blob(file, '')).arrayBuffer());
    const list = new HashList();
    for await (const chunk of chunksIn(content)) await list.add(chunk);
    return (await list.end()).file === file ? content : undefined;
  } catch {
    return undefined;
  }
}

function failed(how: string): (cause: unknown) => never {
  return (cause) => {
    const message = `The files of a group cannot be ${how}: ${(cause as Error).message}`;
    throw new HearsayError('HEARSAY_STORE_FAILED', { field: 'backup', message, cause });
  };
}
