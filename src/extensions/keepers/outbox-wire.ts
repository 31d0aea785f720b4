/**
 * The requests by which devices use outboxes at a keeper for anybody (docs/protocol/outboxes.md). An outbox is a store
 * whose items are numbered by their writer, and can be replaced. A body is a file with the same rules. Sans-I/O.
 */
import { primitives } from '../../base/crypto/index.ts';
import { transcript } from '../../base/crypto/labelled-keys.ts';
import { readHex, type PeerId } from '../../base/ids.ts';

/** The marks of pokes: an {@link OutboxWrite}, outboxes to follow, an {@link Introduction}, and read ones' numbers. */
export const WRITE = 'outbox-write';
export const FOLLOW = 'outbox-follow';
export const INTRODUCE = 'outbox-introduce';
export const TOOK_INTRODUCTIONS = 'outbox-took';

/** Its facts are one {@link WAITING}, and then an {@link OutboxState} for each followed outbox that has changed. */
export const OUTBOXES_PATH = '/outboxes';
/** The mark of a fact with the start of each id for which an introduction of the subscriber still waits. */
export const WAITING = 'waiting';
export const WAITING_ID_BYTES = 6;

/** An entry of {@link FOLLOW} has an outbox's id, and the {@link digestOf} the state that the device knows. */
export const STORE_ID_BYTES = 16;
export const DIGEST_BYTES = 6;
export const FOLLOW_BYTES: number = STORE_ID_BYTES + DIGEST_BYTES;
/** With these limits, a request fits a payload of 64 KiB. */
export const MAX_FOLLOWED = 2_048;
export const MAX_WRITE_ITEMS = 256;
export const MAX_WRITE_BYTES: number = 56 * 1024;
/** The most introductions of one sender that wait (our choice: they fit one page of the database). */
export const MAX_INTRODUCTIONS = 1_000;

const OUTBOX_PREFIX = '6f7574626f';
const BODY_PREFIX = '626f646965';

/** The highest item number of each chain. */
export type ChainEnds = Readonly<Record<string, number>>;

export interface OutboxState {
  readonly id: string;
  readonly chains: ChainEnds;
}

export interface OutboxWrite {
  readonly shelf: string;
  /** Shows that an outbox is the sender's. A body has none. */
  readonly proof?: Uint8Array | undefined;
  readonly chain: string;
  /** The mark that the chain must have, or the keeper refuses with `behind`. `null` empties the chain first. */
  readonly after: string | null;
  /** The chain's new mark. The empty string deletes the chain. */
  readonly mark: string;
  /** By ascending number. Each replaces the item with its number, and empty bytes delete that. */
  readonly items: readonly (readonly [number: number, bytes: Uint8Array])[];
  /** The highest number that the chain then has, so that readers do not look for deleted items at its end. */
  readonly last?: number | undefined;
}

/** A box for a device's second mailbox. It replaces the sender's earlier one there. */
export interface Introduction {
  readonly to: PeerId;
  readonly bytes: Uint8Array;
}

/** Introductions have mailboxes and senders' allowances of their own, under this name for each device. */
export function introducing(device: string): string {
  return `o${device}`;
}

export function outboxIdOf(owner: PeerId, proof: Uint8Array): string {
  const ownerBytes = Uint8Array.from(owner.match(/../g) ?? [], (pair) => parseInt(pair, 16));
  return idOf(OUTBOX_PREFIX, transcript('outbox id', ownerBytes, proof));
}

export function bodyIdOf(key: Uint8Array): string {
  return idOf(BODY_PREFIX, transcript('outbox body id', key));
}

/** An id says what its store is, so nobody can begin another kind of store in the place of an outbox. */
export function ownedKindOf(storeId: string): 'outbox' | 'body' | undefined {
  if (storeId.startsWith(OUTBOX_PREFIX)) return 'outbox';
  return storeId.startsWith(BODY_PREFIX) ? 'body' : undefined;
}

/** Validates a state from a keeper, which is not trusted. */
export function isOutboxState(data: unknown): data is OutboxState {
  const { id, chains } = (data ?? {}) as Partial<Record<keyof OutboxState, unknown>>;
  const isEnd = ([name, last]: [string, unknown]): boolean =>
    /^[0-9a-f]{16}$/.test(name) && Number.isSafeInteger(last) && (last as number) >= 0;
  return typeof id === 'string' && typeof chains === 'object' && chains !== null && Object.entries(chains).every(isEnd);
}

export function digestOf(chains: ChainEnds): string {
  const fields = Object.entries(chains).sort(([a], [b]) => (a < b ? -1 : 1));
  return readHex(primitives().sha256(transcript('outbox state', ...fields.flat())), 0, DIGEST_BYTES);
}

function idOf(prefix: string, bytes: Uint8Array): string {
  return (prefix + primitives().sha256Hex(bytes)).slice(0, 2 * STORE_ID_BYTES);
}
