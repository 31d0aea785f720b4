import { expect, test } from '@jest/globals';
import { simulate } from '../../../src/tools/sim/index.ts';

test('removal: the removed member reads nothing new and takes nothing away, and a keeper who helps can only delay', () => {
  const result = simulate('removal', { messages: Number(process.env['MESSAGES'] ?? 90), seed: 7 });
  if (process.env['MESSAGES'] !== undefined) process.stderr.write(`${JSON.stringify(result, null, 1)}\n`);
  expect([result.read, result.lost, result.readWithHelp, result.lostWithHelp]).toEqual([0, 0, 0, 0]);
  expect(result.expected).toBeGreaterThan(300);
  expect(result.warnedShare).toBeGreaterThan(0.5);
});
