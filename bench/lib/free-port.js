/** Reserves a TCP port on loopback for a server that cannot choose its own, or that restarts. Tests use this too. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Below the ephemeral ports of Linux, macOS and Windows, which another process may get while a server is down. */
const [FIRST, LAST] = [20_000, 32_767];

let next = FIRST;

/** The port is this process's until it ends: the UDP port of that number is the lock, and a crash releases it. */
export async function freePort() {
  while (next <= LAST) {
    const port = next++;
    const lock = createSocket('udp4').unref();
    if ((await listens(lock.bind(port, '127.0.0.1'))) && (await isUnused(port))) return port;
    lock.close();
  }
  throw new Error(`No port from ${FIRST} to ${LAST} is free.`);
}

/** @param {number} port */
async function isUnused(port) {
  const probe = createServer().listen(port, '127.0.0.1');
  if (!(await listens(probe))) return false;
  await once(probe.close(), 'close');
  return true;
}

/** @param {import('node:events').EventEmitter} socket */
function listens(socket) {
  return once(socket, 'listening').then(
    () => true,
    () => false,
  );
}
