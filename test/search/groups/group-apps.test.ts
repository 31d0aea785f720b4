/** Shrunk histories in which an app in a group once broke a promise. */
import { test } from '@jest/globals';
import { expectToHold } from './expect-to-hold.ts';

test('an agent is told the content of a message whose device comes to count as another person', () =>
  expectToHold(243, [
    ['runInGroups', { as: 'agent' }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob', latest: 3 }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['backup', { by: 'Bob', file: 1 }],
    ['restore', { device: 'Bob2', file: 1 }, 300],
    ['callInGroup', { by: 'Bob2', group: 'trip', n: 50004 }, 40],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Bob', force: true }, 300],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob', as: 'trip' }],
  ]));

test('a newcomer holds no entry that a removed device has put into the old store of a keeper', () =>
  expectToHold(600_100_035, [
    ['runInGroups', { as: 'agent' }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['befriend', { by: 'Bob', whom: 'Kim' }],
    ['befriend', { by: 'Cat', whom: 'Kim' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['settle', {}],
    ['partition', { island: ['Ann'] }],
    ['callInGroup', { by: 'Bob', group: 'trip', n: 1 }, 3000],
    ['goOffline', { device: 'Bob' }],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Bob', force: true }],
    ['partition', { island: ['Bob'] }, 20000],
    ['callInGroup', { by: 'Bob', group: 'trip', n: 2 }, 10000],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }, 3000],
    ['settle', {}],
  ]));
