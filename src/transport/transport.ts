/**
 * The transport port: ordered binary messages between two ends. hearsay has WebSockets, WebRTC and memory; you can add
 * your own, and test it with `transportCompliance` from `hearsay/testing`.
 */
import { HearsayError } from '../base/errors.ts';
import type { HolePunchOptions } from './rtc/description.ts';

/** Longest message, in bytes: one Noise message, which travels as one message of the transport. */
export const MAX_MESSAGE_BYTES = 65_535;

/** An ordered, reliable stream of binary messages. It may wait until the end of a turn to send them. */
export interface Connection {
  /**
   * The other end's host as the socket sees it, such as "127.0.0.1" or "::1", for limits per address range. "" if there
   * is none.
   */
  readonly remoteHost: string;
  /** The host of the friend who carries this connection, if one does. */
  readonly carrier?: string | undefined;
  /** Bytes given to `send` that the system has not taken yet. */
  readonly bufferedBytes: number;
  /**
   * Each message leaves in one piece, and a longer one may not get through some proxies. Absent if the length does not
   * matter.
   */
  readonly safeMessageBytes?: number | undefined;
  /**
   * Bytes in which the caller may build a message, and then has to send it at once. `send` keeps no view of them.
   * @internal
   */
  readonly scratch?: Uint8Array | undefined;
  /** Sets the listener. Call it once. Earlier messages are delivered first, in order, then an earlier `onClose`. */
  listen(listener: ConnectionListener): void;
  /**
   * Sends one message of at most 65,535 bytes. The caller never changes the bytes afterwards. Does nothing once the
   * connection is closed.
   */
  send(message: Uint8Array): void;
  /** Sends everything buffered, then closes. */
  close(): void;
  /** Closes at once, and drops everything buffered. */
  terminate(): void;
  /**
   * Stops reading until `resume`, so that the other end's buffer fills. A few messages may still come. Absent where it
   * is impossible, as in browsers.
   */
  pause?(): void;
  resume?(): void;
}

/**
 * The connection calls these, but never from within a call to itself. `onClose` comes exactly once, after the last
 * message. Its reason is the transport's word and never the peer's: `closed` in good order, `terminated` by us, `lost`,
 * or a word for the peer's mistake.
 */
export interface ConnectionListener {
  onMessage(message: Uint8Array): void;
  onClose(reason: string): void;
  /** `bufferedBytes` fell. Carriers need it; links look at `bufferedBytes` from time to time. */
  onSent?(): void;
}

/**
 * Somebody who dialled a door at our listening address, `…/wait` or `…/to/<call>`, and is not connected yet.
 * docs/protocol/links.md describes doors.
 */
export interface Visitor {
  readonly path: string;
  readonly remoteHost: string;
  /** A web page dials. Its browser opens one connection to us at a time, so others wait while this one does. */
  readonly isPage?: boolean;
  /** Connects it. @returns `undefined` if it has gone. The connection can be paused, and calls `onSent` */
  admit(): Connection | undefined;
  /** Turns it away: its dial fails with `HEARSAY_UNREACHABLE`. */
  refuse(): void;
}

/** An open address, which others can dial. */
export interface Listening {
  /** The address to dial, with the real port. */
  readonly address: string;
  /** Stops accepting. Existing connections stay open. */
  close(): Promise<void>;
  /** Calls the listener with each new address, when the old one stops working. Absent if that cannot happen. */
  onMoved?(listener: (address: string) => void): void;
  /** Resolves if nobody can dial the address any more, though we did not close it. Absent if that cannot happen. */
  readonly lost?: Promise<void>;
}

/** A way to reach other nodes, such as WebSockets. Give it to `createNode({ transports })`. */
export interface Transport {
  /** The URL schemes that it serves, without the colon: `['ws', 'wss']`. */
  readonly schemes: readonly string[];
  /**
   * @param address a URL without a peer id. Port 0 picks a free one.
   * @param onVisitor takes whoever dials a door. Without it, they are ordinary connections. A transport that knows no
   *   doors can ignore it.
   * @param secret 32 bytes that only this node knows, the same after each start, for a transport that needs a key of
   *   its own.
   * @throws HearsayError `HEARSAY_PORT_IN_USE`, `HEARSAY_LISTEN_FAILED`, `HEARSAY_BAD_ADDRESS`
   */
  listen(
    address: string,
    onConnection: (connection: Connection) => void,
    onVisitor?: (visitor: Visitor) => void,
    secret?: Uint8Array,
  ): Promise<Listening>;
  /**
   * @param admits whether to connect to an IP address that the host name resolves to. Allows all by default. A
   *   transport that resolves no names can ignore it.
   * @throws HearsayError `HEARSAY_UNREACHABLE` (also when `signal` aborts), `HEARSAY_BAD_ADDRESS`
   */
  dial(address: string, signal: AbortSignal, admits?: (ip: string) => boolean): Promise<Connection>;
  /**
   * Our user says that others reach this node at these addresses.
   * @internal
   */
  announced?(addresses: readonly string[]): void;
  /**
   * Opens a connection to a peer that cannot be dialled, but has a link to us: both tell each other where they are.
   * @throws HearsayError `HEARSAY_UNREACHABLE`
   * @internal
   */
  meet?(meeting: HolePunchOptions): Promise<Connection>;
}

/** The error of a dial that failed or was aborted. */
export function unreachable(address: string, cause?: unknown): HearsayError {
  const message = `No hearsay node answered at ${address}. Check the address, and that the node is running.`;
  return new HearsayError('HEARSAY_UNREACHABLE', { field: 'address', message, value: address, cause });
}

/** Waits for the answer, which may still come when we have given up. @throws HearsayError `HEARSAY_UNREACHABLE` */
export function unlessAborted<Answer>(answer: Promise<Answer>, address: string, signal?: AbortSignal): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(unreachable(address, signal?.reason));
    if (signal?.aborted === true) abort();
    signal?.addEventListener('abort', abort, { once: true });
    void answer.then(resolve, reject).then(() => signal?.removeEventListener('abort', abort));
  });
}

/** The error of an address that we cannot listen on. @param remedy what to do */
export function listenFailed(address: string, remedy: string, cause?: unknown): HearsayError {
  return new HearsayError('HEARSAY_LISTEN_FAILED', {
    field: 'listen address',
    message: `Cannot listen on ${address}. ${remedy}`,
    value: address,
    cause,
  });
}

/** The same for a port that the system does not give us. */
export function bindFailed(
  address: string,
  port: number | undefined,
  cause?: { readonly code?: string | undefined },
): HearsayError {
  if (cause !== undefined && cause.code !== 'EADDRINUSE')
    return listenFailed(address, 'Use an address of this machine, and a port that you may open.', cause);
  return new HearsayError('HEARSAY_PORT_IN_USE', {
    field: 'listen address',
    message: `Port ${port} is in use. Choose another, or 0 for any free one.`,
    value: address,
    cause,
  });
}
