/**
 * Dials and accepts connections, holds their secure channels, and reports failures. The link core decides which
 * connections stay open. I/O adapter.
 */
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { parseAddress } from '../address/address.ts';
import { isRelayAddress } from '../address/url-paths.ts';
import { SecureChannel, type ChannelListener } from '../channel/channel.ts';
import { handshakeError, type ChannelFault } from '../channel/failure-reasons.ts';
import type { ConnectionId } from '../link-core/inputs-and-effects.ts';
import { unreachable, type Connection, type DialStep, type Listening } from '../transport.ts';
import { StaticKey, transportSecret } from './static-key.ts';
import type { LinksOptions, Vetted } from './options.ts';
import type { LinkEventQueue } from './link-event-queue.ts';
import { ReadScheduler } from './read-scheduler.ts';
import { TransportsByScheme } from './transports-by-scheme.ts';

/** The pending promise of a `Links.connect` call. */
interface DialRequest {
  resolve(peer: PeerId): void;
  reject(error: HearsayError): void;
}

/** A connection, from its dial or its acceptance until its socket is closed. */
export interface OpenConnection {
  readonly id: ConnectionId;
  /** Whether this node initiates the handshake. */
  readonly dialled: boolean;
  /** The address that this node dialled. `undefined` for inbound and hole-punched connections. */
  readonly address: string | undefined;
  /** The peer that must answer our dial, if we know it. */
  readonly expected: PeerId | undefined;
  /** Whether to ask {@link LinksOptions.vet} before dialling. */
  readonly vet: boolean;
  readonly abort: AbortController;
  /** A hole-punched socket, which is already open and needs no dial. */
  readonly socket: Connection | undefined;
  request: DialRequest | undefined;
  channel: SecureChannel | undefined;
  /** Whether the connection is relayed. */
  isRelayed: boolean;
  /** The relay through which an inbound connection came. */
  via: PeerId | undefined;
  /** Whether the connection became a link, or its failure has been reported. */
  reported: boolean;
}

/** The numbers of bytes that were sent and received over the network. */
export interface Traffic {
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

/** Callbacks of {@link ConnectionIoAdapter}, called from socket events. */
export interface ConnectionIoAdapterPort {
  /** The listener for all events of a connection's channel except its close, which goes to {@link onGone}. */
  listenerFor(connection: OpenConnection): Omit<ChannelListener, 'onClose'>;
  /** Called when a socket closed or a dial failed. The connection is forgotten, and the handler calls `report`. */
  onGone(connection: OpenConnection, reason: string, error: HearsayError | undefined): void;
  /** A dial has begun a step. It may be called from within {@link ConnectionIoAdapter.dial}. */
  onStep(connection: OpenConnection, step: DialStep): void;
  isUp(peer: PeerId): boolean;
  isClosing(): boolean;
}

const ALLOWED: Vetted = { ok: true };

export class ConnectionIoAdapter {
  readonly #options: LinksOptions;
  readonly #eventQueue: LinkEventQueue;
  readonly #port: ConnectionIoAdapterPort;
  readonly #staticKey: StaticKey;
  readonly #transports: TransportsByScheme;
  readonly #connections = new Map<ConnectionId, OpenConnection>();
  readonly #readScheduler: ReadScheduler;
  /** Traffic of the connections that have closed. */
  #past: Traffic = { sentBytes: 0, receivedBytes: 0 };

  constructor(options: LinksOptions, eventQueue: LinkEventQueue, port: ConnectionIoAdapterPort) {
    const { identity, networkId, networkKey, otherNetworkKeys, now, transports } = options;
    this.#options = options;
    this.#eventQueue = eventQueue;
    this.#port = port;
    this.#staticKey = new StaticKey(identity, { id: networkId, key: networkKey, otherKeys: otherNetworkKeys }, now());
    this.#transports = new TransportsByScheme(transports);
    this.#readScheduler = new ReadScheduler(options.timers);
  }

  get size(): number {
    return this.#connections.size;
  }

  get(id: ConnectionId): OpenConnection | undefined {
    return this.#connections.get(id);
  }

  /** The authenticated connections to a peer. */
  of(peer: PeerId): readonly OpenConnection[] {
    return [...this.#connections.values()].filter(({ channel }) => channel?.peer === peer);
  }

  /** The pending dials of a peer that have yet to send the last message of the handshake, so it cannot use them. */
  earlyDialsOf(peer: PeerId): readonly OpenConnection[] {
    return [...this.#connections.values()].filter(
      ({ address, expected, channel }) => address !== undefined && expected === peer && channel?.peer === undefined,
    );
  }

  /** Traffic of all connections, open and closed. */
  get traffic(): Traffic {
    return [...this.#connections.values()].reduce((sum, { channel }) => plus(sum, channel), this.#past);
  }

  /** Listens on an address. @param onVisitor handles dials of relay and LAN paths under that address */
  listen(
    address: string,
    onConnection: (socket: Connection) => void,
    onVisitor: LinksOptions['onVisitor'] = this.#options.onVisitor,
    isOwnPort?: boolean,
  ): Promise<Listening> {
    const { identity, events } = this.#options;
    return this.#transports.listen(
      address,
      onConnection,
      onVisitor,
      transportSecret(identity),
      events.onRefused,
      isOwnPort,
    );
  }

  add(id: ConnectionId, how: Pick<OpenConnection, 'dialled'> & Partial<OpenConnection>): OpenConnection {
    const fresh = {
      address: undefined,
      expected: undefined,
      vet: false,
      socket: undefined,
      request: undefined,
      channel: undefined,
      isRelayed: false,
      via: undefined,
      reported: false,
    };
    const connection: OpenConnection = { id, abort: new AbortController(), ...fresh, ...how };
    this.#connections.set(id, connection);
    return connection;
  }

  async dial(connection: OpenConnection): Promise<void> {
    const {
      address = '',
      socket,
      abort: { signal },
    } = connection;
    if (socket !== undefined) return this.shakeHands(connection, socket);
    const vetted = (connection.vet ? this.#options.vet?.(connection.expected, address) : undefined) ?? ALLOWED;
    const onStep = (step: DialStep): void => this.#port.onStep(connection, step);
    const dialling = vetted.ok
      ? this.#transports.dial(address, connection.expected, signal, vetted.admits, onStep)
      : Promise.reject(notDialled(address));
    const dialled = await dialling.catch((error: HearsayError) => error);
    if (dialled instanceof HearsayError) return this.#gone(connection, 'unreachable', dialled);
    onStep('connecting');
    if (!signal.aborted) return this.shakeHands(connection, dialled);
    dialled.terminate();
    this.#gone(connection, 'aborted', unreachable(address, signal.reason));
  }

  shakeHands(connection: OpenConnection, socket: Connection): void {
    const { now, needOf } = this.#options;
    // An unauthenticated peer is scheduled as a pal, because it may be one. It cannot send much before the handshake.
    const isFriend = (): boolean =>
      connection.channel?.peer === undefined || needOf === undefined || needOf(connection.channel.peer) === 'needed';
    const { dialled, address, expected } = connection;
    connection.isRelayed =
      address === undefined ? socket.carrier !== undefined : isRelayAddress(parseAddress(address).url);
    connection.channel = new SecureChannel({
      connection: socket,
      party: this.#staticKey.party(now()),
      dialled,
      isRelayed: connection.isRelayed,
      expected,
      now,
      inTurn: (listener) => this.#readScheduler.share(socket, listener, isFriend),
      listener: {
        ...this.#port.listenerFor(connection),
        onClose: (fault) =>
          this.#gone(connection, fault.reason, address === undefined ? undefined : dialError(fault, address)),
      },
    });
  }

  refuse(id: ConnectionId, reason: string): void {
    const connection = this.#connections.get(id);
    if (connection === undefined) return;
    const message = `All ${this.#options.limits.maxLinks} links of this node are in use. Raise limits.maxLinks, or disconnect a peer.`;
    this.report(connection, reason, new HearsayError('HEARSAY_OVERLOADED', { field: 'links', message, value: reason }));
    if (connection.channel !== undefined) return connection.channel.close(reason);
    this.#connections.delete(id);
    connection.socket?.terminate();
  }

  terminate(id: ConnectionId, reason: string): void {
    const connection = this.#connections.get(id);
    connection?.abort.abort(reason);
    connection?.channel?.terminate(reason);
  }

  /** Reports a failed connection once, unless another one to that peer succeeded. */
  report(connection: OpenConnection, reason: string, error: HearsayError | undefined): void {
    if (connection.reported) return;
    connection.reported = true;
    const { address, expected, request, channel } = connection;
    const { events } = this.#options;
    const peer = channel?.peer ?? expected;
    if (address === undefined || error === undefined) {
      this.#eventQueue.add(() => events.onRefused(reason, channel?.remoteHost ?? ''));
    } else if (peer !== undefined && this.#port.isUp(peer)) {
      request?.resolve(peer);
    } else if (this.#port.isClosing()) {
      request?.reject(closed());
    } else {
      request?.reject(error);
      this.#eventQueue.add(() => events.onDialFailed(expected, address, error));
    }
  }

  #gone(connection: OpenConnection, reason: string, error: HearsayError | undefined): void {
    this.#connections.delete(connection.id);
    this.#past = plus(this.#past, connection.channel);
    this.#port.onGone(connection, reason, error);
  }
}

function notDialled(address: string): HearsayError {
  const cause = 'an address that we do not dial on the word of another peer';
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'address',
    message: `${address} is ${cause}.`,
    value: address,
    cause,
  });
}

function dialError(fault: ChannelFault, address: string): HearsayError {
  const error = handshakeError(fault, address);
  // A relay may accept a dial before it knows that the callee will not answer.
  const isNobody = isRelayAddress(parseAddress(address).url) && ['closed', 'lost'].includes(fault.reason);
  return isNobody ? unreachable(address, error) : error;
}

function plus(sum: Traffic, more: Traffic | undefined): Traffic {
  return {
    sentBytes: sum.sentBytes + (more?.sentBytes ?? 0),
    receivedBytes: sum.receivedBytes + (more?.receivedBytes ?? 0),
  };
}

export function closed(): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', { field: 'links', message: 'The node is closed.', value: 'closed' });
}
