/** Outside Windows, a Unix socket stands in for the pipe. */
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeEach, expect, test } from '@jest/globals';
import { NamedPipe } from '../../../src/node/control/named-pipe.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-pipe-'));
afterAll(() => rmSync(home, { recursive: true }));
const folder = mkdtempSync(join(home, 'db'));
const pipeOf = (path: string): NamedPipe => new NamedPipe(path, process.platform === 'win32' ? undefined : `${home}/`);

let server: Server;
beforeEach(() => pipeOf(folder).listen((server = createServer()), (socket) => socket.pipe(socket)));
afterEach(() => void server.close());

test('a client that can read the folder talks to the node', async () => {
  const socket = await pipeOf(folder).connect();
  socket.write('status');
  expect(String(await once(socket, 'data'))).toBe('status');
  socket.destroy();
});

test.each([32, 33])('a client that knows only the name of the pipe, and sends %i bytes, gets none', async (bytes) => {
  const socket = connect(server.address() as string);
  socket.write('x'.repeat(bytes));
  expect(await text(socket)).toBe('');
});

test('a client refuses a listener that does not know the secret', async () => {
  server.removeAllListeners('connection').on('connection', (socket) => socket.pipe(socket));
  await expect(pipeOf(folder).connect()).rejects.toThrow('does not know its secret');
});

test('a copy of the folder does not lead to the node', async () => {
  cpSync(folder, join(home, 'copy'), { recursive: true });
  await expect(pipeOf(join(home, 'copy')).connect()).rejects.toMatchObject({ code: 'ENOENT' });
});
