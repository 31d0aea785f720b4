import { expect, test } from '@jest/globals';
import { idOf, TestMember } from '../support/members.ts';

test('a neighbour that refused a message gets one new hello at the next tick', () => {
  const [ann, bob] = [new TestMember(idOf(1)), idOf(2)];
  ann.sync.met(bob);
  ann.sync.refused(bob);
  for (const nowMs of [5_000, 10_000]) ann.sync.tick(nowMs);
  expect(ann.sent.map(({ message }) => message.type)).toEqual(['hello', 'hello']);
});

test('a neighbour that sends no hello is greeted once more, and may answer both', () => {
  const [ann, bob] = [new TestMember(idOf(1)), idOf(2)];
  const hellosAfter = (ticks: number): number => {
    for (let i = 0; i < ticks; i += 1) ann.sync.tick(0);
    return ann.sent.filter(({ message }) => message.type === 'hello').length;
  };
  ann.sync.met(bob);
  expect([hellosAfter(2), hellosAfter(1), hellosAfter(10)]).toEqual([1, 2, 2]);
  for (let i = 0; i < 2; i += 1) ann.sync.received(bob, { type: 'hello', hash: 'other', status: null }, 0);
  expect(hellosAfter(10)).toBe(2);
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
