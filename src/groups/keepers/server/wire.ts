/**
 * The wire protocol between a group's members and its keepers (docs/protocol/keepers.md). A keeper is a friend's node
 * that stores encrypted data for groups that it is not in. Sans-I/O.
 *
 * A group has one encrypted store at a keeper, called `shelf` on the wire. It holds a chain for each replica: a
 * hash-linked log of encrypted deltas, numbered from 1. The paths to watch are:
 *
 *   - `/shelf/<id>`: the {@link KeeperStoreState}, then the chains that changed.
 *   - `/shelf/<id>/<chain>`: the encrypted summary of that chain, once.
 *   - `/shelf/<id>/<chain>/<number>`: the items after that one, then the number of the last one sent.
 *   - `/letters/<peer>`: each waiting {@link MailboxItem}, then each new one. Only that peer may watch it.
 */

import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';

/**
 * The name of the keeper agent, which every node runs by default. The prefix avoids a clash with an app's own agent
 * called `keeper`.
 */
export const KEEPER = 'hearsay/keeper';
/**
 * The name of the built-in agent by which a node acts as a keeper for the other members of its own groups. It stores
 * replicated app data, such as Yjs documents that the app on this node has not opened.
 */
export const MEMBERS = 'hearsay/members';

/**
 * The marks of pokes to a keeper. `put` uploads to a chain ({@link Put}), `close` makes the store with the given id
 * read-only, `post` leaves a sealed box in a mailbox ({@link Post}), and `took` deletes the mailbox items with the
 * given numbers, which their recipient has read.
 */
export const PUT = 'put';
export const CLOSE = 'close';
export const POST = 'post';
export const TOOK = 'took';
/**
 * The poke that asks a keeper to delete a shared file. A keeper holds each file in a store of its own, and the poke
 * carries that store's id. Only the person who uploaded the file may send it.
 */
export const RELEASE = 'release';
/**
 * The poke by which an uploader overwrites one of its items, to erase taken-back content ({@link Replacement}). Keepers
 * of release 9ff840f refuse it as `forbidden`.
 */
export const REPLACE = 'replace';
/** The poke that deletes a store. Only the node itself may send it. */
export const DROP = 'drop';

/** The id of the only chain in a store that holds a file. */
export const FILE_CHAIN: string = '0'.repeat(16);

/** The most bytes of a delta in one item. Encryption and the hash link add less than 100 bytes. */
export const PART_BYTES: number = 32 * 1024;
export const MAX_ITEM_BYTES: number = PART_BYTES + 128;
/**
 * The size limit, in bytes, for the encrypted summary of the data in a keeper's chain. One upload carries both a
 * summary and an item, and at their largest the two still fit into a poke's payload of 64 KiB. The summary of a message
 * log is a version vector, which needs 26,000 bytes in a group of the maximum size.
 */
export const MAX_SUMMARY_BYTES: number = 30 * 1024;
export const MAX_MAILBOX_ITEM_BYTES = 4_096;
/**
 * How long a keeper retains an unused store, in ms (our choice). The store then survives if all members are away for a
 * month.
 */
export const UNUSED_STORE_MS: number = 30 * 24 * 60 * 60 * 1000;

/** The state that a keeper reports for a chain. */
export type ChainState = readonly [
  /** The sequence number of the last item in the keeper's chain, or 0 if the chain has never had an item. */
  number: number,
  /** The hash of the last item in this chain at the keeper, or the empty string if there is no such item. */
  tip: string,
  /**
   * A keyed hash of the chain's anti-entropy summary, which describes the replica's data that the chain holds. A member
   * whose own replica has a summary with the same hash need not read the chain. The field is "" while a delta is being
   * uploaded in parts.
   */
  mark: string,
  /**
   * The size in bytes of the chain's stored items, from its latest snapshot on. A snapshot is an upload of the
   * replica's whole state, which makes the earlier items obsolete.
   */
  bytes: number,
  /**
   * True if the keeper has evicted some of the chain's items that no later upload of the replica's whole state has made
   * obsolete. The remaining items are then not a complete copy of the replica.
   */
  isCut: boolean,
];

export interface KeeperStoreState {
  /** True if a member has made the keeper's store read-only, as after a key rotation. */
  readonly isClosed: boolean;
  /** The state of each chain, by its id. */
  readonly chains: Readonly<Record<string, ChainState>>;
  /**
   * The display name of the keeper's user, and the keeper's addresses. Only friends of the keeper get them, in the
   * first update of a subscription to a store.
   */
  readonly name?: unknown;
  readonly addresses?: unknown;
}

export interface Put {
  readonly shelf: string;
  readonly chain: string;
  /**
   * The hash of the last item that the writer has read. If the chain's last item has another hash, the keeper refuses
   * with `behind`.
   */
  readonly after: string;
  /**
   * The encrypted data to append to the chain at the keeper. If it is empty, nothing is appended, and the request only
   * replaces the chain's anti-entropy summary: the description of the chain's content that the keeper stores with it.
   */
  readonly item: Uint8Array;
  /**
   * The encrypted summary of the whole chain. A large delta is uploaded as several items, and in all uploads but the
   * last, this field and the summary's keyed hash, `mark`, are empty.
   */
  readonly summary: Uint8Array;
  readonly mark: string;
  /**
   * A snapshot of a whole replica is uploaded as one or more items. If this item is the last of a snapshot, this is the
   * number of the snapshot's items. Otherwise it is 0.
   */
  readonly whole: number;
  /**
   * The id of a store that already exists at this keeper. Each store counts against the storage quota of one friend of
   * the keeper, its owner. If this upload creates a new store, the new store gets the same owner as the store named
   * here.
   */
  readonly beside?: string | undefined;
}

/**
 * A request to overwrite a stored item of a chain, which is allowed even if the store is read-only. The keeper accepts
 * it only from the device that uploaded the item.
 */
export interface Replacement {
  readonly shelf: string;
  readonly chain: string;
  readonly number: number;
  /**
   * A value that only the item's uploader knew until now. The stored item's nonce is a hash of this value and the
   * uploader's id, so the keeper can check that the sender is the uploader.
   */
  readonly salt: string;
  /** The new item, which must be as long as the stored one. */
  readonly item: Uint8Array;
}

/** A sealed box that a sender posts to one device's mailbox at a keeper. */
export interface Post {
  readonly to: PeerId;
  readonly bytes: Uint8Array;
  /**
   * The id of a group's store at this keeper. Only members of the group know that id, so by naming an existing store, a
   * sender may post to a mailbox without being a friend of the keeper.
   */
  readonly shelf: string;
}

/** A posted sealed box, as its recipient gets it. */
export interface MailboxItem {
  /**
   * The item's id at the keeper. The recipient sends it back once it has saved the item, and the keeper then deletes
   * the item.
   */
  readonly number: number;
  readonly by: PeerId;
  readonly bytes: Uint8Array;
}

/** The amount of data that a node stores for others. */
export interface KeeperUsage {
  readonly friends: number;
  readonly shelves: number;
  readonly bytes: number;
}

/** Validates a mailbox item from a keeper, which is no member, and is not trusted. */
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
