import { expect, test } from '@jest/globals';
import { sizeOf } from '../../../../src/extensions/replicas/layer/values.ts';

test('a size counts nested values, and stops just above its bound', () => {
  const value = { cards: [{ title: 'a' }, { title: 'b' }] };
  expect([sizeOf(value, 100), sizeOf(value, 3)]).toEqual([6, 4]);
});
