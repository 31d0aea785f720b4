/**
 * The records of a keeper for anybody. Each store and mailbox has one head, and every change is a compare-and-swap on
 * it. Counters and indexes are functions of the heads, and change in the same commit.
 *
 *     /shelf/<id>                          a store's head, as JSON
 *     /letters/<device>                    a mailbox's head, as JSON
 *     d/shelf/<id>/<chain>/<number>        an item
 *     d/shelf/<id>/<chain>/s               a chain's summary
 *     d/letters/<device>/<number>          a sealed box
 *     k/<name>                             a value of the keeper itself
 *     n/<device>                           counts the bytes of the stores that the device began
 *     o/<device>/<kind>/<last use>/<id>    indexes those stores. The value is what evicting one frees, in bytes
 *     t/<total>/<hex digit>                counts a sixteenth of a total, so that commits rarely wait for one row
 *     w/<sender>/<number>/<device>         indexes the boxes of a sender
 *
 * Introductions are boxes whose sender and recipient have an `o` before their ids.
 * push/registrations.ts has the records of Web Push.
 */
import type { PeerId } from '../../../../base/ids.ts';
import {
  bytesOf,
  only,
  textOf,
  under,
  type Commit,
  type Entry,
  type KeyRange,
} from '../../../../store/keeper/keeper-database.ts';
import type { ChainPosition } from '../store-rules.ts';
import { FILE_CHAIN, OVERHEAD_BYTES } from '../../wire.ts';

export interface Chain extends Readonly<ChainPosition> {
  /** The items from this number to `last` are there. */
  readonly first: number;
  readonly itemBytes: number;
  /** The bytes of the items from the latest snapshot on. */
  readonly neededBytes: number;
  readonly summaryBytes: number;
  /**
   * The charge for each item. It never changes, so the counters stay exact. The first records of data format 8 lack it,
   * and have {@link OVERHEAD_BYTES}.
   */
  readonly charge?: number | undefined;
}

export interface StoreHead {
  /** The device whose quota the store counts against. */
  readonly by: string;
  readonly usedMs: number;
  readonly isClosed: boolean;
  /** Set for an outbox or a body. */
  readonly isOwned?: true;
  /** A closed store is `held` until it has a successor, and `continued` while that lacks some of its data. */
  readonly hold?: 'held' | 'continued' | undefined;
  /** The head of such a store outlasts its items, so that a device with its key learns that there is a newer one. */
  readonly hasSuccessor?: true;
  readonly nearLimit?: number | undefined;
  /** The chain whose upload was refused for lack of room, until it takes an item again. */
  readonly refused?: string | undefined;
  readonly chains: Readonly<Record<string, Chain>>;
}

export interface Box {
  readonly number: number;
  readonly by: PeerId;
  readonly atMs: number;
  readonly length: number;
}

export interface MailboxHead {
  /** The highest number that a box has had. */
  readonly last: number;
  /** Oldest first. */
  readonly boxes: readonly Box[];
}

export type Head = StoreHead | MailboxHead;

/** A new head, or `undefined` to delete it, with the changes of its content. */
export interface Change extends Pick<Commit, 'clears' | 'puts'> {
  readonly head: Head | undefined;
  readonly isErasure?: boolean;
}

export const TOTALS = ['bytes', 'stores', 'boxes', 'outboxes', 'outboxBytes', 'registrations'] as const;
export type Total = (typeof TOTALS)[number];
export const HEADS: KeyRange = under('/');
export const OWNERS = 'n/';

export const padded = (number: number): string => String(number).padStart(16, '0');
export const lastPartOf = (key: string): string => key.slice(key.lastIndexOf('/') + 1);
export const storePath = (id: string): string => `/shelf/${id}`;
export const mailboxPath = (device: string): string => `/letters/${device}`;
export const isStorePath = (path: string): boolean => path.startsWith('/shelf/');
export const contentOf = (path: string): KeyRange => under(`d${path}/`);
export const itemKey = (path: string, chain: string, number: number): string => `d${path}/${chain}/${padded(number)}`;
export const summaryKey = (path: string, chain: string): string => `d${path}/${chain}/s`;
export const boxKey = (path: string, number: number): string => `d${path}/${padded(number)}`;
export const ownerIndex = (device: string): string => `o/${device}/`;
export const senderIndex = (device: string): string => `w/${device}/`;
export const totalKeys = (total: Total): string[] => Array.from('0123456789abcdef', (digit) => `t/${total}/${digit}`);
export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

export function headIn(record: Uint8Array | undefined): Head | undefined {
  return record && (JSON.parse(textOf(record)) as Head);
}

export const asStore = (head: Head | undefined): StoreHead | undefined => (head && 'chains' in head ? head : undefined);
export const asMailbox = (head: Head | undefined): MailboxHead =>
  head && 'boxes' in head ? head : { last: 0, boxes: [] };

/** `closed` is the store of an earlier key, and `empty` one that has made way. */
export function kindOf({
  chains,
  isClosed,
  hold,
}: StoreHead): 'file' | 'open' | 'held' | 'continued' | 'closed' | 'empty' {
  const names = Object.keys(chains);
  if (names.length === 1 && names[0] === FILE_CHAIN) return 'file';
  if (!isClosed) return 'open';
  return names.length > 0 ? (hold ?? 'closed') : 'empty';
}

/** The bytes that a store or mailbox is charged. */
export function sizeOf(head: Head | undefined): number {
  if (head === undefined) return 0;
  if ('boxes' in head) return OVERHEAD_BYTES + sum(head.boxes.map(({ length }) => OVERHEAD_BYTES + length));
  const sizeOfChain = ({ first, last, itemBytes, summaryBytes, charge = OVERHEAD_BYTES }: Chain): number =>
    OVERHEAD_BYTES + summaryBytes + itemBytes + charge * (last + 1 - first);
  return OVERHEAD_BYTES + sum(Object.values(head.chains).map(sizeOfChain));
}

/** How much each total grows when one head replaces another. */
export function growthOf(before: Head | undefined, after: Head | undefined): Record<Total, number> {
  const [was, is] = [totalsOf(before), totalsOf(after)];
  return Object.fromEntries(TOTALS.map((total) => [total, is[total] - was[total]])) as Record<Total, number>;
}

function totalsOf(head: Head | undefined): Record<Total, number> {
  const store = asStore(head);
  const bytes = sizeOf(head);
  return {
    bytes,
    stores: Number(store !== undefined),
    boxes: asMailbox(head).boxes.length,
    outboxes: Number(store?.isOwned === true && kindOf(store) !== 'file'),
    outboxBytes: store?.isOwned === true ? bytes : 0,
    registrations: 0,
  };
}

function indexOf(path: string, head: Head | undefined): ReadonlyMap<string, string> {
  if (head === undefined) return new Map();
  const name = lastPartOf(path);
  if ('boxes' in head)
    return new Map(head.boxes.map(({ by, number }) => [`${senderIndex(by)}${padded(number)}/${name}`, '']));
  const kind = kindOf(head);
  const freed = kind === 'open' ? 0 : sizeOf(head) - (kind === 'file' ? 0 : OVERHEAD_BYTES);
  return new Map([[`${ownerIndex(head.by)}${kind}/${padded(Math.floor(head.usedMs))}/${name}`, String(freed)]]);
}

/** @param was the record that holds `before` */
export function commitOf(path: string, was: Uint8Array | undefined, before: Head | undefined, change: Change): Commit {
  const { head } = change;
  const clears = [...(change.clears ?? [])];
  const puts: Entry[] = [...(change.puts ?? [])];
  if (head === undefined) clears.push(only(path));
  else puts.push([path, bytesOf(JSON.stringify(head))]);

  const oldIndex = indexOf(path, before);
  const newIndex = indexOf(path, head);
  for (const key of oldIndex.keys()) if (!newIndex.has(key)) clears.push(only(key));
  for (const [key, value] of newIndex) if (oldIndex.get(key) !== value) puts.push([key, bytesOf(value)]);

  const growth = growthOf(before, head);
  const adds = TOTALS.map((total): [string, number] => [`t/${total}/${path.slice(-1)}`, growth[total]]);
  const owner = asStore(head ?? before)?.by;
  if (owner !== undefined) adds.push([OWNERS + owner, growth.bytes]);

  const purges = change.isErasure === true ? contentOf(path) : undefined;
  return { guard: path, was, clears, puts, adds: adds.filter(([, amount]) => amount !== 0), purges };
}
