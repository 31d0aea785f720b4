/** Options and event callbacks of `Links`. */
import type { Clock } from '../../base/clock.ts';
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { Identity } from '../identity.ts';
import type { LinkNeed } from '../link-core/inputs-and-effects.ts';
import type { Transport, Visitor } from '../transport.ts';

/** The first connection of a link. */
export interface LinkOrigin {
  /** The address, if this node dialled. */
  readonly dialled: string | undefined;
  readonly host: string;
  readonly isRelayed: boolean;
  readonly isProxied?: boolean;
}

/** Link events, delivered one at a time from socket events and timers, never from within a call to `Links`. */
export interface LinkEvents {
  /** There is a link to the peer. For each peer, `onUp` and `onDown` alternate. */
  onUp(peer: PeerId, info: LinkOrigin): void;
  /**
   * The link migrated from a relayed connection to a direct one, or back. `isRelayed`: it is now relayed. `dialled`:
   * the address of the new connection, if we dialled it.
   */
  onMoved(peer: PeerId, isRelayed: boolean, dialled: string | undefined): void;
  /**
   * The link is gone. The last messages may not have arrived. `isBroken`: neither side ended it. `isSettled`: the
   * goaway `unneeded` ended its only connection, and so has followed all messages of its sender.
   */
  onDown(peer: PeerId, reason: string, isBroken: boolean, isSettled?: boolean): void;
  /** Delivers one message. The bytes may be a view of a frame of up to 64 KiB, so copy a small part to retain it. */
  onMessage(peer: PeerId, message: Uint8Array): void;
  /** Delivers a piece of a bulk transfer, of which `leftBytes` remain. The receiver may retain the bytes. */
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

/** The verdict of {@link LinksOptions.vet} on an address. */
export type Vetted = { readonly ok: false } | { readonly ok: true; readonly admits?: (ip: string) => boolean };

export interface TwinsPort {
  /** Only pals are watched and believed: the instances of a relay share one identity, and a stranger could lie. */
  isPal(peer: PeerId): boolean;
  /** Two processes have the identity of a pal, or of this node. */
  report(peer: PeerId): void;
}

export interface LinksOptions {
  readonly identity: Identity;
  /** The network's id. Nodes of other networks are refused. */
  readonly networkId: string;
  /** The Noise pre-shared key: 32 bytes, derived from the network's password. */
  readonly networkKey?: Uint8Array;
  /** Further keys with which a peer may dial this node. */
  readonly otherNetworkKeys?: readonly Uint8Array[] | undefined;
  readonly transports: readonly Transport[];
  readonly limits: NodeLimits;
  /** Wall clock for certificates: ms since 1970, a whole number. */
  readonly now: () => number;
  /** The monotonic clock of heartbeats, timeouts, the polling of a congested link, and the budget for reading. */
  readonly timers: Clock;
  /** The known addresses of a peer, the most promising first. */
  readonly addressesOf: (peer: PeerId) => readonly string[];
  /**
   * Whether an address that the user did not name may be dialled to reach that peer. `admits` then checks each IP
   * address that its name resolves to. Allows all by default.
   */
  readonly vet?: (peer: PeerId | undefined, url: string) => Vetted;
  /** How much a link is needed. At `maxLinks`, unneeded ones can be evicted. By default all are needed. */
  readonly needOf?: (peer: PeerId) => LinkNeed;
  /** Whether sending probes the link, for a device whose network can change unnoticed. @defaultValue false */
  readonly probesOnSend?: boolean;
  /** While it returns an error, every dial fails with that, and no connection is accepted. */
  readonly whyOffline?: (() => Error | undefined) | undefined;
  /** Handles dials of relay paths under this node's listening addresses. */
  readonly onVisitor?: (visitor: Visitor) => void;
  /** Without it, twins are not noticed. */
  readonly twins?: TwinsPort | undefined;
  readonly events: LinkEvents;
}
