import { describe, expect, test } from '@jest/globals';
import { EventEmitter } from 'node:events';
import * as z from 'zod';
import { args, handlers, withGossip } from '../../../src/gossip.ts';
import { befriend } from '../../support/core-nodes.ts';
import { EVENTS, farFrom, Venue, type Guest, type GuestOptions } from './guests.ts';

async function friends(given?: GuestOptions): Promise<[Venue, Guest, Guest]> {
  const venue = new Venue();
  const [ann, bob] = [await venue.friend('ann'), await venue.friend('bob', given)];
  await befriend(ann.node, bob.node);
  await venue.pass(11_000);
  return [venue, ann, bob];
}

const never = (): Promise<never> => new Promise(() => undefined);

describe('between friends', () => {
  test("the handler's result is the reply, and the handler knows who asks", async () => {
    const [, ann, bob] = await friends();
    expect(await ann.app.ask(bob.id, 'price', 'plums')).toBe(5);
    expect(bob.senders).toEqual([{ id: expect.any(String), src: ann.id, by: ann.id, person: ann.id }]);
  });

  test('a pending handler holds up no event, and may ask back', async () => {
    const [, ann, bob] = await friends();
    const line = new Promise<void>((resolve) => (bob.onLine = () => resolve()));
    bob.priceOf = async () => (await line, 10 * (await bob.app.ask(ann.id, 'price', 'fig')));
    const price = ann.app.ask(bob.id, 'price', 'plums');
    await ann.app.publish('line', 'go on');
    expect(await price).toBe(30);
  });

  test('a handler of an event can await a request', async () => {
    const [, ann, bob] = await friends();
    const price = new Promise(
      (resolve) => (bob.onLine = async () => resolve(await bob.app.ask(ann.id, 'price', 'fig'))),
    );
    await ann.app.publish('line', 'ask me');
    expect(await price).toBe(3);
  });

  test('of a hundred requests at once, sixteen run at a time, and all are answered', async () => {
    const [venue, ann, bob] = await friends();
    const finish: (() => void)[] = [];
    bob.priceOf = (item) => new Promise((resolve) => finish.push(() => resolve(Number(item))));
    const all = Array.from({ length: 100 }, (_, at) => at);
    const prices = Promise.all(all.map((at) => ann.app.ask(bob.id, 'price', String(at))));
    await venue.pass(0);
    expect(finish).toHaveLength(16);
    while (finish.length > 0) {
      for (const one of finish.splice(0)) one();
      await venue.pass(0);
    }
    expect(await prices).toEqual(all);
  });

  test.each([
    ['throws', () => JSON.parse('secret') as number, 'failed'],
    ['rejects', () => Promise.reject(new Error('secret')), 'failed'],
    ['returns another type', () => 'secret' as never, 'bad-reply'],
  ])('if the handler %s, its node reports that, and the asker gets only a reason', async (_, priceOf, value) => {
    const [, ann, bob] = await friends();
    bob.priceOf = priceOf;
    const error = await ann.app.ask(bob.id, 'price', 'plums').catch((thrown: Error) => thrown);
    expect(error).toMatchObject({ code: 'HEARSAY_REFUSED', value, message: expect.not.stringContaining('secret') });
    expect(bob.told('failed')).toHaveLength(1);
  });

  test('a handler that never settles ends in a timeout after 30 s', async () => {
    const [venue, ann, bob] = await friends();
    bob.priceOf = never;
    const price = ann.app.ask(bob.id, 'price', 'plums');
    expect(await venue.outcomeAfter(29_750, price)).toBe('pending');
    expect([await venue.outcomeAfter(250, price), bob.asked]).toEqual(['HEARSAY_TIMEOUT', ['plums']]);
  });

  test('an abort rejects with its reason, and a request that has not left then stays', async () => {
    const [venue, ann, bob] = await friends();
    await bob.close();
    const controller = new AbortController();
    const price = ann.app.ask(bob.id, 'price', 'plums', { signal: controller.signal });
    await venue.pass(250);
    controller.abort('enough');
    await expect(price).rejects.toBe('enough');
    await expect(ann.app.ask(bob.id, 'price', 'figs', { signal: controller.signal })).rejects.toBe('enough');
    const again = await venue.friend('bob', { remains: bob.node.remains });
    expect([await venue.outcomeAfter(3_000, ann.app.ask(bob.id, 'price', 'pear')), again.asked]).toEqual([4, ['pear']]);
  });

  test('a friend who stays away, a stranger, a blocked friend and oneself are not here', async () => {
    const [venue, ann, bob] = await friends();
    const ask = (id: string, ms: number) => venue.outcomeAfter(ms, ann.app.ask(id, 'price', 'plums'));
    const outcomes = [await ask('ab'.repeat(32), 5_000), await ask(ann.id, 0)];
    await bob.close();
    outcomes.push(await ask(bob.id, 5_000));
    void ann.node.pals.block(bob.id);
    expect([...outcomes, await ask(bob.id, 0)]).toEqual(Array(4).fill('not-here'));
  });

  test('the end of the asked app, and of the own one, ends a request at once', async () => {
    const [venue, ann, bob] = await friends();
    ann.priceOf = bob.priceOf = never;
    const [there, back] = [ann.app.ask(bob.id, 'price', 'plums'), bob.app.ask(ann.id, 'price', 'figs')];
    const outcomes = Promise.all([there, back].map((one) => one.catch(({ code, value }) => value ?? code)));
    await venue.pass(1_000);
    await bob.app.close();
    expect(await venue.outcomeAfter(0, outcomes)).toEqual(['unreachable', 'HEARSAY_CLOSED']);
  });

  test('a peer that `tell` excludes while the handler runs gets no reply', async () => {
    const [venue, ann, bob] = await friends();
    bob.priceOf = async () => (await bob.app.configure({ tell: { label: 'close' } }), 5);
    expect(await venue.outcomeAfter(1_000, ann.app.ask(bob.id, 'price', 'plums'))).toBe('unreachable');
  });

  test.each([
    ['`tell` excludes the asker', { tell: { label: 'close' } }, 'no-handler'],
    ['`hear` excludes the asker', { hear: { label: 'close' } }, 'not-here'],
    ['`hops` is 0', { hops: 0 }, 'no-handler'],
    ['`accept` turns it down', { accept: () => false }, 'not-accepted'],
    [
      'the schema is narrower',
      { events: { ...EVENTS, price: { schema: z.string().max(2), reply: z.number() } } },
      'not-accepted',
    ],
    ['the event has no reply there', { events: { ...EVENTS, price: z.string() } }, 'no-handler'],
  ])('the handler does not run if %s', async (_, app, reason) => {
    const [venue, ann, bob] = await friends({ app: app as GuestOptions['app'] & object });
    expect([await venue.outcomeAfter(5_000, ann.app.ask(bob.id, 'price', 'plums')), bob.asked]).toEqual([reason, []]);
  });

  test("the asker's own schema checks the reply", async () => {
    const events = { ...EVENTS, price: { schema: z.string(), reply: z.unknown() } };
    const [venue, ann, bob] = await friends({ app: { events: events as never } });
    bob.priceOf = () => 'free' as never;
    expect(await venue.outcomeAfter(0, ann.app.ask(bob.id, 'price', 'plums'))).toBe('bad-reply');
  });

  test('an app with requests alone takes several arguments, or none, and an adapter answers by its `next`', async () => {
    const [venue, ann, bob] = await friends();
    const events = {
      add: { schema: args(z.number(), z.number()), reply: z.number() },
      ping: { schema: z.void(), reply: z.void() },
    };
    const sums = { add: (one: number, other: number) => one + other, ping: () => undefined };
    const annsApp = await ann.node.run(
      'sums',
      withGossip(handlers(sums, { add: { receive: 'add' }, ping: { receive: 'ping' } }), { events }),
    );
    const port = { echoes: false, subscribe: () => undefined, next: () => 7 };
    const bobsApp = await bob.node.run('sums', withGossip(port, { events }));
    const all = [
      bobsApp.ask(ann.id, 'add', [2, 3]),
      bobsApp.ask(ann.id, 'ping', undefined),
      annsApp.ask(bob.id, 'add', [0, 0]),
    ];
    expect(await venue.outcomeAfter(0, Promise.all(all))).toEqual([5, undefined, 7]);
  });

  test('an emitter can ask, and has no handler', async () => {
    const [venue, ann, bob] = await friends();
    await bob.app.close();
    const app = await bob.node.run(
      'room',
      withGossip(
        new EventEmitter().on('price', () => 1),
        { events: EVENTS },
      ),
    );
    expect(await venue.outcomeAfter(250, app.ask(ann.id, 'price', 'fig'))).toBe(3);
    expect(await venue.outcomeAfter(0, ann.app.ask(bob.id, 'price', 'fig'))).toBe('no-handler');
  });
});

describe('in a room', () => {
  test('a member who is no neighbour answers, also after ten seconds', async () => {
    const venue = new Venue();
    const guests = await venue.fill(9);
    const [ann, far] = [guests[0]!, farFrom(guests[0]!, guests)];
    expect(await venue.outcomeAfter(250, ann.app.ask(far.id, 'price', 'plums'))).toBe(5);
    far.priceOf = () => new Promise((resolve) => venue.clock.after(10_000, () => resolve(7)));
    expect(await venue.outcomeAfter(10_000, ann.app.ask(far.id, 'price', 'plums'))).toBe(7);
    expect(guests.flatMap(({ asked }) => asked)).toHaveLength(2);
  });

  test('a newcomer can ask at once, and so can one whom nobody can dial', async () => {
    const venue = new Venue();
    const ann = await venue.enter('ann', { node: { listen: 'memory://ann', bootstrap: [] } });
    ann.priceOf = () => new Promise((resolve) => venue.clock.after(5_000, () => resolve(7)));
    const bob = await venue.enter('bob', { node: { bootstrap: ann.node.addresses } });
    expect(await venue.outcomeAfter(6_000, bob.app.ask(ann.id, 'price', 'plums'))).toBe(7);
  });

  test('a request to a member who reloads is answered, once', async () => {
    const venue = new Venue();
    const [ann, bob] = await venue.fill(2);
    await bob!.close();
    const price = ann!.app.ask(bob!.id, 'price', 'plums');
    const again = await venue.enter('bob', { remains: bob!.node.remains });
    expect([await venue.outcomeAfter(3_000, price), again.asked]).toEqual([5, ['plums']]);
  });
});

describe('mistakes', () => {
  test('a request cannot be published, and only a request can be asked', async () => {
    const [, ann, bob] = await friends();
    await expect(ann.app.publish('price' as never, 'plums' as never)).rejects.toThrow(/app\.ask/);
    await expect(ann.app.ask(bob.id, 'line' as never, 'hi' as never)).rejects.toThrow(/line: \{ schema, reply \}/);
    await expect(ann.app.ask(bob.id, 'price', 1 as never)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
    await expect(ann.app.ask('bob', 'price', 'plums')).rejects.toMatchObject({ field: 'id' });
    await expect(ann.app.ask(bob.id, 'price', 'fig', { timeout: 1 } as never)).rejects.toMatchObject({
      field: 'timeout',
    });
    expect(bob.asked).toEqual([]);
  });

  test('`reply` needs a schema, and takes no option of a published event, nor a sending method', () => {
    const wrap =
      (price: object, target: object = {}) =>
      () =>
        withGossip(target as never, { events: { price } as never });
    expect(wrap({ schema: z.string(), reply: true })).toThrow(/events\.price\.reply/);
    expect(wrap({ ...EVENTS.price, audience: () => ({}) })).toThrow(/only `schema` beside `reply`/);
    expect(wrap(EVENTS.price, handlers({ price: () => 1 }, { price: 'price' }))).toThrow(/only `receive`/);
  });
});

test('a request that crosses the close of an idle link runs once, over the next link', async () => {
  const venue = new Venue();
  const guests = await venue.fill(9);
  const [ann, far] = [guests[0]!, farFrom(guests[0]!, guests)];
  expect(await venue.outcomeAfter(0, ann.app.ask(far.id, 'price', 'figs'))).toBe(4);
  const reasons: string[] = [];
  far.node.events$.subscribe(
    (event) => event.type === 'link-down' && event.peer === ann.id && reasons.push(event.reason),
  );
  const asking = far.app.ask(ann.id, 'price', 'plums');
  venue.clock.advance(1_000);
  expect(await venue.outcomeAfter(3_000, asking)).toBe(5);
  expect([ann.asked, reasons[0]]).toEqual([['plums'], 'unneeded']);
});
