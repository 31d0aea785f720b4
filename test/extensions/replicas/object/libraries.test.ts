/** Six kinds of objects that know nothing of hearsay, each wrapped as a user would, without a cast. */
import { EventEmitter } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { configureStore, createSlice, type PayloadAction } from '@reduxjs/toolkit';
import { BehaviorSubject } from 'rxjs';
import { assign, createActor, setup } from 'xstate';
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { systemClock } from '../../../../src/base/clock.ts';
import { withGossip, type App, type HearsayNode } from '../../../../src/index.ts';
import { TestNetwork } from '../../../support/nodes.ts';
import { changesOf, until } from '../../../support/until.ts';
import { befriendAll, List } from './shared.ts';

interface Running {
  readonly app: Pick<App, 'changed$'>;
  add(film: string): unknown;
  films(): readonly string[];
}

const film = z.string();

async function aClass(node: HearsayNode): Promise<Running> {
  const list = new List();
  const app = await node.run(
    'tips',
    withGossip(list, { methods: { add: film }, reset: () => list.load([]), adopt: () => [], hops: 1 }),
  );
  return { app, add: app.call.add, films: () => list.items };
}

class Announcer extends EventEmitter {
  films: string[] = [];

  add(title: string): void {
    this.films.push(title);
    this.emit('added', title);
  }
}

async function anEmitter(node: HearsayNode): Promise<Running> {
  const tips = new Announcer();
  const app = await node.run(
    'tips',
    withGossip(tips, { methods: { add: film }, reset: () => (tips.films = []), adopt: () => [], hops: 1 }),
  );
  return { app, add: app.call.add, films: () => tips.films };
}

const slice = createSlice({
  name: 'tips',
  initialState: { films: [] as string[] },
  reducers: {
    added: ({ films }, { payload }: PayloadAction<string>) => void films.push(payload),
    cleared: () => ({ films: [] }),
  },
});

async function aReduxStore(node: HearsayNode): Promise<Running> {
  const store = configureStore({ reducer: slice.reducer });
  const action = z.object({ type: z.literal('tips/added'), payload: film });
  const reset = (): unknown => store.dispatch(slice.actions.cleared());
  const app = await node.run(
    'tips',
    withGossip(store, { methods: { dispatch: action }, reset, adopt: () => [], hops: 1 }),
  );
  return { app, add: (title) => app.call.dispatch(slice.actions.added(title)), films: () => store.getState().films };
}

async function aZustandStore(node: HearsayNode): Promise<Running> {
  const store = createStore<{ readonly films: readonly string[]; readonly add: (title: string) => unknown }>((set) => ({
    films: [],
    add: (title) => set(({ films }) => ({ films: [...films, title] })),
  }));
  const reset = (): void => store.setState({ films: [] });
  const app = await node.run(
    'tips',
    withGossip(store.getInitialState(), { methods: { add: film }, reset, adopt: () => [], hops: 1 }),
  );
  store.setState(app.call);
  return { app, add: (title) => store.getState().add(title), films: () => store.getState().films };
}

const added = z.object({ type: z.literal('added'), film });
const machine = setup({ types: {} as { context: { films: string[] }; events: z.infer<typeof added> } }).createMachine({
  context: { films: [] },
  on: { added: { actions: assign({ films: ({ context, event }) => [...context.films, event.film] }) } },
});

async function anXStateActor(node: HearsayNode): Promise<Running> {
  let actor = createActor(machine);
  const holder = { send: (event: z.infer<typeof added>) => actor.send(event) };
  const reset = (): unknown => (actor = createActor(machine).start());
  const app = await node.run('tips', withGossip(holder, { methods: { send: added }, reset, adopt: () => [], hops: 1 }));
  return {
    app,
    add: (title) => app.call.send({ type: 'added', film: title }),
    films: () => actor.getSnapshot().context.films,
  };
}

class Service {
  readonly films$ = new BehaviorSubject<readonly string[]>([]);

  add(title: string): void {
    this.films$.next([...this.films$.value, title]);
  }
}

async function anRxService(node: HearsayNode): Promise<Running> {
  const tips = new Service();
  const app = await node.run(
    'tips',
    withGossip(tips, { methods: { add: film }, reset: () => tips.films$.next([]), adopt: () => [], hops: 1 }),
  );
  return { app, add: app.call.add, films: () => tips.films$.value };
}

describe.each([
  ['a class with private fields', aClass],
  ['an EventEmitter', anEmitter],
  ['a Redux Toolkit store', aReduxStore],
  ['a Zustand store', aZustandStore],
  ['an XState actor', anXStateActor],
  ['an RxJS service', anRxService],
])('%s', (_name, run) => {
  test('is equal at three people who wrote apart, and is back after a restart', async () => {
    const network = new TestNetwork();
    // Calls sort by the minute in which they were made, so no new minute may begin between them.
    const startMs = systemClock.now();
    const clock = { ...systemClock, now: () => startMs };
    const nodes = await Promise.all(['ann', 'bob', 'cat'].map((name) => network.node(name, { clock })));
    const people = await Promise.all(nodes.map(run));
    for (const [i, person] of people.entries()) for (const n of [1, 2, 3]) await person.add(`${n} of ${i}`);
    expect(people[0]!.films()).toEqual(['1 of 0', '2 of 0', '3 of 0']);

    await befriendAll(nodes);
    const lists = (): Set<string> => new Set(people.map((person) => person.films().join()));
    await until(() => people[0]!.films().length === 9 && lists().size === 1, changesOf(people.map(({ app }) => app)));
    const films = people[0]!.films();
    expect(films.map((title) => title[0]).join('')).toBe('111222333');

    await Promise.all(nodes.map((node) => node.close()));
    expect((await run(await network.node('bob', { clock }, nodes[1]!.remains))).films()).toEqual(films);
  });
});
