/**
 * A push service on loopback: RFC 8030 with VAPID towards the relay, and the WebSocket protocol of Mozilla's service
 * towards Firefox. It never has a subscription's keys.
 */
import { createPublicKey, randomUUID, verify } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { WebSocketServer } from 'ws';

interface Frame {
  readonly messageType?: string;
  readonly channelID?: string;
  readonly key?: string;
}

export class PushService {
  /** The VAPID key of each subscription, by the last part of its endpoint. */
  readonly channels = new Map<string, Buffer>();
  readonly requests: { readonly path: string; readonly authorization: string; readonly body: Buffer }[] = [];
  /** Replaces the usual answer. */
  answer: ((response: ServerResponse) => unknown) | undefined;
  hasBrowser = false;
  readonly #server = createServer((request, response) => void this.#onRequest(request, response));
  readonly #sockets = new WebSocketServer({ server: this.#server });

  get origin(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async start(): Promise<this> {
    this.#sockets.on('connection', (socket) =>
      socket
        .on('error', () => undefined)
        .on('message', (text: Buffer) => this.#onFrame(JSON.parse(String(text)) as Frame)),
    );
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  close(): void {
    for (const socket of this.#sockets.clients) socket.terminate();
    this.#server.close().closeAllConnections();
  }

  async #onRequest(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { authorization = '', 'content-encoding': encoding, ttl } = request.headers;
    const [channelID, body] = [request.url!.slice(1), await buffer(request)];
    const key = this.channels.get(channelID);
    this.requests.push({ path: request.url!, authorization, body });
    if (this.answer !== undefined) return this.answer(response);
    if (key === undefined || ttl === undefined) return response.writeHead(key ? 400 : 410).end();
    if (contactIn(authorization, key, this.origin) === undefined) return response.writeHead(401).end();
    const data = body.toString('base64url');
    this.#tell({ messageType: 'notification', channelID, version: randomUUID(), data, headers: { encoding } });
    return response.writeHead(201).end();
  }

  #onFrame({ messageType, channelID, key = '' }: Frame): void {
    this.hasBrowser = true;
    if (messageType === undefined) this.#tell({});
    if (messageType === 'hello') this.#tell({ messageType, status: 200, uaid: 'a'.repeat(32), use_webpush: true });
    if (channelID === undefined) return;
    if (messageType === 'register') this.channels.set(channelID, Buffer.from(key, 'base64url'));
    if (messageType === 'unregister') this.channels.delete(channelID);
    this.#tell({ messageType, channelID, status: 200, pushEndpoint: `${this.origin}/${channelID}` });
  }

  #tell(frame: object): void {
    for (const socket of this.#sockets.clients) socket.send(JSON.stringify(frame));
  }
}

/** The contact in a VAPID header, if its token is valid now for this key and origin. */
export function contactIn(header: string, key: Buffer, origin: string): string | undefined {
  const [, head, claims = '', signature = '', k] =
    /^vapid t=([\w-]+)\.([\w-]+)\.([\w-]+), k=([\w-]+)$/.exec(header) ?? [];
  if (k !== key.toString('base64url')) return undefined;
  const jwk = { kty: 'EC', crv: 'P-256', x: key.toString('base64url', 1, 33), y: key.toString('base64url', 33) };
  const signer = { key: createPublicKey({ key: jwk, format: 'jwk' }), dsaEncoding: 'ieee-p1363' } as const;
  const { aud, exp, sub } = JSON.parse(String(Buffer.from(claims, 'base64url'))) as {
    aud: string;
    exp: number;
    sub: string;
  };
  const seconds = exp - Date.now() / 1_000;
  const isValid = aud === origin && seconds > 0 && seconds <= 86_400 && /^(mailto|https):/.test(sub);
  const isSigned = verify('sha256', Buffer.from(`${head}.${claims}`), signer, Buffer.from(signature, 'base64url'));
  return isValid && isSigned ? sub : undefined;
}
