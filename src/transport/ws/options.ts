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
  /**
   * PEM strings or bytes for `wss`. Listening needs `cert` and `key`. For dials, `ca` replaces the usual certificate
   * authorities.
   */
  readonly tls?: { readonly cert?: Pem; readonly key?: Pem; readonly ca?: Pem };
  /**
   * HTTP headers for [a private relay](../../../docs/guides/deploy-a-relay.md#only-for-your-own-users), by its URL: `{
   * 'wss://app.example/relay': { cookie } }`. In place of the headers, a function can return them or a promise of them.
   * It runs for each dial, also for several at once, and has 10 s. Only the dials of exactly that URL carry them, and
   * of its paths `/wait` and `/to/<id>`. No redirect is followed. If the server answers them with 401 or 403, the dial
   * fails with `HEARSAY_REFUSED`, and is repeated as any other.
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
   * The most sockets that one listening address holds at once. The default is about three times that of 256 links and
   * 64 half-open ones.
   * @defaultValue `1024`
   */
  readonly maxSockets?: number;
  /** The most WebSockets of one IPv4 address or IPv6 /64. Addresses in `proxies` are exempt. @defaultValue no limit */
  readonly maxSocketsPerAddress?: number;
  /**
   * Serves a web page at the listening addresses, as a listener for `node:http` does. That page may dial the node if it
   * was loaded from an IP address, or from a host name in `announce`.
   * @example wsTransport({ page: sirv('public') })
   */
  page?(request: WebRequest, response: WebResponse): void;
  /**
   * Other web pages that may dial the node, such as `https://notes.example`, or `*` for all. Pages from `localhost`,
   * `127.0.0.1` and `[::1]` always may, such as `http://localhost:5173`. All others get a 403, or any page that you
   * open could talk to your node.
   */
  readonly origins?: readonly string[];
  /**
   * The IP addresses or CIDR ranges of reverse proxies in front of the node, such as `10.0.0.0/8`. They must name the
   * caller in `X-Forwarded-For`. A stranger who comes through one learns no [private
   * address](../../../SECURITY.md#private-addresses). Without it, all callers behind a proxy share the limits of one
   * address.
   */
  readonly proxies?: readonly string[];
  /**
   * One more proxy, at any address, stands before those of `proxies`, as on Fly and Render. Without such a proxy,
   * callers could choose their own address.
   * @defaultValue `false`
   */
  readonly hasEdgeProxy?: boolean;
  /**
   * Called for each socket that is refused before it becomes a connection. `host` is the caller's IP address, or `''`
   * if the socket no longer knows it.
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

/** Why the transport refused a socket: see docs/reference/transports.md#wsrefusal. @category Networks */
export type WsRefusal =
  /** The system could not accept the socket. */
  | 'accept-failed'
  /**
   * The address has reached `maxSockets`, or more than a quarter of that many sockets have not become WebSockets yet.
   */
  | 'too-many-sockets'
  /** The caller's address has reached `maxSocketsPerAddress`. */
  | 'address-full'
  /** The HTTP request was malformed, or took too long. */
  | 'bad-http'
  /**
   * The request asked for no WebSocket, and there is no `page`. The probe for the friend page, `HEAD /friend.js`, is
   * not reported.
   */
  | 'plain-http'
  /** The WebSocket handshake was invalid. */
  | 'bad-upgrade'
  /** The caller did not ask for hearsay's subprotocol. */
  | 'other-protocol'
  /** The caller is a web page that `origins` does not list. */
  | 'foreign-page';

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
