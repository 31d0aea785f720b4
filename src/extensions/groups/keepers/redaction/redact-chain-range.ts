/**
 * Runs one redaction: reads a range of a chain back from a keeper, and replaces this device's items that hold
 * taken-back content. Every other message in them stays, even if only the keeper has it. I/O adapter.
 */
import { concat } from '../../../../base/util/concat.ts';
import type { PeerId } from '../../../../base/ids.ts';
import type { SharedKeeperConnections } from '../client/shared-keeper-connections.ts';
import { REPLACE } from '../../../keepers/wire.ts';
import { readItem } from '../client/chain-format.ts';
import { chainWith } from '../../keys/keeper-store-keys.ts';
import { blanked } from './erasable-content.ts';
import { openOwn, sealOwn, type OwnItem } from './replaceable-item-encryption.ts';
import type { Redacted, Redaction } from './uploads.ts';

type Links = Pick<SharedKeeperConnections, 'read' | 'poke'>;

/** An item that this device uploaded and has read back, with its slice of a delta. */
interface Part extends OwnItem {
  readonly number: number;
  /** The number of parts in the delta. */
  readonly of: number;
  /** The slice of the delta, which is the end of `item`. */
  readonly bytes: Uint8Array;
}

interface ItemRange {
  /** This device's parts, by the number of their delta's first item. */
  readonly deltas: ReadonlyMap<number, readonly Part[]>;
  /** The number of the last item received. */
  readonly last: number;
  readonly bytes: number;
}

/**
 * Reads back a range of a chain, and replaces this device's items that have taken-back content. Never settles if the
 * link is lost while it reads.
 */
export async function redact(links: Links, our: PeerId, job: Redaction): Promise<Redacted> {
  const { keeper, shelf: storeId } = job;
  const chain = chainWith(job.key);
  const stretch = await readRange(links, our, job);
  let { bytes } = stretch;
  for (const parts of stretch.deltas.values()) {
    const isWhole = parts.length === parts[0]!.of;
    // The rest of the delta may still be uploading, so fail now and retry later.
    if (!isWhole && job.isCurrent && parts.at(-1)!.number === stretch.last) return { result: 'failed', bytes };
    const before = concat(parts.map((part) => part.bytes));
    // A delta with missing parts cannot be parsed, so all of it is zeroed.
    const after = isWhole ? blanked(before, new Set(job.ids)) : new Uint8Array(before.length);
    for (const { number, salt, tip, item } of changedIn(parts, after)) {
      const replacement = { shelf: storeId, chain: chain.id, number, salt, item: sealOwn(chain, our, { item, tip }) };
      bytes += item.length;
      const refused = await new Promise((resolve) => links.poke(keeper, REPLACE, replacement, resolve));
      if (refused !== undefined) return { result: 'failed', bytes };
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
      // A delta that begins outside this range is redacted whole with the span in which it begins.
      if (first < from || first > job.lastFirst) continue;
      deltas.set(first, [...(deltas.get(first) ?? []), { ...own, number, of, bytes: content.subarray(2) }]);
    }
    if (end <= after) break;
    last = end;
  }
  return { deltas, last, bytes };
}

/** The parts whose slice differs in `delta`, the redacted version of the same length, each with its new slice. */
function changedIn(parts: readonly Part[], delta: Uint8Array): readonly Part[] {
  let at = 0;
  return parts.flatMap((part) => {
    const bytes = delta.subarray(at, (at += part.bytes.length));
    if (bytes.every((byte, i) => byte === part.bytes[i])) return [];
    return { ...part, bytes, item: concat([part.item.subarray(0, part.item.length - bytes.length), bytes]) };
  });
}
