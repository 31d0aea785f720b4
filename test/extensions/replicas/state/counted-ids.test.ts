/** Items whose ids come from each device's own counter. */
import { describe, expect, test } from '@jest/globals';
import { stateForm } from '../../../../src/extensions/replicas/state/state-form.ts';
import { exchange, OfflineDevice } from '../layer/offline-device.ts';
import { merged, StoreDevice, type Loose, type Options } from './store-device.ts';

const textsOf = (items: Loose[]): string[] => items.map(({ text }) => text).sort();
const find = (device: StoreDevice, text: string): Loose => device.value.items.find((item: Loose) => item.text === text);
const APART = { ids: 'apart' } as const;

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
    expect(textsOf(merged(...both).items)).toEqual(['eggs', 'rice', 'starter', 'tea']);
    expect(both[0].told('duplicate-id')).toMatchObject([{ detail: expect.stringContaining("ids: 'apart'") }]);
  });

  test.each(['todo', 1])('keep the earlier cards of both in the one column %p', (column) => {
    const board = (text: string) => ({ columns: [{ id: column, title: 'To do', ...list(text) }] });
    const { columns } = merged(...pair(board('eggs'), board('rice')));
    expect(columns.map(({ items }: Loose) => textsOf(items))).toEqual([['eggs', 'rice']]);
  });

  test('keep two first items of a new field', () => {
    const both = pair({}, {});
    for (const one of both) one.edit((all) => Object.assign(all, list(one.name)));
    expect(textsOf(merged(...both).items)).toEqual(['ann', 'bob']);
  });

  test('stay with their own items under `apart`, and an alias reaches the friend’s, also after a restart', () => {
    const [first, bob] = pair(list('eggs'), list('rice'), APART);
    const ann = new StoreDevice('ann', {}, { ...APART, held: first.value, disk: first.disk });
    expect([ann.value, ann.events]).toEqual([first.value, []]);
    expect([find(ann, 'eggs').id, find(bob, 'rice').id]).toEqual([id(1), id(1)]);
    ann.edit(() => (find(ann, 'rice').text = 'wild rice'));
    ann.edit((all) => (all.items = all.items.filter((item: Loose) => item.id !== id(1))));
    const reader = new StoreDevice('reader', {});
    exchange(ann, bob, reader);
    expect([bob.value, reader.value]).toEqual([list('wild rice'), list('wild rice')]);
  });

  test('keep two equal blank items apart', () => {
    const both = pair(list('a'), list('a'), APART);
    exchange(...both.map((one) => one.edit(({ items }) => items.push({ id: id(2), text: '' }))));
    expect(new Set(both[0].value.items.map((item: Loose) => item.id)).size).toBe(3);
  });

  test('go to the item that the app has just made', () => {
    const [ann] = pair({}, list('rice'), APART);
    ann.hold(({ items }) => items.push({ id: id(1), text: 'eggs' }));
    expect(ann.value.items.filter((item: Loose) => item.id === id(1))).toEqual(list('eggs').items);
  });

  test('can be given anew by both apps at once, beside an edit', () => {
    const both = pair(list('bread', 'eggs'), list('milk', 'rice', 'tea'), APART);
    for (const one of both) one.edit(({ items }) => items.forEach((item: Loose, at: number) => (item.id = id(at + 1))));
    both[1].edit(({ items }) => (items[1].text = 'six eggs'));
    exchange(...both);
    for (const { value } of both) expect(value).toEqual(list('bread', 'six eggs', 'milk', 'rice', 'tea'));
  });

  test('get no aliases in a list that a reference may mean', () => {
    const data = (text: string) => ({ currentId: 1, ...list(text), notes: [{ id: 1, text, itemId: id(1) }] });
    const { items, notes } = pair(data('eggs'), data('rice'), APART)[0].value;
    expect([items, notes].map(([one, other]) => one.id === other.id)).toEqual([true, false]);
  });

  test('reach a migration as the log has them', () => {
    const [old] = pair(list('eggs'), list('rice'), APART);
    const up = ({ items }: Loose) => ({ items: items.map((item: Loose) => ({ ...item, was: item.id })) });
    const ann = new StoreDevice('ann', {}, { ...APART, disk: old.disk, migrations: [{ up }] });
    expect(ann.value.items).toEqual(old.value.items.map((item: Loose) => ({ ...item, was: id(1) })));
  });
});

test('an older copy that holds an id twice removes neither item by it, and is told', () => {
  const items = ['rice', 'eggs'].map((text) => ({ id: 1, text }));
  const copies: unknown[] = [];
  let value: Loose = { items };
  const access = { get: () => value, set: (next: unknown) => (value = next), subscribe: () => () => undefined };
  const state = { ...access, initial: {}, takeBefore: () => copies.pop() };
  const ann = new OfflineDevice('ann', stateForm({}, { ...APART, state, existing: 'share' }));
  copies.push({ items });
  value = { items: [] };
  expect(ann.save().told('call-rejected')).toMatchObject([{ reason: 'ambiguous' }]);
  expect(textsOf(value.items)).toEqual(['eggs', 'rice']);
});

test('each earlier value that gives way is handed back', () => {
  const [, bob] = pair({ byId: { 1: 'bread', 2: 'eggs' } }, { byId: { 1: 'milk', 2: 'rice' } });
  expect(bob.told('call-rejected')).toMatchObject(['milk', 'rice'].map((value) => ({ reason: 'superseded', value })));
});

test('an unknown value of `ids` is refused', () => {
  expect(() => new StoreDevice('ann', {}, { ids: 'random' as never })).toThrow("`ids` to be 'apart' or 'as-is'");
});
