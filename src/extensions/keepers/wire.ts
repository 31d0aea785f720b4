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

import { isPeerId, type PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';

/** Every node runs it by default. The prefix avoids a clash with an app's agent called `keeper`. */
export const KEEPER = 'hearsay/keeper';
/** The agent that stores, for the members of this node's groups, the shared data that its app has not opened. */
export const MEMBERS = 'hearsay/members';

/** The marks of pokes, with a {@link Put}, a store's id, a {@link Post}, and the numbers of read mailbox items. */
export const PUT = 'put';
export const CLOSE = 'close';
export const POST = 'post';
export const TOOK = 'took';
/** Closes a store, by its id, and keeps it until {@link SUPERSEDE}. Only a keeper for anybody takes these two. */
export const HOLD = 'hold';
/** A {@link Supersession}. */
export const SUPERSEDE = 'supersede';
/** Deletes a file's store, by its id. Only the uploader's person may send it. */
export const RELEASE = 'release';
/** A {@link Replacement}. */
export const REPLACE = 'replace';
/** The poke that deletes a store. Only the node itself may send it. */
export const DROP = 'drop';

/** The id of the only chain in a store that holds a file. */
export const FILE_CHAIN: string = '0'.repeat(16);

/** The most bytes of a delta in one item. Encryption and the hash link add less than 100 bytes. */
export const PART_BYTES: number = 32 * 1024;
export const MAX_ITEM_BYTES: number = PART_BYTES + 128;
/** With the largest item, it still fits a payload of 64 KiB. A full group's version vector has 26,000 bytes. */
export const MAX_SUMMARY_BYTES: number = 30 * 1024;
export const MAX_MAILBOX_ITEM_BYTES = 4_096;
/** A keeper for anybody charges this for each head, chain and box, so that empty ones fill a quota, too. */
export const OVERHEAD_BYTES = 512;
/** The same for an item: its key of 74 bytes, and about as much for the database's own bookkeeping. */
export const ITEM_BYTES = 128;
/** How long a keeper retains an unused store, in ms (our choice: all members may be away for a month). */
export const UNUSED_STORE_MS: number = 30 * 24 * 60 * 60 * 1000;

/** The state that a keeper reports for a chain. */
export type ChainState = readonly [
  /** The sequence number of the last item in the keeper's chain, or 0 if the chain has never had an item. */
  number: number,
  /** The hash of the last item in this chain at the keeper, or the empty string if there is no such item. */
  tip: string,
  /** A keyed hash of the chain's summary. A member with the same hash need not read. "" during an upload in parts. */
  mark: string,
  /** The bytes of the items from the latest snapshot on. */
  bytes: number,
  /** True if the keeper has evicted items that no snapshot replaces, so that the chain is incomplete. */
  isCut: boolean,
];

/** A keeper for anybody adds these to each state of a store. */
export interface StoreReport {
  /** Set for a closed store that no whole successor has superseded. */
  readonly isHeld?: true | undefined;
  /** The size of the limit of which the store's last upload has used 80 % or more, in bytes. */
  readonly nearLimit?: number | undefined;
  /** Set from the refusal of an upload for lack of room until that chain takes an item again. */
  readonly isFull?: true | undefined;
}

export interface KeeperStoreState extends StoreReport {
  /** True if a member has made the keeper's store read-only, as after a key rotation. */
  readonly isClosed: boolean;
  /** The state of each chain, by its id. */
  readonly chains: Readonly<Record<string, ChainState>>;
  /** The keeper's user name and addresses. Only friends get them, with the first state. */
  readonly name?: unknown;
  readonly addresses?: unknown;
}

export interface Put {
  readonly shelf: string;
  readonly chain: string;
  /** The hash of the item that the member saw last. If there is another one, the keeper refuses with `behind`. */
  readonly after: string;
  /** The ciphertext to append. Empty if only the summary changes. */
  readonly item: Uint8Array;
  /** The encrypted summary of the whole chain. It and `mark` are empty while more parts follow. */
  readonly summary: Uint8Array;
  readonly mark: string;
  /** If this item ends a snapshot, the number of its items. Otherwise 0. */
  readonly whole: number;
  /** The id of an existing store. A new store counts against the quota of the same friend. */
  readonly beside?: string | undefined;
}

/** Says that a held store has a successor, and that all members can find it. */
export interface Supersession {
  readonly shelf: string;
  /** False if the successor only continues the store, which then has the keeper's only copy of some data. */
  readonly isWhole: boolean;
}

/** Overwrites an item, even in a closed store. Only its uploader may send it. */
export interface Replacement {
  readonly shelf: string;
  readonly chain: string;
  readonly number: number;
  /** Opens the commitment in the stored item's nonce, which proves that the sender uploaded it. */
  readonly salt: string;
  /** The new item, which must be as long as the stored one. */
  readonly item: Uint8Array;
}

/** A sealed box that a sender posts to one device's mailbox at a keeper. */
export interface Post {
  readonly to: PeerId;
  readonly bytes: Uint8Array;
  /** The id of an existing store, which only members know. It lets a non-friend post. */
  readonly shelf: string;
}

/** A posted sealed box, as its recipient gets it. */
export interface MailboxItem {
  /** The item's id, which the recipient returns in {@link TOOK} once it is saved. */
  readonly number: number;
  readonly by: PeerId;
  readonly bytes: Uint8Array;
}

/** The amount of data that a node stores for others. */
export interface KeeperUsage {
  readonly friends: number;
  readonly shelves: number;
  readonly bytes: number;
  /** With `storeForAnybody`, where `friends` counts the devices that have begun a store. */
  readonly isForAnybody?: true;
}

/** Validates a mailbox item from a keeper, which is no member, and is not trusted. */
export function isMailboxItem(data: unknown): data is MailboxItem {
  const { number, by, bytes } = (data ?? {}) as Partial<Record<keyof MailboxItem, unknown>>;
  return isCount(number) && isPeerId(by) && isBytes(bytes) && bytes.length <= MAX_MAILBOX_ITEM_BYTES;
}

const isText = (value: unknown, max: number): value is string => typeof value === 'string' && value.length <= max;
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

export function isKeeperStoreState(data: unknown): data is KeeperStoreState {
  const { isClosed, chains, nearLimit = 0 } = (data ?? {}) as Partial<Record<keyof KeeperStoreState, unknown>>;
  return (
    typeof isClosed === 'boolean' &&
    isCount(nearLimit) &&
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
