/**
 * Hashes the peer that sent a rumor to a 16-bit tag, so that a flooded seen-set can evict the ids of the peer that sent
 * the most. Peers with the same tag count as one, which happens to two peers with a chance of at most 1 in 2^15. The
 * hash is keyed by a secret of this database, so a peer that floods this node cannot choose an id with the tag of
 * another peer. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { hashIndex, type IdHashKey } from './id-ring.ts';

export const SOURCES_SECRET_BYTES = 8;

/** The capacity of the tag cache, which is cleared when full. Our choice: four times `limits.maxLinks`. */
const MAX_KNOWN = 1_024;

/**
 * Hashes peer ids to tags from 1 to 2^16 - 1. Tag 0 stands for this node's own rumors, and for rumor ids that were
 * stored without a sender: with the `pass` option, or under database schema 1.
 */
export class SenderHashTags {
  readonly #key: IdHashKey;
  readonly #known: Map<PeerId, number> = new Map();

  /** @param secret the key of the hash function: {@link SOURCES_SECRET_BYTES} random bytes */
  constructor(secret: Uint8Array) {
    const view = new DataView(secret.buffer, secret.byteOffset, secret.byteLength);
    this.#key = [view.getUint32(0) | 1, view.getUint32(4) | 1];
  }

  readonly tagOf = (peer: PeerId | undefined): number => {
    if (peer === undefined) return 0;
    const known = this.#known.get(peer);
    if (known !== undefined) return known;
    const first = Number.parseInt(peer.slice(0, 8), 16);
    const second = Number.parseInt(peer.slice(8, 16), 16);
    const tag = Math.max(hashIndex(first, second, this.#key, 16), 1);
    if (this.#known.size >= MAX_KNOWN) this.#known.clear();
    this.#known.set(peer, tag);
    return tag;
  };
}
