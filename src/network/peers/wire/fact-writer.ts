/** Writes the facts and rumors of a remote subscription to the subscriber's link, and reports backpressure. */
import type { OutgoingFact } from '../../../runtime/host/subscriptions/outgoing-fact.ts';
import type { FactSink, Unsent } from '../../../runtime/host/subscriptions/incoming-subscriptions.ts';
import type { PeerId } from '../../../base/ids.ts';
import { encodeMessage, factHead, rumorsHead } from './messages.ts';

export interface LinkSender {
  /** Sends `bytes` followed by `rest` as one message. @returns `false` if there is no link */
  send(peer: PeerId, bytes: Uint8Array, rest?: Uint8Array): boolean;
  /** Backpressure: whether the link's send buffer holds more bytes than its limit, so that senders must pause. */
  congested(peer: PeerId): boolean;
}

const NONE = new Uint8Array(0);

export class FactWriter implements FactSink {
  readonly #peer: PeerId;
  readonly #sub: number;
  readonly #port: LinkSender;
  readonly #isClosed: () => boolean;
  /**
   * Each fact that is sent to this subscriber starts with an encoded header that includes the fact's mark (the name of
   * its type). Consecutive facts nearly always have the same mark, so the last header is cached in `#head`, and this is
   * the mark in that header.
   */
  #mark: string | undefined;
  #head: Uint8Array = NONE;
  /**
   * The cached bytes that precede each frame of rumors sent to this subscriber: the message type and the subscription's
   * number. They are encoded on first use, because most topics have little traffic.
   */
  #rumorsHead: Uint8Array | undefined;

  /**
   * Creates the writer for the peer's subscription with the number `sub`.
   * @param isClosed whether the node is closing, after which nothing more is sent
   */
  constructor(peer: PeerId, sub: number, port: LinkSender, isClosed: () => boolean) {
    this.#peer = peer;
    this.#sub = sub;
    this.#port = port;
    this.#isClosed = isClosed;
  }

  fact({ mark, payload }: OutgoingFact): Unsent | undefined {
    if (this.#port.congested(this.#peer)) return 'slow-reader';
    // A missing payload means that the fact is too large for any link. The agent host reports that to the sending
    // agent.
    if (payload === undefined) return 'too-large';
    if (mark !== this.#mark) this.#head = factHead(this.#sub, mark);
    this.#mark = mark;
    if (!this.#isClosed()) this.#port.send(this.#peer, this.#head, payload);
    return undefined;
  }

  rumors(frame: Uint8Array): boolean {
    if (!this.#isClosed()) this.#port.send(this.#peer, (this.#rumorsHead ??= rumorsHead(this.#sub)), frame);
    return !this.#port.congested(this.#peer);
  }

  kicked(reason: string): void {
    if (!this.#isClosed()) this.#port.send(this.#peer, encodeMessage({ type: 'Kick', sub: this.#sub, reason }));
  }
}
