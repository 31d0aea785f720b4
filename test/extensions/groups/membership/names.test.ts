/** What members are called. */
import { expect, test } from '@jest/globals';
import { Circle, type Member } from '../support/circle.ts';

test('members see a name in full, and a new one later', () => {
  const circle = new Circle('Ann', 'علی\u200cرضا', '\u{1fae9}');
  circle.pass(10_000);
  const [ann, ali] = circle.members as [Member, Member];
  for (const { names } of circle.members) expect(names).toEqual(['Ann', 'علی\u200cرضا', '\u{1fae9}'].sort());
  ali.name = 'Ali';
  ali.restart();
  circle.pass(10_000);
  expect(ann.names).toContain('Ali');
});

test('a name with a joiner can lose it again', () => {
  const circle = new Circle('Ann 👩\u200d💻', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  ann.name = 'Ann 👩💻';
  ann.restart();
  circle.pass(10_000);
  expect(bob.names).toEqual(['Ann 👩💻', 'Bob']);
});

test('somebody who chose a name while the clock was a year ahead can choose another one', () => {
  const circle = new Circle('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  for (const [name, aheadMs] of [
    ['Anna', 31_536_000_000],
    ['Annie', 0],
  ] as const) {
    Object.assign(ann, { name, aheadMs });
    ann.restart();
    circle.pass(10_000);
  }
  expect(bob.names).toEqual(['Annie', 'Bob']);
});

test('two devices of one person with different names do not correct each other without an end', () => {
  const circle = new Circle('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  circle.join("Bob's phone", bob);
  circle.pass(10_000);
  const before = ann.saved.get('roll');
  circle.pass(30_000);
  expect([ann.names, ann.saved.get('roll') === before]).toEqual([['Ann', "Bob's phone"], true]);
});
