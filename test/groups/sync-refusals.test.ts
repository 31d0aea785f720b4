import { expect, test } from '@jest/globals';
import { idOf, TestMember } from './members.ts';

test('a neighbour that refused a message gets one new hello at the next tick', () => {
  const [ann, bob] = [new TestMember(idOf(1)), idOf(2)];
  ann.sync.met(bob);
  ann.sync.refused(bob);
  for (const nowMs of [5_000, 10_000]) ann.sync.tick(nowMs);
  expect(ann.sent.map(({ message }) => message.type)).toEqual(['hello', 'hello']);
});
