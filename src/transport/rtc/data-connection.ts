/**
 * A connection over a WebRTC data channel, in Node and in browsers. Data channels cannot be paused, so this adds
 * credit-based flow control: each end may have {@link WINDOW_BYTES} in flight that the other has not read. Binary
 * messages are payload. A text message is a window update (a number of bytes read), or the end-of-stream marker.
 */
import { nextTurn, unref } from '#platform';
import { assert } from '../../base/errors.ts';
import { MAX_MESSAGE_BYTES, type Connection, type ConnectionListener } from '../transport.ts';

export const WINDOW_BYTES: number = 1024 * 1024;
/** Overhead charged to the window for each message, or empty messages would be free. */
const HEAD_BYTES = 64;
/** A window update is sent each time this many bytes have been read. */
const REPORT_BYTES: number = WINDOW_BYTES / 4;
/** The end-of-stream marker: the sender sends nothing more. */
const BYE = 'bye';
/** How long the other end may take to answer a {@link BYE}. */
const CLOSE_TIMEOUT_MS = 10_000;

/** The underlying data channel. It calls {@link DataConnection.opened}, `received` and `lost`. */
export interface DataChannelPort {
  send(message: Uint8Array | string): void;
  /** Closes the channel and its peer connection. Safe to call twice. */
  end(): void;
}

export class DataConnection implements Connection {
  readonly remoteHost: string;
  readonly isProxied: boolean;
  readonly #channel: DataChannelPort;
  #listener: ConnectionListener | undefined;
  #outbox: (Uint8Array | typeof BYE)[] = [];
  #outboxBytes = 0;
  /** The remaining send window. Zero until the channel is open. */
  #roomBytes = 0;
  #inbox: (Uint8Array | typeof BYE)[] = [];
  /** Bytes received that no window update has covered yet. */
  #unreportedBytes = 0;
  #readBytes = 0;
  #paused = false;
  #closing = false;
  #saidBye = false;
  #endReason: string | undefined;
  #reported = false;

  constructor(remoteHost: string, channel: DataChannelPort, isProxied: boolean = false) {
    this.isProxied = isProxied;
    this.remoteHost = remoteHost;
    this.#channel = channel;
  }

  get bufferedBytes(): number {
    return this.#outboxBytes;
  }

  listen(listener: ConnectionListener): void {
    assert(this.#listener === undefined, 'a connection has one listener');
    nextTurn(() => {
      this.#listener = listener;
      this.#read();
      this.#report();
    });
  }

  send(message: Uint8Array): void {
    assert(message.length <= MAX_MESSAGE_BYTES, 'a message has at most 65,535 bytes');
    if (this.#closing || this.#endReason !== undefined) return;
    this.#outbox.push(message);
    this.#outboxBytes += message.length;
    this.#flush();
  }

  close(): void {
    if (this.#closing || this.#endReason !== undefined) return;
    this.#closing = true;
    this.#paused = false;
    this.#outbox.push(BYE);
    this.#flush();
    unref(setTimeout(() => this.lost(), CLOSE_TIMEOUT_MS));
    nextTurn(() => this.#read());
  }

  terminate(): void {
    this.#stop('terminated');
  }

  pause(): void {
    this.#paused = !this.#closing;
  }

  resume(): void {
    this.#paused = false;
    nextTurn(() => this.#read());
  }

  // Events of the data channel.

  opened(): void {
    this.#roomBytes = WINDOW_BYTES;
    this.#flush();
  }

  received(data: Uint8Array | string): void {
    if (this.#endReason !== undefined) return;
    if (typeof data === 'string' && data !== BYE) return this.#onRead(Number(data));
    if (data.length > MAX_MESSAGE_BYTES) return this.#stop('too-large');
    this.#inbox.push(data as Uint8Array | typeof BYE);
    if (data !== BYE) this.#unreportedBytes += data.length + HEAD_BYTES;
    // The last message may start within the window and end past it.
    if (this.#unreportedBytes > WINDOW_BYTES + MAX_MESSAGE_BYTES + HEAD_BYTES) return this.#stop('too-much');
    this.#read();
  }

  /** Ends this connection, because the WebRTC data channel under it has closed or failed. */
  lost(): void {
    this.#stop(this.#closing ? 'closed' : 'lost');
  }

  /** Handles a window update: the other end has read `bytes` more bytes. */
  #onRead(bytes: number): void {
    if (!Number.isInteger(bytes) || bytes <= 0 || this.#roomBytes + bytes > WINDOW_BYTES)
      return this.#stop('bad-window');
    const before = this.#outboxBytes;
    this.#roomBytes += bytes;
    this.#flush();
    if (this.#outboxBytes < before) this.#listener?.onSent?.();
  }

  #flush(): void {
    while (this.#roomBytes > 0 && this.#endReason === undefined) {
      const next = this.#outbox.shift();
      if (next === undefined) return;
      this.#channel.send(next);
      if (next === BYE) this.#saidBye = true;
      else this.#sent(next as Uint8Array);
    }
  }

  #sent({ length }: Uint8Array): void {
    this.#outboxBytes -= length;
    this.#roomBytes -= length + HEAD_BYTES;
  }

  /** Delivers received messages. If it was closed without a listener, it discards them, to reach the end marker. */
  #read(): void {
    while (this.#endReason === undefined && !this.#paused && (this.#listener !== undefined || this.#closing)) {
      const next = this.#inbox.shift();
      if (next === undefined) return;
      if (next === BYE) return this.#onBye();
      this.#readBytes += next.length + HEAD_BYTES;
      if (this.#readBytes >= REPORT_BYTES) this.#reportRead();
      this.#listener?.onMessage(next as Uint8Array);
    }
  }

  #reportRead(): void {
    this.#channel.send(String(this.#readBytes));
    this.#unreportedBytes -= this.#readBytes;
    this.#readBytes = 0;
  }

  #onBye(): void {
    // The end that receives the second BYE closes the channel, so that the first BYE is not lost with it.
    if (this.#saidBye) this.#channel.end();
    else this.#channel.send(BYE);
    unref(setTimeout(() => this.#channel.end(), CLOSE_TIMEOUT_MS));
    this.#end('closed');
  }

  #stop(reason: string): void {
    this.#end(reason);
    this.#channel.end();
  }

  #end(reason: string): void {
    if (this.#endReason !== undefined) return;
    this.#endReason = reason;
    this.#outbox = [];
    this.#inbox = [];
    this.#outboxBytes = 0;
    nextTurn(() => this.#report());
  }

  #report(): void {
    if (this.#reported || this.#endReason === undefined || this.#listener === undefined) return;
    this.#reported = true;
    this.#listener.onClose(this.#endReason);
  }
}
