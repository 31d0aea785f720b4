/** Inputs and effects of the link core. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';

/** Identifies a connection from its dial or acceptance until it closes. The core counts ids up and never reuses one. */
export type ConnectionId = number;

/** The reason for closing that a transport reports when a connection's socket died. */
export const LOST = 'lost';

/**
 * The goaway reason with which a node evicts a link, because it has reached `maxLinks` or runs short of relay circuits.
 */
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

/** A sample of the counters of a link's current connection, for the checks of liveness and congestion. */
export interface Reading {
  readonly connection: ConnectionId;
  /**
   * The number of frames that this node has received on the connection since it opened. Each piece of a bulk transfer,
   * whose bytes are sent unframed, also counts as one. A rising count shows that the peer is alive.
   */
  readonly frames: number;
  /** Bytes sent that the operating system has not taken yet. */
  readonly bufferedBytes: number;
}

/**
 * How much a link is needed. idle: nobody uses it. used: the peer or one of our agents uses it. needed: our user added
 * the peer, or named its address.
 */
export type LinkNeed = 'idle' | 'used' | 'needed';

/** An input of the link core. */
export type LinkInput =
  /**
   * This machine woke from sleep or changed networks. `readings` has the count of received frames and the size of the
   * send buffer for each link's connection.
   */
  | { readonly type: 'Woken'; readonly readings: readonly Reading[] }
  /** A request to dial an address, without retries. The connection id is a new one, from `LinkCore.nextId`. */
  | { readonly type: 'DialRequested'; readonly connection: ConnectionId }
  /**
   * An inbound connection, with a new id. `hostPrefix`: the address range that one attacker is assumed to hold, or ""
   * if unknown. `relayHost`: the host of the relay, if the connection is relayed.
   */
  | {
      readonly type: 'Accepted';
      readonly connection: ConnectionId;
      readonly hostPrefix: string;
      readonly relayHost: string | undefined;
    }
  /** A connection's handshake succeeded, and proved that `peer` is at the other end. */
  | {
      readonly type: 'Authenticated';
      readonly connection: ConnectionId;
      readonly peer: PeerId;
      readonly isRelayed: boolean;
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
  /**
   * The link core's timer fired. `readings` has the count of received frames and the size of the send buffer for each
   * link's connection.
   */
  | { readonly type: 'TimerFired'; readonly readings: readonly Reading[] };

/** An effect that the link core asks its I/O adapter to perform. */
export type LinkEffect =
  /**
   * Open the connection with this id and run the handshake. This effect approves the I/O adapter's earlier
   * `DialRequested` input with the same id, so the adapter already knows where to connect.
   */
  | { readonly type: 'Dial'; readonly connection: ConnectionId }
  /** Refuse a connection: with a goaway if it is authenticated, silently if not. */
  | { readonly type: 'Refuse'; readonly connection: ConnectionId; readonly reason: string }
  /** A link to the peer is up, over this connection. */
  | { readonly type: 'Up'; readonly peer: PeerId; readonly connection: ConnectionId }
  /** The link to the peer migrates to this connection. */
  | { readonly type: 'Switch'; readonly peer: PeerId; readonly connection: ConnectionId }
  /** The link to the peer is down. `isBroken`: it failed, and neither side closed it. */
  | { readonly type: 'Down'; readonly peer: PeerId; readonly reason: string; readonly isBroken: boolean }
  /** A congested link can take messages again. */
  | { readonly type: 'Drained'; readonly peer: PeerId }
  /**
   * Send the peer a `goaway` control message, which announces that this node will send nothing more on this connection.
   * Keep the connection open, and go on reading from it.
   */
  | { readonly type: 'Goaway'; readonly connection: ConnectionId; readonly reason: string }
  /**
   * Tells the peer that this node will send nothing more on the connection (a `goaway` message), flushes the send
   * buffer, and closes the connection.
   */
  | { readonly type: 'Close'; readonly connection: ConnectionId; readonly reason: string }
  /** Close at once, in any state. */
  | { readonly type: 'Terminate'; readonly connection: ConnectionId; readonly reason: string }
  | { readonly type: 'Ping'; readonly connection: ConnectionId }
  /** Set the core's only timer, replacing an earlier one. */
  | { readonly type: 'SetTimer'; readonly delayMs: number };
