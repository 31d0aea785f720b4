/**
 * A UDP proxy for one remote peer (the caller) that dials this node's `rtc://` address. For each caller, this node
 * opens a WebRTC endpoint of the native library `node-datachannel`, bound to loopback only. The proxy forwards packets
 * between that local endpoint and the node's public UDP port. I/O adapter.
 */
import { createSocket, type Socket } from 'node:dgram';
import type { Caller, UdpSender } from './address-validator.ts';
import type { DataConnection } from './data-connection.ts';

export const LOOPBACK = '127.0.0.1';
/** How long a dialling peer may take to open its WebRTC data channel, once it has proved its source address. */
const OPEN_TIMEOUT_MS = 5_000;
/** How long the proxy outlives its connection, to forward the last packets. */
const LINGER_MS = 500;
/** The DTLS content type of handshake records, which is their first byte. */
const DTLS_HANDSHAKE = 22;
/** When the first DTLS packet is resent. One dialler in ten misses it, and the endpoint would wait a second. */
const DTLS_RESEND_MS = 50;

export interface EndpointUdpProxyPort {
  toCaller(packet: Buffer): void;
  /** The proxy's socket is bound, so the native endpoint can be opened. */
  ready(): void;
  over(): void;
}

export class EndpointUdpProxy {
  readonly caller: Caller;
  /** The connection to the dialling peer. It is set once a local WebRTC endpoint has been opened for that peer. */
  connection: DataConnection | undefined;
  isOpen = false;
  isOver = false;
  readonly #port: EndpointUdpProxyPort;
  readonly #socket: Socket;
  readonly #timeout: NodeJS.Timeout;
  /** The port of the native endpoint, learned from its first packet. */
  #nativePort: number | undefined;
  /** The dialling peer's latest packet, held until the proxy knows the port of the local WebRTC endpoint. */
  #packet: Buffer;
  #hasResent = false;

  constructor(caller: Caller, port: EndpointUdpProxyPort) {
    this.caller = caller;
    this.#port = port;
    this.#packet = caller.packet;
    this.#socket = createSocket('udp4', (packet, { port: from }) => this.#fromNative(packet, from));
    this.#socket.on('error', ignore);
    this.#socket.bind(0, LOOPBACK, () => this.isOver || port.ready());
    this.#timeout = setTimeout(() => this.cancel(), OPEN_TIMEOUT_MS);
  }

  /** The loopback port that the native endpoint takes for the caller's. */
  get innerPort(): number {
    return this.#socket.address().port;
  }

  toNative(packet: Buffer): void {
    if (this.#nativePort === undefined) this.#packet = packet;
    else reply(this.#socket, packet, { host: LOOPBACK, port: this.#nativePort });
  }

  opened(): void {
    this.isOpen = true;
    clearTimeout(this.#timeout);
  }

  /** Aborts the caller's connection, or just the proxy if there is none yet. */
  cancel(): void {
    if (this.connection === undefined) this.end();
    else this.connection.lost();
  }

  /** Closes the proxy, because the local WebRTC endpoint behind it has closed or will never open. */
  end(): void {
    if (this.isOver) return;
    this.isOver = true;
    clearTimeout(this.#timeout);
    setTimeout(
      () => {
        this.#socket.close();
        this.#port.over();
      },
      this.isOpen ? LINGER_MS : 0,
    );
  }

  #fromNative(packet: Buffer, from: number): void {
    this.#port.toCaller(packet);
    if (!this.#hasResent && packet[0] === DTLS_HANDSHAKE) {
      this.#hasResent = true;
      setTimeout(() => this.isOver || this.#port.toCaller(packet), DTLS_RESEND_MS);
    }
    if (this.#nativePort !== undefined) return;
    this.#nativePort = from;
    this.toNative(this.#packet);
  }
}

/** Sends a UDP packet and ignores errors, which amount to packet loss. */
export function reply(socket: Socket, packet: Buffer, { host, port }: UdpSender): void {
  try {
    socket.send(packet, port, host, ignore);
  } catch {
    // A spoofed source may have port 0, which Node refuses.
  }
}

export function ignore(): void {
  return undefined;
}
