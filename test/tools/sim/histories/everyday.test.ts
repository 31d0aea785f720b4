import { expect, test } from '@jest/globals';
import { expectToHold, run } from './expect-to-hold.ts';
import { FIRST_DIRECT_SEED, FIRST_EVERYDAY_SEED, FIRST_PASS_SEED, FIRST_POST_SEED } from './visits/seeds.ts';

/** @returns the kinds of things that were due in these histories */
async function dueIn(first: number, count: number): Promise<readonly string[]> {
  const due: string[] = [];
  for (let seed = first; seed < first + count; seed += 1) {
    const { violation, counts } = await run({ seed });
    expect([seed, violation]).toEqual([seed, undefined]);
    due.push(...Object.keys(counts).flatMap((name) => /^due\.(.*)/.exec(name)?.[1] ?? []));
  }
  return due;
}

test('the outbox keeps its word in one everyday history of each theme', async () => {
  const kinds = ['cleared', 'full', 'line', 'link', 'resumption', 'trim'];
  expect(await dueIn(FIRST_EVERYDAY_SEED, 10)).toEqual(expect.arrayContaining(kinds));
});

test('posts reach exactly their audiences in one history of each theme', async () => {
  expect(await dueIn(FIRST_POST_SEED, 5)).toEqual(expect.arrayContaining(['comment', 'post']));
});

test('nothing is lost or repeated under each setting of `pass`', async () => {
  expect(await dueIn(FIRST_PASS_SEED, 4)).toEqual(expect.arrayContaining(['post', 'rest', 'rumor', 'word']));
});

test('direct replies arrive once in one history of each theme', async () => {
  expect(await dueIn(FIRST_DIRECT_SEED, 3)).toEqual(expect.arrayContaining(['block', 'rest', 'word']));
});

test('a user with 150 absent friends forwards 80 withdrawals, and her app keeps working', () =>
  expectToHold(FIRST_EVERYDAY_SEED, [
    ['addRelay', { relay: 'Ray' }],
    ...['Ann', 'Bob', 'Cat'].map((device) => ['add', { device }]),
    ...['Bob', 'Cat'].flatMap((whom) => [
      ['befriend', { by: 'Ann', whom }],
      ['close', { by: whom }],
    ]),
    ['come', { by: 'Bob' }],
    ['repeat', { step: 'offer', by: 'Bob', count: 81, n: 1 }],
    ['close', { by: 'Bob' }],
    ['come', { by: 'Ann' }, 8_000],
    ['configure', { by: 'Ann', tell: 'targets' }],
    ['addAbsent', { by: 'Ann', count: 150 }],
    ['close', { by: 'Ann' }],
    ['come', { by: 'Cat' }],
    ['close', { by: 'Cat' }],
    ['come', { by: 'Bob' }],
    ['repeat', { step: 'withdraw', by: 'Bob', count: 80, n: 1 }],
    ['close', { by: 'Bob' }],
    ['come', { by: 'Ann' }],
    ['keepBusy', { by: 'Ann', offers: 1 }],
    ['say', { by: 'Ann', n: 100 }],
    ['close', { by: 'Ann' }],
    ['settle', {}],
  ] as never));

test.each([
  ['a visit that ends during an upload does not make the next one list its rumors again', FIRST_EVERYDAY_SEED + 89],
  ['a removed label takes back a post that another own device has uploaded', FIRST_POST_SEED + 51],
  ['an unsigned post that a friend brings to a second device stays within its audience', 192_000_069],
  ['a restored device gets the replies that reach the device of its backup', 182_000_030],
  ['an invite whose acceptance the relay has lost completes after its expiry', 182_000_138],
])('%s', async (_, seed) => {
  expect((await run({ seed })).violation).toBeUndefined();
});

test('an edit takes back an unread version that a friend had uploaded before its author did', () =>
  expectToHold(192_000_188, [
    ['addRelay', { relay: 'Ray' }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['add', { device: 'Dan' }],
    ['befriend', { by: 'Ann', whom: 'Bob', together: true }],
    ['befriend', { by: 'Ann', whom: 'Cat', together: true }],
    ['befriend', { by: 'Bob', whom: 'Dan', together: false }],
    ['befriend', { by: 'Cat', whom: 'Dan', together: false }],
    ['leave', { by: 'Dan' }],
    ['note', { by: 'Ann', n: 2 }],
    ['come', { by: 'Bob' }],
    ['note', { by: 'Bob', n: 6 }, 8000],
    ['leave', { by: 'Ann' }],
    ['note', { by: 'Bob', n: 12 }, 8000],
    ['come', { by: 'Dan' }, 8000],
  ] as never));

test('a post survives that one device narrows, and another widens before the first address is withdrawn there', () =>
  expectToHold(FIRST_PASS_SEED, [
    ['addRelay', { relay: 'Ray' }],
    ...['Ann', 'Bob'].map((device) => ['add', { device }]),
    ['befriend', { by: 'Ann', whom: 'Bob', together: true }, 8_000],
    ['link', { by: 'Ann', device: 'Ann2' }, 8_000],
    ['post', { by: 'Ann', id: 0, n: 1 }, 30_000],
    ['leave', { by: 'Bob' }, 8_000],
    ['post', { by: 'Ann', id: 0, n: 2, hops: 1 }, 8_000],
    ['post', { by: 'Ann2', id: 0, n: 3 }, 8_000],
    ['settle', {}],
  ] as never));
