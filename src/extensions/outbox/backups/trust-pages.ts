/**
 * Cuts the record of the user's trust into pages that fit an envelope. A friend who is missing from that record counts
 * as dropped, so a reader takes only a whole set of pages. Sans-I/O.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { concat } from '../../../base/util/concat.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { MAX_CONTENT_BYTES } from '../core/own-chain.ts';

/** `hash` is that of all pages' bytes. */
type Page = readonly [hash: string, index: number, bytes: Uint8Array];

/** Leaves room for the rest of a page, and of its entry. */
const PAGE_BYTES = MAX_CONTENT_BYTES - 256;

export function pagesOf(trust: unknown): readonly Page[] {
  const all = encodePayload(trust, Infinity);
  const hash = primitives().sha256Hex(all);
  return Array.from({ length: Math.ceil(all.length / PAGE_BYTES) }, (_, index) => [
    hash,
    index,
    all.slice(index * PAGE_BYTES, (index + 1) * PAGE_BYTES),
  ]);
}

/**
 * @param given oldest first
 * @returns the newest record that is whole, if any
 */
export function trustIn(given: readonly unknown[]): unknown {
  for (const [hash, pages] of groupBy(given.filter(isPage).reverse(), ([one]) => one)) {
    const byIndex = new Map(pages.map(([, index, bytes]) => [index, bytes]));
    const all = concat([...byIndex].sort(([a], [b]) => a - b).map(([, bytes]) => bytes));
    if (primitives().sha256Hex(all) === hash) return dataIn(all);
  }
  return undefined;
}

function isPage(data: unknown): data is Page {
  return Array.isArray(data) && typeof data[0] === 'string' && Number.isInteger(data[1]) && isBytes(data[2]);
}
