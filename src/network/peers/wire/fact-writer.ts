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
  /** The mark for which `#head`, the encoded header of facts, is cached. The mark hardly ever changes. */
  #mark: string | undefined;
  #head: Uint8Array = NONE;
  /** The encoded header of Rumors messages. Built on first use, because most topics are quiet. */
  #rumorsHead: Uint8Array | undefined;

  /** After `isClosed`, nothing more is sent. */
  constructor(peer: PeerId, sub: number, port: LinkSender, isClosed: () => boolean) {
    this.#peer = peer;
    this.#sub = sub;
    this.#port = port;
    this.#isClosed = isClosed;
  }

  fact({ mark, payload }: OutgoingFact): Unsent | undefined {
    if (this.#port.congested(this.#peer)) return 'slow-reader';
    // The fact is too large for any link. The host reports that to the agent.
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
