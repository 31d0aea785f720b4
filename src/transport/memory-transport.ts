/**
 * An in-memory transport, for tests. Its connections behave like sockets: ordered and reliable, but they can break or
 * be left unread. An unread connection buffers without limit, so senders have to watch `bufferedBytes`.
 */
import { nextTurn } from '#platform';
import { expectFunction, expectKey, optionsOf } from '../base/argument-checks.ts';
import { assert, HearsayError } from '../base/errors.ts';
import { parseAddress } from './address/address.ts';
import { pathSuffixIn } from './address/url-paths.ts';
import type { HolePunchOptions } from './rtc/ice-dtls-parameters.ts';
import {
  MAX_MESSAGE_BYTES,
  unreachable,
  type Connection,
  type ConnectionListener,
  type Listening,
  type Transport,
  type Visitor,
} from './transport.ts';

/** Runs a function later, never at once. Messages keep their order even if the delays differ. @category Networks */
export type Schedule = (run: () => void) => void;

/** How a {@link MemoryNetwork} behaves. @category Networks */
export interface MemoryNetworkOptions {
  /** Decides when each message, each new connection and each loss arrives. @defaultValue `setImmediate` */
  readonly schedule?: Schedule;
}

interface Listener {
  readonly host: string;
  readonly onConnection: (connection: Connection) => void;
  readonly onVisitor: ((visitor: Visitor) => void) | undefined;
}

/**
 * A network for several nodes in one process, without sockets. Nodes on different networks cannot reach each other.
 * @category Networks
 * @example
 * const network = new MemoryNetwork();
 * const ann = await createNode({ dir: './ann', transports: [network.transport('ann')], listen: 'memory://ann' });
 */
export class MemoryNetwork {
  readonly #network: MemoryNetworkPort;
  readonly #listeners = new Map<string, Listener>();
  /** Both ends of each connection, until they are closed. */
  readonly #ends = new Set<MemoryConnection>();
  readonly #stalled = new Set<string>();
  #lastHost = 0;
  #lastPort = 0;
  /** The simulated WebRTC offers of hole-punching attempts that await an answer, by the unique id in each offer. */
  readonly #offers = new Map<string, { readonly host: string; resolve(connection: Connection): void }>();
  #lastOffer = 0;

  constructor(options?: MemoryNetworkOptions) {
    const { schedule = (run: () => void) => void nextTurn(run) } = optionsOf(options, ['schedule']);
    expectFunction('schedule', schedule);
    this.#network = {
      schedule,
      isStalled: (host) => this.#stalled.has(host),
      forget: (end) => this.#ends.delete(end),
    };
  }

  /**
   * A transport for one node.
   * @param host the node's name in {@link cut} and {@link stall}, which others see as `remoteHost`. By default
   *   `host-1`, `host-2` and so on.
   */
  transport(host: string = `host-${(this.#lastHost += 1)}`): Transport {
    expectKey('host', host);
    return {
      schemes: ['memory'],
      listen: async (address, onConnection, onVisitor) => this.#listen(address, { host, onConnection, onVisitor }),
      dial: async (address, signal) => this.#dial(host, address, signal),
      meet: async (meeting) => this.#holePunch(host, meeting),
    };
  }

  /**
   * Breaks every connection between two hosts, and loses the messages on their way. Both ends may dial again at once.
   */
  cut(a: string, b: string): void {
    expectKey('a', a);
    expectKey('b', b);
    for (const end of [...this.#ends]) {
      if ((end.host === a && end.remoteHost === b) || (end.host === b && end.remoteHost === a)) end.reset();
    }
  }

  /**
   * Makes a host stop reading on all its connections, until {@link unstall}. Messages to it stay in the senders'
   * buffers.
   */
  stall(host: string): void {
    expectKey('host', host);
    this.#stalled.add(host);
  }

  /** Lets a stalled host read again. */
  unstall(host: string): void {
    expectKey('host', host);
    this.#stalled.delete(host);
    for (const end of this.#ends) {
      if (end.host === host) this.#network.schedule(() => end.read());
    }
  }

  #listen(text: string, listener: Listener): Listening {
    const { url, port } = memoryAddress(text);
    const address = port === 0 ? url.replace(/:0(?=\/|$)/, `:${(this.#lastPort += 1)}`) : url;
    if (this.#listeners.has(address)) {
      throw new HearsayError('HEARSAY_PORT_IN_USE', {
        field: 'listen address',
        message: `${address} is in use. Choose another name or port.`,
        value: address,
      });
    }
    this.#listeners.set(address, listener);
    return {
      address,
      close: async () => {
        // Another host may have started to listen on this address since an earlier `close`, and its listener must stay.
        if (this.#listeners.get(address) === listener) this.#listeners.delete(address);
      },
    };
  }

  #dial(host: string, text: string, signal: AbortSignal): Promise<Connection> {
    const { url } = memoryAddress(text);
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(unreachable(url, signal.reason));
      if (signal.aborted) return abort();
      signal.addEventListener('abort', abort, { once: true });
      this.#network.schedule(() => {
        if (signal.aborted) return;
        const path = pathSuffixIn(url);
        const listener = this.#listeners.get(url.slice(0, url.length - path.length));
        const refuse = (): void => {
          signal.removeEventListener('abort', abort);
          reject(unreachable(url));
        };
        if (listener === undefined) return refuse();
        const admit = (): Connection | undefined => {
          if (signal.aborted) return undefined;
          signal.removeEventListener('abort', abort);
          const [near, far] = this.#connect(host, listener.host);
          resolve(near);
          return far;
        };
        if (path !== '' && listener.onVisitor !== undefined)
          return listener.onVisitor({ path, remoteHost: host, admit, refuse });
        const far = admit();
        if (far !== undefined) listener.onConnection(far);
      });
    });
  }

  /** Imitates WebRTC hole punching: the offer holds a name, and the answering side connects to that name. */
  #holePunch(host: string, { offer, tell, signal }: HolePunchOptions): Promise<Connection> {
    const name = offer?.name ?? `place${(this.#lastOffer += 1)}`;
    const own = { name, password: 'x'.repeat(22), fingerprint: '0'.repeat(64), candidates: [] };
    return new Promise((resolve, reject) => {
      if (offer === undefined) {
        this.#offers.set(name, { host, resolve });
        signal.addEventListener('abort', () => this.#offers.delete(name) && reject(unreachable(name, signal.reason)), {
          once: true,
        });
        return void tell({ ...own, part: 'offer' });
      }
      const pending = this.#offers.get(name);
      this.#offers.delete(name);
      if (pending === undefined) return reject(unreachable(name));
      const [near, far] = this.#connect(host, pending.host);
      pending.resolve(far);
      resolve(near);
    });
  }

  #connect(a: string, b: string): [MemoryConnection, MemoryConnection] {
    const near = new MemoryConnection(this.#network, a, b);
    const far = new MemoryConnection(this.#network, b, a);
    near.join(far);
    far.join(near);
    this.#ends.add(near).add(far);
    return [near, far];
  }
}

interface MemoryNetworkPort {
  readonly schedule: Schedule;
  isStalled(host: string): boolean;
  forget(end: MemoryConnection): unknown;
}

/** The end-of-stream marker: the other end sends nothing more. */
const END = Symbol('end');

class MemoryConnection implements Connection {
  readonly host: string;
  readonly remoteHost: string;
  readonly #network: MemoryNetworkPort;
  #other: MemoryConnection = this;
  #listener: ConnectionListener | undefined;
  /** Messages from the other end that this one has not read. */
  #inbox: (Uint8Array | typeof END)[] = [];
  #inboxBytes = 0;
  /** How many messages in the inbox have arrived. The others are still in flight. */
  #arrived = 0;
  #paused = false;
  /** This end sends nothing more. */
  #closing = false;
  /** True once the connection is broken, after which this end of it neither sends nor reads. */
  #broken = false;
  #closeReason: string | undefined;
  #closeReported = false;

  constructor(network: MemoryNetworkPort, host: string, remoteHost: string) {
    this.#network = network;
    this.host = host;
    this.remoteHost = remoteHost;
  }

  join(other: MemoryConnection): void {
    this.#other = other;
  }

  get bufferedBytes(): number {
    return this.#other.#inboxBytes;
  }

  listen(listener: ConnectionListener): void {
    assert(this.#listener === undefined, 'a connection has one listener');
    this.#listener = listener;
    this.#network.schedule(() => (this.#closeReason === undefined ? this.read() : this.#reportClose()));
  }

  send(message: Uint8Array): void {
    assert(message.length <= MAX_MESSAGE_BYTES, 'a message has at most 65,535 bytes');
    if (!this.#closing) this.#other.#take(message);
  }

  close(): void {
    if (this.#closing) return;
    this.#closing = true;
    this.#paused = false;
    this.#other.#take(END);
    // If nobody ever listened here, this discards the inbox, up to the other end's close.
    this.#network.schedule(() => this.read());
  }

  terminate(): void {
    if (this.#closeReason !== undefined) return;
    this.#break('terminated');
    this.#other.#break('lost');
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#network.schedule(() => this.read());
  }

  /** Breaks the connection at both ends. */
  reset(): void {
    this.#break('lost');
    this.#other.#break('lost');
  }

  /** Delivers the messages that have arrived, unless this end is paused, its host is stalled, or nobody listens. */
  read(): void {
    while (
      this.#arrived > 0 &&
      !this.#paused &&
      !this.#network.isStalled(this.host) &&
      (this.#listener !== undefined || this.#closing)
    ) {
      this.#arrived -= 1;
      const item = this.#inbox.shift();
      if (item === undefined) return;
      if (item === END) {
        this.close(); // The other end sees `closed` after everything that was sent from here.
        return this.#finish('closed');
      }
      this.#inboxBytes -= item.length;
      this.#other.#sent();
      this.#listener?.onMessage(item);
    }
  }

  #sent(): void {
    if (this.#listener?.onSent !== undefined) this.#network.schedule(() => this.#listener?.onSent?.());
  }

  #take(item: Uint8Array | typeof END): void {
    if (this.#broken) return;
    this.#inbox.push(item);
    if (item !== END) this.#inboxBytes += item.length;
    this.#network.schedule(() => {
      if (this.#broken) return;
      this.#arrived += 1;
      this.read();
    });
  }

  #break(reason: string): void {
    if (this.#broken) return;
    this.#broken = true;
    this.#closing = true;
    this.#inbox = [];
    this.#inboxBytes = 0;
    this.#arrived = 0;
    this.#network.schedule(() => this.#finish(reason));
  }

  #finish(reason: string): void {
    if (this.#closeReason !== undefined) return;
    this.#closeReason = reason;
    this.#network.forget(this);
    this.#reportClose();
  }

  /** Calls `onClose` once. The listener may have come after the end. */
  #reportClose(): void {
    if (this.#closeReported || this.#listener === undefined || this.#closeReason === undefined) return;
    this.#closeReported = true;
    this.#listener.onClose(this.#closeReason);
  }
}

function memoryAddress(text: string): ReturnType<typeof parseAddress> {
  const address = parseAddress(text);
  if (address.scheme === 'memory') return address;
  throw new HearsayError('HEARSAY_BAD_ADDRESS', { field: 'address', rule: 'to begin with memory://', value: text });
}
