/** A store under today's release, beside one under the previous release. */
import { expect, test } from '@jest/globals';
import { temporal } from 'zundo';
import { createStore } from 'zustand/vanilla';
import { heardOtherTab } from '../../src/base/platform/other-tabs.ts';
import type { StateApp } from '../../src/index.ts';
import { storageState, zustandState } from '../../src/integrations/stores/index.ts';
import type { LayeredWrappedObject } from '../../src/extensions/replicas/layer/layered-object.ts';
import { PREVIOUS, versionOf } from '../support/version.ts';
import { pageStorage } from '../integrations/page-storage.ts';
import type { Edit, Loose } from '../extensions/replicas/state/store-device.ts';
import { BOTH_ROLES, MixedNetwork, printed, today, type Device } from './mixed-network.ts';

const [, , previous] = BOTH_ROLES[0]!;

async function boardOf(device: Device, more: object = {}, initial: object = { cards: [], films: {} }) {
  const store = createStore<Loose>(() => initial);
  const state = {
    get: store.getState,
    set: (next: Loose) => store.setState(next, true),
    subscribe: store.subscribe,
    initial,
  };
  const agent = device.release.withGossip(store, { state, counters: ['films.*.votes'], hops: 1, ...more });
  const app = (await device.run('board', agent)) as StateApp;
  const edit = (change: Edit): Promise<void> => {
    const copy = structuredClone(store.getState());
    change(copy);
    store.setState(copy, true);
    return app.saved();
  };
  return { store, app, edit, now: store.getState, reset: () => store.setState(initial, true) };
}

/** They become friends later. */
async function apart() {
  const network = new MixedNetwork();
  const [old, updated] = [await network.device(previous, 'old'), await network.device(today, 'new')];
  return { network, old, updated, theirs: await boardOf(old), ours: await boardOf(updated) };
}
const namesIn = ({ problems }: Device): string[] => problems.splice(0).map(({ name }) => name);

test('default records and first votes overwrite nothing, at either end', async () => {
  const { network, old, updated, theirs, ours } = await apart();
  const fill: Edit = (s) => (s.cards = ['todo', 'done'].map((id) => ({ id, title: id })));
  await network.settle(theirs.edit(fill));
  await network.settle(theirs.edit((s) => (s.cards[0].title = 'This week') && (s.films.up = { votes: 3 })));
  await network.settle(ours.edit(fill));
  await network.settle(ours.edit((s) => (s.films.up = { votes: 1 })));
  await network.befriend(old, updated);
  const cards = [
    { id: 'todo', title: 'This week' },
    { id: 'done', title: 'done' },
  ];
  expect([theirs.now(), ours.now()]).toEqual(Array(2).fill({ cards, films: { up: { votes: 4 } } }));
  expect(namesIn(updated)).toEqual(['call-rejected']);
});

test.each([Number, (count: number) => `card-${count}`])(
  'both cards with a counted id stay, and ours goes alone',
  async (id) => {
    const { network, old, updated, theirs, ours } = await apart();
    await network.settle(theirs.edit((s) => s.cards.push({ id: id(1), title: 'theirs' })));
    await network.settle(ours.edit((s) => s.cards.push({ id: id(1), title: 'ours' })));
    await network.befriend(old, updated);
    expect(theirs.now().cards).toHaveLength(2);
    await network.settle(ours.edit((s) => (s.cards = s.cards.filter((card: Loose) => card.id !== id(1)))));
    expect(theirs.now().cards).toEqual([{ id: id(1), title: 'theirs' }]);
  },
);

test('our record in a map gets a new id if theirs has taken it', async () => {
  const { network, old, updated, theirs, ours } = await apart();
  await network.settle(theirs.edit((s) => (s.films['film-1'] = { id: 'film-1', title: 'theirs' })));
  await network.settle(ours.edit((s) => (s.films['film-1'] = { id: 'film-1', title: 'ours' })));
  await network.befriend(old, updated);
  expect(Object.values<Loose>(theirs.now().films).map(({ title }) => title)).toEqual(['theirs', 'ours']);
  expect(ours.now()).toEqual(theirs.now());
});

test('a reset here clears nothing there, and an edit in a handler of `storage` arrives', async () => {
  const { network, old, updated, theirs, ours } = await apart();
  await network.befriend(old, updated);
  heardOtherTab();
  Object.assign(globalThis, { event: { type: 'storage', newValue: 'door' } });
  const saved = ours.edit((s) => s.cards.push({ id: 'door' }));
  Reflect.deleteProperty(globalThis, 'event');
  await network.settle(saved);
  ours.reset();
  await network.settle();
  expect([theirs.now().cards, ours.now().cards, namesIn(updated)]).toEqual([[{ id: 'door' }], [], ['reset']]);
  expect(printed.splice(0).join()).toContain('reset');
});

test('a step that has put a record into two lists is refused after the update, and its correction has all data', async () => {
  const network = new MixedNetwork();
  const ann = await network.device(previous, 'ann');
  const first = await boardOf(ann);
  await network.settle(first.edit((s) => s.cards.push({ id: 'a long id', likes: 0 })));
  await network.settle(first.app.close());
  const run = (top: (card: Loose) => unknown) =>
    boardOf(
      ann,
      { migrations: [{ up: (data: Loose) => ({ ...data, top: data.cards.map(top) }) }] },
      { cards: [], films: {}, top: [] },
    );
  const second = await run((card) => card);
  await network.settle(second.edit((s) => (s.cards[0].likes = 7)));
  await ann.stop();
  ann.release = today;
  await ann.start();
  await expect(run((card) => card)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'migrations.0' });
  expect((await run(({ id }) => id)).now()).toEqual({
    cards: [{ id: 'a long id', likes: 7 }],
    films: {},
    top: ['a long id'],
  });
});

test('the items of an initial state that the previous release had not logged are shared after the update', async () => {
  const network = new MixedNetwork();
  const [ann, bob] = [await network.device(previous, 'ann'), await network.device(previous, 'bob')];
  const run = async (device: Device, cards: string[]) => {
    const store = createStore(() => ({ cards }));
    const state = zustandState<{ cards: string[] }>(['cards']);
    await device.run('board', device.release.withGossip(store, { state, existing: 'share', hops: 1 }));
    return store;
  };
  await run(ann, ['read from a storage']);
  await ann.stop();
  ann.release = today;
  await run(await ann.start(), ['read from a storage']);
  const his = await run(bob, []);
  await network.befriend(ann, bob);
  expect(his.getState().cards).toEqual(['read from a storage']);
});

test('a store that ran with zundo is refused after the update, and has its data once zundo is paused', async () => {
  const network = new MixedNetwork();
  const ann = await network.device(previous, 'ann');
  const boardWith = () => createStore(temporal(() => ({ cards: [] as string[] })));
  const run = async (store: ReturnType<typeof boardWith>, adapter = zustandState) =>
    ann.run('board', ann.release.withGossip(store, { state: adapter<{ cards: string[] }>(['cards']), hops: 1 }));
  const [before, after] = [boardWith(), boardWith()];
  await run(before, (await versionOf(PREVIOUS, 'stores')).zustandState);
  before.setState({ cards: ['door'] });
  await ann.stop();
  ann.release = today;
  await ann.start();
  await expect(run(after)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG' });
  after.temporal.getState().pause();
  await run(after);
  expect(after.getState().cards).toEqual(['door']);
});

test('a call that the previous release has stashed counts once beside the adopted data, at each start', async () => {
  const network = new MixedNetwork();
  const wrap = ({ release }: Device, items: string[]) => {
    const basket = { items, add: (item: string): void => void basket.items.push(item) };
    const adopt = () => basket.items.map((item) => ['add', item] as const);
    const rules = { methods: { add: String }, reset: () => void (basket.items = []), adopt };
    const agent = release.withGossip(basket, { ...rules, inPlace: true, hops: 1 });
    return { basket, agent, layer: (agent.wrapped as LayeredWrappedObject).layered! };
  };
  const [old, updated] = [await network.device(previous, 'old'), await network.device(today, 'new')];
  const closed = wrap(old, []);
  await old.run('basket', closed.agent);
  closed.basket.add('milk');
  const calls = closed.layer.session!.unwritten;
  for (const _ of [1, 2]) {
    const { basket, agent, layer } = wrap(updated, ['milk']);
    layer.inherited = { calls, edits: [], taken: () => undefined };
    await network.settle((await updated.run('basket', agent)).close());
    expect([calls.length, basket.items]).toEqual([1, ['milk']]);
  }
  expect(new Set(namesIn(updated))).toEqual(new Set(['call-rejected']));
});

test('`localStorage.clear()` here clears nothing there', async () => {
  const network = new MixedNetwork();
  const [old, updated] = [await network.device(previous, 'old'), await network.device(today, 'new')];
  const theirs = await boardOf(old, { counters: [] }, {});
  await network.settle(theirs.edit((s) => (s.cards = ['door'])));
  using page = pageStorage();
  const state = storageState(['cards']);
  using _patch = { [Symbol.dispose]: state.close };
  await updated.run('board', today.withGossip({}, { state, hops: 1 }));
  await network.befriend(old, updated);
  expect({ ...page.storage }).toEqual({ cards: '["door"]' });
  page.storage.clear();
  await network.settle();
  expect([theirs.now(), { ...page.storage }, namesIn(updated)]).toEqual([{ cards: ['door'] }, {}, ['reset']]);
  printed.length = 0;
});
