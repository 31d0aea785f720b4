import { expect, test } from '@jest/globals';
import * as z from 'zod';
import type { Schema } from '../../../../src/marks/schema-validation.ts';
import { GeneratedValues } from '../../../../src/extensions/replicas/object/generated-values.ts';

let made = 0;
const fresh = (): number => (made += 1);
const id = z.number().default(fresh);
const WARNING = { report: { event: { name: 'unstable-schema', method: 'add' } } };

function valuesOf(schema: Schema): GeneratedValues {
  made = 0;
  return new GeneratedValues({ schemas: new Map([['add', schema]]) });
}

test.each<[string, Schema, unknown, unknown]>([
  ['a default', z.object({ id }), { secret: 1 }, { id: 1 }],
  ['a default for the whole argument', id, undefined, 1],
  ['defaults in a list', z.array(z.object({ id })), [{}, { id: 9 }, {}], [{ id: 1 }, { id: 9 }, { id: 2 }]],
  ['a default beside a transform', z.object({ id, at: z.coerce.date() }), { at: 5 }, { id: 1, at: 5 }],
  ['a fallback', z.number().catch(fresh), 'bad', 1],
  ['the input of a transform', z.number().transform((n) => n * 2), 2, 2],
  ['no default that is not plain', z.object({ at: z.date().default(new Date(0)) }), {}, {}],
  ['an invalid argument as it is', id, 'bad', 'bad'],
])('a call carries %s', (_what, schema, given, sent) => {
  const values = valuesOf(schema);
  expect([values.pin('add', given), values.warnings()]).toEqual([sent, []]);
});

test('a schema that overwrites a value is reported once', () => {
  const values = valuesOf(() => ({ id: fresh() }));
  expect([values.pin('add', {}), values.pin('add', {}), values.warnings()]).toMatchObject([{}, {}, [WARNING]]);
});

test('a schema that stamps the time is reported once the time has changed', () => {
  const values = valuesOf(() => ({ at: made }));
  values.pin('add', {});
  expect(values.warnings()).toEqual([]);
  fresh();
  values.pin('add', {});
  expect(values.warnings()).toMatchObject([WARNING]);
});
