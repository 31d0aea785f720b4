/**
 * Collects the rumors that an agent's `onWatch` returns for a new subscriber alone. A rumor whose data cannot be sent
 * is dropped and reported to the app. Throwing instead would refuse the subscription at every reconnection, so that the
 * peer would get no new messages either.
 */
import type { Bowl, Effect, FactEffect } from '../../base/agent.ts';
import { HearsayError, type ErrorCode } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import type { Body, EncodedRumor } from '../rumor/decode-body.ts';
import type { Answer, AnswerReach } from '../saved/answer-reach.ts';
import type { SpentMarks } from '../saved/spent-marks.ts';
import { audienceOf } from './chosen-audience.ts';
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

export interface AnswerSettings {
  readonly marks: MarkCodec;
  /** Set for each run of an agent with `onWatch`. */
  readonly reach?: AnswerReach | undefined;
  /** Set for each run of a user's agent. */
  readonly spent?: SpentMarks | undefined;
}

/** The subscribers of the answers that have passed `outgoing`, which may emit one in a later event. */
const subscribers = new WeakMap<object, PeerId>();

export function answerTo(subscriber: PeerId, answer: FactEffect): FactEffect {
  subscribers.set(answer, subscriber);
  return answer;
}

export function subscriberOf(answer: FactEffect): PeerId | undefined {
  return subscribers.get(answer);
}

export class NewSubscriberRumors {
  readonly to: PeerId;
  readonly #settings: AnswerSettings;
  readonly #bowl: Bowl;
  #bytes = 0;
  #dropped = 0;
  /**
   * The first error, such as an oversized payload, that made this node drop one of the rumors which `onWatch` returned
   * for the new subscriber.
   */
  #error: HearsayError | undefined;

  constructor(to: PeerId, settings: AnswerSettings, bowl: Bowl) {
    this.to = to;
    this.#settings = settings;
    this.#bowl = bowl;
  }

  /**
   * Encodes one of the rumors that `onWatch` returned for a new subscriber, as an input for the gossip core.
   * @param encode returns `undefined` if the message is for other people
   * @param effect with `hops: 0`, the subscriber gets the rumor whatever the seen-set says, and does not forward it
   * @returns `undefined` if the rumor is dropped, because it is too large, invalid, unknown, or by a blocked author
   */
  add(encode: () => EncodedRumor | undefined, effect: FactEffect): Answer | undefined {
    const { mark, hops, isOwn = false } = effect;
    try {
      const rumor = encode();
      if (rumor === undefined) return undefined;
      const { by } = rumor.body.shown;
      if (by !== undefined && this.#bowl.trust?.isBlocked(by) === true) return undefined;
      const { marks, reach, spent } = this.#settings;
      const seen = hops === 0 ? undefined : this.#bowl.seen(rumor.id);
      const answer: Answer = { type: 'FirstAnswerGiven', to: this.to, ...rumor, seen };
      const offer = { isOwn, to: audienceOf(effect, marks)?.to };
      const known = reach === undefined ? seen && answer : reach.recall(answer, offer, marks, this.#bowl);
      if (known === undefined && !isOwn && spent?.refuses(mark, by !== undefined, this.#bowl) === true)
        throw unknownAnswer(mark);
      return { ...(known ?? answer), body: this.#queued(rumor) };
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
    const event = {
      name: 'answer-dropped' as const,
      peer: this.to,
      count: this.#dropped,
      reason: error.message,
      error,
    };
    return { type: 'report', report: { type: 'event', event } };
  }

  #queued(rumor: EncodedRumor): Body {
    const bytes = rumor.body.bytes.length + OVERHEAD_BYTES;
    const isHeld = bytes <= UNLOADED_BYTES || this.#bytes + bytes <= ENCODED_SHARE * this.#bowl.limits.maxQueuedBytes;
    this.#reserve(isHeld ? bytes : UNLOADED_BYTES);
    return isHeld ? rumor.body : { ...rumor.body, load: encoderOf(rumor, this.#settings.marks, this.#bowl) };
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

function unknownAnswer(mark: string): HearsayError {
  const message = `An answer under \`${mark}\` repeats no known message, and may stem from one that must go no further, or that somebody else has signed. Offer a friend's message as you heard it, with its signature. For the user's own data, write \`marks.answer(mark, data, 'own')\`.`;
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'onWatch', message, value: 'hops-unknown' });
}
