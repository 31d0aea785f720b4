/** A flood of WebSocket pings whose answers nobody reads. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterEach, expect } from '@jest/globals';
import { dialAll, hangUp } from './attacks/attack.ts';
import { startAttacked } from './in-process.ts';
import { testWithAliases } from '../support/loopback-aliases.ts';

const KEY = Buffer.alloc(16).toString('base64');
/** The longest ping, with a mask of zeros (RFC 6455, 5.2). */
const PING = Buffer.concat([Buffer.of(0x89, 0x80 | 125), Buffer.alloc(4 + 125)]);

const sockets: Socket[] = [];
afterEach(() => sockets.splice(0).forEach((socket) => socket.destroy()));

/** A socket that the node took for a WebSocket. */
async function upgraded(address: string): Promise<Socket> {
  const { host, port } = new URL(address);
  const socket = connect(Number(port), '127.0.0.1');
  sockets.push(socket);
  socket.on('error', () => undefined);
  socket.write(
    `GET / HTTP/1.1\r\nHost: ${host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${KEY}\r\nSec-WebSocket-Protocol: hearsay.v1\r\n\r\n`,
  );
  const [answer] = (await once(socket, 'data')) as [Buffer];
  expect(answer.toString()).toMatch(/^HTTP\/1.1 101 /);
  return socket;
}

/** Resolves also after an error. */
function closed(socket: Socket): Promise<unknown> {
  return new Promise((resolve) => socket.once('close', resolve));
}

testWithAliases('a socket that floods us with pings and reads no answer is cut off, and newcomers get in', async () => {
  const address = await (await startAttacked('victim', {})).address();
  const socket = await upgraded(address);
  socket.pause();
  const pings = Buffer.concat(Array.from({ length: 8_000 }, () => PING));
  const ended = closed(socket);
  const flood = (): void => void (socket.destroyed || socket.write(pings, (error) => error ?? flood()));
  flood();
  const came = await dialAll(address, 2, '127.0.0.3');
  expect(came).toHaveLength(2);
  await hangUp(came);
  await ended;
});
