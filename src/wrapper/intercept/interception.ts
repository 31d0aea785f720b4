/**
 * The operators of one run of an agent. What an operator emits at once stays in the event that caused it, and so in
 * its transaction. What it emits later is an event of its own.
 */
import { finalize, type Observable } from 'rxjs';
import type { Agent, Bowl, Effect, Effects, Emission, FactEffect, Sign } from '../../base/agent.ts';
import { isStream } from '../../base/effect-guards.ts';
import type { PeerId } from '../../base/ids.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import { withSignature } from '../../marks/define-marks.ts';
import { GOSSIP_UNKNOWN } from '../../marks/name-validation.ts';
import { RUMORS_PATH, SOURCE_PATH } from '../../marks/reserved-paths.ts';
import { COUNTED, receivedEffect } from '../effects/core-to-host-effects.ts';
import { mapEffects, type Transform } from '../effects/transform-handler-effects.ts';
import { eventEffect } from '../object/object-events.ts';
import { fingerprintOf } from './fingerprint.ts';
import { inOneEvent } from './in-one-event.ts';
import type { Message, Operator } from './operator-types.ts';
import { Pipeline, type Outcome } from './pipeline.ts';

export type Fact = Extract<Sign, { type: 'fact' }>;
type Direction = 'outgoing' | 'incoming';
export type Operators = { readonly [D in Direction]?: Operator | undefined };

/** The mark of the pokes that carry a {@link Task}. */
export const TASK_MARK = 'gossip-operator';
/** An event of its own. A restart of the agent does not drop it, so it gets the current run. */
export type Task = (run: Interception, bowl: Bowl) => Effects;

export interface SourcePort {
  /** @param keeps decides on each message that `outgoing` emits for it at once */
  publish(message: Message, keeps: (output: Message) => boolean): void;
  report(event: Effect): void;
}

export const TARGET: unique symbol = Symbol('target');

export interface Target {
  /** @returns the function that detaches it */
  attach(port: SourcePort, bowl: Bowl): () => void;
  /** A copy of a message's data, in the form in which the schema checks them and receivers get them. */
  toWire(message: Message): unknown;
}

/** An agent that may also publish outside of its handlers. Such a one gets no unreadable messages. */
export interface Source extends Agent {
  readonly [TARGET]?: Target;
}

export class Interception {
  readonly #inner: Source;
  readonly #operators: Operators;
  readonly #agent: string;
  readonly #pokeSelf: Bowl['pokeSelf'];
  readonly #outgoing: Pipeline | undefined;
  readonly #incoming: Pipeline | undefined;
  /** The fields of an incoming message that operators do not see. */
  readonly #arrivals = new WeakMap<Message, { readonly fact: Fact; readonly hops: number }>();
  #detach: (() => void) | undefined;

  constructor(inner: Source, operators: Operators, { agent, pokeSelf }: Bowl) {
    [this.#inner, this.#operators, this.#agent, this.#pokeSelf] = [inner, operators, agent, pokeSelf];
    this.#outgoing = this.#pipeline('outgoing', (outcome) => this.#sendLater(outcome));
    this.#incoming = this.#pipeline('incoming', (outcome) => this.#deliverLater(outcome));
  }

  attach(bowl: Bowl): void {
    const publish: SourcePort['publish'] = ({ mark, data }, keeps) => {
      if (this.#outgoing === undefined) return this.#sendLater({ message: { mark, data }, sources: [] });
      for (const outcome of this.#outgoing.push({ mark, data: copyPlain(data) }))
        if ('lost' in outcome || keeps(outcome.message)) this.#sendLater(outcome);
    };
    this.#detach = this.#inner[TARGET]?.attach({ publish, report: (event) => this.#queue(() => event) }, bowl);
  }

  /** Passes the messages among a handler's effects through `outgoing`. */
  send(effects: Effects, bowl: Bowl): Effects {
    const pipeline = this.#outgoing;
    if (pipeline === undefined || effects === undefined) return effects;
    return mapEffects(effects, bowl, (given, now) =>
      replaceFacts(given, now, (fact) => {
        if (!fact.paths.includes(SOURCE_PATH)) return fact;
        const paths = fact.paths.filter((path) => path !== SOURCE_PATH);
        const sent = pipeline.push(messageOf(fact)).map((outcome) => this.#sent(outcome));
        return paths.length === 0 ? sent : [{ ...fact, paths }, ...sent];
      }),
    );
  }

  /** @throws HearsayError if the operator fails on the message, so that `app.publish` does */
  publish(message: FactEffect, bowl: Bowl): readonly Effect[] {
    if (this.#outgoing === undefined) return [this.#sent({ message, sources: [] })];
    bowl.check([message]);
    const outcomes = this.#outgoing.push(messageOf(message));
    const failure = outcomes.find((outcome) => 'lost' in outcome);
    if (failure?.error === undefined) return outcomes.map((outcome) => this.#sent(outcome));
    if (failure.lost.count > 0) this.#sendLater({ lost: failure.lost });
    throw failure.error;
  }

  /** Passes the answers of one `onWatch` through a subscription of their own, since they are for one peer alone. */
  answer(effects: Effects, bowl: Bowl): Effects {
    if (this.#outgoing === undefined || effects === undefined) return effects;
    let pipeline: Pipeline | undefined;
    const each: Transform = (given, now) =>
      replaceFacts(given, now, (fact) => {
        if (fact.paths.length > 0) return fact;
        pipeline ??= this.#pipeline('outgoing', () => undefined)!;
        const message = messageOf(fact);
        if (fact.signature !== undefined) signed.set(message, fact);
        return pipeline.push(message).map((outcome) => outgoingEffect(outcome, []));
      });
    const stop = (): undefined => void pipeline?.stop();
    if (isStream(effects))
      return (mapEffects(effects, bowl, each) as Observable<Emission>).pipe(finalize(() => this.#queue(stop)));
    return mapEffects(effects, bowl, (given, now) => {
      const answers = each(given, now);
      stop();
      return answers;
    });
  }

  receive(fact: Fact, hops: number, bowl: Bowl): Effects {
    if (fact.mark === GOSSIP_UNKNOWN && this.#inner[TARGET] !== undefined) return undefined;
    if (fact.mark === GOSSIP_UNKNOWN || this.#incoming === undefined) return this.#deliver(fact, hops, bowl);
    const { mark, data, id, by, person } = fact;
    const message = { mark, data, id: id!, src: bowl.src, ...(by && { by }), ...(person && { person }) };
    this.#arrivals.set(message, { fact, hops });
    const outcomes = this.#incoming.push(message);
    const [first] = outcomes;
    if (first === undefined) return undefined;
    if (outcomes.length === 1 && (senderOf(first) ?? bowl.src) === bowl.src) return this.#deliverOutcome(first, bowl);
    const handlers = outcomes.map((outcome) => ({
      src: senderOf(outcome) ?? bowl.src,
      handle: (now: Bowl) => this.#deliverOutcome(outcome, now),
    }));
    return inOneEvent(handlers, bowl, (stream, src) => this.#queue(() => stream, src));
  }

  /** Sends and delivers what the operators give up at their end, and reports the rest. */
  close(): undefined {
    this.#detach?.();
    this.#detach = undefined;
    for (const outcome of this.#incoming?.close() ?? []) this.#deliverLater(outcome);
    for (const outcome of this.#outgoing?.close() ?? []) this.#sendLater(outcome);
  }

  stop(): void {
    this.#detach?.();
    this.#outgoing?.stop();
    this.#incoming?.stop();
  }

  #pipeline(direction: Direction, later: (outcome: Outcome) => void): Pipeline | undefined {
    const operator = this.#operators[direction];
    return operator && new Pipeline(`${this.#agent}.${direction}`, operator, later);
  }

  #queue(task: Task, src?: PeerId): void {
    this.#pokeSelf?.({ mark: TASK_MARK, data: task }, src);
  }

  #sent(outcome: Outcome): Effect {
    const [effect, target] = [outgoingEffect(outcome, [SOURCE_PATH]), this.#inner[TARGET]];
    return target !== undefined && effect.type === 'fact' ? { ...effect, data: target.toWire(effect) } : effect;
  }

  #sendLater(outcome: Outcome): void {
    const effect = this.#sent(outcome);
    this.#queue(() => effect);
  }

  #deliverLater(outcome: Outcome): void {
    if ('lost' in outcome) return this.#queue(() => lossEffect(outcome, 'incoming'));
    const { fact, hops } = this.#arrivalOf(outcome);
    const task: Task = (run, bowl) => {
      const isBlocked = [fact.by, bowl.src].some((peer) => peer !== undefined && bowl.trust?.isBlocked(peer) === true);
      return isBlocked && bowl.group === undefined ? undefined : run.#deliver(fact, hops, bowl);
    };
    this.#queue(task, senderOf(outcome));
  }

  #deliverOutcome(outcome: Outcome, bowl: Bowl): Effects {
    if ('lost' in outcome) return lossEffect(outcome, 'incoming');
    const { fact, hops } = this.#arrivalOf(outcome);
    return this.#deliver(fact, hops, bowl);
  }

  /** An output keeps the fields of its input that the operator has left out. */
  #arrivalOf({ message, sources }: Extract<Outcome, { message: unknown }>): { fact: Fact; hops: number } {
    const arrival = sources.length === 1 ? this.#arrivals.get(sources[0]!) : undefined;
    const { mark, data, id, by, person } = message;
    const fact: Fact = {
      ...arrival?.fact,
      type: 'fact',
      mark,
      data,
      ...(id && { id }),
      ...(by && { by }),
      ...(person && { person }),
    };
    return { fact: withSignature(fact, arrival?.fact.signature), hops: arrival?.hops ?? 0 };
  }

  #deliver(fact: Fact, hops: number, bowl: Bowl): Effects {
    const { mark, data, id, by, person } = fact;
    const received =
      bowl.isFollowed === false
        ? COUNTED.received
        : receivedEffect({ id: id!, mark, data, hops, src: bowl.src, ...(by && { by }), ...(person && { person }) });
    const effects = this.send(this.#inner.onAgent?.(RUMORS_PATH, fact, bowl), bowl);
    if (effects === undefined) return received;
    return mapEffects(
      effects,
      bowl,
      (given) => given,
      (given) => [received, ...given],
    );
  }
}

/** The answers that came with a signature, by the message that the operator gets for each. */
const signed = new WeakMap<Message, FactEffect>();

/** A message must not enter an operator, which could send it later, if its event has no effect. */
function replaceFacts(
  given: readonly Effect[],
  bowl: Bowl,
  replace: (fact: FactEffect) => Effect | readonly Effect[],
): readonly Effect[] {
  const effects = bowl.check(given);
  if (effects.some(({ type }) => type === 'refuse')) return effects;
  return effects.flatMap((effect) => (effect.type === 'fact' ? replace(effect) : effect));
}

function messageOf({ mark, data, hops }: FactEffect): Message {
  return { mark, data: copyPlain(data), ...(hops !== undefined && { hops }) };
}

function senderOf(outcome: Outcome): PeerId | undefined {
  if ('lost' in outcome) return undefined;
  return outcome.message.src ?? (outcome.sources.length === 1 ? outcome.sources[0]!.src : undefined);
}

function outgoingEffect(outcome: Outcome, paths: readonly string[]): Effect {
  if ('lost' in outcome) return lossEffect(outcome, 'outgoing');
  const { message, sources } = outcome;
  const { mark, data } = message;
  // An operator that builds a new message must not lift the limit of the old one.
  const hops = message.hops ?? Math.min(...sources.map((source) => source.hops ?? Infinity));
  const answer = sources.length === 1 ? signed.get(sources[0]!) : undefined;
  if (answer?.mark === mark && fingerprintOf(answer.data) === fingerprintOf(data)) return answer;
  return { type: 'fact', paths, mark, data, ...(hops !== Infinity && { hops }) };
}

function lossEffect({ error, lost }: Extract<Outcome, { lost: unknown }>, direction: Direction): Effect {
  const waiting = lost.count === 0 ? {} : { count: lost.count, value: lost.newest };
  if (error !== undefined) return eventEffect({ name: 'failed', reason: error.message, error, ...waiting });
  return eventEffect({
    name: 'operator-dropped',
    reason: `\`${direction}\` ended while messages waited in it`,
    ...waiting,
  });
}
