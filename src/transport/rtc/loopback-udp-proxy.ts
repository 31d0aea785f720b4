/**
 * A UDP proxy for one remote peer (the caller) that dials this node's `rtc://` address. For each caller, this node
 * opens a WebRTC endpoint of the native library `node-datachannel`, bound to loopback only. The proxy forwards packets
 * between that local endpoint and the node's public UDP port. I/O adapter.
 */
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import type { Caller, UdpSender } from './source-address-validation.ts';
import type { DataConnection } from './data-channel-connection.ts';

export const LOOPBACK = '127.0.0.1';
/** How long a dialling peer may take to open its WebRTC data channel, once it has proved its source address. */
const OPEN_TIMEOUT_MS = 5_000;
/**
 * How long the UDP proxy keeps its socket open after the WebRTC connection that it carries has closed, so that it can
 * forward that connection's last packets.
 */
const LINGER_MS = 500;
/** The DTLS content type of handshake records, which is their first byte. */
const DTLS_HANDSHAKE = 22;
/**
 * The delay after which the proxy sends the local WebRTC endpoint's first DTLS handshake packet a second time. One
 * dialling peer in ten is not ready for the first copy, and the endpoint itself would retransmit only after a second.
 */
const DTLS_RESEND_MS = 50;

export interface EndpointUdpProxyPort {
  toCaller(packet: Buffer): void;
  /**
   * Called once this UDP proxy has bound its socket. The listener can then open the local WebRTC peer connection to
   * which the proxy will forward the dialling peer's packets.
   */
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
  /**
   * The loopback UDP port of the local WebRTC peer connection, to which this proxy forwards the dialling peer's
   * packets. It is `undefined` until that peer connection has sent the proxy a packet, whose source port reveals it.
   */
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

  /**
   * The loopback UDP port from which this proxy forwards a dialling peer's packets to the local WebRTC library,
   * `node-datachannel`. The library therefore takes it for the port of that peer.
   */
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

  /**
   * Aborts the incoming WebRTC connection whose packets this UDP proxy forwards. If the local end of that connection
   * has not been created yet, only closes the proxy.
   */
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
    // Ignore the error. A packet with a spoofed source may claim port 0, and Node throws when asked to send a reply
    // there.
  }
}

export function ignore(): void {
  return undefined;
}
