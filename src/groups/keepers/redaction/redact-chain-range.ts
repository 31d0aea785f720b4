/**
 * Runs one redaction: reads a range of a chain back from a keeper, and replaces this device's items that hold
 * taken-back content. Every other message in them stays, even if only the keeper has it. I/O adapter.
 */
import { concat } from '../../../base/util/concat.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { SharedKeeperConnections } from '../client/keeper-connection-pool.ts';
import { REPLACE } from '../server/wire.ts';
import { readItem } from '../client/chain-format.ts';
import { chainWith } from '../../keys/keeper-store-keys.ts';
import { blanked } from './erase-content-in-delta.ts';
import { openOwn, sealOwn } from './replaceable-item-encryption.ts';
import type { OwnItem } from './replaceable-item-encryption.ts';
import type { Redacted, Redaction } from './uploaded-message-index.ts';

type Links = Pick<SharedKeeperConnections, 'read' | 'poke'>;

/**
 * An item that this device uploaded to a keeper's chain, and has now downloaded again. Changes to the message log (a
 * delta) are split over several items if they are large, so the item may hold only one slice of a delta.
 */
interface Part extends OwnItem {
  readonly number: number;
  /**
   * A large upload of messages to a keeper is split over several items of the keeper's chain. This is the total number
   * of items in the upload to which this item belongs.
   */
  readonly of: number;
  /**
   * An uploaded delta of the message log can be split over several items of a keeper's chain. These are the bytes of
   * the delta that this item carries. In the decrypted item, they come last, after the header.
   */
  readonly bytes: Uint8Array;
}

interface ItemRange {
  /**
   * The items that this device uploaded to the keeper's chain, grouped by delta. A delta is a batch of messages that is
   * uploaded together, and may be split across several items. The key is the position in the chain of the delta's first
   * item.
   */
  readonly deltas: ReadonlyMap<number, readonly Part[]>;
  /**
   * The position in the keeper's chain at which the download of this range of items ended: the sequence number of the
   * last item received.
   */
  readonly last: number;
  readonly bytes: number;
}

/**
 * Erases the content of taken-back messages from a range of a keeper's chain: downloads the items, and replaces those
 * that this device uploaded with copies that lack that content. The promise never settles if the link to the keeper is
 * lost during a download.
 */
export async function redact(links: Links, our: PeerId, job: Redaction): Promise<Redacted> {
  const { keeper, shelf: storeId } = job;
  const chain = chainWith(job.key);
  const stretch = await readRange(links, our, job);
  let { bytes } = stretch;
  for (const parts of stretch.deltas.values()) {
    const isWhole = parts.length === parts[0]!.of;
    // A delta (a batch of messages) is uploaded to the keeper in parts, one chain item each. If parts are missing, and
    // the delta includes the last item that was read back from a store that the group still uses, the rest may still be
    // uploading. So the erasure of taken-back content fails for now, and is tried again later.
    if (!isWhole && job.isCurrent && parts.at(-1)!.number === stretch.last) return { result: 'failed', bytes };
    const before = concat(parts.map((part) => part.bytes));
    // A batch of messages (a delta) may be split over several items of the keeper's chain. If some of those items are
    // missing, because the keeper evicted them or the upload broke off, the batch cannot be parsed to find the
    // taken-back messages. So all of its remaining bytes are zeroed.
    const after = isWhole ? blanked(before, new Set(job.ids)) : new Uint8Array(before.length);
    for (const { number, salt, tip, item } of changedIn(parts, after)) {
      const replacement = { shelf: storeId, chain: chain.id, number, salt, item: sealOwn(chain, our, { item, tip }) };
      bytes += item.length;
      const refused = await new Promise((resolve) => links.poke(keeper, REPLACE, replacement, resolve));
      if (refused !== undefined) return { result: refused === 'forbidden' ? 'unsupported' : 'failed', bytes };
    }
  }
  return { result: stretch.deltas.size === 0 ? 'gone' : 'done', bytes };
}

async function readRange(links: Links, our: PeerId, job: Redaction): Promise<ItemRange> {
  const { keeper, shelf: storeId, key, from, to } = job;
  const chain = chainWith(key);
  const deltas = new Map<number, Part[]>();
  let [last, bytes] = [from - 1, 0];
  while (last < to) {
    const after = last;
    const [items, end] = await new Promise<readonly [readonly Uint8Array[], number]>((resolve) =>
      links.read(keeper, storeId, chain.id, after, (...answer) => resolve(answer)),
    );
    for (const [i, sealed] of items.entries()) {
      bytes += sealed.length;
      const number = end - items.length + 1 + i;
      const own = number > after && number <= to ? openOwn(chain, our, sealed) : undefined;
      const content = own && readItem(own.item)?.content;
      if (own === undefined || content === undefined) continue;
      const [index = 0, of = 0] = content;
      const first = number - index;
      // This function reads a range of a keeper's chain, in order to erase taken-back messages from it. One uploaded
      // batch of messages (a delta) can span several chain items. Skip an item whose batch begins outside this range:
      // each batch is processed whole, with the range in which it begins.
      if (first < from || first > job.lastFirst) continue;
      deltas.set(first, [...(deltas.get(first) ?? []), { ...own, number, of, bytes: content.subarray(2) }]);
    }
    if (end <= after) break;
    last = end;
  }
  return { deltas, last, bytes };
}

/**
 * Finds the items at a keeper that must be replaced to erase deleted messages. This device uploaded a batch of messages
 * (a delta), split into consecutive slices, one in each item.
 * @param parts the uploaded items, in order
 * @param delta the same batch, of the same length, with the content of the deleted messages erased
 * @returns the items whose slice differs in `delta`, each with its new slice in place of the old
 */
function changedIn(parts: readonly Part[], delta: Uint8Array): readonly Part[] {
  let at = 0;
  return parts.flatMap((part) => {
    const bytes = delta.subarray(at, (at += part.bytes.length));
    if (bytes.every((byte, i) => byte === part.bytes[i])) return [];
    return { ...part, bytes, item: concat([part.item.subarray(0, part.item.length - bytes.length), bytes]) };
  });
}
