/**
 * Fair queueing of pokes and watches for an agent that serves anybody. Identities cost nothing, so limits for each peer
 * cannot stop a flood. Each IP address range gets a few places in the agent's queue, and its other requests wait here.
 */
import { nextTurn } from '#platform';
import type { PeerId } from '../../../base/ids.ts';
import type { Host } from '../../../runtime/host/host.ts';
import type { Subscriber } from '../../../runtime/host/subscriptions/incoming-subscriptions.ts';

export type RequestHandler = Pick<Host, 'poked' | 'watched'>;
type Answer = (refused?: string) => void;

/** A watch is in progress until its first facts have left, so this also bounds what waits for slow readers. */
export const MAX_IN_PROGRESS = 16;
/** The unanswered pokes and open subscriptions of one range. */
export const MAX_RANGE_BYTES: number = 8 * 2 ** 20;
/** The overhead charged for each request, beside its payload. */
export const REQUEST_BYTES = 1_024;

interface Range {
  readonly name: string;
  /** Each starts a request, and gets the function that frees its place. */
  readonly waiting: ((done: () => void) => void)[];
  inProgress: number;
  bytes: number;
}

export class FairRequests implements RequestHandler {
  readonly #handler: RequestHandler;
  readonly #rangeOf: (peer: PeerId) => string;
  readonly #ranges = new Map<string, Range>();

  constructor(handler: RequestHandler, rangeOf: (peer: PeerId) => string) {
    [this.#handler, this.#rangeOf] = [handler, rangeOf];
  }

  poked(topic: string | undefined, src: PeerId, mark: string, payload: Uint8Array, answer: Answer): void {
    const bytes = REQUEST_BYTES + payload.length;
    const range = this.#charge(src, bytes);
    if (range === undefined) return answer('overloaded');
    this.#enqueue(range, (done) =>
      this.#handler.poked(topic, src, mark, payload, (refused) => {
        answer(refused);
        const end = (): void => {
          this.#refund(range, bytes);
          done();
        };
        // A refusal need not wait for the disk, so a flood of them would never let the other links be read.
        if (refused === undefined) end();
        else nextTurn(end);
      }),
    );
  }

  watched(topic: string | undefined, subscriber: Subscriber, answer: Answer): void {
    const range = this.#charge(subscriber.peer, REQUEST_BYTES);
    if (range === undefined) return answer('overloaded');
    this.#enqueue(range, (done) =>
      this.#handler.watched(topic, subscriber, (refused) => {
        answer(refused);
        subscriber.onEnd(() => this.#refund(range, REQUEST_BYTES));
        // The host gives the first facts right after this answer.
        queueMicrotask(() => subscriber.afterBacklog(done));
      }),
    );
  }

  /** @returns `undefined` if the peer's range has no room */
  #charge(peer: PeerId, bytes: number): Range | undefined {
    const name = this.#rangeOf(peer);
    const range = this.#ranges.get(name) ?? { name, waiting: [], inProgress: 0, bytes: 0 };
    if (range.bytes + bytes > MAX_RANGE_BYTES) return undefined;
    range.bytes += bytes;
    this.#ranges.set(name, range);
    return range;
  }

  #refund(range: Range, bytes: number): void {
    range.bytes -= bytes;
    if (range.bytes === 0) this.#ranges.delete(range.name);
  }

  #enqueue(range: Range, start: Range['waiting'][number]): void {
    range.waiting.push(start);
    this.#startNext(range);
  }

  #startNext(range: Range): void {
    const start = range.inProgress < MAX_IN_PROGRESS ? range.waiting.shift() : undefined;
    if (start === undefined) return;
    range.inProgress += 1;
    // In a microtask, since thousands of requests that the host refuses at once would overflow the stack.
    start(() =>
      queueMicrotask(() => {
        range.inProgress -= 1;
        this.#startNext(range);
      }),
    );
  }
}
