import { expect, test } from '@jest/globals';
import { expectToHold, run } from './expect-to-hold.ts';
import { FIRST_VISIT_SEED } from './visits/history.ts';

// Two of each theme.
test.each([...Array(20).keys()])('friends who rarely meet get what is due in history %i', async (offset) => {
  const { violation, counts } = await run({ seed: FIRST_VISIT_SEED + offset });
  expect(violation).toBeUndefined();
  expect(Object.keys(counts).some((name) => name.startsWith('due.'))).toBe(true);
});

const forLabel = [
  ['addRelay', { relay: 'Ray' }],
  ['add', { device: 'Ann' }],
  ['add', { device: 'Bob' }],
  ['befriend', { by: 'Ann', whom: 'Bob', together: true }],
  ['leave', { by: 'Bob' }],
  ['configure', { by: 'Ann', tell: { label: 'close' } }],
  ['offer', { by: 'Ann', id: 1, n: 1 }],
  ['configure', { by: 'Ann', tell: 'mutuals' }, 8_000],
  ['label', { by: 'Ann', whom: 'Bob' }],
];

test.each([
  ['gets its items', []],
  ['gets its items after a crash', [['kill', { by: 'Ann' }]]],
  ['gets an edit of its items', [['offer', { by: 'Ann', id: 1, n: 2 }, 8_000]]],
])('an absent friend who gains a label %s', (_, steps) =>
  expectToHold(FIRST_VISIT_SEED, [...forLabel, ...steps, ['settle', {}]] as never),
);
