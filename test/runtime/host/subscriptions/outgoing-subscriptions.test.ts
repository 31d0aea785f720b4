import { beforeEach, expect, test } from '@jest/globals';
import {
  OutgoingSubscriptions,
  type Watch,
} from '../../../../src/runtime/host/subscriptions/outgoing-subscriptions.ts';
import type { PeerId } from '../../../../src/base/ids.ts';

const NAME = { wire: '/w', peer: 'a'.repeat(64) as PeerId, agent: 'radio' };

let watches: OutgoingSubscriptions;
let ended: string[];
beforeEach(() => {
  watches = new OutgoingSubscriptions();
  ended = [];
});

function begin(name: string, path = '/live'): Watch | undefined {
  const watch = watches.begin(NAME, path);
  if (watch !== undefined) watch.end = () => void ended.push(name);
  return watch;
}

test('watching again does nothing, unless the path is another', () => {
  const first = begin('first');
  expect(begin('again')).toBeUndefined();
  expect(begin('other', '/news')).toBeDefined();
  expect([ended, first?.left]).toEqual([['first'], true]);
});

test('watching again after a kick begins a new subscription', () => {
  const first = begin('first');
  if (first !== undefined) first.kicked = true;
  const second = begin('second');
  expect([first?.left, second?.left, ended]).toEqual([true, false, []]);
  // The agent handles the old kick only now.
  if (first !== undefined) watches.forget(NAME, first);
  expect(begin('again')).toBeUndefined();
});

test('a subscription is forgotten once the agent has handled its end', () => {
  const first = begin('first');
  if (first !== undefined) watches.forget(NAME, first);
  expect(begin('second')).toBeDefined();
  expect([ended, first?.left]).toEqual([[], false]);
});

test('leaving twice ends a subscription once', () => {
  begin('first');
  watches.leave(NAME);
  watches.leave(NAME);
  watches.leaveAll();
  begin('second');
  watches.leaveAll();
  watches.leaveAll();
  expect(ended).toEqual(['first', 'second']);
});
