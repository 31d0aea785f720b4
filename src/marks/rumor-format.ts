/**
 * The wire format of a rumor, and its content-derived id. The layout is: kind u8, length of the mark u8, the mark in
 * UTF-8, then the payload. The kind is a format version. All kinds share this layout, including future ones, so a node
 * can save a rumor of an unknown kind, and deliver it after an upgrade.
 *
 * Two rumors have the same id if their topic, mark and payload are the same: test/rules.md#same-data.
 */
import type { Mark } from '../base/agent.ts';
import { isBytes } from '../base/util/is-bytes.ts';
import { concat } from '../base/util/concat.ts';
import { primitives } from '../base/crypto/index.ts';
import { HearsayError } from '../base/errors.ts';
import { uncheckedRumorId, type RumorId } from '../base/ids.ts';
import { keepNewest } from '../base/util/fifo-eviction.ts';
import { Utf8DecodeCache } from './utf8-decode-cache.ts';
import { isMark, isName, MAX_NAME_BYTES } from './name-validation.ts';

/** The values of a rumor's first byte, its format version, that this release can read. */
export const KNOWN_KINDS: readonly number[] = [0];

const MARK_LENGTH_AT = 1;
const MARK_AT = 2;
const encoder = new TextEncoder();
/** Without `ignoreBOM` two byte strings would read as one mark. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const known = new Utf8DecodeCache(decodeMark);

/** A parsed rumor. `payload` is a view of `bytes`; neither may be modified. */
export interface WireRumor {
  readonly bytes: Uint8Array;
  /** The rumor's first byte, 0 to 255, which is its format version. */
  readonly kind: number;
  readonly mark: Mark;
  readonly payload: Uint8Array;
}

/** Why bytes are not a rumor. The names are stable: events and counters use them. */
export type RumorFault = 'not-bytes' | 'truncated' | 'bad-mark' | 'too-large' | 'wrong-id';

/** A one-entry cache of the encoded mark, since most apps send many messages with the same mark. */
let last: { readonly mark: Mark; readonly name: Uint8Array } = { mark: '', name: new Uint8Array(0) };

export function encodeRumor(mark: Mark, payload: Uint8Array): WireRumor {
  return encodeRumorInPlace(mark, (headroom) => concat([new Uint8Array(headroom), payload]));
}

/** Builds a rumor without copying its payload. @param encode returns the payload after `headroom` free bytes */
export function encodeRumorInPlace(mark: Mark, encode: (headroom: number) => Uint8Array): WireRumor {
  if (last.mark !== mark) last = { mark, name: encoder.encode(mark) };
  const { name } = last;
  const payloadAt = MARK_AT + name.length;
  const bytes = encode(payloadAt);
  bytes[0] = 0;
  bytes[MARK_LENGTH_AT] = name.length;
  bytes.set(name, MARK_AT);
  const payload = new Uint8Array(bytes.buffer, bytes.byteOffset + payloadAt, bytes.length - payloadAt);
  return { bytes, kind: 0, mark, payload };
}

/** Parses a peer's bytes. Never throws. @returns the rumor, or why the bytes are not one */
export function parseRumor(bytes: Uint8Array, maxPayloadBytes: number): WireRumor | RumorFault {
  const kind = bytes[0];
  const markLength = bytes[MARK_LENGTH_AT];
  if (kind === undefined || markLength === undefined || bytes.length < MARK_AT + markLength) return 'truncated';
  if (bytes.length - MARK_AT - markLength > maxPayloadBytes) return 'too-large';
  const mark = known.read(bytes, MARK_AT, markLength);
  return mark === undefined ? 'bad-mark' : { bytes, kind, mark, payload: bytes.subarray(MARK_AT + markLength) };
}

function decodeMark(utf8: Uint8Array): Mark | undefined {
  try {
    const mark = decoder.decode(utf8);
    return isMark(mark) ? mark : undefined;
  } catch {
    return undefined;
  }
}

/** The domain-separation tag of rumor ids. */
const DOMAIN = encoder.encode('hearsay/1 datum');

/** The capacity of each level of the prefix cache. Our choice: more topics, and marks per topic, than is typical. */
const MAX_KNOWN = 64;

/** A cache of the bytes that precede the payload in the hash input of a rumor's id, by topic and mark. */
const prefixes = new Map<string, Map<string, Uint8Array>>();

/**
 * Computes a rumor's id: SHA-256 of the domain tag, the topic and the mark, each with its length, and the payload.
 * @param topic 1 to 64 bytes of UTF-8.
 * @param mark 1 to 64 bytes of UTF-8. Check a peer's mark with `isMark` first.
 * @throws HearsayError `HEARSAY_BAD_DATA` for any other topic or mark.
 */
export function rumorId(topic: string, mark: string, payload: Uint8Array): RumorId {
  return uncheckedRumorId(primitives().sha256HexOf(prefixOf(topic, mark), payload));
}

function prefixOf(topic: string, mark: string): Uint8Array {
  const known = prefixes.get(topic)?.get(mark);
  if (known !== undefined) return known;
  const topicBytes = nameBytes('topic', topic);
  const markBytes = nameBytes('mark', mark);
  const made = Uint8Array.of(...DOMAIN, topicBytes.length, ...topicBytes, markBytes.length, ...markBytes);
  const marks = prefixes.get(topic) ?? putBounded(prefixes, topic, new Map<string, Uint8Array>());
  return putBounded(marks, mark, made);
}

function putBounded<T>(map: Map<string, T>, key: string, value: T): T {
  map.set(key, value);
  keepNewest(map, MAX_KNOWN);
  return value;
}

function nameBytes(field: string, name: string): Uint8Array {
  if (!isName(name))
    throw new HearsayError('HEARSAY_BAD_DATA', {
      field,
      rule: `to be 1 to ${MAX_NAME_BYTES} bytes of well-formed text`,
      value: name,
    });
  return encoder.encode(name);
}

/** Encodes a rumor for proxy passing: the remaining hops as a u8, then the rumor. */
export function passedRumor(rumor: Uint8Array, hops: number): Uint8Array {
  const bytes = new Uint8Array(1 + rumor.length);
  bytes[0] = hops;
  bytes.set(rumor, 1);
  return bytes;
}

/** Parses the output of {@link passedRumor}. Never throws. */
export function parsePassed(
  data: unknown,
  maxPayloadBytes: number,
): { readonly hops: number; readonly rumor: WireRumor } | RumorFault {
  if (!isBytes(data)) return 'not-bytes';
  const rumor = parseRumor(data.subarray(1), maxPayloadBytes);
  return typeof rumor === 'string' ? rumor : { hops: data[0]!, rumor };
}
