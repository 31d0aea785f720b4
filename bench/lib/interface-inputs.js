/** The inputs of `interfaces`: a schema, and a value for it. This file runs in Node and in a page. */
import * as z from 'zod';

/** @template T @param {number} length @param {(at: number) => T} make */
const listOf = (length, make) => Array.from({ length }, (_, at) => make(at));

const Order = z.object({
  table: z.int(),
  state: z.enum(['open', 'paid']),
  note: z.string().optional(),
  dishes: z.array(
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('drink'), litres: z.number() }),
      z.object({ kind: z.literal('meal'), name: z.string() }),
    ]),
  ),
});
const Guest = z.object({ seat: z.int(), name: z.string(), mail: z.string(), owes: z.number(), since: z.string() });
const guests = listOf(400, (seat) => ({
  seat,
  name: ` Guest ${seat} `,
  mail: `guest${seat}@example.org`,
  owes: seat / 3,
  since: new Date(1.8e12 + seat * 864e5).toISOString(),
}));

/** @type {Record<string, { schema: z.ZodType, body: unknown, burst: number }>} */
export const INPUTS = {
  lone: { schema: z.string(), body: 'Shall we meet at the harbour at seven?', burst: 1 },
  line: { schema: z.string(), body: 'Shall we meet at the harbour at seven?', burst: 100 },
  order: {
    schema: Order,
    body: {
      table: 12,
      state: 'open',
      dishes: [
        { kind: 'drink', litres: 0.5 },
        { kind: 'meal', name: 'Soup' },
      ],
    },
    burst: 100,
  },
  essay: { schema: z.string(), body: 'Grüße, "друг" 🌍\n'.repeat(1_800), burst: 4 },
  photo: { schema: z.instanceof(Uint8Array), body: Uint8Array.from(listOf(30_000, (at) => at * at)), burst: 4 },
  strokes: {
    schema: z.array(z.array(z.tuple([z.int(), z.int()]))),
    body: listOf(100, (stroke) => listOf(20, (at) => [stroke * 7 + at, at * at])),
    burst: 4,
  },
  rows: { schema: z.array(Guest), body: guests, burst: 4 },
  dropped: { schema: z.array(Guest.omit({ mail: true })), body: guests, burst: 4 },
  trimmed: { schema: z.array(Guest.extend({ name: z.string().trim() })), body: guests, burst: 4 },
  rounded: { schema: z.array(Guest.extend({ owes: z.number().transform(Math.round) })), body: guests, burst: 4 },
  masked: {
    schema: z.array(Guest.extend({ mail: z.string().transform((mail) => mail.replace(/^[^@]*/, '*')) })),
    body: guests,
    burst: 4,
  },
  dated: { schema: z.array(Guest.extend({ since: z.coerce.date() })), body: guests, burst: 4 },
  renamed: {
    schema: z.array(Guest.transform(({ name, ...rest }) => ({ ...rest, title: name }))),
    body: guests,
    burst: 4,
  },
  scaled: { schema: z.array(Guest.extend({ owes: z.number().transform((n) => n * 100) })), body: guests, burst: 4 },
  filtered: {
    schema: z.array(Guest).transform((all) => all.filter(({ seat }) => seat % 10 > 0)),
    body: guests,
    burst: 4,
  },
};
