/** Options and addresses, which the WebSocket transports of Node and of browsers share. */
import { HearsayError } from '../../base/errors.ts';
import { parseAddress, type Address } from '../address/address.ts';

/** The WebSocket subprotocol. Both ends require it. */
export const SUBPROTOCOL = 'hearsay.v1';

/**
 * The longest WebSocket frame to send. Some proxies cut a connection at long frames, those of large clouds at 32 KiB.
 * Node fragments longer messages. Browsers and Bun cannot fragment, so their messages stay this short.
 */
export const MAX_WS_FRAME_BYTES: number = 16 * 1024;

/** One or several certificates or keys, as PEM. */
type Pem = string | Uint8Array | (string | Uint8Array)[];

/**
 * Options of `wsTransport`. A browser needs none of them: it only dials, and has its own certificate authorities.
 * @category Networks
 */
export interface WsTransportOptions {
  /** TLS settings for `wss`. Listening needs `cert` and `key`. For dials, `ca` replaces the usual authorities. */
  readonly tls?: { readonly cert?: Pem; readonly key?: Pem; readonly ca?: Pem };
  /**
   * HTTP headers for a private relay, by its URL. Only the dials of that relay carry them, with its circuits and its
   * standby connections. A function is called for each dial, so it can renew a session.
   * @example wsTransport({ headers: { 'wss://app.example/relay': { cookie: `session=${session}` } } })
   */
  readonly headers?: Readonly<
    Record<
      string,
      | Readonly<Record<string, string>>
      | (() => Readonly<Record<string, string>> | Promise<Readonly<Record<string, string>>>)
    >
  >;
  /**
   * The most sockets that one listening address holds at once.
   * @defaultValue 1,024 (about three times the default of 256 links and 64 half-open ones)
   */
  readonly maxSockets?: number;
  /**
   * The most WebSockets of one IPv4 address or IPv6 /64. Addresses in `proxies` are exempt.
   * @defaultValue no limit
   */
  readonly maxSocketsPerAddress?: number;
  /**
   * Serves a web page at the listening addresses, as a listener for `node:http` does. The page may then dial the node
   * that it came from.
   * @example wsTransport({ page: sirv('public') })
   */
  page?(request: WebRequest, response: WebResponse): void;
  /**
   * Other web pages that may dial the node: `https://notes.example`, or `*` for all. Pages from the browser's own
   * computer always may, such as `http://localhost:5173`. Pages from other origins are refused, or any page that you
   * open could talk to your node.
   */
  readonly origins?: readonly string[];
  /**
   * IP addresses or ranges of proxies in front of this node, such as `127.0.0.1` or `10.0.0.0/8`. They have to name the
   * caller in `X-Forwarded-For`. Otherwise all callers that come through a proxy share the limits of one address.
   */
  readonly proxies?: readonly string[];
  /**
   * Whether one more proxy stands before those of `proxies`, at an address that you cannot list, as the edge of a
   * hosting platform does. Without such a proxy, callers could choose their own address. @defaultValue false
   */
  readonly hasEdgeProxy?: boolean;
  /**
   * Called for each incoming socket that the transport refuses before it becomes a connection. `host` is the caller's
   * IP address, or "" if that is unavailable, as when the socket has already closed.
   */
  readonly onRefused?: (reason: WsRefusal, host: string) => void;
}

/**
 * The WebSocket transport's option `page` is an HTTP request handler that serves a web page. This interface and
 * {@link WebResponse} are the types of that handler's arguments: the subsets of Node's `http.IncomingMessage` and
 * `http.ServerResponse` that most such handlers need.
 * @category Networks
 */
export interface WebRequest {
  /** This and `method` are those of Node's `IncomingMessage`. */
  readonly url?: string | undefined;
  readonly method?: string | undefined;
}

/** The part of Node's `ServerResponse` that a page needs: `writeHead` and `end`. @category Networks */
export interface WebResponse {
  writeHead(status: number, headers?: Readonly<Record<string, string>>): unknown;
  end(body?: string | Uint8Array): unknown;
}

/**
 * Why the transport refused a socket. `bad-http` includes requests that took too long. `foreign-page`: a web page that
 * {@link WsTransportOptions.origins} does not list.
 * @category Networks
 */
export type WsRefusal =
  | 'accept-failed'
  | 'address-full'
  | 'bad-http'
  | 'bad-upgrade'
  | 'foreign-page'
  | 'other-protocol'
  | 'plain-http'
  | 'too-many-sockets';

/** @throws HearsayError `HEARSAY_BAD_ADDRESS` */
export function wsAddress(text: string): Address {
  const address = parseAddress(text);
  if (address.scheme === 'ws' || address.scheme === 'wss') return address;
  throw new HearsayError('HEARSAY_BAD_ADDRESS', {
    field: 'address',
    rule: 'to begin with ws:// or wss://',
    value: text,
  });
}
