/** Runs the recipes as the guides print them. */
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { configureStore, combineReducers, type Reducer } from '@reduxjs/toolkit';
import { action, autorun, makeAutoObservable, reaction, toJS } from 'mobx';
import { ActionCreators, ActionTypes } from 'redux-undo';
import { assign, createActor, createMachine, setup } from 'xstate';
import { temporal } from 'zundo';
import { createStore } from 'zustand/vanilla';
import { withGossip, type HearsayNode, type StateApp } from '../../src/index.ts';
import { reduxState, zustandState } from '../../src/integrations/stores/index.ts';
import { befriend, TestNetwork } from '../support/nodes.ts';
import { changesOf, until } from '../support/until.ts';

const guide = readFileSync(new URL('../../docs/extensions/stores/README.md', import.meta.url), 'utf8');
const todo = (title: string) => ({ id: crypto.randomUUID(), title });
type Todos = ReturnType<typeof todo>[];

function recipe(heading: string, given: object, result: string, kind = '') {
  const [, code] = new RegExp(`### ${heading}.*?\`\`\`js\n(?:import .*?;)?(.*?)\`\`\``, 's').exec(guide)!;
  return new Function(...Object.keys(given), `return (${kind} () => { ${code}; return ${result}; })();`)(
    ...Object.values(given),
  );
}

const APPS = {
  MobX(show: (todos: Todos) => void) {
    const store = makeAutoObservable({
      todos: [] as Todos,
      add(title: string) {
        this.todos.push(todo(title));
      },
    });
    autorun(() => show(toJS(store.todos)));
    return {
      state: recipe('MobX', { store, action, reaction, toJS }, 'state'),
      add: (title: string) => store.add(title),
    };
  },
  XState(show: (todos: Todos) => void) {
    const machine = setup({
      types: {} as { context: { todos: Todos }; events: { type: 'add'; title: string } },
      actions: { add: assign(({ context, event }) => ({ todos: [...context.todos, todo(event.title)] })) },
    }).createMachine({ context: { todos: [] }, on: { add: { actions: 'add' } } });
    const { state, actor } = recipe('XState', { machine, assign, createActor, createMachine }, '{ state, actor }');
    actor.subscribe(({ context }: { context: { todos: Todos } }) => show(context.todos));
    return { state, add: (title: string) => actor.send({ type: 'add', title }) };
  },
};

test.each(Object.entries(APPS))('with the recipe for %s, views follow concurrent actions', async (_, make) => {
  const [network, views] = [new TestNetwork(), [[], []] as Todos[]];
  const nodes = [await network.node('ann'), await network.node('bob')] as const;
  const stores = nodes.map((_node, at) => make((todos) => (views[at] = todos)));
  const apps = await Promise.all(
    stores.map((store, at) => nodes[at]!.run('app', withGossip(store, { state: store.state, hops: 1 }))),
  );
  await befriend(...nodes);
  for (const length of [2, 4]) {
    for (const store of stores) store.add('milk');
    await until(() => views.every((view) => view.length === length), changesOf(apps));
  }
  expect(views[0]).toEqual(views[1]);
});

const UNDOABLE = {
  async zundo(node: HearsayNode) {
    const store = createStore(temporal(() => ({ todos: [] as Todos })));
    const amongFriends = {
      withGossip: (one: object, options: object) => withGossip(one, { ...options, hops: 1 } as never),
      node: { run: (name: string, agent: never) => node.run(name, agent) },
      group: undefined,
    };
    const app: StateApp = await recipe('zundo', { store, zustandState, ...amongFriends }, 'app', 'async');
    const history = () => store.temporal.getState();
    return {
      app,
      todos: () => store.getState().todos,
      add: (title: string) => store.setState(({ todos }) => ({ todos: [...todos, todo(title)] })),
      undo: () => history().pastStates.length > 0 && history().undo(),
      redo: () => history().futureStates.length > 0 && history().redo(),
    };
  },
  async 'redux-undo'(node: HearsayNode) {
    const todos = (all: Todos = [], { type, title }: { type: string; title?: string }) =>
      type === 'add' ? [...all, todo(title!)] : all;
    const app = {} as StateApp;
    const { presentOnly, sharedUndo } = recipe('redux-undo', { ActionTypes, app }, '{ presentOnly, sharedUndo }');
    const reducer = combineReducers({ board: presentOnly(todos) as Reducer<{ present: Todos }> });
    const store = configureStore({ reducer, middleware: (defaults) => defaults().concat(sharedUndo) });
    Object.assign(
      app,
      await node.run('app', withGossip(store, { state: reduxState(reducer, ['board.present']), hops: 1 })),
    );
    return {
      app,
      todos: () => store.getState().board.present,
      add: (title: string) => store.dispatch({ type: 'add', title }),
      undo: () => store.dispatch(ActionCreators.undo()),
      redo: () => store.dispatch(ActionCreators.redo()),
    };
  },
};

test.each(Object.entries(UNDOABLE))('with the recipe for %s, its undo keeps a friend’s work', async (_, run) => {
  const network = new TestNetwork();
  const nodes = [await network.node('ann'), await network.node('bob')] as const;
  const [ann, bob] = [await run(nodes[0]), await run(nodes[1])];
  await befriend(...nodes);
  const bothHave = (titles: string) =>
    until(
      () =>
        [ann, bob].every(
          (one) =>
            one
              .todos()
              .map(({ title }) => title)
              .join() === titles,
        ),
      changesOf([ann.app, bob.app]),
    );
  ann.add('hers');
  await bothHave('hers');
  bob.add('his');
  await bothHave('hers,his');
  ann.undo();
  expect(ann.todos()).toMatchObject([{ title: 'his' }]);
  await bothHave('his');
  ann.redo();
  await bothHave('hers,his');
});
