/** The keys and names that follow from a device's identity, and from the secrets of outboxes. */
import { etc, Point } from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { primitives } from '../../../base/crypto/index.ts';
import { deriveKey, outboxSecretOf } from '../../../base/crypto/labelled-keys.ts';
import { isWeakEd25519Key } from '../../../base/crypto/weak-keys.ts';
import { ID_BYTES, readHex, writeHex, type PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { outboxIdOf } from '../../keepers/outbox-wire.ts';

export interface PairKeys {
  readonly write: Uint8Array;
  readonly read: Uint8Array;
}

/** An agent's rumors obey `hear` and `tell`, its lasting pokes do not, and no friend reads its records for backups. */
export type ChainKind = 'rumors' | 'pokes' | 'backup';

/** Each costs an X25519 to compute again (our choice). */
const MAX_CACHED = 4_096;
const P: bigint = 2n ** 255n - 19n;

export class OutboxKeys {
  /** Only friends get it. It follows from the seed, so a device that has lost its database finds its outbox again. */
  readonly secret: Uint8Array;
  readonly #scalar: Uint8Array;
  readonly #own: Uint8Array;
  readonly #network: string;
  readonly #pairs = new Map<PeerId, PairKeys | undefined>();
  readonly #ahead: ((point: Uint8Array) => Promise<Uint8Array | undefined>) | undefined;

  constructor(seed: Uint8Array, network: string) {
    this.secret = outboxSecretOf(seed, network);
    this.#scalar = sha512(seed).slice(0, 32);
    this.#own = primitives().ed25519PublicKey(seed);
    this.#network = network;
    this.#ahead = primitives().x25519Ahead?.(this.#scalar);
  }

  /** Lets WebCrypto fill the cache of {@link pairWith}. `undefined` if there is nothing to wait for. */
  prepare(peers: readonly PeerId[]): Promise<unknown> | undefined {
    const lacking = this.#ahead === undefined ? [] : [...new Set(peers)].filter((peer) => !this.#pairs.has(peer));
    const prepare = async (peer: PeerId): Promise<void> => {
      const { other, point } = this.#pointOf(peer);
      const shared = point && (await this.#ahead?.(point));
      if (shared !== undefined) keepNewest(this.#pairs.set(peer, this.#pairOf(shared, other)), MAX_CACHED);
    };
    return lacking.length === 0 ? undefined : Promise.all(lacking.map(prepare));
  }

  /** `undefined` for the own id, and for one that is not canonical, not on the curve, or of small order. */
  pairWith(peer: PeerId): PairKeys | undefined {
    if (!this.#pairs.has(peer)) keepNewest(this.#pairs.set(peer, this.#derive(peer)), MAX_CACHED);
    return this.#pairs.get(peer);
  }

  #derive(peer: PeerId): PairKeys | undefined {
    const { other, point } = this.#pointOf(peer);
    const shared = point && primitives().x25519(this.#scalar, point);
    return shared && this.#pairOf(shared, other);
  }

  #pointOf(peer: PeerId): { readonly other: Uint8Array; readonly point: Uint8Array | undefined } {
    const other = new Uint8Array(ID_BYTES);
    writeHex(peer, other, 0);
    return { other, point: primitives().isSame(other, this.#own) ? undefined : montgomeryOf(other) };
  }

  #pairOf(shared: Uint8Array, other: Uint8Array): PairKeys {
    // Up to 16 ids give one shared secret, so both ids enter the key.
    return {
      write: deriveKey(shared, 'outbox pair', this.#network, this.#own, other),
      read: deriveKey(shared, 'outbox pair', this.#network, other, this.#own),
    };
  }
}

/** The relay gets this with each write, and checks the outbox's id against the link's peer. */
export function proofOf(secret: Uint8Array): Uint8Array {
  return deriveKey(secret, 'outbox proof');
}

export function storeIdOf(owner: PeerId, secret: Uint8Array): string {
  return outboxIdOf(owner, proofOf(secret));
}

export function contextOf(kind: ChainKind, topic: string): string {
  return `${kind} ${topic}`;
}

export function kindIn(context: string): ChainKind {
  return context.slice(0, context.indexOf(' ')) as ChainKind;
}

export function chainNameOf(secret: Uint8Array, context: string): string {
  return readHex(deriveKey(secret, 'outbox chain', context), 0, 8);
}

/** The X25519 form of an Ed25519 public key (RFC 7748, section 4.1): u = (1 + y) / (1 - y). */
function montgomeryOf(key: Uint8Array): Uint8Array | undefined {
  if (isWeakEd25519Key(key)) return undefined;
  try {
    const { y } = Point.fromBytes(key, false).toAffine();
    const u = etc.mod((1n + y) * etc.invert(etc.mod(1n - y, P), P), P);
    return Uint8Array.from({ length: 32 }, (_, at) => Number((u >> BigInt(8 * at)) & 255n));
  } catch {
    return undefined;
  }
}
