/** Public types of a node's metrics and link statistics. Sans-I/O. */
import type { PeerId } from './ids.ts';

/** A link to a peer. @category Networks */
export interface Link {
  readonly peer: PeerId;
  /** Whether the link goes through a relay, because neither end can dial the other. */
  readonly isCarried: boolean;
  /** The id of that relay, if it is known. */
  readonly via: PeerId | undefined;
  /** The address that this node dialled. `undefined` if the peer dialled, or the link moved to a direct connection. */
  readonly address: string | undefined;
  /** Bytes sent over the link's current connection. `receivedBytes` has the same scope. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /**
   * The latest round-trip time, or `undefined`. `links()` starts a measurement unless a ping is still unanswered, and
   * calls after the answer report it.
   */
  readonly rttMs: number | undefined;
  /** The newest version of the link protocol that the peer speaks. */
  readonly version: number;
}

/** Counters and gauges of a node. Counters start at 0 when the node starts. @category Advanced */
export interface NodeMetrics {
  /** The number of open links. */
  readonly links: number;
  /** Bytes sent over all links, including closed ones. `receivedBytes` has the same scope. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** The number of failed dials. */
  readonly failedDials: number;
  /** Connections and uploads that this node refused, as for the event `refused`. */
  readonly refused: number;
  /** Messages for pals that were dropped before delivery. They count once the pal is connected. */
  readonly lost: number;
  /** The number of message ids in the seen-set. */
  readonly seen: number;
  /**
   * `AppMetrics` for each running app that gossips, each topic and each open group, including the hidden one of your
   * linked devices. An app that runs with `{ in: group }` has no entry of its own, since its messages travel as those
   * of the group.
   */
  readonly apps: readonly AppMetrics[];
}

/** The state of this device's outbox. @beta */
export interface OutboxMetrics {
  /** Each of `keepers`. `connecting` lasts until the first dial has an outcome. `outdated` serves no outboxes. */
  readonly keepers: readonly {
    readonly address: string;
    readonly state: 'connecting' | 'ready' | 'away' | 'outdated';
  }[];
  /** The number of envelopes of all apps. `bytes` is their size at a relay. */
  readonly envelopes: number;
  readonly bytes: number;
  /** The large messages that this device has uploaded. */
  readonly bodies: number;
  /** The devices that the user has added, and those of them that have said that they read this outbox. */
  readonly pals: number;
  /** Counts only those that read at one of this node's relays. */
  readonly readers: number;
  /** Whether a relay had no room for the last upload. */
  readonly isFull: boolean;
}

/** The traffic of one app, topic or group. @category Advanced */
export interface AppMetrics {
  /** The name of the app or topic. A group has an internal one that starts with `group/`. */
  readonly name: string;
  /**
   * For a group, this and the next two count what it floods, including heartbeats, and nothing that anti-entropy
   * transfers.
   */
  readonly published: number;
  /** Rumors of others that it has received. */
  readonly received: number;
  /** Rumors of others that it has forwarded. */
  readonly relayed: number;
  /**
   * Traffic counts for each peer that subscribes to this app, that this app subscribes to, or that is a pal to which
   * this node has yet to send some of the app's messages. A group lists its neighbours.
   */
  readonly peers: readonly PeerMetrics[];
}

/** The traffic between one app and one peer. @category Advanced */
export interface PeerMetrics {
  readonly peer: PeerId;
  /** The number of messages that this node sent to the peer, or announced to it by id. */
  readonly told: number;
  /** Messages that this node first received from the peer. */
  readonly heard: number;
  /** The number of messages that the peer sent although this node already had them. */
  readonly copies: number;
  /** Messages that this node did not send, because the peer already had them. */
  readonly spared: number;
  /** Messages pending for the peer, whether it is online or not. A group counts only those queued on an open link. */
  readonly waiting: number;
}
