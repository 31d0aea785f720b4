import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Utf8DecodeCache } from '../../src/marks/utf8-decode-cache.ts';

const encoder = new TextEncoder();

/** A reader that refuses texts with `x` at the start, and notes each call of the decoder. */
function counted(): { readonly texts: Utf8DecodeCache; readonly decoded: string[] } {
  const decoded: string[] = [];
  const texts = new Utf8DecodeCache((utf8) => {
    const text = new TextDecoder().decode(utf8);
    decoded.push(text);
    return text.startsWith('x') ? undefined : text;
  });
  return { texts, decoded };
}

function read(texts: Utf8DecodeCache, text: string): string | undefined {
  const bytes = encoder.encode(`..${text}..`);
  return texts.read(bytes, 2, bytes.length - 4);
}

describe('KnownTexts', () => {
  test('a text is decoded once, at any position', () => {
    const { texts, decoded } = counted();
    expect([read(texts, 'say'), read(texts, 'say'), texts.read(encoder.encode('say'), 0, 3)]).toEqual([
      'say',
      'say',
      'say',
    ]);
    expect(decoded).toEqual(['say']);
  });

  test('a refused text is decoded again each time', () => {
    const { texts, decoded } = counted();
    expect([read(texts, 'x'), read(texts, 'x')]).toEqual([undefined, undefined]);
    expect(decoded).toEqual(['x', 'x']);
  });

  test('the cache keeps most of a dozen texts, and at most 64 of a thousand', () => {
    const { texts, decoded } = counted();
    const again = (names: readonly string[]): number => {
      for (const name of names) read(texts, name);
      decoded.length = 0;
      for (const name of names) read(texts, name);
      return decoded.length;
    };
    const names = Array.from({ length: 1_000 }, (_, i) => `m${i}`);
    expect(again(names.slice(0, 12))).toBeLessThanOrEqual(4);
    expect(again(names)).toBeGreaterThanOrEqual(1_000 - 64);
  });

  test('changing the bytes afterwards does not change the cache', () => {
    const { texts } = counted();
    const bytes = encoder.encode('ab');
    texts.read(bytes, 0, 2);
    bytes.set(encoder.encode('cd'));
    expect([texts.read(bytes, 0, 2), read(texts, 'ab')]).toEqual(['cd', 'ab']);
  });

  test('the cache always gives the same text as the decoder', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.string({ unit: fc.constantFrom('a', 'b', 'é'), maxLength: 4 }), { maxLength: 100 }),
        (names) => {
          const { texts } = counted();
          return names.every((name) => read(texts, name) === name);
        },
      ),
    );
  });
});
