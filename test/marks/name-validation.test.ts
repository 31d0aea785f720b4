import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { isPersonName } from '../../src/marks/name-validation.ts';
import { v1NameOf } from '../../src/extensions/groups/membership/v1/v1-name.ts';
import { character } from '../support/character.ts';

/** The rule of the first version. Its answer depends on the engine's Unicode tables. */
const isNameForFirst = (name: string): boolean =>
  Buffer.byteLength(name) <= 64 && !/\p{C}/u.test(name) && name.trim() !== '';

const NAMES = [
  'Ann 😀',
  'Ann 👩\u200d💻',
  'علی\u200cرضا',
  'ශ්\u200dරී',
  'ليلى',
  'Anna\u00adLena',
  '\u{1fae9}',
  'x'.repeat(64),
];

describe('people', () => {
  test.each(NAMES)('can be called %s', (name) => {
    expect(isPersonName(name)).toBe(true);
  });

  test.each<[string, unknown]>([
    ['nothing', ''],
    ['a space', ' '],
    ['something that nobody sees', '\u200b\u200d'],
    ['two lines', 'Ann\nBob'],
    ['two lines by Unicode', 'Ann\u2028Bob'],
    ['a command for terminals', '\u001b[2J'],
    ['something that turns the text after it around', 'Ann\u202e'],
    ['half a character', '\ud83d'],
    ['more than 64 bytes', 'ж'.repeat(33)],
    ['a number', 5],
  ])('cannot be called %s', (_what, name) => {
    expect(isPersonName(name)).toBe(false);
  });

  test('can go on with every name that the first version takes', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: character, maxLength: 9 }), (name) => !isNameForFirst(name) || isPersonName(name)),
    );
  });
});

describe('the plain form of a name', () => {
  test.each([
    ['علی\u200cرضا', 'علیرضا'],
    ['Ann 👩\u200d💻', 'Ann 👩💻'],
    ['Bob \u{1fae9} B', 'Bob B'],
    ['\u{1fae9}\ufe0f', 'ab12'],
    ['\u{1faf1}\u{1f3fd}', 'ab12'],
    ['Zoë 李 ශ්රී 😀', 'Zoë 李 ශ්රී 😀'],
    [' Ann', ' Ann'],
  ])('of %s is %s', (name, plain) => {
    expect(v1NameOf(name, 'ab12')).toBe(plain);
  });

  test('has only characters that every engine knows', () => {
    const unknown = [];
    for (let point = 0x20; point < 0x11_0000; point += 1) {
      const character = String.fromCodePoint(point);
      if (/\p{C}/u.test(character) && v1NameOf(character, '') !== '') unknown.push(point.toString(16));
    }
    expect(unknown).toEqual([]);
  });

  test('is a name for the first version, whatever the name', async () => {
    const names = fc.string({ unit: character, minLength: 1, maxLength: 20 }).filter(isPersonName);
    await fc.assert(
      fc.property(names, (name) => {
        const plain = v1NameOf(name, 'ab12');
        return isNameForFirst(plain) && v1NameOf(plain, 'ab12') === plain;
      }),
      { numRuns: 2_000 },
    );
  });
});
