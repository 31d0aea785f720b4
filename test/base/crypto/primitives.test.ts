import { describe, expect, test } from '@jest/globals';
import { x25519 } from '@noble/curves/ed25519.js';
import * as fc from 'fast-check';
import { primitives } from '../../../src/base/crypto/index.ts';
import { makePrimitives as noblePrimitives } from '../../../src/base/crypto/noble.ts';
import { makePrimitives as nodePrimitives } from '../../../src/base/crypto/node.ts';
import type { Primitives } from '../../../src/base/crypto/primitives.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { fromHex, toHex } from '../../support/vectors.ts';

const node = nodePrimitives();
const noble = noblePrimitives();
const EMPTY = new Uint8Array(0);
const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Seed, public key, message, signature. */
const RFC_8032 = [
  [
    '9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60',
    'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a',
    '',
    'e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b',
  ],
  [
    '4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb',
    '3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c',
    '72',
    '92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00',
  ],
  [
    'c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7',
    'fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025',
    'af82',
    '6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a',
  ],
] as const;

/** Scalar, point, product. The second point has its unused top bit set. */
const RFC_7748 = [
  [
    'a546e36bf0527c9d3b16154b82465edd62144c0ac1fc5a18506a2244ba449ac4',
    'e6db6867583030db3594c1a424b15f7c726624ec26b3353b10a903a6d0ab1c4c',
    'c3da55379de9c6908e94ea4df28d084f32eccf03491c71f754b4075577a28552',
  ],
  [
    '4b66e9d4d1b4673c5ad22691957d6af5c11b6421e0ea01d42ca4169e7918ba0d',
    'e5210f12786811d3f4b7959d0538ae2c31dbe7106fc03c3efc4cd549c715a493',
    '95cbde9476e8907d7aade45cb4b873f88b595a68799fa152e6f8f7647aac7957',
  ],
] as const;

function seededBytes(seed: number | string): (length: number) => Uint8Array {
  const random = seededRandom(seed);
  return (length) => Uint8Array.from({ length }, () => random.below(256));
}

const flipped = (bytes: Uint8Array, bit: number): Uint8Array =>
  Uint8Array.from(bytes, (byte, index) => (index === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
const bitsOf = (bytes: Uint8Array): number[] => Array.from({ length: bytes.length * 8 }, (_, bit) => bit);

describe.each([
  ['node', node],
  ['noble', noble],
])('%s', (_name, crypto) => {
  test('SHA-256 and HMAC-SHA-256 match FIPS 180-2 and RFC 4231, case 2', () => {
    const abc = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
    expect([
      toHex(crypto.sha256(utf8('abc'))),
      crypto.sha256Hex(utf8('abc')),
      crypto.sha256HexOf(utf8('ab'), utf8('c')),
    ]).toEqual([abc, abc, abc]);
    const mac = '5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843';
    expect(toHex(crypto.hmacSha256(utf8('Jefe'), utf8('what do ya want for nothing?')))).toBe(mac);
  });

  test('Ed25519 matches RFC 8032, tests 1 to 3', () => {
    for (const [seed = '', publicKey = '', message = '', signature = ''] of RFC_8032) {
      expect(toHex(crypto.ed25519PublicKey(fromHex(seed)))).toBe(publicKey);
      expect(toHex(crypto.ed25519Sign(fromHex(seed), fromHex(message)))).toBe(signature);
      expect(crypto.ed25519Verify(fromHex(publicKey), fromHex(message), fromHex(signature))).toBe(true);
    }
  });

  test('Ed25519 refuses a signature, a key or a message that differs in any one byte', () => {
    const signed = RFC_8032[2].slice(1).map(fromHex);
    for (const [part, bytes] of signed.entries()) {
      // Each position of a bit occurs, and the last is the sign of a point.
      for (const bit of Array.from(bytes, (_, index) => index * 8 + (index % 8))) {
        const [key, message, signature] = signed.with(part, flipped(bytes, bit));
        expect([part, bit, crypto.ed25519Verify(key!, message!, signature!)]).toEqual([part, bit, false]);
      }
    }
  });

  test('Ed25519 refuses signatures made of the extreme values of R and S', () => {
    const [, key, message, signature] = RFC_8032[1];
    const extremes = [
      '00'.repeat(32),
      `01${'00'.repeat(31)}`,
      `edd3f55c1a631258d69cf7a2def9de14${'00'.repeat(15)}10`, // The order of the base point.
      `ec${'ff'.repeat(30)}7f`, // p - 1
      `ed${'ff'.repeat(30)}7f`, // p
      'ff'.repeat(32),
    ];
    const all = [signature.slice(0, 64), ...extremes].flatMap((r) =>
      [signature.slice(64), ...extremes].map((s) => r + s),
    );
    expect(all.filter((one) => crypto.ed25519Verify(fromHex(key), fromHex(message), fromHex(one)))).toEqual([
      signature,
    ]);
  });

  test('X25519 matches RFC 7748, section 5.2', () => {
    for (const [scalar, point, product] of RFC_7748)
      expect(toHex(crypto.x25519(fromHex(scalar), fromHex(point)) ?? EMPTY)).toBe(product);
    const nine = fromHex('09'.padEnd(64, '0'));
    expect(toHex(crypto.x25519(nine, nine) ?? EMPTY)).toBe(
      '422c8e7a6227d7bca1350b3e2bb7279f7897b87bb6854b783c60e80311ae3079',
    );
  });

  test('X25519 ignores the five clamped bits of a scalar and the top bit of a point, but not their neighbours', () => {
    const [scalar, point] = [fromHex(RFC_7748[0][0]), fromHex(RFC_7748[0][1])];
    const isProduct = (shared: Uint8Array = EMPTY): boolean => toHex(shared) === RFC_7748[0][2];
    const bits = [0, 1, 2, 3, 253, 254, 255];
    expect(bits.filter((bit) => isProduct(crypto.x25519(flipped(scalar, bit), point)))).toEqual([0, 1, 2, 254, 255]);
    expect(bits.filter((bit) => isProduct(crypto.x25519(scalar, flipped(point, bit))))).toEqual([255]);
  });

  test('X25519 matches RFC 7748, section 6.1', () => {
    const alice = fromHex('77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a');
    const bob = fromHex('5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb');
    expect(toHex(crypto.x25519PublicKey(alice))).toBe(
      '8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a',
    );
    expect(toHex(crypto.x25519(alice, crypto.x25519PublicKey(bob)) ?? EMPTY)).toBe(
      '4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742',
    );
  });

  test('ChaCha20-Poly1305 matches RFC 8439, section 2.8.2', () => {
    const key = fromHex('808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9f');
    const [nonce, associated] = [fromHex('070000004041424344454647'), fromHex('50515253c0c1c2c3c4c5c6c7')];
    const text = utf8(
      "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, sunscreen would be it.",
    );
    const sealed = crypto.seal(key, nonce, text, associated);
    expect(toHex(sealed).slice(0, 32)).toBe('d31a8d34648e60db7b86afbc53ef7ec2');
    expect(toHex(sealed).slice(-32)).toBe('1ae10b594f09e26a7e902ecbd0600691');
    expect(toHex(crypto.open(key, nonce, sealed, associated) ?? EMPTY)).toBe(toHex(text));
  });

  test.each([0, 17])('open refuses %i sealed bytes if any bit of any argument differs, or any length', (length) => {
    const bytes = seededBytes(length);
    const [key, nonce, associated] = [bytes(32), bytes(12), bytes(5)];
    const given = [key, nonce, crypto.seal(key, nonce, bytes(length), associated), associated];
    const opens = (part: number, value: Uint8Array): boolean =>
      crypto.open(...(given.with(part, value) as Parameters<Primitives['open']>)) !== undefined;
    expect(opens(0, key)).toBe(true);
    for (const [part, value] of given.entries())
      expect([part, bitsOf(value).filter((bit) => opens(part, flipped(value, bit)))]).toEqual([part, []]);
    for (const part of [2, 3]) {
      const value = given[part]!;
      expect([opens(part, value.subarray(0, -1)), opens(part, Uint8Array.of(...value, 0))]).toEqual([false, false]);
    }
  });

  test.each([0, 8, 11, 13, 16, 24])('a nonce of %i bytes throws', (length) => {
    const [key, nonce] = [new Uint8Array(32), new Uint8Array(length)];
    expect(() => crypto.seal(key, nonce, EMPTY, EMPTY)).toThrow();
    expect(() => crypto.open(key, nonce, new Uint8Array(16), EMPTY)).toThrow();
  });

  test('isSame compares the length and every byte', () => {
    const { isSame } = crypto;
    expect([isSame(Uint8Array.of(), Uint8Array.of()), isSame(Uint8Array.of(1, 2), Buffer.of(1, 2))]).toEqual([
      true,
      true,
    ]);
    expect([
      isSame(Uint8Array.of(1, 2), Uint8Array.of(1, 3)),
      isSame(Uint8Array.of(1), Uint8Array.of(1, 2)),
      isSame(Uint8Array.of(1, 2), Uint8Array.of(1)),
    ]).toEqual([false, false, false]);
  });

  test('randomBytes returns the given number of bytes, different each time', () => {
    expect([crypto.randomBytes(0).length, crypto.randomBytes(32).length]).toEqual([0, 32]);
    expect(toHex(crypto.randomBytes(32))).not.toBe(toHex(crypto.randomBytes(32)));
  });

  test('short random values never repeat, and later draws leave them as they are', () => {
    const first = crypto.randomBytes(12);
    const before = toHex(first);
    const drawn = Array.from({ length: 1_000 }, (_, i) => crypto.randomBytes(i % 2 === 0 ? 16 : 12));
    expect(drawn.map(({ length }) => length)).toEqual(drawn.map((_, i) => (i % 2 === 0 ? 16 : 12)));
    for (const part of [(bytes: Uint8Array) => bytes.subarray(0, 8), (bytes: Uint8Array) => bytes.subarray(-8)])
      expect(new Set(drawn.map((bytes) => toHex(part(bytes)))).size).toBe(drawn.length);
    expect(toHex(first)).toBe(before);
  });

  test.each(['', 'abc', 'é😀', 'a\ud83d', '\ude00a'])('the short hash of the text %j is that of its UTF-8', (text) => {
    expect(crypto.sha256OfText(text)).toBe(Buffer.from(crypto.sha256(Buffer.from(text))).toString('base64', 0, 12));
  });

  test.each([16_385, 16_384, 100, 7])('the hash of two parts with %i bytes is that of the whole', (length) => {
    const whole = Uint8Array.from({ length }, (_, i) => i % 251);
    expect(crypto.sha256HexOf(whole.subarray(0, 7), whole.subarray(7))).toBe(crypto.sha256Hex(whole));
  });

  test('open never throws for bad bytes, and refuses anything shorter than a tag', async () => {
    const [key, nonce] = [new Uint8Array(32), new Uint8Array(12)];
    for (let length = 0; length < 16; length += 1)
      expect(crypto.open(key, nonce, new Uint8Array(length), EMPTY)).toBeUndefined();
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), fc.uint8Array({ maxLength: 20 }), (sealed, associated) => {
        return crypto.open(key, nonce, sealed, associated) === undefined;
      }),
      { seed: 1, numRuns: 200 },
    );
  });

  test('keys of a wrong length throw', () => {
    const good = new Uint8Array(32).fill(1);
    for (const bad of [new Uint8Array(31), new Uint8Array(33)]) {
      expect(() => crypto.ed25519PublicKey(bad)).toThrow();
      expect(() => crypto.ed25519Sign(bad, EMPTY)).toThrow();
      expect(() => crypto.x25519PublicKey(bad)).toThrow();
      expect(() => crypto.x25519(bad, good)).toThrow();
      expect(() => crypto.x25519(good, bad)).toThrow();
      expect(() => crypto.seal(bad, new Uint8Array(12), EMPTY, EMPTY)).toThrow();
      expect(() => crypto.open(bad, new Uint8Array(12), new Uint8Array(16), EMPTY)).toThrow();
    }
  });

  test('a secret key array can be overwritten and used again', () => {
    const secret = new Uint8Array(32).fill(1);
    const [first, agreed] = [toHex(crypto.ed25519PublicKey(secret)), toHex(crypto.x25519PublicKey(secret))];
    secret.fill(2);
    expect(toHex(crypto.ed25519PublicKey(secret))).not.toBe(first);
    expect(toHex(crypto.x25519PublicKey(secret))).not.toBe(agreed);
    secret.fill(1);
    expect([toHex(crypto.ed25519PublicKey(secret)), toHex(crypto.x25519PublicKey(secret))]).toEqual([first, agreed]);
  });

  test('a key can be a view into a larger buffer', () => {
    const large = new Uint8Array(96).map((_, index) => index);
    const view = large.subarray(32, 64);
    expect(toHex(crypto.ed25519PublicKey(view))).toBe(toHex(crypto.ed25519PublicKey(view.slice())));
    const publicKey = crypto.x25519PublicKey(view);
    large.set(publicKey, 64);
    expect(crypto.x25519(view.slice(), large.subarray(64))).toEqual(crypto.x25519(view.slice(), publicKey));
  });
});

test.each([
  [115, false],
  [116, true],
  [200, true],
])('Node seals 100 bytes into %i scratch bytes only if the result fits', (length, fits) => {
  const [key, nonce, text] = [new Uint8Array(32).fill(1), new Uint8Array(12), new Uint8Array(100).fill(2)];
  const scratch = new Uint8Array(length).fill(3);
  const sealed = node.seal(key, nonce, text, EMPTY, scratch);
  expect([toHex(sealed), sealed.buffer === scratch.buffer]).toEqual([toHex(noble.seal(key, nonce, text, EMPTY)), fits]);
});

test('primitives() returns the same object each time', () => {
  expect(primitives()).toBe(primitives());
});

describe('node and noble', () => {
  test('node and noble derive the same keys with scrypt', async () => {
    const [password, salt] = [utf8('the walls have ears'), utf8('salt')];
    const key = await node.scrypt(password, salt, 15);
    expect(toHex(key)).toBe(toHex(await noble.scrypt(password, salt, 15)));
    expect(key).toHaveLength(32);
  });

  test('node and noble give the same signatures, keys, ciphertexts and hashes', async () => {
    const bytes = (length: number): fc.Arbitrary<Uint8Array> => fc.uint8Array({ minLength: length, maxLength: length });
    await fc.assert(
      fc.property(
        bytes(32),
        bytes(12),
        fc.uint8Array({ maxLength: 300 }),
        fc.uint8Array({ maxLength: 40 }),
        (secret, nonce, message, associated) => {
          const outcome = (crypto: Primitives): string[] => [
            toHex(crypto.ed25519Sign(secret, message)),
            toHex(crypto.x25519PublicKey(secret)),
            toHex(crypto.seal(secret, nonce, message, associated)),
            toHex(crypto.hmacSha256(secret, message)),
            crypto.sha256Hex(message),
          ];
          expect(outcome(node)).toEqual(outcome(noble));
        },
      ),
      { seed: 1, numRuns: 20 },
    );
  });

  test('node and noble seal and open alike at every length up to three blocks, also where Poly1305 carries most', () => {
    const bytes = seededBytes('lengths');
    for (let length = 0; length <= 193; length += 1) {
      const [key, nonce, associated] = [bytes(32), bytes(12), bytes(length % 34)];
      // A stream cipher is its own inverse, so this text encrypts to the given byte throughout.
      const textFor = (byte: number): Uint8Array =>
        node.seal(key, nonce, new Uint8Array(length).fill(byte), EMPTY).subarray(0, length);
      for (const text of [bytes(length), textFor(0), textFor(0xff)]) {
        const sealed = node.seal(key, nonce, text, associated);
        expect(toHex(noble.seal(key, nonce, text, associated))).toBe(toHex(sealed));
        for (const crypto of [node, noble])
          expect(toHex(crypto.open(key, nonce, sealed, associated) ?? key)).toBe(toHex(text));
      }
    }
  });

  test("node and noble verify each other's signatures around the block boundaries of SHA-512", () => {
    const bytes = seededBytes('signatures');
    for (const length of [0, 47, 48, 63, 64, 65, 79, 80, 95, 96, 97, 1_023]) {
      const [seed, message] = [bytes(32), bytes(length)];
      const verifies = (signer: Primitives, verifier: Primitives): boolean =>
        verifier.ed25519Verify(signer.ed25519PublicKey(seed), message, signer.ed25519Sign(seed, message));
      expect([length, verifies(node, noble), verifies(noble, node)]).toEqual([length, true, true]);
    }
  });
});

test('X25519 in browsers agrees with @noble/curves and OpenSSL on random keys, also non-canonical ones', async () => {
  const random = fc.uint8Array({ minLength: 32, maxLength: 32 });
  const aboveP = fc.integer({ min: 0xef, max: 0xff }).map((low) => Uint8Array.of(low, ...new Uint8Array(31).fill(255)));
  await fc.assert(
    fc.property(random, fc.oneof(random, aboveP), (secret, theirs) => {
      const before = [...secret];
      const shared = noble.x25519(secret, theirs);
      expect([...noble.x25519PublicKey(secret)]).toEqual([...x25519.getPublicKey(secret)]);
      expect([...(shared ?? [])]).toEqual([...(node.x25519(secret, theirs) ?? [])]);
      if (shared !== undefined) expect([...shared]).toEqual([...x25519.getSharedSecret(secret, theirs)]);
      expect([...secret]).toEqual(before);
    }),
    { seed: 1, numRuns: 50 },
  );
});
