/**
 * The cryptography of groups: Ed25519 signatures, message hashes, and the keyring that encrypts envelopes
 * (docs/protocol/groups.md, "Signed values" and "Envelopes"; docs/protocol/keys.md).
 *
 *     signed    author 32 · signature 64 · body. The signature names the group, so it counts in no other one.
 *     envelope  key id 8 · nonce 12 · ChaCha20-Poly1305 of the content. The associated data is a label that
 *               names the envelope's purpose.
 *
 * Bodies are payloads (marks/payload-cbor-codec.ts).
 */
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { readHex, writeHex, type PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { sealedBoxTagOf, secretDigitsOf, tagOf } from './group-credentials.ts';
import type { KeeperStoreKeys } from '../keepers/client/remote-store-state.ts';
import { storeKeysAt } from './keeper-store-keys.ts';

/**
 * The associated data of an envelope: a stored message (`said`), an ephemeral one (`now`), or anti-entropy (`sync`). An
 * envelope for one use does not decrypt for another.
 */
export type EnvelopeUse = 'said' | 'now' | 'sync';

export const AUTHOR_BYTES = 32;
/** Bytes of the hash that links a message of group protocol v1 or v2 to the one before. */
export const LINK_BYTES = 16;
export const BODY_AT: number = AUTHOR_BYTES + 64;
/** The CBOR heads of byte strings with a length of one byte and of two. A v3 header is one, other bodies are not. */
const SHORT_HEADER = 0x58;
const LONG_HEADER = 0x59;
const KEY_ID_BYTES = 8;
const NONCE_BYTES = 12;
const CIPHERTEXT_AT: number = KEY_ID_BYTES + NONCE_BYTES;
/** Bytes of the permanent secret in a group's credentials, and of each epoch secret. */
export const SECRET_BYTES = 32;
/** The most group keys that a keyring retains. Messages that were in flight during a rotation need an earlier one. */
const MAX_KEYS = 16;
/** The largest signed body: a message of 1 MiB, with room for its number, its time and its hash link. */
export const MAX_BODY_BYTES: number = 2 ** 20 + 1_024;

const encoder = new TextEncoder();
const ASSOCIATED: Readonly<Record<EnvelopeUse, Uint8Array>> = {
  said: encoder.encode('said'),
  now: encoder.encode('now'),
  sync: encoder.encode('sync'),
};

export function newSecret(): Uint8Array {
  return new Uint8Array(primitives().randomBytes(SECRET_BYTES));
}

/** The first 16 bytes of the SHA-256, as 32 hex digits. */
export function shortHash(bytes: Uint8Array): string {
  return primitives()
    .sha256Hex(bytes)
    .slice(0, 2 * LINK_BYTES);
}

/** The first 16 bytes of the SHA-256 of a v1 or v2 message, by which the next links to it. Empty for the first one. */
export function linkTo(before: Uint8Array | undefined): Uint8Array {
  return before === undefined ? new Uint8Array(0) : primitives().sha256(before).slice(0, LINK_BYTES);
}

/** Whether a message has the format of group protocol v3, in which the content follows a signed header. */
export function isDetached(signed: Uint8Array): boolean {
  return signed[BODY_AT] === SHORT_HEADER || signed[BODY_AT] === LONG_HEADER;
}

/** The part of a message that its signature and its hash cover. Erasing the content leaves it as it is. */
export function headerOf(signed: Uint8Array): Uint8Array {
  if (!isDetached(signed)) return signed;
  const first = signed[BODY_AT + 1] ?? 0;
  const second = signed[BODY_AT + 2] ?? 0;
  return signed.subarray(0, BODY_AT + (signed[BODY_AT] === SHORT_HEADER ? 2 + first : 3 + first * 256 + second));
}

/** The hash by which changes and copies name a message: 64 hex digits in the format of v3, and 32 in earlier ones. */
export function hashOfMessage(signed: Uint8Array): string {
  return isDetached(signed) ? primitives().sha256Hex(headerOf(signed)) : shortHash(signed);
}

/** Half of a message's hash, for summaries. A collision only keeps the author's own entries from spreading. */
export function shortHashOfMessage(signed: Uint8Array): string {
  return shortHash(headerOf(signed));
}

/** Whether a hash link, in hex and of either length, names this message. */
export function isLinkTo(link: string, signed: Uint8Array): boolean {
  return link !== '' && primitives().sha256Hex(headerOf(signed)).startsWith(link);
}

/**
 * Returns the signer's id, the signature and the body in CBOR, concatenated.
 * @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`
 */
export function signed(our: PeerId, sign: (bytes: Uint8Array) => Uint8Array, body: unknown): Uint8Array {
  const encoded = encodePayload(body, MAX_BODY_BYTES);
  const bytes = new Uint8Array(BODY_AT + encoded.length);
  writeHex(our, bytes, 0);
  bytes.set(sign(encoded), AUTHOR_BYTES);
  bytes.set(encoded, BODY_AT);
  return bytes;
}

/** Whether the author's signature is valid in any of these signing contexts. */
export function hasValidSignature(contexts: readonly Uint8Array[], bytes: Uint8Array): boolean {
  if (bytes.length <= BODY_AT) return false;
  const [author, signature] = [bytes.subarray(0, AUTHOR_BYTES), bytes.subarray(AUTHOR_BYTES, BODY_AT)];
  const body = bytes.subarray(BODY_AT);
  return contexts.some((context) => primitives().ed25519Verify(author, concat([context, body]), signature));
}

/** Pre-verifies signed bytes with WebCrypto, so that {@link hasValidSignature} finds a cached result. For browsers. */
export async function preverify(context: Uint8Array, bytes: Uint8Array): Promise<void> {
  const [author, signature] = [bytes.subarray(0, AUTHOR_BYTES), bytes.subarray(AUTHOR_BYTES, BODY_AT)];
  await primitives().ed25519Preverify?.(author, concat([context, headerOf(bytes).subarray(BODY_AT)]), signature);
}

/** Interns the last author's id: its messages share one string, which maps then hash only once. */
let lastAuthor = { key: new Uint8Array(AUTHOR_BYTES), id: '0'.repeat(2 * AUTHOR_BYTES) };

export function authorOf(bytes: Uint8Array): PeerId {
  let same = 0;
  while (same < AUTHOR_BYTES && bytes[same] === lastAuthor.key[same]) same += 1;
  if (same < AUTHOR_BYTES) lastAuthor = { key: new Uint8Array(bytes.subarray(0, AUTHOR_BYTES)), id: readHex(bytes, 0) };
  return lastAuthor.id as PeerId;
}

/**
 * Decodes the value that follows the author and the signature in signed bytes.
 * @returns `undefined` if it is not valid canonical CBOR
 */
export function bodyOf(bytes: Uint8Array): unknown {
  return dataIn(bytes.subarray(BODY_AT));
}

interface Key {
  readonly id: Uint8Array;
  readonly secret: Uint8Array;
}

/**
 * The keys of a group. The group key derives from the group secret and all current epoch secrets. Each removal brings
 * an epoch secret that the removed member does not get.
 */
export class Keyring {
  readonly #groupSecret: Uint8Array;
  readonly #version: number;
  /** The epoch secrets, by each hash by which a statement may name them. */
  readonly #secrets = new Map<string, Uint8Array>();
  readonly #keys = new Map<string, Key>();
  /** The key that encrypts anti-entropy messages. It never rotates, so that a newcomer can use it. */
  readonly #syncKey: Key;
  #current: Key | undefined;

  constructor(first: Uint8Array, rules: number) {
    this.#groupSecret = first;
    this.#version = rules;
    this.#syncKey = this.#keyFor('group sync', []);
    this.#current = this.#learn([]);
  }

  /** The group key. `undefined` while this device lacks a current epoch secret. */
  get current(): object | undefined {
    return this.#current;
  }

  /** The hash by which statements name a secret. */
  hashOf(secret: Uint8Array): string {
    return primitives().sha256Hex(secret).slice(0, secretDigitsOf(this.#version));
  }

  /** Both names of a secret: {@link hashOf}, and the short hash that statements from before an upgrade to v3 use. */
  namesOf(secret: Uint8Array): readonly string[] {
    const hash = this.hashOf(secret);
    return [hash, hash.slice(0, 2 * LINK_BYTES)];
  }

  /**
   * Adds an epoch secret.
   * @returns whether it is new
   */
  add(secret: Uint8Array): boolean {
    const names = this.namesOf(secret);
    if (secret.length !== SECRET_BYTES || this.#secrets.has(names[0]!)) return false;
    for (const name of names) this.#secrets.set(name, secret);
    return true;
  }

  /** Adds only the secrets that these hashes name. @returns whether any is new */
  addNamed(secrets: readonly Uint8Array[], hashes: readonly string[]): boolean {
    const isNamed = (secret: Uint8Array): boolean => this.namesOf(secret).some((name) => hashes.includes(name));
    return secrets.filter((secret) => isNamed(secret) && this.add(secret)).length > 0;
  }

  get sealedBoxTag(): Uint8Array {
    return sealedBoxTagOf(this.#version);
  }

  has(hash: string): boolean {
    return this.#secrets.has(hash);
  }

  /** The epoch secrets with these hashes, as far as this device has them. */
  secrets(hashes: readonly string[]): readonly Uint8Array[] {
    return hashes.flatMap((hash) => this.#secrets.get(hash) ?? []);
  }

  /** Derives the group key from the current secrets with these hashes, in order. If one is missing, there is no key. */
  use(hashes: readonly string[]): void {
    const secrets = this.secrets(hashes);
    this.#current = secrets.length === hashes.length ? this.#learn(secrets) : undefined;
  }

  /**
   * The keys of the group's encrypted store at a keeper. `undefined` while this device lacks a current epoch secret.
   */
  storeAtKeeper(keeper: PeerId): KeeperStoreKeys | undefined {
    return this.#current && storeKeysAt(keeper, this.#current.secret);
  }

  /** The same for a member who knew only these epoch secrets. */
  storeUnder(secrets: readonly Uint8Array[], keeper: PeerId): KeeperStoreKeys {
    return storeKeysAt(keeper, this.#keyFor('group key', secrets).secret);
  }

  /** The keys of the group's encrypted store at a member. They never rotate, since a member serves only members. */
  storeAtMember(member: PeerId): KeeperStoreKeys {
    return storeKeysAt(member, this.#syncKey.secret);
  }

  /**
   * Encrypts content into an envelope.
   * @returns `undefined` if this `use` needs the group key, and this device lacks it
   */
  seal(use: EnvelopeUse, content: Uint8Array): Uint8Array | undefined {
    const key = use === 'sync' ? this.#syncKey : this.#current;
    if (key === undefined) return undefined;
    const nonce = primitives().randomBytes(NONCE_BYTES);
    const sealed = primitives().seal(key.secret, nonce, content, ASSOCIATED[use]);
    const bytes = new Uint8Array(CIPHERTEXT_AT + sealed.length);
    bytes.set(key.id);
    bytes.set(nonce, KEY_ID_BYTES);
    bytes.set(sealed, CIPHERTEXT_AT);
    return bytes;
  }

  /**
   * Decrypts an envelope, which consists of a key id, a nonce and the ciphertext.
   * @returns `undefined` for an unknown key or altered bytes
   */
  open(use: EnvelopeUse, bytes: Uint8Array): Uint8Array | undefined {
    const key = use === 'sync' ? this.#syncKey : this.#keys.get(readHex(bytes, 0, KEY_ID_BYTES));
    if (key === undefined || bytes.length < CIPHERTEXT_AT) return undefined;
    return primitives().open(
      key.secret,
      bytes.subarray(KEY_ID_BYTES, CIPHERTEXT_AT),
      bytes.subarray(CIPHERTEXT_AT),
      ASSOCIATED[use],
    );
  }

  #learn(secrets: readonly Uint8Array[]): Key {
    const key = this.#keyFor('group key', secrets);
    const name = readHex(key.id, 0, KEY_ID_BYTES);
    this.#keys.delete(name);
    this.#keys.set(name, key);
    keepNewest(this.#keys, MAX_KEYS);
    return key;
  }

  #keyFor(use: string, secrets: readonly Uint8Array[]): Key {
    const hashOf = (text: string, ...parts: readonly Uint8Array[]): Uint8Array =>
      primitives().sha256(concat([tagOf(this.#version, text), ...parts]));
    const secret = hashOf(use, this.#groupSecret, ...secrets);
    return { id: hashOf('group key id', secret).slice(0, KEY_ID_BYTES), secret };
  }
}
