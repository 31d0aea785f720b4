/**
 * The format of a chain: a hash-linked log of items. Each is a delta or a whole snapshot, and a snapshot supersedes all
 * items before it. Sans-I/O. An item's layout:
 *
 *     1 byte, 0 for a delta and 1 for a snapshot · 16 bytes, the previous item's hash or zeros · content
 */
import { concat } from '../../../../base/util/concat.ts';
import { readHex, writeHex } from '../../../../base/ids.ts';

export interface ChainItem {
  /** The hash of the previous item, in hex. `undefined` for the first one. */
  readonly before: string | undefined;
  readonly isWhole: boolean;
  readonly content: Uint8Array;
}

export interface ResolvedChain {
  /** The latest snapshot, if any, and the deltas after it, in order. Includes every branch of a fork. */
  readonly items: readonly ChainItem[];
  /** The hashes of the tips, which no item links to. There are several after concurrent writes. */
  readonly ends: readonly string[];
  /** The gaps: hashes of predecessors that are absent. */
  readonly missing: readonly string[];
}

const HASH_BYTES = 16;
const CONTENT_AT: number = 1 + HASH_BYTES;
const NO_HASH: string = '0'.repeat(2 * HASH_BYTES);

export function writeItem({ before, isWhole, content }: ChainItem): Uint8Array {
  const head = new Uint8Array(CONTENT_AT);
  head[0] = isWhole ? 1 : 0;
  if (before !== undefined) writeHex(before, head, 1, HASH_BYTES);
  return concat([head, content]);
}

/** Decodes an item. @returns `undefined` for other bytes, such as a form of a future release */
export function readItem(bytes: Uint8Array): ChainItem | undefined {
  if (bytes.length < CONTENT_AT || bytes[0]! > 1) return undefined;
  const before = readHex(bytes, 1, HASH_BYTES);
  return {
    before: before === NO_HASH ? undefined : before,
    isWhole: bytes[0] === 1,
    content: bytes.subarray(CONTENT_AT),
  };
}

/** Follows the hashes from each tip back to the latest snapshot. `items` are keyed by hash, in any order. */
export function readChain(items: ReadonlyMap<string, ChainItem>): ResolvedChain {
  const named = new Set([...items.values()].map(({ before }) => before));
  const ends = [...items.keys()].filter((hash) => !named.has(hash));
  const found = new Map<string, ChainItem>();
  const missing = new Set<string>();
  for (const end of ends) {
    const way = new Map<string, ChainItem>();
    for (let hash: string | undefined = end; hash !== undefined && !found.has(hash) && !way.has(hash);) {
      const item = items.get(hash);
      if (item === undefined) missing.add(hash);
      else way.set(hash, item);
      hash = item === undefined || item.isWhole ? undefined : item.before;
    }
    for (const [hash, item] of [...way].reverse()) found.set(hash, item);
  }
  return { items: [...found.values()], ends, missing: [...missing] };
}
