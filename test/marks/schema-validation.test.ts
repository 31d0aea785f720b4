import { describe, expect, test } from '@jest/globals';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import * as z from 'zod';
import * as z3 from 'zod/v3';
import { isSchema, validate, type Schema } from '../../src/marks/schema-validation.ts';

function standard(check: (value: unknown) => unknown): StandardSchemaV1 {
  return { '~standard': { version: 1, vendor: 'test', validate: check as StandardSchemaV1.Props['validate'] } };
}

describe('validate', () => {
  test.each<{ name: string; schema: Schema; value: unknown; output: unknown }>([
    { name: 'zod', schema: z.object({ when: z.number() }), value: { when: 1, more: 2 }, output: { when: 1 } },
    { name: 'a zod transform', schema: z.string().transform(Number), value: '5', output: 5 },
    { name: 'a function', schema: (value) => String(value), value: 5, output: '5' },
    { name: 'a function that returns nothing', schema: () => undefined, value: 5, output: undefined },
    { name: 'a Standard Schema', schema: standard((value) => ({ value })), value: [1], output: [1] },
    {
      name: 'a Standard Schema that is a function',
      schema: Object.assign(
        () => 'the function',
        standard(() => ({ value: 'the standard' })),
      ),
      value: 0,
      output: 'the standard',
    },
    {
      name: 'a Standard Schema with falsy issues',
      schema: standard(() => ({ value: 1, issues: null })),
      value: 0,
      output: 1,
    },
  ])('validate returns the output of $name', ({ schema, value, output }) => {
    expect(validate(schema, value)).toEqual({ ok: true, value: output });
  });

  test.each<{ name: string; schema: Schema; value: unknown; reason: string | RegExp }>([
    {
      name: 'the path and the message',
      schema: z.object({ a: z.array(z.object({ n: z.number() })) }),
      value: { a: [{ n: 'secret' }] },
      reason: /^a\.0\.n: Invalid input: expected number, received string$/,
    },
    { name: 'only the message at the root', schema: z.number(), value: 'secret', reason: /^Invalid input/ },
    {
      name: 'a path whose segments are objects',
      schema: standard(() => ({ issues: [{ message: 'no', path: [{ key: 'a' }, 1, Symbol('s')] }] })),
      value: 0,
      reason: 'a.1.Symbol(s): no',
    },
    {
      name: 'the first of several complaints',
      schema: standard(() => ({ issues: [{ message: 'one' }, { message: 'two' }] })),
      value: 0,
      reason: 'one',
    },
    { name: '`refused` without a complaint', schema: standard(() => ({ issues: [] })), value: 0, reason: 'refused' },
    {
      name: 'the message of a thrown error',
      schema: () => {
        throw new Error('too old');
      },
      value: 0,
      reason: 'too old',
    },
    {
      name: '`refused` for an error without a message',
      schema: () => {
        throw new Error();
      },
      value: 0,
      reason: 'refused',
    },
    {
      name: '`refused` for a thrown string, which may be the value',
      schema: (value) => {
        throw value;
      },
      value: 'secret',
      reason: 'refused',
    },
    {
      name: '`refused` for a thrown undefined',
      schema: () => {
        throw undefined;
      },
      value: 0,
      reason: 'refused',
    },
    {
      name: 'the error that a Standard Schema throws',
      schema: standard(() => {
        throw new TypeError('oops');
      }),
      value: 0,
      reason: 'oops',
    },
    {
      name: 'the error of a zod transform that throws',
      schema: z.string().transform((text) => JSON.parse(text) as unknown),
      value: '',
      reason: 'Unexpected end of JSON input',
    },
    {
      name: 'the error of a zod check that throws',
      schema: z.string().refine(() => {
        throw new Error('too old');
      }),
      value: 'x',
      reason: 'too old',
    },
    {
      name: 'an error for a Standard Schema that returns nothing',
      schema: standard(() => undefined),
      value: 0,
      reason: /undefined/,
    },
    {
      name: 'an error for a schema that overflows the stack',
      schema: function deep(value): unknown {
        return [deep(value)];
      },
      value: 0,
      reason: /stack/,
    },
    {
      name: 'a single line, even if the path holds control characters',
      schema: standard(() => ({ issues: [{ message: 'no', path: ['a\n\u001b[31m\u202e\u0000'] }] })),
      value: 0,
      reason: 'a  [31m  : no',
    },
  ])('the reason for invalid data is $name', ({ schema, value, reason }) => {
    const result = validate(schema, value);
    expect(result).toEqual({ ok: false, reason: typeof reason === 'string' ? reason : expect.stringMatching(reason) });
    expect(JSON.stringify(result)).not.toContain('secret');
  });

  test('a reason keeps names whole', () => {
    const reason = 'علی\u200cرضا 👩\u200d💻 \u{1fae9}';
    expect(
      validate(
        standard(() => ({ issues: [{ message: reason }] })),
        1,
      ),
    ).toEqual({ ok: false, reason });
  });

  test('a reason is well-formed text of at most 200 characters', () => {
    const long = (message: string): string => {
      const result = validate(
        standard(() => ({ issues: [{ message }] })),
        0,
      );
      return result.ok ? '' : result.reason;
    };
    expect(long('x'.repeat(200))).toBe('x'.repeat(200));
    expect(long('x'.repeat(201))).toBe(`${'x'.repeat(199)}…`);
    // The cut splits a surrogate pair.
    expect(long('x' + '😀'.repeat(150))).toBe(`x${'😀'.repeat(99)}…`);
    expect(long('😀'.repeat(150))).toBe(`${'😀'.repeat(99)} …`);
  });

  test.each<[name: string, schema: Schema]>([
    ['an async function', async (value) => value],
    ['an async function that rejects', () => Promise.reject(new Error('unseen'))],
    ['a Standard Schema with a promise', standard(() => Promise.resolve({ value: 1 }))],
    ['a zod schema with an async check', z.string().refine(async () => false)],
    ['a zod 3 schema with an async transform', z3.string().transform(async () => 1)],
    [
      'a thenable that throws',
      () => ({
        then: () => {
          throw new Error('unseen');
        },
      }),
    ],
  ])('%s throws HEARSAY_ASYNC_VALIDATOR and leaves no unhandled rejection', async (_name, schema) => {
    expect(() => validate(schema, 'x')).toThrow(expect.objectContaining({ code: 'HEARSAY_ASYNC_VALIDATOR' }));
    // An unhandled rejection makes the test fail before the next turn of the event loop.
    await new Promise(setImmediate);
  });
});

test('isSchema accepts functions and Standard Schemas only', () => {
  expect([() => 1, z.string(), standard(() => 1)].map(isSchema)).toEqual([true, true, true]);
  expect([undefined, null, 'x', {}, { '~standard': {} }, { '~standard': null }].map(isSchema)).toEqual([
    false,
    false,
    false,
    false,
    false,
    false,
  ]);
});

test('a schema like those of Yup, whose standard interface always returns a promise, is run synchronously', () => {
  const schema = {
    '~standard': { version: 1, vendor: 'yup', validate: (value: unknown) => Promise.resolve({ value }) },
    validateSync(value: unknown) {
      if (typeof value === 'string') throw new Error(value);
      return value;
    },
  } as const;
  expect([validate(schema, 1), validate(schema, 'bad')]).toEqual([
    { ok: true, value: 1 },
    { ok: false, reason: 'bad' },
  ]);
  expect(() => validate(schema, 'It returned a Promise during a synchronous validate')).toThrow('asynchronous checks');
});

test.each<[Schema, unknown]>([
  [(value) => typeof value === 'string', 'hello'],
  [(value) => typeof value === 'string', 5],
  [(value) => typeof value === 'boolean', false],
])('a predicate is refused, and its answer never replaces the data: %#', (schema, value) => {
  expect(validate(schema, value)).toMatchObject({ ok: false, reason: expect.stringContaining('return the value') });
});

test('a function may return a boolean that it got, or as a default', () => {
  const flag: Schema = (value) => value ?? false;
  expect([true, false, undefined].map((value) => validate(flag, value))).toMatchObject(
    [true, false, false].map((value) => ({ value })),
  );
});

test('the text of an error does not disable a schema of zod 3', () => {
  const schema = z3.string().transform((text): unknown => JSON.parse(text));
  expect(['1', 'encountered', '2'].map((text) => validate(schema, text).ok)).toEqual([true, false, true]);
});

describe('an asynchronous check that rejects', () => {
  let unhandled = 0;
  /** Counts the promises that get no handler, as Node does before it ends the process. */
  const check = (): Promise<never> => {
    const promise = Promise.reject(new Error('no such user'));
    const then = promise.then.bind(promise);
    promise.catch(() => undefined);
    unhandled += 1;
    promise.then = (fulfilled, rejected) => {
      if (rejected !== undefined) unhandled -= 1;
      return then(fulfilled, rejected ?? (() => undefined as never));
    };
    return promise;
  };
  const later = (): Promise<never> => check();

  test.each<[string, Schema]>([
    ['a transform of zod 4', z.array(z.object({ to: z.string().transform(later).optional() }))],
    ['a custom check of zod 4', z.array(z.object({ to: z.lazy(() => z.string().check(z.check(later))).optional() }))],
    ['a refinement of zod 3', z3.array(z3.object({ to: z3.lazy(() => z3.string().superRefine(later)).optional() }))],
    ['a transform of zod 3', z3.array(z3.object({ to: z3.string().transform(later).optional() }))],
  ])('is handled in %s, and the schema goes on working', (_name, schema) => {
    unhandled = 0;
    expect(() => validate(schema, [{ to: 'Cat' }])).toThrow(
      expect.objectContaining({ code: 'HEARSAY_ASYNC_VALIDATOR' }),
    );
    expect([unhandled, validate(schema, [{}]).ok]).toEqual([0, true]);
  });

  test.each([z, z3 as unknown as typeof z])('stays usable for the app itself: %#', async (zod) => {
    const schema = zod.string().refine((name) => Promise.resolve(name === 'Cat'));
    expect(() => validate(schema, 'Cat')).toThrow('promise');
    expect(await schema.safeParseAsync('Cat')).toMatchObject({ success: true });
    expect(await schema.safeParseAsync('Dan')).toMatchObject({ success: false });
  });
});
