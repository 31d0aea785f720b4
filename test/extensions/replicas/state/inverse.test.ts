import { expect, test } from '@jest/globals';
import { addInverse, type Inverse } from '../../../../src/extensions/replicas/state/inverse.ts';

test('a run of typed keys has one inverse, from its first key on', () => {
  const inverses: Inverse[] = [];
  for (const from of [0, 1, 2]) addInverse(inverses, { verb: 'cut', address: 'body', span: ['ann', from, 1] });
  expect(inverses).toEqual([{ verb: 'cut', address: 'body', span: ['ann', 0, 3] }]);
});
