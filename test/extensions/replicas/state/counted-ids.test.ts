/** Items whose ids come from each device's own counter. */
import { describe, expect, test } from '@jest/globals';
import { stateForm } from '../../../../src/extensions/replicas/state/state-form.ts';
import { withGossip } from '../../../../src/index.ts';
import { exchange, OfflineDevice } from '../layer/offline-device.ts';
import { mergedApart, StoreDevice, type Edit, type Loose, type Options } from './store-device.ts';

const textsOf = (items: Loose[]): string[] => items.map(({ text }) => text).sort();
const find = (device: StoreDevice, text: string): Loose => device.value.items.find((item: Loose) => item.text === text);
const idsOf = ({ value }: StoreDevice): unknown[] => value.items.map(({ id }: Loose) => id);
const removeById = (id: unknown) => (all: Loose) => (all.items = all.items.filter((item: Loose) => item.id !== id));

function pair(anns: unknown, bobs: unknown, options: Options = {}, initial = {}): [StoreDevice, StoreDevice] {
  const ann = new StoreDevice('ann', initial, { ...options, held: anns });
  const bob = new StoreDevice('bob', initial, { ...options, held: bobs });
  exchange(ann, bob);
  return [ann, bob];
}

describe.each<[string, (count: number) => string | number]>([
  ['numbers', Number],
  ['digits', String],
  ['names with a number', (count) => `task-${count}`],
])('ids that are %s', (_, id) => {
  const list = (...texts: string[]) => ({ items: texts.map((text, at) => ({ id: id(at + 1), text })) });

  test.each([{}, { items: [] }, { items: null }])('keep the earlier items of both, over the defaults %j', (initial) => {
    const both = pair(list('starter', 'eggs'), list('starter', 'rice', 'tea'), {}, initial);
    expect(textsOf(mergedApart(...both).items)).toEqual(['eggs', 'rice', 'starter', 'tea']);
    expect([new Set(idsOf(both[0])).size, both[0].events]).toEqual([4, []]);
  });

  test.each(['todo', 1])('keep the earlier cards of both in the one column %p', (column) => {
    const board = (text: string) => ({ columns: [{ id: column, title: 'To do', ...list(text) }] });
    const { columns } = mergedApart(...pair(board('eggs'), board('rice')));
    expect(columns.map(({ items }: Loose) => textsOf(items))).toEqual([['eggs', 'rice']]);
  });

  test('keep two first items of a new field', () => {
    const both = pair({}, {});
    for (const one of both) one.edit((all) => Object.assign(all, list(one.name)));
    expect(textsOf(mergedApart(...both).items)).toEqual(['ann', 'bob']);
  });

  test('stay with their own items, and an alias reaches the friend’s, also after a restart', () => {
    const [first, bob] = pair(list('eggs'), list('rice'));
    const ann = new StoreDevice('ann', {}, { held: first.value, disk: first.disk });
    expect([ann.value, ann.events]).toEqual([first.value, []]);
    expect([find(ann, 'eggs').id, find(bob, 'rice').id]).toEqual([id(1), id(1)]);
    ann.edit(() => (find(ann, 'rice').text = 'wild rice'));
    ann.edit((all) => (all.items = all.items.filter((item: Loose) => item.id !== id(1))));
    const reader = new StoreDevice('reader', {});
    exchange(ann, bob, reader);
    expect([bob.value, reader.value]).toEqual([list('wild rice'), list('wild rice')]);
  });

  test('keep their aliases in a store that persists nothing', () => {
    for (const one of pair(list('eggs'), list('rice')))
      expect(new StoreDevice(one.name, {}, { disk: one.disk }).value).toEqual(one.value);
  });

  test.each<[string, (all: Loose) => number, Edit?]>([
    ['the length', ({ items }) => items.length + 1],
    ['a field, past removed items', (all) => all.nextId++, (all) => (all.nextId = 812)],
  ])('from %s keep both new items, of which a removal by id takes one', (_, next, prepare = String) => {
    const both = pair({ ...list('shared'), nextId: 2 }, {});
    exchange(both[0].edit(prepare), both[1]);
    exchange(...both.map((one) => one.edit((all) => all.items.push({ id: id(next(all)), text: one.name }))));
    both[0].edit(removeById(find(both[0], 'ann').id));
    expect([textsOf(mergedApart(...both).items), both.flatMap(({ events }) => events)]).toEqual([
      ['bob', 'shared'],
      [],
    ]);
  });

  test.each([0, 1])('from one counter for all columns stay apart, after %i cards', (count) => {
    const columns = [list(...Array(count).fill('shared')), list(), list()].map((one, at) => ({
      id: 'abc'[at],
      ...one,
    }));
    const both = pair({ columns }, {});
    const add = (one: StoreDevice, at: number) =>
      one.value.columns[at + 1].items.push({ id: id(count + 1), text: one.name });
    exchange(...both.map((one, at) => one.edit(() => add(one, at))));
    both[0].edit((all) => all.columns.forEach(removeById(id(count + 1))));
    expect(mergedApart(...both).columns.slice(1)).toMatchObject([{ items: [] }, { items: [{ text: 'bob' }] }]);
  });

  test('get no alias where each list counts for itself, or where a removed id is given out again', () => {
    const [ann, bob] = pair({ ...list('a', 'b'), others: [] }, {});
    exchange(ann.edit(removeById(id(2))), bob);
    ann.edit(({ items }) => items.push({ id: id(2), text: 'c' }));
    for (const one of list('x', 'y').items) ann.edit(({ others }) => others.push(one));
    expect(bob.take(ann.disk.log).value).toEqual({ ...list('a', 'c'), others: list('x', 'y').items });
  });

  test('keep the meaning that a catalogue gives them', () => {
    const both = pair({ items: [{ id: id(1398), text: 'Stalker' }] }, {});
    exchange(...both.map((one) => one.edit(({ items }) => items.push({ id: id(550), text: one.name }))));
    for (const one of both) expect(new Set(idsOf(one))).toEqual(new Set([id(1398), id(550)]));
    expect(textsOf(both[0].edit(removeById(id(550))).value.items)).toEqual(['Stalker']);
  });

  test('stay as they are if the app repeats an item, as a cart does', () => {
    const [ann] = pair(list('mug', 'pot'), {});
    ann.edit(({ items }) => items.push({ id: id(2), text: 'pot', count: 3 }));
    expect(idsOf(ann)).toEqual([1, 2, 2].map(id));
  });

  test('refuse a removal of both items that no alias can part, unless it clears others, too', () => {
    const data = (text: string) => ({ ...list('shared', text), notes: [{ id: text, itemId: id(2) }] });
    const [ann] = pair(data('eggs'), data('rice'));
    const before = structuredClone(ann.value);
    ann.edit((all) => removeById(id(2))(all) && (all.notes = []));
    expect([ann.value, ann.told('call-rejected')]).toMatchObject([before, [{ reason: 'ambiguous', path: 'items.*' }]]);
    expect(ann.edit((all) => (all.items = [])).value.items).toEqual([]);
  });

  test('keep two equal blank items apart', () => {
    const both = pair(list('a'), list('a'));
    exchange(...both.map((one) => one.edit(({ items }) => items.push({ id: id(2), text: '' }))));
    expect(new Set(both[0].value.items.map((item: Loose) => item.id)).size).toBe(3);
  });

  test('go to the item that the app has just made', () => {
    const [ann] = pair({}, list('rice'));
    ann.hold(({ items }) => items.push({ id: id(1), text: 'eggs' }));
    expect(ann.value.items.filter((item: Loose) => item.id === id(1))).toEqual(list('eggs').items);
  });

  test('can be given anew by both apps at once, beside an edit', () => {
    const both = pair(list('bread', 'eggs'), list('milk', 'rice', 'tea'));
    for (const one of both) one.edit(({ items }) => items.forEach((item: Loose, at: number) => (item.id = id(at + 1))));
    both[1].edit(({ items }) => (items[1].text = 'six eggs'));
    exchange(...both);
    for (const { value } of both) expect(value).toEqual(list('bread', 'six eggs', 'milk', 'rice', 'tea'));
  });

  test('get no aliases in a list that a reference may mean', () => {
    const data = (text: string) => ({ currentId: 1, ...list(text), notes: [{ id: 1, text, itemId: id(1) }] });
    const { items, notes } = pair(data('eggs'), data('rice'))[0].value;
    expect([items, notes].map(([one, other]) => one.id === other.id)).toEqual([true, false]);
  });

  test('reach a migration as the log has them', () => {
    const [old] = pair(list('eggs'), list('rice'));
    const up = ({ items }: Loose) => ({ items: items.map((item: Loose) => ({ ...item, was: item.id })) });
    const ann = new StoreDevice('ann', {}, { disk: old.disk, migrations: [{ up }] });
    expect(ann.value.items).toEqual(old.value.items.map((item: Loose) => ({ ...item, was: id(1) })));
  });
});

test('an older copy that holds an id twice removes neither item by it, and is told', () => {
  const items = ['rice', 'eggs'].map((text) => ({ id: 1, text }));
  const copies: unknown[] = [];
  let value: Loose = { items };
  const access = { get: () => value, set: (next: unknown) => (value = next), subscribe: () => () => undefined };
  const state = { ...access, initial: {}, takeBefore: () => copies.pop() };
  const ann = new OfflineDevice('ann', stateForm({}, { state, existing: 'share' }));
  copies.push({ items });
  value = { items: [] };
  expect(ann.save().told('call-rejected')).toMatchObject([{ reason: 'ambiguous' }]);
  expect(textsOf(value.items)).toEqual(['eggs', 'rice']);
});

test('each earlier value that gives way is handed back', () => {
  const [, bob] = pair({ byId: { 1: 'bread', 2: 'eggs' } }, { byId: { 1: 'milk', 2: 'rice' } });
  expect(bob.told('call-rejected')).toMatchObject(['milk', 'rice'].map((value) => ({ reason: 'superseded', value })));
});

test('the option `ids` is refused, with the reason', () => {
  const state = { get: () => ({}), set: String, subscribe: () => String, initial: {} };
  expect(() => withGossip({}, { state, ids: 'apart' } as never)).toThrow('always kept apart');
});
