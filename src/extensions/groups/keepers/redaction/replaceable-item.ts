/**
 * The format of an item in a keeper's chain that the uploading device can later overwrite, to erase content. Sans-I/O.
 *
 *     1 byte with the value 2 · 16 bytes, `tip` · the item: a delta or a snapshot, with the previous item's hash
 *
 * Overwriting an item changes its hash, but the chain's next item still links to the original hash. So a replacement
 * stores that original hash in the field `tip`, which is all zeros in an item that was never replaced.
 */
import { concat } from '../../../../base/util/concat.ts';
import { readHex, writeHex } from '../../../../base/ids.ts';

const FORM = 2;
const TIP_BYTES = 16;
const NO_TIP: string = '0'.repeat(2 * TIP_BYTES);

export interface Unwrapped {
  readonly item: Uint8Array;
  /** Set in a replacement: the hash of the original item, to which the next one links. */
  readonly tip?: string | undefined;
}

export function wrap({ item, tip = NO_TIP }: Unwrapped): Uint8Array {
  const head = new Uint8Array(1 + TIP_BYTES);
  head[0] = FORM;
  writeHex(tip, head, 1, TIP_BYTES);
  return concat([head, item]);
}

/** Strips the header of a replaceable item. Any other item is returned as it is. */
export function unwrap(bytes: Uint8Array): Unwrapped {
  if (bytes[0] !== FORM || bytes.length <= TIP_BYTES) return { item: bytes };
  const tip = readHex(bytes, 1, TIP_BYTES);
  return { item: bytes.subarray(1 + TIP_BYTES), tip: tip === NO_TIP ? undefined : tip };
}
