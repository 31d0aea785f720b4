/**
 * Tells apart the forms in which a handler may return effects. By shape: an app may bring its own copy of rxjs, or
 * promises from another realm.
 */
import type { Deferred, Effect, Effects, Emission } from './agent.ts';

/** The Observable among the forms. */
export type Stream = Extract<Effects, { subscribe: unknown }>;

export function isPromise(effects: Effects): effects is Promise<Emission> {
  return typeof effects === 'object' && effects !== null && 'then' in effects && typeof effects.then === 'function';
}

export function isStream(effects: Effects): effects is Stream {
  return (
    typeof effects === 'object' && effects !== null && 'subscribe' in effects && typeof effects.subscribe === 'function'
  );
}

/** Nothing, one effect or several, as a list. Does not check them. */
export function listOf(emission: Exclude<Emission, Deferred>): readonly Effect[] {
  if (emission === undefined || emission === null) return [];
  return Array.isArray(emission) ? (emission as readonly Effect[]) : [emission as Effect];
}
