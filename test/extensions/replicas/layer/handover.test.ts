/** A page may close between the writes of two parts of one change. */
import { expect, test } from '@jest/globals';
import { Handover } from '../../../../src/extensions/replicas/layer/handover.ts';
import type { LogCall } from '../../../../src/base/unsaved.ts';

const first: LogCall = ['change', { id: 'large', at: 0 }];
const second: LogCall = ['change', { id: 'large', at: 1 }];

test.each([
  { whose: 'an own', own: [first, second], inherited: [], expected: { done: [first], adopted: [] } },
  { whose: 'an inherited', own: [], inherited: [first, second], expected: { done: [], adopted: [[second]] } },
])('the second part of $whose change is written if the log has only the first', ({ own, inherited, expected }) => {
  const handover = new Handover();
  handover.begin(own, inherited);
  handover.replayed(first[1]);
  expect(handover.end(own)).toEqual(expected);
});
