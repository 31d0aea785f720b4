import { expect, test } from '@jest/globals';
import { makePrimitives } from '../../src/crypto/node.ts';
import { MAX_SHORT_BYTES, poly1305, TAG_BYTES } from '../../src/crypto/short-aead.ts';
import { seededRandom } from '../../src/random.ts';

const [openSsl, ours] = [makePrimitives(Infinity), makePrimitives(0)];
const random = seededRandom('short messages');
const bytesOf = (length: number): Uint8Array => Uint8Array.from({ length }, () => random.below(256));
const hex = (bytes: Uint8Array | undefined): string | undefined => bytes && Buffer.from(bytes).toString('hex');

test('messages of each length are sealed as OpenSSL seals them, with and without associated data', () => {
  for (let length = 0; length <= MAX_SHORT_BYTES + 1; length += 1) {
    for (const associatedBytes of [0, random.below(length + 1)]) {
      const [key, nonce, associated] = [bytesOf(32), bytesOf(12), bytesOf(associatedBytes)];
      const text = bytesOf(length - associatedBytes);
      const sealed = openSsl.seal(key, nonce, text, associated);
      expect([hex(ours.seal(key, nonce, text, associated)), hex(ours.open(key, nonce, sealed, associated))]).toEqual([
        hex(sealed),
        hex(text),
      ]);
    }
  }
});

test('a message is refused if any one bit of key, nonce, ciphertext, tag or associated data differs', () => {
  const [key, nonce, associated] = [bytesOf(32), bytesOf(12), bytesOf(17)];
  const sealed = ours.seal(key, nonce, bytesOf(70), associated);
  const opened = [key, nonce, sealed, associated].flatMap((part) =>
    Array.from({ length: 8 * part.length }, (_, bit) => {
      part[bit >> 3]! ^= 1 << (bit & 7);
      const text = ours.open(key, nonce, sealed, associated);
      part[bit >> 3]! ^= 1 << (bit & 7);
      return text;
    }),
  );
  expect(new Set(opened)).toEqual(new Set([undefined]));
  expect(ours.open(key, nonce, sealed, associated)).toHaveLength(70);
});

test.each([
  ['OpenSSL', openSsl],
  ['JavaScript', ours],
])('%s seals into scratch bytes only if the result fits', (_, { seal }) => {
  const [key, nonce, text, none] = [bytesOf(32), bytesOf(12), bytesOf(100), bytesOf(0)];
  const expected = hex(seal(key, nonce, text, none));
  for (const length of [100 + TAG_BYTES - 1, 100 + TAG_BYTES, 200]) {
    const scratch = bytesOf(length);
    const sealed = seal(key, nonce, text, none, scratch);
    expect([hex(sealed), sealed.buffer === scratch.buffer]).toEqual([expected, length >= 100 + TAG_BYTES]);
  }
});

/** RFC 8439, section 2.5.1, on big integers. */
function referenceTag(r: bigint, s: bigint, blocks: readonly bigint[]): bigint {
  const clamped = r & 0x0ffffffc0ffffffc0ffffffc0fffffffn;
  const sum = blocks.reduce((before, block) => ((before + block + 2n ** 128n) * clamped) % (2n ** 130n - 5n), 0n);
  return BigInt.asUintN(128, sum + s);
}

function wordsOf(numbers: readonly bigint[]): Int32Array {
  return Int32Array.from(numbers.flatMap((n) => [0n, 32n, 64n, 96n].map((bit) => Number(BigInt.asIntN(32, n >> bit)))));
}

test('Poly1305 is exact for the largest limbs, and for sums around its modulus', () => {
  const most = 2n ** 128n - 1n;
  const edges = [
    0n,
    1n,
    2n,
    4n,
    2n ** 22n - 1n,
    2n ** 64n,
    2n ** 127n,
    most - 5n,
    most - 4n,
    most - 3n,
    most - 1n,
    most,
  ];
  const pairs = edges.flatMap((first) => edges.map((second) => [first, second]));
  const messages = [...pairs, ...edges.flatMap((block) => [1, 3, 50].map((count) => Array<bigint>(count).fill(block)))];
  const tag = new Int32Array(4);
  const wrong = edges.flatMap((r) =>
    [0n, most].flatMap((s) =>
      messages.filter((blocks) => {
        poly1305(wordsOf([r, s]), new DataView(wordsOf(blocks).buffer), 16 * blocks.length, tag);
        return tag.join() !== wordsOf([referenceTag(r, s, blocks)]).join();
      }),
    ),
  );
  expect(wrong).toEqual([]);
});
