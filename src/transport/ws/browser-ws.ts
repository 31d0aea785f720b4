/** The WebSocket transport of browsers. It dials, and cannot listen. */
import { nextTurn } from '#platform';
import { assert, HearsayError } from '../../base/errors.ts';
import {
  MAX_MESSAGE_BYTES,
  unreachable,
  type Connection,
  type ConnectionListener,
  type Transport,
} from '../transport.ts';
import { MAX_WS_FRAME_BYTES, SUBPROTOCOL, wsAddress, type WsTransportOptions } from './options.ts';
import type { PlainWebSocket } from './plain-web-socket.ts';

/** WebSocket close codes (RFC 6455, 7.4.1). */
const NORMAL_CLOSURE = 1000;
const ABNORMAL_CLOSURE = 1006;
/** The most bytes buffered before there is a listener, since a browser cannot pause. A handshake is far smaller. */
const MAX_EARLY_BYTES: number = 1024 * 1024;

/** The default transport, for `ws://` and `wss://` addresses. A browser ignores Node's options. */
export function wsTransport(_options: WsTransportOptions = {}): Transport {
  return {
    schemes: ['ws', 'wss'],
    listen: async (address) => {
      throw cannotListen(wsAddress(address).url);
    },
    dial: async (address, signal) => dial(wsAddress(address).url, signal),
  };
}

/** Dials a server that speaks another protocol than hearsay's. A browser cannot limit the size of a message. */
export async function openWebSocket(url: string, subprotocol: string, _maxPayload: number): Promise<PlainWebSocket> {
  return new WebSocket(url, subprotocol) as PlainWebSocket;
}

export function cannotListen(url: string): HearsayError {
  return new HearsayError('HEARSAY_LISTEN_FAILED', {
    field: 'listen address',
    message: 'A browser cannot listen. Leave out `listen`: others reach this node through a friend.',
    value: url,
  });
}

function dial(url: string, signal: AbortSignal): Promise<Connection> {
  const webSocket = open(url);
  return new Promise((resolve, reject) => {
    webSocket.binaryType = 'arraybuffer';
    const abort = (): void => {
      reject(unreachable(url, signal.reason));
      webSocket.close();
    };
    // Browsers hide why a dial failed, so that a page cannot scan its network.
    webSocket.onclose = () => {
      signal.removeEventListener('abort', abort);
      reject(unreachable(url));
    };
    webSocket.onopen = () => {
      signal.removeEventListener('abort', abort);
      resolve(new BrowserConnection(webSocket));
    };
    signal.addEventListener('abort', abort, { once: true });
    if (signal.aborted) abort();
  });
}

function open(url: string): WebSocket {
  try {
    return new WebSocket(url, SUBPROTOCOL);
  } catch (cause) {
    const message = `The browser does not let this page dial ${url}. An https page can only dial wss://.`;
    throw new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'address', message, value: url, cause });
  }
}

class BrowserConnection implements Connection {
  readonly remoteHost: string;
  readonly safeMessageBytes: number = MAX_WS_FRAME_BYTES;
  readonly #webSocket: WebSocket;
  #listener: ConnectionListener | undefined;
  readonly #early: Uint8Array[] = [];
  #earlyBytes = 0;
  #endReason: string | undefined;
  #closed = false;

  constructor(webSocket: WebSocket) {
    this.remoteHost = new URL(webSocket.url).hostname;
    this.#webSocket = webSocket;
    webSocket.onmessage = ({ data }) =>
      data instanceof ArrayBuffer ? this.#onMessage(new Uint8Array(data)) : this.#end('text-frame');
    webSocket.onclose = ({ code }) => this.#onClose(code === ABNORMAL_CLOSURE ? 'lost' : 'closed');
  }

  get bufferedBytes(): number {
    return this.#closed ? 0 : this.#webSocket.bufferedAmount;
  }

  listen(listener: ConnectionListener): void {
    assert(this.#listener === undefined, 'a connection has one listener');
    nextTurn(() => {
      this.#listener = listener;
      for (const message of this.#early.splice(0)) this.#onMessage(message);
      if (this.#closed) listener.onClose(this.#endReason ?? 'lost');
    });
  }

  send(message: Uint8Array): void {
    assert(message.length <= MAX_MESSAGE_BYTES, 'a message has at most 65,535 bytes');
    if (this.#webSocket.readyState === WebSocket.OPEN) this.#webSocket.send(message as Uint8Array<ArrayBuffer>);
  }

  close(): void {
    this.#webSocket.close(NORMAL_CLOSURE);
  }

  terminate(): void {
    this.#end('terminated');
  }

  #onMessage(message: Uint8Array): void {
    if (this.#endReason !== undefined) return;
    if (message.length > MAX_MESSAGE_BYTES) return this.#end('too-large');
    if (this.#listener !== undefined) return this.#listener.onMessage(message);
    this.#early.push(message);
    this.#earlyBytes += message.length;
    if (this.#earlyBytes > MAX_EARLY_BYTES) this.#end('too-early');
  }

  /** Reports the close without waiting for the other end. A browser can only close a WebSocket gracefully. */
  #end(reason: string): void {
    if (this.#endReason !== undefined) return;
    this.#endReason = reason;
    this.#webSocket.close(NORMAL_CLOSURE);
    nextTurn(() => this.#onClose(reason));
  }

  #onClose(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#endReason ??= reason;
    this.#listener?.onClose(this.#endReason);
  }
}
