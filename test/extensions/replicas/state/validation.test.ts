import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import * as z3 from 'zod/v3';
import { encode } from '../../../../src/extensions/replicas/layer/values.ts';
import { partsOf } from '../../../../src/extensions/replicas/state/change-parts.ts';
import { StateSchemas } from '../../../../src/extensions/replicas/state/state-schemas.ts';
import { addressOf } from '../../../../src/extensions/replicas/state/tree-node.ts';
import { card, merged, StoreDevice, type Edit } from './store-device.ts';

const schemas = { 'columns.*.cards.*': z.object({ id: z.string(), title: z.string(), likes: z.number().max(1) }) };
const initial = { columns: { a: { cards: [card('x')] } }, junk: [7] };
const at = (...keys: string[]) => ['state', ...keys].reduce(addressOf, '');
const [ROOT, COLUMN, CARDS, X] = [
  at(),
  at('columns', 'a'),
  at('columns', 'a', 'cards'),
  at('columns', 'a', 'cards', '0#"x"'),
];
const change = (...steps: unknown[]) => JSON.stringify([1, 2, [['set', X, 'title', 'half'], ...steps]]);
const times = <T>(length: number, make: (n: number) => T) => Array.from({ length }, (_, n) => make(n));

test('the address of the root is the one of the specification', () => {
  expect(ROOT).toBe('CVJVxhVXbatqrXI+');
});

test.each(
  Object.entries({
    'the key __proto__': change(['put', ROOT, '__proto__', ['object', 'bad', 1], 'end']),
    '__proto__ in a value': change(['set', ROOT, 'k', ['object', '__proto__', 1]]),
    'a field of the wrong type': change(['set', X, 'title', 5]),
    'the removal of a required field': change(['remove', addressOf(X, 'id')]),
    'a bad item inside a branch': change(['set', ROOT, 'columns', encode({ a: { cards: [{ id: 5 }] } })]),
    'a scalar on the way to a schema': change(['set', COLUMN, 'cards', null]),
    'a record in place of a list': change(['remove', CARDS], ['put', COLUMN, 'cards', ['object'], 'end']),
    'the removal of a named branch': change(['remove', CARDS]),
    'a bad item that moves in': change(['put', at('junk'), 'k', 1, 'end'], ['move', at('junk', 'k'), CARDS, 'end']),
    'the removal of the root': change(['remove', ROOT]),
    'another type of root': change(['put', '', 'state', ['list'], 'end']),
    'an amount that is no number': change(['add', X, 'likes', '1', 'end']),
    'a deep value': `[1,2,[["set","${ROOT}","k",${'["list",'.repeat(1e4)}1${']'.repeat(1e4)}]]]`,
    'steps that nest too deep': change(
      ...times(80, (n) => ['put', at(...times(n, () => 'k')), 'k', ['object'], 'end']),
    ),
    'too much work': change(
      ['set', ROOT, 'k', encode(times(1_100, (n) => n))],
      ...times(1_000, () => ['move', at('k'), ROOT, 'end']),
    ),
    'an unknown step': change(['splice', X]),
    'an unknown type': change(['set', ROOT, 'k', ['symbol', '']]),
    'an unknown version': '[2]',
    'text that is no JSON': '{',
  }),
)('a change with %s is skipped whole', (_, text) => {
  const ann = new StoreDevice('a', initial, { schemas }).edit((s) => s.junk.push(8));
  ann.take(partsOf('m', text, 65_000).map((part) => ({ call: ['~state', part], by: 'm', count: 99 + part.at })));
  expect(ann.value).toEqual({ ...initial, junk: [7, 8] });
  expect(ann.events).toMatchObject([{ name: 'call-failed', peer: 'm' }]);
});

test.each<[string, Edit, string]>([
  ['an instance of a class', (s) => s.junk.push({ rule: /x/ }), 'state.junk.*.rule'],
  ['a function in a list', (s) => s.junk.push(() => 1), 'Function'],
  ['a cycle', (s) => (s.self = s), 'cycle'],
  ['an object in a Set', (s) => (s.tags = new Set([{}])), 'state.tags'],
  ['what a schema refuses', (s) => (s.columns.a.cards[0].likes = 2), 'columns.*.cards.*'],
  ['more than the greatest size', (s) => s.junk.push('x'.repeat(2_048 * 8_000)), 'characters'],
])('an own change with %s is undone, and never sent', (_, edit, named) => {
  const ann = new StoreDevice('a', initial, { schemas }).edit(edit);
  expect([ann.value, ann.disk.log]).toEqual([initial, []]);
  expect(ann.told('call-rejected').map(({ error }) => error!.message)).toEqual([expect.stringContaining(named)]);
});

test('of two changes that are valid only alone, the later is rejected', () => {
  const both = [...'ab'].map((name) =>
    new StoreDevice(name, [], { schemas: { '': z.array(z.string()).max(1) } }).edit((s) => s.push(name)),
  );
  expect(merged(...both)).toEqual(['a']);
  expect(both.map(({ events }) => events)).toMatchObject([[{ name: 'call-failed' }], [{ name: 'call-rejected' }]]);
});

test('a schema hides no field', () => {
  const ann = new StoreDevice('a', initial, { schemas }).edit((s) => (s.columns.a.cards[0].due = 5));
  expect(merged(new StoreDevice('b', initial, { schemas }), ann).columns.a.cards[0].due).toBe(5);
});

test('a path that begins with no field of initial is reported', () => {
  expect(new StoreDevice('a', initial, { counters: ['colums.*.n'] }).events).toEqual([
    { name: 'unknown-path', path: 'colums.*.n' },
  ]);
});

describe.each([
  ['a zod schema', (max: number) => ({ 'l.*': z.number().max(max) })],
  ['a variable of a function', (max: number) => ({ 'l.*': (value: unknown) => z.number().max(max).parse(value) })],
])('when %s changes', (_, upTo) => {
  const writer = () =>
    new StoreDevice('a', { l: [] }, { schemas: upTo(9) }).edit((s) => s.l.push(1)).edit((s) => s.l.push(7));

  test('a wider one brings the refused changes, despite a checkpoint', () => {
    const { disk } = new StoreDevice('b', { l: [] }, { schemas: upTo(5) }).take(writer().disk.log).checkpoint();
    expect(new StoreDevice('b', { l: [] }, { disk, schemas: upTo(5) })).toMatchObject({
      value: { l: [1] },
      replayed: 0,
    });
    expect(new StoreDevice('b', { l: [] }, { disk, schemas: upTo(9) }).value).toEqual({ l: [1, 7] });
  });

  test('a narrower one fails each start and names the path, until the app chooses to hide', () => {
    const { disk } = writer().checkpoint();
    const start = (more?: object) => new StoreDevice('a', { l: [] }, { disk, schemas: upTo(5), ...more });
    expect(start).toThrow('`l.*`');
    expect(start).toThrow('`narrowed`');
    expect(start({ narrowed: 'hide' }).value).toEqual({ l: [1] });
    expect(start().value).toEqual({ l: [1] });
  });

  test('an invalid change that arrived while the app was closed stops no start', () => {
    const { disk } = new StoreDevice('b', { l: [] }, { schemas: upTo(5), clock: 50 }).edit((s) => s.l.push(2));
    disk.log.unshift(...writer().disk.log);
    expect(new StoreDevice('b', { l: [] }, { disk, schemas: upTo(5) }).value).toEqual({ l: [1, 2] });
  });
});

test.each([
  ['zod 4', (max: number) => z.object({ id: z.string().default(() => crypto.randomUUID()), n: z.number().max(max) })],
  ['zod 3', (max: number) => z3.object({ n: z3.number().max(max) })],
])('the fingerprint of a schema of %s follows its rules, and not its use', (_, make) => {
  const used = make(1);
  used.parse({ n: 1 });
  const [one, same, other] = [make(1), used, make(2)].map(
    (schema) => new StateSchemas({ '*': schema }, []).fingerprint,
  );
  expect([one === same, one === other]).toEqual([true, false]);
});
