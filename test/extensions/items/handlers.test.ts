/** How agents, handlers and operators meet items, and which mistakes are refused. */
import { describe, expect, test } from '@jest/globals';
import { delay, filter, map } from 'rxjs';
import { defineMarks, handlers, withGossip, type Agent, type EndedItem } from '../../../src/index.ts';
import { DAY_MS, marks, Offer, schemas, Town } from './lenders.ts';

test('an agent hears versions, replies and ends, and can reply, withdraw and remove', async () => {
  const town = new Town();
  const log: unknown[] = [];
  const author: Agent = {
    onAgent(wire, sign) {
      const heard = marks.heard(wire, sign);
      if (heard?.mark !== 'answer' || heard.address === undefined) return undefined;
      return [
        marks.reply(heard.address, 'answer', 'Yours'),
        marks.withdraw('offer', 'kite'),
        marks.remove(heard.address),
      ];
    },
  };
  const taker: Agent = {
    onAgent(wire, sign, { saved }) {
      const heard = marks.heard(wire, sign);
      log.push(heard?.data ?? marks.ended(wire, sign)?.reason, ...saved.keys());
      return heard?.mark === 'offer' ? marks.reply(heard.address, 'answer', 'Mine?') : undefined;
    },
  };
  const ann = await town.lender('Ann', { agent: author });
  await town.befriend(ann, await town.lender('Bob', { agent: taker }));
  await ann.post('kite');
  await town.settle();
  expect(log).toEqual([{ id: 'kite', what: 'kite' }, 'Yours', 'withdrawn']);
  expect(ann.letters).toEqual(['Yours']);
});

test('a handler that throws neither loses the item nor gets it again', async () => {
  const town = new Town();
  let calls = 0;
  const onAgent = (): never => {
    calls += 1;
    throw new Error('oops');
  };
  const [ann, bob] = [await town.lender('Ann'), await town.lender('Bob', { agent: { onAgent } })];
  await town.befriend(ann, bob);
  await ann.post('kite');
  await town.settle();
  await town.stop(bob);
  await town.start(bob);
  await town.pass(30_000);
  expect([bob.shown, calls]).toEqual([['kite'], 1]);
});

test('a handler that fails after it has published leaves no item', async () => {
  const onPoke = () => [marks.invent('offer', { id: 'a', what: 'a' }), marks.reply('nowhere', 'answer', 'x')];
  const ann = await new Town().lender('Ann', { agent: { onPoke } });
  await expect(ann.app.poke('go')).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', field: 'address' });
  expect(ann.shown).toEqual([]);
});

test('`handlers` publish versions, get addresses, and are told of an end, even one while the app was closed', async () => {
  const town = new Town();
  const run = async (node: Parameters<typeof town.befriend>[0]['node']) => {
    const board = {
      log: [] as unknown[],
      post(_offer: { id: string; what: string }) {},
      onOffer(offer: { what: string }, { address }: { address: string }) {
        this.log.push(offer.what, address);
      },
      onEnded({ key, reason }: EndedItem) {
        this.log.push(key, reason);
      },
    };
    const target = handlers(board, { offer: { send: 'post', receive: 'onOffer', ended: 'onEnded' } });
    const events = { offer: { schema: Offer, key: 'id', ttlMs: 60_000 } };
    return { board, app: await node.run('board', withGossip(target, { events })) };
  };
  const [ann, bob] = await town.line(['Ann', 'Bob']);
  const [mine, his] = [await run(ann.node), await run(bob.node)];
  mine.board.post({ id: 'a', what: 'Rake' });
  await town.settle();
  expect(his.board.log).toEqual(['Rake', mine.app.items('offer')[0]?.address]);
  await his.app.close();
  await town.pass(60_000);
  const again = await run(bob.node);
  await town.settle();
  expect([mine.board.log, again.board.log]).toEqual([
    ['a', 'expired'],
    ['a', 'expired'],
  ]);
});

test("`accept`, the operators and the streams see the app's marks, and `items` has what they let through", async () => {
  const town = new Town();
  const seen = new Set<string>();
  const ann = await town.lender('Ann', {
    outgoing: filter(({ mark, data }) => mark !== 'offer' || data.what !== 'private'),
  });
  const bob = await town.lender('Bob', {
    accept: ({ mark, data }) => seen.add(mark) && (mark === 'offer' ? data.what : data) !== 'refused',
    incoming: (messages$) =>
      messages$.pipe(
        filter(({ mark, data }) => mark !== 'offer' || data.what !== 'hidden'),
        map((one) =>
          one.mark === 'offer' ? { ...one, data: { ...one.data, what: one.data.what.toUpperCase() } } : one,
        ),
        delay(0),
      ),
  });
  const cat = await town.lender('Cat');
  for (const other of [ann, cat]) await town.befriend(bob, other);
  for (const stream of [ann.app.published$, bob.app.relayed$, cat.app.received$] as const)
    (stream as typeof cat.app.received$).subscribe(({ mark, address }) => seen.add(`${mark} ${typeof address}`));
  const isLast = new Promise((resolve) => bob.app.received$.subscribe(resolve));
  for (const what of ['private', 'refused', 'hidden', 'fine']) await ann.post(what);
  await town.until(isLast);
  await bob.post('own');
  await town.settle();
  expect([bob.shown, cat.shown]).toEqual([
    ['FINE', 'own'],
    ['fine', 'hidden', 'own'],
  ]);
  await cat.app.reply(cat.item('own').address, 'answer', 'refused');
  await ann.app.withdraw('offer', 'hidden');
  await town.settle();
  expect([bob.letters, bob.ended]).toEqual([[], []]);
  expect([...seen].sort()).toEqual(['answer', 'offer', 'offer string']);
});

describe('a mistake is refused', () => {
  test.each([
    ['marks.offer.ttlMs', { offer: { schema: Offer, key: 'id' } }],
    ['marks.offer.ttlMs', { offer: { schema: Offer, key: 'id', ttlMs: 401 * DAY_MS } }],
    ['marks.offer.key', { offer: { schema: Offer, key: '', ttlMs: DAY_MS } }],
    [`marks.${'x'.repeat(60)}`, { ['x'.repeat(60)]: schemas.offer }],
    ['marks', { ...schemas, '~reply': String }],
  ])('in the option %s', (field, given) => {
    expect(() => withGossip({}, { marks: defineMarks(given) })).toThrow(expect.objectContaining({ field }));
  });

  test('with `durable: false`, and in a group, which names `state`', async () => {
    expect(() => withGossip({}, { marks, durable: false })).toThrow(expect.objectContaining({ field: 'durable' }));
    const town = new Town();
    const node = await town.node('Ann');
    const running = node.run('lend', withGossip({}, { marks }), { in: await town.until(node.group('club')) });
    await expect(town.until(running)).rejects.toThrow(/no `key`.*`state`/);
  });

  test('in a call', async () => {
    const town = new Town();
    const loose = defineMarks({ ...schemas, wish: { schema: (data: unknown) => data, key: 'id', ttlMs: DAY_MS } });
    const onPoke = () => marks.answer('offer', { id: 'a', what: 'a' });
    const [ann, bob] = await town.line(['Ann', 'Bob'], { marks: loose, agent: { onPoke } });
    await ann.post('kite');
    await town.settle();
    const { address } = ann.item('kite');
    const calls = [
      ann.app.reply(address, 'answer', 'to myself'),
      ann.app.publish('wish' as never, {} as never),
      ann.app.withdraw('offer', {} as never),
      ann.app.withdraw('answer' as never, 'kite'),
      bob.app.reply(address, 'offer' as never, {} as never),
      bob.app.reply(address, 'answer', 'x'.repeat(9_000)),
      ann.post('big', 'x'.repeat(65_300)),
      ann.app.poke('go'),
    ];
    const codes = await Promise.all(calls.map((call) => call.catch(({ code }: { code: string }) => code.slice(8))));
    const expected = 'BAD_DATA BAD_DATA BAD_DATA UNKNOWN_MARK UNKNOWN_MARK TOO_LARGE TOO_LARGE BAD_EFFECT';
    expect(codes.join(' ')).toBe(expected);
    expect(() => ann.app.items('answer' as never)).toThrow(expect.objectContaining({ code: 'HEARSAY_UNKNOWN_MARK' }));
  });

  test('in an app without a keyed mark', async () => {
    const { app } = await new Town().lender('Ann', { marks: defineMarks({ answer: String }) });
    const error = expect.objectContaining({ code: 'HEARSAY_NOT_SUPPORTED' });
    expect(() => app.items('offer')).toThrow(error);
    await expect(app.withdraw('offer', 'a')).rejects.toEqual(error);
  });
});
