/** What a group has on disk, as its core reads it at the start. */
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload.ts';
import { isOfApp } from '../messages/app-log.ts';
import type { ClosedBlock } from '../messages/app-log.ts';
import { BLOCK, indexOf, messageKey, savedMessage } from '../messages/blocks.ts';
import type { Blocks } from '../messages/blocks.ts';
import type { Entry, MessageLog } from '../messages/log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { SavedEntry } from '../messages/saved-entry.ts';
import type { SavedRun } from '../messages/saved-entry.ts';
import type { Keyring } from '../keys/group-crypto.ts';
import type { MessageCodec } from '../messages/wire.ts';

/** The keys of the app's values begin like this. */
export const APP_VALUES = 'app/';
/** Among them, followed by the id of an erased entry: the hashes and keys of its files, until those are deleted. */
export const ERASED_FILES = 'erased-files/';
/** Among the app's values: the hashes and keys of files that a merge has left without a message. */
export const DISCARDED_FILES = 'discarded/';
/** Followed by an author and a number: a message that was erased before the keepers' code had loaded. */
export const UNREDACTED = 'keeper-erased/';
/** Where the core saves single numbers. */
export const NEXT_NUMBER = 'next';
export const LAST_EPHEMERAL = 'passing';
/** The secret of this device's key for letters. */
export const MAILBOX_SECRET = 'letters';
/** Where the core notes since when the group uses its secrets. */
export const KEY_ROTATION = 'renewal';
/** Where the core notes that some message has a form that the first version cannot read. */
export const HAS_EXTENDED = 'later';

/** Saved for each author who has app entries: the indexes of the blocks that hold nothing else. */
export const appBlocksKey = (author: PeerId): string => `app-blocks/${author}`;

/** The indexes of those among them in which no entry names a file. A start leaves them closed. */
export const closedBlocksKey = (author: PeerId): string => `closed-blocks/${author}`;

type Found = Entry | ClosedBlock<Entry>;

/** A block, or a message that lies alone. */
interface StoredRun extends SavedRun {
  readonly first: number;
  readonly count: number;
}

/** All entries of an author share one string as its id, which makes them fast to compare. */
interface AuthorRuns {
  readonly author: PeerId;
  readonly runs: StoredRun[];
}

/** What is on disk, by key. It may know how many bytes the values have without reading them. */
export interface SavedValues extends ReadonlyMap<string, unknown> {
  lengths?(): Iterable<readonly [key: string, length: number]>;
}

/** @returns the signed entries of the map */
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
  const read = (author: PeerId, number: number): Entry => {
    const [seenAt, signed] = savedMessage(saved, author, number);
    const entry = codec.entryOf(signed);
    if (entry !== undefined) return Object.assign(entry, { seenAt });
    return { author, number, at: 0, order: 0, seenAt, data: undefined, link: '', signed, isUnreadable: true };
  };
  const authors = new Map<string, AuthorRuns>();
  const lineOf = (by: string): AuthorRuns =>
    authors.get(by) ?? authors.set(by, { author: by as PeerId, runs: [] }).get(by)!;
  let [line, prefix]: [AuthorRuns | undefined, string] = [undefined, ''];
  for (const [key, length] of saved.lengths?.() ?? lengthsIn(saved)) {
    // The messages of one author are side by side. This is half of what an app waits for when it starts.
    if (line === undefined || !key.startsWith(prefix)) {
      const [kind, name = '', index] = key.split('/');
      if (kind === 'floor') log.restoreFloor(name as PeerId, saved.get(key) as number);
      if (kind === 'map') map.push(saved.get(key) as Uint8Array);
      if (kind === 'block') {
        const { author, runs } = lineOf(name);
        blocks.foundBlock(author, Number(index));
        runs.push({ author, size: Math.ceil(length / BLOCK), read, first: Number(index) * BLOCK + 1, count: BLOCK });
      }
      if (kind !== 'm') continue;
      line = lineOf(name);
      prefix = messageKey(line.author, '');
    }
    const first = Number(key.slice(prefix.length));
    blocks.found(line.author, first, length);
    line.runs.push({ author: line.author, size: length, read, first, count: 1 });
  }
  for (const { author, runs } of authors.values()) {
    const closed = new Set(saved.get(closedBlocksKey(author)) as readonly number[] | undefined);
    const all = foundIn(runs, closed, members.members.get(author)?.upTo ?? 0);
    log.restore(author, all, saved.has(HAS_EXTENDED), appTestOf(saved, author, all.at(-1)!));
  }
  return map;
}

/**
 * Lists an author's entries by number. It sorts places and not entries, since a full group has 40 and 10,000.
 * @param closed the indexes of the blocks that may stay closed @param upTo the author's last number that counts
 */
function foundIn(runs: StoredRun[], closed: ReadonlySet<number>, upTo: number): readonly Found[] {
  const all: Found[] = [];
  for (const run of runs.sort((a, b) => a.first - b.first)) {
    const { first, count, size } = run;
    if (count === BLOCK && closed.has(indexOf(first)) && first + BLOCK - 1 <= upTo)
      all.push({ number: first, size: size * BLOCK, open: () => openInto<Entry[]>([], run) });
    else openInto(all, run);
  }
  return all;
}

function openInto<List extends Found[]>(list: List, run: StoredRun): List {
  for (let i = 0; i < run.count; i += 1) list.push(new SavedEntry(run, run.first + i));
  return list;
}

/**
 * Tells an author's app entries from chat, and reads as few as it can. Release 9ff840f stores them without a note.
 * @param last the author's last entry
 * @returns `undefined` if the author has written none
 */
function appTestOf(saved: SavedValues, author: PeerId, last: Found): ((entry: Entry) => boolean) | undefined {
  const indexes = saved.get(appBlocksKey(author)) as readonly number[] | undefined;
  if (indexes === undefined && !('open' in last) && last.previousApp === undefined && !isOfApp(last)) return undefined;
  const pure = new Set(indexes);
  return (entry) => pure.has(indexOf(entry.number)) || isOfApp(entry);
}

function* lengthsIn(saved: ReadonlyMap<string, unknown>): Iterable<readonly [string, number]> {
  for (const [key, value] of saved) yield [key, encodePayload(value, Infinity).length];
}
