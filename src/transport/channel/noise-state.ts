/**
 * CipherState and SymmetricState of the Noise framework, for the suite 25519_ChaChaPoly_SHA256.
 * Source: noiseprotocol.org, revision 34, sections 4 and 5. Functions have the names of the spec.
 */
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';
import { assert } from '../../base/errors.ts';

/** The longest Noise message, during the handshake and after it (spec, section 3). */
export const MAX_NOISE_MESSAGE_BYTES = 65_535;

/** Length of every key: public, secret, cipher and pre-shared. */
export const KEY_BYTES = 32;

/** Length of the AEAD tag that encryption appends. */
export const TAG_BYTES = 16;

/** A shared empty array. */
export const NONE: Uint8Array<ArrayBuffer> = new Uint8Array(0);

/** A key and its nonce counter (Noise spec, section 5.1). Both ends must see the same messages in the same order. */
export class CipherState {
  #key: Uint8Array;
  #counter: number;
  readonly #nonce = new Uint8Array(12);

  /** @param counter the first nonce. Only tests start above 0. */
  constructor(key: Uint8Array, counter = 0) {
    this.#key = key;
    this.#counter = counter;
  }

  /**
   * Encrypts and authenticates one message under the next nonce: `EncryptWithAd` of the Noise spec.
   * @param scratch a buffer into which the ciphertext may be written if it fits, which saves an allocation
   * @returns the ciphertext, 16 bytes longer than the plaintext. Throws if that exceeds
   *   {@link MAX_NOISE_MESSAGE_BYTES}, or after 2^53 - 1 messages.
   */
  seal(plaintext: Uint8Array, associated: Uint8Array = NONE, scratch?: Uint8Array): Uint8Array {
    assert(plaintext.length <= MAX_NOISE_MESSAGE_BYTES - TAG_BYTES, 'a Noise message has at most 65,535 bytes');
    assert(this.#counter < Number.MAX_SAFE_INTEGER, 'a nonce is never used twice');
    const sealed = primitives().seal(this.#key, this.#nonceOf(this.#counter), plaintext, associated, scratch);
    this.#counter += 1;
    return sealed;
  }

  /**
   * Authenticates and decrypts the next message: `DecryptWithAd` of the Noise spec.
   * @returns `undefined`, and leaves the counter alone, if authentication fails, the message is too long or the counter
   *   is used up
   */
  open(sealed: Uint8Array, associated: Uint8Array = NONE): Uint8Array | undefined {
    if (sealed.length > MAX_NOISE_MESSAGE_BYTES || this.#counter >= Number.MAX_SAFE_INTEGER) return undefined;
    const plaintext = primitives().open(this.#key, this.#nonceOf(this.#counter), sealed, associated);
    if (plaintext !== undefined) this.#counter += 1;
    return plaintext;
  }

  /** Rekey. The old key cannot be computed from the new one. The counter continues. */
  rekey(): void {
    // "ENCRYPT(k, maxnonce, zerolen, zeros)", of which the first 32 bytes are the new key (section 4.2).
    this.#nonce.fill(0xff, 4);
    this.#key = primitives().seal(this.#key, this.#nonce, new Uint8Array(KEY_BYTES), NONE).subarray(0, KEY_BYTES);
  }

  /** "32 bits of zeros followed by little-endian encoding of n" (section 12.3). */
  #nonceOf(counter: number): Uint8Array {
    const low = counter % 2 ** 32;
    const high = (counter - low) / 2 ** 32;
    for (let i = 0; i < 4; i += 1) {
      this.#nonce[4 + i] = low >>> (8 * i);
      this.#nonce[8 + i] = high >>> (8 * i);
    }
    return this.#nonce;
  }
}

/** The chaining key `ck`, the transcript hash `h` and the current cipher (spec, section 5.2). */
export class SymmetricState {
  #ck: Uint8Array;
  #h: Uint8Array;
  #cipher: CipherState | undefined;

  constructor(protocolName: string) {
    const name = new TextEncoder().encode(protocolName);
    this.#h = name.length > 32 ? primitives().sha256(name) : concat([name, new Uint8Array(32 - name.length)]);
    this.#ck = this.#h;
  }

  /** Whether a cipher key has been derived yet, so that the next field of a handshake message is encrypted. */
  get hasKey(): boolean {
    return this.#cipher !== undefined;
  }

  mixKey(input: Uint8Array): void {
    const [ck, key] = hkdf(this.#ck, input);
    this.#ck = ck;
    this.#cipher = new CipherState(key);
  }

  mixHash(data: Uint8Array): void {
    this.#h = primitives().sha256(concat([this.#h, data]));
  }

  mixKeyAndHash(input: Uint8Array): void {
    const [ck, hash, key] = hkdf(this.#ck, input);
    this.#ck = ck;
    this.mixHash(hash);
    this.#cipher = new CipherState(key);
  }

  encryptAndHash(plaintext: Uint8Array): Uint8Array {
    const ciphertext = this.#cipher === undefined ? plaintext : this.#cipher.seal(plaintext, this.#h);
    this.mixHash(ciphertext);
    return ciphertext;
  }

  decryptAndHash(ciphertext: Uint8Array): Uint8Array | undefined {
    const plaintext = this.#cipher === undefined ? new Uint8Array(ciphertext) : this.#cipher.open(ciphertext, this.#h);
    this.mixHash(ciphertext);
    return plaintext;
  }

  /** @returns the initiator's sending state, then the responder's */
  split(): [CipherState, CipherState] {
    const [first, second] = hkdf(this.#ck, NONE);
    return [new CipherState(first), new CipherState(second)];
  }
}

/** The `HKDF` function of the Noise spec (section 4.3), always with three outputs. */
function hkdf(ck: Uint8Array, input: Uint8Array): [Uint8Array, Uint8Array, Uint8Array] {
  const { hmacSha256 } = primitives();
  const temp = hmacSha256(ck, input);
  const first = hmacSha256(temp, Uint8Array.of(1));
  const second = hmacSha256(temp, concat([first, Uint8Array.of(2)]));
  return [first, second, hmacSha256(temp, concat([second, Uint8Array.of(3)]))];
}
