/** An operator's output has the readers, the hop limit and the sender of one input, or is refused. */
import { describe, expect, test } from '@jest/globals';
import * as rx from 'rxjs';
import { defineMarks, withGossip, type Bowl } from '../../../src/gossip.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { circleOf } from '../../node/core/circle.ts';
import { FAMILY, NOTE, only, Table, type Note, type Player } from '../addressed/table.ts';

const texts = (all: readonly Message[]): string => all.map(({ data }) => (data as Note).text ?? data).join('+');
const refusals = (player: Player) => named(player, 'failed').map((event) => 'error' in event && event.error);
const seatedWith = (outgoing: unknown) =>
  Table.seated('link', (one) => void (one.name === 'bot' && (one.sharing = { outgoing } as never)));

describe('`outgoing`', () => {
  const merged = rx.pipe(
    rx.bufferCount<Message>(2),
    rx.map((all) => ({ mark: 'line', data: texts(all) })),
  );

  test('may merge broadcasts', async () => {
    const { table, bot, ann, cat } = await seatedWith(merged);
    await table.after(bot.say('a'), bot.say('b'));
    expect([ann.got, cat.got, refusals(bot)]).toEqual([['a+b'], ['a+b'], []]);
  });

  test('is refused a batch that may hold a note, and the app gets it back', async () => {
    const { table, bot, ann, cat } = await seatedWith(merged);
    await table.after(bot.whisper('secret', only(ann)));
    await expect(table.until(bot.say('b'))).rejects.toMatchObject({ value: 'origin-unknown' });
    await table.after();
    expect([ann.got, cat.got]).toEqual([[], []]);
    expect(named(bot, 'failed')).toContainEqual(
      expect.objectContaining({ value: [{ mark: 'line', data: 'secret+b' }] }),
    );
  });

  test('may batch by readers, with a spread of one member', async () => {
    const byReaders = rx.pipe(
      rx.groupBy(({ data }: Message) => JSON.stringify((data as Note).for)),
      rx.mergeMap(rx.bufferCount(2)),
      rx.map((all) => ({ ...all[0]!, data: { ...(all[0]!.data as Note), text: texts(all) } })),
    );
    const { table, bot, ann, cat } = await seatedWith(byReaders);
    await table.after(...[only(ann), {}, {}, only(ann)].map((audience, at) => bot.whisper(`${at}`, audience)));
    expect([ann.got, cat.got, refusals(bot)]).toEqual([['1+2', '0+3'], ['1+2'], []]);
  });

  test.each<[string, (one: Message) => Message]>([
    ['drops the reader', (one) => ({ ...one, data: { text: 'secret', for: {} } })],
    ['changes to a mark without `audience`', (one) => ({ ...one, mark: 'line', data: 'secret' })],
  ])('turns no note into a broadcast if it %s', async (_, change) => {
    const { table, bot, ann, cat } = await seatedWith(rx.map(change));
    await expect(table.until(bot.whisper('secret', only(ann)))).rejects.toMatchObject({ value: 'readers-changed' });
    await table.after();
    expect([ann.got, cat.got]).toEqual([[], []]);
  });

  const spread = rx.pipe(
    rx.bufferCount<Message>(2),
    rx.map((all) => ({ ...all[0]!, data: { ...(all[0]!.data as Note), text: texts(all) } })),
  );

  test.each([
    ['readers', (ann: Player) => only(ann)],
    ['hop limits', () => ({ hops: 0 })],
  ])('is refused a batch of different %s, although it spreads a member', async (_, narrow) => {
    const { table, bot, ann, cat } = await seatedWith(spread);
    await table.after(bot.whisper('public', {}));
    await expect(table.until(bot.whisper('secret', narrow(ann)))).rejects.toMatchObject({ value: 'readers-changed' });
    await table.after();
    expect([ann.got, cat.got]).toEqual([[], []]);
  });

  test.each(['part', 'meet'] as const)('sends a batch across a %s to those who may read all of it', async (change) => {
    const { table, bot, ann, cat } = await seatedWith(spread);
    const { pals } = bot.node;
    await table.after(...[ann, ...(change === 'part' ? [cat] : [])].map(({ id }) => pals.meet(id, ['family'])));
    await table.after(bot.whisper('a', FAMILY), pals[change](cat.id, ['family']), bot.whisper('b', FAMILY));
    expect([ann.got, cat.got]).toEqual([['a+b'], []]);
    expect(named(bot, 'stranded')).toMatchObject([{ value: 'batched', peer: cat.id }]);
  });

  test('may take a list of different readers apart', async () => {
    const marked = (one: Message) => ({ ...one, data: { ...(one.data as Note), text: `${texts([one])}!` } });
    const { table, bot, ann, cat } = await seatedWith(
      rx.pipe(
        rx.bufferCount<Message>(2),
        rx.mergeMap((all) => all.map(marked)),
      ),
    );
    await table.after(bot.whisper('a', {}), bot.whisper('b', only(ann)));
    expect([ann.got, cat.got]).toEqual([['a!', 'b!'], ['a!']]);
  });

  test('is refused a `to` beside the data', async () => {
    const { table, bot, cat } = await seatedWith(rx.map((one: Message) => ({ ...one, to: [{ label: 'family' }] })));
    await expect(table.until(bot.say('secret'))).rejects.toMatchObject({ field: 'to' });
    await table.after();
    expect(cat.got).toEqual([]);
  });

  test('lifts no hop limit of an `audience`', async () => {
    const { table, bot } = await seatedWith(rx.map((one: Message) => ({ ...one, data: { text: 'near', for: {} } })));
    await expect(table.until(bot.whisper('near', { hops: 1 }))).rejects.toMatchObject({ value: 'readers-changed' });
  });

  test('publishes no answer through a worker that all its subscriptions share', async () => {
    const { table, bot, ann, cat } = await Table.seated();
    const marks = defineMarks({ note: { schema: NOTE.schema, repeat: true } });
    const worker = new rx.Subject<Message>();
    const outgoing = (input$: rx.Observable<Message>) =>
      rx.merge(worker, input$.pipe(rx.tap({ next: (one) => worker.next(one) }), rx.ignoreElements()));
    const onWatch = (_: string, { src }: Bowl) => (src === ann.id ? marks.answer('note', { text: 'hi' }, 'own') : []);
    await table.replace(bot, withGossip({ onWatch }, { marks, outgoing } as never));
    expect([ann.got, cat.got]).toEqual([['hi'], []]);
  });

  test('sends no rebuilt line whose call a failed write has rejected', async () => {
    const outgoing = rx.concatMap(async ({ mark, data }: Message) => ({ mark, data }));
    const { circle, ann, bob } = await circleOf('ann-bob', { ann: { outgoing } });
    ann.disk.beforeWrite = () => {
      ann.disk.beforeWrite = undefined;
      throw new Error('a passing fault');
    };
    const calls = [ann.app.publish('line', 'rejected')];
    await expect(circle.until(Promise.all(calls))).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    await circle.pass(40_000);
    await ann.say('repeated');
    await circle.pass(2_000);
    expect(bob.heard).toEqual(['repeated']);
  });

  test('makes `publish` reject once it has completed', async () => {
    const { circle, ann, bob } = await circleOf('ann-bob', { ann: { outgoing: rx.take(1) } });
    await ann.say('first');
    await expect(ann.say('second')).rejects.toMatchObject({ code: 'HEARSAY_REFUSED', value: 'operator-ended' });
    ann.send('third');
    await circle.pass(2_000);
    expect(bob.heard).toEqual(['first']);
    expect(ann.named('failed').at(-1)).toMatchObject({ value: [{ data: 'third' }] });
  });
});

describe('`incoming`', () => {
  const later = (make: (one: Message) => object) => rx.concatMap(async (one: Message) => make(one));

  test.each<[string, object, (one: Message) => object, boolean]>([
    ['no sender', {}, ({ mark, data }) => ({ mark, data }), false],
    ['its sender', {}, ({ mark, data, src }) => ({ mark, data, src }), true],
    ['no author of a signed line', { signed: true }, ({ mark, data, src }) => ({ mark, data, src }), false],
    ['its sender and author', { signed: true }, ({ mark, data, src, by }) => ({ mark, data, src, by }), true],
  ])('an untraced output that names %s', async (_, rule, make, isDelivered) => {
    const marks = { line: { schema: String, ...rule } };
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { marks }, bob: { incoming: later(make) } });
    await ann.say('hello');
    await circle.pass(2_000);
    expect([bob.heard, bob.counted('failed')]).toEqual(isDelivered ? [['hello'], 0] : [[], 1]);
  });
});
