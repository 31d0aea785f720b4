import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  agentEnd,
  agentKey,
  agentPart,
  AgentPart,
  BUCKET_MS,
  bucketOf,
  isBefore,
  journalKey,
  journalPosition,
  LOG_END,
  logKey,
  logPosition,
  valueKey,
} from '../../../src/store/database/key-layout.ts';
import { character } from '../../support/character.ts';

const compare = (a: Uint8Array, b: Uint8Array): number => Buffer.compare(a, b);
/** Lone surrogates, NULs, the empty string, and prefixes of each other. */
const text = fc.oneof(
  fc.string({ unit: character, maxLength: 6 }),
  fc.constantFrom('', '\0', 'a', 'a\0', 'a\u0001', 'aa', '\ud800', '\ud801', '\uffff', '\u00ff'),
);

describe('the keys of logs', () => {
  const position = fc.record({ bucket: fc.nat(0xffffffff), sequence: fc.nat(Number.MAX_SAFE_INTEGER) });

  test('log keys sort by time, and can be read back', async () => {
    await fc.assert(
      fc.property(position, position, (a, b) => {
        const order = compare(logKey(a), logKey(b));
        expect(order < 0).toBe(isBefore(a, b));
        expect(logPosition(logKey(a))).toEqual(a);
      }),
    );
  });

  test('the last key of the log lies before its end', () => {
    expect(compare(logKey({ bucket: 0xffffffff, sequence: Number.MAX_SAFE_INTEGER }), LOG_END)).toBe(-1);
    expect(logPosition(Uint8Array.of(1, 2, 3))).toBeUndefined();
  });

  test('the keys of the journal sort by position, and can be read back', async () => {
    const place = fc.nat(Number.MAX_SAFE_INTEGER);
    await fc.assert(
      fc.property(place, place, (a, b) => {
        expect(compare(journalKey(a), journalKey(b))).toBe(Math.sign(a - b));
        expect(journalPosition(journalKey(a))).toBe(a);
      }),
    );
  });

  test.each([
    { ms: -1, bucket: 0 },
    { ms: BUCKET_MS - 1, bucket: 0 },
    { ms: BUCKET_MS, bucket: 1 },
    { ms: Number.MAX_SAFE_INTEGER, bucket: 416_999_965 },
  ])('the time $ms ms is in bucket $bucket', ({ ms, bucket }) => {
    expect(bucketOf(ms)).toBe(bucket);
  });
});

describe('the keys of agents', () => {
  test('an agent’s key is in the range of that agent only, whatever their names, and can be read back', async () => {
    await fc.assert(
      fc.property(text, text, text, fc.constantFrom(AgentPart.saved, AgentPart.timer), (agent, other, name, part) => {
        const key = agentKey(agent, part, name);
        const within = (owner: string): boolean =>
          compare(key, agentKey(owner, 0)) >= 0 && compare(key, agentEnd(owner)) < 0;
        expect(within(agent)).toBe(true);
        expect(within(other)).toBe(agent === other);
        expect(agentPart(agent, key)).toEqual({ part, name });
      }),
      { numRuns: 500 },
    );
  });

  test('different names have different keys', async () => {
    await fc.assert(
      fc.property(text, text, (a, b) => {
        expect(compare(valueKey(a), valueKey(b)) === 0).toBe(a === b);
        expect(compare(agentKey('x', AgentPart.saved, a), agentKey('x', AgentPart.saved, b)) === 0).toBe(a === b);
        expect(compare(agentKey('x', AgentPart.saved, a), agentKey('x', AgentPart.timer, b))).not.toBe(0);
      }),
      { numRuns: 500 },
    );
  });
});
