/**
 * A hearsay transport over the app's libp2p node, using whichever libp2p transports that node has. Each connection is
 * one libp2p stream. Pausing the stream cannot provide backpressure, since libp2p does not allow it once the remote end
 * has closed. So both ends use credit-based flow control instead, with the same code as the WebRTC transport.
 */
import { multiaddr } from '@multiformats/multiaddr';
import { expect, HearsayError } from '../../base/errors.ts';
import { parseAddress } from '../../transport/address/address.ts';
import { DataConnection, type DataChannelPort } from '../../transport/rtc/data-connection.ts';
import {
  listenFailed,
  unreachable,
  type Connection,
  type Listening,
  type Transport,
} from '../../transport/transport.ts';
import { frame, MessageReader } from './framing.ts';
import { watchAddress, waitForAddress, ownAddress } from './own-address.ts';
import type { Libp2pConnection, Libp2pNode, Libp2pStream, Libp2pStreamOptions } from './libp2p-types.ts';

const PROTOCOL = '/hearsay/1';
/**
 * Allows relayed connections with limits on time and bytes, without which peers behind such a relay could make no first
 * contact. The node redials when such a connection ends.
 */
const OPTIONS: Libp2pStreamOptions = { runOnLimitedConnection: true };

/**
 * Runs hearsay over your libp2p node. Stop that node yourself, after `node.close()`.
 * @throws HearsayError `HEARSAY_NOT_SUPPORTED` where libp2p does not run, as in an old browser
 * @beta
 * @example
 * const listen = `libp2p://${libp2p.peerId}`;
 * const node = await createNode({ dir: './ann', transports: [libp2pTransport(libp2p)], listen });
 */
export function libp2pTransport(libp2p: Libp2pNode): Transport {
  // Without `Promise.withResolvers`, libp2p starts, and then every connection fails silently.
  if (!Reflect.has(Promise, 'withResolvers'))
    throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
      field: 'libp2p',
      message: 'libp2p does not run here. Use a current browser.',
    });
  expect(typeof libp2p?.handle === 'function', 'libp2p', 'to be a libp2p node', typeof libp2p);
  return {
    schemes: ['libp2p'],
    listen: (address, onConnection) => listen(libp2p, address, onConnection),
    dial: (address, signal) => dial(libp2p, address, signal),
  };
}

async function listen(
  libp2p: Libp2pNode,
  address: string,
  onConnection: (connection: Connection) => void,
): Promise<Listening> {
  const own = String(libp2p.peerId);
  if (parse(address).id !== own) throw listenFailed(address, `Use libp2p://${own}, the id of your libp2p node.`);
  if (libp2p.getProtocols().includes(PROTOCOL)) {
    const message = 'Another hearsay node listens on this libp2p node. Give each its own.';
    throw new HearsayError('HEARSAY_PORT_IN_USE', { field: 'listen address', message, value: address });
  }
  await libp2p.handle(PROTOCOL, (stream, { remoteAddr }) => onConnection(connect(stream, remoteAddr)), OPTIONS);
  await waitForAddress(libp2p);
  let current = ownAddress(libp2p);
  let onMoved = (_address: string): void => undefined;
  const unwatch = watchAddress(libp2p, () => {
    const now = ownAddress(libp2p);
    if (now !== current) onMoved((current = now));
  });
  let isOpen = true;
  return {
    address: current,
    onMoved: (listener) => void (onMoved = listener),
    close: async () => {
      unwatch();
      // Only the first `close` unregisters the protocol: another listener may have registered it since.
      if (isOpen) await libp2p.unhandle(PROTOCOL);
      isOpen = false;
    },
  };
}

async function dial(libp2p: Libp2pNode, address: string, signal: AbortSignal): Promise<Connection> {
  const { id, place } = parse(address);
  try {
    signal.throwIfAborted();
    const connection = await libp2p.dial(multiaddr(`${place}/p2p/${id}`), { signal });
    return connect(await connection.newStream(PROTOCOL, { ...OPTIONS, signal }), connection.remoteAddr);
  } catch (error) {
    throw unreachable(address, signal.aborted ? signal.reason : error);
  }
}

/** @returns the libp2p peer id, and the multiaddr that follows it in the address, which may be empty */
function parse(address: string): { readonly id: string; readonly place: string } {
  const [, id, place = ''] = /^libp2p:\/\/([^/]+)(.*)$/.exec(parseAddress(address).url) ?? [];
  if (id === undefined)
    throw new HearsayError('HEARSAY_BAD_ADDRESS', {
      field: 'address',
      rule: 'to begin with libp2p://',
      value: address,
    });
  return { id, place };
}

/** @param remoteAddr the remote multiaddr; on a relayed connection, it starts with the relay's */
function connect(stream: Libp2pStream, remoteAddr: Libp2pConnection['remoteAddr']): Connection {
  const parts = String(remoteAddr).split('/');
  const channel: DataChannelPort = {
    send: (message) => {
      try {
        stream.send(frame(message));
      } catch {
        // The stream has just closed, and its `close` event follows.
      }
    },
    end: () => stream.abort(new Error('hearsay has closed this connection')),
  };
  const connection = new DataConnection(parts[2] ?? '', channel, parts.includes('p2p-circuit'));
  const reader = new MessageReader();
  stream.addEventListener('message', ({ data }) =>
    reader.read(data.subarray()).forEach((message) => connection.received(message)),
  );
  stream.addEventListener('close', () => connection.lost());
  if (stream.status === 'open') connection.opened();
  else connection.lost();
  return connection;
}
