/**
 * The WebSocket transport (RFC 6455) for Node, on the `ws` package. Each message is one binary WebSocket message.
 * Nobody is authenticated yet at this layer, on either end. So the transport limits sizes, fragments, headers, sockets
 * and waits, does not compress (100 MiB of zeros deflate to 102 kB), and follows no redirects.
 */
import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import { isIP } from 'node:net';
import type { AddressInfo, LookupFunction, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContextOptions } from 'node:tls';
import type * as Ws from 'ws';
import { expect } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { parseAddress } from '../address/address.ts';
import type { Address } from '../address/address.ts';
import { pathSuffixIn } from '../address/relay-and-lan-url-paths.ts';
import { handshakeError, isNotHearsay } from '../channel/failure-reasons.ts';
import { firstToAnswer } from '../happy-eyeballs.ts';
import { bindFailed, listenFailed, MAX_MESSAGE_BYTES, unlessAborted, unreachable } from '../transport.ts';
import type { Connection, Listening, Transport, Visitor } from '../transport.ts';
import { Callers } from './callers.ts';
import { SUBPROTOCOL, wsAddress } from './options.ts';
import type { WsRefusal, WsTransportOptions } from './options.ts';
import { PAGE_PROBE_PATH } from './page-probe-path.ts';
import { limitPendingUpgrades } from './pending-http-upgrade-limit.ts';
import type { PlainWebSocket } from './plain-web-socket.ts';
import { WsConnection } from './ws-connection.ts';

const DEFAULT_MAX_SOCKETS = 1024;
/**
 * The share of `maxSockets` that sockets may take before they have upgraded from HTTP to WebSocket (our choice). With
 * the default limits, the other three quarters are still three times as many sockets as a node may have links.
 */
const PENDING_UPGRADE_SHARE = 1 / 4;

/** Options of `ws` for both clients and servers. */
const SOCKET_OPTIONS = {
  maxPayload: MAX_MESSAGE_BYTES,
  perMessageDeflate: false,
  /** The most WebSocket frames in one message. A hearsay node sends at most four. */
  maxFragments: 16,
  /**
   * The most socket reads over which one WebSocket frame may be spread. The largest frame takes 123 of TCP's smallest
   * segments (536 bytes), and the limit is about twice that.
   */
  maxBufferedChunks: 256,
  /** How long a slow reader may take to answer our close, in ms. */
  closeTimeout: 10_000,
};

/**
 * Limits of the HTTP request that opens a connection, in ms and bytes. The three times are far below Node's defaults:
 * 60 s for the headers, 300 s for the whole request, and 30 s between checks of those timeouts. The header size stays
 * at Node's default, because a browser also sends the cookies of other servers on this host.
 */
const HTTP_OPTIONS = {
  headersTimeout: 5_000,
  requestTimeout: 10_000,
  connectionsCheckingInterval: 1_000,
  maxHeaderSize: 16 * 1024,
};

/** The largest HTTP response header that a dial accepts. */
const MAX_ANSWER_BYTES = 4_096;
/**
 * The most IP addresses of one host name to dial (our choice). Attempts start 250 ms apart, so the last starts within
 * 2 s, well before the dial times out at 5 s.
 */
const MAX_IPS = 8;
/** A dial fails after this much silence. The abort signal limits the dial as a whole. */
const DIAL_SILENCE_MS = 5_000;

/** Loads the `ws` package at the first listen or dial, because it is a fifth of all the code that a node loads. */
const loadWs = lazily(() => import('ws'));

/** The Node implementation of the WebSocket transport. The public `wsTransport` in ws-transport.ts calls it. */
export function wsTransport(options: WsTransportOptions = {}): Transport {
  for (const field of ['maxSockets', 'maxSocketsPerAddress'] as const) {
    const { [field]: max = 1 } = options;
    expect(Number.isSafeInteger(max) && max >= 1, field, 'to be a whole number from 1', max);
  }
  /** The hosts in the node's option `announce`, at which other peers reach this node. */
  const hosts = new Set<string>();
  return {
    schemes: ['ws', 'wss'],
    listen: async (address, onConnection, onVisitor, _secret, report) => {
      const onRefused = (reason: WsRefusal, host: string): void => {
        report?.(reason, host);
        options.onRefused?.(reason, host);
      };
      return listen(await loadWs(), wsAddress(address), { onConnection, onVisitor, hosts }, { ...options, onRefused });
    },
    dial: async (address, signal, admits) => dialName(await loadWs(), wsAddress(address), signal, options, admits),
    announced: (addresses) => addresses.forEach((address) => hosts.add(parseAddress(address).host)),
  };
}

/** Dials a server that speaks another protocol than hearsay's. @internal */
export async function openWebSocket(url: string, subprotocol: string, maxPayload: number): Promise<PlainWebSocket> {
  const { WebSocket } = await loadWs();
  const options = { maxPayload, perMessageDeflate: false, closeTimeout: 2_000 };
  return new WebSocket(url, subprotocol, options) as PlainWebSocket;
}

/**
 * A listener's handlers: one for ordinary inbound connections, and one for callers that use this node as a circuit
 * relay.
 */
interface InboundHandlers {
  onConnection(connection: Connection): void;
  readonly onVisitor: ((visitor: Visitor) => void) | undefined;
  /**
   * The host names in the node's option `announce`. If the web page that this node serves was loaded from one of them,
   * that page may dial the node.
   */
  readonly hosts: ReadonlySet<string>;
}

async function listen(
  ws: typeof Ws,
  at: Address,
  reception: InboundHandlers,
  options: WsTransportOptions,
): Promise<Listening> {
  const server = await openServer(at, options);
  acceptUpgrades(ws, server, reception, options);
  await bind(server, at);
  // From now on an error means that one socket could not be accepted, for example for lack of file descriptors.
  server.on('error', () => options.onRefused?.('accept-failed', ''));
  const { port } = server.address() as AddressInfo;
  const real = new URL(at.url);
  real.port = String(port);
  return {
    address: parseAddress(real.href).url,
    close: async () => {
      server.close(); // Frees the port at once. Its callback would wait for the open connections.
      server.closeAllConnections(); // Closes only sockets that did not become WebSockets.
    },
  };
}

/** Creates the HTTP or HTTPS server for a listening address, without binding it yet. @internal */
export async function openServer(
  at: Address,
  { tls, maxSockets = DEFAULT_MAX_SOCKETS, page, onRefused }: WsTransportOptions,
): Promise<Server> {
  const refuse: RequestListener = (request, response) => {
    const isProbe = request.method === 'HEAD' && request.url === PAGE_PROBE_PATH;
    if (!isProbe) onRefused?.('plain-http', hostOf(request.socket));
    response.writeHead(426, { Connection: 'close', Upgrade: 'websocket', 'Content-Type': 'text/plain' });
    response.end('This is a hearsay peer. It speaks WebSocket.\n');
  };
  // `node:http` and `node:https` are imported on demand: they take milliseconds to load, and a node may never listen.
  const server =
    at.scheme === 'ws'
      ? (await import('node:http')).createServer(HTTP_OPTIONS, page ?? refuse)
      : await openTlsServer(at, tls, page ?? refuse);
  server.maxConnections = maxSockets;
  limitPendingUpgrades(server, Math.ceil(maxSockets * PENDING_UPGRADE_SHARE), (host) =>
    onRefused?.('too-many-sockets', host),
  );
  server.on('drop', (data) => onRefused?.('too-many-sockets', data?.remoteAddress ?? ''));
  server.on('clientError', (_error, socket) => {
    onRefused?.('bad-http', hostOf(socket));
    socket.destroy();
  });
  return server;
}

async function openTlsServer(at: Address, tls: WsTransportOptions['tls'], refuse: RequestListener): Promise<Server> {
  const remedy = 'Give a `tls.cert` and a `tls.key` that belong together.';
  if (tls?.cert === undefined || tls.key === undefined) throw listenFailed(at.url, remedy);
  const { createServer } = await import('node:https');
  try {
    // The cast is safe: Node accepts any Uint8Array as a certificate or key, though its types ask for a Buffer.
    return createServer(
      { ...HTTP_OPTIONS, ...(tls as SecureContextOptions), handshakeTimeout: HTTP_OPTIONS.headersTimeout },
      refuse,
    );
  } catch (cause) {
    throw listenFailed(at.url, remedy, cause);
  }
}

function acceptUpgrades(
  { WebSocketServer }: typeof Ws,
  server: Server,
  { onConnection, onVisitor, hosts }: InboundHandlers,
  options: WsTransportOptions,
): void {
  const { onRefused } = options;
  const callers = new Callers(options);
  const callerOf = ({ socket, headers }: IncomingMessage): string =>
    callers.hostOf(hostOf(socket), String(headers['x-forwarded-for'] ?? ''));
  const upgrades = new WebSocketServer({
    ...SOCKET_OPTIONS,
    noServer: true,
    clientTracking: false,
    handleProtocols: () => SUBPROTOCOL,
    verifyClient: ({ req }, verified) => {
      if (isForeignPage(req, options, hosts)) {
        onRefused?.('foreign-page', callerOf(req));
        return verified(false, 403, 'This page may not talk to the node. See origins in the options of wsTransport.');
      }
      const offered = (req.headers['sec-websocket-protocol'] ?? '').split(',').map((name) => name.trim());
      if (offered.includes(SUBPROTOCOL)) return verified(true);
      onRefused?.('other-protocol', callerOf(req));
      verified(false, 400, `Expected the subprotocol ${SUBPROTOCOL}`);
    },
  });
  upgrades.on('wsClientError', (_error, socket) => {
    onRefused?.('bad-upgrade', hostOf(socket));
    socket.destroy();
  });
  server.on('upgrade', (request, socket, head) => {
    const remoteHost = callerOf(request);
    const release = callers.admit(remoteHost);
    if (release === undefined) {
      onRefused?.('address-full', remoteHost);
      return refuseUpgrade(socket);
    }
    socket.once('close', release);
    const upgrade = (done: (connection: Connection) => void): void =>
      upgrades.handleUpgrade(request, socket, head, (webSocket) =>
        done(new WsConnection(webSocket, socket, remoteHost, false)),
      );
    const path = pathSuffixIn(request.url ?? '');
    if (onVisitor === undefined || path === '' || isForeignPage(request, options, hosts)) upgrade(onConnection);
    else
      onVisitor({
        ...visitor(path, remoteHost, socket, upgrade),
        isPage: request.headers.origin !== undefined,
      });
  });
}

/**
 * Matches the origin of a web page that is served from the browser's own computer, as by a development server. Such a
 * page may dial this node, since any program on that computer could do so directly anyway.
 */
const OWN_COMPUTER = /^https?:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/;

/**
 * Whether a request comes from a web page that may not dial this node. Browsers always send the page's origin, and
 * nodes never do. Against DNS rebinding, the node's own page is trusted only at an IP address and at the host names in
 * the option `announce`. @internal
 */
export function isForeignPage(
  { headers: { origin, host = '' } }: IncomingMessage,
  { page, origins = [] }: WsTransportOptions,
  hosts: ReadonlySet<string>,
): boolean {
  if (origin === undefined || OWN_COMPUTER.test(origin)) return false;
  if (origins.includes(origin) || origins.includes('*')) return false;
  // A web page that this node serves may dial it. If the page was loaded from one of the node's public host names
  // (option `announce`), recognise it by the `Origin` header alone, because a reverse proxy may rewrite `Host`.
  if (page !== undefined && URL.canParse(origin) && hosts.has(new URL(origin).hostname)) return false;
  const name = host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  const isOurs = page !== undefined && [`http://${host}`, `https://${host}`].includes(origin) && isIP(name) > 0;
  return !isOurs;
}

/** Answers an upgrade request with an error. Destroys the socket, since the caller may never close its half. */
function refuseUpgrade(socket: Duplex): void {
  socket.on('error', () => undefined);
  socket.end('HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n\r\n', () =>
    socket.destroy(),
  );
}

function visitor(
  path: string,
  remoteHost: string,
  socket: Duplex,
  upgrade: (done: (connection: Connection) => void) => void,
): Visitor {
  const ignore = (): void => undefined;
  socket.on('error', ignore); // The caller may disconnect before it is admitted.
  return {
    path,
    remoteHost,
    admit: () => {
      socket.off('error', ignore);
      let admitted: Connection | undefined;
      upgrade((connection) => (admitted = connection)); // Calls back at once, or never.
      return admitted;
    },
    refuse: () => refuseUpgrade(socket),
  };
}

function bind(server: Server, at: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (cause: NodeJS.ErrnoException): void => reject(bindFailed(at.url, at.port, cause));
    server.once('error', fail);
    server.listen({ host: at.host, port: at.port }, () => {
      server.off('error', fail);
      resolve();
    });
  });
}

/**
 * Dials the IP addresses of a host name with Happy Eyeballs (RFC 8305). Node's built-in implementation will not do: it
 * abandons each address except the last after 250 ms, which is too short for a distant host, and the last may be an
 * IPv6 address on a network without IPv6.
 */
async function dialName(
  ws: typeof Ws,
  at: Address,
  signal: AbortSignal,
  options: WsTransportOptions,
  admits: (ip: string) => boolean = () => true,
): Promise<Connection> {
  if (isIP(at.host) > 0) return dial(ws, at, signal, options);
  const answer = lookup(at.host, { all: true }).catch((cause: unknown) => Promise.reject(unreachable(at.url, cause)));
  // A DNS lookup cannot be cancelled and may outlast the dial's timeout, so the dial stops waiting when it is aborted.
  const found = await unlessAborted(answer, at.url, signal);
  const admitted = found.filter(({ address }) => admits(address));
  if (admitted.length === 0) throw unreachable(at.url, notAdmitted(at.host));
  const won = new AbortController();
  const either = AbortSignal.any([signal, won.signal]);
  const attempt = async (ip: LookupAddress): Promise<Connection> => {
    const connection = await dial(ws, at, either, options, ip);
    won.abort();
    return connection;
  };
  return firstToAnswer(alternating(admitted).slice(0, MAX_IPS), attempt).catch(({ errors }: AggregateError) => {
    throw errors.find(isNotHearsay) ?? errors.at(-1);
  });
}

/** Interleaves IPv4 and IPv6 addresses, because one family may not work here at all. */
function alternating(found: readonly LookupAddress[]): readonly LookupAddress[] {
  const [first] = found;
  const [ones, others] = [true, false].map((isAlike) =>
    found.filter(({ family }) => (family === first?.family) === isAlike),
  ) as [LookupAddress[], LookupAddress[]];
  return ones.flatMap((one, i) => [one, ...others.slice(i, i + 1)]).concat(others.slice(ones.length));
}

function dial(
  { WebSocket }: typeof Ws,
  { url }: Address,
  signal: AbortSignal,
  { tls }: WsTransportOptions,
  ip?: LookupAddress,
): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const notHearsay = (cause: unknown): void => reject(handshakeError({ reason: 'not-hearsay' }, url, cause));
    const fail = (cause: unknown): void =>
      isForeignAnswer(cause) ? notHearsay(cause) : reject(unreachable(url, cause));
    if (signal.aborted) return fail(signal.reason);
    const options = {
      ...SOCKET_OPTIONS,
      maxHeaderSize: MAX_ANSWER_BYTES,
      followRedirects: false,
      handshakeTimeout: DIAL_SILENCE_MS,
      generateMask: noMask,
      ...(ip && { lookup: answerOf(ip) }),
    };
    const webSocket = new WebSocket(
      url,
      SUBPROTOCOL,
      tls?.ca === undefined ? options : { ...options, ...({ ca: tls.ca } as SecureContextOptions) },
    );
    const abort = (): void => {
      fail(signal.reason);
      webSocket.terminate();
    };
    let socket: Socket | null = null;
    signal.addEventListener('abort', abort, { once: true });
    webSocket.on('error', fail);
    webSocket.once('unexpected-response', (_request, response) => {
      const { statusCode = 0 } = response;
      const answered = new Error(`Answered with HTTP status ${statusCode}`);
      // A reverse proxy in front of an offline node answers with 5xx, or with 404 if it has a route only while the node
      // runs. Any other HTTP status means that the server is not hearsay.
      if (statusCode >= 500 || statusCode === 404) fail(answered);
      else notHearsay(answered);
      webSocket.terminate();
    });
    webSocket.once('upgrade', (response) => (socket = response.socket));
    webSocket.once('open', () => resolve(new WsConnection(webSocket, socket, hostOf(socket), true)));
    for (const end of ['open', 'close']) webSocket.once(end, () => signal.removeEventListener('abort', abort));
  });
}

/**
 * Sets the masking key of outgoing WebSocket frames (RFC 6455, 5.3) to zero, which saves the work of masking. Random
 * keys exist so that a web page cannot fool an HTTP proxy by choosing the bytes that a browser sends (RFC 6455, 10.3).
 * No attacker can choose the bytes that this node sends: the first handshake message consists of the protocol versions
 * and random-looking key material, and all data after the handshake are encrypted.
 */
function noMask(mask: Buffer): void {
  mask.fill(0);
}

/**
 * Whether a dial error means that a server answered, but is not a hearsay node: it does not speak HTTP or TLS, or its
 * response to the WebSocket upgrade request is invalid. Errors from the `ws` package have no `code`, so they are
 * recognised by their message.
 */
function isForeignAnswer(cause: unknown): boolean {
  const { code, message } = cause as NodeJS.ErrnoException;
  return code === undefined ? /^(Invalid|Server sent) /.test(message) : /^(HPE_|EPROTO$|ERR_SSL_)/.test(code);
}

/** A `lookup` function that returns an already resolved address. Node expects its callback to be asynchronous. */
function answerOf(ip: LookupAddress): LookupFunction {
  return (_name, { all }, done) =>
    process.nextTick(() => (all === true ? done(null, [ip]) : done(null, ip.address, ip.family)));
}

function notAdmitted(hostname: string): NodeJS.ErrnoException {
  return Object.assign(
    new Error(`${hostname} resolves only to addresses that we do not dial on the word of another peer`),
    { code: 'ENOTFOUND' },
  );
}

/** The remote IP address of a socket, or "". @param socket `null` for connections that Bun dialled */
function hostOf(socket: Duplex | null): string {
  // A dual-stack server sees IPv4 addresses in their IPv4-mapped form.
  return ((socket as Socket | null)?.remoteAddress ?? '').replace(/^::ffff:(?=\d+\.)/i, '');
}
