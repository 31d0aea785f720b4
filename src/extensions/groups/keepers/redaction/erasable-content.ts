/**
 * Finds the messages in a delta of the message log (`built-in-replicas.ts` has its format), and overwrites their
 * content with zeros.
 */
import { concat } from '../../../../base/util/concat.ts';
import { encodePayload } from '../../../../marks/payload-cbor-codec.ts';
import { DETACHED_MESSAGES } from '../../messages/erasure/detached-content-format.ts';
import { idOf, type Entry } from '../../messages/message-log.ts';
import { AUTHOR_BYTES, headerOf } from '../../keys/keyring.ts';
import { listOf } from '../../messages/wire-format-codecs.ts';

/** The messages of a delta whose content can be erased: those in the v3 format, except take-backs. */
export function erasableIn(delta: Uint8Array): readonly Entry[] {
  return erasable(listOf(delta)).filter((entry) => entry !== undefined);
}

/**
 * Zeroes the content of these messages, and the salt, so that nobody can test a guess. All offsets stay, so each part
 * of the delta can be replaced separately. Readers count such a message as a gap until they have its take-back.
 */
export function blanked(delta: Uint8Array, ids: ReadonlySet<string>): Uint8Array {
  const list = listOf(delta);
  const blank = erasable(list).map((entry, i) => {
    if (entry === undefined || !ids.has(idOf(entry.author, entry.number))) return list[i]!;
    return Uint8Array.from(list[i]!).fill(0, headerOf(entry.signed).length - AUTHOR_BYTES);
  });
  return blank.every((one, i) => one === list[i]) ? delta : encodePayload(blank, Infinity);
}

/** For each element of a delta, its message if that has erasable content. */
function erasable(list: readonly Uint8Array[]): readonly (Entry | undefined)[] {
  let author: Uint8Array = new Uint8Array(0);
  return list.map((one) => {
    if (one.length === AUTHOR_BYTES) return void (author = one);
    const signed = concat([author, one]);
    const entry = headerOf(signed).length < signed.length ? DETACHED_MESSAGES.entryOf(signed) : undefined;
    return entry?.takeBack === undefined ? entry : undefined;
  });
}
