/** The cryptographic primitives from node:crypto. Timings in comments were measured with Node 20. */
import crypto, {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  randomBytes,
  randomFillSync,
  scrypt,
  sign,
  verify,
  type KeyObject,
} from 'node:crypto';
import { assert } from '../errors.ts';
import { keepNewest } from '../util/fifo-eviction.ts';
import { MAX_UNPOOLED_BYTES, lend } from '../util/buffer-pool.ts';
import { nobleAead } from './noble-aead.ts';
import type { Primitives } from './primitives.ts';
import { isWeakEd25519Key, isWeakSignature, isWeakX25519Key } from './weak-keys.ts';

type Curve = 'Ed25519' | 'X25519';

// `hash` is not imported by name: unsupported versions of Node lack it, and must reach the error in platform/node.ts.
const { hash } = crypto;

/** The most Ed25519 public keys that are cached as `KeyObject`s: as many as a group can have devices. */
const MAX_CACHED_KEYS = 256;
/** Up to this size, hashing a concatenation is faster than streaming. At 16 KiB both take 12 µs. */
const MAX_JOINED_BYTES: number = 16 * 1024;
/** Nonces and salts up to this size come from a batch. Secret keys are longer, and come straight from the CSPRNG. */
const MAX_BATCHED_BYTES = 16;
const BATCH_BYTES = 2_048;
const AEAD = 'chacha20-poly1305';
const TAG_BYTES = 16;
const AEAD_OPTIONS = { authTagLength: TAG_BYTES } as const;

/** Creates the primitives. Their results are byte for byte those of noble.ts. */
export function makePrimitives(): Primitives {
  return { isSame, ...digests(), ...signatures(), ...agreement(), ...(hasAead() ? aead() : nobleAead) };
}

/** Electron's `node:crypto` lacks the cipher. */
function hasAead(): boolean {
  try {
    createCipheriv(AEAD, new Uint8Array(32), new Uint8Array(12), AEAD_OPTIONS);
    return true;
  } catch {
    return false;
  }
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && Buffer.compare(a, b) === 0;
}

function digests(): Pick<
  Primitives,
  'sha256' | 'sha256Hex' | 'sha256HexOf' | 'sha256OfText' | 'hmacSha256' | 'randomBytes' | 'scrypt'
> {
  return {
    sha256: (data) => hash('sha256', data, 'buffer'),
    sha256Hex: (data) => hash('sha256', data, 'hex'),
    sha256HexOf: joinedHashes(),
    sha256OfText: textHashes(),
    hmacSha256: (key, data) => createHmac('sha256', key).update(data).digest(),
    randomBytes: batchedRandomBytes(),
    scrypt: (password, salt, log2Cost) => {
      // scrypt needs a little more than 2^10 N bytes. Node's default limit is 2^25.
      const options = { N: 2 ** log2Cost, r: 8, p: 1, maxmem: 2 ** (log2Cost + 11) };
      return new Promise((resolve, reject) =>
        scrypt(password, salt, 32, options, (error, key) => (error === null ? resolve(key) : reject(error))),
      );
    },
  };
}

/** Allocating a Buffer for a digest takes longer than hashing a short text. A slice of a string would retain it. */
function textHashes(): Primitives['sha256OfText'] {
  const start = Buffer.alloc(12);
  return (text) => {
    const digest = hash('sha256', text, 'binary');
    for (let at = 0; at < start.length; at += 1) start[at] = digest.charCodeAt(at);
    return start.toString('base64');
  };
}

function joinedHashes(): Primitives['sha256HexOf'] {
  const scratch = new ArrayBuffer(MAX_JOINED_BYTES);
  return (head, rest) => {
    const length = head.length + rest.length;
    if (length > MAX_JOINED_BYTES) return createHash('sha256').update(head).update(rest).digest('hex');
    const joined = new Uint8Array(scratch, 0, length);
    joined.set(head);
    joined.set(rest, head.length);
    const digest = hash('sha256', joined, 'hex');
    joined.fill(0); // Wipes the scratch buffer, since `head` or `rest` may be a secret.
    return digest;
  };
}

/** Serves short requests from a batch, as `randomUUID` does: a call to OpenSSL costs the same for 16 bytes or all. */
function batchedRandomBytes(): Primitives['randomBytes'] {
  const batch = new Uint8Array(BATCH_BYTES);
  let used = BATCH_BYTES;
  return (length) => {
    if (length > MAX_BATCHED_BYTES) return randomBytes(length);
    if (used + length > BATCH_BYTES) {
      randomFillSync(batch);
      used = 0;
    }
    const bytes = batch.slice(used, used + length);
    batch.fill(0, used, used + length);
    used += length;
    return bytes;
  };
}

function signatures(): Pick<Primitives, 'ed25519PublicKey' | 'ed25519Sign' | 'ed25519Verify'> {
  const secretKey = secretKeys('Ed25519');
  const authors = new Map<string, KeyObject>();
  return {
    ed25519PublicKey: (seed) => publicBytes(secretKey(seed)),
    ed25519Sign: (seed, message) => sign(null, message, secretKey(seed)),
    ed25519Verify(publicKey, message, signature) {
      if (publicKey.length !== 32 || signature.length !== 64 || isWeakSignature(signature)) return false;
      const name = base64Url(publicKey);
      if (!authors.has(name)) {
        if (isWeakEd25519Key(publicKey)) return false;
        authors.set(name, importPublic('Ed25519', publicKey));
        keepNewest(authors, MAX_CACHED_KEYS);
      }
      // OpenSSL itself refuses an S that is not reduced.
      return verify(null, message, authors.get(name)!, signature);
    },
  };
}

function agreement(): Pick<Primitives, 'x25519PublicKey' | 'x25519'> {
  const secretKey = secretKeys('X25519');
  return {
    x25519PublicKey: (secret) => publicBytes(secretKey(secret)),
    x25519(secret, publicKey) {
      assert(publicKey.length === 32, 'an X25519 public key has 32 bytes');
      if (isWeakX25519Key(publicKey)) return undefined;
      return diffieHellman({ privateKey: secretKey(secret), publicKey: importPublic('X25519', publicKey) });
    },
  };
}

function aead(): Pick<Primitives, 'seal' | 'open'> {
  return {
    seal(key, nonce, plaintext, associated, scratch) {
      const sealed = outputBuffer(plaintext.length + TAG_BYTES, scratch);
      const cipher = createCipheriv(AEAD, key, nonce, AEAD_OPTIONS);
      if (associated.length > 0) cipher.setAAD(associated, { plaintextLength: plaintext.length });
      sealed.set(cipher.update(plaintext));
      cipher.final(); // Returns nothing, because a stream cipher holds nothing back.
      sealed.set(cipher.getAuthTag(), plaintext.length);
      return sealed;
    },
    open(key, nonce, sealed, associated) {
      const length = sealed.length - TAG_BYTES;
      if (length < 0) return undefined;
      const decipher = createDecipheriv(AEAD, key, nonce, AEAD_OPTIONS);
      decipher.setAuthTag(sealed.subarray(length));
      if (associated.length > 0) decipher.setAAD(associated, { plaintextLength: length });
      const plaintext = decipher.update(sealed.subarray(0, length));
      try {
        decipher.final();
      } catch {
        return undefined;
      }
      return plaintext;
    },
  };
}

function outputBuffer(length: number, scratch: Uint8Array | undefined): Uint8Array {
  if (scratch !== undefined && length <= scratch.length) return scratch.subarray(0, length);
  return length > MAX_UNPOOLED_BYTES ? Buffer.from(lend(length), 0, length) : Buffer.allocUnsafeSlow(length);
}

/** Imports a public key as JWK, in 7 µs. DER would take OpenSSL 3 about 90 µs. */
function importPublic(crv: Curve, bytes: Uint8Array): KeyObject {
  return createPublicKey({ key: { kty: 'OKP', crv, x: base64Url(bytes) }, format: 'jwk' });
}

/** The PKCS #8 header that precedes the 32 bytes of a secret key (RFC 8410, section 7). */
const PKCS8_HEADS: Readonly<Record<Curve, Uint8Array>> = {
  Ed25519: Buffer.from('302e020100300506032b657004220420', 'hex'),
  X25519: Buffer.from('302e020100300506032b656e04220420', 'hex'),
};

/**
 * Caches imported secret keys: importing takes up to ten times as long as using one (OpenSSL 3.0). The cache is weak,
 * or an ephemeral key would outlive its handshake.
 */
function secretKeys(crv: Curve): (secret: Uint8Array) => KeyObject {
  const kept = new WeakMap<Uint8Array, { readonly digest: string; readonly key: KeyObject }>();
  return (secret) => {
    assert(secret.length === 32, 'a secret key has 32 bytes');
    const digest = hash('sha256', secret, 'hex');
    const known = kept.get(secret);
    if (known?.digest === digest) return known.key; // The digest differs if the array was overwritten.
    // Imports as DER, because a JWK must include the public key, which is not known yet.
    const der = Buffer.concat([PKCS8_HEADS[crv], secret]);
    const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
    der.fill(0);
    kept.set(secret, { digest, key });
    return key;
  };
}

function publicBytes(secretKey: KeyObject): Uint8Array {
  return Buffer.from(secretKey.export({ format: 'jwk' }).x ?? '', 'base64url');
}

function base64Url(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64url');
}
