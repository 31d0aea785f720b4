/** A message that named readers never becomes a broadcast. */
import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import { map } from 'rxjs';
import * as z from 'zod';
import { args, defineMarks, handlers, withGossip, type PeerId } from '../../../src/index.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { Table, type Player } from './table.ts';

const Text = z.object({ text: z.string() });
const toPerson = (to: unknown): object => (to ? { to: [{ person: to }] } : {});
const audience = ({ to }: { to?: PeerId }): object => toPerson(to);
const stamped = map((message: { data: object }) => ({ ...message, data: { ...message.data, at: 1 } }));
const refusal = (mark: string, value: string): object => ({
  code: 'HEARSAY_BAD_DATA',
  field: 'audience',
  value,
  message: expect.stringContaining(`Nobody gets this \`${mark}\``),
});

function cyclic(): object {
  const board = { cells: [] as object[] };
  board.cells.push(...Array.from({ length: 64 }, () => ({ board })));
  return board;
}

class Line {
  readonly id = 'a';
  readonly text = 'secret';
  readonly #to: PeerId;

  constructor(to: PeerId) {
    this.#to = to;
  }

  get to(): PeerId {
    return this.#to;
  }
}

/** The bot shares `say`, or the event of an emitter. `sent` has the data that it has published. */
async function speaker(note: object, outgoing?: unknown, form: 'method' | 'emitter' = 'method') {
  const { table, bot, ann } = await Table.seated();
  const [chat, bus, sent] = [{ say(..._given: unknown[]): void {} }, new EventEmitter(), [] as unknown[]];
  const target = form === 'method' ? handlers(chat, { note: { send: 'say' } }) : bus;
  await table.replace(bot, withGossip(target, { events: { note }, outgoing } as never));
  bot.app.published$.subscribe(({ data }) => sent.push(data));
  const say = async (...given: unknown[]): Promise<void> => {
    if (form === 'method') chat.say(...given);
    else bus.emit('note', ...given);
    await table.pass(10_000);
  };
  return { table, bot, ann, say, sent };
}

const failuresOf = (bot: Player): readonly unknown[] =>
  named(bot, 'failed').map((event) => Reflect.get(event, 'error'));

test.each<[string, object, (to: PeerId) => unknown, unknown?]>([
  ['an undeclared field', { schema: Text }, (to) => ({ text: 'secret', to })],
  ['the same, through `outgoing`', { schema: Text }, (to) => ({ text: 'secret', to }), stamped],
  ['a getter of an instance', { schema: Text }, (to) => new Line(to)],
  ['a getter of an item', { schema: Text.extend({ id: z.string() }), key: 'id', ttlMs: 60_000 }, (to) => new Line(to)],
  [
    'a field of the other half of a union',
    { schema: z.union([Text, Text.extend({ to: z.string() })]) },
    (to) => ({ text: 'secret', to }),
  ],
  [
    'a field that `catch` empties',
    { schema: Text.extend({ to: z.email().nullable().catch(null) }) },
    (to) => ({ text: 'secret', to }),
  ],
])('an event is refused if its schema drops the reader: %s', async (...[, rule, make, outgoing]) => {
  const { bot, ann, say, sent } = await speaker({ ...rule, audience }, outgoing);
  await say(make(ann.id));
  expect([sent, failuresOf(bot)]).toMatchObject([[], [refusal('note', 'dropped-field')]]);
  await say({ id: 'b', text: 'for all' });
  expect(sent).toHaveLength(1);
});

test.each([
  ['method', undefined],
  ['emitter', undefined],
  ['method', map((message: { data: string[] }) => ({ ...message, data: [`${message.data[0]}!`] }))],
] as const)('an event is refused if an undeclared argument names the reader (%s, %#)', async (form, outgoing) => {
  const note = { schema: args(z.string(), z.number().optional()), audience: ([, , to]: unknown[]) => toPerson(to) };
  const { bot, ann, say, sent } = await speaker(note, outgoing, form);
  await say('secret', undefined, ann.id);
  expect([sent, failuresOf(bot)]).toMatchObject([[], [refusal('note', 'dropped-argument')]]);
});

test('an event without `args` is refused if `audience` reads its second argument', async () => {
  const { bot, ann, say, sent } = await speaker({ schema: Text, audience: (_: unknown, to: PeerId) => toPerson(to) });
  await say({ text: 'secret' }, ann.id);
  expect([sent, failuresOf(bot)]).toMatchObject([[], [refusal('note', 'dropped-argument')]]);
});

test.each<[string, object, unknown[]]>([
  ['a surplus argument that names nobody', { schema: Text, audience }, [{ text: 'hello' }, () => 'a callback']],
  ['a dropped field that has cycles', { schema: Text, audience }, [{ text: 'hello', board: cyclic() }]],
  ['a dropped field that names nobody', { schema: Text, audience }, [{ text: 'hello', draft: true }]],
  [
    'a default that makes it public',
    {
      schema: Text.extend({ isPublic: z.boolean().default(true) }),
      audience: ({ isPublic }: { isPublic: boolean }) => (isPublic ? {} : { to: [] }),
    },
    [{ text: 'hello', draft: true }],
  ],
  [
    'a converted value that makes it public',
    {
      schema: Text.extend({ room: z.string().toLowerCase() }),
      audience: ({ room }: { room: string }) => (room === 'all' ? {} : { to: [{ label: room }] }),
    },
    [{ text: 'hello', room: 'ALL' }],
  ],
  [
    'an `audience` that can read only the output',
    {
      schema: Text.transform(({ text }) => text),
      audience: (text: string) => (text.startsWith('@') ? { to: [] } : {}),
    },
    [{ text: 'hello' }],
  ],
])('a broadcast still leaves with %s', async (_, note, given) => {
  const { bot, say, sent } = await speaker(note);
  await say(...given);
  expect([sent.length, failuresOf(bot)]).toEqual([1, []]);
});

test.each([
  ['a mark', { repeat: true }],
  ['an item', { key: 'text', ttlMs: 60_000 }],
])('%s is refused, from `publish` and from a handler', async (_, rule) => {
  const { table, bot, ann } = await Table.seated();
  const marks = defineMarks({ note: { schema: Text, audience, ...rule } as never });
  await table.replace(bot, withGossip({ onPoke: ({ data }) => marks.invent('note', data as never) }, { marks }));
  const secret = { text: 'secret', to: ann.id };
  await expect(table.until(bot.app.publish('note', secret))).rejects.toMatchObject(refusal('note', 'dropped-field'));
  await expect(table.until(bot.app.poke('add', secret))).rejects.toMatchObject(refusal('note', 'dropped-field'));
  await table.until(bot.app.poke('add', { text: 'for all' }));
});

test('an answer is dropped', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  const marks = defineMarks({ note: { schema: Text, audience, repeat: true } as never });
  const onWatch = () => marks.answer('note', { text: 'secret', to: ann.id } as never);
  await table.replace(bot, withGossip({ onWatch }, { marks }));
  expect(cat.got).toEqual([]);
  expect(named(bot, 'answer-dropped')[0]).toMatchObject({ error: refusal('note', 'dropped-field') });
});
