import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../../src/base/ids.ts';
import {
  answered,
  claimed,
  dueMsOf,
  registered,
  rung,
  type Registered,
} from '../../../../../src/extensions/keepers/server/open/push/push-rules.ts';
import type { PushResult } from '../../../../../src/extensions/keepers/server/open/push/push-sender.ts';
import { targetOf } from './fake-push.ts';

const BOB = 'b'.repeat(64) as PeerId;
const HIDDEN = { target: targetOf('ann'), isVisible: false, hasSeen: false, blocked: [], unheard: [] };
const idle = registered(undefined, HIDDEN, 'a', 0);
const ring = (was: Registered | undefined) => rung(was, BOB, true, 0);

function attempt(was: Registered | undefined, result: PushResult): Registered | undefined {
  const claim = claimed(was, dueMsOf(was))!;
  return answered(claim, claim, result, dueMsOf(was));
}

/** The seconds between the attempts, for a device that is rung all the time. */
function waits(count: number, result: PushResult): number[] {
  let one = ring(idle);
  return Array.from({ length: count }, () => {
    const beforeMs = dueMsOf(one);
    one = ring(attempt(one, result));
    return (dueMsOf(one) - beforeMs) / 1_000;
  });
}

test('the pause after a push doubles from ten minutes to a day', () => {
  expect(waits(10, { outcome: 'sent' }).map((s) => s / 60)).toEqual([
    10, 20, 40, 80, 160, 320, 640, 1_280, 1_440, 1_440,
  ]);
});

test('refused pushes do not lengthen the pause', () => {
  expect(waits(3, { outcome: 'refused' })).toEqual([600, 600, 600]);
});

test.each(['ann', 'new'])('no visit brings the next request closer than a second, with the endpoint %s', (name) => {
  const page = { ...HIDDEN, target: targetOf(name), hasSeen: true };
  expect(dueMsOf(ring(registered(attempt(ring(idle), { outcome: 'sent' }), page, 'a', 1)))).toBe(1_000);
});

test('muted ids are saved as one text, in which two neighbours mute no third id', () => {
  const one = registered(undefined, { ...HIDDEN, blocked: ['aaaaabbbbb', 'bbbbbccccc'] }, 'a', 0);
  expect([typeof one.blocked, ring(one)?.isDue]).toEqual(['string', true]);
});

test('a busy service gets attempts for a day, and its Retry-After counts up to a day', () => {
  const hourly = Array<number>(23).fill(3_600);
  expect(waits(33, { outcome: 'busy' })).toEqual([10, 20, 40, 80, 160, 320, 640, 1_280, 2_560, ...hourly, 600]);
  expect([90_000, Infinity].flatMap((retryMs) => waits(1, { outcome: 'busy', retryMs }))).toEqual([90, 86_400]);
});

test.each([
  ['a hidden page that reconnects ends no pause', {}, 600_000],
  ['a visible page ends the pause, and holds the push back', { isVisible: true }, 46_000],
  ['a page that has shown everything cancels the push', { hasSeen: true }, Infinity],
])('%s', (_, page, dueMs) => {
  const paused = ring(attempt(ring(idle), { outcome: 'sent' }));
  expect(dueMsOf(registered(paused, { ...HIDDEN, ...page }, 'a', 1_000))).toBe(dueMs);
});

test('a late answer does not end a new subscription', () => {
  const claim = claimed(ring(idle), 0)!;
  const renewed = registered(claim, { ...HIDDEN, target: targetOf('new') }, 'a', 1);
  expect(answered(renewed, claim, { outcome: 'gone' }, 2)).toBe(renewed);
});

test('a blocked device never rings, and an unheard one only for what is no rumor', () => {
  const isDue = (list: string) =>
    [true, false].map((isRumor) => rung({ ...idle, [list]: [BOB.slice(0, 10)] }, BOB, isRumor, 0)!.isDue);
  expect([isDue('blocked'), isDue('unheard')]).toEqual([
    [false, false],
    [false, true],
  ]);
});
