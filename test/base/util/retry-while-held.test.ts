import { expect, test } from '@jest/globals';
import { isHeld, retryWhileHeld } from '../../../src/base/util/retry-while-held.ts';

test.each([
  ['EBUSY', 2, 'done', 150],
  ['EPERM', 5, 'done', 1_550],
  ['EBUSY', 6, 'EBUSY', 1_550],
  ['ENOSPC', 1, 'ENOSPC', 0],
])('work that fails with %s %i times ends as %s after %i ms', async (code, failures, outcome, totalMs) => {
  let [tries, waitedMs] = [0, 0];
  const work = (): string => {
    if ((tries += 1) <= failures) throw Object.assign(new Error(code), { code });
    return 'done';
  };
  const retried = retryWhileHeld(work, isHeld, (ms) => Promise.resolve((waitedMs += ms)));
  expect([await retried.catch(({ message }: Error) => message), waitedMs]).toEqual([outcome, totalMs]);
});
