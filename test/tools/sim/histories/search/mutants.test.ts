/** Puts in one fault at a time. Each history is what the search made of a seed that found it. */
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { History } from './history.ts';
import type { PromiseName } from './model/ledger.ts';
import { mutantChanges } from './mutants.ts';
import { openSearch, type SearchPool } from './search-pool.ts';

const SHRUNK: Readonly<Record<string, History & { readonly promise: PromiseName }>> = {
  'sheds-for-others': {
    promise: 'no-needless-loss',
    seed: 33,
    settings: { furnished: true },
    steps: [
      { do: 'relayFull', by: 'Ann' },
      { do: 'say', by: 'Ann' },
    ],
  },
  'phone-has-no-mutuals': {
    promise: 'closing',
    seed: 3293,
    settings: { apart: true },
    steps: [
      { do: 'link', by: 'Cat', device: 0 },
      { do: 'say', by: 'Cat', device: 1 },
    ],
  },
  'no-friend-addresses': { promise: 'links', seed: 7, settings: { neverMet: true }, steps: [] },
  'label-takes-nothing-back': {
    promise: 'audience',
    seed: 16,
    settings: { furnished: true },
    steps: [{ do: 'label', by: 'Ann' }],
  },
  'stem-outlives-item': {
    promise: 'audience',
    seed: 211,
    settings: { pass: 'stem' },
    steps: [
      { do: 'note', by: 'Ann' },
      { do: 'note', by: 'Ann' },
    ],
  },
  'stem-forgets-delivery': { promise: 'once', seed: 8, settings: { pass: 'stem' }, steps: [{ do: 'say', by: 'Ann' }] },
  'no-direct-copy': {
    promise: 'arrives',
    seed: 1178,
    settings: { direct: true, furnished: true },
    steps: [
      { do: 'lose', by: 'Bob' },
      { do: 'reply', by: 'Ann' },
    ],
  },
  'no-receipts': {
    promise: 'rests',
    seed: 68,
    settings: { pass: 'stem', apart: true, rests: true },
    steps: [{ do: 'post', by: 'Cat' }],
  },
  'lines-overtake': {
    promise: 'order',
    seed: 59,
    settings: { noOutbox: true },
    steps: [
      { do: 'say', by: 'Ann' },
      { do: 'say', by: 'Ann', stays: true },
      { do: 'say', by: 'Bob' },
    ],
  },
  'closed-app-loses': {
    promise: 'arrives',
    seed: 1377,
    settings: { maxPayloadWindowBytes: 131072 },
    steps: [
      { do: 'say', by: 'Cat', crashBeforeWrite: 5, count: 70 },
      { do: 'otherApp', by: 'Cat', kiB: 600 },
    ],
  },
  'loss-by-count': {
    promise: 'closing',
    seed: 464,
    settings: { apart: true, MAX_RUMORS: 64 },
    steps: [
      { do: 'relayOff', by: 'Ann' },
      { do: 'say', by: 'Cat', count: 70 },
    ],
  },
  'retired-mark': {
    promise: 'no-crash',
    seed: 4409,
    settings: { furnished: true },
    steps: [
      { do: 'update', by: 'Ann' },
      { do: 'label', by: 'Ann' },
    ],
  },
  'close-sheds-silently': {
    promise: 'arrives',
    seed: 388,
    settings: { furnished: true, apart: true, MAX_CHAIN_BYTES: 32768 },
    steps: [{ do: 'reply', by: 'Cat', count: 5, bytes: 7000 }],
  },
};

/** Other ids and draws, in case a change of the sources has shifted a race. */
const WORLDS = 8;

let pool: SearchPool;
beforeAll(async () => {
  pool = await openSearch(fileURLToPath(new URL('../../../../../', import.meta.url)), mutantChanges());
});
afterAll(() => pool.close());

test.each(Object.entries(SHRUNK))('the search notices the fault %s', async (name, { promise, ...history }) => {
  const found: unknown[] = [];
  while (!found.includes(promise) && found.length < WORLDS)
    found.push((await pool.run({ ...history, seed: history.seed + found.length, mutants: [name] })).violation?.promise);
  expect(found).toContain(promise);
  expect((await pool.run({ ...history, seed: history.seed + found.length - 1 })).violation).toBeUndefined();
});
