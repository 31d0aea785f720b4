/** The Redux adapter's support for redux-persist. */
import { kindOf } from '../../extensions/replicas/layer/values.ts';
import { valueAt, withValue, type Data } from './selection.ts';

export const REHYDRATE = 'persist/REHYDRATE';
/** How deep in the state `_persist` is looked for. */
const PERSIST_DEPTH = 3;

export interface Action {
  readonly type: string;
  readonly key?: string;
  readonly payload?: Data | undefined;
}
export type Reducer = (state: unknown, action: Action) => unknown;

/** The paths of the states that redux-persist manages. */
export function persistedIn(state: unknown, depth: number = 0): string[][] {
  if (kindOf(state) !== 'object' || depth === PERSIST_DEPTH) return [];
  return Object.entries(state as Data).flatMap(([key, value]) =>
    key === '_persist' ? [[]] : persistedIn(value, depth + 1).map((path) => [key, ...path]),
  );
}

export function isHydrated(state: unknown): boolean {
  return persistedIn(state).every((path) => valueAt(state, [...path, '_persist', 'rehydrated']) === true);
}

/** Gives `target` the `_persist` fields of `source`, at their places in `state`. They belong to one device. */
export function withPersist(target: Data, source: unknown, state: unknown): Data {
  return persistedIn(state)
    .map((path) => [...path, '_persist'])
    .filter((path) => valueAt(target, path) !== valueAt(source, path))
    .reduce((all, path) => withValue(all, path, valueAt(source, path)), target);
}

/** The storage keys of a store, as far as a later rehydration will not show them. */
export function persistKeysOf(reduce: Reducer, state: unknown, guesses: readonly string[]): Set<string> {
  const [keys, count] = [new Set(guesses), persistedIn(state).length];
  if (count === 0 || !isHydrated(state)) return keys;
  // Only the reducer with that key reads the payload, apart from those that always do.
  const readsOf = (key: string): number => {
    let reads = 0;
    reduce(state, Object.defineProperty({ type: REHYDRATE, key }, 'payload', { get: () => void (reads += 1) }));
    return reads;
  };
  const always = readsOf('hearsay/probe');
  if ([...keys].filter((key) => readsOf(key) > always).length >= count) return keys;
  // Each reducer registers its key at a start. That is the last resort, since it also ends a `persistor.pause()`.
  const start = { type: 'persist/PERSIST', register: (key: string) => keys.add(key), rehydrate: () => undefined };
  reduce(undefined, start);
  return keys;
}
