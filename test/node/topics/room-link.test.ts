import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { roomOf } from '../../../src/node/topics/room-link.ts';

const ROOM = 'room-0123456789abcdef0123456789abcdefe4c7';
const DIGITS = [...'0123456789abcdef'];
const rooms = fc.nat().map(() => roomOf());
const places = fc.nat(ROOM.length - 1);

function read(link: string): string {
  try {
    return roomOf(link);
  } catch (error) {
    return (error as { code: string }).code;
  }
}

test.each(['', '#', undefined])('the empty link %p gives a new room each time', (link) => {
  expect(roomOf(link)).toMatch(/^room-[0-9a-f]{36}$/);
  expect(roomOf(link)).not.toBe(roomOf(link));
});

test('a link that somebody has saved opens its room in every later release', () => {
  expect(roomOf(`https://app.example/#${ROOM}`)).toBe(ROOM);
});

test('a link opens its room after all that mail, chats and keyboards do to it', async () => {
  const before = fc.constantFrom('', '#', 'https://app.example/room-list/?a=1#', 'Join us (100% fun): <', '“');
  const after = fc.constantFrom('', '.', ')', '>', '%20', '?utm_source=x', ' and be fast', '\r\n', '。', '%');
  const hidden = fc.constantFrom('\u200b', '\u00ad', '\u2060', '\ufeff', '\u200e', '\r\n', ' ', '%E2%80%8B', '%0A');
  const hyphen = fc.constantFrom('-', '%2D', '%2d', '\u2011', '\u2013');
  const whole = fc.constantFrom<(link: string) => string>(String, (link) => link.toUpperCase());
  const pasted = fc.record({ before, after, hyphen, whole, breaks: fc.array(fc.tuple(places, hidden)) });
  await fc.assert(
    fc.property(rooms, pasted, (room, how) => {
      const letters = [...room].map((letter) => (letter === '-' ? how.hyphen : letter));
      for (const [at, text] of how.breaks) letters[at] += text;
      return read(how.whole(how.before + letters.join('') + how.after)) === room;
    }),
    { numRuns: 1_000 },
  );
});

test('a link opens its room within the query of a redirect, and when a text has it twice', () => {
  const link = `https://app.example/#${ROOM}`;
  expect(roomOf(`https://mail.example/?url=${encodeURIComponent(link)}&data=05`)).toBe(ROOM);
  expect(roomOf(`[${link}](${link})`)).toBe(ROOM);
});

test('a link is refused if it is cut off, or if any one character is wrong, missing or swapped with the next', async () => {
  await fc.assert(
    fc.property(rooms, (room) =>
      [...room].every((letter, at) => {
        const [head, next, tail] = [room.slice(0, at), room.slice(at + 1, at + 2), room.slice(at + 2)];
        const damaged = [
          `#${head || '?'}`,
          head + next + letter + tail,
          ...(letter === '-' ? [] : [head + next + tail]),
          ...DIGITS.map((digit) => head + digit + next + tail),
        ];
        return damaged.every((link) => link === room || read(link) === 'HEARSAY_BAD_DATA');
      }),
    ),
    { numRuns: 10 },
  );
});

test('a text without a room never opens a new one', async () => {
  const texts = fc.string({ unit: 'binary', minLength: 2 });
  await fc.assert(fc.property(texts, (text) => read(text) === 'HEARSAY_BAD_DATA'));
  expect(read('https://app.example/')).toBe('HEARSAY_BAD_DATA');
});

test('a text with two rooms is refused, and no error quotes a link', () => {
  expect(() => roomOf(`${ROOM} ${roomOf()}`)).toThrow('several rooms');
  for (const link of [ROOM.slice(0, -1), `${ROOM} ${roomOf()}`, new URL(`https://app.example/#${ROOM}`)])
    expect(() => roomOf(link as string)).toThrow(
      expect.objectContaining({
        message: expect.not.stringContaining('0123'),
        value: expect.stringMatching(/^[a-z]+$/),
      }),
    );
});
