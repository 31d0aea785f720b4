/**
 * Passes the answers of one `onWatch` through a subscription to `outgoing` of their own, since they are for one peer
 * alone. It lasts until the operator completes, or holds nothing any more for a peer who has left.
 */
import type { Effect, FactEffect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import { chooseNow, namesReaders, withChoiceOf } from '../effects/chosen-audience.ts';
import { answerTo } from '../effects/new-subscriber-rumors.ts';
import { fingerprintOf } from './fingerprint.ts';
import { factOf, messageOf } from './message-forms.ts';
import { lossReport, untracedError } from './operator-reports.ts';
import type { Message, Operator } from './operator-types.ts';
import { Pipeline, type Outcome } from './pipeline.ts';

export interface AnswerPipelinePort {
  readonly name: string;
  readonly operator: Operator;
  readonly marks: MarkCodec;
  /** Queues an event with the effects that `take` returns at its turn. */
  later(take: () => readonly Effect[]): void;
  ended(): void;
}

export class AnswerPipeline {
  readonly #peer: PeerId;
  readonly #port: AnswerPipelinePort;
  readonly #pipeline: Pipeline;
  /** By the message that the operator gets for each. */
  readonly #answers = new WeakMap<Message, FactEffect>();
  /** The outputs for the next event. `undefined` while none is queued. */
  #late: Outcome[] | undefined;
  #hasLeft = false;

  constructor(peer: PeerId, port: AnswerPipelinePort) {
    this.#peer = peer;
    this.#port = port;
    this.#pipeline = new Pipeline(port.name, port.operator, {
      later: (outcome) => this.#queue().push(outcome),
      idle: () => this.#queue(),
      refusalOf: () => untracedError('outgoing'),
    });
  }

  /** Returns the answers that the operator emits at once. */
  push(answer: FactEffect): readonly Effect[] {
    const message = withChoiceOf(answer, messageOf(answer));
    this.#answers.set(message, answer);
    return this.#effectsOf(this.#pipeline.push(message));
  }

  /** `onWatch` has no further answer. */
  complete(): readonly Effect[] {
    const outcomes = this.#pipeline.complete();
    return this.#effectsOf([...outcomes, ...this.#endIfDone()]);
  }

  /** An outbox asks in the name of an absent peer, and takes the late answers, too. */
  leave(): void {
    this.#hasLeft = true;
    this.#queue();
  }

  /** The peer is asked about again, or will be after the app's next start. */
  stop(): void {
    this.#pipeline.stop();
    this.#port.ended();
  }

  #queue(): Outcome[] {
    if (this.#late !== undefined) return this.#late;
    const late: Outcome[] = [];
    this.#late = late;
    this.#port.later(() => {
      this.#late = undefined;
      return this.#effectsOf([...late, ...this.#endIfDone()]);
    });
    return late;
  }

  #endIfDone(): readonly Outcome[] {
    const { isComplete, held } = this.#pipeline;
    if (!isComplete && (held > 0 || !this.#hasLeft)) return [];
    const lost = this.#pipeline.stop();
    this.#port.ended();
    return lost.count === 0 ? [] : [{ lost }];
  }

  #effectsOf(outcomes: readonly Outcome[]): readonly Effect[] {
    return outcomes.flatMap((outcome): Effect | readonly Effect[] => {
      if ('lost' in outcome) return lossReport(outcome, 'outgoing');
      const { message, input } = outcome;
      const answer = input && this.#answers.get(input);
      // On the answer itself, `hops: 0` means a last hop.
      if (answer === undefined || (message.hops === 0 && answer.hops !== 0)) return [];
      const { signature, ...unsigned } = answer;
      const isUnchanged =
        signature !== undefined &&
        !namesReaders(message) &&
        answer.mark === message.mark &&
        fingerprintOf(answer.data) === fingerprintOf(message.data);
      const effect = isUnchanged ? { ...answer } : { ...unsigned, ...factOf(message, [], message.hops ?? answer.hops) };
      chooseNow(effect, this.#port.marks, input);
      return answerTo(this.#peer, effect);
    });
  }
}
