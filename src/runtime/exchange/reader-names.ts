/**
 * The people for whom the user has made a rumor, as one of the user's devices names them to another. That device may
 * have admitted others since, and forwards the rumor only to those named. A name is the start of an id, so that the
 * names of all friends fit an envelope. Sans-I/O.
 */
import { OWN_DEVICES } from '../../base/address-book.ts';
import { ID_BYTES, readHex, writeHex } from '../../base/ids.ts';

const NAME_BYTES = 8;
/** A device and its person for each peer that an app can know. */
const MAX_NAMES = 2_400;

export function encodeNames(ids: ReadonlySet<string>): Uint8Array {
  const names = new Uint8Array(NAME_BYTES * ids.size);
  for (const [index, id] of [...ids].sort().entries()) writeHex(id, names, NAME_BYTES * index, NAME_BYTES);
  return names;
}

/** The sorted readers of a rumor that has come with these names. The user's further devices get all but answers. */
export function readersNamedBy(names: Uint8Array): readonly string[] {
  const length = Math.min(MAX_NAMES, Math.floor(names.length / NAME_BYTES));
  const readers = Array.from({ length }, (_, index) => asReader(readHex(names, NAME_BYTES * index, NAME_BYTES)));
  return length === 0 ? [] : [...readers, OWN_DEVICES].sort();
}

/** The form in which an id's name stands among a rumor's readers. */
export function asReader(id: string): string {
  return id.slice(0, 2 * NAME_BYTES).padEnd(2 * ID_BYTES, '0');
}
