/** A short run of `npm run chaos -- surroundings`. */
import { expect, test } from '@jest/globals';
import { faultsOf } from './runs/surroundings.ts';
import { spawnFixture } from '../support/child.ts';

test('two friends hear each other, and a message of 100 KB, through a proxy that cuts long frames', async () => {
  const verdict = await spawnFixture('chaos/fixtures/surroundings', ['cuts frames']).next();
  expect(verdict).toMatchObject({
    ok: true,
    surroundings: { 'a proxy that cuts frames above 32 KiB': { ok: true, faults: [] } },
  });
});

test('the check finds messages that are missing, repeated or in another order', () => {
  const said = ['a', 'b', 'c'];
  const of = (...texts: string[]) => ({ heard: texts, history: texts });
  expect(faultsOf(said, [of('a', 'b', 'c'), of('a', 'b', 'c')], false)).toEqual([]);
  expect(faultsOf(said, [of('b', 'a', 'c'), of('b', 'a', 'c')], true)).toEqual([]);
  expect(faultsOf(said, [of('b', 'a', 'c'), of('b', 'a', 'c')], false)).toEqual([
    'Ann has the order 1 0 2, and Bob 1 0 2',
  ]);
  expect(
    faultsOf(
      said,
      [
        { heard: ['a', 'b', 'b'], history: said },
        { heard: said, history: ['a', 'c'] },
      ],
      true,
    ),
  ).toEqual([
    'Ann heard 0 1 1, and not each of 3 messages once',
    'Bob has 0 2, and not each of 3 messages once',
    'Ann has the order 0 1 2, and Bob 0 2',
  ]);
});
