/**
 * Sealed replies (docs/protocol/items.md). Both directions of a conversation derive from X25519 of the replier's key
 * and the item's reply key, as in HPKE's bidirectional encryption (RFC 9180, section 9.8). Sans-I/O.
 */
import { verifyAgent } from '../../../base/agent-signature-verifier.ts';
import type { Mark } from '../../../base/agent.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { deriveKey, transcript, uintBytes } from '../../../base/crypto/labelled-keys.ts';
import { ID_BYTES, isPeerId, readHex, type PeerId } from '../../../base/ids.ts';
import { concat } from '../../../base/util/concat.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import type { Author } from '../../../marks/define-marks.ts';
import { isMark } from '../../../marks/name-validation.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { countAt, keyBytes, replySecretOf, type Scope } from './item-format.ts';

/** A reply as forwarders see it. */
export interface SealedReply {
  readonly bytes: Uint8Array;
  /** Covers all its bytes, so that junk cannot displace it. */
  readonly id: string;
  /** The item's address, or the id of the replier's message that the author answers. */
  readonly to: string;
  /** The replier's public key. */
  readonly conversation: string;
  readonly expires: number;
}

export interface ReplyContent {
  readonly mark: Mark;
  readonly payload: Uint8Array;
  readonly sentAt: number;
  readonly by?: PeerId | undefined;
}

/** One side of a conversation. */
export interface ConversationKeys {
  readonly scope: Scope;
  readonly item: string;
  readonly conversation: string;
  readonly write: Uint8Array;
  readonly read: Uint8Array;
}

export const NONCE_BYTES = 16;
/** The latest `sentAt`: the end of the range of `Date`. */
export const MAX_TIME = 8.64e15;
/** Our choice: a reply then fits a lasting poke, also between the user's devices. */
export const MAX_REPLY_PAYLOAD_BYTES: number = 8 * 1_024;

const EXPIRES_AT = 2 * ID_BYTES;
const HEADER_BYTES = EXPIRES_AT + 8 + NONCE_BYTES;
const TAG_BYTES = 16;
/** With room for the header, the mark and a signature. */
const MAX_BYTES = MAX_REPLY_PAYLOAD_BYTES + 512;
/** Each key encrypts one message. */
const ZERO_NONCE = new Uint8Array(12);
const NOTHING = new Uint8Array(0);

/** `undefined` for a reply key of small order. */
export function replierKeys(
  scope: Scope,
  item: string,
  replyKey: Uint8Array,
  secret: Uint8Array,
): ConversationKeys | undefined {
  const conversation = readHex(primitives().x25519PublicKey(secret), 0);
  const shared = primitives().x25519(secret, replyKey);
  return shared && keysOf({ scope, item, conversation }, shared, replyKey, 'replier', 'author');
}

/** `undefined` for a replier's key of small order. */
export function authorKeys(
  scope: Scope,
  item: string,
  seed: Uint8Array,
  conversation: string,
): ConversationKeys | undefined {
  const secret = replySecretOf(seed);
  const shared = primitives().x25519(secret, keyBytes(conversation));
  const replyKey = primitives().x25519PublicKey(secret);
  return shared && keysOf({ scope, item, conversation }, shared, replyKey, 'author', 'replier');
}

/** @param author signs the reply, if given */
export function sealReply(
  keys: ConversationKeys,
  { to, expires, nonce }: { readonly to: string; readonly expires: number; readonly nonce: Uint8Array },
  content: ReplyContent,
  author?: Author,
): SealedReply {
  const header = concat([keyBytes(to), keyBytes(keys.conversation), uintBytes(expires, 8), nonce]);
  const proof = author === undefined ? [] : [author.our, author.sign(signedPart(keys, header, content))];
  const plain = encodePayload([content.mark, content.payload, content.sentAt, ...proof]);
  const bytes = concat([header, primitives().seal(messageKey(keys.write, header), ZERO_NONCE, plain, NOTHING)]);
  return { bytes, id: idOf(bytes), to, conversation: keys.conversation, expires };
}

/** Never throws. */
export function parseReply(bytes: unknown): SealedReply | undefined {
  if (!isBytes(bytes) || bytes.length < HEADER_BYTES + TAG_BYTES || bytes.length > MAX_BYTES) return undefined;
  const expires = countAt(bytes, EXPIRES_AT);
  if (expires === undefined) return undefined;
  const conversation = readHex(bytes, ID_BYTES);
  return { bytes: new Uint8Array(bytes), id: idOf(bytes), to: readHex(bytes, 0), conversation, expires };
}

/** Never throws. `undefined` unless the other side has sealed it, and any signature is true. */
export function openReply(keys: ConversationKeys, { bytes }: SealedReply): ReplyContent | undefined {
  const header = bytes.subarray(0, HEADER_BYTES);
  const plain = primitives().open(messageKey(keys.read, header), ZERO_NONCE, bytes.subarray(HEADER_BYTES), NOTHING);
  const fields = plain && dataIn(plain);
  if (!Array.isArray(fields)) return undefined;
  const [mark, payload, sentAt, by, signature] = fields as readonly unknown[];
  const content = { mark, payload, sentAt };
  if (!isReplyContent(content)) return undefined;
  if (fields.length === 3) return content;
  if (!isPeerId(by) || !isBytes(signature)) return undefined;
  const [, app] = keys.scope;
  return verifyAgent(by, app, signedPart(keys, header, content), signature) ? { ...content, by } : undefined;
}

export function isReplyContent(content: Partial<Record<keyof ReplyContent, unknown>>): content is ReplyContent {
  const { mark, payload, sentAt, by } = content;
  if (typeof mark !== 'string' || !isMark(mark) || (by !== undefined && !isPeerId(by))) return false;
  return isBytes(payload) && payload.length <= MAX_REPLY_PAYLOAD_BYTES && isTime(sentAt);
}

function isTime(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= MAX_TIME;
}

function keysOf(
  names: Omit<ConversationKeys, 'write' | 'read'>,
  shared: Uint8Array,
  replyKey: Uint8Array,
  own: string,
  other: string,
): ConversationKeys {
  const fields = [...names.scope, keyBytes(names.item), keyBytes(names.conversation), replyKey];
  const keyOf = (role: string): Uint8Array => deriveKey(shared, 'reply', ...fields, role);
  return { ...names, write: keyOf(own), read: keyOf(other) };
}

function messageKey(key: Uint8Array, header: Uint8Array): Uint8Array {
  return deriveKey(key, 'reply message', header);
}

/** Covers the header, so that the receiver cannot move the signature into another conversation. */
function signedPart({ scope, item }: ConversationKeys, header: Uint8Array, content: ReplyContent): Uint8Array {
  const { mark, sentAt, payload } = content;
  return transcript('reply author', ...scope, keyBytes(item), header, mark, sentAt, primitives().sha256(payload));
}

function idOf(bytes: Uint8Array): string {
  return primitives().sha256Hex(transcript('reply id', bytes));
}
