import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { checkToSend } from '../../src/marks/strip-undeclared-fields.ts';

const Guest = z.object({ seat: z.number(), mail: z.string(), owes: z.number(), since: z.string() });
const guests = Array.from({ length: 100 }, (_, seat) => ({
  seat,
  mail: `guest${seat}@example.org`,
  owes: seat + 0.25,
  since: '2027-01-01',
}));
const withNotes = guests.map((guest) => ({ ...guest, note: 'private' }));
const Dated = Guest.extend({ since: z.coerce.date() });
const isOdd = ({ seat }: { seat: number }): boolean => seat % 2 === 1;

test.each<[string, z.ZodType, unknown, number]>([
  ['makes dates', z.array(Dated), guests, 2],
  ['filters', z.array(Guest).transform((all) => all.filter(isOdd)), guests.filter(isOdd), 2],
  ['filters, and makes dates', z.array(Dated).transform((all) => all.filter(isOdd)), guests.filter(isOdd), 2],
  ['changes a unit', z.array(Guest.extend({ owes: z.number().transform((n) => n * 100) })), guests, 5],
  ['renames', z.array(Guest.transform(({ mail, ...rest }) => ({ ...rest, address: mail }))), guests, 3],
  [
    'rounds',
    z.array(Guest.extend({ owes: z.number().transform(Math.round) })),
    guests.map((guest) => ({ ...guest, owes: guest.seat })),
    3,
  ],
  [
    'masks',
    z.array(Guest.extend({ mail: z.string().transform((mail) => mail.replace(/^[^@]*/, '*')) })),
    guests.map((guest) => ({ ...guest, mail: '*@example.org' })),
    3,
  ],
])('a schema that %s sends only what its output has, after a few runs', (_, schema, toSend, runs) => {
  let count = 0;
  const checked = checkToSend((data) => ((count += 1), schema.parse(data)), withNotes);
  expect(checked).toEqual({ ok: true, value: schema.parse(guests), toSend });
  expect(count).toBe(runs);
});

const Seat = z.object({ seat: z.number().transform(Math.round) });

test.each([
  ['text', 'own'],
  ['date', new Date(0)],
])('a local %s in the place of a dropped field sends neither value', (_, since) => {
  const schema = Seat.transform((row) => ({ ...row, since }));
  const checked = checkToSend(schema, { seat: 1.2, since: '2027-01-01' });
  expect(checked).toEqual({ ok: true, value: { seat: 1, since }, toSend: { seat: 1 } });
});

test('a dropped field is not sent although the schema adds one with its value', () => {
  const schema = Seat.transform((row) => ({ ...row, isNew: true }));
  expect(checkToSend(schema, { seat: 1, isAdmin: true })).toEqual({
    ok: true,
    value: { seat: 1, isNew: true },
    toSend: { seat: 1 },
  });
});

test('a field that one item converts is not sent in another, whose schema puts a local value in its place', () => {
  const Priced = z.object({ kind: z.literal('priced'), cost: z.number().transform((euros) => euros * 100) });
  const Free = z.object({ kind: z.literal('free') }).transform((item) => ({ ...item, cost: 0 }));
  const priced = Array.from({ length: 20 }, (_, at) => ({ kind: 'priced', cost: at + 1 }));
  const checked = checkToSend(z.array(z.union([Priced, Free])), [...priced, { kind: 'free', cost: 7 }]);
  expect(checked).toEqual({ ok: true, value: expect.anything(), toSend: [...priced, { kind: 'free' }] });
});
