/**
 * A connection over an open WebSocket of the `ws` package. It reads nothing before `listen`, and terminates on anything
 * but a binary message.
 */
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { assert } from '../../base/errors.ts';
import { giveBack } from '../../base/util/buffer-pool.ts';
import { MAX_MESSAGE_BYTES, type Connection, type ConnectionListener } from '../transport.ts';
import { MAX_WS_FRAME_BYTES } from './options.ts';
import { writeFrame } from './frame-writer.ts';

/** The close code of a graceful close (RFC 6455, 7.4.1). */
const NORMAL_CLOSURE = 1000;
/** The connection ended without a close frame (RFC 6455, 7.4.1). */
const ABNORMAL_CLOSURE = 1006;

/** Whether to send each message as one frame. Some versions of Bun treat each fragment as a message. */
const SENDS_WHOLE = 'bun' in process.versions;

/** The buffer for outgoing messages. All connections share it, since each message is sent before the next is built. */
const scratch = new Uint8Array(MAX_WS_FRAME_BYTES);

export class WsConnection implements Connection {
  readonly remoteHost: string;
  readonly isProxied: boolean;
  readonly safeMessageBytes: number | undefined = SENDS_WHOLE ? MAX_WS_FRAME_BYTES : undefined;
  readonly scratch: Uint8Array | undefined = SENDS_WHOLE ? undefined : scratch;
  readonly #webSocket: WebSocket;
  readonly #socket: Duplex | null;
  readonly #isClient: boolean;
  #isHeld = false;
  #listener: ConnectionListener | undefined;
  /** Why the connection ended. The first reason counts, and no more messages are delivered. */
  #endReason: string | undefined;
  #closed = false;
  #onSent: (() => void) | undefined;

  /** @param socket the socket under the WebSocket. `null` for connections that Bun dialled */
  constructor(
    webSocket: WebSocket,
    socket: Duplex | null,
    remoteHost: string,
    isClient: boolean,
    isProxied: boolean = false,
  ) {
    this.isProxied = isProxied;
    this.#isClient = isClient;
    this.remoteHost = remoteHost;
    this.#socket = socket;
    this.#webSocket = webSocket;
    // Until there is a listener, TCP holds the data and slows the sender, so no buffer is needed.
    webSocket.pause();
    webSocket.on('message', (data, isBinary) => (isBinary ? this.#onMessage(data as Buffer) : this.#end('text-frame')));
    // A peer that breaks the protocol gets no closing handshake. The code comes from ws, such as
    // WS_ERR_UNSUPPORTED_MESSAGE_LENGTH.
    webSocket.on('error', (error: NodeJS.ErrnoException) => this.#end(error.code ?? 'lost'));
    webSocket.once('close', (code) => this.#onClose(code));
  }

  get bufferedBytes(): number {
    return this.#webSocket.bufferedAmount;
  }

  listen(listener: ConnectionListener): void {
    assert(this.#listener === undefined, 'a connection has one listener');
    this.#listener = listener;
    if (listener.onSent !== undefined) this.#onSent = () => listener.onSent?.();
    this.#webSocket.resume();
    if (this.#closed) setImmediate(() => listener.onClose(this.#endReason ?? 'lost'));
  }

  send(message: Uint8Array): void {
    assert(message.length <= MAX_MESSAGE_BYTES, 'a message has at most 65,535 bytes');
    if (this.#webSocket.readyState !== this.#webSocket.OPEN) return;
    if (message.length <= MAX_WS_FRAME_BYTES && !SENDS_WHOLE && this.#socket?.writableLength === 0) {
      writeFrame(this.#socket, message, this.#isClient, this.#onSent);
      return giveBack(message.buffer);
    }
    this.#queue(message.buffer === scratch.buffer ? message.slice() : message);
  }

  /** Sends a message through the `ws` package, which buffers the bytes until the operating system has taken them. */
  #queue(message: Uint8Array): void {
    if (message.length > MAX_WS_FRAME_BYTES) this.#hold();
    // A message makes at most four fragments, and every node accepts 16.
    let at = 0;
    for (; !SENDS_WHOLE && message.length - at > MAX_WS_FRAME_BYTES; at += MAX_WS_FRAME_BYTES)
      this.#webSocket.send(message.subarray(at, at + MAX_WS_FRAME_BYTES), { fin: false });
    this.#webSocket.send(message.subarray(at), (error) => {
      // The operating system has taken the whole message, so its buffer returns to the pool.
      if (!error) giveBack(message.buffer);
      this.#onSent?.();
    });
  }

  /** Corks the socket until the next tick, so that all frames leave in one system call: each wakes the receiver. */
  #hold(): void {
    if (this.#isHeld || this.#socket === null) return;
    this.#isHeld = true;
    this.#socket.cork();
    process.nextTick(() => {
      this.#isHeld = false;
      this.#socket?.uncork();
    });
  }

  close(): void {
    this.#webSocket.resume(); // To read the other end's answer to our close.
    this.#webSocket.close(NORMAL_CLOSURE);
  }

  terminate(): void {
    this.#end('terminated');
  }

  pause(): void {
    this.#webSocket.pause();
  }

  resume(): void {
    this.#webSocket.resume();
  }

  #onMessage(message: Uint8Array): void {
    // One socket read may hold several messages. Those that follow the end of the connection are dropped.
    if (this.#endReason === undefined) this.#listener?.onMessage(message);
  }

  #end(reason: string): void {
    this.#endReason ??= reason;
    this.#webSocket.terminate();
  }

  #onClose(code: number): void {
    this.#closed = true;
    this.#endReason ??= code === ABNORMAL_CLOSURE ? 'lost' : 'closed';
    this.#listener?.onClose(this.#endReason);
  }
}
