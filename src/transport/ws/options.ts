/** Options and addresses, which the WebSocket transports of Node and of browsers share. */
import { HearsayError } from '../../base/errors.ts';
import { parseAddress } from '../address/address.ts';
import type { Address } from '../address/address.ts';

/** The WebSocket subprotocol. Both ends require it. */
export const SUBPROTOCOL = 'hearsay.v1';

/**
 * Some proxies cut a connection at a longer WebSocket frame: at 32 KiB those of large clouds. Node cuts messages into
 * such frames. Browsers and Bun send each in one, so there they are short.
 */
export const MAX_WS_FRAME_BYTES: number = 16 * 1024;

/** One or several certificates or keys, as PEM. */
type Pem = string | Uint8Array | (string | Uint8Array)[];

/** Options of `wsTransport`. A browser needs none of them: it only dials, and has its own certificate authorities. */
export interface WsTransportOptions {
  /** For `wss`. Listening needs `cert` and `key`. When dialling, `ca` replaces the usual certificate authorities. */
  readonly tls?: { readonly cert?: Pem; readonly key?: Pem; readonly ca?: Pem };
  /**
   * The most sockets that one listening address holds at once.
   * @defaultValue 1,024 (about three times the default of 256 links and 64 half-open ones)
   */
  readonly maxSockets?: number;
  /**
   * Serves a web page at the listening addresses, as a listener for `node:http` does. The page may then dial the node
   * that it came from.
   * @example wsTransport({ page: sirv('public') })
   */
  page?(request: WebRequest, response: WebResponse): void;
  /**
   * Other web pages that may dial the node: `https://notes.example`, or `*` for all. Those of the browser's own computer
   * always may, such as `http://localhost:5173`. Without this, whoever gets you to open a page could talk to your node.
   */
  readonly origins?: readonly string[];
  /**
   * IP addresses of proxies in front of this node, such as `127.0.0.1`. They have to name the caller in
   * `X-Forwarded-For`. Without this, all who come through a proxy share the limits of one address.
   */
  readonly proxies?: readonly string[];
  /**
   * Called for each socket that we turn away before it becomes a connection. `host` is "" if the socket no longer knows
   * it.
   */
  readonly onRefused?: (reason: WsRefusal, host: string) => void;
}

/** The part of `http.IncomingMessage` and `http.ServerResponse` that most pages need. */
export interface WebRequest {
  readonly url?: string | undefined;
  readonly method?: string | undefined;
}
export interface WebResponse {
  writeHead(status: number, headers?: Readonly<Record<string, string>>): unknown;
  end(body?: string | Uint8Array): unknown;
}

/**
 * Why we turned a socket away. `bad-http` includes requests that took too long. `foreign-page`: a web page that
 * {@link WsTransportOptions.origins} does not list.
 */
export type WsRefusal =
  'accept-failed' | 'bad-http' | 'bad-upgrade' | 'foreign-page' | 'other-protocol' | 'plain-http' | 'too-many-sockets';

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
