import { once } from 'node:events';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { crc32 } from 'node:zlib';
import { afterEach, describe, expect, test } from '@jest/globals';
import { friendPageOf } from '../../../src/tools/web/server/friend-page.ts';
import { WebSocket, WebSocketServer } from 'ws';
import { isForeignProgram } from '../../../src/transport/channel/failure-reasons.ts';
import { parseAddress } from '../../../src/transport/address/address.ts';
import { MAX_MESSAGE_BYTES, type Connection, type Listening } from '../../../src/transport/transport.ts';
import type { WebResponse, WsRefusal, WsTransportOptions } from '../../../src/transport/ws/options.ts';
import { openServer, wsTransport } from '../../../src/transport/ws/ws.ts';
import { testWithAliases } from '../../support/loopback-aliases.ts';

const never = new AbortController().signal;
const MIB = 1024 * 1024;

// For these tests only: a self-signed certificate for 127.0.0.1, valid until 2100.
const TLS = {
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQghK8Jr1B2U7frUxob
Wtyba5c9fi3VtI9MUdm1l84c3QChRANCAATsdB7MS/JvV0fFHtgHocYrF8ewsjzt
NTxg7qfWdrnCX2lzE1d2n82VlOur5+yh24vcw5rapb7voKvilpBDqh3n
-----END PRIVATE KEY-----`,
  cert: `-----BEGIN CERTIFICATE-----
MIIBXTCCAQKgAwIBAgIBATAKBggqhkjOPQQDAjAUMRIwEAYDVQQDDAlsb2NhbGhv
c3QwIBcNMDAwMTAxMDAwMDAwWhgPMjEwMDAxMDEwMDAwMDBaMBQxEjAQBgNVBAMM
CWxvY2FsaG9zdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABOx0HsxL8m9XR8Ue
2AehxisXx7CyPO01PGDup9Z2ucJfaXMTV3afzZWU66vn7KHbi9zDmtqlvu+gq+KW
kEOqHeejQzBBMA8GA1UdEQQIMAaHBH8AAAEwDwYDVR0TAQH/BAUwAwEB/zAdBgNV
HQ4EFgQUiVX0KxDFlCmmvBwFl0+VGS9aw5QwCgYIKoZIzj0EAwIDSQAwRgIhAJLy
QaA6bpdC3mPTB7mYtJVkZ3KdgfczDnNO2L23KEkRAiEAxal1e+E0E6VG3qTjTV5u
3vg/Kl17QzsHKTnIJC7iTyQ=
-----END CERTIFICATE-----`,
};

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

/** The messages and the end of one accepted connection. */
interface Heard {
  readonly messages: Uint8Array[];
  readonly closed: Promise<string>;
  closes: number;
}

function hear(connection: Connection): Heard {
  let close: (reason: string) => void = () => undefined;
  const heard: Heard = { messages: [], closed: new Promise((resolve) => (close = resolve)), closes: 0 };
  connection.listen({
    onMessage: (message) => heard.messages.push(message),
    onClose: (reason) => {
      heard.closes += 1;
      close(reason);
    },
  });
  return heard;
}

/** A listener that records its connections and refusals. */
async function serve(
  options: WsTransportOptions = {},
  address = 'ws://127.0.0.1:0',
  announced: readonly string[] = [],
) {
  const refusals: [WsRefusal, string][] = [];
  const accepted: Connection[] = [];
  const waiting: ((connection: Connection) => void)[] = [];
  const transport = wsTransport({ ...options, onRefused: (reason, host) => refusals.push([reason, host]) });
  transport.announced?.(announced);
  const listening = await transport.listen(address, (connection) => {
    accepted.push(connection);
    waiting.shift()?.(connection);
  });
  cleanups.push(
    () => listening.close(),
    () => accepted.forEach((connection) => connection.terminate()),
  );
  const { port } = parseAddress(listening.address);
  return {
    ...listening,
    port: port!,
    refusals,
    next: () => new Promise<Connection>((resolve) => waiting.push(resolve)),
  };
}

/** Opens a plain socket and sends `text`. `answer`: everything that comes back until the other side closes. */
function say(port: number, text: string, localAddress = '127.0.0.1'): { socket: Socket; answer: Promise<string> } {
  const socket = connect({ port, host: '127.0.0.1', localAddress });
  cleanups.push(() => socket.destroy());
  socket.on('error', () => undefined); // A reset also counts as a close.
  let heard = '';
  socket.setEncoding('latin1').on('data', (data) => (heard += data));
  socket.write(text, 'latin1');
  return { socket, answer: new Promise((resolve) => socket.once('close', () => resolve(heard))) };
}

const UPGRADE = [
  'GET / HTTP/1.1',
  'Host: ann',
  'Connection: Upgrade',
  'Upgrade: websocket',
  'Sec-WebSocket-Version: 13',
  'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==',
  'Sec-WebSocket-Protocol: hearsay.v1',
  '\r\n',
].join('\r\n');

/** A plain socket after its upgrade to a WebSocket, so that a test can write invalid frames. */
async function upgraded(server: Awaited<ReturnType<typeof serve>>) {
  const accepted = server.next();
  const { socket, answer } = say(server.port, UPGRADE);
  const heard = hear(await accepted);
  return { socket, answer, heard };
}

/** The head of a masked frame (RFC 6455, 5.2), with a mask of 0. */
function frameHead(firstByte: number, length: number): Buffer {
  const head = Buffer.alloc(14);
  head[0] = firstByte;
  head[1] = 0x80 | 127;
  head.writeBigUInt64BE(BigInt(length), 2);
  return head;
}

const BINARY = 0x82;
const FIRST_EMPTY_FRAGMENT = Buffer.from([0x02, 0x80, 0, 0, 0, 0]);
const NEXT_EMPTY_FRAGMENT = Buffer.from([0x00, 0x80, 0, 0, 0, 0]);
const EMPTY_MESSAGE = Buffer.from([0x82, 0x80, 0, 0, 0, 0]);

/** Writes until the other side closes. @returns the number of bytes it took */
async function pour(socket: Socket, chunk: Buffer, most: number): Promise<number> {
  const closed = new Promise((resolve) => socket.once('close', resolve));
  for (let sent = 0; sent < most && socket.writable; sent += chunk.length) {
    if (!socket.write(chunk)) await Promise.race([new Promise((resolve) => socket.once('drain', resolve)), closed]);
  }
  await closed;
  return socket.bytesWritten;
}

describe('a peer that breaks the rules', () => {
  test('a text frame ends the connection, and later messages are dropped', async () => {
    const server = await serve();
    const accepted = server.next();
    const client = new WebSocket(server.address, 'hearsay.v1');
    const closed = once(client, 'close');
    client.on('open', () => {
      client.send(Buffer.from([1]));
      client.send('text');
      client.send(Buffer.from([2]));
    });
    const heard = hear(await accepted);
    expect(await heard.closed).toBe('text-frame');
    expect(heard.messages).toStrictEqual([Buffer.from([1])]);
    expect((await closed)[0]).toBe(1006);
    expect(heard.closes).toBe(1);
  });

  test.each([
    ['of one byte too many', MAX_MESSAGE_BYTES + 1],
    ['that says it has 1 GiB', 1024 * MIB],
    ['that says it has 2^52 bytes', 2 ** 52],
  ])('a frame %s ends the connection before it is read, in bounded memory', async (_name, length) => {
    const { socket, heard } = await upgraded(await serve());
    const before = process.memoryUsage().rss;
    socket.write(frameHead(BINARY, length));
    const taken = await pour(socket, Buffer.alloc(MAX_MESSAGE_BYTES + 1), 128 * MIB);
    expect(await heard.closed).toBe('WS_ERR_UNSUPPORTED_MESSAGE_LENGTH');
    expect(heard.messages).toStrictEqual([]);
    expect(heard.closes).toBe(1);
    // The kernel takes some bytes before the close. A reader that kept reading would have taken all.
    expect(taken).toBeLessThan(64 * MIB);
    expect(process.memoryUsage().rss - before).toBeLessThan(64 * MIB);
  });

  test('a message may have 1,024 fragments, but no more', async () => {
    const server = await serve();
    const fragments = (count: number): Buffer =>
      Buffer.concat([
        FIRST_EMPTY_FRAGMENT,
        ...new Array<Buffer>(count - 2).fill(NEXT_EMPTY_FRAGMENT),
        Buffer.from([0x80, 0x80, 0, 0, 0, 0]),
      ]);
    const polite = await upgraded(server);
    polite.socket.end(fragments(1_024));
    expect(await polite.heard.closed).toBe('lost');
    expect(polite.heard.messages).toHaveLength(1);
    const rude = await upgraded(server);
    rude.socket.write(fragments(1_025));
    expect(await rude.heard.closed).toBe('WS_ERR_TOO_MANY_BUFFERED_PARTS');
    expect(rude.heard.messages).toStrictEqual([]);
  });

  test('a frame that arrives byte by byte ends the connection after 1,024 pieces', async () => {
    const { socket, heard } = await upgraded(await serve());
    socket.setNoDelay(true);
    let closed = false;
    void heard.closed.then(() => (closed = true));
    socket.write(frameHead(BINARY, MAX_MESSAGE_BYTES));
    for (let i = 0; i < MAX_MESSAGE_BYTES - 1 && !closed; i += 1) {
      socket.write('x');
      await new Promise((resolve) => void setImmediate(resolve));
    }
    expect(await heard.closed).toBe('WS_ERR_TOO_MANY_BUFFERED_PARTS');
  });

  test.each([
    ['a reserved bit', Buffer.from([0xc2, 0x80, 0, 0, 0, 0]), 'WS_ERR_UNEXPECTED_RSV_1'],
    ['an unknown opcode', Buffer.from([0x83, 0x80, 0, 0, 0, 0]), 'WS_ERR_INVALID_OPCODE'],
    ['no mask', Buffer.from([0x82, 0x01, 0]), 'WS_ERR_EXPECTED_MASK'],
    ['a continuation of nothing', NEXT_EMPTY_FRAGMENT, 'WS_ERR_INVALID_OPCODE'],
    ['a close frame of one byte', Buffer.from([0x88, 0x81, 0, 0, 0, 0, 3]), 'WS_ERR_INVALID_CONTROL_PAYLOAD_LENGTH'],
    ['a ping that does not fit', frameHead(0x89, 126), 'WS_ERR_INVALID_CONTROL_PAYLOAD_LENGTH'],
  ])('a frame with %s ends the connection once, with a reason', async (_name, frame, reason) => {
    const { socket, answer, heard } = await upgraded(await serve());
    socket.write(Buffer.concat([EMPTY_MESSAGE, frame, EMPTY_MESSAGE]));
    expect(await heard.closed).toBe(reason);
    await answer;
    expect(heard.messages).toHaveLength(1);
    expect(heard.closes).toBe(1);
  });

  test('a connection that breaks ends once, as `lost`', async () => {
    const { socket, heard } = await upgraded(await serve());
    socket.resetAndDestroy();
    expect(await heard.closed).toBe('lost');
    expect(heard.closes).toBe(1);
  });

  test("a peer's own words never become the reason of a close", async () => {
    const server = await serve();
    const accepted = server.next();
    const client = new WebSocket(server.address, 'hearsay.v1');
    client.on('open', () => client.close(4000, 'said the peer'));
    expect(await hear(await accepted).closed).toBe('closed');
  });

  test('a connection without a listener reads nothing, which slows the sender', async () => {
    const server = await serve();
    const accepted = server.next();
    const client = await wsTransport().dial(server.address, never);
    await accepted;
    const message = new Uint8Array(MAX_MESSAGE_BYTES);
    for (let sent = 0; sent < 32 * MIB; sent += message.length) client.send(message);
    for (let i = 0; i < 50; i += 1) await new Promise((resolve) => void setImmediate(resolve));
    // The kernel holds the rest: at most 10 MiB by default.
    expect(client.bufferedBytes).toBeGreaterThan(16 * MIB);
    client.terminate();
  });
});

describe('compression', () => {
  test('a listener ignores a client that offers compression', async () => {
    const server = await serve();
    const client = new WebSocket(server.address, 'hearsay.v1', { perMessageDeflate: true });
    const [response] = await once(client, 'upgrade');
    expect(response.headers['sec-websocket-extensions']).toBeUndefined();
    client.on('error', () => undefined).terminate();
  });

  test('a dialler never asks for compression, and refuses a server that forces it', async () => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: true });
    cleanups.push(
      () => server.close(),
      () => server.clients.forEach((client) => client.terminate()),
    );
    await once(server, 'listening');
    const { port } = server.address() as { port: number };
    const asked = once(server, 'connection');
    const connection = await wsTransport().dial(`ws://127.0.0.1:${port}`, never);
    const [client, request] = await asked;
    expect([request.headers['sec-websocket-extensions'], client.extensions]).toStrictEqual([undefined, '']);
    connection.terminate();
    server.on('headers', (headers: string[]) => headers.push('Sec-WebSocket-Extensions: permessage-deflate'));
    await expect(wsTransport().dial(`ws://127.0.0.1:${port}`, never)).rejects.toMatchObject({
      code: 'HEARSAY_HANDSHAKE_FAILED',
    });
  });
});

describe('refused sockets', () => {
  test('the probe for the friend page is not reported as a refusal', async () => {
    const server = await serve();
    expect(await friendPageOf({ addresses: [`ws://127.0.0.1:${server.port}`] })).toBeUndefined();
    expect(server.refusals).toStrictEqual([]);
  });

  test('a plain HTTP request is answered with 426 and closed', async () => {
    const server = await serve();
    const { answer } = say(server.port, 'GET / HTTP/1.1\r\nHost: ann\r\n\r\n');
    expect(await answer).toMatch(/^HTTP\/1\.1 426 Upgrade Required\r\n(.*\r\n)*Connection: close\r\n/);
    expect(server.refusals).toStrictEqual([['plain-http', '127.0.0.1']]);
  });

  test.each<[string, string, WsRefusal]>([
    ['garbage in it', '\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03 no HTTP', 'bad-http'],
    ['a header over 16 KiB', UPGRADE.replace('Host: ann', `Host: ann\r\nX: ${'x'.repeat(16_384)}`), 'bad-http'],
    ['an upgrade to something else', UPGRADE.replace('Upgrade: websocket', 'Upgrade: h2c'), 'bad-upgrade'],
    ['a bad key', UPGRADE.replace('AAAA', ''), 'bad-upgrade'],
    ['a bad version', UPGRADE.replace('Version: 13', 'Version: 1'), 'bad-upgrade'],
    ['the method POST', UPGRADE.replace('GET', 'POST'), 'bad-upgrade'],
    ['no subprotocol', UPGRADE.replace('Sec-WebSocket-Protocol: hearsay.v1\r\n', ''), 'other-protocol'],
    ['another version of the subprotocol', UPGRADE.replace('hearsay.v1', 'hearsay.v2, hearsay.v11'), 'other-protocol'],
  ])('a request with %s is closed and reported, and does not affect others', async (_name, text, refusal) => {
    const server = await serve();
    await say(server.port, text).answer;
    expect(server.refusals).toStrictEqual([[refusal, '127.0.0.1']]);
    expect((await upgraded(server)).heard.closes).toBe(0);
  });

  const PAGE = (_request: unknown, response: WebResponse): void => void response.end('a page');
  test.each<{ name: string; origin: string; host?: string; options?: WsTransportOptions; may: boolean }>([
    { name: 'any page', origin: 'http://192.0.2.7', host: '192.0.2.7', may: false },
    { name: "a page that is being written on the browser's computer", origin: 'http://localhost:5173', may: true },
    { name: 'one that is only called like that', origin: 'http://localhost.evil.example', may: false },
    { name: 'a page without an origin, such as a file', origin: 'null', options: { page: PAGE }, may: false },
    {
      name: 'a page that the node serves',
      origin: 'http://192.0.2.7:7700',
      host: '192.0.2.7:7700',
      options: { page: PAGE },
      may: true,
    },
    {
      name: 'the same on an IPv6 address',
      origin: 'http://[2001:db8::7]:7700',
      host: '[2001:db8::7]:7700',
      options: { page: PAGE },
      may: true,
    },
    {
      name: 'a page on another port of the same machine',
      origin: 'http://192.0.2.7:8000',
      host: '192.0.2.7:7700',
      options: { page: PAGE },
      may: false,
    },
    {
      name: 'a page whose name was pointed at this machine',
      origin: 'http://evil.example:7700',
      host: 'evil.example:7700',
      options: { page: PAGE },
      may: false,
    },
    {
      name: 'a page that `origins` lists',
      origin: 'https://notes.example',
      options: { origins: ['https://notes.example'] },
      may: true,
    },
    {
      name: 'another one',
      origin: 'https://evil.example',
      options: { origins: ['https://notes.example'] },
      may: false,
    },
    { name: 'any page, if `origins` says so', origin: 'https://evil.example', options: { origins: ['*'] }, may: true },
  ])('in a browser, $name may dial: $may', async ({ origin, host = 'ann', options, may }) => {
    const server = await serve(options);
    const { answer, socket } = say(server.port, UPGRADE.replace('Host: ann', `Host: ${host}\r\nOrigin: ${origin}`));
    if (may) {
      await once(socket, 'data');
      socket.destroy();
    } else {
      expect(await answer).toMatch(/^HTTP\/1\.1 403 Forbidden/);
    }
    expect(server.refusals).toStrictEqual(may ? [] : [['foreign-page', '127.0.0.1']]);
  });

  test('the page of a node may dial it at the name that its user announced, also behind a proxy', async () => {
    const server = await serve({ page: PAGE }, undefined, ['wss://ann.example', 'ws://192.0.2.7:7700']);
    const dial = (origin: string): Socket =>
      say(server.port, UPGRADE.replace('Host: ann', `Host: 127.0.0.1:7700\r\nOrigin: ${origin}`)).socket;
    const answers = ['https://ann.example', 'https://evil.example'].map((origin) => once(dial(origin), 'data'));
    expect((await Promise.all(answers)).map(([data]) => String(data).slice(9, 12))).toEqual(['101', '403']);
  });

  test.each([
    ['198.51.100.7', ['127.0.0.1'], '198.51.100.7'],
    ['192.0.2.1, 198.51.100.7, 10.0.0.2', ['127.0.0.1', '10.0.0.2'], '198.51.100.7'],
    ['192.0.2.1, 198.51.100.7, 10.9.9.9', ['127.0.0.0/8', '10.0.0.0/8'], '198.51.100.7'],
    ['192.0.2.1, 11.0.0.1', ['127.0.0.0/8', '10.0.0.0/8'], '11.0.0.1'],
    ['[2001:db8::7]:4711, fd00::1', ['127.0.0.1', 'fc00::/7'], '2001:db8::7'],
    ['198.51.100.7:4711', ['127.0.0.1'], '198.51.100.7'],
    ['10.0.0.2', ['127.0.0.1', '10.0.0.0/8'], '10.0.0.2'],
    ['198.51.100.7', ['127.0.0.1/33'], '127.0.0.1'],
    ['198.51.100.7', [], '127.0.0.1'],
    ['nonsense', ['127.0.0.1'], '127.0.0.1'],
    [undefined, ['127.0.0.1'], '127.0.0.1'],
  ])('with X-Forwarded-For: %s and the proxies %j, limits count %s', async (header, proxies, host) => {
    const server = await serve({ proxies });
    const accepted = server.next();
    say(server.port, UPGRADE.replace('Host: ann', `Host: ann${header ? `\r\nX-Forwarded-For: ${header}` : ''}`));
    expect((await accepted).remoteHost).toBe(host);
  });

  test('a login of 8 kB that another server keeps in cookies does no harm', async () => {
    const server = await serve();
    const cookies = `Cookie: ${['a', 'b', 'c', 'd'].map((name) => `${name}=${'x'.repeat(2_000)}`).join('; ')}`;
    const { socket } = say(server.port, UPGRADE.replace('Host: ann', `Host: ann\r\n${cookies}`));
    expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1\.1 101 /);
  });

  test('no WebSocket frame is longer than 16 KiB, so that proxies let the longest message pass', async () => {
    const server = await serve();
    const accepted = server.next();
    const { socket } = say(server.port, UPGRADE);
    const connection = await accepted;
    hear(connection);
    const sent = Uint8Array.from({ length: MAX_MESSAGE_BYTES }, (_, i) => i);
    let received = Buffer.alloc(0);
    socket.on('data', (data) => (received = Buffer.concat([received, Buffer.from(String(data), 'latin1')])));
    connection.send(sent);
    connection.close();
    const frames: Buffer[] = [];
    await once(socket, 'close');
    let rest = received.subarray(received.indexOf('\r\n\r\n') + 4);
    // Each has a head of 4 bytes (RFC 6455, 5.2). The last one says goodbye.
    for (; (rest[1] ?? 0) === 126; rest = rest.subarray(4 + rest.readUInt16BE(2)))
      frames.push(rest.subarray(4, 4 + rest.readUInt16BE(2)));
    expect(frames.map(({ length }) => length)).toEqual([16_384, 16_384, 16_384, 16_383]);
    expect(Buffer.concat(frames).equals(sent)).toBe(true);
  });

  test('messages around each length at which the frame header changes arrive whole and in order, both ways', async () => {
    const server = await serve();
    const accepted = server.next();
    const ends = [await wsTransport().dial(server.address, never), await accepted];
    const sent = [0, 1, 125, 126, 127, 255, 256, 4_088, 4_089, 3, MAX_MESSAGE_BYTES, 4, 126].map((length, n) =>
      Buffer.from(Uint8Array.from({ length }, (_, i) => n + i)),
    );
    const heard = ends.map(hear);
    for (const end of ends) for (const message of sent) end.send(message);
    ends[0]!.close();
    for (const { messages, closed } of heard) {
      expect(await closed).toBe('closed');
      expect(messages.map((message, n) => sent[n]?.equals(message))).toEqual(sent.map(() => true));
    }
  });

  test.each(['ws', 'wss'])(
    '%s: messages that are built in the scratch bytes arrive whole at a slow reader',
    async (scheme) => {
      const server = await serve(scheme === 'wss' ? { tls: TLS } : {}, `${scheme}://127.0.0.1:0`);
      const dial = async () => {
        const accepted = server.next();
        return [await wsTransport({ tls: { ca: TLS.cert } }).dial(server.address, never), await accepted] as const;
      };
      // Each link fills its socket while the other one goes on writing.
      const links = [await dial(), await dial()];
      const sent: string[][] = [[], []];
      const summary = (message: Uint8Array): string => `${message.length} ${crc32(message)}`;
      for (let i = 0, late = 0; late < 50; i += 1) {
        const [sender] = links[i % 2]!;
        const message = sender.scratch!.subarray(0, 16_384 - ((i * 997) % 16_384)).fill(i);
        sent[i % 2]!.push(summary(message));
        sender.send(message);
        if (links.every(([{ bufferedBytes }]) => bufferedBytes > 0)) late += 1;
      }
      for (const [i, [sender, receiver]] of links.entries()) {
        hear(sender);
        const heard = hear(receiver);
        sender.close();
        await heard.closed;
        expect(heard.messages.map(summary)).toEqual(sent[i]);
      }
    },
  );

  test('`page` answers what is no WebSocket', async () => {
    const server = await serve({ page: PAGE });
    expect(await (await fetch(`http://127.0.0.1:${server.port}`)).text()).toBe('a page');
    expect(server.refusals).toStrictEqual([]);
  });

  test('a listener picks its own subprotocol from several', async () => {
    const server = await serve();
    const client = new WebSocket(server.address, ['hearsay.v2', 'hearsay.v1']);
    await once(client, 'open');
    expect(client.protocol).toBe('hearsay.v1');
    client.terminate();
  });

  test('past maxSockets a socket is closed and reported', async () => {
    const server = await serve({ maxSockets: 1 });
    const { socket } = await upgraded(server);
    expect(await say(server.port, '').answer).toBe('');
    expect(server.refusals).toStrictEqual([['too-many-sockets', '127.0.0.1']]);
    socket.destroy();
  });

  testWithAliases('sockets that never ask for a WebSocket do not keep others out, with TLS or without', async () => {
    for (const [options, address, text] of [
      [{}, 'ws://127.0.0.1:0', 'GET / HTTP/1.1\r\nHost:'],
      [{ tls: TLS }, 'wss://127.0.0.1:0', ''],
    ] as const) {
      const server = await serve({ ...options, maxSockets: 12 }, address);
      const first = await wsTransport({ tls: { ca: TLS.cert } }).dial(server.address, never);
      let ended = 0;
      for (let i = 0; i < 14; i += 1) void say(server.port, text, '127.0.0.2').answer.then(() => (ended += 1));
      // A quarter of maxSockets may wait.
      while (ended < 11) await new Promise((resolve) => void setImmediate(resolve));
      const friend = await wsTransport({ tls: { ca: TLS.cert } }).dial(server.address, never);
      // With TLS, such a socket also counts as a broken handshake.
      expect(server.refusals.filter(([reason]) => reason !== 'bad-http')).toEqual(
        Array.from({ length: 12 }, () => ['too-many-sockets', '127.0.0.2']),
      );
      first.terminate();
      friend.terminate();
    }
  });

  test('maxSockets must be a whole number from 1', () => {
    for (const maxSockets of [0, -1, 1.5, NaN]) {
      expect(() => wsTransport({ maxSockets })).toThrow(
        expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'maxSockets' }),
      );
    }
  });

  test('a slow client has 5 s for the header and 10 s for the request, checked every second', async () => {
    const http = await openServer(parseAddress('ws://127.0.0.1:0'), {});
    const https = await openServer(parseAddress('wss://127.0.0.1:0'), { tls: TLS });
    for (const server of [http, https]) {
      expect(server).toMatchObject({
        headersTimeout: 5_000,
        requestTimeout: 10_000,
        connectionsCheckingInterval: 1_000,
        maxHeaderSize: 16_384,
        maxConnections: 1_024,
      });
    }
  });
});

describe('listening', () => {
  test('listen returns the address with the real port', async () => {
    const listening = await serve({}, 'ws://localhost:0/path');
    expect(listening.address).toMatch(/^ws:\/\/localhost:[1-9]\d*\/path$/);
  });

  test('listening on a used port fails with HEARSAY_PORT_IN_USE, which names the port', async () => {
    const { address, port } = await serve();
    const error = {
      code: 'HEARSAY_PORT_IN_USE',
      message: expect.stringContaining(`Port ${port} is in use.`),
      value: address,
      cause: { code: 'EADDRINUSE' },
    };
    await expect(wsTransport().listen(address, () => undefined)).rejects.toMatchObject(error);
  });

  test('listening on an address of another machine fails with HEARSAY_LISTEN_FAILED', async () => {
    const elsewhere = 'ws://192.0.2.1:7700'; // Reserved for documentation, RFC 5737.
    await expect(wsTransport().listen(elsewhere, () => undefined)).rejects.toMatchObject({
      code: 'HEARSAY_LISTEN_FAILED',
      value: elsewhere,
      cause: { code: 'EADDRNOTAVAIL' },
    });
  });

  test('close ends sockets that are not connections yet, and leaves connections open', async () => {
    const server = await serve();
    const silent = say(server.port, '');
    const halfway = say(server.port, 'GET / HTTP/1.1\r\nHost:');
    const { socket, heard } = await upgraded(server); // It came last, so the other two are already accepted.
    await server.close();
    expect(await Promise.all([silent.answer, halfway.answer])).toStrictEqual(['', '']);
    socket.write(EMPTY_MESSAGE);
    socket.end();
    expect(await heard.closed).toBe('lost');
    expect(heard.messages).toHaveLength(1);
  });
});

describe('dialling', () => {
  const unreachable = (address: string, cause: unknown): unknown =>
    expect.objectContaining({ code: 'HEARSAY_UNREACHABLE', value: address, cause });
  const notHearsay = (message: RegExp): unknown =>
    expect.objectContaining({
      code: 'HEARSAY_HANDSHAKE_FAILED',
      value: 'not-hearsay',
      cause: expect.objectContaining({ message: expect.stringMatching(message) }),
    });

  /** A server that answers each connection with `text`, and nothing else. */
  async function answering(text: string): Promise<string> {
    const { createServer } = await import('node:net');
    const server = createServer((socket) => {
      cleanups.push(() => socket.destroy());
      socket.on('error', () => undefined).once('data', () => socket.write(text));
    });
    cleanups.push(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `ws://127.0.0.1:${(server.address() as { port: number }).port}`;
  }

  test('dialling a closed port fails with HEARSAY_UNREACHABLE', async () => {
    const server = await serve();
    await server.close();
    await expect(wsTransport().dial(server.address, never)).rejects.toEqual(
      unreachable(server.address, expect.objectContaining({ code: 'ECONNREFUSED' })),
    );
  });

  test.each([
    ['answers with garbage', 'SSH-2.0-garbage\r\n', /Parse Error/],
    ['redirects', 'HTTP/1.1 302 Found\r\nLocation: ws://127.0.0.1:1/\r\n\r\n', /HTTP status 302/],
    [
      'upgrades wrongly',
      'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: x\r\n\r\n',
      /Sec-WebSocket-Accept/,
    ],
    ['has a header over 16 KiB', `HTTP/1.1 200 OK\r\nX: ${'x'.repeat(16_384)}\r\n\r\n`, /Header overflow/],
  ])('a server that %s is not hearsay', async (_name, text, cause) => {
    await expect(wsTransport().dial(await answering(text), never)).rejects.toEqual(notHearsay(cause));
  });

  test.each([
    ['a mail server', true, 'ws:', '220 mail.example ESMTP\r\n'],
    ['a mail server at a wss address', true, 'wss:', '220 mail.example ESMTP\r\n'],
    ['a busy proxy', false, 'ws:', 'HTTP/1.1 429 Busy\r\n\r\n'],
    ['a waiting page', false, 'ws:', 'HTTP/1.1 200 OK\r\n\r\n'],
    ['a page with long headers', false, 'ws:', `HTTP/1.1 200 OK\r\nX: ${'x'.repeat(4096)}\r\n\r\n`],
    ['a proxy that sends a TLS alert', false, 'wss:', '\x15\x03\x03\x00\x02\x02\x50'],
  ])('%s is a foreign program: %s', async (_name, isForeign, scheme, text) => {
    const address = (await answering(text)).replace('ws:', scheme);
    expect(await wsTransport().dial(address, never).catch(isForeignProgram)).toBe(isForeign);
  });

  test('a server without TLS at a wss address is not hearsay', async () => {
    const address = await answering('HTTP/1.1 400 Bad Request\r\n\r\n');
    await expect(wsTransport().dial(address.replace('ws:', 'wss:'), never)).rejects.toEqual(notHearsay(/SSL/));
  });

  test.each([502, 404, 408, 429])(
    'a proxy that says %i without a node behind it is unreachable, not foreign',
    async (status) => {
      const address = await answering(`HTTP/1.1 ${status} Nobody\r\n\r\n`);
      await expect(wsTransport().dial(address, never)).rejects.toEqual(
        unreachable(address, expect.objectContaining({ message: `Answered with HTTP status ${status}` })),
      );
    },
  );

  test('a server without our subprotocol is not hearsay', async () => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0, handleProtocols: () => false });
    cleanups.push(() => server.close());
    await once(server, 'listening');
    const address = `ws://127.0.0.1:${(server.address() as { port: number }).port}`;
    await expect(wsTransport().dial(address, never)).rejects.toEqual(notHearsay(/Server sent no subprotocol/));
  });

  test('a signal ends a dial to a server that never answers', async () => {
    const address = await answering('');
    const controller = new AbortController();
    const dialled = wsTransport().dial(address, controller.signal);
    const reason = new Error('no longer wanted');
    setImmediate(() => controller.abort(reason));
    await expect(dialled).rejects.toEqual(unreachable(address, reason));
  });

  test('dial accepts an address with a peer id', async () => {
    const server = await serve();
    const connection = await wsTransport().dial(`${server.address}#${'0'.repeat(64)}`, never);
    expect(connection.remoteHost).toBe('127.0.0.1');
    connection.terminate();
  });
});

describe('names', () => {
  const named = ({ address }: Listening): string => address.replace('127.0.0.1', 'localhost');

  test('a name that resolves to an IP address that is not admitted is not dialled', async () => {
    const server = await serve();
    const asked: string[] = [];
    const refused = wsTransport().dial(named(server), never, (ip) => {
      asked.push(ip);
      return false;
    });
    await expect(refused).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
    expect(asked).toContain('127.0.0.1');
  });

  test('a name that resolves to an admitted IP address is dialled', async () => {
    const server = await serve();
    const connection = await wsTransport().dial(named(server), never, (ip) => ip === '127.0.0.1');
    expect(connection.remoteHost).toBe('127.0.0.1');
    connection.terminate();
  });

  test('a name has replicas only at a port where the transport listens', async () => {
    const transport = wsTransport();
    const listening = await transport.listen('ws://127.0.0.1:0', () => undefined);
    expect(await transport.replicasOf?.(named(listening), never)).toEqual([]);
    await listening.close();
    expect(transport.replicasOf?.(named(listening), never)).toBeUndefined();
  });
});

describe('wss', () => {
  test('a dial reports the ends of the handshakes of TCP and of TLS', async () => {
    const server = await serve({ tls: TLS }, 'wss://127.0.0.1:0');
    const steps: string[] = [];
    const transport = wsTransport({ tls: { ca: TLS.cert } });
    (await transport.dial(server.address, never, undefined, (step) => steps.push(step))).terminate();
    expect(steps).toEqual(['connecting', 'connecting']);
  });

  test('a wss address works with a certificate and its authority', async () => {
    const server = await serve({ tls: TLS }, 'wss://127.0.0.1:0');
    const accepted = server.next();
    const client = await wsTransport({ tls: { ca: TLS.cert } }).dial(server.address, never);
    const heard = hear(await accepted);
    client.send(new Uint8Array([1, 2, 3]));
    client.close();
    expect(await heard.closed).toBe('closed');
    expect(heard.messages).toStrictEqual([Buffer.from([1, 2, 3])]);
  });

  test('a certificate of an unknown authority is refused', async () => {
    const server = await serve({ tls: TLS }, 'wss://127.0.0.1:0');
    await expect(wsTransport().dial(server.address, never)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  });

  test.each<[string, WsTransportOptions]>([
    ['nothing', {}],
    ['no key', { tls: { cert: 'cert' } }],
    ['garbage', { tls: { cert: 'cert', key: 'key' } }],
  ])('listening on wss with %s for a certificate fails with HEARSAY_LISTEN_FAILED', async (_name, options) => {
    const listening: Promise<Listening> = wsTransport(options).listen('wss://127.0.0.1:0', () => undefined);
    await expect(listening).rejects.toMatchObject({
      code: 'HEARSAY_LISTEN_FAILED',
      message: expect.stringContaining('`tls.cert`'),
    });
  });
});

test('a WebSocket connection throws for a message over 65,535 bytes, and for a second listener', async () => {
  const server = await serve();
  const connection = await wsTransport().dial(server.address, never);
  hear(connection);
  expect(() => connection.send(new Uint8Array(MAX_MESSAGE_BYTES + 1))).toThrow(
    expect.objectContaining({ code: 'HEARSAY_INVARIANT' }),
  );
  expect(() => hear(connection)).toThrow(expect.objectContaining({ code: 'HEARSAY_INVARIANT' }));
  connection.terminate();
});

test('a dial accepts an answer to which a proxy has added long headers', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  cleanups.push(() => server.close());
  server.on('headers', (headers) => headers.push(`Content-Security-Policy: ${'x'.repeat(12_000)}`));
  await once(server, 'listening');
  const connection = await wsTransport().dial(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`, never);
  connection.terminate();
  expect(connection.remoteHost).toBe('127.0.0.1');
});

test.each<[string, boolean, Record<string, string>, WsTransportOptions?, string[]?]>([
  ['a plain request', false, {}],
  ['`X-Forwarded-For`', true, { 'X-Forwarded-For': '10.0.0.7' }],
  ['`Via`', true, { Via: '1.1 proxy' }],
  ['a listed proxy', true, {}, { proxies: ['127.0.0.0/8'] }],
  ['loopback at a node that announces a name', true, {}, {}, ['wss://ann.example']],
])('%s counts as proxied: %s', async (...[, isProxied, headers, options, announced]) => {
  const server = await serve(options, undefined, announced);
  const accepted = server.next();
  const client = new WebSocket(server.address, 'hearsay.v1', { headers }).on('error', () => undefined);
  cleanups.push(() => client.terminate());
  expect((await accepted).isProxied).toBe(isProxied);
});
