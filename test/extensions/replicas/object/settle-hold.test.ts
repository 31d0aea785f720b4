import { expect, test } from '@jest/globals';
import { SettleHold } from '../../../../src/extensions/replicas/object/settle-hold.ts';

test.each([
  ['live calls', 63, 1],
  ['a backlog without end', 64, 30],
])('%s, %i in each tick, wait for %i', (_name, calls, expected) => {
  const hold = new SettleHold();
  let [timers, ticks] = [0, 0];
  do {
    timers += hold.extend(calls).length + hold.tick().length;
    ticks += 1;
  } while (hold.isActive);
  expect([ticks, timers]).toEqual([expected, expected]);
});
