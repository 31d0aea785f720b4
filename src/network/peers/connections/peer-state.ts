/** What a node knows of others, what can happen to that, and what follows. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { PalsEvent } from '../../../pals/core/types.ts';

/** Why we need a link, beside pals: an app watches or pokes the peer, or our user named it or the address. */
export type LinkReason = 'request' | 'bootstrap' | symbol;

/** The next step towards a link, or a better one. */
export interface NextAction {
  /**
   * dial: to have a link. door: others cannot dial us, and the peer may let them call us through it. direct: to do
   * without the carrier of the link. end: nobody uses the link.
   */
  readonly how: 'dial' | 'door' | 'direct' | 'end';
  readonly atMs: number;
  /**
   * no-answer: a search found nobody. lost: the link ended. full: all links of this node are needed. refused: the peer
   * gives us no door. broken: its door does not work.
   */
  readonly why?: 'no-answer' | 'lost' | 'full' | 'refused' | 'broken';
}

/** Something that we dial until there is a link: a peer, or whoever is at an address. */
export interface DialTarget {
  /** A peer id, or an address. */
  readonly target: string;
  /** For an address: the peer that it names, or the last one found there. */
  peer: PeerId | undefined;
  readonly reasons: Set<LinkReason>;
  /** Since the backoff last restarted: searches that found nobody, and links that did not hold. */
  failures: number;
  next: NextAction | undefined;
}

/** All that we know of another node. Its addresses are in the address book, which also has those of strangers. */
export interface PeerState extends DialTarget {
  readonly peer: PeerId;
  /** Our user added it. */
  isPal: boolean;
  /** It added our user. */
  hasAddedUs: boolean;
  link: LinkState | undefined;
  /** Since when there is a link, or none any more. */
  sinceMs: number | undefined;
  /** How others call us through it. Outlives the link. */
  reservation: Reservation | undefined;
  /** When new addresses last began a search. */
  nudgedMs: number;
}

interface LinkState {
  /** Where we dialled the peer. Undefined if it dialled us, or will soon be somewhere else. */
  readonly address: string | undefined;
  readonly isCarried: boolean;
  /** Doors that we lost there, or tries to find a direct way. */
  failures: number;
}

interface Reservation {
  /** Where the peer listens. */
  readonly at: string;
  /** Where others dial us. Undefined until it is open. */
  readonly address: string | undefined;
}

/** Something that happened. */
export type ConnectionInput =
  | { readonly type: 'PalChanged'; readonly change: PalsEvent }
  /** Keep a link to a peer, or to the node at an address. `peer`: the one that the target names, if any. */
  | { readonly type: 'Needed'; readonly target: string; readonly peer: PeerId | undefined; readonly why: LinkReason }
  | { readonly type: 'Released'; readonly target: string; readonly why: LinkReason }
  /** Something here, or the peer, stopped using the link. */
  | { readonly type: 'Unused'; readonly peer: PeerId }
  /** There is a link, or it goes on over another connection. `address`: where we dialled, if the peer stays there. */
  | {
      readonly type: 'Linked';
      readonly peer: PeerId;
      readonly address: string | undefined;
      readonly isCarried: boolean;
    }
  /** From now on the peer answers questions. */
  | { readonly type: 'Greeted'; readonly peer: PeerId }
  /** `isBroken`: nobody ended the link. */
  | { readonly type: 'LinkLost'; readonly peer: PeerId; readonly reason: string; readonly isBroken: boolean }
  /** A `Search` is over. `peer`: the one that answered. `isForeign`: only something other than hearsay did. */
  | {
      readonly type: 'Searched';
      readonly target: string;
      readonly peer: PeerId | undefined;
      readonly isForeign: boolean;
    }
  /** We learned new addresses of the peer. */
  | { readonly type: 'AddressesChanged'; readonly peer: PeerId }
  /** Others can dial us elsewhere now. */
  | { readonly type: 'Moved' }
  /** This computer was asleep until now, or is in another network. */
  | { readonly type: 'Woken' }
  /** Others can dial us at `address`, through that peer. */
  | { readonly type: 'ReservationOpened'; readonly peer: PeerId; readonly address: string }
  /** An `Reserve` failed, or the door at `address` is gone. */
  | {
      readonly type: 'ReservationClosed';
      readonly peer: PeerId;
      readonly address: string | undefined;
      readonly why: 'refused' | 'broken';
    }
  /** A `HolePunch` is over. If it succeeded, the link has moved. */
  | { readonly type: 'HolePunchEnded'; readonly peer: PeerId }
  | { readonly type: 'TimerFired' };

/** Something the shell must now do. */
export type ConnectionEffect =
  /** Dial the addresses of a peer, or those that an address stands for, until one answers. */
  | { readonly type: 'Search'; readonly target: string }
  /** There is a link to the node at a needed address. */
  | { readonly type: 'Found'; readonly address: string; readonly peer: PeerId }
  /** End a link that nobody uses, if we dialled it. The other side does the same with those that it dialled. */
  | { readonly type: 'End'; readonly peer: PeerId }
  /** Ask a pal where another one is. */
  | { readonly type: 'Find'; readonly at: PeerId; readonly sought: PeerId }
  /** Ask a peer to let others call us through it, and wait for them there. If there is a door, only ask. */
  | { readonly type: 'Reserve'; readonly peer: PeerId }
  | { readonly type: 'DropReservation'; readonly address: string }
  /** Others can dial us through other carriers than before. */
  | { readonly type: 'RelayAddressesChanged' }
  /** Try once to move a carried link to a direct connection. */
  | { readonly type: 'HolePunch'; readonly peer: PeerId }
  /** Set the core's only timer, replacing an earlier one. */
  | { readonly type: 'SetTimer'; readonly delayMs: number };

export interface ConnectionManagerOptions {
  readonly self: PeerId;
  readonly limits: Pick<NodeLimits, 'directAfterMs' | 'maxMissingPals' | 'maxLinks' | 'redialFirstMs' | 'redialMaxMs'>;
  /** Whether pals may see our addresses, so that we can find direct ways. */
  readonly canMeet: boolean;
  /** Whether a topic of ours, or the peer itself, uses the link to it. */
  isUsed(peer: PeerId): boolean;
  /** Whether a door at this address lets more people call us. */
  isUseful(address: string): boolean;
}
