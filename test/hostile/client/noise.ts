/** The dialler's side of the handshake, and the keys that come of it, as docs/protocol describes them. */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  scryptSync,
  sign,
  verify,
  type KeyObject,
} from 'node:crypto';

const TAG_BYTES = 16;
const KEY_BYTES = 32;
const DAY_MS = 86_400_000;
const REKEY_FRAMES = 2 ** 16;
const REKEY_BYTES = 2 ** 30;

export type Curve = 'ed25519' | 'x25519';

export interface Keys {
  readonly secret: KeyObject;
  /** 32 bytes. */
  readonly id: Buffer;
}

export interface Network {
  readonly id: string;
  readonly password?: string;
}

/** What a dialler says of its version. */
export interface Version {
  /** The versions that it speaks, rising. */
  readonly speaks: readonly number[];
  /** Follows the certificate. */
  readonly more: Buffer;
}

const CURRENT: Version = { speaks: [3], more: Buffer.alloc(0) };
const CERTIFICATE_BYTES = 144;

export function newKeys(curve: Curve): Keys {
  const { privateKey } = curve === 'ed25519' ? generateKeyPairSync('ed25519') : generateKeyPairSync('x25519');
  return { secret: privateKey, id: rawOf(privateKey) };
}

export function publicKey(curve: Curve, raw: Buffer): KeyObject {
  return createPublicKey({
    key: { kty: 'OKP', crv: curve === 'ed25519' ? 'Ed25519' : 'X25519', x: raw.toString('base64url') },
    format: 'jwk',
  });
}

export function sha256(...parts: readonly (Buffer | string)[]): Buffer {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest();
}

export function hmac(key: Buffer, ...parts: readonly Buffer[]): Buffer {
  const code = createHmac('sha256', key);
  for (const part of parts) code.update(part);
  return code.digest();
}

/** One direction of a connection. */
export class Cipher {
  #key: Buffer;
  #count = 0n;
  #frames = 0;
  #bytes = 0;

  constructor(key: Buffer) {
    this.#key = key;
  }

  seal(text: Buffer, more: Buffer = Buffer.alloc(0)): Buffer {
    const sealed = this.#sealed(this.#count, text, more);
    this.#counted(sealed.length);
    return sealed;
  }

  /** @throws if the other end did not seal this */
  open(sealed: Buffer, more: Buffer = Buffer.alloc(0)): Buffer {
    const cipher = createDecipheriv('chacha20-poly1305', this.#key, nonce(this.#count), { authTagLength: TAG_BYTES });
    cipher.setAAD(more, { plaintextLength: sealed.length - TAG_BYTES });
    cipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const text = Buffer.concat([cipher.update(sealed.subarray(0, -TAG_BYTES)), cipher.final()]);
    this.#counted(sealed.length);
    return text;
  }

  #counted(bytes: number): void {
    this.#count += 1n;
    this.#frames += 1;
    this.#bytes += bytes;
    if (this.#frames < REKEY_FRAMES && this.#bytes < REKEY_BYTES) return;
    this.#key = this.#sealed(2n ** 64n - 1n, Buffer.alloc(KEY_BYTES), Buffer.alloc(0)).subarray(0, KEY_BYTES);
    this.#frames = 0;
    this.#bytes = 0;
  }

  #sealed(count: bigint, text: Buffer, more: Buffer): Buffer {
    const cipher = createCipheriv('chacha20-poly1305', this.#key, nonce(count), { authTagLength: TAG_BYTES });
    cipher.setAAD(more, { plaintextLength: text.length });
    return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]);
  }
}

/** Dials with an identity. Call {@link hello}, then {@link answer} with the answerer's message. */
export class Handshake {
  readonly #identity: Keys;
  readonly #network: Network;
  readonly #version: Version;
  readonly #static = newKeys('x25519');
  readonly #ephemeral = newKeys('x25519');
  #hash: Buffer;
  #chain: Buffer;
  #cipher: Cipher | undefined;

  constructor(identity: Keys, network: Network, version: Version = CURRENT) {
    this.#identity = identity;
    this.#network = network;
    this.#version = version;
    const name = Buffer.from(
      network.password === undefined ? 'Noise_XX_25519_ChaChaPoly_SHA256' : 'Noise_XXpsk3_25519_ChaChaPoly_SHA256',
    );
    this.#chain = name.length > KEY_BYTES ? sha256(name) : name;
    this.#hash = this.#chain;
    this.#mixHash(Buffer.concat([Buffer.from('hearsay/1'), this.#versions(), Buffer.from(network.id)]));
  }

  /** The first message. */
  hello(): Buffer {
    const { password, id } = this.#network;
    this.#mixHash(this.#ephemeral.id);
    if (password !== undefined) this.#mixKey(this.#ephemeral.id);
    const start = Buffer.concat([this.#versions(), this.#ephemeral.id, this.#seal(Buffer.alloc(0))]);
    const key = sha256('hearsay/1 hello', Buffer.of(password === undefined ? 0 : 1), id);
    return Buffer.concat([start, hmac(key, start).subarray(0, 16)]);
  }

  /** Checks the answer. @returns the answerer's id, our last message, and the keys of both directions */
  answer(message: Buffer): {
    readonly peer: Buffer;
    readonly last: Buffer;
    readonly sending: Cipher;
    readonly receiving: Cipher;
  } {
    const theirs = publicKey('x25519', message.subarray(0, KEY_BYTES));
    this.#mixHash(message.subarray(0, KEY_BYTES));
    if (this.#network.password !== undefined) this.#mixKey(message.subarray(0, KEY_BYTES));
    this.#mixKey(shared(this.#ephemeral, theirs));
    const theirStatic = this.#open(message.subarray(32, 80));
    this.#mixKey(shared(this.#ephemeral, publicKey('x25519', theirStatic)));
    const peer = idIn(this.#open(message.subarray(80)).subarray(0, CERTIFICATE_BYTES), theirStatic);
    const sealedStatic = this.#seal(this.#static.id);
    this.#mixKey(shared(this.#static, theirs));
    this.#mixPassword();
    const last = Buffer.concat([sealedStatic, this.#seal(Buffer.concat([this.#certificate(), this.#version.more]))]);
    const [sending, receiving] = derive(this.#chain, Buffer.alloc(0));
    return { peer, last, sending: new Cipher(sending), receiving: new Cipher(receiving) };
  }

  #versions(): Buffer {
    const { speaks } = this.#version;
    return Buffer.of(speaks.length, ...speaks);
  }

  #certificate(): Buffer {
    const times = Buffer.alloc(16);
    times.writeBigUInt64BE(BigInt(Date.now()), 0);
    times.writeBigUInt64BE(BigInt(Date.now() + DAY_MS), 8);
    const stated = Buffer.concat([this.#identity.id, this.#static.id, times]);
    return Buffer.concat([
      stated,
      sign(null, Buffer.concat([Buffer.from('hearsay/1 noise-static'), stated]), this.#identity.secret),
    ]);
  }

  #mixHash(data: Buffer): void {
    this.#hash = sha256(this.#hash, data);
  }

  #mixKey(input: Buffer): void {
    const [chain, key] = derive(this.#chain, input);
    this.#chain = chain;
    this.#cipher = new Cipher(key);
  }

  #mixPassword(): void {
    const { password, id } = this.#network;
    if (password === undefined) return;
    const psk = scryptSync(password, `hearsay/1 network\0${id}`, KEY_BYTES, {
      N: 2 ** 15,
      r: 8,
      p: 1,
      maxmem: 2 ** 26,
    });
    const [chain, hash, key] = derive(this.#chain, psk);
    this.#chain = chain;
    this.#mixHash(hash);
    this.#cipher = new Cipher(key);
  }

  #seal(text: Buffer): Buffer {
    const sealed = this.#cipher?.seal(text, this.#hash) ?? text;
    this.#mixHash(sealed);
    return sealed;
  }

  #open(sealed: Buffer): Buffer {
    const text = this.#cipher?.open(sealed, this.#hash) ?? sealed;
    this.#mixHash(sealed);
    return text;
  }
}

/** HKDF, as Noise has it. */
function derive(chain: Buffer, input: Buffer): readonly [Buffer, Buffer, Buffer] {
  const key = hmac(chain, input);
  const first = hmac(key, Buffer.of(1));
  const second = hmac(key, first, Buffer.of(2));
  return [first, second, hmac(key, second, Buffer.of(3))];
}

function nonce(count: bigint): Buffer {
  const bytes = Buffer.alloc(12);
  bytes.writeBigUInt64LE(count, 4);
  return bytes;
}

function shared({ secret }: Keys, theirs: KeyObject): Buffer {
  return diffieHellman({ privateKey: secret, publicKey: theirs });
}

function idIn(certificate: Buffer, theirStatic: Buffer): Buffer {
  const id = certificate.subarray(0, KEY_BYTES);
  const stated = certificate.subarray(0, 80);
  const isSigned = verify(
    null,
    Buffer.concat([Buffer.from('hearsay/1 noise-static'), stated]),
    publicKey('ed25519', id),
    certificate.subarray(80),
  );
  if (!isSigned || !theirStatic.equals(certificate.subarray(KEY_BYTES, 64)))
    throw new Error('The answerer has a bad certificate.');
  return id;
}

function rawOf(key: KeyObject): Buffer {
  return Buffer.from(createPublicKey(key).export({ format: 'jwk' }).x ?? '', 'base64url');
}
