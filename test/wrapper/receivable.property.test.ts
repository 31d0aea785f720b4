/** A value that fits its schema at the sender arrives equal, or its sender is told. */
import { EventEmitter } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as z from 'zod';
import { defineMarks, withGossip, type AgentEvent, type GossipApp } from '../../src/index.ts';
import { row, share } from './events/rooms.ts';

interface Sample {
  readonly schema: z.ZodType;
  readonly value: unknown;
}

const sample = (schema: z.ZodType, values: fc.Arbitrary<unknown>): fc.Arbitrary<Sample> =>
  values.map((value) => ({ schema, value }));
const bytes = fc.uint8Array({ maxLength: 4 });
const buffers = bytes.map((some) => Buffer.from(some));
const perhaps = fc.option(fc.string(), { nil: undefined, freq: 2 });

const { samples } = fc.letrec<{ samples: Sample }>((tie) => ({
  samples: fc.oneof(
    { maxDepth: 3, depthSize: 'large' },
    fc.oneof(
      sample(z.string(), fc.string({ unit: 'binary' })),
      sample(z.number(), fc.double({ noNaN: true, noDefaultInfinity: true })),
      sample(z.bigint(), fc.bigInt(-(2n ** 70n), 2n ** 70n)),
      sample(z.string().optional(), perhaps),
      sample(z.string().or(z.undefined()), perhaps),
      sample(z.string().default('none'), perhaps),
      sample(z.unknown(), fc.constantFrom(undefined, null, NaN, new Date(0))),
      sample(z.coerce.boolean(), perhaps),
      sample(z.instanceof(Uint8Array), fc.oneof(bytes, buffers)),
      sample(z.instanceof(Buffer), buffers),
    ),
    fc.tuple(tie('samples'), tie('samples')).map(([a, b]) => ({
      schema: z.object({ a: a.schema, b: b.schema }),
      value: { a: a.value, b: b.value },
    })),
    tie('samples').map(({ schema, value }) => ({ schema: z.array(schema), value: [value] })),
    tie('samples').map(({ schema, value }) => ({ schema: z.record(z.string(), schema), value: { key: value } })),
  ),
}));

/** With the changes that the reference names: no field that is `undefined`, no Buffer, and no `-0`. */
function onWire(value: unknown): unknown {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (Array.isArray(value)) return value.map(onWire);
  if (typeof value !== 'object' || value === null) return value === 0 ? 0 : value;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([key, field]) => [key, onWire(field)]));
}

test.each([
  ['an event', {}],
  ['a signed event', { signed: true }],
])('%s with a drawn schema and value arrives equal, or else its sender gets `failed`', async (_, options) => {
  const drawn = (await fc.sample(samples, { numRuns: 300 })).map(({ schema, value }) => ({
    schema: z.object({ a: schema }),
    a: value,
  }));
  const events = Object.fromEntries(drawn.map(({ schema }, at) => [`e${at}`, { schema, ...options }]));
  const { nodes, settle } = await row(2);
  const [writer, reader, got] = [new EventEmitter(), new EventEmitter(), new Map<string, unknown>()];
  for (const name of Object.keys(events)) reader.on(name, (data) => got.set(name, data));
  const ann = await share(nodes[0], writer, { events });
  await share(nodes[1], reader, { events });
  await settle();
  const outcomes = [];
  for (const [at, { schema, a }] of drawn.entries()) {
    const before = ann.reported('failed').length;
    writer.emit(`e${at}`, { a });
    await settle();
    // The schema's output may travel in place of its input.
    const outputs = [schema.parse({ a }), schema.safeParse(onWire({ a })).data].map(onWire);
    const isEqual = got.has(`e${at}`) && outputs.some((one) => isDeepStrictEqual(one, onWire(got.get(`e${at}`))));
    const isTold = ann.reported('failed').length > before;
    outcomes.push(isEqual === isTold ? { a, isEqual, isTold } : isEqual);
  }
  expect(new Set(outcomes)).toEqual(new Set([true, false]));
});

const Note = z.object({ id: z.string(), due: z.string().or(z.undefined()) });
const BARE = { id: 'bare', due: undefined };
const REFUSAL = { code: 'HEARSAY_BAD_DATA', message: expect.stringMatching(/\(due: .*make it optional/) as unknown };

test.each([
  ['alone', {}],
  ['through `outgoing`', { outgoing: (all$: unknown) => all$ }],
  ['under `pass`', { pass: true }],
])('an event that its own schema refuses on arrival, sent %s, still reaches a looser reader', async (_, options) => {
  const { nodes, settle, people } = await row(2);
  const [writer, reader, got] = [new EventEmitter(), new EventEmitter(), [] as unknown[]];
  reader.on('note', (data) => got.push(data));
  const ann = await share(nodes[0], writer, { events: { note: Note }, ...options });
  await share(nodes[1], reader, { events: { note: Note.partial() } });
  await settle();
  writer.emit('note', BARE);
  await people.pass(120_000);
  expect(got).toEqual([{ id: 'bare' }]);
  expect(ann.reported('failed').map(({ error }) => error)).toMatchObject([REFUSAL]);
});

test('an answer of `onWatch` that its own schema refuses on arrival is reported', async () => {
  const { nodes, settle } = await row(2);
  const marks = defineMarks({ note: Note });
  const events: AgentEvent[] = [];
  const ann = await nodes[0].run('notes', withGossip({ onWatch: () => marks.answer('note', BARE) }, { marks }));
  ann.events$.subscribe((event) => events.push(event));
  await nodes[1].run('notes', withGossip({}, { marks }));
  await settle();
  expect(events).toMatchObject([{ name: 'failed', error: REFUSAL }]);
});

test('items, replies, calls and groups reject such data, and name the field', async () => {
  const { nodes, people } = await row(1);
  const [node] = nodes;
  const marks = defineMarks({ offer: { schema: Note, key: 'id', ttlMs: 60_000 }, answer: Note });
  const items = await node.run('items', withGossip({}, { marks }));
  await items.publish('offer', { id: 'tent', due: 'Monday' });
  const shared = () =>
    withGossip(
      { add(_note: unknown): void {} },
      { methods: { add: Note }, reset: () => undefined, adopt: () => [], hops: 1 },
    );
  const group = await people.until(node.group('notes', { schema: Note }));
  const calls = await node.run('calls', shared());
  const callsThere = await people.until(node.run('calls', shared(), { in: group }));
  const notes = withGossip({}, { marks: defineMarks({ note: Note }) });
  const marksThere = (await people.until(node.run('marks', notes, { in: group }))) as unknown as GossipApp;
  const attempts = [
    () => items.publish('offer', BARE),
    () => items.reply(items.items('offer')[0]!.address, 'answer', BARE),
    () => calls.call.add(BARE),
    () => callsThere.call.add(BARE),
    () => marksThere.publish('note', BARE),
    () => group.send(BARE),
    async () => (await node.group('notes')).send(BARE),
  ];
  for (const attempt of attempts) await expect(attempt()).rejects.toMatchObject(REFUSAL);
  expect([items.items('offer').length, items.replies(), group.history]).toEqual([1, [], []]);
});
