/** Runs the recipes for MobX and XState as the guide prints them. */
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { action, autorun, makeAutoObservable, reaction, toJS } from 'mobx';
import { assign, createActor, createMachine, setup } from 'xstate';
import { withGossip } from '../../src/index.ts';
import { befriend, TestNetwork } from '../support/nodes.ts';
import { until } from '../wrapper/object/shared.ts';

const guide = readFileSync(new URL('../../docs/guides/share-a-store.md', import.meta.url), 'utf8');
const todo = (title: string) => ({ id: crypto.randomUUID(), title });
type Todos = ReturnType<typeof todo>[];

function recipe(heading: string, given: object, result: string) {
  const [, code] = new RegExp(`### ${heading}.*?\nimport .*?;(.*?)\`\`\``, 's').exec(guide)!;
  return new Function(...Object.keys(given), `${code}; return ${result};`)(...Object.values(given));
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
    stores.map((store, at) => nodes[at]!.run('app', withGossip(store, { state: store.state }))),
  );
  await befriend(...nodes);
  for (const length of [2, 4]) {
    for (const store of stores) store.add('milk');
    await until(apps, () => views.every((view) => view.length === length));
  }
  expect(views[0]).toEqual(views[1]);
});
