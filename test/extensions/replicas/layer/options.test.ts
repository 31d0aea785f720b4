import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { args, withGossip } from '../../../../src/index.ts';
import { TestNetwork } from '../../../support/nodes.ts';
import { Hall, hallOptions } from '../in-place/hall.ts';

const state = { get: () => ({ n: 0 }), set: () => 0, subscribe: () => () => 0, initial: { n: 0 } };
const inPlace = { inPlace: true, methods: { add: z.string() }, reset: (): number => 0, existing: 'discard' };

test.each([
  ['state', { state: undefined }],
  ['state.set', { state: { ...state, set: 1 } }],
  ['state.initial', { state: { ...state, initial: 0 } }],
  ['state.ready', { state: { ...state, ready: true } }],
  ['state.rule', { state: { ...state, get: () => ({ rule: /x/ }) } }],
  ['state.initial.n', { state, schemas: { n: z.string() } }],
  ['schemas', { state, schemas: z.object({}) }],
  ['schemas', { state, schemas: { 'todos[*]': z.string() } }],
  ['counters', { state, counters: 'n' }],
  ['existing', { state, existing: 'keep' }],
  ['reset', { state, reset: (): number => 0 }],
  ['reset', { ...inPlace, reset: undefined }],
  ['adopt', { ...inPlace, existing: undefined }],
  ['adopt', { ...inPlace, existing: undefined, inPlace: false }],
  ['existing', { ...inPlace, existing: 'share' }],
  ['existing', { ...inPlace, adopt: () => [] }],
  ['reset', { methods: { add: z.string() }, existing: 'discard' }],
  ['methods.load', { ...inPlace, methods: { load: args() } }],
  ['pass', { ...inPlace, digest: () => 0, pass: true, hops: 3 }],
  ['inPlace', { methods: { add: args() } }],
])('a bad %s is refused by its name (%#)', (field, options) => {
  expect(() => withGossip({ add: () => 0, load: async () => 0 }, options as never)).toThrow(
    expect.objectContaining({ field }),
  );
});

test('under inPlace, `existing` discards the earlier data, and streams show the method', async () => {
  const [hall, node, published] = [new Hall(), await new TestNetwork().node('ann'), [] as unknown[]];
  hall.book(1, 'Ann');
  const app = await node.run('hall', withGossip(hall, { ...hallOptions(hall), hops: 1 }));
  expect(hall.paid).toEqual([]);
  app.published$.subscribe(({ mark, data }) => published.push([mark, data]));
  expect(await app.call.book<number>(2, 'Ann')).toBe(1);
  await app.call.free(2);
  expect(published).toEqual([
    ['book', [2, 'Ann']],
    ['free', 2],
  ]);
  await expect(app.configure({ pass: true, hops: 3 })).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG' });
});
