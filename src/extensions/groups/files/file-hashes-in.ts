/** Finds the files that Yjs updates may name, without decoding them. Sans-I/O. */
import { isBytes } from '../../../base/util/is-bytes.ts';

const HASH_DIGITS = 64;
const DASH = '-'.charCodeAt(0);

/**
 * The hashes of the files that saved documents may name. Yjs writes a file's name verbatim, so a search for the dash
 * between hash and size finds them all without opening a document. There can be false positives.
 */
export function fileHashesIn(values: readonly unknown[]): ReadonlySet<string> {
  const hashes = new Set<string>();
  for (const bytes of values.filter(isBytes))
    for (let at = bytes.indexOf(DASH, HASH_DIGITS); at >= 0; at = bytes.indexOf(DASH, at + 1)) {
      const before = bytes.subarray(at - HASH_DIGITS, at);
      if (before.every(isHexDigit)) hashes.add(String.fromCharCode(...before));
    }
  return hashes;
}

export function hashOfFile(file: string): string {
  return file.slice(0, HASH_DIGITS);
}

function isHexDigit(code: number): boolean {
  return (code >= 0x30 && code <= 0x39) || (code >= 0x61 && code <= 0x66);
}
