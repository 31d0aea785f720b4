/** Structural types for the parts of libp2p 3 and gossipsub that hearsay calls, so that it imports neither. */
import type { Multiaddr } from '@multiformats/multiaddr';

/** The methods of a libp2p node that the transport calls. @beta */
export interface Libp2pNode {
  /** Its `toString()` is part of the node's address. */
  readonly peerId: { toString(): string };
  /** The node's addresses are made from their `toString()`. */
  getMultiaddrs(): { toString(): string }[];
  /** The protocols that have a handler already. */
  getProtocols(): string[];
  /** hearsay uses it to accept its streams. */
  handle(
    protocol: string,
    handler: (stream: Libp2pStream, connection: Libp2pConnection) => void,
    options: Libp2pStreamOptions,
  ): Promise<void>;
  /** Ends {@link handle}. */
  unhandle(protocol: string): Promise<void>;
  /** hearsay uses it to follow changes of the node's address. */
  addEventListener(type: Libp2pMove, listener: () => void): void;
  /** Ends {@link addEventListener}. */
  removeEventListener(type: Libp2pMove, listener: () => void): void;
  /** Opens a connection. */
  dial(address: Multiaddr, options: { readonly signal: AbortSignal }): Promise<Libp2pConnection>;
}

/** The libp2p events after which a node's addresses may have changed. @beta */
export type Libp2pMove = 'self:peer:update' | 'transport:listening' | 'transport:close';

/** The part of a libp2p connection that the transport uses. @beta */
export interface Libp2pConnection {
  /** hearsay finds the peer's host in its `toString()`, for the limits of an address range. */
  readonly remoteAddr: { toString(): string };
  /** Opens the stream of a link. */
  newStream(protocol: string, options: Libp2pStreamOptions & { readonly signal: AbortSignal }): Promise<Libp2pStream>;
}

/** The options that the transport gives libp2p for its streams. @beta */
export interface Libp2pStreamOptions {
  /** Allows streams through relays that limit time or bytes. */
  readonly runOnLimitedConnection: boolean;
}

/** The part of a libp2p stream that the transport uses. @beta */
export interface Libp2pStream {
  /** Tells whether the stream is open. */
  readonly status: string;
  /** Writes to the stream. */
  send(data: Uint8Array): boolean;
  /** Ends the stream. */
  abort(error: Error): void;
  /** hearsay uses it to read `data.subarray()` of each `message`, and to notice the `close`. */
  addEventListener(type: 'message', listener: (event: { readonly data: { subarray(): Uint8Array } }) => void): void;
  addEventListener(type: 'close', listener: () => void): void;
}

/** A libp2p node with gossipsub, such as that of `@libp2p/gossipsub`. @beta */
export interface Libp2pWithGossipsub {
  /** Names the author of a message for the topic's validator. */
  readonly peerId: { toString(): string };
  /** Has the {@link Gossipsub} under `pubsub`. */
  readonly services: { readonly pubsub: Gossipsub };
  /** hearsay uses it to subscribe again after each `start` of libp2p. */
  addEventListener?(type: 'start', listener: () => void): void;
  /** Give both this and {@link addEventListener}, or neither. */
  removeEventListener?(type: 'start', listener: () => void): void;
}

/** The part of a gossipsub service that a bridge uses. @beta */
export interface Gossipsub {
  /** Decides the form in which the validator gets a message. */
  readonly globalSignaturePolicy: string;
  /** hearsay uses it to get the topic's validator. */
  readonly topicValidators: { get(topic: string): ((peer: never, message: never) => unknown) | undefined };
  /** Shows a subscription that you made before the first bridge, which then stays. */
  getTopics(): string[];
  /** hearsay is subscribed while a bridge is open. */
  subscribe(topic: string): void;
  /** Ends a subscription that a bridge has made. */
  unsubscribe(topic: string): void;
  /** Sends a message. */
  publish(topic: string, data: Uint8Array): Promise<unknown>;
  /** hearsay uses it to receive each `message`. */
  addEventListener(type: 'message', listener: (event: GossipsubEvent) => void): void;
  /** Ends {@link addEventListener}. */
  removeEventListener(type: 'message', listener: (event: GossipsubEvent) => void): void;
}

/** The event in which gossipsub delivers a message. @beta */
export interface GossipsubEvent {
  /** The message, with its topic. */
  readonly detail: { readonly topic: string; readonly data: Uint8Array };
}
