/** Clocks of members that are wrong, or were. */
import { describe, expect, test } from '@jest/globals';
import { EphemeralLimiter } from '../../../../src/extensions/groups/presence/ephemeral-limiter.ts';
import type { GroupUpdate } from '../../../../src/extensions/groups/core/group-update-types.ts';
import { EphemeralSequenceNumbers } from '../../../../src/extensions/groups/presence/ephemeral-sequence-numbers.ts';
import { Keyring } from '../../../../src/extensions/groups/keys/keyring.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { Circle, CircleOfV2, Member, NOW } from '../support/circle.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const YEAR_MS = 365 * 24 * HOUR_MS;

/** @returns what everybody sees, also somebody who has just come */
const seenBy = (circle: Circle): unknown[] => {
  circle.join('Latecomer');
  return circle.members.map(({ texts }) => texts.join(' < '));
};

describe.each([
  ['protocol v2', CircleOfV2],
  ['protocol v3', Circle],
] as const)('with %s', (_rules, Group) => {
  describe('order', () => {
    test('a note from a year ahead stays before what its author wrote later, and moves nobody else', () => {
      const circle = new Group('Ann');
      const [ann] = circle.members as [Member];
      ann.aheadMs = YEAR_MS;
      ann.say('note');
      ann.aheadMs = 0;
      const bob = circle.join('Bob');
      for (const [member, text] of [
        [ann, 'question 1'],
        [bob, 'answer 1'],
        [ann, 'question 2'],
        [bob, 'answer 2'],
      ] as const) {
        circle.nowMs += MINUTE_MS;
        member.say(text);
      }
      const seen = new Set(seenBy(circle));
      expect([...seen]).toEqual(['note < question 1 < answer 1 < question 2 < answer 2']);
      const { snapshot: all } = bob.core;
      expect(all).toMatchObject({ entries: expect.arrayContaining([expect.objectContaining({ at: circle.nowMs })]) });
    });

    test('an answer comes after a question from a clock that was hours ahead, and so does what follows', () => {
      const circle = new Group('Ann', 'Bob');
      const [ann, bob] = circle.members as [Member, Member];
      ann.aheadMs = 5 * HOUR_MS;
      ann.say('question');
      ann.aheadMs = 0;
      bob.say('answer');
      ann.restart();
      ann.say('thanks');
      expect([...new Set(seenBy(circle))]).toEqual(['question < answer < thanks']);
    });

    test('a device whose clock lost its battery puts its messages after what it has seen', () => {
      const circle = new Group('Ann', 'Bob');
      const [ann, bob] = circle.members as [Member, Member];
      ann.say('one');
      bob.say('two');
      ann.aheadMs = -circle.nowMs;
      ann.restart();
      ann.say('three');
      ann.aheadMs = 0;
      bob.say('four');
      expect([...new Set(seenBy(circle))]).toEqual(['one < two < three < four']);
    });

    const seed = process.env['SEED'] ?? 'clocks';
    test(`with clocks up to a day apart, all see the order in which they talked (SEED=${seed})`, () => {
      const random = seededRandom(seed);
      const circle = new Group('Ann', 'Bob', 'Cat', 'Dan');
      const said: string[] = [];
      for (let i = 0; i < 60; i += 1) {
        const member = circle.members[random.below(4)]!;
        if (random.below(3) === 0) member.aheadMs = (random.below(24) - 12) * HOUR_MS;
        if (random.below(9) === 0) member.restart();
        circle.nowMs += random.below(2 * HOUR_MS);
        said.push(String(i));
        member.say(String(i));
      }
      expect([...new Set(seenBy(circle))]).toEqual([said.join(' < ')]);
    });
  });

  describe('what only matters now', () => {
    const heard = ({ news }: Member): unknown[] =>
      news
        .splice(0)
        .flatMap((one: GroupUpdate) => (one.type === 'now' && one.message.kind !== 'hello' ? one.message.data : []));

    test.each([9 * MINUTE_MS, 5 * HOUR_MS, YEAR_MS])(
      'reaches the others after a clock was set back by %d ms, also after a restart',
      (aheadMs) => {
        const circle = new Group('Ann', 'Bob');
        const [ann, bob] = circle.members as [Member, Member];
        const show = (text: string): void => {
          circle.nowMs += 10_000;
          ann.publish('now', (core) => core.sendEphemeral('message', text));
        };
        ann.aheadMs = aheadMs;
        for (let i = 0; i < 10; i += 1) show(String(i));
        heard(bob);
        ann.aheadMs = 0;
        show('at once');
        ann.restart();
        show('restarted');
        ann.restart();
        show('again');
        expect(heard(bob)).toEqual(['at once', 'restarted', 'again']);
      },
    );

    test('reaches a newcomer from members whom it does not know yet, whatever their clocks', () => {
      const circle = new Group('Ann');
      const [ann] = circle.members as [Member];
      const ring = new Keyring(circle.secret, circle.rules);
      for (const number of [NOW + YEAR_MS, NOW, NOW - HOUR_MS]) {
        const member = new Member(circle, 'Somebody', ann.identity.id);
        const sealed = ring.seal('now', member.sign(['here', number, null], 'ephemeral'))!;
        expect(ann.hear('now', sealed)).toBe(true);
      }
    });

    test('is numbered by the time, and once a minute the number goes to disk', () => {
      const numbers = new EphemeralSequenceNumbers(undefined, NOW);
      const saved = [];
      for (let ms = 0; ms <= 3 * MINUTE_MS; ms += 1_000) {
        expect(numbers.next(NOW + ms)).toBe(NOW + ms);
        saved.push(numbers.toSave);
      }
      expect(saved.filter((number) => number !== undefined)).toHaveLength(4);
      // An hour back. The numbers still rise as fast as time goes by, so that old ones are soon too low.
      const [first, second] = [numbers.next(NOW - HOUR_MS), numbers.next(NOW - HOUR_MS + MINUTE_MS)];
      expect([first > NOW + 3 * MINUTE_MS, second - first]).toEqual([true, MINUTE_MS]);
      // The same after a restart, whatever came after the last number on disk.
      expect(new EphemeralSequenceNumbers(NOW, NOW - HOUR_MS).next(NOW - HOUR_MS)).toBeGreaterThan(NOW + MINUTE_MS - 1);
    });

    test('of a device that lacks its saved number counts after its clock was set back, and recorded messages do not', () => {
      const shares = new EphemeralLimiter();
      const admits = (number: number, nowMs: number): boolean => shares.admits('ann', number, nowMs);
      const ahead = NOW + 5 * HOUR_MS;
      expect([admits(ahead, NOW), admits(ahead + 10_000, NOW + 10_000)]).toEqual([true, true]);
      expect([admits(NOW + 20_000, NOW + 20_000), admits(NOW + 30_000, NOW + 31_000)]).toEqual([true, true]);
      // Recorded before and after the clock was set back.
      expect([admits(ahead, NOW + 40_000), admits(NOW + 20_000, NOW + 40_000)]).toEqual([false, false]);
      expect(admits(NOW + 50_000, NOW + 50_000)).toBe(true);
    });

    test('cannot be played again hours later, when our clock shows the time that the number names', () => {
      const shares = new EphemeralLimiter();
      // The numbers of a device whose clock was set back stay ahead.
      const numbers = Array.from({ length: 400 }, (_, minute) => NOW + 5 * HOUR_MS + minute * MINUTE_MS);
      const admitted = numbers.map((number, minute) => shares.admits('ann', number, NOW + minute * MINUTE_MS));
      expect(admitted.every(Boolean)).toBe(true);
      expect(shares.admits('ann', numbers[90]!, numbers[90]!)).toBe(false);
    });

    test('is refused from two days ago, also after our own restart', () => {
      expect(new EphemeralLimiter().admits('ann', NOW - 49 * HOUR_MS, NOW)).toBe(false);
    });
  });
});
