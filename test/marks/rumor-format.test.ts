import { Buffer } from 'node:buffer';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { isMark } from '../../src/marks/name-validation.ts';
import { encodeRumor, parsePassed, parseRumor, passedRumor } from '../../src/marks/rumor-format.ts';

const MAX = 100;
const hex = (text: string): Uint8Array => new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'));

describe('the bytes of a rumor', () => {
  test('a rumor has kind, length of the mark, mark and payload', () => {
    expect(encodeRumor('say', Uint8Array.of(0x18, 0x2a)).bytes).toEqual(hex('00 03 736179 182a'));
  });

  test('a rumor is read back as it was built', async () => {
    const mark = fc.string({ minLength: 1, maxLength: 16, unit: 'grapheme' }).filter((text) => isMark(text));
    await fc.assert(
      fc.property(mark, fc.uint8Array({ maxLength: MAX }), fc.integer({ min: 0, max: 255 }), (name, payload, hops) => {
        const { bytes } = encodeRumor(name, payload);
        expect(parseRumor(bytes, MAX)).toEqual({ bytes, kind: 0, mark: name, payload });
        expect(parsePassed(passedRumor(bytes, hops), MAX)).toEqual({
          hops,
          rumor: { bytes, kind: 0, mark: name, payload },
        });
      }),
    );
  });

  test('a rumor of an unknown kind has the same layout', () => {
    expect(parseRumor(hex('07 01 61 ff'), MAX)).toMatchObject({ kind: 7, mark: 'a', payload: hex('ff') });
  });

  test.each([
    { name: 'no bytes', data: hex(''), reason: 'truncated' },
    { name: 'no length of the mark', data: hex('00'), reason: 'truncated' },
    { name: 'a mark shorter than its length says', data: hex('00 03 6161'), reason: 'truncated' },
    { name: 'an empty mark', data: hex('00 00 01'), reason: 'bad-mark' },
    { name: 'a mark that is not UTF-8', data: hex('00 02 c328'), reason: 'bad-mark' },
    { name: 'an overlong slash as a mark', data: hex('00 02 c0af'), reason: 'bad-mark' },
    { name: 'a mark of 65 bytes', data: hex(`00 41 ${'61'.repeat(65)}`), reason: 'bad-mark' },
    { name: 'a reserved mark', data: new Uint8Array(Buffer.from('\0\x0egossip-unknown')), reason: 'bad-mark' },
    { name: 'one byte of payload too many', data: hex(`00 01 61 ${'00'.repeat(MAX + 1)}`), reason: 'too-large' },
  ])('$name is refused: $reason', ({ data, reason }) => {
    expect(parseRumor(data, MAX)).toBe(reason);
  });

  test.each(['rumor', undefined, [0, 0, 1, 97]])('a rumor to pass on has to be bytes, not %p', (data) => {
    expect(parsePassed(data, MAX)).toBe('not-bytes');
  });

  test('a payload of exactly the limit is accepted', () => {
    expect(parseRumor(hex(`00 01 61 ${'00'.repeat(MAX)}`), MAX)).toMatchObject({ mark: 'a' });
  });

  test('a byte order mark is part of a mark, so two byte strings are never one mark', () => {
    expect(parseRumor(hex('00 04 efbbbf61'), MAX)).toMatchObject({ mark: '\uFEFFa' });
  });

  test('no bytes make the parser throw', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
        const parsed = parseRumor(bytes, 10);
        return typeof parsed === 'string' || parsed.bytes === bytes;
      }),
    );
  });
});
