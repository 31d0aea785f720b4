/** Keeps sockets that never upgrade to WebSocket from exhausting a server's connection limit. */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { ofLargestOwner } from '../../base/util/fair-eviction.ts';
import { hostPrefix } from '../address/address.ts';

interface Waiting {
  readonly socket: Socket;
  readonly host: string;
  readonly hostPrefix: string;
}

/**
 * Bounds the sockets that have not upgraded yet. Past `max`, destroys the oldest of the address range with the most.
 * @param ended called with the host of each destroyed socket
 */
export function limitPendingUpgrades(server: Server, max: number, ended: (host: string) => void): void {
  /** Sockets whose HTTP upgrade to WebSocket has not happened yet, by remote address and port, oldest first. */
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

/**
 * Identifies a socket by its remote end. With TLS, `upgrade` and `connection` give different objects for one socket.
 */
function nameOf(socket: Duplex): string {
  const { remoteAddress, remotePort } = socket as Socket;
  return `${remoteAddress} ${remotePort}`;
}
