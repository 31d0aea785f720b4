/**
 * Seeds fast-check and the library's random bytes, and with them identities, keys and the choices of nodes. The bytes
 * depend on `SEED` and the test's name, so a test draws the same ones alone as after others.
 */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { beforeEach, expect } from '@jest/globals';
import * as fc from 'fast-check';
import { primitives } from '../../src/base/crypto/index.ts';
import { makePrimitives } from '../../src/base/crypto/node.ts';
import { secureRandom } from '../../src/base/crypto/secure-random.ts';
import { seededRandom } from '../../src/base/random.ts';

const SEED = process.env['SEED'] ?? '1';
/** At least as many numbers as `secureRandom` draws in advance. */
const MAX_BATCH = 1_024;

const { randomBytes } = makePrimitives();
/** Tests with the same name must not get the same keys. */
const uses = new Map<string, number>();
/** Each length has its own stream, so that one more nonce does not change the next identity. */
const draws = new Map<number, number>();
let stream = '';

function countIn<Key>(counts: Map<Key, number>, key: Key): number {
  const count = (counts.get(key) ?? 0) + 1;
  counts.set(key, count);
  return count;
}

function reseed(name: string): void {
  stream = `${SEED} ${basename(expect.getState().testPath ?? '')} ${name} ${countIn(uses, name)}`;
  draws.clear();
  // Uses up the numbers that `secureRandom` has drawn from the stream before.
  for (let i = 0; i < MAX_BATCH && draws.size === 0; i += 1) secureRandom.below(1);
}

// It is no spy, which a test's `restoreAllMocks` would end.
primitives().randomBytes = (length) => {
  // The real function decides between a Buffer and a plain array.
  const bytes = randomBytes(length);
  const hash = createHash('shake256', { outputLength: length });
  bytes.set(hash.update(`${stream} ${length} ${countIn(draws, length)}`).digest());
  return bytes;
};
fc.configureGlobal({ seed: seededRandom(SEED).below(2 ** 31) });
reseed('');
beforeEach(() => reseed(expect.getState().currentTestName ?? ''));
