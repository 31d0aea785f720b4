import { expect, test } from '@jest/globals';
import { idOf, TestMember } from '../support/members.ts';

test('a neighbour that refused a message gets one new hello at the next tick', () => {
  const [ann, bob] = [new TestMember(idOf(1)), idOf(2)];
  ann.sync.met(bob);
  ann.sync.refused(bob);
  for (const nowMs of [5_000, 10_000]) ann.sync.tick(nowMs);
  expect(ann.sent.map(({ message }) => message.type)).toEqual(['hello', 'hello']);
});

test('a neighbour that greets a second time has lost its state, and is greeted again once', () => {
  const [ann, bob] = [new TestMember(idOf(1)), idOf(2)];
  const hellos = (): number => ann.sent.filter(({ message }) => message.type === 'hello').length;
  const greet = (nowMs: number): number => {
    ann.sync.received(bob, { type: 'hello', hash: 'other', status: null }, nowMs);
    for (const laterMs of [5_000, 10_000]) ann.sync.tick(nowMs + laterMs);
    return hellos();
  };
  ann.sync.met(bob);
  expect([greet(0), greet(20_000)]).toEqual([1, 2]);
});
