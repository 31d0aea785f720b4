/**
 * Turns the peer that brought an id into a tag of 16 bits. Peers with the same tag count as one in the seen-set, which
 * happens to two peers with a chance of at most 1 in 2^15. Tags depend on a secret of this database, so a flooder
 * cannot choose to share somebody's tag.
 */
import type { PeerId } from '../../base/ids.ts';
import { hashIndex } from './id-ring.ts';
import type { IdHashKey } from './id-ring.ts';

export const SOURCES_SECRET_BYTES = 8;

/** Tags in the cache, which is emptied when it is full. Our choice: four times `limits.maxLinks`. */
const MAX_KNOWN = 1_024;

/** Tags are from 1 to 2^16 - 1. 0 stands for our own rumors, and for ids from schema 1. */
export class SourceTags {
  readonly #key: IdHashKey;
  readonly #known: Map<PeerId, number> = new Map();

  /** @param secret {@link SOURCES_SECRET_BYTES} random bytes */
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
