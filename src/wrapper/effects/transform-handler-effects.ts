/**
 * Maps over a handler's effects in any of their forms: a value, a function, a promise or an Observable. Asynchronous
 * effects are mapped when their event is handled.
 */
import { map, Observable } from 'rxjs';
import type { Bowl, Deferred, Effect, Effects, Emission } from '../../base/agent.ts';
import { isPromise, isStream, listOf, type Stream } from '../../base/effect-guards.ts';
import { HeadedStream } from '../../base/headed-stream.ts';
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
    const mapped = mapStream(effects, (emission) => later(emission, each));
    return whole === each ? mapped : new HeadedStream(whole([], bowl), mapped);
  }
  if (isPromise(effects)) return effects.then((emission) => later(emission, whole));
  return typeof effects === 'function' ? later(effects, whole) : whole(listOf(effects), bowl);
}

/** Runs a handler, and the functions that it returns or emits, for another sender than that of the event. */
export function handledAs(
  { src, admin }: Pick<Bowl, 'src' | 'admin'>,
  bowl: Bowl,
  handle: (bowl: Bowl) => Effects,
): Effects {
  const effects = handle(src === bowl.src && admin === bowl.admin ? bowl : { ...bowl, src, admin });
  const bound = (emission: Emission): Emission =>
    typeof emission === 'function' ? (now) => emission({ ...now, src, admin }) : emission;
  if (isStream(effects)) return mapStream(effects, bound);
  return isPromise(effects) ? effects.then(bound) : bound(effects);
}

/** An Observable from another library may lack the `pipe` of RxJS. */
export function mapStream(stream: Stream, change: (emission: Emission) => Emission): Observable<Emission> {
  return new Observable<Emission>((emissions) => stream.subscribe(emissions)).pipe(map(change));
}

function later(emission: Emission, transform: Transform): Deferred {
  return (bowl) => transform(listOf(typeof emission === 'function' ? emission(innerBowl(bowl)) : emission), bowl);
}
