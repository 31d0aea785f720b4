/**
 * Maps over a handler's effects in any of their forms: a value, a function, a promise or an Observable. Asynchronous
 * effects are mapped when their event is handled.
 */
import { map, Observable, startWith } from 'rxjs';
import type { Bowl, Deferred, Effect, Effects, Emission } from '../../base/agent.ts';
import { isPromise, isStream, listOf } from '../../base/effect-guards.ts';
import { innerBowl } from './wrapped-agent-context.ts';

/**
 * Turns the wrapped agent's effects into effects for the host. If they are invalid, it throws before changing any
 * state.
 */
export type Transform = (effects: readonly Effect[], bowl: Bowl) => readonly Effect[];

/**
 * Transforms the effects that a handler of a wrapped agent returns, whether directly, in a promise or as an Observable.
 * @param each transforms the effects of each emission, if the handler returned an Observable
 * @param whole transforms effects that were returned directly or in a promise, and may add effects of the wrapper. If
 *   it differs from `each`, it is also called once for an Observable, with an empty list, and the effects that it adds
 *   are emitted first.
 */
export function mapEffects(effects: Effects, bowl: Bowl, each: Transform, whole: Transform = each): Effects {
  if (isStream(effects)) {
    // An Observable from another library may lack the `pipe` of RxJS.
    const stream = new Observable<Emission>((emissions) => effects.subscribe(emissions));
    const mapped = stream.pipe(map((emission): Emission => later(emission, each)));
    return whole === each ? mapped : mapped.pipe(startWith<Emission>(whole([], bowl)));
  }
  if (isPromise(effects)) return effects.then((emission) => later(emission, whole));
  return typeof effects === 'function' ? later(effects, whole) : whole(listOf(effects), bowl);
}

function later(emission: Emission, transform: Transform): Deferred {
  return (bowl) => transform(listOf(typeof emission === 'function' ? emission(innerBowl(bowl)) : emission), bowl);
}
