/**
 * Implements the command-line option `hearsay up --update-all`, with which a node asks its peers for the address
 * records of their other peers in the same topic. This file keeps links open to the peers that the node learns of in
 * that way.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { NetworkLayer } from '../../../network/peers/network-stack-assembly.ts';

/**
 * With the option `--update-all`, a node keeps links open to the peers that it learns of from other peers. This is the
 * maximum number of such links (our choice). By default a node may have 256 links in all, so most remain for other
 * uses.
 */
export const MAX_MEMBERS = 64;

type Network = Pick<NetworkLayer, 'learnRecord' | 'need'>;

export class MemberLinks {
  readonly #network: Network;
  /**
   * For each peer to which the option `--update-all` keeps a link open, the function that lets that link close. The
   * entries are ordered by when this node last received the peer's address record, oldest first, so that the oldest can
   * be evicted when there are too many.
   */
  readonly #releases = new Map<PeerId, () => void>();
  #isEnabled = false;

  constructor(network: Network) {
    this.#network = network;
  }

  /**
   * Turns on or off the behaviour of the option `--update-all`, which keeps links open to the peers that this node
   * learns of from other peers. Turning it off lets all of those links close, unless the node needs them for something
   * else.
   */
  enable(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
    if (isEnabled) return;
    for (const release of this.#releases.values()) release();
    this.#releases.clear();
  }

  /**
   * Keeps a link open to the peer whose address record another peer has shared. Does nothing if the option
   * `--update-all` is off, or if the record is invalid.
   */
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
