import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as z from 'zod';
import { signAs } from '../../src/base/agent-ed25519-signatures.ts';
import type { Sign } from '../../src/base/agent.ts';
import type { RumorId } from '../../src/base/ids.ts';
import { defineMarks, type Author, type MarkSchemas } from '../../src/marks/define-marks.ts';
import { decodePayload, encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { createIdentity, type Identity } from '../../src/transport/identity.ts';
import { character } from '../support/character.ts';

const ID = 'ab'.repeat(32) as RumorId;

const marks = defineMarks({
  rumor: z.object({ when: z.number(), what: z.string().max(10) }),
  count: z.string().transform(Number),
  shout: (value) => {
    if (typeof value !== 'string') throw new Error('not a string');
    return value.toUpperCase();
  },
  bell: { schema: z.looseObject({ tone: z.int() }), repeat: true },
  slow: async (value) => value,
});

const unhex = (digits: string): Uint8Array => new Uint8Array(Buffer.from(digits, 'hex'));

describe('defineMarks', () => {
  test('invent publishes on the source path, and answer reaches only the new subscriber', () => {
    const data = { when: 1, what: 'x' };
    expect(marks.invent('rumor', data)).toEqual({ type: 'fact', paths: ['/~/gossip/source'], mark: 'rumor', data });
    expect(marks.answer('rumor', data)).toEqual({ type: 'fact', paths: [], mark: 'rumor', data, isAnswer: true });
  });

  test('names lists the marks, and the methods work without `this`', () => {
    const { has, invent } = marks;
    expect(marks.names).toEqual(['rumor', 'count', 'shout', 'bell', 'slow']);
    expect([has('rumor'), has('other'), has('constructor'), has('__proto__')]).toEqual([true, false, false, false]);
    expect(invent('count', '1').type).toBe('fact');
  });

  test.each<[name: string, schemas: unknown]>([
    ['an empty name', { '': z.string() }],
    ['a reserved name', { 'gossip-config': z.string() }],
    ['a name of 65 bytes', { ['x'.repeat(65)]: z.string() }],
    ['a string for a schema', { a: 'string' }],
    ['null for a schema', { a: null }],
    ['`signed: false`', { a: { schema: z.string(), signed: false } }],
    ['repeat without a schema', { a: { repeat: true } }],
    ['a `repeat` that is no boolean', { a: { schema: z.string(), repeat: 1 } }],
  ])('defineMarks refuses %s', (_name, schemas) => {
    expect(() => defineMarks(schemas as MarkSchemas)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: expect.stringMatching(/^marks\./) }),
    );
  });

  test('the refusal of `signed: false` names that option', () => {
    const offer = { schema: z.object({ id: z.string() }), key: 'id', ttlMs: 1_000, signed: false };
    expect(() => defineMarks({ offer } as unknown as MarkSchemas)).toThrow(
      /`marks.offer.signed` to be true, or left out/,
    );
  });
});

describe('marks.heard', () => {
  const wire = '/~/gossip/gossip';

  test.each<{ name: string; sign: Sign; heard: unknown }>([
    { name: 'a message', sign: { type: 'fact', mark: 'count', data: 5 }, heard: { mark: 'count', data: 5 } },
    {
      name: 'a replayed message with its id',
      sign: { type: 'fact', mark: 'count', data: 5, id: ID, replayed: true },
      heard: { mark: 'count', data: 5, id: ID, replayed: true },
    },
    {
      name: 'gossip-unknown',
      sign: { type: 'fact', mark: 'gossip-unknown', data: { mark: 'x', data: 1, reason: 'r' } },
      heard: { mark: 'gossip-unknown', data: { mark: 'x', data: 1, reason: 'r' } },
    },
    { name: 'an undefined mark as undefined', sign: { type: 'fact', mark: 'toString', data: 5 }, heard: undefined },
    { name: 'a watch-ack as undefined', sign: { type: 'watch-ack' }, heard: undefined },
    { name: 'a kick as undefined', sign: { type: 'kick', reason: 'x' }, heard: undefined },
    { name: 'a poke-ack as undefined', sign: { type: 'poke-ack' }, heard: undefined },
  ])('reads $name', ({ sign, heard }) => {
    expect(marks.heard(wire, sign)).toEqual(heard);
  });

  test('a fact on another wire is not a message', () => {
    expect(marks.heard('/~/gossip/source', { type: 'fact', mark: 'count', data: 5 })).toBeUndefined();
  });
});

describe('marks.encode', () => {
  test('a payload holds the output of the schema only if that validates to itself', () => {
    expect(marks.encode('count', '5', 100)).toEqual(encodePayload('5'));
    expect(marks.encode('shout', 'hey', 100)).toEqual(encodePayload('HEY'));
    expect(marks.encode('rumor', { what: 'x', when: 1 }, 100)).toEqual(encodePayload({ when: 1, what: 'x' }));
  });

  test('a payload lacks the fields that the schema leaves out, also if it is signed or repeated', () => {
    const signed = defineMarks({ row: { schema: z.object({ a: z.number() }), repeat: true, signed: true } });
    const ann = createIdentity();
    const author: Author = { our: ann.id, sign: (message) => signAs(ann, 'app', message) };
    const payload = signed.encode('row', { a: 1, secret: 2 } as { a: number }, 1000, author);
    expect(decodePayload(payload)).toMatchObject({ value: [{}, {}, [{}, { a: 1 }]] });
    expect(Buffer.from(payload).includes('secret')).toBe(false);
    expect(signed.decode('row', payload, 'app')).toEqual({ verdict: 'valid', data: { a: 1 }, by: ann.id });
  });

  test.each<{ name: string; mark: string; data: unknown; max?: number; error: object }>([
    {
      name: 'an unknown mark',
      mark: 'nope',
      data: 1,
      error: {
        code: 'HEARSAY_UNKNOWN_MARK',
        field: 'mark',
        rule: 'to be one of rumor, count, shout, bell, slow',
        value: 'nope',
      },
    },
    {
      name: 'a mark named like a method of all objects',
      mark: 'toString',
      data: 1,
      error: { code: 'HEARSAY_UNKNOWN_MARK' },
    },
    {
      name: 'data that do not fit',
      mark: 'rumor',
      data: { when: 'now', what: 'x' },
      error: { code: 'HEARSAY_BAD_DATA', field: 'data', rule: expect.stringContaining('(when: '), value: 'an object' },
    },
    {
      name: 'data that a function refuses',
      mark: 'shout',
      data: 5,
      error: { code: 'HEARSAY_BAD_DATA', rule: 'to fit the schema of `shout` (not a string)', value: 'a number' },
    },
    {
      name: 'data that fit the schema but are not plain',
      mark: 'bell',
      data: { tone: 1, at: new Date(0) },
      error: { code: 'HEARSAY_BAD_DATA', field: 'data.at', value: 'a Date' },
    },
    {
      name: 'a payload over the limit',
      mark: 'rumor',
      data: { when: 1, what: 'x' },
      max: 5,
      error: { code: 'HEARSAY_TOO_LARGE', rule: 'to take at most 5 bytes in `rumor` (limits.maxPayloadBytes)' },
    },
    { name: 'an async validator', mark: 'slow', data: 1, error: { code: 'HEARSAY_ASYNC_VALIDATOR' } },
  ])('encode throws for $name', ({ mark, data, max = 1000, error }) => {
    expect(() => marks.encode(mark, data, max)).toThrow(expect.objectContaining(error));
  });

  test('without schemas encode throws for every mark', () => {
    expect(() => defineMarks({}).encode('x', 1, 100)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_UNKNOWN_MARK', rule: 'to be one of none' }),
    );
  });
});

describe('a repeat mark', () => {
  test('a repeat mark gives different bytes each time: an array of a 16-byte nonce and the data', () => {
    const one = marks.encode('bell', { tone: 7 }, 100);
    expect(one).not.toEqual(marks.encode('bell', { tone: 7 }, 100));
    expect(decodePayload(one)).toEqual({ ok: true, value: [expect.any(Uint8Array), { tone: 7 }] });
    expect(Buffer.from(one.subarray(0, 2)).toString('hex')).toBe('8250');
    expect(one.subarray(18)).toEqual(encodePayload({ tone: 7 }));
    expect(marks.decode('bell', one)).toEqual({ verdict: 'valid', data: { tone: 7 } });
  });

  test('a mark without repeat gives the same bytes each time', () => {
    expect(marks.encode('count', '5', 100)).toEqual(marks.encode('count', '5', 100));
  });

  test('the nonce counts against maxBytes, and its array against the depth', () => {
    const size = 18 + encodePayload({ tone: 7 }).length;
    expect(marks.encode('bell', { tone: 7 }, size)).toHaveLength(size);
    expect(() => marks.encode('bell', { tone: 7 }, size - 1)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_TOO_LARGE' }),
    );
    const deep = (levels: number): unknown => (levels === 0 ? 1 : [deep(levels - 1)]);
    expect(marks.decode('bell', marks.encode('bell', { tone: 7, deep: deep(14) }, 100)).verdict).toBe('valid');
    expect(() => marks.encode('bell', { tone: 7, deep: deep(15) }, 100)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_DATA' }),
    );
  });

  test.each<[name: string, value: unknown]>([
    ['an object in place of the array', { tone: 7 }],
    ['a nonce of 15 bytes', [new Uint8Array(15), { tone: 7 }]],
    ['a nonce of 17 bytes', [new Uint8Array(17), { tone: 7 }]],
    ['text as the nonce', ['x'.repeat(16), { tone: 7 }]],
    ['no data', [new Uint8Array(16)]],
    ['a third element', [new Uint8Array(16), { tone: 7 }, 1]],
  ])('a repeat payload with %s is invalid', (_name, value) => {
    expect(marks.decode('bell', encodePayload(value))).toEqual({ verdict: 'invalid', reason: 'no-nonce', data: value });
  });
});

describe('a signed mark', () => {
  const signing = defineMarks({
    vote: { schema: z.string(), signed: true },
    poll: { schema: z.string(), signed: true },
    line: { schema: z.string(), repeat: true, signed: true },
    plain: z.string(),
  });
  const [ann, eve] = [createIdentity(), createIdentity()];
  const authorOf = (identity: Identity, agent = 'app'): Author => ({
    our: identity.id,
    sign: (message) => signAs(identity, agent, message),
  });
  const bad = { verdict: 'invalid', reason: 'bad-signature', data: 'yes' };

  test('a signed payload names its author, whom every reader can prove', () => {
    for (const mark of ['vote', 'line'] as const)
      expect(signing.decode(mark, signing.encode(mark, 'yes', 200, authorOf(ann)), 'app')).toEqual({
        verdict: 'valid',
        data: 'yes',
        by: ann.id,
      });
    expect(signing.encode('vote', 'yes', 200, authorOf(ann))).toHaveLength(101 + encodePayload('yes').length);
  });

  test.each<{ name: string; mark?: 'vote' | 'poll'; agent?: string; payload: () => Uint8Array }>([
    {
      name: 'somebody else signed',
      payload: () => signing.encode('vote', 'yes', 200, { ...authorOf(eve), our: ann.id }),
    },
    {
      name: 'it was signed for another mark',
      mark: 'poll',
      payload: () => signing.encode('vote', 'yes', 200, authorOf(ann)),
    },
    {
      name: 'it was signed for another app',
      agent: 'other',
      payload: () => signing.encode('vote', 'yes', 200, authorOf(ann)),
    },
  ])('a signed payload is invalid if $name', ({ mark = 'vote', agent = 'app', payload }) => {
    expect(signing.decode(mark, payload(), agent)).toEqual(bad);
  });

  test('a payload without a signature is invalid under a signed mark', () => {
    expect(signing.decode('vote', encodePayload('yes'), 'app')).toEqual({
      verdict: 'invalid',
      reason: 'not-signed',
      data: 'yes',
    });
  });
});

describe('marks.decode', () => {
  test.each<{ name: string; mark: string; payload: Uint8Array; verdict: object }>([
    {
      name: 'valid data become the output of the schema',
      mark: 'count',
      payload: encodePayload('5'),
      verdict: { verdict: 'valid', data: 5 },
    },
    {
      name: 'valid data become the return value of a function',
      mark: 'shout',
      payload: encodePayload('hey'),
      verdict: { verdict: 'valid', data: 'HEY' },
    },
    {
      name: 'zod accepts decoded objects',
      mark: 'rumor',
      payload: encodePayload({ when: 1, what: 'x' }),
      verdict: { verdict: 'valid', data: { when: 1, what: 'x' } },
    },
    {
      name: 'data that do not fit the schema are invalid',
      mark: 'shout',
      payload: encodePayload(5),
      verdict: { verdict: 'invalid', reason: 'not a string', data: 5 },
    },
    {
      name: 'a mark without a schema is unknown',
      mark: 'other',
      payload: encodePayload([1]),
      verdict: { verdict: 'unknown', data: [1] },
    },
    {
      name: 'a mark named like a method of all objects is unknown',
      mark: 'constructor',
      payload: encodePayload([1]),
      verdict: { verdict: 'unknown', data: [1] },
    },
    {
      name: 'garbage is invalid',
      mark: 'count',
      payload: unhex('ff'),
      verdict: { verdict: 'invalid', reason: 'malformed', data: undefined },
    },
    {
      name: 'garbage under an unknown mark is invalid, so it is not relayed',
      mark: 'other',
      payload: unhex('a16161'),
      verdict: { verdict: 'invalid', reason: 'truncated', data: undefined },
    },
    {
      name: 'a reserved mark is invalid',
      mark: 'gossip-unknown',
      payload: encodePayload(1),
      verdict: { verdict: 'invalid', reason: 'bad-mark', data: undefined },
    },
    {
      name: 'a mark of 65 bytes is invalid',
      mark: 'x'.repeat(65),
      payload: encodePayload(1),
      verdict: { verdict: 'invalid', reason: 'bad-mark', data: undefined },
    },
    {
      name: 'an async schema gives an error and does not throw',
      mark: 'slow',
      payload: encodePayload(1),
      verdict: {
        verdict: 'invalid',
        reason: 'async-validator',
        data: 1,
        error: expect.objectContaining({ code: 'HEARSAY_ASYNC_VALIDATOR' }),
      },
    },
  ])('$name', ({ mark, payload, verdict }) => {
    expect(marks.decode(mark, payload)).toEqual(verdict);
  });

  test('encoded data are valid at the receiver', async () => {
    const text = fc.string({ unit: 'grapheme', maxLength: 10 }).filter((what) => what.length <= 10);
    await fc.assert(
      fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), text, (when, what) => {
        expect(marks.decode('rumor', marks.encode('rumor', { when, what }, 1000))).toEqual({
          verdict: 'valid',
          data: { when: when + 0, what },
        });
      }),
    );
  });

  test('decode never throws, whatever the mark and the bytes', async () => {
    const mark = fc.oneof(
      fc.constantFrom(...marks.names, 'gossip-x', 'toString', ''),
      fc.string(),
      fc.string({ unit: character }),
    );
    await fc.assert(
      fc.property(mark, fc.uint8Array({ maxLength: 40 }), (name, payload) =>
        ['valid', 'unknown', 'invalid'].includes(marks.decode(name, payload).verdict),
      ),
      { numRuns: 2000 },
    );
  });
});

test('an unknown option of a mark is refused, since a misspelt `audience` would mean everybody', () => {
  const define = () => defineMarks({ note: { schema: String, repeat: true, audiance: () => ({ to: [] }) } as never });
  expect(define).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'marks.note.audiance' }));
});
