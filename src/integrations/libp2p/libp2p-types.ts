/** Structural types for the parts of libp2p 3 and gossipsub that hearsay calls, so that it imports neither. */
import type { Multiaddr } from '@multiformats/multiaddr';

/** The methods of a libp2p node that the transport calls. */
export interface Libp2pNode {
  readonly peerId: { toString(): string };
  getMultiaddrs(): { toString(): string }[];
  getProtocols(): string[];
  handle(
    protocol: string,
    handler: (stream: Libp2pStream, connection: Libp2pConnection) => void,
    options: Libp2pStreamOptions,
  ): Promise<void>;
  unhandle(protocol: string): Promise<void>;
  addEventListener(type: Libp2pMove, listener: () => void): void;
  removeEventListener(type: Libp2pMove, listener: () => void): void;
  dial(address: Multiaddr, options: { readonly signal: AbortSignal }): Promise<Libp2pConnection>;
}

/** The libp2p events after which a node's addresses may have changed. */
export type Libp2pMove = 'self:peer:update' | 'transport:listening' | 'transport:close';

export interface Libp2pConnection {
  readonly remoteAddr: { toString(): string };
  newStream(protocol: string, options: Libp2pStreamOptions & { readonly signal: AbortSignal }): Promise<Libp2pStream>;
}

export interface Libp2pStreamOptions {
  readonly runOnLimitedConnection: boolean;
}

export interface Libp2pStream {
  readonly status: string;
  send(data: Uint8Array): boolean;
  abort(error: Error): void;
  addEventListener(type: 'message', listener: (event: { readonly data: { subarray(): Uint8Array } }) => void): void;
  addEventListener(type: 'close', listener: () => void): void;
}

/** A libp2p node with gossipsub, such as that of `@libp2p/gossipsub`. */
export interface Libp2pWithGossipsub {
  readonly peerId: { toString(): string };
  readonly services: { readonly pubsub: Gossipsub };
  addEventListener?(type: 'start', listener: () => void): void;
  removeEventListener?(type: 'start', listener: () => void): void;
}

export interface Gossipsub {
  readonly globalSignaturePolicy: string;
  readonly topicValidators: { get(topic: string): ((peer: never, message: never) => unknown) | undefined };
  getTopics(): string[];
  subscribe(topic: string): void;
  unsubscribe(topic: string): void;
  publish(topic: string, data: Uint8Array): Promise<unknown>;
  addEventListener(type: 'message', listener: (event: GossipsubEvent) => void): void;
  removeEventListener(type: 'message', listener: (event: GossipsubEvent) => void): void;
}

/** The event in which gossipsub delivers a message. */
export interface GossipsubEvent {
  readonly detail: { readonly topic: string; readonly data: Uint8Array };
}
