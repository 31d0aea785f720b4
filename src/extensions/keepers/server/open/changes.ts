/** The effect of each request, and of the passing of time, on a head and its content. `undefined` means no change. */
import type { PeerId } from '../../../../base/ids.ts';
import { only, type Entry, type KeyRange } from '../../../../store/keeper/keeper-database.ts';
import { advanced, DAY_MS, isNewUse, newChain, REPLACED_MS } from '../store-rules.ts';
import { FILE_CHAIN, ITEM_BYTES, UNUSED_STORE_MS, type Put } from '../../wire.ts';
import {
  boxKey,
  contentOf,
  itemKey,
  kindOf,
  storePath,
  summaryKey,
  type Box,
  type Chain,
  type Change,
  type Head,
  type MailboxHead,
  type StoreHead,
} from './records.ts';

/** A device that returns later asks the members for the key. Many browser profiles never return. */
const OPEN_BOX_MS: number = 90 * DAY_MS;
/** The boxes of a mailbox that outlast the others (our choice: the keys of several held stores, and requests). */
const LASTING_ITEMS = 32;

export interface Upload {
  readonly src: PeerId;
  readonly put: Put;
  /** The hash of the item. */
  readonly tip: string;
  readonly nowMs: number;
}

export interface StoreChange extends Change {
  readonly head: StoreHead;
}

/** The stored items that belong to the snapshot which this upload ends, if there are any. */
export function earlierParts(chain: Chain | undefined, { put, tip, nowMs }: Upload): KeyRange | undefined {
  if (chain === undefined || put.whole === 0) return undefined;
  const { whole } = advanced(chain, put, tip, nowMs);
  const path = storePath(put.shelf);
  return whole > chain.last ? undefined : [itemKey(path, put.chain, whole), itemKey(path, put.chain, chain.last + 1)];
}

/** @param partBytes the size of {@link earlierParts} */
export function uploaded(store: StoreHead | undefined, upload: Upload, partBytes: number): StoreChange {
  const { src, put, nowMs } = upload;
  const { item, summary } = put;
  const path = storePath(put.shelf);
  const chain = chainAfter(store?.chains[put.chain], upload, partBytes);
  const puts: Entry[] = [];
  if (item.length > 0) puts.push([itemKey(path, put.chain, chain.last), item]);
  if (summary.length > 0) puts.push([summaryKey(path, put.chain), summary]);
  const usedMs = store === undefined || isNewUse(store.usedMs, nowMs) ? nowMs : store.usedMs;
  const chains = { ...store?.chains, [put.chain]: chain };
  const refused = store?.refused === put.chain && item.length > 0 ? undefined : store?.refused;
  // `beside` is ignored: where anybody may begin a store, nobody pays for the store of another.
  return { head: { by: store?.by ?? src, usedMs, isClosed: false, chains, refused }, puts };
}

function chainAfter(before: Chain | undefined, { src, put, tip, nowMs }: Upload, partBytes: number): Chain {
  const { item, summary } = put;
  return Object.assign(advanced(before ?? newChain(src, nowMs), put, tip, nowMs), {
    first: before?.first ?? 1,
    itemBytes: (before?.itemBytes ?? 0) + item.length,
    neededBytes: (put.whole > 0 ? partBytes : (before?.neededBytes ?? 0)) + item.length,
    summaryBytes: summary.length > 0 ? summary.length : (before?.summaryBytes ?? 0),
    charge: before === undefined ? ITEM_BYTES : before.charge,
  });
}

export function used(store: StoreHead | undefined, nowMs: number): Change | undefined {
  return store !== undefined && isNewUse(store.usedMs, nowMs) ? { head: { ...store, usedMs: nowMs } } : undefined;
}

export function closed(store: StoreHead | undefined): Change | undefined {
  return store?.isClosed === false ? { head: { ...store, isClosed: true } } : undefined;
}

/** A store that is closed already stays as it is, so a late member cannot hold one that was superseded. */
export function held(store: StoreHead | undefined): Change | undefined {
  return store?.isClosed === false ? { head: { ...store, isClosed: true, hold: 'held' } } : undefined;
}

export function superseded(store: StoreHead | undefined, isWhole: boolean): Change | undefined {
  const hold = isWhole ? undefined : 'continued';
  return store?.hold === undefined || store.hold === hold
    ? undefined
    : { head: { ...store, hold, hasSuccessor: true } };
}

/** Notes a refusal for lack of room, so that the members who only read learn of it. */
export function overflowed(store: StoreHead | undefined, chain: string, nearLimit?: number): Change | undefined {
  if (store === undefined || store.refused !== undefined || chain === FILE_CHAIN) return undefined;
  return { head: { ...store, refused: chain, nearLimit } };
}

export function deleted(path: string): Change {
  return { head: undefined, clears: [contentOf(path)], isErasure: true };
}

/** Only the uploader may delete a file: removed members know its id, too. */
export function released(path: string, store: StoreHead | undefined, src: PeerId): Change | 'not-yours' | undefined {
  if (store === undefined || kindOf(store) === 'empty') return undefined;
  return kindOf(store) === 'file' && store.chains[FILE_CHAIN]?.by === src ? deleted(path) : 'not-yours';
}

/** Deletes a stale file, or empties a closed store, which stays closed until it expires. */
export function evicted(path: string, store: StoreHead, nowMs: number): Change | undefined {
  const kind = kindOf(store);
  if (kind === 'closed' || kind === 'continued')
    return { ...deleted(path), head: { ...store, chains: {}, hold: undefined } };
  return kind === 'file' && store.usedMs + UNUSED_STORE_MS < nowMs ? deleted(path) : undefined;
}

export function posted(path: string, mailbox: MailboxHead, by: PeerId, bytes: Uint8Array, nowMs: number): Change {
  const number = Math.max(mailbox.last + 1, Math.floor(nowMs));
  const boxes = [...mailbox.boxes, { number, by, atMs: nowMs, length: bytes.length }];
  return { head: { last: number, boxes }, puts: [[boxKey(path, number), bytes]] };
}

export function withoutBoxes(path: string, mailbox: MailboxHead, goes: (box: Box) => boolean): Change | undefined {
  const clears = mailbox.boxes.filter(goes).map(({ number }) => only(boxKey(path, number)));
  if (clears.length === 0) return undefined;
  return { head: { ...mailbox, boxes: mailbox.boxes.filter((box) => !goes(box)) }, clears };
}

/** @param retainedMs how long an open or held store, a file and the newest boxes of a mailbox stay without a use */
export function expired(path: string, head: Head | undefined, retainedMs: number, nowMs: number): Change | undefined {
  if (head === undefined) return undefined;
  return 'boxes' in head ? expiredBoxes(path, head, retainedMs, nowMs) : expiredItems(path, head, retainedMs, nowMs);
}

function expiredBoxes(path: string, mailbox: MailboxHead, retainedMs: number, nowMs: number): Change | undefined {
  const newest = mailbox.boxes.at(-1);
  // An empty head stays for a day, so that an instance whose clock is behind cannot use a number again.
  if (newest === undefined) return mailbox.last + DAY_MS < nowMs ? { head: undefined } : undefined;
  // A personal link finds the group's key in these.
  const lasting = newest.atMs + retainedMs < nowMs ? [] : mailbox.boxes.slice(-LASTING_ITEMS);
  return withoutBoxes(path, mailbox, (box) => box.atMs + OPEN_BOX_MS < nowMs && !lasting.includes(box));
}

/** Expired items are purged, since no member can redact an item that is no longer served. */
function expiredItems(path: string, store: StoreHead, retainedMs: number, nowMs: number): Change | undefined {
  // The store of an earlier key may hold content that was taken back.
  const keptMs = ['closed', 'empty'].includes(kindOf(store)) ? UNUSED_STORE_MS : retainedMs;
  if (store.usedMs + keptMs < nowMs)
    return store.hasSuccessor && nowMs <= store.usedMs + retainedMs ? evicted(path, store, nowMs) : deleted(path);
  const chains = { ...store.chains };
  const clears: KeyRange[] = [];
  for (const [name, chain] of Object.entries(chains)) {
    if (chain.first >= chain.whole || chain.wholeMs + REPLACED_MS >= nowMs) continue;
    clears.push([itemKey(path, name, 0), itemKey(path, name, chain.whole)]);
    chains[name] = { ...chain, first: chain.whole, itemBytes: chain.neededBytes };
  }
  return clears.length === 0 ? undefined : { head: { ...store, chains }, clears, isErasure: true };
}
