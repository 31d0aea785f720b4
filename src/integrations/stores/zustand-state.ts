/** The adapter for Zustand. */
import { expectMethods } from '../../base/argument-checks.ts';
import { build, idOf, isBranch, kindOf, MAX_VALUE_DEPTH, membersOf } from '../../extensions/replicas/layer/values.ts';
import { hydrationOf } from '../../extensions/replicas/state/hydration.ts';
import type { StateAccess } from '../../extensions/replicas/state/shared-store.ts';
import { Selection, setIgnored, type Data, type Fields } from './selection.ts';
import { expectNoZundo } from './unsafe-undo.ts';

interface ZustandStore<State> {
  getState(): State;
  getInitialState?(): unknown;
  readonly persist?: { getOptions?(): object };
  setState(state: never, replace: true): unknown;
  subscribe(listener: () => void): () => void;
}

/**
 * Shares fields of a Zustand store, also under `persist` and `immer`. It awaits `persist`, and a later `rehydrate()`
 * leaves the shared fields as they are. If the hydration fails, a first start fails with `HEARSAY_BAD_DATA`, and later
 * ones go on from the log. Before Zustand 4.5, `fields` must give values.
 * @beta
 * @example withGossip(useBoard, { state: zustandState(['columns']), existing: 'share' });
 */
export function zustandState<State>(fields: NoInfer<Fields<State>>): (store: ZustandStore<State>) => StateAccess<Data> {
  const selection = new Selection(fields);
  return (store) => {
    expectMethods('store', store, 'a Zustand store', 'getState', 'setState', 'subscribe');
    expectNoZundo(store);
    const pristine = store.getInitialState?.();
    let last = store.getState();
    return {
      get: () => selection.pick(store.getState()),
      pristine: pristine && selection.pick(pristine),
      takeReset() {
        const before = last;
        last = store.getState();
        return last === pristine && before !== pristine ? { before: selection.pick(before) } : undefined;
      },
      set(next) {
        const before = store.getState();
        const state = selection.merge(before, next);
        if (state === before) return;
        store.setState(state as never, true);
        if (store.getState() === before) throw setIgnored('Let `setState` pass each middleware at once.');
      },
      subscribe: (listener) => store.subscribe(listener),
      initial: selection.initial(store.getState(), defaultsOf(store)),
      isInitialInferred: selection.hasOnlyNames,
      ready: hydrationOf(store),
    };
  };
}

/** With the deprecated options of `persist`, Zustand 4.5 takes the loaded data for the initial state. */
function defaultsOf({ getInitialState, persist }: ZustandStore<unknown>): (() => unknown) | undefined {
  const isLoaded = 'getStorage' in (persist?.getOptions?.() ?? {});
  return isLoaded && getInitialState ? () => withoutItems(getInitialState()) : getInitialState;
}

/** Empties lists and records of entities, whose items so become existing data. */
function withoutItems(value: unknown, depth = 0): unknown {
  const kind = kindOf(value);
  if (!isBranch(kind) || depth === MAX_VALUE_DEPTH) return value;
  const fields = kind === 'object' ? membersOf(value).filter(([key, one]) => idOf(one)?.toString() !== key) : [];
  return build(
    kind,
    fields.map(([key, one]) => [key, withoutItems(one, depth + 1)]),
  );
}
