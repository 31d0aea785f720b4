/** Inputs and effects of the link core. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';

/** Identifies a connection from its dial or acceptance until it closes. The core counts ids up and never reuses one. */
export type ConnectionId = number;

/** The reason for closing that a transport reports when a connection's socket died. */
export const LOST = 'lost';

/** The goaway reason of a node that is short of links and evicts one. */
export const CROWDED = 'crowded';
/** The goaway reason of a dialler that has no use for the link, and has answered each poke that it has read. */
export const UNNEEDED = 'unneeded';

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
  /** Frames received so far. */
  readonly frames: number;
  /** Bytes sent that the operating system has not taken yet. */
  readonly bufferedBytes: number;
}

/** `idle`: unused. `used`: by the peer or a local agent. `needed`: the user added the peer, or named its address. */
export type LinkNeed = 'idle' | 'used' | 'needed';

/** An input of the link core. */
export type LinkInput =
  /** This machine woke from sleep or changed networks. `readings` covers each linked connection. */
  | { readonly type: 'Woken'; readonly readings: readonly Reading[] }
  /** A request to dial an address, without retries. The connection id is a new one, from `LinkCore.nextId`. */
  | { readonly type: 'DialRequested'; readonly connection: ConnectionId }
  /** A dial has begun its next step: the lookup of a name, or else a wait for the other end. */
  | { readonly type: 'DialProgressed'; readonly connection: ConnectionId; readonly isResolving: boolean }
  /** Another dial has reached the peer first. */
  | { readonly type: 'DialCancelled'; readonly connection: ConnectionId }
  /** An inbound connection, with a new id. `hostPrefix` is "" if unknown. `relayHost` is set if it is relayed. */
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
  /** A message is being sent, which probes the link. `unreadBytes`: sent before, and not confirmed by a pong. */
  | { readonly type: 'Sent'; readonly connection: ConnectionId; readonly frames: number; readonly unreadBytes: number }
  | { readonly type: 'DisconnectRequested'; readonly peer: PeerId; readonly reason: string }
  /** The node is closing: accept and dial nothing from now on. */
  | { readonly type: 'CloseRequested' }
  /** The core's timer fired. `readings` covers each linked connection. */
  | { readonly type: 'TimerFired'; readonly readings: readonly Reading[] };

/** An effect that the link core asks its I/O adapter to perform. */
export type LinkEffect =
  /** Dial the address of the `DialRequested`, then run the handshake. */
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
  /** Send goaway, and keep reading. */
  | { readonly type: 'Goaway'; readonly connection: ConnectionId; readonly reason: string }
  /** Send goaway, flush the buffer, and close. */
  | { readonly type: 'Close'; readonly connection: ConnectionId; readonly reason: string }
  /** Close at once, in any state. */
  | { readonly type: 'Terminate'; readonly connection: ConnectionId; readonly reason: string }
  | { readonly type: 'Ping'; readonly connection: ConnectionId }
  /** Set the core's only timer, replacing an earlier one. */
  | { readonly type: 'SetTimer'; readonly delayMs: number };
