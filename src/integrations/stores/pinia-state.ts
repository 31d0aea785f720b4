/** The adapter for Pinia. Components hold on to a store's reactive objects, so it updates those in place. */
import { expectMethods } from '../../base/argument-checks.ts';
import { expect } from '../../base/errors.ts';
import { copyOf, kindOf } from '../../extensions/replicas/layer/values.ts';
import { identityOf } from '../../extensions/replicas/state/identity-of.ts';
import type { StateAccess } from '../../extensions/replicas/state/shared-store.ts';
import { Selection, setIgnored, valueAt, type Data, type Fields } from './selection.ts';

interface PiniaStore<State> {
  readonly $state: State;
  $subscribe(listener: () => void, options: { detached: true }): () => void;
}

/**
 * Shares fields of a Pinia store. Pinia keeps no initial state, so `fields` gives their values in a new installation.
 * An object with an `id` is updated in place.
 * @param ready resolves once an asynchronous plugin has loaded the store
 * @beta
 * @example withGossip(useCart(), { state: piniaState({ items: [] }), existing: 'share' });
 */
export function piniaState<State>(
  fields: NoInfer<Exclude<Fields<State>, readonly unknown[]>>,
  ready?: PromiseLike<unknown>,
): (store: PiniaStore<State>) => StateAccess<Data> {
  expect(ready === undefined || typeof ready?.then === 'function', 'ready', 'to be a promise', ready);
  const selection = new Selection(fields);
  return (store) => {
    expectMethods('store', store, 'a Pinia store, as `useStore()` returns it', '$subscribe');
    const get = (): Data => selection.pick(store.$state);
    const set = (next: Data): void => {
      for (const path of selection.paths) {
        const [parent, key] = [valueAt(store.$state, path.slice(0, -1)) as Data, path.at(-1)!];
        // The actions of a setup store close over its `reactive()` fields, which therefore cannot be replaced.
        const isFixed = path.length === 1 && valueAt(store, ['__v_raw', key, '__v_isRef']) !== true;
        const old = parent[key];
        const value = updated(old, valueAt(next, path), isFixed);
        parent[key] = value;
        if (!Object.is(rawOf(value), rawOf(old)) && Object.is(parent[key], old))
          throw setIgnored(`Make \`${path.join('.')}\` writable.`);
      }
    };
    let reset: { readonly before: unknown } | undefined;
    // For good, since a reset before a start is no edit either.
    around(store, '$reset', (run, given) => {
      const earlier = reset;
      reset ??= { before: attemptCopy(get()) };
      try {
        return run(...given);
      } catch (error) {
        reset = earlier; // A setup store has no `$reset` unless it defines one.
        throw error;
      }
    });
    return {
      get,
      set,
      takeReset() {
        const taken = reset;
        reset = undefined;
        return taken;
      },
      subscribe(listener) {
        const stops = [
          store.$subscribe(listener, { detached: true }),
          around(store, '$patch', (patch, given) => {
            try {
              return patch(...given);
            } catch (error) {
              // Pinia stays deaf to all changes until a patch ends.
              patch(() => undefined);
              throw error;
            }
          }),
          around(store, '_hotUpdate', (update, given) => {
            // Pinia 2 and 3 drop the keys that the new initial state lacks, and so empty each record.
            const before = get();
            update(...given);
            set(before);
            listener();
          }),
        ];
        return () => stops.forEach((stop) => stop());
      },
      initial: selection.initial(store.$state, undefined),
      ready,
    };
  };
}

type Method = (...given: unknown[]) => unknown;

/** Wraps a method, if the store has it. Returns the function that ends this. */
function around(store: object, name: string, wrapper: (method: Method, given: unknown[]) => unknown): () => void {
  const [methods, method] = [store as Record<string, Method>, (store as Record<string, Method | undefined>)[name]];
  if (method === undefined) return () => undefined;
  const wrapped: Method = (...given) => wrapper(method.bind(store), given);
  methods[name] = wrapped;
  return () => void (methods[name] === wrapped && (methods[name] = method));
}

/** `undefined` for data that cannot be shared. */
function attemptCopy(data: Data): unknown {
  try {
    return copyOf(data);
  } catch {
    return undefined;
  }
}

function rawOf(value: unknown): unknown {
  return valueAt(value, ['__v_raw']) ?? value;
}

/** Keeps each object that keeps its `id`. Others are replaced, since two fields may refer to one of them. */
function updated(old: unknown, next: unknown, isFixed = false): unknown {
  const kind = kindOf(next);
  if (old === next || kind !== kindOf(old)) return next;
  if (kind === 'list') return updatedList(old as unknown[], next as unknown[], isFixed);
  if (kind === 'object') return updatedObject(old as Data, next as Data, isFixed);
  if (!isFixed || (kind !== 'map' && kind !== 'set')) return next;
  (old as Set<unknown>).clear();
  for (const [key, value] of (next as Map<unknown, unknown>).entries())
    if (kind === 'map') (old as Map<unknown, unknown>).set(key, value);
    else (old as Set<unknown>).add(key);
  return old;
}

function updatedList(old: unknown[], next: readonly unknown[], isFixed: boolean): unknown[] {
  const [kept, had] = [new Set(next), new Set(old)];
  const free = new Map(
    old.filter((item) => !kept.has(item) && identityOf(item) !== undefined).map((item) => [identityOf(item), item]),
  );
  const items = next.map((item) => {
    const before = had.has(item) ? undefined : free.get(identityOf(item));
    return before !== undefined && free.delete(identityOf(item)) ? updated(before, item) : item;
  });
  return isFixed ? Object.assign(old, items, { length: items.length }) : items;
}

function updatedObject(old: Data, next: Data, isFixed: boolean): Data {
  if (!isFixed && identityOf(old) !== identityOf(next)) return next;
  const fields = Object.fromEntries(Object.entries(next).map(([key, value]) => [key, updated(old[key], value)]));
  if (!isFixed && (identityOf(old) === undefined || valueAt(old, ['__v_isReactive']) !== true)) return fields;
  const [keys, wanted] = [Object.keys(old), Object.keys(next)];
  const differs = keys.findIndex((key, at) => key !== wanted[at]);
  for (const key of differs < 0 ? [] : keys.slice(differs)) delete old[key];
  return Object.assign(old, fields);
}
