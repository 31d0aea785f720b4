/** A connection whose first messages go to one listener, and the rest to another. Neither misses a message. */
import { assert } from '../../base/errors.ts';
import type { Connection, ConnectionListener } from '../../transport/transport.ts';

/** The callee's answer to a tag: it takes the call. */
export const READY = 1;

/** The hosts that the next listener sees. */
export interface HandoverInfo {
  readonly remoteHost: string;
  readonly carrier?: string | undefined;
}

export class HandoverConnection implements Connection {
  readonly #inner: Connection;
  #info: HandoverInfo;
  #listener: ConnectionListener | undefined;
  /** Messages that came while nobody listened. We do not read on then, so they are few. */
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

  /** Ends the first listener's part. Call `listen` for the next one. */
  handOver(info: HandoverInfo = this.#info): void {
    this.#info = info;
    this.#listener = undefined;
    this.pause();
  }

  listen(listener: ConnectionListener): void {
    assert(this.#listener === undefined, 'a connection has one listener');
    // Never from within this call. Until then, messages still count as early, to keep their order.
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
