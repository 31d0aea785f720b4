/** Inputs and effects of the link core. Pure. */
import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';

/** Names a connection from its dial or its acceptance to its end. The core counts them up and never reuses one. */
export type ConnectionId = number;

/** The reason that a transport gives when a socket died (see ConnectionListener). */
export const LOST = 'lost';

/** The goaway reason of a node that runs short of links, and ends one that it does not need. */
export const CROWDED = 'crowded';

export type LinkLimits = Pick<
  NodeLimits,
  | 'handshakeTimeoutMs'
  | 'heartbeatMs'
  | 'maxBufferedBytes'
  | 'maxCallsPerCallee'
  | 'maxHalfOpen'
  | 'maxHalfOpenPerPrefix'
  | 'maxLinks'
  | 'maxStalledBytes'
  | 'stalledMs'
>;

/** The state of a linked connection when the timer fires. */
export interface Reading {
  readonly connection: ConnectionId;
  /** Frames received so far. */
  readonly frames: number;
  /** Bytes that we sent and the system has not taken yet. */
  readonly bufferedBytes: number;
}

/**
 * How much a link is needed. idle: nobody uses it. used: the peer or one of our agents uses it. needed: our user added
 * the peer, or named its address.
 */
export type LinkNeed = 'idle' | 'used' | 'needed';

/** Something that happened. */
export type LinkInput =
  /**
   * This machine may have been asleep until now, or is in another network. With a reading of each linked connection.
   */
  | { readonly type: 'Woken'; readonly readings: readonly Reading[] }
  /** Dial an address once. The id is a new one, from `LinkCore.nextId`. */
  | { readonly type: 'DialRequested'; readonly connection: ConnectionId }
  /**
   * An inbound connection, with a new id. `hostPrefix`: the address range that one attacker is assumed to hold, or ""
   * if unknown.
   * `carrier`: the host of the friend who carries it, if one does.
   */
  | {
      readonly type: 'Accepted';
      readonly connection: ConnectionId;
      readonly hostPrefix: string;
      readonly carrier: string | undefined;
    }
  /** The handshake succeeded. `isCarried`: over a connection that a friend carries. */
  | {
      readonly type: 'Authenticated';
      readonly connection: ConnectionId;
      readonly peer: PeerId;
      readonly isCarried: boolean;
    }
  /** The peer sends nothing more on this connection. */
  | { readonly type: 'GoawayReceived'; readonly connection: ConnectionId; readonly reason: string }
  /** The connection ended, or its dial or handshake failed. */
  | { readonly type: 'Closed'; readonly connection: ConnectionId; readonly reason: string }
  /** The buffer of a connection holds more than `maxBufferedBytes`. */
  | { readonly type: 'Buffered'; readonly connection: ConnectionId; readonly bufferedBytes: number }
  | { readonly type: 'DisconnectRequested'; readonly peer: PeerId; readonly reason: string }
  /** The node is closing: accept and dial nothing from now on. */
  | { readonly type: 'CloseRequested' }
  /** With a reading of each linked connection. */
  | { readonly type: 'TimerFired'; readonly readings: readonly Reading[] };

/** Something the shell must now do. */
export type LinkEffect =
  /** Dial the address of the `DialRequested`, then shake hands. */
  | { readonly type: 'Dial'; readonly connection: ConnectionId }
  /** Turn a connection away: with a goaway if it is authenticated, without a word if not. */
  | { readonly type: 'Refuse'; readonly connection: ConnectionId; readonly reason: string }
  /** There is a link to the peer now, and this connection carries it. */
  | { readonly type: 'Up'; readonly peer: PeerId; readonly connection: ConnectionId }
  /** From now on this connection carries the link to the peer. */
  | { readonly type: 'Switch'; readonly peer: PeerId; readonly connection: ConnectionId }
  /** `isBroken`: neither side ended the link. */
  | { readonly type: 'Down'; readonly peer: PeerId; readonly reason: string; readonly isBroken: boolean }
  /** A congested link can take messages again. */
  | { readonly type: 'Drained'; readonly peer: PeerId }
  /** Announce that we send nothing more, and keep reading. */
  | { readonly type: 'Goaway'; readonly connection: ConnectionId; readonly reason: string }
  /** Announce that we send nothing more, flush the buffer, and close. */
  | { readonly type: 'Close'; readonly connection: ConnectionId; readonly reason: string }
  /** Close at once, in any state. */
  | { readonly type: 'Terminate'; readonly connection: ConnectionId; readonly reason: string }
  | { readonly type: 'Ping'; readonly connection: ConnectionId }
  /** Set the core's only timer, replacing an earlier one. */
  | { readonly type: 'SetTimer'; readonly delayMs: number };
