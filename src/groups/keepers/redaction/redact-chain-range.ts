/**
 * Runs one redaction: reads a range of a chain back from a keeper, and replaces this device's items that hold
 * taken-back content. Every other message in them stays, even if only the keeper has it. I/O adapter.
 */
import { concat } from '../../../base/util/concat.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { SharedKeeperConnections } from '../client/shared-keeper-connections.ts';
import { REPLACE } from '../server/wire.ts';
import { readItem } from '../client/chain-format.ts';
import { chainWith } from '../../keys/keeper-store-keys.ts';
import { blanked } from './erase-content-in-delta.ts';
import { openOwn, sealOwn } from './replaceable-item-encryption.ts';
import type { OwnItem } from './replaceable-item-encryption.ts';
import type { Redacted, Redaction } from './uploaded-message-index.ts';

type Links = Pick<SharedKeeperConnections, 'read' | 'poke'>;

/** An item that this device uploaded, with its part of a delta. */
interface Part extends OwnItem {
  readonly number: number;
  /** The number of parts of the delta. */
  readonly of: number;
  /** The slice of the delta that this item carries. It is the tail of the decrypted item. */
  readonly bytes: Uint8Array;
}

interface ItemRange {
  /** The items that this device uploaded, grouped by the delta that they carry, under the number of its first item. */
  readonly deltas: ReadonlyMap<number, readonly Part[]>;
  /** The number, in the keeper's chain, of the last item that this device has read back from the keeper. */
  readonly last: number;
  readonly bytes: number;
}

/** Runs a redaction. The promise never settles if the link is lost during a read. */
export async function redact(links: Links, our: PeerId, job: Redaction): Promise<Redacted> {
  const { keeper, shelf: storeId } = job;
  const chain = chainWith(job.key);
  const stretch = await readRange(links, our, job);
  let { bytes } = stretch;
  for (const parts of stretch.deltas.values()) {
    const isWhole = parts.length === parts[0]!.of;
    // An incomplete delta at the end of the items read may still be uploading, so the redaction fails for now, and is
    // tried again later.
    if (!isWhole && job.isCurrent && parts.at(-1)!.number === stretch.last) return { result: 'failed', bytes };
    const before = concat(parts.map((part) => part.bytes));
    // If parts of the delta are missing, because the keeper evicted them or the upload broke off, the delta cannot be
    // parsed to find the taken-back messages. So all of its bytes are zeroed.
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
      // A delta can span several chain items. Skip one whose first item is outside the range that this redaction
      // covers: the redaction of the range in which the delta begins reads all of its items.
      if (first < from || first > job.lastFirst) continue;
      deltas.set(first, [...(deltas.get(first) ?? []), { ...own, number, of, bytes: content.subarray(2) }]);
    }
    if (end <= after) break;
    last = end;
  }
  return { deltas, last, bytes };
}

/**
 * Compares a redacted delta with the chain items that carry the original, one slice each.
 * @returns the items whose slice has changed, with the new bytes in place
 */
function changedIn(parts: readonly Part[], delta: Uint8Array): readonly Part[] {
  let at = 0;
  return parts.flatMap((part) => {
    const bytes = delta.subarray(at, (at += part.bytes.length));
    if (bytes.every((byte, i) => byte === part.bytes[i])) return [];
    return { ...part, bytes, item: concat([part.item.subarray(0, part.item.length - bytes.length), bytes]) };
  });
}
