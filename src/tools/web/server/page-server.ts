/**
 * The web page's HTTP and WebSocket server. It listens on loopback only, and a browser gets the node's state or sends
 * commands only if it presents the access key, a secret in the page's URL.
 */
import { Buffer } from 'node:buffer';
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { EventEmitter } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { WebSocketServer } from 'ws';
import { HearsayError } from '../../../base/errors.ts';
import { command } from '../command-schema.ts';
import { FILES_HEADER, AttachmentEndpoint, UPLOADS } from './attachment-endpoint.ts';
import { HEADERS, type PageFile } from './static-files.ts';
import type { PageUpdate, PageSource } from '../page-protocol.ts';

export const MAX_PAGES = 64;
export const MAX_COMMAND_BYTES: number = 16 * 1024;
/**
 * The server disconnects a page whose unsent updates exceed this many bytes. The page reconnects, and then gets its
 * whole state again.
 */
const MAX_UNREAD_BYTES: number = 4 * 1024 * 1024;

const HTTP_PORT = 80;

type Refusal = readonly [status: number, text: string];

/** The connection to one page: an HTTP response or a WebSocket. */
interface UpdateSink {
  send(text: string): unknown;
  unreadBytes(): number;
  cut(): unknown;
}

export interface PageServer {
  readonly port: number;
  /**
   * A single-use path that redirects to the page with its access key, which other users of this machine must not see on
   * the browser's command line. Only the newest ticket works.
   */
  newTicket(): string;
  close(): Promise<void>;
}

/**
 * @param key the access key, which a page must present to read state or send commands
 * @throws HearsayError `HEARSAY_PORT_IN_USE`, `HEARSAY_LISTEN_FAILED`
 */
export async function serve(
  port: number,
  key: string,
  files: ReadonlyMap<string, PageFile>,
  source: PageSource,
): Promise<PageServer> {
  const hosts = new Set<string>();
  const tickets = new Set<string>();
  const streamer = new UpdateStreamer(source);
  const attachments = new AttachmentEndpoint(source);

  const server = createServer((request, response) => void answer(request, response).catch(() => response.destroy()));

  /** Refuses a request whose `Host` header does not name this server, or whose `Origin` is another site. */
  function refusal({ headers: { host = '', origin } }: IncomingMessage): Refusal | undefined {
    // A foreign host name can resolve to this machine (DNS rebinding).
    if (!hosts.has(host)) return [421, 'This page answers at 127.0.0.1 and localhost only.'];
    if (origin !== undefined && origin !== `http://${host}`) return [403, 'Only its own page may ask this node.'];
    return undefined;
  }

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = '/', headers } = request;
    const refused = refusal(request);
    if (refused !== undefined) return end(response, ...refused);
    const file = method === 'GET' ? files.get(url) : undefined;
    if (file !== undefined)
      return void response.writeHead(200, { ...HEADERS, 'Content-Type': file.type }).end(file.body);
    if (method === 'GET' && tickets.delete(url))
      return void response.writeHead(302, { ...HEADERS, Location: `/#${key}` }).end();
    if (method === 'GET' && attachments.has(url)) return attachments.download(url, request, response);
    const locked = keyRefusal(headers.authorization, `Bearer ${key}`);
    if (locked !== undefined) return end(response, ...locked);
    if (method === 'POST' && url === '/do') return runCommand(request, response);
    if (method === 'POST' && url.startsWith(UPLOADS)) return reply(response, () => attachments.upload(url, request));
    if (url === '/lines' && (method === 'GET' || method === 'HEAD')) {
      response.setHeader(FILES_HEADER, attachments.path);
      return streamer.answer(response, method === 'HEAD');
    }
    end(response, 404, 'Nothing here.');
  }

  async function runCommand(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const text = await textIn(request);
    if (text === undefined)
      return json(response, 413, { ok: false, code: 'HEARSAY_TOO_LARGE', message: 'That is too long.' });
    await reply(response, async () => {
      const read = command.safeParse(parsed(text));
      const [issue] = read.error?.issues ?? [];
      if (issue?.code === 'too_big' && issue.origin !== 'number')
        throw new HearsayError('HEARSAY_TOO_LARGE', {
          field: String(issue.path[0]),
          message: `That is too much. The page takes up to ${issue.maximum} ${issue.origin === 'array' ? 'files' : 'characters'} here.`,
        });
      if (!read.success)
        throw new HearsayError('HEARSAY_BAD_DATA', {
          field: 'command',
          message: 'The page asked for something that this node does not know. Reload it.',
        });
      return source.perform(read.data);
    });
  }

  const sockets = await acceptSockets(
    server,
    streamer,
    (request) => refusal(request) ?? keyRefusal(request.headers['sec-websocket-protocol'], key),
  );
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => reject(listenError(port, cause)));
    server.listen(port, '127.0.0.1', resolve);
  });
  const { port: real } = server.address() as AddressInfo;
  // Browsers omit port 80 from `Host`.
  for (const name of ['127.0.0.1', 'localhost']) hosts.add(real === HTTP_PORT ? name : `${name}:${real}`);
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
      for (const socket of sockets.clients) socket.terminate();
    });
  return { port: real, newTicket: () => rotateTicket(tickets), close };
}

async function reply(response: ServerResponse, work: () => Promise<unknown>): Promise<void> {
  try {
    json(response, 200, { ok: true, value: (await work()) ?? null });
  } catch (error) {
    const { code = 'HEARSAY_INVARIANT', message } = reasonOf(error);
    json(response, 409, { ok: false, code, message });
  }
}

/** Sends each page the whole state that it displays, and then every change, until that page's connection closes. */
class UpdateStreamer {
  readonly #source: PageSource;
  #pages = 0;

  constructor(source: PageSource) {
    this.#source = source;
  }

  refusal(): Refusal | undefined {
    return this.#pages < MAX_PAGES ? undefined : [503, `${MAX_PAGES} pages are open already. Close one.`];
  }

  /** @param isAsking true for a HEAD request, which only checks whether the page would be accepted */
  answer(response: ServerResponse, isAsking: boolean): void {
    const refused = this.refusal();
    if (refused !== undefined) return end(response, ...refused);
    response.writeHead(200, { ...HEADERS, 'Content-Type': 'application/x-ndjson; charset=utf-8' });
    if (isAsking) return void response.end();
    this.stream(response, {
      send: (text) => response.write(text),
      unreadBytes: () => response.writableLength,
      cut: () => response.destroy(),
    });
  }

  stream(connection: EventEmitter, { send, unreadBytes, cut }: UpdateSink): void {
    this.#pages += 1;
    const stop = this.#source.read((line: PageUpdate) => {
      if (unreadBytes() > MAX_UNREAD_BYTES) cut();
      else send(`${JSON.stringify(line)}\n`);
    });
    connection.once('close', () => {
      this.#pages -= 1;
      stop();
    });
  }
}

/**
 * Serves updates over WebSockets, since browsers allow only six HTTP connections per host. A page cannot set headers
 * there, so its access key comes as the subprotocol.
 */
async function acceptSockets(
  server: Server,
  streamer: UpdateStreamer,
  refusal: (request: IncomingMessage) => Refusal | undefined,
): Promise<WebSocketServer> {
  const ws = await import('ws');
  const sockets = new ws.WebSocketServer({
    server,
    path: '/lines',
    maxPayload: 1,
    verifyClient: ({ req }, verified) => {
      const refused = refusal(req) ?? streamer.refusal();
      if (refused === undefined) verified(true);
      else verified(false, ...refused);
    },
  });
  sockets.on('error', () => undefined); // These are the HTTP server's errors, which `serve` reports.
  sockets.on('connection', (socket) => {
    socket.on('error', () => undefined); // A `close` event follows, which cleans up.
    streamer.stream(socket, {
      send: (text) => socket.send(text),
      unreadBytes: () => socket.bufferedAmount,
      cut: () => socket.terminate(),
    });
  });
  return sockets;
}

/** Checks the access key in constant time. @returns the refusal if it is wrong */
function keyRefusal(given: string | undefined, expected: string): Refusal | undefined {
  const [bytes, wanted] = [Buffer.from(given ?? ''), Buffer.from(expected)];
  const isKey = bytes.length === wanted.length && timingSafeEqual(bytes, wanted);
  return isKey ? undefined : [401, 'Open the link that hearsay printed. The key is in it.'];
}

/** Issues a single-use path that redirects to the page with its access key, and invalidates the previous such path. */
function rotateTicket(tickets: Set<string>): string {
  const ticket = `/${randomBytes(16).toString('base64url')}`;
  tickets.clear();
  tickets.add(ticket);
  return ticket;
}

/** Reads a request's body; `undefined` if it exceeds `MAX_COMMAND_BYTES`. */
async function textIn(request: IncomingMessage): Promise<string | undefined> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > MAX_COMMAND_BYTES) return undefined;
    parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Unwraps the error of a failed agent handler, whose cause is more specific. */
function reasonOf(error: unknown): { readonly code?: string; readonly message: string } {
  return error instanceof HearsayError && error.code === 'HEARSAY_AGENT_FAILED' && error.cause instanceof Error
    ? error.cause
    : (error as Error);
}

function listenError(port: number, cause: NodeJS.ErrnoException): HearsayError {
  if (cause.code !== 'EADDRINUSE')
    return new HearsayError('HEARSAY_LISTEN_FAILED', {
      field: 'port',
      message: `The page cannot listen on port ${port}: ${cause.message}`,
      value: port,
      cause,
    });
  return new HearsayError('HEARSAY_PORT_IN_USE', {
    field: 'port',
    message: `Port ${port} is in use. Choose another one for the page.`,
    value: port,
    cause,
  });
}

function end(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { ...HEADERS, 'Content-Type': 'text/plain; charset=utf-8' }).end(text);
}

function json(response: ServerResponse, status: number, value: unknown): void {
  response
    .writeHead(status, { ...HEADERS, 'Content-Type': 'application/json; charset=utf-8' })
    .end(JSON.stringify(value));
}
