/** A handler cannot always await `pals.block` or `pals.part`, so the messages that it returns wait in its place. */
import type { Bowl, Effect, Effects, Emission } from '../../base/agent.ts';
import { isPromise, isStream, listOf } from '../../base/effect-guards.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { SOURCE_PATH } from '../../marks/reserved-paths.ts';

/** A target's events and an Observable's emissions need no wait, since they queue behind the change. */
export function afterTrustChange(effects: Effects, bowl: Bowl): Effects {
  if (effects === undefined || isStream(effects)) return effects;
  if (!isPromise(effects)) return held(effects, bowl);
  return hostOf(bowl).traits.awaitsDeliveries ? effects : Promise.resolve(effects).then((given) => held(given, bowl));
}

function held(emission: Emission, bowl: Bowl): Emission | Promise<Emission> {
  const change = hostOf(bowl).order.earlierCalls();
  // Effects without a message do not wait, since that would hold up the calls that precede the change.
  return change !== undefined && mayPublish(emission) ? change.then(() => emission) : emission;
}

/** The effects are not validated yet. */
function mayPublish(emission: Emission): boolean {
  const isMessage = (effect: Effect | undefined): boolean =>
    effect?.type === 'fact' && Array.isArray(effect.paths) && effect.paths.includes(SOURCE_PATH);
  return typeof emission === 'function' || listOf(emission).some(isMessage);
}
