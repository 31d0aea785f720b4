/** The effect of a write on an outbox or a body, and of an introduction on a mailbox. Sans-I/O. */
import type { PeerId } from '../../../../base/ids.ts';
import { outboxIdOf, ownedKindOf, type OutboxWrite } from '../../outbox-wire.ts';
import { FILE_CHAIN, ITEM_BYTES } from '../../wire.ts';
import { only, under, type Entry, type KeyRange } from '../../../../store/keeper/keeper-database.ts';
import { isNewUse, MAX_CHAINS, newChain } from '../store-rules.ts';
import { deleted, posted, withoutBoxes } from './changes.ts';
import { itemKey, storePath, sum, type Chain, type Change, type MailboxHead, type StoreHead } from './records.ts';

/** Why a store cannot take a write, whatever room there is. */
export function refusalOfWrite(store: StoreHead | undefined, src: PeerId, write: OutboxWrite): string | undefined {
  const { shelf, proof, chain, after } = write;
  const kind = ownedKindOf(shelf);
  if (kind === undefined || (kind === 'body') !== (chain === FILE_CHAIN)) return 'bad-form';
  if (kind === 'outbox' && (proof === undefined || outboxIdOf(src, proof) !== shelf)) return 'not-yours';
  if (store !== undefined && store.by !== src) return 'not-yours';
  const chains = store?.chains ?? {};
  if (after !== null && after !== (chains[chain]?.mark ?? '')) return 'behind';
  return chain in chains || Object.keys(chains).length < MAX_CHAINS ? undefined : 'full';
}

/** The keys of the stored items that a write may replace. */
export function replacedKeys(store: StoreHead | undefined, { shelf, chain, after, items }: OutboxWrite): string[] {
  const last = after === null ? 0 : (store?.chains[chain]?.last ?? 0);
  return items.filter(([number]) => number <= last).map(([number]) => itemKey(storePath(shelf), chain, number));
}

export interface Writing {
  readonly src: PeerId;
  readonly write: OutboxWrite;
  /** The values of {@link replacedKeys}. */
  readonly replaced: readonly (Uint8Array | undefined)[];
  readonly nowMs: number;
}

export function written(store: StoreHead | undefined, writing: Writing): Change | undefined {
  const { src, write, replaced, nowMs } = writing;
  const path = storePath(write.shelf);
  const { [write.chain]: before, ...chains }: Record<string, Chain> = { ...store?.chains };
  const isEmptied = before !== undefined && (write.after === null || write.mark === '');
  const clears: KeyRange[] = isEmptied ? [under(`d${path}/${write.chain}/`)] : [];
  const puts: Entry[] = [];
  if (write.mark !== '') chains[write.chain] = chainAfter(isEmptied ? undefined : before, writing);
  if (Object.keys(chains).length === 0) return store && deleted(path);
  for (const [number, bytes] of write.mark === '' ? [] : write.items) {
    const key = itemKey(path, write.chain, number);
    if (bytes.length > 0) puts.push([key, bytes]);
    else if (!isEmptied) clears.push(only(key));
  }
  const usedMs = store === undefined || isNewUse(store.usedMs, nowMs) ? nowMs : store.usedMs;
  const isErasure = isEmptied || replaced.some((item) => item !== undefined);
  return { head: { by: src, usedMs, isClosed: false, isOwned: true, chains }, clears, puts, isErasure };
}

/** The numbers have gaps, so the charge for each item is part of `itemBytes`. */
function chainAfter(before: Chain | undefined, { src, write, replaced, nowMs }: Writing): Chain {
  const sizeOf = (item: Uint8Array | undefined): number => (item?.length ? item.length + ITEM_BYTES : 0);
  const added = write.items.filter(([, bytes]) => bytes.length > 0);
  const itemBytes = (before?.itemBytes ?? 0) + sum(added.map(([, bytes]) => sizeOf(bytes))) - sum(replaced.map(sizeOf));
  const last = Math.max(write.last ?? before?.last ?? 0, added.at(-1)?.[0] ?? 0);
  const sizes = { first: 1, itemBytes, neededBytes: itemBytes, summaryBytes: 0, charge: 0 };
  return { ...newChain(src, nowMs), ...sizes, last, mark: write.mark };
}

/** @param by the sender's name among introductions */
export function introduced(path: string, mailbox: MailboxHead, by: PeerId, bytes: Uint8Array, nowMs: number): Change {
  const earlier = withoutBoxes(path, mailbox, (box) => box.by === by);
  const change = posted(path, (earlier?.head ?? mailbox) as MailboxHead, by, bytes, nowMs);
  return { ...change, clears: earlier?.clears ?? [] };
}
