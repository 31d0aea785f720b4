import { expect, test } from '@jest/globals';
import { simulate } from '../../../src/tools/sim/index.ts';

test('keepers: one friend who is always on brings everything within a day, or as soon as people are online', () => {
  const result = simulate('keepers', { messages: Number(process.env['MESSAGES'] ?? 160), seed: 7 });
  if (process.env['MESSAGES'] !== undefined) process.stderr.write(`${JSON.stringify(result, null, 1)}\n`);
  expect(result.dailyAloneShare).toBeLessThan(0.25);
  expect(result.dailyShare).toBeGreaterThan(0.99);
  expect(result.anyHourShare).toBe(result.anyHourOnlineShare);
  expect(result.anyHourTwoDaysShare).toBe(1);
  expect(result.dailyPartTimeShare).toBeGreaterThan(0.3);
  expect([result.repeated, result.lost]).toEqual([0, 0]);
});
