/** A fast run of `npm run chaos -- proxy`, which kills a proxy. */
import { describe, expect, test } from '@jest/globals';
import { verdictOf } from './runs/proxy.ts';
import { spawnFixture } from '../support/child.ts';

// Embargoes then last 0.25 to 5.5 s.
const SPEED = '20';

describe('the loss of a proxy', () => {
  test.each(['true', 'stem'])('with pass %s, every rumor arrives once even if a proxy is killed', async (pass) => {
    const verdict = await spawnFixture('chaos/fixtures/proxy', [pass, '200', SPEED]).next();
    expect(verdict).toMatchObject({ ok: true, said: 200, lost: [], twice: [] });
  });
});

test('the verdict finds rumors that are missing, repeated or late', () => {
  const wanted = (node: number): readonly string[] => (node === 0 ? ['1/1', '1/3'] : ['0/0']);
  const fine = { times: 1, afterMs: 40 };
  expect(verdictOf([{ '1/1': fine, '1/3': fine }, { '0/0': fine }], wanted)).toEqual({
    ok: true,
    lost: [],
    twice: [],
    byEmbargo: 0,
    slowestMs: 40,
  });
  expect(verdictOf([{ '1/1': { times: 2, afterMs: 9_000 } }, { '0/0': fine }], wanted)).toEqual({
    ok: false,
    lost: ['0 1/3'],
    twice: ['0 1/1'],
    byEmbargo: 1,
    slowestMs: 9_000,
  });
});
