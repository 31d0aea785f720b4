/** The option `headers`, against servers on loopback that record what they are sent. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { afterEach, expect, test } from '@jest/globals';
import { withGossip, wsTransport, type HearsayNode, type WsTransportOptions } from '../../../src/gossip.ts';
import { next, TestNetwork } from '../../support/core-nodes.ts';

const COOKIE = 'session=s3cret';
const ID = 'a'.repeat(32);
const never = new AbortController().signal;
const cleanups: (() => unknown)[] = [];
afterEach(() => cleanups.splice(0).forEach((cleanup) => cleanup()));

/** @returns its URL, and each WebSocket request as its path and its cookie */
async function server(answer: (request: IncomingMessage, socket: Duplex) => void) {
  const requests: string[] = [];
  const http = createServer().on('upgrade', (request, socket) => {
    requests.push(`${request.url} ${request.headers.cookie ?? 'none'}`);
    cleanups.push(() => socket.destroy());
    answer(
      request,
      socket.on('error', () => undefined),
    );
  });
  await once(http.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(() => http.close());
  return { url: `ws://127.0.0.1:${(http.address() as AddressInfo).port}`, requests };
}

const answering = (head: string) => server((_, socket) => socket.end(`HTTP/1.1 ${head}\r\n\r\n`));

test('two programs meet in a room through a relay that demands a cookie, and one without it stays out', async () => {
  const network = new TestNetwork();
  const relayOptions = { relay: 'anybody', listen: 'ws://127.0.0.1:0', transports: [wsTransport()] } as const;
  const { port } = new URL((await network.node('relay', relayOptions)).addresses[0]!);
  const proxy = await server(({ url = '', headers }, socket) => {
    if (headers.cookie !== COOKIE) return void socket.end('HTTP/1.1 401 Unauthorized\r\n\r\n');
    const upstream = connect(Number(port), '127.0.0.1').on('error', () => socket.destroy());
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    upstream.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`);
    socket.pipe(upstream).pipe(socket);
  });
  const program = (name: string, cookie: string): Promise<HearsayNode> => {
    const transports = [wsTransport({ headers: { [proxy.url]: async () => ({ cookie }) } })];
    return network.node(name, { listen: false, bootstrap: [proxy.url], transports });
  };
  const enter = (node: HearsayNode) =>
    node.run('room', withGossip({}, { events: { line: String }, hear: 'anybody', tell: 'anybody' }));
  const ann = await enter(await program('ann', COOKIE));
  await next(ann.status$, ({ connection }) => connection === 'alone');
  await ann.publish('line', 'hello');
  expect((await next((await enter(await program('bob', COOKIE))).received$)).data).toBe('hello');
  const kinds = new Set(proxy.requests.map((request) => request.replace(/[0-9a-f]{32}/, '')));
  expect(kinds).toEqual(new Set(['/', '/wait', '/to/'].map((path) => `${path} ${COOKIE}`)));

  const cat = await enter(await program('cat', 'session=expired'));
  await next(cat.status$, ({ connection }) => connection === 'offline');
  expect(await cat.explain()).toContain('refuses the option `headers` with HTTP status 401');
  expect(await cat.explain()).not.toContain('expired');
});

test("no address but the relay's own gets the headers, whatever a peer names", async () => {
  const [own, other] = [await answering('404 Not Found'), await answering('404 Not Found')];
  const transport = wsTransport({ headers: { [`${own.url.replace('ws', 'http')}/relay`]: { cookie: COOKIE } } });
  const dial = (address: string): Promise<unknown> => transport.dial(address, never).catch(() => undefined);
  const ofRelay = ['/relay', '/relay/wait', `/relay/to/${ID}`];
  const others = [
    '/',
    '/wait',
    '/relay2',
    '/relay/x',
    `/relay/near/${ID}`,
    `/relay/wait/to/${ID}`,
    `/x/relay/to/${ID}`,
  ];
  for (const path of [...ofRelay, ...others]) await dial(own.url + path);
  await dial(`${own.url}/relay/../admin/to/${ID}`);
  await dial(`${other.url}/relay/to/${ID}`);
  expect([...own.requests, ...other.requests]).toEqual([
    ...ofRelay.map((path) => `${path} ${COOKIE}`),
    ...[...others, `/admin/to/${ID}`, `/relay/to/${ID}`].map((path) => `${path} none`),
  ]);
});

test('the headers of a relay with TLS are never sent without it', async () => {
  const { url, requests } = await answering('404 Not Found');
  const transport = wsTransport({ headers: { [url.replace('ws', 'wss')]: { cookie: COOKIE } } });
  await expect(transport.dial(url, never)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  expect(requests).toEqual(['/ none']);
});

test('a redirect does not take the headers to another server', async () => {
  const other = await answering('404 Not Found');
  const { url } = await answering(`307 Temporary Redirect\r\nLocation: ${other.url}`);
  await expect(wsTransport({ headers: { [url]: { cookie: COOKIE } } }).dial(url, never)).rejects.toThrow();
  expect(other.requests).toEqual([]);
});

test('a function renews the headers for each dial, and its failure fails only that dial', async () => {
  const { url, requests } = await answering('403 Forbidden');
  const cookies = ['a=1', undefined, 'a=2'];
  const transport = wsTransport({ headers: { [url]: () => ({ cookie: cookies.shift()!.trim() }) } });
  for (const code of ['HEARSAY_REFUSED', 'HEARSAY_AGENT_FAILED', 'HEARSAY_REFUSED'])
    await expect(transport.dial(url, never)).rejects.toMatchObject({ code, field: 'headers' });
  expect(requests).toEqual(['/ a=1', '/ a=2']);
});

test('an abort ends a dial whose function hangs', async () => {
  const { url } = await answering('403 Forbidden');
  const abort = new AbortController();
  const dial = wsTransport({ headers: { [url]: () => new Promise(() => undefined) } }).dial(url, abort.signal);
  abort.abort();
  await expect(dial).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
});

test.each<[string, unknown]>([
  ['headers without a relay', { cookie: COOKIE }],
  ['a text', COOKIE],
  ['a text for a relay', { 'wss://app.example': COOKIE }],
  ["fetch's Headers", { 'wss://app.example': new Headers({ cookie: COOKIE }) }],
  ['a whole line as a name', { 'wss://app.example': { [`cookie: ${COOKIE}`]: '' } }],
  ['a value with a line break', { 'wss://app.example': { cookie: `${COOKIE}\r\nHost: a` } }],
  ['a missing value', { 'wss://app.example': { cookie: undefined } }],
  ['a header of the handshake', { 'wss://app.example': { 'Sec-WebSocket-Key': COOKIE } }],
])('the option refuses %s, and quotes no credential', (_, headers) => {
  expect(() => wsTransport({ headers } as WsTransportOptions)).toThrow(
    expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', message: expect.not.stringContaining('s3cret') }),
  );
});
