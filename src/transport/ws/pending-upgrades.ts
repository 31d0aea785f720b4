/** Keeps sockets that never become WebSockets from taking all places of a server. */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { ofLargestOwner } from '../../base/util/largest-owner.ts';
import { hostPrefix } from '../address/address.ts';

interface Waiting {
  readonly socket: Socket;
  readonly host: string;
  readonly hostPrefix: string;
}

/**
 * Bounds the sockets that are no WebSockets yet. Past `max`, the oldest of the address range with the most ends.
 * @param ended gets the host of each one that ends
 */
export function limitPendingUpgrades(server: Server, max: number, ended: (host: string) => void): void {
  /** The oldest first. */
  const waiting = new Map<string, Waiting>();
  server.on('connection', (socket) => {
    const name = nameOf(socket);
    const host = socket.remoteAddress ?? '';
    waiting.set(name, { socket, host, hostPrefix: hostPrefix(host) });
    socket.once('close', () => waiting.get(name)?.socket === socket && waiting.delete(name));
    if (waiting.size <= max) return;
    const [oldest] = ofLargestOwner([...waiting.values()], (each) => each.hostPrefix);
    if (oldest === undefined) return;
    waiting.delete(nameOf(oldest.socket));
    oldest.socket.destroy();
    ended(oldest.host);
  });
  server.on('upgrade', (_request, socket) => waiting.delete(nameOf(socket)));
}

/** With TLS, the socket of an upgrade is another object than that of the connection. */
function nameOf(socket: Duplex): string {
  const { remoteAddress, remotePort } = socket as Socket;
  return `${remoteAddress} ${remotePort}`;
}
