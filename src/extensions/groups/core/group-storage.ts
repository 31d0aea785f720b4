/** The layout of a group's saved values: their keys, and how a starting core restores its state from them. */
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { isOfApp, type ClosedBlock } from '../messages/app-entry-log.ts';
import { BLOCK, indexOf, messageKey, type Blocks } from '../messages/blocks.ts';
import type { Entry, MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { isPlain, LazilyDecodedEntry, type SavedRun } from '../messages/lazily-decoded-entry.ts';
import { SavedEntryReader } from '../messages/saved-entry-reader.ts';
import type { Keyring } from '../keys/keyring.ts';
import type { MessageCodec } from '../messages/wire-format-codecs.ts';

/** The key prefix of the values that the app and the handle save. */
export const APP_VALUES = 'app/';
/** A prefix in the app's values, for an erased entry's file hashes and keys until their deletion. */
export const ERASED_FILES = 'erased-files/';
/** A prefix within the app's values: the hashes and keys of files that a merge of groups has left without a message. */
export const DISCARDED_FILES = 'discarded/';
/** Followed by `author/number` of an erased message that keepers may still hold. Only pages of 0.3 wrote such keys. */
export const UNREDACTED = 'keeper-erased/';
/** The key of the saved list of earlier stores at keepers that this device has yet to read, or has pinned. */
export const RETIRED_STORES = 'keeper-retired';
/** The keys of the lowest number for this device's next stored message, and of its last ephemeral number. */
export const NEXT_NUMBER = 'next';
export const LAST_EPHEMERAL = 'passing';
/** The database key of the secret with which this device opens sealed boxes from its mailboxes. */
export const MAILBOX_SECRET = 'letters';
/** The database key of the schedule for key rotation, which notes since when the group uses its current secrets. */
export const KEY_ROTATION = 'renewal';
/** The key of a flag: a stored message may be one that this release cannot read. */
export const HAS_UNREADABLE = 'later';

/** A key in the app's values: the topic of the group that this one has copied. It is saved in the copy's commit. */
export const COPIED = 'copied';
/** The key of the epoch secrets with which this device left protocol v1. They name the group's v1 store at a keeper. */
export const V1_SECRETS = 'keeper-retired-v1';
/** The key of the {@link V1Leftovers}, until the group has merged them. */
export const V1_LEFTOVERS = 'v1-leftovers';

/** Signed data of the v1 topic that may have arrived after the group's copy to v2. */
export interface V1Leftovers {
  readonly statements: readonly Uint8Array[];
  readonly messages: readonly Uint8Array[];
}

/**
 * Whether an upgrade copies the value with this key. The state of keepers is valid for one version, but the lists of
 * earlier stores and former keepers may lead to the only copy of a document.
 */
export function isAdopted(key: string): boolean {
  return !/^keeper(?!-retired|-former)/.test(key);
}

/** A key that exists for each author who has written an entry of an app. */
export const appBlocksKey = (author: PeerId): string => `app-blocks/${author}`;

/** The indexes of an author's app-only blocks in which no entry names a file. A start does not decode them. */
export const closedBlocksKey = (author: PeerId): string => `closed-blocks/${author}`;

/** The key that lists a block's chat messages and entries with files, by number, if the block has others, too. */
export const mixedBlockKey = (author: PeerId, index: number): string => `mixed-block/${author}/${index}`;

type Found = Entry | ClosedBlock<Entry>;

/** Consecutive messages under one saved key: a block, or a single message. */
interface StoredRun extends SavedRun {
  readonly first: number;
  readonly key: string;
  /** The mean size of the entries, so that none has to be decoded to be measured. */
  readonly size: number;
}

/** The runs of one author. All its entries share this one `author` string, which makes them fast to compare. */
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

/** Restores the members, the keys and the message log from the saved values. @returns the map's signed entries */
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
    // The keys of one author are adjacent, so most need no parsing. This loop is half of an app's start-up time.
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
      log.restore(author, withAppEntries(saved, runs, upTo), saved.has(HAS_UNREADABLE), isAppEntry);
    else log.restore(author, chatIn(saved, runs), saved.has(HAS_UNREADABLE));
  }
  return map;
}

/** @param last an author's last run. It decides if release 0.2 wrote the log, which noted no such authors */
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

/** One author's entries up to `upTo`, with each closed block as one element. Only incomplete blocks are decoded. */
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
