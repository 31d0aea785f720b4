/**
 * Multiplexes all connections of an `rtc://` address over one UDP port, since routers forward single ports. Each caller
 * gets a native WebRTC endpoint on loopback, and a proxy that forwards its packets. I/O adapter.
 */
import type { Connection, Visitor } from '../transport.ts';
import { AddressValidator, keyOf, makeRoom, type Caller, type UdpSender } from './address-validator.ts';
import type { Certificate } from './certificate.ts';
import { openNative, type Library } from './node-datachannel-endpoint.ts';
import { ignore, LOOPBACK, EndpointUdpProxy } from './endpoint-udp-proxy.ts';
import { StunResponder } from './stun.ts';
import type { UdpSockets } from './udp-sockets.ts';

/** Handlers of inbound connections, and of dials of relay paths. */
export interface InboundHandlers {
  onConnection(connection: Connection): void;
  readonly onVisitor: ((visitor: Visitor) => void) | undefined;
}

export class UdpMultiplexer {
  readonly certificate: Certificate;
  readonly #library: Library;
  readonly #sockets: UdpSockets;
  readonly #validator: AddressValidator;
  readonly #stun = new StunResponder();
  /** For each caller's source address, the UDP proxy that forwards its packets to its native WebRTC endpoint. */
  readonly #proxies = new Map<string, EndpointUdpProxy>();
  /** The current listener's handlers. Undefined after the listener has closed, while its connections stay open. */
  reception: InboundHandlers | undefined;
  readonly #onEmpty: () => void;

  /** @param onEmpty called when the listener has closed and the last connection is gone */
  constructor(library: Library, certificate: Certificate, sockets: UdpSockets, onEmpty: () => void) {
    this.#library = library;
    this.certificate = certificate;
    this.#sockets = sockets;
    this.#onEmpty = onEmpty;
    this.#validator = new AddressValidator(passwordOf(certificate), (packet, to) => sockets.send(packet, to));
    sockets.onPacket = (packet, from) => this.#onPacket(packet, from);
  }

  get port(): number {
    return this.#sockets.port;
  }

  /** Closes the UDP sockets, unless a listener or a connection still uses them. */
  closeIfEmpty(): void {
    if (this.reception !== undefined || this.#proxies.size > 0) return;
    this.#sockets.close();
    this.#onEmpty();
  }

  #onPacket(packet: Buffer, from: UdpSender): void {
    const proxy = this.#proxies.get(keyOf(from));
    if (proxy !== undefined) return proxy.toNative(packet);
    const answer = this.#stun.to(packet, from);
    if (answer !== undefined) return this.#sockets.send(answer, from);
    const caller = this.reception === undefined ? undefined : this.#validator.received(packet, from);
    if (caller === undefined) return;
    const proxies = [...this.#proxies.values()];
    // A multihomed caller sends the same check from each of its addresses, and gets one proxy.
    if (
      proxies.some((other) => other.caller.called === caller.called) ||
      !makeRoom(
        proxies.filter(({ isOpen }) => !isOpen),
        caller.host,
      )
    )
      return;
    this.#open(caller);
  }

  #open(caller: Caller): void {
    const key = keyOf(caller);
    const proxy = new EndpointUdpProxy(caller, {
      toCaller: (packet) => this.#sockets.send(packet, caller),
      ready: () => this.#receive(proxy),
      over: () => {
        this.#proxies.delete(key);
        this.closeIfEmpty();
      },
    });
    this.#proxies.set(key, proxy);
  }

  #receive(proxy: EndpointUdpProxy): void {
    const { host, relayPath } = proxy.caller;
    if (this.reception === undefined) return proxy.end();
    const { onConnection, onVisitor } = this.reception;
    if (relayPath === '' || onVisitor === undefined) return void this.#connect(proxy, onConnection);
    // A refused caller gets no response, and times out.
    onVisitor({
      path: relayPath,
      remoteHost: host,
      admit: () => (proxy.isOver ? undefined : this.#connect(proxy, ignore)),
      refuse: ignore,
    });
  }

  /**
   * Opens a local WebRTC endpoint, bound to loopback, for the dialling peer whose packets `proxy` forwards.
   * @returns the connection, or `undefined` if the system lacks the resources
   */
  #connect(proxy: EndpointUdpProxy, onOpen: (connection: Connection) => void): Connection | undefined {
    const { certificate, key } = this.certificate;
    const { host, called, name, password } = proxy.caller;
    const config = {
      bindAddress: LOOPBACK,
      certificatePemFile: certificate,
      keyPemFile: key,
      disableFingerprintVerification: true,
    };
    const opened = (): void => {
      proxy.opened();
      if (proxy.connection !== undefined) onOpen(proxy.connection);
    };
    // The Noise handshake authenticates the caller, so its DTLS fingerprint is a placeholder.
    const offer = {
      name,
      password,
      fingerprint: '0'.repeat(64),
      part: 'offer',
      candidates: [{ host: LOOPBACK, port: proxy.innerPort }],
    } as const;
    const own = { name: called, password: passwordOf(this.certificate) };
    try {
      const end = openNative(
        this.#library,
        { remoteHost: host, stun: [], onOpen: opened, onLost: () => proxy.end() },
        config,
        own,
      );
      proxy.connection = end.connection;
      void end.begin(offer);
      return end.connection;
    } catch {
      proxy.cancel();
      return undefined;
    }
  }
}

/** A listener's ICE password: its fingerprint. Only callers that know the whole address pass the connectivity check. */
export function passwordOf({ fingerprint }: Pick<Certificate, 'fingerprint'>): string {
  return fingerprint.toString('hex');
}
