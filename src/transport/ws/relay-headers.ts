/** The option `headers` of `wsTransport`: decides which dials carry a relay's credentials. */
import { expect, HearsayError, threw } from '../../base/errors.ts';
import { parseAddress } from '../address/address.ts';
import { isNearbyAddress, pathSuffixIn } from '../address/url-paths.ts';
import { unreachable } from '../transport.ts';
import type { WsTransportOptions } from './options.ts';

type Headers = Readonly<Record<string, string>>;
type Given = NonNullable<WsTransportOptions['headers']>;

/** A token, and a field value without control characters (RFC 9110, section 5). */
const [NAME, VALUE] = [/^[\w!#$%&'*+.^`|~-]+$/, /^[\t -~\u0080-\u00ff]*$/];
const OF_HANDSHAKE = /^(connection|upgrade|sec-websocket-.*)$/i;
/** How long the program's function may take (our choice: enough to sign in again). */
const MAX_CALL_MS = 10_000;

export class RelayHeaders {
  /** By the relay's URL, in normal form. */
  readonly #relays = new Map<string, Given[string]>();

  /** @throws HearsayError `HEARSAY_BAD_CONFIG` */
  constructor(given: Given) {
    const rule = "to have a relay's URL as each key, as in `{ 'wss://app.example/relay': { cookie } }`";
    expect(isPlain(given), 'headers', rule, typeof given);
    for (const [address, headers] of Object.entries(given)) {
      expect(/^(ws|http)s?:\/\//i.test(address), 'headers', rule, address);
      // As in `bootstrap`, `https://` stands for `wss://`.
      const { url } = parseAddress(address.replace(/^http/i, 'ws'));
      this.#relays.set(url, typeof headers === 'function' ? headers : checked(headers));
    }
  }

  /**
   * The headers for a relay's own URL, for its standby connections and for its circuits. Peers supply addresses, so the
   * scheme, host, port and path must all be the relay's: another path of its host may be another user's server.
   * @param url in normal form
   * @throws HearsayError if the program's function fails
   */
  async of(url: string, signal: AbortSignal): Promise<Headers | undefined> {
    const headers = isNearbyAddress(url)
      ? undefined
      : this.#relays.get(url.slice(0, url.length - pathSuffixIn(url).length));
    if (typeof headers !== 'function') return headers;
    try {
      return checked(await untilAborted(headers, url, signal));
    } catch (error) {
      throw threw('headers', error);
    }
  }
}

export function headersRefused(url: string, statusCode: number): HearsayError {
  const message = `The server at ${url} refuses the option \`headers\` with HTTP status ${statusCode}. Renew the session.`;
  return new HearsayError('HEARSAY_REFUSED', { field: 'headers', message, value: statusCode });
}

/** A dial must end when it is aborted, and that of a standby connection has no time limit of its own. */
async function untilAborted<T>(call: () => T | Promise<T>, url: string, signal: AbortSignal): Promise<T> {
  const ended = AbortSignal.any([signal, AbortSignal.timeout(MAX_CALL_MS)]);
  const { promise, reject } = Promise.withResolvers<never>();
  const abort = (): void => reject(unreachable(url, ended.reason));
  if (ended.aborted) throw unreachable(url, ended.reason);
  ended.addEventListener('abort', abort);
  try {
    return await Promise.race([promise, call()]);
  } finally {
    ended.removeEventListener('abort', abort);
  }
}

/** An error quotes no value, since that is a credential. */
function checked(headers: Headers): Headers {
  expect(isPlain(headers), 'headers', 'to have a plain object of headers for each relay', typeof headers);
  for (const [name, value] of Object.entries(headers)) {
    expect(NAME.test(name), 'headers', 'to have only the names of HTTP headers as keys', 'another text');
    expect(!OF_HANDSHAKE.test(name), 'headers', "to leave out the headers of the WebSocket's handshake", name);
    expect(typeof value === 'string' && VALUE.test(value), `headers.${name}`, 'to be one line of text', typeof value);
  }
  return { ...headers };
}

/** A `Map` or the `Headers` of `fetch` would seem empty. */
function isPlain(value: unknown): boolean {
  return Object.prototype.toString.call(value) === '[object Object]';
}
