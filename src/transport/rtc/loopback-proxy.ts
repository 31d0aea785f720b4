/**
 * The way of a caller's packets. The native end of its connection listens on this computer only, and hears the caller
 * through a socket of this route. Shell.
 */
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import type { Caller, UdpSender } from './address-validation.ts';
import type { DataConnection } from './data-connection.ts';

export const LOOPBACK = '127.0.0.1';
/** How long a caller may take from its answer to an open channel. */
const OPEN_TIMEOUT_MS = 5_000;
/** For the last packets of a connection that ends. */
const LINGER_MS = 500;
/** The first byte of the packets that begin the encryption. */
const DTLS_HANDSHAKE = 22;
/** One caller in ten is not ready for the first of them, and the native end would repeat it after a second. */
const DTLS_RESEND_MS = 50;

export interface LoopbackProxyPort {
  toCaller(packet: Buffer): void;
  /** The native end can be opened. */
  ready(): void;
  over(): void;
}

export class LoopbackProxy {
  readonly caller: Caller;
  /** Once there is a native end. */
  connection: DataConnection | undefined;
  isOpen = false;
  isOver = false;
  readonly #port: LoopbackProxyPort;
  readonly #socket: Socket;
  readonly #timeout: NodeJS.Timeout;
  /** Where the native end listens, once it has sent something. */
  #nativePort: number | undefined;
  /** The caller's latest packet, until then. */
  #packet: Buffer;
  #hasResent = false;

  constructor(caller: Caller, port: LoopbackProxyPort) {
    this.caller = caller;
    this.#port = port;
    this.#packet = caller.packet;
    this.#socket = createSocket('udp4', (packet, { port: from }) => this.#fromNative(packet, from));
    this.#socket.on('error', ignore);
    this.#socket.bind(0, LOOPBACK, () => this.isOver || port.ready());
    this.#timeout = setTimeout(() => this.cancel(), OPEN_TIMEOUT_MS);
  }

  /** Where the native end hears the caller. */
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

  /** Gives the caller up. */
  cancel(): void {
    if (this.connection === undefined) this.end();
    else this.connection.lost();
  }

  /** The native end is gone, or will never be. */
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

/** Sends a packet back. One that cannot be sent is lost, as many are. */
export function reply(socket: Socket, packet: Buffer, { host, port }: UdpSender): void {
  try {
    socket.send(packet, port, host, ignore);
  } catch {
    // A forged sender may have port 0, which Node refuses.
  }
}

export function ignore(): void {
  return undefined;
}
