/** Options and event callbacks of `Links`. */
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { Identity } from '../identity.ts';
import type { LinkNeed } from '../link-core/inputs-and-effects.ts';
import type { Transport, Visitor } from '../transport.ts';

/** Link events, delivered one at a time from socket events and timers, never from within a call to `Links`. */
export interface LinkEvents {
  /**
   * There is a link to the peer. For each peer, `onUp` and `onDown` alternate. `dialled`: the address, if we dialled.
   */
  onUp(
    peer: PeerId,
    info: { readonly dialled: string | undefined; readonly host: string; readonly isRelayed: boolean },
  ): void;
  /** The link migrated from a relayed connection to a direct one, or back. `isRelayed`: it is now relayed. */
  onMoved(peer: PeerId, isRelayed: boolean): void;
  /**
   * Called when the link to `peer` has ended. The messages most recently sent on it may not have arrived. `isBroken` is
   * true if the connection was lost, and false if this node or the peer closed it on purpose.
   */
  onDown(peer: PeerId, reason: string, isBroken: boolean): void;
  /**
   * Delivers one message. The receiver may retain the bytes. They may be a view of a frame of up to 64 KiB, so copy a
   * small part that you retain for long.
   */
  onMessage(peer: PeerId, message: Uint8Array): void;
  /**
   * Delivers the next piece of a bulk transfer, a large run of bytes that the peer sent with `sendBulk` instead of as a
   * message. `leftBytes` of the transfer are still to come. The receiver may retain the bytes.
   */
  onBulkPiece(peer: PeerId, label: Uint8Array, piece: Uint8Array, leftBytes: number): void;
  /** We refused an inbound connection. */
  onRefused(reason: string, host: string): void;
  /** A dial failed. `peer`: the one that we expected there, if any. */
  onDialFailed(peer: PeerId | undefined, address: string, error: HearsayError): void;
  /** This machine woke from sleep or changed networks. */
  onWoken(): void;
  /** The buffer of a link that was `congested` fell below half of `maxBufferedBytes`. */
  onDrained(peer: PeerId): void;
}

/**
 * The verdict on whether this node may dial an address that did not come from its user, such as one that a peer sent.
 * If it may, `admits` checks each IP address that the host name resolves to.
 */
export type Vetted = { readonly ok: false } | { readonly ok: true; readonly admits?: (ip: string) => boolean };

export interface LinksOptions {
  readonly identity: Identity;
  /** The network's id. Nodes of other networks are refused. */
  readonly networkId: string;
  /** The Noise pre-shared key: 32 bytes, derived from the network's password. */
  readonly networkKey?: Uint8Array;
  readonly transports: readonly Transport[];
  readonly limits: NodeLimits;
  /** Wall clock for certificates: ms since 1970, a whole number. Everything else uses a monotonic clock. */
  readonly now: () => number;
  /** The known addresses of a peer, the most promising first. */
  readonly addressesOf: (peer: PeerId) => readonly string[];
  /**
   * Decides whether this node may dial `url` to reach `peer`. It is asked about addresses that did not come from the
   * user, such as those that a peer sent. The result may include a function, `admits`, that checks each IP address to
   * which the host name resolves. Allows all by default.
   */
  readonly vet?: (peer: PeerId | undefined, url: string) => Vetted;
  /**
   * How much the link to a peer is needed. When `maxLinks` are open, links that are not needed can be evicted. By
   * default all are needed.
   */
  readonly needOf?: (peer: PeerId) => LinkNeed;
  /**
   * Handles dials of the URL paths at which this node acts as a circuit relay: `/wait` and `/to/<reservation id>` under
   * its listening addresses.
   */
  readonly onVisitor?: (visitor: Visitor) => void;
  readonly events: LinkEvents;
}
