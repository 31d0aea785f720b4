import { expect, test } from '@jest/globals';
import { pagesOf, trustIn } from '../../../src/extensions/outbox/backups/trust-pages.ts';

const friends = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => `${at}`.padStart(64, 'f'));

test('a reader takes the newest record of which it has all pages', () => {
  const [before, after] = [pagesOf(friends(900)), pagesOf(friends(899))];
  expect(after).toHaveLength(3);
  expect(trustIn([...before, ...after])).toEqual(friends(899));
  expect(trustIn([...before, ...after.slice(1)])).toEqual(friends(900));
  expect(trustIn([null, ['x', 0, 'y'], ...after.slice(0, -1)])).toBeUndefined();
});
