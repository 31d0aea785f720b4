/**
 * Collects the rumors that an agent's `onWatch` returns for a new subscriber alone. A rumor whose data cannot be sent
 * is dropped and reported to the app. Throwing instead would refuse the subscription at every reconnection, so that the
 * peer would get no new messages either.
 */
import type { Bowl, Effect } from '../../base/agent.ts';
import { HearsayError, type ErrorCode } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import type { Input } from '../core/inputs-and-effects.ts';
import type { Body, EncodedRumor } from '../rumor/decode-body.ts';
import { encoderOf } from './encode-again.ts';

/** An upper bound on the bytes that the exchange adds to each rumor that it queues for a new subscriber. */
const OVERHEAD_BYTES = 32;
/** The bytes that the exchange counts for a rumor whose body it does not hold. */
const UNLOADED_BYTES = 64;
/** Answers wait in encoded form until they take this share of the queue. Further ones are encoded again when wanted. */
const ENCODED_SHARE = 1 / 2;
/**
 * Errors that drop only one of the rumors which `onWatch` returns for a new subscriber. Any other error, such as an
 * unknown mark, is a bug and fails the whole event.
 */
const DATA_ERRORS: readonly ErrorCode[] = ['HEARSAY_TOO_LARGE', 'HEARSAY_BAD_DATA'];

export class NewSubscriberRumors {
  readonly to: PeerId;
  readonly #marks: MarkCodec;
  readonly #bowl: Bowl;
  #bytes = 0;
  #dropped = 0;
  /**
   * The first error, such as an oversized payload, that made this node drop one of the rumors which `onWatch` returned
   * for the new subscriber.
   */
  #error: HearsayError | undefined;

  constructor(to: PeerId, marks: MarkCodec, bowl: Bowl) {
    this.to = to;
    this.#marks = marks;
    this.#bowl = bowl;
  }

  /**
   * Encodes one of the rumors that `onWatch` returned for a new subscriber, as an input for the gossip core.
   * @param encode returns `undefined` if the message is for other people
   * @param isLastHop send the rumor to this subscriber even if the rumor has no hops left. The subscriber does not
   *   forward it
   * @returns `undefined` if the rumor is dropped, because it is too large, invalid, or by a blocked author
   */
  add(encode: () => EncodedRumor | undefined, isLastHop: boolean): Input<Body> | undefined {
    try {
      const rumor = encode();
      if (rumor === undefined) return undefined;
      const { by } = rumor.body.shown;
      if (by !== undefined && this.#bowl.trust?.isBlocked(by) === true) return undefined;
      const { id } = rumor;
      const body = this.#queued(rumor);
      return { type: 'FirstAnswerGiven', to: this.to, id, seen: isLastHop ? undefined : this.#bowl.seen(id), body };
    } catch (error) {
      if (!(error instanceof HearsayError && DATA_ERRORS.includes(error.code))) throw error;
      this.#dropped += 1;
      this.#error ??= error;
      return undefined;
    }
  }

  /**
   * Builds the event `answer-dropped`, which tells the app that some rumors for the new subscriber could not be sent.
   * Returns `undefined` if none was dropped.
   */
  report(): Effect | undefined {
    const error = this.#error;
    if (error === undefined) return undefined;
    const event = { name: 'answer-dropped', peer: this.to, count: this.#dropped, reason: error.message, error };
    return { type: 'report', report: { type: 'event', event } };
  }

  #queued(rumor: EncodedRumor): Body {
    const bytes = rumor.body.bytes.length + OVERHEAD_BYTES;
    const isHeld = bytes <= UNLOADED_BYTES || this.#bytes + bytes <= ENCODED_SHARE * this.#bowl.limits.maxQueuedBytes;
    this.#reserve(isHeld ? bytes : UNLOADED_BYTES);
    return isHeld ? rumor.body : { ...rumor.body, load: encoderOf(rumor, this.#marks, this.#bowl) };
  }

  /** Enforces `limits.maxQueuedBytes`, beyond which the host would kick the subscriber as a slow reader. */
  #reserve(bytes: number): void {
    const { maxQueuedBytes } = this.#bowl.limits;
    if (this.#bytes + bytes > maxQueuedBytes)
      throw new HearsayError('HEARSAY_TOO_LARGE', {
        field: 'onWatch',
        message: `The answers to one subscriber take more than limits.maxQueuedBytes (${maxQueuedBytes}).`,
      });
    this.#bytes += bytes;
  }
}
