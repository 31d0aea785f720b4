/**
 * The payload codec: canonical CBOR, a strict profile in which each value has exactly one encoding, so that equal data
 * get equal ids everywhere.
 *
 * The profile is RFC 8949 section 4.2.1 (shortest heads, definite lengths, map keys sorted by their encoded bytes),
 * and:
 * - The values are `null`, booleans, numbers, text, byte strings, arrays, and maps with text keys other than
 *   `__proto__`.
 * - A number is encoded as an integer if it is a safe one, else as the shortest exact float. `-0` becomes `0`, and
 *   there is one NaN.
 * - A bigint must be outside the safe integers and fit 64 bits. A smaller one would arrive as a number.
 * - `undefined` is left out of objects, as in JSON, and refused elsewhere. There are no tags and no other simple
 *   values.
 * - Containers nest at most 16 deep.
 *
 * Why not a library: cborg 6.1.5 writes most half-precision subnormals as singles and drops a leading U+FEFF when it
 * reads. Its strict mode accepts unsorted keys, overlong floats and unbounded depth. The tests compare this encoder
 * with cborg.
 */
export { dataIn, dataWithin, decodedHeapBytes, decodePayload, viewBytes, viewsIn } from './payload-cbor-decoder.ts';
export type { DecodedPayload, PayloadReason } from './payload-cbor-decoder.ts';
export { copyData, encodePayload, encodeToSend } from './payload-cbor-encoder.ts';
