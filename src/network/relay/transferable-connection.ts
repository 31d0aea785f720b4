/**
 * Wraps a connection so that the handler of its incoming messages can be replaced without losing a message. A
 * connection to or from a relay needs this: the code of the relay protocol reads it first, and then hands it over to
 * the encrypted channel or, on the relay itself, to the code that forwards messages between the two peers.
 */
import { assert } from '../../base/errors.ts';
import type { Connection, ConnectionListener } from '../../transport/transport.ts';

/** The byte with which a callee accepts a call, in answer to the caller's tag. */
export const READY = 1;

/** The remote host and relay host that the connection reports after the handover. */
export interface HandoverInfo {
  readonly remoteHost: string;
  readonly carrier?: string | undefined;
}

export class TransferableConnection implements Connection {
  readonly #inner: Connection;
  #info: HandoverInfo;
  #listener: ConnectionListener | undefined;
  /** Messages that arrived between the two listeners. They are few, because the connection is paused then. */
  #early: Uint8Array[] = [];
  #closeReason: string | undefined;
  #terminated = false;

  constructor(inner: Connection, first: ConnectionListener) {
    this.#inner = inner;
    this.#info = inner;
    this.#listener = first;
    inner.listen({
      onMessage: (message) =>
        this.#listener === undefined ? this.#early.push(message) : this.#listener.onMessage(message),
      onClose: (reason) =>
        this.#listener === undefined ? (this.#closeReason = reason) : this.#listener.onClose(reason),
      onSent: () => this.#listener?.onSent?.(),
    });
  }

  get remoteHost(): string {
    return this.#info.remoteHost;
  }

  get carrier(): string | undefined {
    return this.#info.carrier;
  }

  get bufferedBytes(): number {
    return this.#inner.bufferedBytes;
  }

  get safeMessageBytes(): number | undefined {
    return this.#inner.safeMessageBytes;
  }

  /** Detaches the first listener and pauses the connection. Call `listen` to attach the next one. */
  handOver(info: HandoverInfo = this.#info): void {
    this.#info = info;
    this.#listener = undefined;
    this.pause();
  }

  listen(listener: ConnectionListener): void {
    assert(this.#listener === undefined, 'a connection has one listener');
    // Deferred, so that the listener is never called from within `listen`. Until then, messages queue in `#early`.
    queueMicrotask(() => {
      for (let message = this.#early.shift(); message !== undefined && !this.#terminated; message = this.#early.shift())
        listener.onMessage(message);
      this.#listener = listener;
      if (this.#closeReason === undefined) this.resume();
      else listener.onClose(this.#closeReason);
    });
  }

  send(message: Uint8Array): void {
    this.#inner.send(message);
  }

  close(): void {
    this.#inner.close();
  }

  terminate(): void {
    this.#terminated = true;
    this.#inner.terminate();
  }

  pause(): void {
    this.#inner.pause?.();
  }

  resume(): void {
    this.#inner.resume?.();
  }
}
