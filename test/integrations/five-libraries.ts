/** The same board in each library that the guide names, with the way in which its apps reset a store. */
import { combineReducers, configureStore, createSlice } from '@reduxjs/toolkit';
import { action, observable, reaction } from 'mobx';
import { createPinia, defineStore } from 'pinia';
import { assign, createActor, createMachine } from 'xstate';
import { createStore } from 'zustand/vanilla';
import { copyOf } from '../../src/extensions/replicas/layer/values.ts';
import type { StateAccess } from '../../src/index.ts';
import { piniaState, reduxState, zustandState } from '../../src/integrations/stores/index.ts';
import type { Edit, Loose } from '../extensions/replicas/state/store-device.ts';

export interface Board {
  readonly store: object;
  readonly state: StateAccess | ((store: never) => StateAccess);
  /** A copy of the shared data. */
  read(): Loose;
  edit(change: Edit): void;
  reset(): void;
}

const empty = (): Loose => ({ cards: [], films: {} });
const edited = ({ cards, films }: Loose, change: Edit): Loose => {
  const copy = copyOf({ cards, films });
  change(copy);
  return copy;
};
const copied = (data: Loose): Loose => edited(data, () => undefined);

export const LIBRARIES: Record<string, () => Board> = {
  Zustand() {
    const initial = empty();
    const store = createStore(() => ({ ...initial, user: 'nobody' }));
    return {
      store,
      state: zustandState(['cards', 'films']),
      read: () => copied(store.getState()),
      edit: (change) => store.setState((state: Loose) => edited(state, change)),
      reset: () => store.setState(initial),
    };
  },
  Redux() {
    const reducers = { edit: (draft: Loose, { payload }: Loose) => void payload(draft) };
    const slice = createSlice({ name: 'board', initialState: empty(), reducers });
    const slices = combineReducers({ board: slice.reducer });
    const reducer = (state: Loose, given: Loose) => slices(given.type === 'logout' ? undefined : state, given);
    const store = configureStore({ reducer, middleware: (usual) => usual({ serializableCheck: false }) });
    return {
      store,
      state: reduxState(reducer, ['board']),
      read: () => copied(store.getState().board),
      edit: (change) => store.dispatch({ type: 'board/edit', payload: change }),
      reset: () => store.dispatch({ type: 'logout' }),
    };
  },
  Pinia() {
    const store = defineStore('board', { state: empty })(createPinia());
    return {
      store,
      state: piniaState(empty()),
      read: () => copied(store.$state),
      edit: (change) => change(store),
      reset: () => store.$reset(),
    };
  },
  MobX() {
    const initial = empty();
    // A deep observable copies what it is given, so that a reset would look like any other edit.
    const store = observable({ ...initial }, {}, { deep: false });
    const get = () => ({ cards: store.cards, films: store.films });
    const set = action((data: Loose) => Object.assign(store, data));
    return {
      store,
      state: { get, set, subscribe: (listener) => reaction(get, listener), initial },
      read: () => copied(store),
      edit: (change) => set(edited(store, change)),
      reset: () => set(initial),
    };
  },
  XState() {
    const context = empty();
    const on = { set: { actions: assign(({ event }: Loose) => event.data) }, logout: { actions: assign(context) } };
    const actor = createActor(createMachine({ context, on })).start();
    const get = (): Loose => actor.getSnapshot().context;
    const set = (data: unknown) => actor.send({ type: 'set', data });
    return {
      store: actor,
      state: { get, set, subscribe: (listener) => actor.subscribe(listener), initial: context },
      read: () => copied(get()),
      edit: (change) => set(edited(get(), change)),
      reset: () => actor.send({ type: 'logout' }),
    };
  },
};
