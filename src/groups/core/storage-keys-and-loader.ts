/** The layout of a group's saved values: their keys, and how a starting core restores its state from them. */
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import type { ClosedBlock } from '../messages/app-entry-log.ts';
import { BLOCK, indexOf, messageKey } from '../messages/on-disk-layout.ts';
import type { Blocks } from '../messages/on-disk-layout.ts';
import type { Entry, MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { isPlain, LazilyDecodedEntry } from '../messages/lazily-decoded-entry.ts';
import type { SavedRun } from '../messages/lazily-decoded-entry.ts';
import { SavedEntryReader } from '../messages/saved-entry-reader.ts';
import type { Keyring } from '../keys/group-crypto.ts';
import type { MessageCodec } from '../messages/wire-format-codecs.ts';

/** The key prefix of the values that the app and the handle save. */
export const APP_VALUES = 'app/';
/**
 * A key prefix within the app's saved values, followed by the id of a log entry whose content was erased. The value has
 * the hashes and encryption keys of the entry's attachments, until those files are deleted.
 */
export const ERASED_FILES = 'erased-files/';
/**
 * A key prefix, within the app's saved values, for the hashes and encryption keys of files that have lost their
 * message. That happens when a private group is merged into another group, and the message to which a file was attached
 * is not copied into that group.
 */
export const DISCARDED_FILES = 'discarded/';
/** Followed by `author/number` of an erased message that keepers may still hold. Only pages of 0.3 wrote such keys. */
export const UNREDACTED = 'keeper-erased/';
/** The key of the saved list of earlier stores at keepers that this device has yet to read, or has pinned. */
export const RETIRED_STORES = 'keeper-retired';
/**
 * Two database keys. `NEXT_NUMBER` holds the lowest sequence number that this device's next stored message may have,
 * and `LAST_EPHEMERAL` the sequence number of its last ephemeral message.
 */
export const NEXT_NUMBER = 'next';
export const LAST_EPHEMERAL = 'passing';
/** The database key of the secret with which this device opens sealed boxes from its mailboxes. */
export const MAILBOX_SECRET = 'letters';
/** The database key of the schedule for key rotation, which notes since when the group uses its current secrets. */
export const KEY_ROTATION = 'renewal';
/**
 * The database key of a flag that is set once the log has a message that release 8aa7245 cannot read. Anti-entropy then
 * has to leave such messages out of its summaries for nodes of that release.
 */
export const HAS_EXTENDED = 'later';

/** A key that exists for each author who has written an entry of an app. */
export const appBlocksKey = (author: PeerId): string => `app-blocks/${author}`;

/**
 * The database key that lists an author's closed blocks. A block is a saved batch of consecutive log entries. It is
 * closed if apps wrote all of them and none has an attachment, so that opening the group need not decode it.
 */
export const closedBlocksKey = (author: PeerId): string => `closed-blocks/${author}`;

/** The key that lists a block's chat messages and entries with files, by number, if the block has others, too. */
export const mixedBlockKey = (author: PeerId, index: number): string => `mixed-block/${author}/${index}`;

type Found = Entry | ClosedBlock<Entry>;

/**
 * One author's consecutive log entries that are saved under a single database key: either a full block of 256 entries,
 * or one entry on its own.
 */
interface StoredRun extends SavedRun {
  readonly first: number;
  readonly key: string;
  /** The mean size of the entries, so that none has to be decoded to be measured. */
  readonly size: number;
}

/**
 * All saved messages of one author. A run is a sequence of consecutive messages that are saved under one database key.
 * All of the author's entries share this one `author` string, which makes them fast to compare.
 */
interface AuthorRuns {
  readonly author: PeerId;
  readonly runs: StoredRun[];
}

/** A group's saved values, by key. `lengths` gives their sizes in bytes without decoding them. */
export interface SavedValues extends ReadonlyMap<string, unknown> {
  lengths?(): Iterable<readonly [key: string, length: number]>;
  /** Keeps a value in RAM. */
  pin?(key: string): void;
}

/**
 * Restores the membership log, the keyring and the message log from the saved values.
 * @returns the signed entries of the group's shared map
 */
export function restore(
  saved: SavedValues,
  codec: MessageCodec,
  members: MembershipLog,
  ring: Keyring,
  log: MessageLog,
  blocks: Blocks,
): readonly Uint8Array[] {
  const map: Uint8Array[] = [];
  const list = (key: string): readonly Uint8Array[] => (saved.get(key) as readonly Uint8Array[] | undefined) ?? [];
  members.merge(list('roll'));
  for (const secret of list('secrets')) ring.add(secret);
  ring.use(members.secrets);
  const { read } = new SavedEntryReader(saved, codec);
  const authors = new Map<string, AuthorRuns>();
  const lineOf = (by: string): AuthorRuns =>
    authors.get(by) ?? authors.set(by, { author: by as PeerId, runs: [] }).get(by)!;
  let [line, prefix]: [AuthorRuns | undefined, string] = [undefined, ''];
  for (const [key, length] of saved.lengths?.() ?? lengthsIn(saved)) {
    // The database keys of one author's messages are adjacent and share a prefix. So a key that has the prefix of the
    // last message's key is not split into its parts. Speed matters here, because this loop over the group's saved keys
    // takes half of an app's start-up time.
    if (line === undefined || !key.startsWith(prefix)) {
      const [kind, name = '', index] = key.split('/');
      if (kind === 'floor') log.restoreFloor(name as PeerId, saved.get(key) as number);
      if (kind === 'map') map.push(saved.get(key) as Uint8Array);
      if (kind === 'block') {
        const { author, runs } = lineOf(name);
        blocks.foundBlock(author, Number(index));
        runs.push({
          key,
          author,
          size: Math.ceil(length / BLOCK),
          read,
          first: Number(index) * BLOCK + 1,
          count: BLOCK,
        });
      }
      if (kind !== 'm') continue;
      line = lineOf(name);
      prefix = messageKey(line.author, '');
    }
    const first = Number(key.slice(prefix.length));
    blocks.found(line.author, first, length);
    line.runs.push({ key, author: line.author, size: length, read, first, count: 1 });
  }
  for (const { author, runs } of authors.values()) {
    runs.sort((a, b) => a.first - b.first);
    const upTo = members.members.get(author)?.upTo ?? 0;
    if (hasAppEntries(saved, runs.at(-1)!))
      log.restore(author, withAppEntries(saved, runs, upTo), saved.has(HAS_EXTENDED), isAppEntry);
    else log.restore(author, chatIn(saved, runs), saved.has(HAS_EXTENDED));
  }
  return map;
}

/** @param last an author's last run. It decides if release 9ff840f wrote the log, which noted no such authors */
function hasAppEntries(saved: SavedValues, last: StoredRun): boolean {
  if (saved.has(appBlocksKey(last.author))) return true;
  const entry = last.read(last, last.first + last.count - 1);
  return entry.previousApp !== undefined || isOfApp(entry);
}

/** Decodes an entry that is not plain, which so stays readable without the disk. */
function isAppEntry(entry: Entry): boolean {
  return entry.isUnloaded === true || isOfApp(entry);
}

/** The chat stays in RAM, because the app may read its history at any time, also after `close`. */
function chatIn(saved: SavedValues, runs: readonly StoredRun[]): readonly Entry[] {
  const all: Entry[] = [];
  for (const run of runs) {
    saved.pin?.(run.key);
    openInto(all, run, () => false);
  }
  return all;
}

/**
 * Lists one author's entries, with each closed block as one element. It decodes only those of incomplete blocks.
 * @param upTo the sequence number of the author's last entry that the membership rules accept
 */
function withAppEntries(saved: SavedValues, runs: readonly StoredRun[], upTo: number): readonly Found[] {
  const closed = new Set(saved.get(closedBlocksKey(runs[0]!.author)) as readonly number[] | undefined);
  const all: Found[] = [];
  for (const run of runs) {
    const { author, first, count, size } = run;
    const isClosed = closed.has(indexOf(first));
    const others = isClosed ? [] : (saved.get(mixedBlockKey(author, indexOf(first))) as readonly number[] | undefined);
    const isUnloaded = (number: number): boolean =>
      others ? !others.includes(number) : isPlain(run.read(run, number));
    if (count === BLOCK && isClosed && first + BLOCK - 1 <= upTo)
      all.push({ number: first, size: size * BLOCK, open: () => openInto<Entry[]>([], run, isUnloaded) });
    else openInto(all, run, isUnloaded);
  }
  return all;
}

function openInto<List extends Found[]>(list: List, run: StoredRun, isUnloaded: (number: number) => boolean): List {
  for (let number = run.first; number < run.first + run.count; number += 1)
    list.push(new LazilyDecodedEntry(run, number, run.size, isUnloaded(number)));
  return list;
}

function* lengthsIn(saved: ReadonlyMap<string, unknown>): Iterable<readonly [string, number]> {
  for (const [key, value] of saved) yield [key, encodePayload(value, Infinity).length];
}
