/** A state comes back from its snapshot as it was, in all that a method can observe. */
import { expect, test } from '@jest/globals';
import { decodeState, encodeState, stateCopier } from '../../../../src/extensions/replicas/object/snapshot-codec.ts';

const again = <T>(state: T): T => decodeState(encodeState(state)) as T;

test('keys keep their order, also those whose value is undefined', () => {
  const state = again({ zebra: 1, ant: undefined, mo: [undefined, -0, { b: null, a: 2 }] });
  expect(Object.keys(state)).toEqual(['zebra', 'ant', 'mo']);
  expect(state.mo).toStrictEqual([undefined, -0, { b: null, a: 2 }]);
  expect(Object.keys(state.mo[2]!)).toEqual(['b', 'a']);
});

test('an object that the state refers to twice stays one object, also in a cycle', () => {
  const [item, bytes] = [{ count: 1, owner: {} }, Uint8Array.of(1)];
  const before = { list: [bytes, item], current: item, bytes };
  item.owner = before;
  const state = again(before);
  expect([state.current === state.list[1], state.bytes === state.list[0], state.current.owner === state]).toEqual([
    true,
    true,
    true,
  ]);
});

test('a dictionary without a prototype stays one, and the key __proto__ stays a key', () => {
  const state = again({ bare: Object.create(null) as object, odd: JSON.parse('{"__proto__":{"a":1}}') as object });
  expect(['constructor' in state.bare, 'a' in state.odd, Object.keys(state.odd)]).toEqual([
    false,
    false,
    ['__proto__'],
  ]);
});

test('copies of one state share nothing', () => {
  const state = { list: [{ bytes: Uint8Array.of(1) }] };
  const copy = stateCopier(encodeState(state)) as () => typeof state;
  const { list } = copy();
  list[0]!.bytes.fill(2);
  list.pop();
  expect(copy()).toEqual(state);
});

test('dates, Maps and Sets come back, also where they hold each other or lists', () => {
  const due = new Date(5);
  const before = { due, never: new Date(NaN), byDay: new Map([[due, [[1], 2]]]), tags: new Set([due, 'a']) };
  const state = again(before);
  expect([state.byDay.get(state.due), state.tags.has(state.due), state.due.getTime()]).toEqual([[[1], 2], true, 5]);
  expect(state.never.getTime()).toBeNaN();
});

const INEXACT = [new (class Index extends Map {})(), new (class Tip {})(), () => 1, Buffer.of(1), new Array(2)];

test.each(INEXACT.map((value) => ({ value })))('$value is refused', ({ value }) => {
  expect(() => encodeState({ value })).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_DATA' }));
});
