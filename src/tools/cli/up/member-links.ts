/**
 * Implements the command-line option `hearsay up --update-all`, with which a node asks its peers for the address
 * records of their other peers in the same topic. This file keeps links open to the peers that the node learns of in
 * that way.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { NetworkLayer } from '../../../network/peers/network-layer.ts';

/** The most members to keep links to (our choice: it leaves most of the default 256 links for other uses). */
export const MAX_MEMBERS = 64;

type Network = Pick<NetworkLayer, 'learnRecord' | 'need'>;

export class MemberLinks {
  readonly #network: Network;
  /** The function that releases each member's link, ordered by when the node last heard of the member, oldest first. */
  readonly #releases = new Map<PeerId, () => void>();
  #isEnabled = false;

  constructor(network: Network) {
    this.#network = network;
  }

  /** Turns the links to members on or off. Turning them off releases them all. */
  enable(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
    if (isEnabled) return;
    for (const release of this.#releases.values()) release();
    this.#releases.clear();
  }

  /** Keeps a link to the peer with this address record, if enabled. An invalid record is ignored. */
  linkTo(record: Uint8Array): void {
    const peer = this.#isEnabled ? this.#network.learnRecord(record) : undefined;
    if (peer === undefined) return;
    const release = this.#releases.get(peer) ?? this.#network.need(peer, Symbol('member'));
    this.#releases.delete(peer);
    this.#releases.set(peer, release);
    if (this.#releases.size <= MAX_MEMBERS) return;
    const [oldest, releaseOldest] = this.#releases.entries().next().value!;
    this.#releases.delete(oldest);
    releaseOldest();
  }
}
