/** A node in numbers. Types only. */
import type { PeerId } from './ids.ts';

/** A link to a peer. */
export interface Link {
  readonly peer: PeerId;
  /** A friend carries it, because neither end can dial the other. */
  readonly isCarried: boolean;
  /** The friend who carries it, if we know who that is. */
  readonly via: PeerId | undefined;
  /** The address that we dialled; `undefined` if the peer dialled us, or the link moved to a direct connection. */
  readonly address: string | undefined;
  /** Over the connection that carries the link now. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** The latest round trip. Each call of `links()` measures it again, for the next one. */
  readonly rttMs: number | undefined;
  /** The newest version of the protocol that the peer speaks. */
  readonly version: number;
}

/** Counters begin at 0 with the node. */
export interface NodeMetrics {
  /** Open links. */
  readonly links: number;
  /** Over all links, also those that have ended. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** Dials that failed. */
  readonly failedDials: number;
  /** Connections that we refused. */
  readonly refused: number;
  /** Messages that pals were to get, and that are gone. */
  readonly lost: number;
  /** Messages that the node remembers. */
  readonly seen: number;
  /** All running apps that gossip. */
  readonly apps: readonly AppMetrics[];
}

export interface AppMetrics {
  readonly name: string;
  readonly published: number;
  readonly received: number;
  readonly relayed: number;
  /** The peers that listen to the app, those it listens to, and pals that are owed messages. */
  readonly peers: readonly PeerMetrics[];
}

/** What one app and one peer told each other. */
export interface PeerMetrics {
  readonly peer: PeerId;
  /** Messages that we sent or offered. */
  readonly told: number;
  /** Messages that the peer brought first. */
  readonly heard: number;
  /** Messages that the peer brought when we had them. */
  readonly copies: number;
  /** Messages that we did not have to send, since the peer had them. */
  readonly spared: number;
  /** Messages that the peer has yet to get, now or when it is back. */
  readonly waiting: number;
}
