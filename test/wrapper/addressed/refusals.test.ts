/** A message that cannot go to the named people alone fails, and goes to nobody. */
import { expect, test } from '@jest/globals';
import { args, defineMarks, handlers, withGossip } from '../../../src/index.ts';
import * as z from 'zod';
import { named } from '../../extensions/outbox/visitors.ts';
import { Offer } from '../../extensions/items/lenders.ts';
import { FAMILY, NOTE, only, Table, type Player } from './table.ts';

type Seats = Awaited<ReturnType<typeof Table.seated>>;
type Case = (seats: Seats) => Promise<Player> | Player;

const UNREACHABLE: Readonly<Record<string, readonly [reason: string, Case]>> = {
  'a stranger': ['not-a-pal', ({ table }) => table.add('dan')],
  'a stranger whom `tell` admits': [
    'not-a-pal',
    ({ table, bot }) => table.after(bot.app.configure({ tell: 'anybody' })).then(() => table.add('dan')),
  ],
  'the sender': ['own-device', ({ bot }) => bot],
  "the sender's other device": ['own-device', ({ table, bot }) => table.link(bot)],
  'a blocked friend': ['blocked', ({ table, bot, ann }) => table.after(bot.node.pals.block(ann.id)).then(() => ann)],
  'a dropped friend': ['not-a-pal', ({ table, bot, ann }) => table.after(bot.node.pals.part(ann.id)).then(() => ann)],
  'a friend who has dropped the sender': [
    'not-mutual',
    ({ table, bot, ann }) => table.after(ann.node.pals.part(bot.id)).then(() => ann),
  ],
  'a friend whom `tell` bars': [
    'no-label',
    async ({ table, bot, ann, cat }) => {
      await table.after(bot.node.pals.meet(cat.id, ['family']), bot.app.configure({ tell: { label: 'family' } }));
      return ann;
    },
  ],
};

test.each(Object.entries(UNREACHABLE))('a note that also names %s fails with the reason', async (_, [reason, find]) => {
  const seats = await Table.seated();
  const { table, bot, cat } = seats;
  const other = await find(seats);
  await expect(
    table.until(bot.whisper('secret', { to: [{ person: cat.id }, { person: other.id }] })),
  ).rejects.toMatchObject({
    code: 'HEARSAY_BAD_DATA',
    field: 'audience',
    value: reason,
    message: expect.stringMatching(`^Nobody gets this .* names ${other.id}, who .+ \\(${reason}\\)\\.( To reach .+)?$`),
  });
  await table.pass(10_000);
  expect([cat.got, other.got]).toEqual([[], []]);
});

test.each([
  ['nothing', undefined, 'HEARSAY_BAD_DATA'],
  ['`to: undefined`', { to: undefined }, 'HEARSAY_BAD_DATA'],
  ['a misspelt field', { too: [] }, 'HEARSAY_BAD_DATA'],
  ['two hops', { ...FAMILY, hops: 2 }, 'HEARSAY_BAD_DATA'],
  ['a promise', Promise.resolve(FAMILY), 'HEARSAY_BAD_DATA'],
  ['by an exception', new Error('no list'), 'HEARSAY_AGENT_FAILED'],
])('a note whose `audience` returns %s fails', async (_, result, code) => {
  const audience = (): unknown => {
    if (result instanceof Error) throw result;
    return result;
  };
  const { table, bot, ann } = await Table.seated('link', (one) => (one.note = { ...NOTE, audience }));
  await table.until(bot.node.pals.meet(ann.id, ['family']));
  await expect(table.until(bot.whisper('secret', {}))).rejects.toMatchObject({ code });
  await table.after(bot.say('next'));
  expect(ann.got).toEqual(['next']);
});

test('`hops` without `to` limits a broadcast', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  await table.after(ann.whisper('near', { hops: 1 }), ann.whisper('far', {}));
  expect([bot.got, cat.got]).toEqual([['near', 'far'], ['far']]);
});

test('under `pass`, an event with `to` emits `failed`, and the next one leaves', async () => {
  const { table, bot, ann } = await Table.seated();
  const chat = { whisper(_note: unknown): void {} };
  const target = handlers(chat, { note: { send: 'whisper' } });
  await table.until(bot.app.close());
  const app = await table.until(
    bot.node.run('chat', withGossip(target, { events: { note: NOTE }, hops: 2, pass: true })),
  );
  app.events$.subscribe((event) => bot.events.push(event));
  await table.pass(60_000);
  chat.whisper({ text: 'secret', for: only(ann) });
  chat.whisper({ text: 'news', for: {} });
  await table.pass(600_000);
  expect([named(bot, 'failed'), ann.got]).toMatchObject([[{ error: { field: 'audience' } }], ['news']]);
});

test('a group refuses the app', async () => {
  const { table, bot } = await Table.seated();
  const group = await table.until(bot.node.group('table'));
  const running = bot.node.run('cards', withGossip(new EventTarget(), { events: { note: NOTE } }), { in: group });
  await expect(table.until(running)).rejects.toMatchObject({ code: 'HEARSAY_NOT_SUPPORTED', field: 'audience' });
});

test('a reply cannot have such a mark', async () => {
  const { table, bot, ann } = await Table.seated();
  const marks = defineMarks({
    offer: { schema: Offer, key: 'id', ttlMs: 86_400_000 },
    note: { ...NOTE, repeat: true },
  });
  const run = ({ node }: Player) => table.until(node.run('lend', withGossip({}, { marks })));
  const [atBot, atAnn] = [await run(bot), await run(ann)];
  await table.after(atAnn.publish('offer', { id: 'tent', what: 'a tent' }));
  const replying = atBot.reply(String(atBot.items('offer')[0]?.address), 'note', { text: 'hi', for: only(ann) });
  await expect(table.until(replying)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', field: 'mark' });
});

test('a mark needs `repeat`, since equal data for other readers would be one message', () => {
  expect(() => defineMarks({ note: NOTE })).toThrow('beside `key` or `repeat`');
});

test('`audience` gets the typed data of an event, and the list of its `args`', () => {
  const bot = {
    reply(_answer: { to: string }): void {},
    deal(_player: string, _card: number): void {},
    onHand(_player: string, _card: number): void {},
    onQuestion(_text: string, { by }: { by: string }): void {
      this.reply({ to: by });
    },
  };
  const target = handlers(bot, {
    question: { receive: 'onQuestion' },
    answer: { send: 'reply' },
    hand: { send: 'deal', receive: 'onHand' },
  });
  const question = { schema: z.string(), signed: true } as const;
  const answer = z.object({ to: z.string() });
  const hand = args(z.string(), z.number());
  const wrapped = withGossip(target, {
    events: {
      question,
      answer: { schema: answer, audience: ({ to }) => ({ to: [{ person: to satisfies string }] }) },
      hand: { schema: hand, audience: ([player, card]) => ({ to: [{ person: player }], hops: card satisfies number }) },
    },
  });
  withGossip(new EventTarget(), {
    events: {
      // @ts-expect-error: an answer has no such field
      answer: { schema: answer, audience: (data) => ({ to: [{ person: String(data.from) }] }) },
    },
  });
  // @ts-expect-error: an unsigned question has no `by`
  withGossip(target, {
    events: { question: z.string(), answer: { schema: answer, audience: ({ to }) => ({ hops: to.length }) }, hand },
  });
  expect(wrapped).toHaveProperty('onAgent');
});
