/**
 * One UDP port, at one address or at all addresses of this computer. A STUN response must come from the address that
 * received the request (RFC 8489, 6.3.1.2), or routers and browsers drop it. Node cannot choose a packet's source
 * address, so each address has a socket of its own. I/O adapter.
 */
import { createSocket, type Socket } from 'node:dgram';
import { isIPv4, isIPv6 } from 'node:net';
import { localHosts } from '../../base/platform/network-interfaces.ts';
import { onWake } from '../../base/platform/wake-detector.ts';
import type { UdpSender } from './address-validator.ts';
import { ignore, reply } from './endpoint-udp-proxy.ts';

/** The most local addresses with a socket each, the likeliest first (our choice: most others are of containers). */
const MAX_OWN = 16;

export class UdpSockets {
  /** The packet handler. Set it in the event-loop turn in which `open` resolves, or packets are lost. */
  onPacket: (packet: Buffer, from: UdpSender) => void = ignore;
  /** The socket bound to the requested host. It receives all packets that no per-address socket takes. */
  readonly #main: Socket;
  /** A socket for each local IP address, so that a reply can leave from the address that received the request. */
  readonly #own = new Map<string, Socket>();
  readonly #stopWaking: () => void;

  private constructor(main: Socket, hosts: () => readonly string[]) {
    this.#main = main;
    this.#listen(main);
    const follow = (): void => this.#follow(hosts().slice(0, MAX_OWN));
    this.#stopWaking = onWake(follow);
    follow();
  }

  /** @throws NodeJS.ErrnoException */
  static async open(host: string, port: number): Promise<UdpSockets> {
    const first = await bind(host, port);
    if (host !== '0.0.0.0' && host !== '::') return new UdpSockets(first, () => []);
    // The exclusive bind proved that no other program has the port. A bind with `reuseAddr` would not have noticed.
    const { port: free } = first.address();
    await new Promise<void>((resolve) => first.close(resolve));
    const hosts = (): readonly string[] => localHosts().filter((own) => host === '::' || isIPv4(own));
    return new UdpSockets(await bind(host, free, true), hosts);
  }

  get port(): number {
    return this.#main.address().port;
  }

  /** Sends a packet from the local address to which the receiver wrote. */
  send(packet: Buffer, to: UdpSender): void {
    const own = this.#own.get(to.asked ?? '');
    if (own !== undefined) return reply(own, packet, to);
    const isMapped = isIPv4(to.host) && isIPv6(this.#main.address().address);
    reply(this.#main, packet, isMapped ? { ...to, host: `::ffff:${to.host}` } : to);
  }

  close(): void {
    this.#stopWaking();
    this.#main.close();
    this.#follow([]);
  }

  #follow(hosts: readonly string[]): void {
    for (const [host, socket] of this.#own) {
      if (hosts.includes(host)) continue;
      this.#own.delete(host);
      socket.close();
    }
    for (const host of hosts) {
      if (this.#own.has(host)) continue;
      const socket = createSocket({ type: typeOf(host), reuseAddr: true });
      this.#own.set(host, socket);
      this.#listen(socket, host);
      socket.bind(this.port, host);
    }
  }

  #listen(socket: Socket, asked?: string): void {
    socket.on('error', ignore);
    socket.on('message', (packet, { address, port }) =>
      this.onPacket(packet, { host: address.replace(/^::ffff:(?=\d+\.)/i, ''), port, asked }),
    );
  }
}

function typeOf(host: string): 'udp4' | 'udp6' {
  return isIPv6(host) ? 'udp6' : 'udp4';
}

/** @throws NodeJS.ErrnoException */
function bind(host: string, port: number, reuseAddr = false): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = createSocket({ type: typeOf(host), reuseAddr });
    socket.once('error', reject);
    socket.bind(port, host, () => {
      socket.off('error', reject);
      resolve(socket);
    });
  });
}
