/**
 * A node's identity: an Ed25519 key pair, derived from a seed that the platform stores. The seed is private: it never
 * shows in a property, in JSON, in an inspection or in an error message. I/O adapter.
 */
import { absoluteDir, Buffer, readSeed, writeSeed } from '#platform';
import { optionsOf } from '../base/argument-checks.ts';
import { primitives } from '../base/crypto/index.ts';
import { expect, HearsayError } from '../base/errors.ts';
import { readHex, type PeerId } from '../base/ids.ts';
import { isBytes } from '../base/util/is-bytes.ts';

/**
 * The key pair of a node. Anybody who has it can act as that peer, so keep it secret and backed up.
 * @category Networks
 */
export interface Identity {
  /** The id under which others know the node: `publicKey` in hex. */
  readonly id: PeerId;
  /** The Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  /**
   * Signs a message.
   * @returns an Ed25519 signature of 64 bytes. Start the message with a domain tag, and never sign bytes that a peer
   *   chose entirely.
   */
  sign(message: Uint8Array): Uint8Array;
}

const SEED_BYTES = 32;
const seeds = /* @__PURE__ */ new WeakMap<Identity, Uint8Array>();

/** Makes a new identity, in memory only. @category Networks */
export function createIdentity(): Identity {
  return new Ed25519Identity(primitives().randomBytes(SEED_BYTES));
}

/**
 * Makes the identity that belongs to a seed. The same seed always gives the same peer.
 * @throws HearsayError `HEARSAY_BAD_IDENTITY` unless the seed has 32 bytes
 * @category Networks
 */
export function identityFromSeed(seed: Uint8Array): Identity {
  if (!isBytes(seed) || seed.length !== SEED_BYTES) {
    throw new HearsayError('HEARSAY_BAD_IDENTITY', { field: 'seed', rule: 'to be 32 bytes', value: lengthOf(seed) });
  }
  return new Ed25519Identity(new Uint8Array(seed));
}

/**
 * Opens the identity in `<dir>/identity`. If there is none, makes one, and the directory too. A new identity is safely
 * on disk before this resolves. Two processes must not call it for one directory at the same time. A node's lock
 * prevents that.
 * @throws HearsayError `HEARSAY_BAD_IDENTITY` if the file is unreadable, readable by other users, or not an identity
 *   file;
 *   `HEARSAY_STORE_FAILED` if a new one cannot be written
 * @category Networks
 */
export async function openIdentity(
  dir: string,
  options?: { readonly allowGroupAccess?: boolean | undefined },
): Promise<Identity> {
  expect(typeof dir === 'string' && dir !== '', 'dir', 'to be the name of a directory', dir);
  const { allowGroupAccess } = optionsOf(options, ['allowGroupAccess']);
  const home = absoluteDir(dir);
  const kept = await readSeed(home, allowGroupAccess);
  if (kept !== undefined) return new Ed25519Identity(kept);
  const seed = primitives().randomBytes(SEED_BYTES);
  await writeSeed(home, seed);
  return new Ed25519Identity(seed);
}

/** Whether `peer` signed `message`. Never throws, whatever the signature is. */
export function verify(peer: PeerId, message: Uint8Array, signature: Uint8Array): boolean {
  return primitives().ed25519Verify(Buffer.from(peer, 'hex'), message, signature);
}

/** For the pair keys of the outbox. No public name exposes it. `undefined` for an identity of the app's own making. */
export function seedOf(identity: Identity): Uint8Array | undefined {
  return seeds.get(identity);
}

/** The id of a public key of 32 bytes. */
export function peerIdOf(publicKey: Uint8Array): PeerId {
  return readHex(publicKey, 0) as PeerId;
}

class Ed25519Identity implements Identity {
  readonly id: PeerId;
  readonly publicKey: Uint8Array;
  readonly #seed: Uint8Array;

  constructor(seed: Uint8Array) {
    this.#seed = seed;
    seeds.set(this, seed);
    this.publicKey = primitives().ed25519PublicKey(seed);
    this.id = peerIdOf(this.publicKey);
  }

  sign(message: Uint8Array): Uint8Array {
    // Node's crypto also signs strings, so they are accepted here.
    expect(ArrayBuffer.isView(message) || typeof message === 'string', 'message', 'to be a Uint8Array', typeof message);
    return primitives().ed25519Sign(this.#seed, message);
  }
}

function lengthOf(seed: unknown): string {
  return isBytes(seed) ? `${seed.length} bytes` : typeof seed;
}
