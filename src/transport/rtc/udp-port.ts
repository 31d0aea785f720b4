/**
 * The UDP port of an `rtc://` address. All connections share it, as routers forward one port. Each has a native end of
 * its own, which listens on this computer only, and we pass the packets between it and its caller. Shell.
 */
import type { Connection, Visitor } from '../transport.ts';
import { AddressValidator, keyOf, makeRoom } from './address-validation.ts';
import type { Caller, UdpSender } from './address-validation.ts';
import type { Certificate } from './certificate.ts';
import { openNative } from './native.ts';
import type { Library } from './native.ts';
import { ignore, LOOPBACK, LoopbackProxy } from './loopback-proxy.ts';
import { StunResponder } from './stun.ts';
import type { UdpSockets } from './udp-sockets.ts';

/** Takes those who call. */
export interface InboundHandlers {
  onConnection(connection: Connection): void;
  readonly onVisitor: ((visitor: Visitor) => void) | undefined;
}

export class UdpPort {
  readonly certificate: Certificate;
  readonly #library: Library;
  readonly #sockets: UdpSockets;
  readonly #validator: AddressValidator;
  readonly #stun = new StunResponder();
  /** By the caller's address. */
  readonly #proxies = new Map<string, LoopbackProxy>();
  /** Undefined while nobody listens here. Connections stay. */
  reception: InboundHandlers | undefined;
  readonly #onEmpty: () => void;

  /** @param onEmpty called when nobody listens here any more, and the last connection is gone */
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

  /** Frees the port, unless somebody listens or talks here. */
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
    // A caller with several addresses says the same from each. One is enough.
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
    const proxy = new LoopbackProxy(caller, {
      toCaller: (packet) => this.#sockets.send(packet, caller),
      ready: () => this.#receive(proxy),
      over: () => {
        this.#proxies.delete(key);
        this.closeIfEmpty();
      },
    });
    this.#proxies.set(key, proxy);
  }

  #receive(proxy: LoopbackProxy): void {
    const { host, door } = proxy.caller;
    if (this.reception === undefined) return proxy.end();
    const { onConnection, onVisitor } = this.reception;
    if (door === '' || onVisitor === undefined) return void this.#connect(proxy, onConnection);
    // A refused caller hears nothing, and gives up.
    onVisitor({
      path: door,
      remoteHost: host,
      admit: () => (proxy.isOver ? undefined : this.#connect(proxy, ignore)),
      refuse: ignore,
    });
  }

  /** Opens a native end for the caller. @returns `undefined` if the system has no room for one */
  #connect(proxy: LoopbackProxy, onOpen: (connection: Connection) => void): Connection | undefined {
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
    // The handshake inside tells who it is, so its certificate does not matter.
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

/** Part of the address, so nobody without the address gets an answer. */
export function passwordOf({ fingerprint }: Pick<Certificate, 'fingerprint'>): string {
  return fingerprint.toString('hex');
}
