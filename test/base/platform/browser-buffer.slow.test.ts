/** The Buffer of browsers has to give the same bytes as Node's: they are on the wire and on disk. */
import { Buffer } from 'node:buffer';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Buffer as PageBuffer } from '../../../src/base/platform/browser-buffer.ts';

const ENCODINGS = ['utf8', 'utf16le', 'latin1', 'hex', 'base64'] as const;
const RUNS = { seed: 1, numRuns: 1_000 };

const textOf = (units: fc.Arbitrary<string>): fc.Arbitrary<string> => fc.string({ unit: units, maxLength: 24 });
/** Includes lone surrogates and byte order marks. */
const anyText = fc.oneof(
  fc.string({ unit: 'binary' }),
  textOf(fc.nat(0xffff).map((unit) => String.fromCharCode(unit))),
  textOf(fc.constantFrom(...'a\ufeff\ud83d', '\ude00')),
);
const nearlyEncoded = textOf(fc.constantFrom(...'09afAFgzZ+/-_= \n!%é'));
/** Includes overlong, truncated and surrogate sequences of UTF-8. */
const anyBytes = fc.oneof(
  fc.uint8Array({ maxLength: 40 }),
  fc
    .array(fc.constantFrom(0x41, 0x80, 0xa0, 0xbb, 0xbf, 0xc0, 0xe0, 0xed, 0xef, 0xf0, 0xf4))
    .map((a) => Uint8Array.from(a)),
);

test.each(ENCODINGS)('any bytes, at any offset, decode from %s as in Node', async (encoding) => {
  await fc.assert(
    fc.property(anyBytes, fc.nat(3), (bytes, from) => {
      expect(PageBuffer.from(bytes).subarray(from).toString(encoding)).toBe(
        Buffer.from(bytes).subarray(from).toString(encoding),
      );
    }),
    RUNS,
  );
});

test.each(ENCODINGS)('any text, also a malformed one, encodes as %s as in Node', async (encoding) => {
  await fc.assert(
    fc.property(fc.oneof(anyText, nearlyEncoded), (text) => {
      expect([...PageBuffer.from(text, encoding)]).toEqual([...Buffer.from(text, encoding)]);
      expect(PageBuffer.byteLength(text)).toBe(Buffer.byteLength(text));
    }),
    RUNS,
  );
});

test.each(ENCODINGS)('a megabyte goes through %s and back', (encoding) => {
  const bytes = new Uint8Array(2 ** 20).map((_, i) => i % 127);
  const text = PageBuffer.from(bytes).toString(encoding);
  expect(text === Buffer.from(bytes).toString(encoding)).toBe(true);
  expect(Buffer.compare(PageBuffer.from(text, encoding), bytes)).toBe(0);
});

test('concat and writeUInt32BE give the bytes of Node', async () => {
  await fc.assert(
    fc.property(fc.array(anyBytes), fc.nat(2 ** 32 - 1), (parts, value) => {
      const all = [...parts, new Uint8Array(6)];
      const [ours, nodes] = [PageBuffer.concat(all), Buffer.concat(all)];
      expect(ours.subarray(1).writeUInt32BE(value, 1)).toBe(nodes.subarray(1).writeUInt32BE(value, 1));
      expect([...ours]).toEqual([...nodes]);
    }),
    RUNS,
  );
});

test('from copies a typed array, and shares an ArrayBuffer', () => {
  const bytes = Uint8Array.of(1, 2, 3);
  const [copy, view] = [PageBuffer.from(bytes), PageBuffer.from(bytes.buffer, 1, 2)];
  bytes.fill(9);
  expect([[...copy], [...view]]).toEqual([
    [1, 2, 3],
    [9, 9],
  ]);
});
