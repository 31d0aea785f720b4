/** Remembers why links failed or ended, for `explain` and a topic's events. */
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import type { NodeEvent } from '../../network/peers/node-events.ts';
import { TOO_OLD, tooOldError } from '../../transport/channel/failure-reasons.ts';

/** The most friends whose failed dial is retained (our choice: more than have a backlog). */
const MAX_FAILURES = 1_000;

export interface FailedDial {
  readonly address: string;
  readonly error: HearsayError;
}

type Network = Pick<NetworkLayer, 'addressesOf' | 'dialState' | 'isNear' | 'isPal' | 'known'>;

export class LinkRecords {
  readonly network: Network;
  readonly invites: { readonly inviters: readonly PeerId[] };
  /** The peer at each address of the option `keepers`, once it has answered. */
  readonly #keepers: Map<string, PeerId | undefined>;
  /** Only of pals and inviters, so that strangers crowd nobody out. A link ends an entry. */
  readonly #failures = new Map<PeerId, FailedDial>();
  #lastEnd: { readonly peer: PeerId; readonly reason: string } | undefined;

  constructor(network: Network, keepers: readonly string[], invites: LinkRecords['invites']) {
    this.network = network;
    this.invites = invites;
    this.#keepers = new Map(keepers.map((address) => [address, undefined]));
  }

  note(event: NodeEvent): void {
    if (event.type === 'bootstrapped' && this.#keepers.has(event.address)) this.#keepers.set(event.address, event.peer);
    if (event.type === 'link-down') this.#lastEnd = event;
    // The peer may have dialled, and have no address that this node could try.
    if (event.type === 'link-down' && event.reason === TOO_OLD)
      this.#failed(event.peer, { address: '', error: tooOldError() });
    if (event.type === 'link-up') this.#failures.delete(event.peer);
    if (event.type === 'dial-failed' && event.peer !== undefined) this.#failed(event.peer, event);
  }

  /** The reason of the last link that ended, if it was this peer's. `NeighborDown` follows that end at once. */
  endOf(peer: PeerId): string | undefined {
    return this.#lastEnd?.peer === peer ? this.#lastEnd.reason : undefined;
  }

  failureOf(friend: PeerId): FailedDial | undefined {
    return this.#failures.get(friend);
  }

  /** The pals and linked peers, each with whether it has a link. A keeper is no reader, unless it is a friend. */
  possibleReaders(): ReadonlyMap<PeerId, boolean> {
    const keepers = [...this.#keepers.values()];
    return new Map([...this.network.known].filter(([peer]) => this.network.isNear(peer) || !keepers.includes(peer)));
  }

  isLinkedStranger(peer: PeerId): boolean {
    return this.network.dialState.connections.get(peer)?.link !== undefined && !this.network.isNear(peer);
  }

  /** A friend's addresses fail in any order, so the failure at one does not hide a more telling one at another. */
  #failed(peer: PeerId, failure: FailedDial): void {
    if (!this.network.isPal(peer) && !this.invites.inviters.includes(peer)) return;
    const known = this.#failures.get(peer);
    const urlOf = ({ address }: FailedDial): string => address.replace(/#.*/, '');
    if (known !== undefined && urlOf(known) !== urlOf(failure) && weightOf(known) > weightOf(failure)) return;
    this.#failures.set(peer, failure);
    keepNewest(this.#failures, MAX_FAILURES);
  }
}

/** An answer tells more than silence, and that more than an address which this node cannot dial. */
function weightOf({ error: { code } }: FailedDial): number {
  if (code === 'HEARSAY_NOT_SUPPORTED' || code === 'HEARSAY_BAD_ADDRESS') return 0;
  return code === 'HEARSAY_UNREACHABLE' ? 1 : 2;
}
