/** The connection manager's state for each peer, and its inputs and effects. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { PalsEvent } from '../../../pals/core/types.ts';

/**
 * Why a link to a peer is needed, other than that it is a pal. `request`: an app watches or pokes the peer.
 * `bootstrap`: it is a bootstrap node. A symbol stands for one other caller that needs the link, such as a topic with
 * bootstrap addresses of its own.
 */
export type LinkReason = 'request' | 'bootstrap' | symbol;

/** The connection manager's next scheduled action for one peer or address, such as dialling it or closing its link. */
export interface NextAction {
  /**
   * dial: open a link. door: request a relay reservation at the peer, because others cannot dial this node. direct:
   * hole-punch, to replace a relayed link. end: close a link that nobody uses.
   */
  readonly how: 'dial' | 'door' | 'direct' | 'end';
  readonly atMs: number;
  /**
   * Why this action has to be tried again.
   * - `no-answer`: none of the dialled addresses answered.
   * - `lost`: the link to the peer ended.
   * - `full`: this node has its maximum number of links, and may close none of them to make room.
   * - `refused`: the peer refused to give this node a relay reservation.
   * - `broken`: a relay reservation at the peer could not be opened, as when the peer was unreachable, or an open one
   *   was lost.
   */
  readonly why?: 'no-answer' | 'lost' | 'full' | 'refused' | 'broken';
}

/** A peer or an address that is dialled until there is a link. */
export interface DialTarget {
  /** The peer id or the address to dial. */
  readonly target: string;
  /**
   * The id of the peer to be reached. If this node dials an address instead of a peer id, it is the peer id that the
   * address contains. For an address without one, it is the id of the peer that last answered at that address, if any.
   */
  peer: PeerId | undefined;
  readonly reasons: Set<LinkReason>;
  /**
   * The number of failures that determines the exponential back-off before this peer or address is dialled again. It
   * rises with each failed attempt to connect, and with each link that the peer closes soon after it came up.
   */
  failures: number;
  next: NextAction | undefined;
}

/** The connection manager's state of one peer. The peer's addresses are in the address book. */
export interface PeerState extends DialTarget {
  readonly peer: PeerId;
  /** Whether the user added this peer. */
  isPal: boolean;
  /** Whether this peer added the user. */
  hasAddedUs: boolean;
  link: LinkState | undefined;
  /** When the link last came up or went down. */
  sinceMs: number | undefined;
  /** This node's relay reservation at the peer. It outlives the link. */
  reservation: Reservation | undefined;
  /** When a change of the peer's addresses last triggered an immediate redial, for the rate limit on such redials. */
  nudgedMs: number;
}

interface LinkState {
  /** The address at which this node dialled the peer. Undefined for inbound links and short-lived LAN addresses. */
  readonly address: string | undefined;
  readonly isRelayed: boolean;
  /**
   * On a direct link, the number of relay reservations that this node has lost at the peer. On a relayed link, the
   * number of failed hole-punching attempts.
   */
  failures: number;
}

interface Reservation {
  /** The address at which this node reaches the relay that it has asked for the reservation. */
  readonly at: string;
  /** The relay address at which others dial this node. Undefined until the reservation is open. */
  readonly address: string | undefined;
}

/** An input of the connection manager. */
export type ConnectionInput =
  | { readonly type: 'PalChanged'; readonly change: PalsEvent }
  /**
   * Keep a link to `target`, which is a peer id or an address. `peer`: the peer id that `target` is or contains, if
   * any.
   */
  | { readonly type: 'Needed'; readonly target: string; readonly peer: PeerId | undefined; readonly why: LinkReason }
  | { readonly type: 'Released'; readonly target: string; readonly why: LinkReason }
  /** An agent or a topic of this node, or the peer itself, stopped using the link, which may now be idle. */
  | { readonly type: 'Unused'; readonly peer: PeerId }
  /**
   * A link came up, or moved to another connection. `address`: where this node dialled the peer; `undefined` for an
   * inbound link, and for an address from LAN discovery, which soon changes.
   */
  | {
      readonly type: 'Linked';
      readonly peer: PeerId;
      readonly address: string | undefined;
      readonly isRelayed: boolean;
    }
  /**
   * The pals agent has sent its hello on the new link, which tells the peer whether this node has added it. From now on
   * the peer can be asked for other pals' addresses (Find), which it reveals only to mutual pals.
   */
  | { readonly type: 'Greeted'; readonly peer: PeerId }
  /** The link went down. `isBroken`: it failed, and neither side closed it. */
  | { readonly type: 'LinkLost'; readonly peer: PeerId; readonly reason: string; readonly isBroken: boolean }
  /**
   * The dials of all addresses of `target`, which a `Search` effect requested, have ended. `peer`: the peer that
   * answered, if any. `isForeign`: only services other than hearsay answered.
   */
  | {
      readonly type: 'Searched';
      readonly target: string;
      readonly peer: PeerId | undefined;
      readonly isForeign: boolean;
    }
  /** The address book has new addresses of the peer, so a redial may succeed now. */
  | { readonly type: 'AddressesChanged'; readonly peer: PeerId }
  /** This node's direct addresses have changed. */
  | { readonly type: 'Moved' }
  /** This machine woke from sleep or changed networks. */
  | { readonly type: 'Woken' }
  /** The reservation at `peer` is open, and others can dial this node at `address`. */
  | { readonly type: 'ReservationOpened'; readonly peer: PeerId; readonly address: string }
  /**
   * A request for a relay reservation at `peer` failed, or the open reservation with the relay address `address` was
   * lost.
   */
  | {
      readonly type: 'ReservationClosed';
      readonly peer: PeerId;
      readonly address: string | undefined;
      readonly why: 'refused' | 'broken';
    }
  /**
   * A hole-punching attempt that the connection manager requested has ended. If it succeeded, the link to the peer has
   * moved from a relayed connection to a direct one.
   */
  | { readonly type: 'HolePunchEnded'; readonly peer: PeerId }
  | { readonly type: 'TimerFired' };

/** An effect that the connection manager asks its I/O adapter to perform. */
export type ConnectionEffect =
  /**
   * Dial `target`, which is either an address or a peer id. For a peer id, try that peer's known addresses until one
   * answers.
   */
  | { readonly type: 'Search'; readonly target: string }
  /** This node was asked to keep a link to `address`, such as a bootstrap address, and now has one to `peer` there. */
  | { readonly type: 'Found'; readonly address: string; readonly peer: PeerId }
  /** Close an unused link, if this node dialled it. The other side closes the links that it dialled. */
  | { readonly type: 'End'; readonly peer: PeerId }
  /** Ask the pal `at` for the address record of `sought`. */
  | { readonly type: 'Find'; readonly at: PeerId; readonly sought: PeerId }
  /** Request a relay reservation at the peer, and accept callers through it. If one is open already, only renew it. */
  | { readonly type: 'Reserve'; readonly peer: PeerId }
  | { readonly type: 'DropReservation'; readonly address: string }
  /** This node's relay addresses have changed. */
  | { readonly type: 'RelayAddressesChanged' }
  /** Make one hole-punching attempt, to turn a relayed link into a direct one. */
  | { readonly type: 'HolePunch'; readonly peer: PeerId }
  /** Set the core's only timer, replacing an earlier one. */
  | { readonly type: 'SetTimer'; readonly delayMs: number };

export interface ConnectionManagerOptions {
  readonly self: PeerId;
  readonly limits: Pick<NodeLimits, 'directAfterMs' | 'maxMissingPals' | 'maxLinks' | 'redialFirstMs' | 'redialMaxMs'>;
  /** Whether hole punching is possible and allowed. It reveals this node's IP addresses to pals. */
  readonly canMeet: boolean;
  /**
   * Whether the link to this peer is in use. It is if the peer is a neighbour in one of this node's overlays or has
   * been asked to become one, if it subscribes to an agent on this node, or if it awaits this node's answer to a poke.
   */
  isUsed(peer: PeerId): boolean;
  /** Whether a relay at this address would make this node reachable for more peers. */
  isUseful(address: string): boolean;
}
