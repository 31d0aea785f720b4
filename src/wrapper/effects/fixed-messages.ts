/**
 * Fixes a message when the app makes it: at a call of `publish`, or as a handler returns or emits it. Its data are
 * copied, and its `audience` runs. A handler's messages then wait for the changes of trust and the calls that the
 * program has made before, since the handler need not await those.
 */
import type { Bowl, Effect, Effects, Emission, FactEffect, MarkedData } from '../../base/agent.ts';
import { isPromise, isStream, listOf } from '../../base/effect-guards.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { copyEmission } from '../../marks/deep-copy.ts';
import { madeOf, ruleOf, type MarkCodec } from '../../marks/define-marks.ts';
import { GOSSIP_PUBLISH_MARK, SOURCE_PATH } from '../../marks/reserved-paths.ts';
import { snapshotOf } from '../events/snapshot-of.ts';
import { chooseAtReturn, chooseNow, isChosen, namesReaders } from './chosen-audience.ts';
import { mapStream } from './transform-handler-effects.ts';

/** An Observable's emissions need no wait, since they queue behind the earlier calls. */
export function fixEffects(effects: Effects, marks: MarkCodec, bowl: Bowl): Effects {
  if (effects === undefined) return effects;
  if (isStream(effects))
    return mapStream(effects, (emission) => fixed(copyEmission(emission, isMessageOrAnswer), marks, true));
  if (!isPromise(effects)) return held(effects, marks, bowl);
  // A target's promise stands for its delivery, and brings no message.
  if (hostOf(bowl).traits.awaitsDeliveries) return effects;
  return Promise.resolve(effects).then((given) => held(given, marks, bowl));
}

/** For the poke behind `app.publish`, whose data are hearsay's own copy, apart from instances of classes. */
export function fixPublication({ mark, data }: MarkedData, marks: MarkCodec, hasSnapshot: boolean): void {
  if (mark !== GOSSIP_PUBLISH_MARK) return;
  const message = Object(data) as MarkedData;
  const rule = ruleOf(marks, message.mark);
  // A tab has chosen the readers of a call that has waited.
  if (rule?.audience === undefined || isChosen(message)) return;
  if (!hasSnapshot) Object.assign(message, { data: snapshotOf(message.data, rule.schema) });
  chooseNow(message, marks);
}

function held(emission: Emission, marks: MarkCodec, bowl: Bowl): Emission | Promise<Emission> {
  // Effects without a message do not wait, since that would hold up the calls that precede a change of trust.
  const mayPublish = typeof emission === 'function' || listOf(emission).some(isMessage);
  const earlier = mayPublish ? hostOf(bowl).order.earlierCalls() : undefined;
  const result = fixed(emission, marks, earlier !== undefined);
  return earlier === undefined ? result : earlier.then(() => result);
}

/** @param waits the app can change its objects before hearsay encodes them */
function fixed(emission: Emission, marks: MarkCodec, waits: boolean): Emission {
  if (typeof emission === 'function') return (bowl) => fixed(emission(bowl), marks, false) as readonly Effect[];
  const needsFix = (effect: Effect): effect is FactEffect =>
    isMessageOrAnswer(effect) && (waits || namesReaders(effect) || ruleOf(marks, effect.mark)?.audience !== undefined);
  const effects = listOf(emission);
  return effects.some(needsFix) ? effects.map((one) => (needsFix(one) ? fixedMessage(one, marks) : one)) : emission;
}

function fixedMessage(effect: FactEffect, marks: MarkCodec): FactEffect {
  const message = { ...effect, data: snapshotOf(effect.data, ruleOf(marks, effect.mark)?.schema) };
  chooseAtReturn(message, marks, madeOf(effect));
  return message;
}

/** The effects are not validated yet. */
function isMessage(effect: Effect | undefined): effect is FactEffect {
  return effect?.type === 'fact' && Array.isArray(effect.paths) && effect.paths.includes(SOURCE_PATH);
}

function isMessageOrAnswer(effect: Effect | undefined): effect is FactEffect {
  return isMessage(effect) || (effect as Partial<FactEffect> | undefined)?.paths?.length === 0;
}
