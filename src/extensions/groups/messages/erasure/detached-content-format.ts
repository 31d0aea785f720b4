/**
 * The message format of group protocol v3: a signed header that commits to a detached content.
 *
 *     header    author 32 · signature 64 · a CBOR byte string with the fields of a v2 message, in which the commitment
 *               takes the place of the data
 *     message   header · 0x00 · salt 16 · content
 *     erased    header · 0x01 · the signed take-back that covers it
 *     take-back header, with an empty commitment
 *
 * The hash chain's links, and the hashes by which changes name a message, cover the header alone, so erasing leaves the
 * hash chain whole. The commitment is a hash of the content and of 16 random bytes, the salt. The salt is erased with
 * the content, so the header cannot confirm a guess of that content. If a genuine header is followed by neither its
 * content nor a take-back of it, the entry is marked `isBlank`, and is not stored. Nothing here throws for bad bytes.
 */
import { concat } from '../../../../base/util/concat.ts';
import { primitives } from '../../../../base/crypto/index.ts';
import { readHex, writeHex } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { beforeDecoding, denseDataOf } from '../../../../marks/dense-data.ts';
import { dataIn, encodePayload, viewBytes } from '../../../../marks/payload-cbor-codec.ts';
import { tagOf } from '../../keys/group-credentials.ts';
import { bodyOf, isTakeBack, type Entry } from '../message-log.ts';
import { MAX_TAKE_BACK_BYTES } from '../tombstones.ts';
import { BODY_AT, hashOfMessage, headerOf, isDetached, hasValidSignature, MAX_BODY_BYTES } from '../../keys/keyring.ts';
import {
  capped,
  COUNTED_MESSAGES,
  entryIn,
  ownEntry,
  provenIn,
  withDense,
  type MessageCodec,
} from '../wire-format-codecs.ts';
import { isNamedBy } from './take-back-target-matcher.ts';

/** The values of the byte after a header, which says whether the content or a take-back follows. */
const CONTENT = 0;
const TAKE_BACK = 1;
const HASH_BYTES = 32;
const SALT_BYTES = 16;
const NONE = new Uint8Array(0);
const CONTENT_TAG = tagOf(3, 'content');

/** The v3 codec. It also reads messages from before the group's upgrade, which keep their format and signatures. */
export const DETACHED_MESSAGES: MessageCodec = {
  entryOf: (signed) => (isDetached(signed) ? read(signed)?.entry : COUNTED_MESSAGES.entryOf(signed)),

  entriesIn(list, contexts) {
    const [current, earlier] = [contexts.slice(0, 1), contexts.slice(1)];
    const isSigned = (bytes: Uint8Array): boolean =>
      hasValidSignature(isDetached(bytes) ? current : earlier, headerOf(bytes));
    const entryOf = (bytes: Uint8Array): Entry | undefined => {
      if (isDetached(bytes)) return checkedEntryOf(bytes);
      return earlier.length > 0 ? COUNTED_MESSAGES.entryOf(bytes) : undefined;
    };
    const entries = provenIn(list, entryOf, isSigned);
    if (entries.every(({ takeBack }) => takeBack === undefined)) return entries;
    // A delta usually includes the take-backs of its erased messages, which spares a signature check for each.
    const proven = new Set(entries.filter(isTakeBack).map(({ signed }) => hashOfMessage(signed)));
    return entries.filter(
      ({ takeBack }) =>
        takeBack === undefined || proven.has(hashOfMessage(takeBack.signed)) || isSigned(takeBack.signed),
    );
  },

  signed(position, fields, sign) {
    const { number, order, at, before } = position;
    const link = before === undefined ? NONE : primitives().sha256(headerOf(before.signed));
    const headerWith = (commitment: Uint8Array): Uint8Array =>
      sign(encodePayload(bodyOf(number, at, commitment, fields, link, order)));
    return ownEntry(
      capped(position),
      fields,
      link,
      isTakeBack(fields) ? headerWith(NONE) : withContent(fields.data, headerWith),
      DETACHED_MESSAGES,
    );
  },
};

/** The erased form of a message: its header, with the take-back in place of its salt and content. */
export function erased({ signed, seenAt }: Entry, takeBack: Entry): Entry {
  const { entry } = read(concat([headerOf(signed), Uint8Array.of(TAKE_BACK), takeBack.signed]))!;
  return Object.assign(entry, { seenAt });
}

function withContent(data: unknown, headerWith: (commitment: Uint8Array) => Uint8Array): Uint8Array {
  // One level of nesting stays free, as in v2, for the values that wrap a message's data.
  const content = encodePayload(data, MAX_BODY_BYTES, 1);
  const salt = primitives().randomBytes(SALT_BYTES);
  const commitment = new Uint8Array(HASH_BYTES);
  writeHex(primitives().sha256HexOf(concat([CONTENT_TAG, salt]), content), commitment, 0);
  return concat([headerWith(commitment), Uint8Array.of(CONTENT), salt, content]);
}

/** Checks the content against its commitment, or that the take-back names this message. If not, the entry is blank. */
function checkedEntryOf(signed: Uint8Array): Entry | undefined {
  const found = read(signed);
  if (found === undefined || isTakeBack(found.entry)) return found?.entry;
  const { entry, commitment, rest } = found;
  const isIntact =
    entry.takeBack === undefined
      ? entry.isBlank !== true && primitives().sha256HexOf(CONTENT_TAG, rest) === readHex(commitment, 0, HASH_BYTES)
      : isNamedBy(entry, entry.takeBack);
  return isIntact ? entry : blank(entry);
}

function blank(entry: Entry): Entry {
  return { ...entry, data: null, dense: undefined, takeBack: undefined, isBlank: true };
}

interface Parts {
  readonly entry: Entry;
  readonly commitment: Uint8Array;
  /** The salt and the content, or the take-back. */
  readonly rest: Uint8Array;
}

function read(signed: Uint8Array): Parts | undefined {
  const header = headerOf(signed);
  const fields = dataIn(viewBytes(header, BODY_AT));
  if (!Array.isArray(fields) || fields.length < 5) return undefined;
  const commitment: unknown = fields[2];
  const kind = signed[header.length];
  const rest = signed.subarray(header.length + 1);
  const heapBefore = beforeDecoding(signed);
  const data = kind === CONTENT ? dataIn(rest.subarray(SALT_BYTES)) : undefined;
  const entry = entryIn(fields, data ?? null, signed, HASH_BYTES);
  if (entry === undefined || entry.isUnreadable === true || !isBytes(commitment)) return undefined;
  const parts = { entry, commitment, rest };
  if (isTakeBack(entry)) return commitment.length === 0 && kind === undefined ? parts : undefined;
  if (commitment.length !== HASH_BYTES) return undefined;
  if (data !== undefined) {
    withDense(entry, denseDataOf(rest, heapBefore, contentDecoderOf)?.keep(data));
    return parts;
  }
  const takeBack = kind === TAKE_BACK ? takeBackOf(rest) : undefined;
  return { ...parts, entry: takeBack === undefined ? blank(entry) : Object.assign(entry, { takeBack }) };
}

function contentDecoderOf(rest: Uint8Array): () => unknown {
  return () => dataIn(rest.subarray(SALT_BYTES));
}

function takeBackOf(signed: Uint8Array): Entry | undefined {
  const entry = signed.length <= MAX_TAKE_BACK_BYTES ? DETACHED_MESSAGES.entryOf(signed) : undefined;
  return entry !== undefined && isTakeBack(entry) ? entry : undefined;
}
