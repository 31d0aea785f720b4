import { describe, expect, test } from '@jest/globals';
import { WebSocket } from 'ws';
import { transportCompliance, type TransportUnderTest } from '../../src/tools/testing/index.ts';
import { MemoryNetwork } from '../../src/transport/memory-transport.ts';
import { rtcTransport } from '../../src/transport/rtc/rtc-transport.ts';
import type { Connection, Listening, Transport } from '../../src/transport/transport.ts';
import { wsTransport } from '../../src/transport/ws/ws.ts';

/** Uses `this`, as a class would. */
function memory(): TransportUnderTest & { names: number } {
  return {
    transport: new MemoryNetwork().transport(),
    names: 0,
    listenAddress() {
      return `memory://ann-${(this.names += 1)}`;
    },
    dispose: async () => undefined,
  };
}

function ws(): TransportUnderTest {
  return { transport: wsTransport(), listenAddress: () => 'ws://127.0.0.1:0', dispose: async () => undefined };
}

function rtc(): TransportUnderTest {
  return { transport: rtcTransport(), listenAddress: () => 'rtc://127.0.0.1:0', dispose: async () => undefined };
}

// Compiled with the DOM, so TypeScript must not follow this import.
const browserWs: string = '../../src/transport/ws/browser-ws.ts';
const browser = (await import(browserWs)) as { wsTransport(): Transport };

/** As in a browser, errors need no listener. */
class BrowserWebSocket extends WebSocket {
  constructor(url: string, protocol: string) {
    super(url, protocol);
    this.on('error', () => undefined);
  }
}

/** The transport of browsers dials the one of Node. */
function fromBrowser(): TransportUnderTest {
  Object.assign(globalThis, { WebSocket: BrowserWebSocket });
  const { listen } = wsTransport();
  return {
    transport: { ...browser.wsTransport(), listen },
    listenAddress: () => 'ws://127.0.0.1:0',
    dispose: async () => undefined,
  };
}

// A browser reads whatever comes.
const cannotPause = 'bufferedBytes rises when the other end does not read, and falls to 0 when it does';
test.each(transportCompliance.filter(({ name }) => name !== cannotPause))(
  'the ws transport of browsers: $name',
  async ({ run }) => run(async () => fromBrowser()),
);

describe.each([
  ['memory', memory],
  ['ws', ws],
  ['rtc', rtc],
])('the %s transport', (_name, make) => {
  test.each(transportCompliance)('$name', async ({ run }) => run(async () => make()));
});

/** The in-memory transport, with a fault at both ends of its connections. */
function connectionsWith(change: (connection: Connection) => Partial<Connection>): TransportUnderTest {
  const broken = (connection: Connection): Connection => {
    const same: Connection = {
      remoteHost: connection.remoteHost,
      get bufferedBytes() {
        return connection.bufferedBytes;
      },
      listen: (listener) => connection.listen(listener),
      send: (message) => connection.send(message),
      close: () => connection.close(),
      terminate: () => connection.terminate(),
    };
    return Object.defineProperties(same, Object.getOwnPropertyDescriptors(change(connection)));
  };
  return transportWith(({ listen, dial }) => ({
    listen: (address, onConnection) => listen(address, (connection) => onConnection(broken(connection))),
    dial: async (address, signal) => broken(await dial(address, signal)),
  }));
}

/** The in-memory transport, with a fault of its own. */
function transportWith(change: (transport: Transport) => Partial<Transport>): TransportUnderTest {
  const subject = memory();
  return { ...subject, transport: { ...subject.transport, ...change(subject.transport) }, patienceMs: 50 };
}

const last = <Item>(items: Item[]): Item => items[items.length - 1] as Item;

// Each transport has one fault, and the suite must find it in the right case.
test.each<[wrong: string, caught: string, saying: RegExp, make: () => TransportUnderTest]>([
  [
    'swaps two messages',
    'keeps the order of 1,000 messages both ways',
    /another order/,
    () =>
      connectionsWith((inner) => {
        let sent = 0;
        let held: Uint8Array | undefined;
        return {
          send: (message) => {
            sent += 1;
            if (sent === 500) held = message;
            else inner.send(message);
            if (sent === 501 && held !== undefined) inner.send(held);
          },
        };
      }),
  ],
  [
    'loses a message',
    'keeps the order of 1,000 messages both ways',
    /1,000 messages; it did not happen/,
    () =>
      connectionsWith((inner) => {
        let sent = 0;
        return { send: (message) => (sent += 1) !== 500 && inner.send(message) };
      }),
  ],
  [
    'skips empty messages',
    'carries an empty message',
    /did not happen/,
    () => connectionsWith((inner) => ({ send: (message) => message.length > 0 && inner.send(message) })),
  ],
  [
    'cuts long messages',
    'carries a message of 65,535 bytes intact',
    /arrived changed/,
    () => connectionsWith((inner) => ({ send: (message) => inner.send(message.subarray(0, 65_534)) })),
  ],
  [
    'loses messages that came before listen',
    'delivers messages that came before listen, in order',
    /did not happen/,
    () =>
      connectionsWith((inner) => {
        let listener: Parameters<Connection['listen']>[0] | undefined;
        inner.listen({
          onMessage: (message) => listener?.onMessage(message),
          onClose: (reason) => listener?.onClose(reason),
        });
        return { listen: (late) => void (listener = late) };
      }),
  ],
  [
    'does not report an earlier close',
    'reports a close to a listener that is set afterwards',
    /see the close; it did not happen/,
    () =>
      connectionsWith((inner) => {
        let listener: Parameters<Connection['listen']>[0] | undefined;
        const early: Uint8Array[] = [];
        inner.listen({
          onMessage: (message) => (listener === undefined ? early.push(message) : listener.onMessage(message)),
          onClose: (reason) => listener?.onClose(reason),
        });
        return {
          listen: (late) => {
            listener = late;
            setImmediate(() => early.forEach((message) => late.onMessage(message)));
          },
        };
      }),
  ],
  [
    'reports a close twice',
    'close at the near end: exactly one onClose at each end',
    /more than once/,
    () =>
      connectionsWith((inner) => ({
        listen: ({ onMessage, onClose }) =>
          inner.listen({ onMessage, onClose: (reason) => [1, 2].forEach(() => onClose(reason)) }),
      })),
  ],
  [
    'reports its own terminate at once',
    'terminate at the far end: exactly one onClose at each end',
    /from within terminate/,
    () =>
      connectionsWith((inner) => {
        let told: ((reason: string) => void) | undefined;
        return {
          listen: ({ onMessage, onClose }) => {
            told = onClose;
            inner.listen({ onMessage, onClose });
          },
          terminate: () => {
            told?.('terminated');
            inner.terminate();
          },
        };
      }),
  ],
  [
    'drops buffered messages on close',
    'close sends the buffered messages first',
    /did not arrive/,
    () => connectionsWith((inner) => ({ close: () => inner.terminate() })),
  ],
  [
    'delivers messages after terminate',
    'terminate stops the messages at once',
    /after terminate/,
    () => connectionsWith((inner) => ({ terminate: () => setImmediate(() => inner.terminate()) })),
  ],
  [
    'throws when closed',
    'send, close and terminate after the close are harmless',
    /is closed/,
    () =>
      connectionsWith((inner) => {
        let closed = false;
        return {
          send: (message) => {
            if (closed) throw new Error('is closed');
            inner.send(message);
          },
          close: () => {
            closed = true;
            inner.close();
          },
        };
      }),
  ],
  [
    'does not count buffered bytes',
    'bufferedBytes rises when the other end does not read, and falls to 0 when it does',
    /stays low/,
    () => connectionsWith(() => ({ bufferedBytes: 0 })),
  ],
  [
    'never lowers bufferedBytes',
    'bufferedBytes rises when the other end does not read, and falls to 0 when it does',
    /fall to 0; it did not happen/,
    () =>
      connectionsWith((inner) => {
        let most = 0;
        return {
          get bufferedBytes() {
            return (most = Math.max(most, inner.bufferedBytes));
          },
        };
      }),
  ],
  [
    'mixes connections',
    'two connections do not mix',
    /wrong connection|did not happen/,
    () => {
      const all: Connection[] = [];
      return connectionsWith((inner) => {
        all.push(inner);
        return { send: (message) => last(all).send(message) };
      });
    },
  ],
  [
    'hides the remote host',
    'remoteHost is set at both ends',
    /does not know/,
    () => connectionsWith(() => ({ remoteHost: '' })),
  ],
  [
    'returns port 0',
    'listening returns an address that can be dialled, a new one each time',
    /cannot be dialled/,
    () =>
      transportWith(({ listen }) => ({
        listen: async (address, onConnection) => ({
          ...(await listen(address, onConnection)),
          address: `${address}:0`,
        }),
      })),
  ],
  [
    'listens twice on one address',
    'listening on a used address fails with HEARSAY_PORT_IN_USE, and leaves the first listener alone',
    /got success/,
    () =>
      transportWith(({ listen }) => ({
        listen: (address, onConnection) =>
          listen(address, onConnection).catch((): Listening => ({ address, close: async () => undefined })),
      })),
  ],
  [
    'closes connections with their listener',
    'a closed listener accepts nobody, keeps its connections, and frees its address',
    /closed its connection|did not happen/,
    () =>
      transportWith(({ listen }) => ({
        listen: async (address, onConnection) => {
          const accepted: Connection[] = [];
          const { close, ...listening } = await listen(address, (connection) => [
            accepted.push(connection),
            onConnection(connection),
          ]);
          return {
            ...listening,
            close: async () => {
              accepted.forEach((connection) => connection.terminate());
              await close();
            },
          };
        },
      })),
  ],
  [
    'keeps accepting',
    'a closed listener accepts nobody, keeps its connections, and frees its address',
    /got success/,
    () =>
      transportWith(({ listen }) => ({
        listen: async (address, onConnection) => ({
          ...(await listen(address, onConnection)),
          close: async () => undefined,
        }),
      })),
  ],
  [
    'fails with another error',
    'dialling an address without a listener fails with HEARSAY_UNREACHABLE',
    /got Error: nobody/,
    () =>
      transportWith(({ dial }) => ({
        dial: (address, signal) => dial(address, signal).catch(() => Promise.reject(new Error('nobody'))),
      })),
  ],
  [
    'never fails',
    'dialling an address without a listener fails with HEARSAY_UNREACHABLE',
    /did not happen/,
    () =>
      transportWith(({ dial }) => ({
        dial: (address, signal) => dial(address, signal).catch(() => new Promise(() => undefined)),
      })),
  ],
  [
    'ignores the signal',
    'an aborted dial fails with HEARSAY_UNREACHABLE, with the reason as its cause',
    /got success/,
    () =>
      transportWith(({ dial }) => ({
        dial: (address) => dial(address, new AbortController().signal),
      })),
  ],
  [
    'ends a connection with the signal of its dial',
    'an abort after the dial has succeeded does nothing',
    /closed the connection|did not happen/,
    () =>
      transportWith(({ dial }) => ({
        dial: async (address, signal) => {
          const connection = await dial(address, signal);
          signal.addEventListener('abort', () => connection.terminate());
          return connection;
        },
      })),
  ],
  [
    'dials addresses of any scheme',
    'an address of another scheme fails with HEARSAY_BAD_ADDRESS',
    /got HEARSAY_UNREACHABLE/,
    () =>
      transportWith(({ dial }) => ({
        dial: (_address, signal) => dial('memory://nobody', signal),
      })),
  ],
])('a transport that %s does not comply: "%s"', async (_wrong, caught, saying, make) => {
  const { run } = transportCompliance.find(({ name }) => name === caught)!;
  await expect(run(async () => make())).rejects.toThrow(saying);
});

test('a case disposes of its transport, whether it passes or not', async () => {
  let disposed = 0;
  const [passing, failing] = [memory(), connectionsWith(() => ({ remoteHost: '' }))].map((subject) => ({
    ...subject,
    dispose: async () => void (disposed += 1),
  }));
  const { run } = transportCompliance.find(({ name }) => name === 'remoteHost is set at both ends')!;
  await run(async () => passing!);
  await expect(run(async () => failing!)).rejects.toThrow();
  expect(disposed).toBe(2);
});
