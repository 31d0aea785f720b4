/** What hypercore and autobase share: replication over TCP with Noise, without a swarm or a DHT. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** @import { AddressInfo, Socket } from 'node:net' */
/** @import { Invite } from '../../lib/types.d.mts' */
/** @typedef {{ replicate(isInitiator: boolean): import('node:stream').Duplex }} Replicator */

/** The cost of encryption does not depend on the key. */
export const KEY = Buffer.alloc(32, 1);

/** Resolves with the port. @param {Replicator} replicator */
export async function listen(replicator) {
  const server = createServer((socket) => replicate(replicator, socket, false)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return /** @type {AddressInfo} */ (server.address()).port;
}

/** @param {Replicator} replicator @param {Invite} other */
export function dial(replicator, { port = 0 }) {
  replicate(replicator, connect(port, '127.0.0.1'), true);
}

/** @param {Replicator} replicator @param {Socket} socket @param {boolean} isInitiator */
function replicate(replicator, socket, isInitiator) {
  // A peer that exits resets its connections.
  const stream = replicator.replicate(isInitiator).on('error', () => undefined);
  socket.setNoDelay(true).on('error', () => undefined);
  socket.pipe(stream).pipe(socket);
}

/**
 * @param {{ ready(): Promise<void>, length: number, get(index: number): Promise<string> }} core
 * @param {number} latest
 */
export async function latestOf(core, latest) {
  await core.ready();
  return Promise.all(Array.from({ length: latest }, (_, i) => core.get(core.length - latest + i)));
}
