/** Histories that once broke a promise, as `--shrink` printed them. */
import { test } from '@jest/globals';
import { expectToHold } from './expect-to-hold.ts';

test('a device that joins late marks nothing as read on its sibling', () =>
  expectToHold(502, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['open', { by: 'Bob', group: 'trip' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann', as: 'trip' }],
    ['send', { by: 'Ann', group: 'trip', n: 2 }],
    ['add', { device: 'Bob2' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Bob2' }],
    ['link', { by: 'Bob2', device: 'Bob' }],
  ]));

test('a device that merges its private group into a shared one marks nothing as read', () =>
  expectToHold(788, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['keepApart', {}],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann2', group: 'home' }],
    ['open', { by: 'Ann', group: 'home' }],
    ['join', { by: 'Ann', group: 'home', who: 'Bob', as: 'home' }],
    ['send', { by: 'Bob', group: 'home', n: 8 }],
    ['settle', { n: 100000 }],
  ]));

test('a link fails in time if the other device crashes after the yes', () =>
  expectToHold(350, [
    ['add', { device: 'Bob' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['crashAtWrite', { device: 'Bob2', write: 1, isWritten: false }],
    ['link', { by: 'Bob2', device: 'Bob3' }],
  ]));

test('a device returns to a group that it merged away while its sibling invited a friend', () =>
  expectToHold(598, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob', keep: 3 }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['settle', {}],
    ['link', { by: 'Ann2', device: 'Ann3' }, 40],
    ['open', { by: 'Ann2', group: 'home' }, 40],
    ['open', { by: 'Ann3', group: 'home' }],
    ['send', { by: 'Ann', group: 'trip', n: 21 }, 300],
    ['join', { by: 'Ann2', group: 'home', who: 'Bob' }],
    ['settle', { n: 100000 }],
  ]));

test('an agent gets the content of a revoked message that two devices copied in a merge', () =>
  expectToHold(108283, [
    ['runInGroups', { as: 'agent' }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['link', { by: 'Cat', device: 'Cat2' }],
    ['add', { device: 'Eve5' }],
    ['backup', { by: 'Eve5', file: 4 }],
    ['restore', { device: 'Eve2', file: 4 }],
    ['restore', { device: 'Eve3', file: 4 }],
    ['restore', { device: 'Eve4', file: 4 }],
    ['lose', { by: 'Eve2', device: 'Eve5' }],
    ['open', { by: 'Eve4', group: 'trip' }, 300],
    ['callInGroup', { by: 'Eve4', group: 'trip', n: 50011 }],
    ['send', { by: 'Eve4', group: 'trip', n: 6 }, 300],
    ['leave', { by: 'Eve2', group: 'trip' }],
    ['open', { by: 'Eve2', group: 'trip' }],
    ['leave', { by: 'Eve2', group: 'trip' }],
  ]));

test('a private group does not merge into one whose other member was let in by a removed device', () =>
  expectToHold(102532, [
    ['runInGroups', { as: 'object' }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['callInGroup', { by: 'Ann', group: 'trip', n: 50001 }, 300],
    ['close', { by: 'Ann', group: 'trip', opensAgain: false }],
    ['lose', { by: 'Bob', device: 'Bob2' }],
    ['close', { by: 'Ann2', group: 'trip', opensAgain: true }],
    ['callInGroup', { by: 'Ann2', group: 'trip', n: 50002 }],
    ['join', { by: 'Ann2', group: 'trip', who: 'Bob', as: 'trip' }, 300],
    ['lose', { by: 'Ann', device: 'Ann2' }],
    ['link', { by: 'Ann2', device: 'Ann' }],
    ['leave', { by: 'Ann', group: 'trip' }],
    ['settle', {}],
    ['open', { by: 'Ann', group: 'trip' }],
    ['callInGroup', { by: 'Ann', group: 'trip', n: 50004 }],
    ['lose', { by: 'Ann2', device: 'Ann' }],
    ['link', { by: 'Ann2', device: 'Ann' }],
  ]));

test('a device that rejoins a group under the name of a private one stays in it', () =>
  expectToHold(2208, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['leave', { by: 'Ann', group: 'trip' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['join', { by: 'Bob2', group: 'trip', who: 'Ann', as: 'trip' }, 300],
    ['open', { by: 'Ann2', group: 'trip' }],
    ['settle', { n: 100000 }],
  ]));

test('a member learns of a removal whose author was reinstated', () =>
  expectToHold(222, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['lose', { by: 'Ann2', device: 'Ann' }],
    ['link', { by: 'Ann2', device: 'Ann' }],
    ['stop', { device: 'Ann' }],
    ['start', { device: 'Ann' }],
    ['lose', { by: 'Ann', device: 'Ann2' }],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Bob', force: false }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['settle', { n: 100000 }],
  ]));

test('somebody invited by a removed member learns that it is out, also once that member is back', () =>
  expectToHold(2004, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['add', { device: 'Dan', keeps: true }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['keepApart', {}],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Bob', force: true }],
    ['join', { by: 'Bob', group: 'trip', who: 'Dan' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['settle', { n: 100000 }],
  ]));

test('two members who only ever knew the founder find each other after she has left', () =>
  expectToHold(629, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Cat' }],
    ['add', { device: 'Dan' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Dan' }],
    ['stop', { device: 'Dan' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat', as: 'trip' }],
    ['leave', { by: 'Ann', group: 'trip', everywhere: true }],
    ['settle', {}],
  ]));

test('two members find each other although removed devices are their only neighbours', () =>
  expectToHold(100572, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['add', { device: 'Bob2' }],
    ['handOver', { by: 'Ann2', group: 'trip', whom: 'Bob' }],
    ['stop', { device: 'Ann' }],
    ['visit', { device: 'Ann', n: 3 }],
    ['visit', { device: 'Ann', n: 4 }],
    ['stop', { device: 'Ann2' }],
    ['stop', { device: 'Bob' }],
    ['start', { device: 'Ann' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob2', as: 'trip' }],
    ['stop', { device: 'Bob2' }],
    ['stop', { device: 'Ann' }],
    ['visit', { device: 'Bob', n: 6 }],
    ['visit', { device: 'Bob2', n: 7 }],
    ['start', { device: 'Ann' }],
    ['link', { by: 'Ann', device: 'Ann3' }],
    ['stop', { device: 'Ann3' }],
    ['settle', {}],
    ['stop', { device: 'Bob2' }],
    ['start', { device: 'Bob2' }],
    ['stop', { device: 'Ann3' }],
    ['start', { device: 'Ann3' }],
    ['stop', { device: 'Bob2' }],
    ['open', { by: 'Ann3', group: 'home' }],
    ['stop', { device: 'Bob' }],
    ['start', { device: 'Bob2' }],
    ['start', { device: 'Bob' }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Ann2', force: true }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Bob2', force: true }],
    ['stop', { device: 'Bob2' }],
    ['start', { device: 'Bob2' }],
    ['takeTurns', { n: 2200 }],
    ['settle', { n: 100000 }],
  ]));

test('a newcomer sends the messages of its private group although a removed device is its neighbour', () =>
  expectToHold(102360, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['befriend', { by: 'Bob', whom: 'Kim' }],
    ['befriend', { by: 'Cat', whom: 'Kim' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Cat', force: false }],
    ['open', { by: 'Bob', group: 'trip' }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Ann', force: false }, 3000],
    ['sleep', { hours: 192 }, 3000],
    ['send', { by: 'Bob', group: 'trip', n: 7 }, 3000],
    ['join', { by: 'Ann2', group: 'trip', who: 'Cat', as: 'trip' }, 1000],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2' }, 3000],
    ['send', { by: 'Bob', group: 'trip', n: 8 }, 1000],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat' }, 300],
    ['edit', { by: 'Bob', group: 'trip', of: 8, n: 9 }, 3000],
    ['crashAtWrite', { device: 'Bob', write: 5, isWritten: true }, 3000],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat', as: 'trip' }, 300],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat', as: 'trip' }, 300],
    ['settle', { n: 2000 }, 300],
    ['show', { by: 'Cat', group: 'trip', n: 11 }, 3000],
    ['befriend', { by: 'Ann', whom: 'Kim' }, 1000],
    ['send', { by: 'Cat', group: 'trip', n: 12 }, 300],
    ['takeBack', { by: 'Ann2', group: 'trip', of: 2002 }, 3000],
    ['send', { by: 'Bob', group: 'trip', n: 13 }, 1000],
    ['join', { by: 'Cat', group: 'trip', who: 'Bob', as: 'trip' }],
    ['settle', { n: 2500 }],
  ]));

test('a device whose disk was full catches up with a restored one', () =>
  expectToHold(1323, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['backup', { by: 'Bob', file: 2 }],
    ['fillDisk', { device: 'Bob' }],
    ['restore', { device: 'Bob2', file: 2 }],
    ['restore', { device: 'Bob3', file: 2 }],
    ['backup', { by: 'Bob3', file: 4 }],
    ['restore', { device: 'Bob4', file: 4 }],
    ['broadcast', { by: 'Bob4', n: 12 }],
    ['settle', {}],
  ]));

test('a device catches up although a failed write made it lose a neighbour’s hello', () =>
  expectToHold(101237, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Bob', role: 'reader' }],
    ['settle', {}],
    ['setInviters', { by: 'Ann', group: 'trip', whom: 'Bob', inviters: 'admins' }, 40],
    ['fillDisk', { device: 'Bob' }],
    ['fillDisk', { device: 'Ann' }, 40],
    ['rename', { by: 'Bob', name: 'Bob 5' }],
    ['partition', { island: ['Bob'] }],
    ['send', { by: 'Ann', group: 'trip', n: 6 }],
    ['send', { by: 'Ann', group: 'trip', n: 8 }],
    ['heal', {}],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Bob' }, 40],
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Bob', role: 'reader' }],
    ['settle', { n: 100000 }],
  ]));

test('a lost device that accepts an invite does not let in the device that removed it', () =>
  expectToHold(103008, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['lose', { by: 'Bob', device: 'Bob2' }],
    ['leave', { by: 'Bob', group: 'trip' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['lose', { by: 'Bob2', device: 'Bob' }],
    ['settle', {}],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob', as: 'trip' }],
    ['settle', {}],
  ]));

test('a device that was removed and linked again can rotate the key', () =>
  expectToHold(3412, [
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['link', { by: 'Bob', device: 'Bob3' }],
    ['link', { by: 'Bob2', device: 'Bob4' }],
    ['lose', { by: 'Bob2', device: 'Bob3' }],
    ['lose', { by: 'Bob2', device: 'Bob4' }],
    ['lose', { by: 'Bob', device: 'Bob2' }, 300],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['lose', { by: 'Bob2', device: 'Bob' }],
  ]));

test('a device that was reinstated can rotate the key', () =>
  expectToHold(3423, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['add', { device: 'Cat', keeps: true }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }, 300],
    ['settle', {}],
    ['send', { by: 'Bob', group: 'trip', n: 1 }, 300],
    ['backup', { by: 'Bob', file: 2 }],
    ['backup', { by: 'Ann', file: 3 }, 3000],
    ['leave', { by: 'Cat', group: 'trip', everywhere: true }, 300],
    ['leave', { by: 'Ann', group: 'trip', everywhere: true }],
    ['restore', { device: 'Bob2', file: 2 }],
    ['restore', { device: 'Bob3', file: 2 }, 3000],
    ['remove', { by: 'Bob2', group: 'trip', whom: 'Bob', force: true }],
    ['join', { by: 'Bob3', group: 'trip', who: 'Bob' }, 3000],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Bob2', force: true }],
    ['send', { by: 'Bob', group: 'trip', n: 16 }],
  ]));

test('the last member to leave uses no message number again when a sibling brings it back', () =>
  expectToHold(2992, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['send', { by: 'Ann', group: 'trip', n: 1 }, 3000],
    ['send', { by: 'Bob', group: 'trip', n: 2 }],
    ['leave', { by: 'Bob', group: 'trip' }],
    ['settle', { n: 1300 }],
    ['lose', { by: 'Ann2', device: 'Ann' }, 300],
    ['leave', { by: 'Ann2', group: 'trip', everywhere: true }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['send', { by: 'Ann2', group: 'trip', n: 4 }],
    ['join', { by: 'Ann2', group: 'trip', who: 'Ann' }],
    ['takeBack', { by: 'Ann2', group: 'trip', of: 4 }, 3000],
  ]));

test('a friend who was kicked and has subscribed again gets missed rumors after the sender restarts', () =>
  expectToHold(109199, [
    ['runTips', { as: 'agent' }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Cat' }],
    ['link', { by: 'Cat', device: 'Cat2' }],
    ['configure', { by: 'Ann', change: { hear: 'anybody', tell: 'anybody' } }],
    ['befriend', { by: 'Ann', whom: 'Cat' }],
    ['lose', { by: 'Cat2', device: 'Cat' }],
    ['befriend', { by: 'Cat', whom: 'Ann' }],
    ['settle', {}],
    ['keepApart', {}],
    ['publish', { by: 'Cat', n: 14 }],
    ['takeTurns', { n: 2700 }],
    ['settle', { n: 100000 }],
  ]));

test('the changes of friends go on after a full disk', () =>
  expectToHold(2509, [
    ['runTips', { as: 'agent' }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Dan' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Dan' }, 300],
    ['fillDisk', { device: 'Dan' }, 1000],
    ['settle', {}],
    ['join', { by: 'Dan', group: 'trip', who: 'Bob', as: 'trip' }],
    ['publish', { by: 'Ann', n: 20 }, 1000],
  ]));

test('an agent gets the message of a sibling once, also if its own device counts as that person only later', () =>
  expectToHold(1012, [
    ['runInGroups', { as: 'agent' }],
    ['add', { device: 'Ann' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['settle', {}],
    ['callInGroup', { by: 'Ann', group: 'trip', n: 50003 }],
    ['lose', { by: 'Ann', device: 'Ann2' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['stop', { device: 'Ann2' }],
    ['start', { device: 'Ann2' }],
  ]));

test('a take-back by a sibling lasts when the author’s device is invited as another person', () =>
  expectToHold(1940, [
    ['add', { device: 'Ann', keep: 3, keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['add', { device: 'Cat', keeps: true }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['settle', {}],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat', as: 'trip' }],
    ['join', { by: 'Cat', group: 'trip', who: 'Ann', as: 'trip' }],
    ['loseFrames', { device: 'Bob2', link: 3, silenceMs: 0 }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['send', { by: 'Bob2', group: 'trip', n: 6 }],
    ['keepApart', {}, 300],
    ['invite', { by: 'Cat', group: 'trip', link: 8, people: 2 }, 300],
    ['join', { by: 'Bob', group: 'trip', who: 'Bob2' }, 300],
    ['settle', {}],
    ['takeBack', { by: 'Bob', group: 'trip', of: 6 }, 300],
    ['loseFrames', { device: 'Ann', link: 4, silenceMs: 0 }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Bob2', force: true }],
    ['settle', {}, 3000],
    ['send', { by: 'Cat', group: 'trip', n: 10 }, 3000],
    ['send', { by: 'Cat', group: 'trip', n: 14 }, 3000],
    ['loseFrames', { device: 'Bob2', link: 2, silenceMs: 2000 }, 3000],
    ['send', { by: 'Cat', group: 'trip', n: 16 }, 3000],
    ['send', { by: 'Cat', group: 'trip', n: 17 }, 3000],
    ['accept', { by: 'Bob2', link: 8 }],
  ]));

test('a message that two devices copied in a merge shows once after one is invited as another person', () =>
  expectToHold(104515, [
    ['add', { device: 'Ann', keep: 8 }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['open', { by: 'Bob', group: 'trip' }],
    ['settle', { n: 1400 }],
    ['settle', { n: 1600 }],
    ['takeTurns', { n: 1700 }],
    ['settle', {}],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann', as: 'trip' }, 40],
    ['stop', { device: 'Ann2' }, 40],
    ['stop', { device: 'Bob' }],
    ['visit', { device: 'Ann2', n: 18 }],
    ['settle', {}],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Ann', force: true }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2', as: 'trip' }],
  ]));

test('devices that a suspended one let in are suspended too, and sign no removal that would not count', () =>
  expectToHold(3658, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Bob', whom: 'Kim' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['settle', {}],
    ['keepApart', {}],
    ['send', { by: 'Bob', group: 'trip', n: 1 }, 300],
    ['lose', { by: 'Bob2', device: 'Bob' }, 300],
    ['link', { by: 'Bob', device: 'Bob3' }, 300],
    ['lose', { by: 'Bob3', device: 'Bob2' }],
    ['leave', { by: 'Ann', group: 'trip', everywhere: true }],
    ['join', { by: 'Bob2', group: 'trip', who: 'Bob' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['sleep', { hours: 768 }],
    ['settle', { n: 2700 }],
  ]));

test('a goodbye keeps a removal that a later one replaced', () =>
  expectToHold(4042, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Ann', force: true }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Bob2', force: true }, 3000],
    ['join', { by: 'Ann2', group: 'trip', who: 'Bob' }],
    ['stop', { device: 'Bob' }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Bob', force: true }],
    ['leave', { by: 'Ann2', group: 'trip' }],
    ['start', { device: 'Bob' }, 300],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2', as: 'trip' }],
    ['settle', { n: 100000 }],
  ]));

test('a device that keeps fewer messages than there are people does not drop the one that it just sent', () =>
  expectToHold(3730, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat', latest: 3 }],
    ['add', { device: 'Dan', keep: 3 }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Dan' }],
    ['absence', { visitors: [], everyDays: 24, times: 4 }],
    ['visit', { device: 'Dan', n: 18 }],
    ['takeTurns', { n: 2900 }],
  ]));

test('a user who left with a device that never opened the group is not taken for a removed person', () =>
  expectToHold(101958, [
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Bob2', group: 'home' }],
    ['link', { by: 'Bob', device: 'Bob3' }],
    ['keepApart', {}],
    ['open', { by: 'Bob', group: 'trip' }],
    ['join', { by: 'Bob2', group: 'home', who: 'Bob' }],
    ['leave', { by: 'Bob', group: 'trip', everywhere: true }],
    ['join', { by: 'Bob2', group: 'trip', who: 'Bob' }],
  ]));

test('a device that joins a sibling’s group by itself does not undo that the sibling left it', () =>
  expectToHold(5002, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann2', group: 'home' }],
    ['goOffline', { device: 'Ann2' }],
    ['goOffline', { device: 'Ann' }],
    ['open', { by: 'Ann', group: 'home' }],
    ['link', { by: 'Ann2', device: 'Ann3' }],
    ['leave', { by: 'Ann2', group: 'home', everywhere: true }],
    ['settle', { n: 100000 }],
  ]));

test('a message that is taken back while it waits to move to another group stays away', () =>
  expectToHold(6860, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['loseFrames', { device: 'Ann2', link: 0, silenceMs: 0 }],
    ['open', { by: 'Ann', group: 'trip' }, 300],
    ['send', { by: 'Ann', group: 'trip', n: 1 }],
    ['open', { by: 'Ann2', group: 'trip' }, 300],
    ['open', { by: 'Ann2', group: 'trip' }, 300],
    ['takeBack', { by: 'Ann', group: 'trip', of: 1 }],
    ['open', { by: 'Ann', group: 'trip' }, 300],
  ]));

test('accept does not take along a replica that was shared in a private group of the inviter’s name', () =>
  expectToHold(105363, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['open', { by: 'Bob', group: 'home' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['share', { by: 'Bob', group: 'home', n: 8 }],
    ['open', { by: 'Ann', group: 'home' }, 300],
    ['join', { by: 'Ann2', group: 'home', who: 'Bob' }],
    ['backup', { by: 'Ann', file: 10 }],
    ['restore', { device: 'Ann3', file: 10 }, 3000],
    ['share', { by: 'Ann3', group: 'home', n: 19 }, 300],
  ]));

test('accept does not take along a private group that a sibling brings during the call', () =>
  expectToHold(9688, [
    ['runInGroups', { as: 'agent' }],
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['keepApart', {}],
    ['open', { by: 'Bob', group: 'home' }],
    ['send', { by: 'Bob', group: 'home', n: 2 }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann2', group: 'home' }],
    ['join', { by: 'Ann2', group: 'home', who: 'Bob' }],
    ['stop', { device: 'Ann' }],
    ['start', { device: 'Ann' }],
    ['callInGroup', { by: 'Ann2', group: 'trip', n: 50017 }, 300],
    ['join', { by: 'Bob', group: 'home', who: 'Ann', as: 'home' }],
    ['send', { by: 'Ann2', group: 'home', n: 16 }],
    ['settle', { n: 100000 }],
  ]));

test('a link and a sibling’s note of the same group do not both start it', () =>
  expectToHold(7108, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['keepApart', {}],
    ['link', { by: 'Bob2', device: 'Bob3' }],
    ['open', { by: 'Bob3', group: 'home' }],
    ['open', { by: 'Ann', group: 'home' }, 3000],
    ['join', { by: 'Ann', group: 'home', who: 'Bob2', as: 'home' }, 3000],
    ['join', { by: 'Bob2', group: 'home', who: 'Bob3', as: 'home' }],
  ]));

test('an owner learns of the handover by a device that she has removed meanwhile', () =>
  expectToHold(100205, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['keepApart', {}],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Ann2', force: false }],
    ['handOver', { by: 'Ann2', group: 'trip', whom: 'Bob' }],
    ['join', { by: 'Ann2', group: 'trip', who: 'Bob' }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Ann2', force: true }],
    ['destroy', { device: 'Ann2' }],
    ['settle', { n: 100000 }],
  ]));

test('an owner learns of a handover by a device whose admission she has revoked', () =>
  expectToHold(108083, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat' }, 300],
    ['backup', { by: 'Ann', file: 10 }],
    ['link', { by: 'Bob', device: 'Bob2' }, 3000],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Bob' }, 3000],
    ['handOver', { by: 'Bob2', group: 'trip', whom: 'Cat' }, 3000],
    ['takeTurns', { n: 2700 }],
    ['restore', { device: 'Ann2', file: 10 }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Ann', force: true }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Bob', force: true }],
    ['settle', {}],
  ]));

test('an owner who has removed both parties to a handover need not see it as a proposal', () =>
  expectToHold(108083, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat' }, 300],
    ['backup', { by: 'Ann', file: 10 }],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Bob' }],
    ['takeTurns', { n: 2700 }],
    ['restore', { device: 'Ann2', file: 10 }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Ann', force: true }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Bob', force: true }],
    ['settle', {}],
  ]));

test('a statement that a neighbour announces while its empty answer is on the way still arrives', () =>
  expectToHold(100456, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Cat' }],
    ['settle', {}],
    ['handOver', { by: 'Cat', group: 'trip', whom: 'Bob' }],
    ['sendPhoto', { by: 'Bob', group: 'trip', n: 22, kiB: 90 }, 40],
    ['sendPhoto', { by: 'Bob', group: 'trip', n: 23, kiB: 45 }, 40],
    ['handOver', { by: 'Bob', group: 'trip', whom: 'Cat' }],
    ['settle', { n: 100000 }],
  ]));

test('a file that was lost when its sender left is not expected at a keeper after the sender returns', () =>
  expectToHold(107725, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['stop', { device: 'Kim' }],
    ['stop', { device: 'Bob' }],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 10, kiB: 30 }],
    ['leave', { by: 'Ann', group: 'trip', everywhere: true }],
    ['copyDirectory', { device: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann' }],
    ['takeTurns', { n: 2600 }],
  ]));

test('a device that is both linked by an admin and invited becomes one person with its siblings', () =>
  expectToHold(104450, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Cat' }],
    ['link', { by: 'Cat', device: 'Cat2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat', as: 'trip' }, 3000],
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Cat2', role: 'admin' }],
    ['partition', { island: ['Ann', 'Bob', 'Cat'] }],
    ['link', { by: 'Cat2', device: 'Cat3' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat3', as: 'home' }],
    ['settle', {}],
  ]));

test('a device that takes over, and is then claimed by its sibling, shows as the owner', () =>
  expectToHold(100522, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['leave', { by: 'Bob2', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob2', as: 'trip' }],
    ['takeOver', { by: 'Bob2', group: 'trip' }],
  ]));

test('after a restart, a message sorts behind those from before an old copy was put back', () =>
  expectToHold(100547, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['copyDirectory', { device: 'Bob' }],
    ['send', { by: 'Bob', group: 'trip', n: 2 }],
    ['send', { by: 'Bob', group: 'trip', n: 4 }, 300],
    ['send', { by: 'Bob', group: 'trip', n: 5 }],
    ['putCopyBack', { device: 'Bob' }],
    ['send', { by: 'Bob', group: 'trip', n: 8 }],
    ['settle', {}],
    ['takeTurns', { n: 1900 }],
  ]));

test('members who are not pals meet again after an upgrade', () =>
  expectToHold(100584, [
    ['add', { device: 'Ann', keep: 8 }],
    ['add', { device: 'Bob', latest: 3 }],
    ['add', { device: 'Cat', keep: 3 }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann', as: 'trip' }],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Bob', force: true }, 300],
    ['upgrade', { by: 'Cat', group: 'trip' }],
    ['settle', {}],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Cat' }],
    ['settle', {}],
    ['remove', { by: 'Cat', group: 'trip', whom: 'Ann', force: true }],
    ['settle', {}],
  ]));

test('a removed person may miss an upgrade by the last member, who then leaves', () =>
  expectToHold(104522, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Bob', group: 'home' }],
    ['stop', { device: 'Ann' }],
    ['join', { by: 'Bob', group: 'home', who: 'Ann2', as: 'home' }, 3000],
    ['remove', { by: 'Bob', group: 'home', whom: 'Ann', force: false }],
    ['upgrade', { by: 'Bob', group: 'home' }],
    ['leave', { by: 'Bob', group: 'home' }],
    ['settle', {}],
  ]));

test('an offline device may miss an upgrade by its sibling, which then leaves on all devices', () =>
  expectToHold(105118, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['open', { by: 'Bob2', group: 'home' }],
    ['leave', { by: 'Bob2', group: 'trip' }],
    ['stop', { device: 'Ann' }],
    ['join', { by: 'Bob2', group: 'home', who: 'Bob', as: 'trip' }],
    ['start', { device: 'Ann' }],
    ['open', { by: 'Bob2', group: 'trip' }],
    ['befriend', { by: 'Bob', whom: 'Ann' }],
    ['stop', { device: 'Bob2' }],
    ['upgrade', { by: 'Bob', group: 'trip-2' }],
    ['leave', { by: 'Bob', group: 'trip-2', everywhere: true }],
    ['settle', { n: 100000 }],
  ]));

test('the last member may return with a goodbye that ends what its removed device has granted since', () =>
  expectToHold(106202, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keep: 8, keeps: true }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['settle', {}],
    ['leave', { by: 'Ann', group: 'trip', everywhere: true }],
    ['settle', {}],
    ['join', { by: 'Ann2', group: 'trip', who: 'Bob', as: 'trip' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann', as: 'trip' }],
    ['settle', {}],
  ]));

test('a restored device may lack the messages that were evicted before its backup', () =>
  expectToHold(108253, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob', keep: 3 }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['send', { by: 'Ann', group: 'trip', n: 1 }],
    ['send', { by: 'Ann', group: 'trip', n: 2 }],
    ['send', { by: 'Ann', group: 'trip', n: 3 }],
    ['send', { by: 'Ann', group: 'trip', n: 4 }, 300],
    ['backup', { by: 'Bob', file: 5 }],
    ['restore', { device: 'Bob2', file: 5 }],
    ['settle', { n: 100000 }],
  ]));

test('a revoked backup that can reach nobody breaks no promise', () =>
  expectToHold(100673, [
    ['add', { device: 'Ann', latest: 3 }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['backup', { by: 'Ann', file: 3 }],
    ['revoke', { by: 'Ann', file: 3 }],
    ['settle', { n: 1600 }],
    ['destroy', { device: 'Ann' }],
    ['restore', { device: 'Ann3', file: 3 }],
    ['settle', {}],
  ]));

test('two devices from a revoked backup may share its key once all members are destroyed', () =>
  expectToHold(100673, [
    ['add', { device: 'Ann', latest: 3 }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['upgrade', { by: 'Ann', group: 'trip' }, 1000],
    ['backup', { by: 'Ann', file: 3 }],
    ['revoke', { by: 'Ann', file: 3 }],
    ['restore', { device: 'Ann2', file: 3 }],
    ['settle', {}],
    ['destroy', { device: 'Ann' }],
    ['destroy', { device: 'Ann2' }],
    ['restore', { device: 'Ann3', file: 3 }],
    ['settle', {}],
  ]));

test('a handover by a removed device to somebody whom only it has admitted splits the reigns, and nothing else', () =>
  expectToHold(101608, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['keepApart', {}],
    ['upgrade', { by: 'Ann', group: 'trip' }, 300],
    ['leave', { by: 'Ann', group: 'trip', successor: 'Bob2' }, 300],
    ['join', { by: 'Bob2', group: 'trip', who: 'Ann' }, 300],
    ['open', { by: 'Bob', group: 'home' }, 300],
    ['leave', { by: 'Ann', group: 'trip' }, 300],
    ['join', { by: 'Bob2', group: 'trip', who: 'Ann' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['send', { by: 'Bob', group: 'trip', n: 18 }, 300],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Bob2', force: true }],
    ['send', { by: 'Bob', group: 'home', n: 19 }, 300],
    ['handOver', { by: 'Bob2', group: 'trip', whom: 'Ann2' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2' }],
    ['settle', { n: 100000 }],
  ]));

test('an undone removal of somebody with an open invite link throws no error', () =>
  expectToHold(101301, [
    ['add', { device: 'Ann', latest: 3, keeps: true }],
    ['add', { device: 'Bob', latest: 3, keeps: true }],
    ['add', { device: 'Cat', latest: 3, keeps: true }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['upgrade', { by: 'Bob', group: 'trip' }],
    ['join', { by: 'Ann2', group: 'trip', who: 'Cat', anyMember: true }],
    ['partition', { island: ['Ann', 'Cat', 'Ann2'] }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Bob', force: false }],
    ['takeOver', { by: 'Bob', group: 'trip' }],
    ['invite', { by: 'Cat', group: 'trip', link: 12, people: 1, anyMember: true }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Cat', force: true }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob', as: 'trip', anyMember: true }],
    ['handOver', { by: 'Bob', group: 'trip', whom: 'Ann' }],
  ]));

test('a key rotation beside the followers of another owner breaks no invariant', () =>
  expectToHold(101670, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat' }],
    ['keepApart', {}],
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Cat', role: 'admin' }],
    ['takeOver', { by: 'Bob', group: 'trip' }],
    ['setInviters', { by: 'Ann', group: 'trip', whom: 'Cat', inviters: 'admins' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['remove', { by: 'Bob2', group: 'trip', whom: 'Cat', force: true }],
    ['join', { by: 'Bob2', group: 'trip', who: 'Cat' }],
    ['settle', { n: 100000 }],
  ]));

test('messages may stall for a member whom the followers of another owner have removed', () =>
  expectToHold(102190, [
    ['runInGroups', { as: 'object' }],
    ['add', { device: 'Ann', latest: 3 }],
    ['add', { device: 'Bob', keep: 3 }],
    ['add', { device: 'Cat' }],
    ['add', { device: 'Dan' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Dan' }, 300],
    ['absence', { visitors: ['Dan'], everyDays: 14, times: 1 }],
    ['start', { device: 'Dan' }],
    ['upgrade', { by: 'Dan', group: 'trip' }],
    ['copyDirectory', { device: 'Bob' }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Cat', force: true }],
    ['start', { device: 'Cat' }, 3000],
    ['takeOver', { by: 'Bob', group: 'trip' }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Ann', force: true }],
    ['start', { device: 'Ann2' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2', as: 'trip', anyMember: true }],
    ['remove', { by: 'Ann2', group: 'trip', whom: 'Ann', force: false }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Ann2', force: true }],
    ['join', { by: 'Dan', group: 'trip', who: 'Cat', as: 'trip', anyMember: true }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Cat', force: true }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2', anyMember: true }],
    ['callInGroup', { by: 'Ann2', group: 'trip', n: 50012 }],
    ['settle', { n: 100000 }],
  ]));

test('a device that took over, left and is admitted again follows the owner of its inviter', () =>
  expectToHold(103008, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['keepApart', {}],
    ['takeOver', { by: 'Bob', group: 'trip' }],
    ['leave', { by: 'Bob', group: 'trip' }],
    ['settle', {}],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob', as: 'trip' }],
    ['settle', {}],
  ]));

test('a device that took over while its sibling left everywhere follows its inviter’s owner when it returns', () =>
  expectToHold(108898, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['keepApart', {}],
    ['open', { by: 'Bob', group: 'trip' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Ann2', as: 'trip' }],
    ['takeOver', { by: 'Ann', group: 'trip' }],
    ['leave', { by: 'Ann2', group: 'trip', everywhere: true }],
    ['settle', {}],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2' }],
    ['settle', {}],
  ]));

test('a creator who was removed and is invited again uses no message number twice', () =>
  expectToHold(103368, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['send', { by: 'Ann', group: 'trip', n: 3 }],
    ['leave', { by: 'Ann2', group: 'trip', everywhere: true }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann', as: 'trip' }],
    ['send', { by: 'Ann', group: 'trip', n: 4 }],
    ['send', { by: 'Ann', group: 'trip', n: 5 }, 300],
  ]));

test('a neighbour whose address record expires while the node sleeps stays a known member', () =>
  expectToHold(101420, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['link', { by: 'Cat', device: 'Cat2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat2', anyMember: true }],
    ['lose', { by: 'Cat', device: 'Cat2' }],
    ['absence', { visitors: [], everyDays: 26, times: 1 }],
    ['start', { device: 'Bob' }],
    ['start', { device: 'Cat' }],
    ['join', { by: 'Cat', group: 'trip', who: 'Bob', as: 'home', anyMember: true }],
    ['start', { device: 'Cat2' }, 1000],
    ['start', { device: 'Ann' }, 3000],
    ['destroy', { device: 'Cat' }],
    ['sleep', { hours: 192 }],
    ['close', { by: 'Bob', group: 'home', opensAgain: true }],
    ['upgrade', { by: 'Bob', group: 'home' }],
    ['settle', { n: 100000 }],
  ]));

test('a device that a reader admitted again learns that it is out', () =>
  expectToHold(105630, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', latest: 3, keeps: true }],
    ['add', { device: 'Cat', keeps: true }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }],
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Cat', role: 'admin' }],
    ['leave', { by: 'Ann', group: 'trip' }],
    ['goOffline', { device: 'Cat' }],
    ['setRole', { by: 'Cat', group: 'trip', whom: 'Bob', role: 'reader' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann', as: 'trip' }],
    ['settle', {}],
  ]));

test("a device that a reader's second device admitted again learns that it is out", () =>
  expectToHold(105630, [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', latest: 3, keeps: true }],
    ['add', { device: 'Cat', keeps: true }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['settle', {}],
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Cat', role: 'admin' }],
    ['leave', { by: 'Ann', group: 'trip' }],
    ['goOffline', { device: 'Cat' }],
    ['setRole', { by: 'Cat', group: 'trip', whom: 'Bob', role: 'reader' }],
    ['join', { by: 'Bob2', group: 'trip', who: 'Ann', as: 'trip' }],
    ['settle', {}],
  ]));

test('a photo is sent after a full disk has kept another group from starting', () =>
  expectToHold(7300418, [
    ['add', { device: 'Ann', latest: 3 }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['stop', { device: 'Ann' }, 3000],
    ['open', { by: 'Bob', group: 'home' }, 300],
    ['fillDisk', { device: 'Ann2' }],
    ['join', { by: 'Bob', group: 'home', who: 'Ann2' }],
    ['freeDisk', { device: 'Ann2' }],
    ['sendPhoto', { by: 'Ann2', group: 'trip', n: 10, kiB: 30 }],
  ]));

test('anti-entropy goes on with a neighbour after a packet has timed out on a link that lasts', () =>
  expectToHold(9381187, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['writeDocument', { by: 'Bob', group: 'trip', name: 'list', n: 70003, closes: true }],
    ['openDocument', { by: 'Ann', group: 'trip', name: 'list' }],
    ['sleep', { hours: 768 }],
    ['settle', { n: 100000 }],
  ]));

test('a private group that two devices bring along as different people shows once', () =>
  expectToHold(9381542, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['settle', { n: 1200 }],
    ['lose', { by: 'Ann2', device: 'Ann' }],
    ['open', { by: 'Bob', group: 'trip' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann2', as: 'trip' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Ann', as: 'trip' }],
  ]));

test('a former owner who has left, and missed a takeover, returns by the new owner’s link', () =>
  expectToHold(841100029, [
    ['add', { device: 'Ray', isKeeper: true, isForAnybody: true }],
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['add', { device: 'Dan' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Dan' }],
    ['upgrade', { by: 'Bob', group: 'trip' }],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Cat' }],
    ['leave', { by: 'Ann', group: 'trip' }],
    ['setRole', { by: 'Cat', group: 'trip', whom: 'Dan', role: 'reader' }],
    ['takeOver', { by: 'Dan', group: 'trip' }],
    ['joinLater', { by: 'Dan', group: 'trip', who: 'Ann', as: 'trip', hours: 1 }],
  ]));

test('a call that waits for an inviter who was removed meanwhile ends', () =>
  expectToHold(841100034, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Dan' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Dan' }],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Dan' }],
    ['settle', {}],
    ['remove', { by: 'Dan', group: 'trip', whom: 'Bob', force: true }],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Dan' }],
    ['remove', { by: 'Dan', group: 'trip', whom: 'Ann', force: true }],
    ['joinLater', { by: 'Ann', group: 'trip', who: 'Bob', as: 'trip', hours: 30 }],
  ]));

test('a removed device that waits for a friend’s link ends its wait', () =>
  expectToHold(841100042, [
    ['add', { device: 'Ray', isKeeper: true, isForAnybody: true }],
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['befriendLater', { by: 'Ann', whom: 'Bob', hours: 0, restart: 'stop' }],
    ['lose', { by: 'Ann2', device: 'Ann' }],
    ['befriendLater', { by: 'Ann', whom: 'Bob', hours: 30, write: 2 }],
  ]));

test('a readmitted member does not return to her own takeover when her remover leaves', () =>
  expectToHold(600187058, [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }, 300],
    ['goOffline', { device: 'Cat' }],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Cat', force: true }],
    ['takeOver', { by: 'Cat', group: 'trip' }],
    ['settle', {}],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob', as: 'trip' }],
    ['leave', { by: 'Ann', group: 'trip', everywhere: true }],
    ['settle', {}],
  ]));

test('a member that evicts chat gets the calls that a new invite has revived', () =>
  expectToHold(600187057, [
    ['runInGroups', { as: 'object' }],
    ['add', { device: 'Ann', keep: 3, keeps: true }],
    ['add', { device: 'Bob', keep: 3, keeps: true }],
    ['add', { device: 'Cat', latest: 3, keeps: true }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['befriend', { by: 'Bob', whom: 'Kim' }],
    ['befriend', { by: 'Cat', whom: 'Kim' }],
    ['link', { by: 'Cat', device: 'Cat2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat' }, 300],
    ['settle', {}],
    ['callInGroup', { by: 'Cat2', group: 'trip', n: 50002 }, 3000],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Cat2', force: true }],
    ['callInGroup', { by: 'Cat2', group: 'trip', n: 50004 }],
    ['settle', {}],
    ['send', { by: 'Ann', group: 'trip', n: 1 }, 1000],
    ['edit', { by: 'Ann', group: 'trip', of: 1, n: 2 }, 1000],
    ['callInGroup', { by: 'Ann', group: 'trip', n: 50007 }, 3000],
    ['join', { by: 'Ann', group: 'trip', who: 'Cat2' }],
    ['send', { by: 'Cat2', group: 'trip', n: 7 }],
    ['edit', { by: 'Cat2', group: 'trip', of: 7, n: 9 }],
    ['takeBack', { by: 'Cat2', group: 'trip', of: 7 }],
    ['settle', { n: 100000 }],
  ]));
