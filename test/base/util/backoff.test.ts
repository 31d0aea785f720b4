import { expect, test } from '@jest/globals';
import { backoff } from '../../../src/base/util/backoff.ts';

test('the delay doubles up to its cap, and stays there when the power of two overflows', () => {
  expect([0, 1, 2, 3, 5_000].map((doublings) => backoff(100, doublings, 500))).toEqual([100, 200, 400, 500, 500]);
});
