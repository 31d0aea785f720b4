import { expect, test } from '@jest/globals';
import { expectToHold, run } from './expect-to-hold.ts';
import { FIRST_VISIT_SEED } from './visits/seeds.ts';

test('friends who rarely meet get what is due, in two histories of each theme', async () => {
  const due = new Set<string>();
  for (let offset = 0; offset < 20; offset += 1) {
    const { violation, counts } = await run({ seed: FIRST_VISIT_SEED + offset });
    expect([offset, violation]).toEqual([offset, undefined]);
    for (const name of Object.keys(counts)) if (name.startsWith('due.')) due.add(name);
  }
  expect([...due].sort()).toEqual(['due.answer', 'due.entry', 'due.line', 'due.offer']);
});

test('history 100002762, which release 0.7 fails, holds', async () => {
  expect((await run({ seed: FIRST_VISIT_SEED + 2_762 })).violation).toBeUndefined();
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

const withPhone = [...forLabel.slice(0, 4), ['link', { by: 'Ann', device: 'Ann2' }, 8_000], ['leave', { by: 'Ann2' }]];

test('a withdrawal on a second device reaches a friend whom `tell` has barred since', () =>
  expectToHold(FIRST_VISIT_SEED, [
    ...withPhone,
    ['offer', { by: 'Ann', id: 1, n: 1 }, 8_000],
    ['leave', { by: 'Bob' }],
    ['leave', { by: 'Ann' }],
    ['come', { by: 'Ann2' }],
    ['configure', { by: 'Ann2', tell: { label: 'close' } }, 8_000],
    ['withdraw', { by: 'Ann2', id: 1 }, 8_000],
    ['settle', { without: 'Ann' }],
  ] as never));

test('a second device gets an answer that it reads ahead of the keys', () =>
  expectToHold(FIRST_VISIT_SEED, [
    ...withPhone,
    ['offer', { by: 'Bob', id: 1, n: 1 }, 8_000],
    ['answer', { by: 'Ann', to: 'Bob 1', n: 2 }, 8_000],
    ['leave', { by: 'Ann' }],
    ['answer', { by: 'Bob', to: 'answer 2', n: 3 }, 8_000],
    ['settle', { without: 'Ann' }],
  ] as never));

test('an inviter gets the items that its guest had before the two were mutuals', () =>
  expectToHold(FIRST_VISIT_SEED, [
    ...forLabel.slice(0, 3),
    ['come', { by: 'Bob' }],
    ['offer', { by: 'Bob', id: 1, n: 1 }],
    ['befriend', { by: 'Ann', whom: 'Bob' }, 8_000],
    ['settle', {}],
  ] as never));

test('a friend learns of a removal from a new device that she has not heard of', () =>
  expectToHold(FIRST_VISIT_SEED, [
    ...forLabel.slice(0, 5),
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['leave', { by: 'Ann' }],
    ['remove', { by: 'Ann2', whom: 'Ann' }],
    ['come', { by: 'Ann' }, 8_000],
    ['settle', {}],
  ] as never));

test('an inviter keeps no item that its guest has replaced before the two were mutuals', () =>
  expectToHold(FIRST_VISIT_SEED + 1_058, [
    ...forLabel.slice(0, 3),
    ['befriend', { by: 'Ann', whom: 'Bob' }],
    ['offer', { by: 'Bob', id: 1, n: 1, bytes: 2_000 }],
    ['leave', { by: 'Bob' }],
    ['come', { by: 'Ann' }],
    ['come', { by: 'Bob' }],
    ['configure', { by: 'Bob', tell: { label: 'close' } }],
    ['offer', { by: 'Bob', id: 1, n: 2, bytes: 2_000 }, 8_000],
    ['settle', {}],
  ] as never));

test('a reply arrives although an edit has turned its way back around', () =>
  expectToHold(FIRST_VISIT_SEED + 1_224, [
    ['addRelay', { relay: 'Ray' }],
    ...['Bob', 'Cat', 'Dan', 'Eve'].map((device) => ['add', { device }]),
    ...['Bob Cat', 'Bob Dan', 'Cat Eve', 'Dan Eve']
      .map((pair) => pair.split(' '))
      .map(([by, whom]) => ['befriend', { by, whom, together: true }]),
    ['leave', { by: 'Dan' }],
    ['offer', { by: 'Eve', id: 1, n: 1 }, 8_000],
    ['leave', { by: 'Cat' }],
    ['offer', { by: 'Eve', id: 1, n: 2 }],
    ['answer', { by: 'Bob', n: 3, to: 'Eve 1' }],
    ['come', { by: 'Dan' }],
    ['settle', {}],
  ] as never));
