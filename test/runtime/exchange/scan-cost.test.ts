import { expect, test } from '@jest/globals';
import { spawnFixture } from '../../support/child.ts';

test('a scan of a log that retains sixteen times as many rumors takes less than thirty times the steps', async () => {
  const counter = spawnFixture('runtime/exchange/fixtures/count-steps', ['1024', '16384']);
  const [small, large] = (await counter.next()) as readonly [number, number];
  expect(small).toBeGreaterThan(1_024);
  expect(large / small).toBeLessThan(30);
});
