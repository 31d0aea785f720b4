import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as z from 'zod';
import { checkToSend } from '../../src/marks/strip-undeclared-fields.ts';
import { decodePayload, encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { validate } from '../../src/marks/schema-validation.ts';

const SECRET = 'SECRET';

/** A schema, and valid data with a secret in each field `x`, which no schema accepts. */
interface Case {
  readonly schema: z.ZodType;
  readonly data: unknown;
}

const leaf = fc.constantFrom<Case[]>(
  { schema: z.string(), data: 'text' },
  { schema: z.string().trim(), data: ' text ' },
  { schema: z.coerce.date(), data: 5 },
  { schema: z.string().transform(Number), data: '5' },
  { schema: z.number().transform(Math.round), data: 2.5 },
  { schema: z.string().transform((text) => text.replaceAll(/\w/g, '*')), data: 'text' },
  { schema: z.array(z.string()).transform((all) => all.filter((one) => one === 'text')), data: ['other', 'text'] },
  { schema: z.number().default(1), data: 2 },
  {
    schema: z
      .string()
      .default('')
      .transform((text) => [text]),
    data: 'text',
  },
);
const planted = fc.constantFrom<unknown[]>(SECRET, [SECRET], { a: SECRET }, { [SECRET]: {} }, [{ a: [SECRET] }]);
const standIn = fc.constantFrom<unknown[]>('hidden', null, 0, [], ['hidden'], {}, { a: 'hidden' }, [{ a: [0] }]);

const wrappers: readonly ((schema: z.ZodType, other: unknown) => z.ZodType)[] = [
  (schema) => schema.optional(),
  (schema, x) => schema.transform((value) => ({ ...(value as object), x })),
  (schema, x) => schema.overwrite((value) => (Array.isArray(value) ? value.toReversed() : { a: value, x })),
  (schema) => schema.transform((value) => ({ x: value })),
  (schema) => schema.transform((value) => JSON.stringify(value)),
  (schema) => schema.transform((a) => ({ a })).pipe(z.object({ a: z.unknown(), x: z.string().default('none') })),
  (schema) => z.union([z.object({ x: z.boolean() }), schema]),
  (schema) => z.preprocess((value): unknown => JSON.parse(JSON.stringify(value ?? null)), schema),
];

const { any } = fc.letrec<{ any: Case }>((tie) => ({
  any: fc.oneof(
    { maxDepth: 5, depthSize: 'xlarge' },
    leaf,
    fc.tuple(tie('any'), tie('any'), planted).map(([a, b, x]) => ({
      schema: z.object({ a: a.schema, b: b.schema }),
      data: { a: a.data, x, b: b.data },
    })),
    fc.tuple(tie('any'), fc.integer({ min: 1, max: 3 })).map(([{ schema, data }, length]) => ({
      schema: z.array(schema),
      data: Array.from({ length }, () => data),
    })),
    tie('any').map(({ schema, data }) => ({ schema: z.record(z.enum(['k']), schema), data: { k: data } })),
    {
      weight: 3,
      arbitrary: fc
        .tuple(tie('any'), fc.constantFrom(...wrappers), standIn)
        .map(([{ schema, data }, wrap, other]) => ({ schema: wrap(schema, other), data })),
    },
  ),
}));

test('no generated schema sends a field that it drops, and receivers make the same of what is sent', async () => {
  await fc.assert(
    fc.property(any, ({ schema, data }) => {
      const checked = checkToSend(schema, data);
      if (!checked.ok) throw new Error(checked.reason);
      expect(JSON.stringify(checked.toSend)).not.toContain(SECRET);
      const arrived = decodePayload(encodePayload(checked.toSend));
      expect(arrived.ok && validate(schema, arrived.value)).toEqual(validate(schema, data));
    }),
    { seed: 1, numRuns: 1_000 },
  );
});
