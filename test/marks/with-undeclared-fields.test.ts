import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { withUndeclaredFields } from '../../src/marks/with-undeclared-fields.ts';

const Line = z.object({ id: z.number().optional(), text: z.string() });
const Note = z.object({
  title: z.string().optional(),
  place: z.object({ town: z.string() }).optional(),
  lines: z.array(Line).optional(),
});
const Renamed = Note.transform(({ title }) => ({ heading: title }));

test.each<[string, stored: object, edit: object, sent: object, z.ZodType?]>([
  ['keeps an undeclared field', { title: 'a', price: 5 }, { title: 'b' }, { title: 'b', price: 5 }],
  ['deletes a declared field', { title: 'a', price: 5 }, {}, { price: 5 }],
  ['deletes a field that the schema renames', { title: 'a', price: 5 }, {}, { price: 5 }, Renamed],
  [
    'keeps a nested field',
    { place: { town: 'a', zip: 1 } },
    { place: { town: 'b' } },
    { place: { town: 'b', zip: 1 } },
  ],
  ['deletes a nested field with its object', { place: { town: 'a', zip: 1 } }, {}, {}],
  [
    'keeps the fields of elements that have an `id` or are unchanged, wherever they move',
    {
      lines: [
        { text: 'a', n: 1 },
        { id: 7, text: 'b', n: 2 },
        { text: 'c', n: 3 },
      ],
    },
    { lines: [{ text: 'new' }, { text: 'c' }, { id: 7, text: 'edited' }] },
    { lines: [{ text: 'new' }, { text: 'c', n: 3 }, { id: 7, text: 'edited', n: 2 }] },
  ],
  ['takes nothing from a version that the schema refuses', { title: 1, price: 5 }, { title: 'b' }, { title: 'b' }],
  [
    'keeps no field that would change its meaning',
    { kind: 'gift', price: 5 },
    { kind: 'sale' },
    { kind: 'sale' },
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('gift') }),
      z.object({ kind: z.literal('sale'), price: z.number().optional() }),
    ]),
  ],
])('an edit %s', (...[, stored, edit, sent, schema = Note]) => {
  expect(withUndeclaredFields(schema, edit, stored)).toEqual(sent);
});
