/**
 * Wraps a connection so that the handler of its incoming messages can be replaced without losing a message. A
 * connection to or from a relay needs this: the code of the relay protocol reads it first, and then hands it over to
 * the encrypted channel or, on the relay itself, to the code that forwards messages between the two peers.
 */
import { assert } from '../../base/errors.ts';
import type { Connection, ConnectionListener } from '../../transport/transport.ts';

/**
 * The byte with which a peer accepts a relayed circuit. It sends it on its idle connection to the relay, after the
 * relay has announced a caller there.
 */
export const READY = 1;

/**
 * The hosts that a connection reports once it has become part of a relayed circuit: `remoteHost` for the peer at the
 * other end, and `carrier` for the relay.
 */
export interface HandoverInfo {
  readonly remoteHost: string;
  readonly carrier?: string | undefined;
}

export class TransferableConnection implements Connection {
  readonly #inner: Connection;
  #info: HandoverInfo;
  #listener: ConnectionListener | undefined;
  /**
   * Messages that arrived after one listener was detached and before the next was attached. They are few, because the
   * connection is paused then.
   */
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

  /**
   * Prepares the connection to carry a relayed circuit, once the messages that set up the circuit have been exchanged.
   * Removes the callbacks that received those messages, and pauses reading until {@link listen} registers new
   * callbacks.
   */
  handOver(info: HandoverInfo = this.#info): void {
    this.#info = info;
    this.#listener = undefined;
    this.pause();
  }

  listen(listener: ConnectionListener): void {
    assert(this.#listener === undefined, 'a connection has one listener');
    // Attach the listener in a microtask, so that its callbacks never run synchronously within this call of `listen`.
    // Messages that arrive until then are buffered, and the listener gets those first.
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
