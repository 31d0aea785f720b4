/**
 * Heads and versions of items (docs/protocol/items.md). An item has a key pair of its own, whose public key is its
 * address. So each device with the seed can replace it, and nobody needs to know its author. Sans-I/O.
 */
import type { Mark } from '../../../base/agent.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { deriveKey, transcript, uintBytes, uintIn } from '../../../base/crypto/labelled-keys.ts';
import { ID_BYTES, readHex, writeHex, type PeerId } from '../../../base/ids.ts';
import { concat } from '../../../base/util/concat.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';

/** Every signature and key covers these, so nothing made for one app is valid in another. */
export type Scope = readonly [network: string, app: string];

/** Says that an item's versions below `version` are over. Alone, it is a tombstone. */
export interface Head {
  readonly bytes: Uint8Array;
  readonly address: string;
  readonly version: number;
  /** The latest expiry of this and all earlier versions. */
  readonly keepUntil: number;
}

export interface Content {
  readonly expires: number;
  /** The item was made for a label, so its author's other devices must not flood it. */
  readonly isLabelled: boolean;
  readonly payload: Uint8Array;
  /** That of an earlier version. Deriving it again would take half of the time of an edit. */
  readonly replyKey?: Uint8Array | undefined;
}

export interface Version extends Content {
  readonly head: Head;
  readonly replyKey: Uint8Array;
  readonly proof: Uint8Array;
}

/** The mark, and the device that signs the version's rumor, if any. */
export interface Origin {
  readonly mark: Mark;
  readonly by?: PeerId | undefined;
}

/** The version of a withdrawal, which nothing can follow. */
export const FINAL: number = Number.MAX_SAFE_INTEGER;

const NUMBER_BYTES = 8;
const PROOF_BYTES = 64;
const VERSION_AT = ID_BYTES;
const KEEP_UNTIL_AT = VERSION_AT + NUMBER_BYTES;
const HEAD_PROOF_AT = KEEP_UNTIL_AT + NUMBER_BYTES;
const HEAD_BYTES = HEAD_PROOF_AT + PROOF_BYTES;
const FLAG_AT = HEAD_BYTES + NUMBER_BYTES;
const REPLY_KEY_AT = FLAG_AT + 1;
const PROOF_AT = REPLY_KEY_AT + ID_BYTES;
/** The bytes of a version before its payload. */
export const VERSION_BYTES: number = PROOF_AT + PROOF_BYTES;

/** @param hex an address or a peer id. Without one, the result is empty */
export function keyBytes(hex: string | undefined): Uint8Array {
  const bytes = new Uint8Array(hex === undefined ? 0 : ID_BYTES);
  if (hex !== undefined) writeHex(hex, bytes, 0);
  return bytes;
}

/** Reads 8 bytes. `undefined` unless they are a positive safe integer. */
export function countAt(bytes: Uint8Array, at: number): number | undefined {
  const value = uintIn(bytes.subarray(at, at + NUMBER_BYTES));
  return Number.isSafeInteger(value) && value > 0 ? value : undefined;
}

export function addressOf(seed: Uint8Array): string {
  return readHex(primitives().ed25519PublicKey(seed), 0);
}

export function replySecretOf(seed: Uint8Array): Uint8Array {
  return deriveKey(seed, 'item reply key');
}

export function signHead(scope: Scope, seed: Uint8Array, version: number, keepUntil: number): Head {
  const fields = { address: addressOf(seed), version, keepUntil };
  const proof = primitives().ed25519Sign(seed, headTranscript(scope, fields));
  const numbers = [version, keepUntil].map((number) => uintBytes(number, NUMBER_BYTES));
  return { ...fields, bytes: concat([keyBytes(fields.address), ...numbers, proof]) };
}

/** Never throws, and verifies nothing: most heads repeat what is known. */
export function parseHead(bytes: unknown): Head | undefined {
  if (!isBytes(bytes) || bytes.length !== HEAD_BYTES) return undefined;
  const version = countAt(bytes, VERSION_AT);
  const keepUntil = countAt(bytes, KEEP_UNTIL_AT);
  if (version === undefined || keepUntil === undefined) return undefined;
  return { bytes: new Uint8Array(bytes), address: readHex(bytes, 0), version, keepUntil };
}

export function isTrueHead(scope: Scope, head: Head): boolean {
  return primitives().ed25519Verify(...headProofOf(scope, head));
}

export function signVersion(scope: Scope, seed: Uint8Array, origin: Origin, head: Head, content: Content): Version {
  const body = { ...content, head, replyKey: content.replyKey ?? primitives().x25519PublicKey(replySecretOf(seed)) };
  return { ...body, proof: primitives().ed25519Sign(seed, bodyTranscript(scope, origin, body)) };
}

export function encodeVersion({ head, expires, isLabelled, replyKey, proof, payload }: Version): Uint8Array {
  const flag = Uint8Array.of(Number(isLabelled));
  return concat([head.bytes, uintBytes(expires, NUMBER_BYTES), flag, replyKey, proof, payload]);
}

/** Never throws, and verifies no signature. `payload` is a view of `bytes`. */
export function parseVersion(bytes: unknown): Version | undefined {
  if (!isBytes(bytes) || bytes.length < VERSION_BYTES) return undefined;
  const head = parseHead(bytes.subarray(0, HEAD_BYTES));
  const expires = countAt(bytes, HEAD_BYTES);
  const flag = bytes[FLAG_AT];
  if (head === undefined || head.version === FINAL || (flag !== 0 && flag !== 1)) return undefined;
  if (expires === undefined || expires > head.keepUntil) return undefined;
  return {
    head,
    expires,
    isLabelled: flag === 1,
    replyKey: new Uint8Array(bytes.subarray(REPLY_KEY_AT, PROOF_AT)),
    proof: new Uint8Array(bytes.subarray(PROOF_AT, VERSION_BYTES)),
    payload: bytes.subarray(VERSION_BYTES),
  };
}

export function isTrueVersion(scope: Scope, origin: Origin, version: Version): boolean {
  return isTrueHead(scope, version.head) && primitives().ed25519Verify(...bodyProofOf(scope, origin, version));
}

export type Proof = readonly [publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array];

export function headProofOf(scope: Scope, head: Head): Proof {
  return [keyBytes(head.address), headTranscript(scope, head), head.bytes.subarray(HEAD_PROOF_AT)];
}

export function bodyProofOf(scope: Scope, origin: Origin, version: Version): Proof {
  return [keyBytes(version.head.address), bodyTranscript(scope, origin, version), version.proof];
}

function headTranscript(scope: Scope, { address, version, keepUntil }: Omit<Head, 'bytes'>): Uint8Array {
  return transcript('item head', ...scope, keyBytes(address), version, keepUntil);
}

function bodyTranscript(scope: Scope, { mark, by }: Origin, body: Omit<Version, 'proof'>): Uint8Array {
  const { head, expires, replyKey, payload, isLabelled } = body;
  const fields = [mark, keyBytes(by), expires, replyKey, primitives().sha256(payload), Number(isLabelled)];
  return transcript('item body', headTranscript(scope, head), ...fields);
}
