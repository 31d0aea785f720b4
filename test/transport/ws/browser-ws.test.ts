/** The WebSocket transport of browsers, and servers that break the rules. */
import { once } from 'node:events';
import { afterEach, expect, test } from '@jest/globals';
import { WebSocket, WebSocketServer } from 'ws';
import { MAX_MESSAGE_BYTES, type Transport } from '../../../src/transport/transport.ts';

// Compiled with the DOM, so TypeScript must not follow this import.
const file: string = '../../../src/transport/ws/browser-ws.ts';
const { wsTransport } = (await import(file)) as { wsTransport(): Transport };

const cleanups: (() => unknown)[] = [];
afterEach(() => cleanups.splice(0).forEach((cleanup) => cleanup()));

const most = new Uint8Array(MAX_MESSAGE_BYTES);
test.each<{ name: string; says: readonly (string | Uint8Array)[]; heard: (number | string)[] }>([
  { name: 'text', says: [Uint8Array.of(1), 'text', Uint8Array.of(2)], heard: [1, 'text-frame'] },
  {
    name: 'a message of 65,536 bytes',
    says: [most, new Uint8Array(MAX_MESSAGE_BYTES + 1)],
    heard: [MAX_MESSAGE_BYTES, 'too-large'],
  },
])('in a browser, a connection ends with $name', async ({ says, heard }) => {
  expect(await hear(says, () => Promise.resolve())).toEqual(heard);
});

test('in a browser, a connection ends if more than 1 MiB comes before somebody listens', async () => {
  expect(
    await hear(
      Array.from({ length: 17 }, () => most),
      (client) => once(client, 'close'),
    ),
  ).toEqual(['too-early']);
});

test('a page on https names its browser, and not the friend, as the reason why it cannot dial ws://', async () => {
  class Refusing {
    constructor() {
      throw new DOMException('An insecure WebSocket connection may not be initiated from https.', 'SecurityError');
    }
  }
  Object.assign(globalThis, { WebSocket: Refusing });
  const dialled = wsTransport().dial('ws://192.0.2.1:7700', new AbortController().signal);
  await expect(dialled).rejects.toMatchObject({ code: 'HEARSAY_NOT_SUPPORTED' });
});

/**
 * Dials a server that says this, and listens once `ready` resolves.
 * @returns the lengths of the messages, and the reason of the end
 */
async function hear(
  says: readonly (string | Uint8Array)[],
  ready: (client: WebSocket) => Promise<unknown>,
): Promise<(number | string)[]> {
  Object.assign(globalThis, { WebSocket });
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  cleanups.push(
    () => server.close(),
    () => server.clients.forEach((client) => client.terminate()),
  );
  await once(server, 'listening');
  const accepted = once(server, 'connection') as Promise<[WebSocket]>;
  const connection = await wsTransport().dial(
    `ws://127.0.0.1:${(server.address() as { port: number }).port}`,
    new AbortController().signal,
  );
  const [client] = await accepted;
  const isReady = ready(client);
  for (const message of says) client.send(message);
  await isReady;
  return new Promise((resolve) => {
    const heard: (number | string)[] = [];
    connection.listen({
      onMessage: ({ length }) => heard.push(length),
      onClose: (reason) => resolve([...heard, reason]),
    });
  });
}
