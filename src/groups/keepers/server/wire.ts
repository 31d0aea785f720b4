/**
 * What members of a group and their keepers say to each other. A keeper is a friend's node that keeps sealed data for
 * groups that it is not in. Pure.
 *
 * A group's place at a keeper is a shelf. On it stands a chain for each replica: sealed differences, numbered from 1,
 * each of which names the one before by its hash.
 *
 *   - `/shelf/<id>`: the {@link KeeperStoreState}, then the chains that changed.
 *   - `/shelf/<id>/<chain>`: the sealed summary of that chain, once.
 *   - `/shelf/<id>/<chain>/<number>`: the items after that one, then the number of the last one that came.
 *   - `/letters/<peer>`: the {@link MailboxItem}s for that peer, which asks itself, then each new one.
 */

import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';

/** The agent that every node runs, unless its user says no. An app may have one that is called `keeper`. */
export const KEEPER = 'hearsay/keeper';
/** The same for groups that the node is in: what its own apps do not open. */
export const MEMBERS = 'hearsay/members';

/** Its pokes: a {@link Put}, the id of a shelf, a {@link Post}, and the numbers of letters that we took. */
export const PUT = 'put';
export const CLOSE = 'close';
export const POST = 'post';
export const TOOK = 'took';
/** Deletes the shelf of a file, by its id. Only for the person who put the file there. */
export const RELEASE = 'release';
/** A {@link Replacement}. Keepers of release 9ff840f refuse it as `forbidden`. */
export const REPLACE = 'replace';
/** Deletes a shelf. Only for our own groups. */
export const DROP = 'drop';

/** The only chain of a shelf that holds a file. */
export const FILE_CHAIN: string = '0'.repeat(16);

/** Part of a difference, in an item. Its seal and its place in the chain need less than 100 bytes more. */
export const PART_BYTES: number = 32 * 1024;
export const MAX_ITEM_BYTES: number = PART_BYTES + 128;
/** With the largest item it fits a payload of 64 KiB. That of a full group's messages has 26,000 bytes. */
export const MAX_SUMMARY_BYTES: number = 30 * 1024;
export const MAX_MAILBOX_ITEM_BYTES = 4_096;

/** What a keeper says about a chain. */
export type ChainState = readonly [
  /** Of the last item. 0 if there was none. */
  number: number,
  /** The hash of the last item, or "". */
  tip: string,
  /** A keyed hash of what the chain adds up to. Members who have the same need no more. "" while a member is adding. */
  mark: string,
  /** All items together. */
  bytes: number,
  /** There was no room for the oldest items. */
  isCut: boolean,
];

export interface KeeperStoreState {
  /** Nobody can put anything there any more. */
  readonly isClosed: boolean;
  /** By name. */
  readonly chains: Readonly<Record<string, ChainState>>;
  /** What the keeper's user is called, and where it can be dialled. Friends get both with the first state. */
  readonly name?: unknown;
  readonly addresses?: unknown;
}

export interface Put {
  readonly shelf: string;
  readonly chain: string;
  /** The hash of the item that the member saw last. If there is another one, the keeper refuses with `behind`. */
  readonly after: string;
  /** Empty if only the summary changes. */
  readonly item: Uint8Array;
  /** Sealed: what somebody has who has read everything. Empty with an empty mark, as long as more items follow. */
  readonly summary: Uint8Array;
  readonly mark: string;
  /** How many of the last items add up to everything by themselves. 0 if all are needed. */
  readonly whole: number;
  /** A shelf that the writer knows. A new one counts against the share of the same friend. */
  readonly beside?: string | undefined;
}

/** Other bytes for an item, also on a closed shelf. Only for the device that uploaded it, see uploader.ts. */
export interface Replacement {
  readonly shelf: string;
  readonly chain: string;
  readonly number: number;
  /** Opens the commitment in the nonce of the item that is there. */
  readonly salt: string;
  /** Of the same length. */
  readonly item: Uint8Array;
}

/** A few bytes for one device alone. Writers send them to keepers. */
export interface Post {
  readonly to: PeerId;
  readonly bytes: Uint8Array;
  /** A shelf that the writer knows, unless it is a friend of the keeper. */
  readonly shelf: string;
}

/** The same letter, as its receiver gets it. */
export interface MailboxItem {
  /** For {@link TOOK}. */
  readonly number: number;
  readonly by: PeerId;
  readonly bytes: Uint8Array;
}

/** What a node keeps for others. */
export interface KeeperUsage {
  readonly friends: number;
  readonly shelves: number;
  readonly bytes: number;
}

/** Keepers are no members, so they may say anything. */
export function isMailboxItem(data: unknown): data is MailboxItem {
  const { number, by, bytes } = (data ?? {}) as Partial<Record<keyof MailboxItem, unknown>>;
  return isCount(number) && isPeerId(by) && isBytes(bytes) && bytes.length <= MAX_MAILBOX_ITEM_BYTES;
}

const isText = (value: unknown, max: number): value is string => typeof value === 'string' && value.length <= max;
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

export function isKeeperStoreState(data: unknown): data is KeeperStoreState {
  const { isClosed, chains } = (data ?? {}) as Partial<Record<keyof KeeperStoreState, unknown>>;
  return (
    typeof isClosed === 'boolean' &&
    typeof chains === 'object' &&
    chains !== null &&
    Object.values(chains).every(isChain)
  );
}

function isChain(data: unknown): data is ChainState {
  if (!Array.isArray(data)) return false;
  const [number, tip, mark, bytes, isCut] = data as readonly unknown[];
  return isCount(number) && isText(tip, 32) && isText(mark, 32) && isCount(bytes) && typeof isCut === 'boolean';
}
