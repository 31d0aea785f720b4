import { expect, test } from '@jest/globals';
import { formatTime } from '../../../src/tools/cli/chat/format-time.ts';

const at = (day: number, hour: number): number => new Date(2026, 11, day, hour, 20).getTime();

test.each([
  ['Today, 07:20', at(24, 7)],
  ['Yesterday, 18:20', at(23, 18)],
  ['Sunday 20 December 2026, 18:20', at(20, 18)],
])('a message from before a gap says "%s"', (said, written) => {
  expect(formatTime(written, at(24, 9)).replace('Sunday,', 'Sunday')).toBe(said);
});
