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
 * @param each for each emission of an Observable
 * @param whole for a value or a promise's result. It may add the wrapper's own effects. For an Observable, these come
 *   before the first emission.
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
