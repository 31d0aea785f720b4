/** A message's readers are those of the moment of its call, however long it waits in the app's queue. */
import { EventEmitter } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { delay, filter, map } from 'rxjs';
import { defineMarks, handlers, withGossip, type GossipApp, type PeerId } from '../../../src/index.ts';
import { befriend } from '../../support/nodes.ts';
import { FAMILY, NOTE, Table, type Note, type Player } from './table.ts';

/** More events than one turn handles. */
const MANY = 600;
const EARLIER = Array.from({ length: MANY }, (_, at) => `earlier ${at}`);

const sayMany = (bot: Player): Promise<unknown> => Promise.all(EARLIER.map((text) => bot.say(text)));

async function familyOfAnn(way?: 'outbox'): ReturnType<typeof Table.seated> {
  const seats = await Table.seated(way);
  const { table, bot, ann } = seats;
  await table.after(bot.node.pals.meet(ann.id, ['family']), bot.app.configure({ tell: { label: 'family' } }));
  await table.pass(60_000);
  return seats;
}

describe('a later change of trust admits nobody', () => {
  test.each([undefined, 'outbox'] as const)('a label under `tell` (%s)', async (way) => {
    const { table, bot, ann, cat } = await familyOfAnn(way);
    await table.after(
      sayMany(bot),
      bot.node.pals.meet(cat.id, ['family']).then(() => bot.say('later')),
    );
    await table.pass(60_000);
    expect([ann.got, cat.got]).toEqual([[...EARLIER, 'later'], ['later']]);
  });

  test('a label in `audience`', async () => {
    const { table, bot, ann, cat } = await Table.seated();
    await table.until(bot.node.pals.meet(ann.id, ['family']));
    const notes = EARLIER.map((text) => bot.whisper(text, FAMILY));
    await table.after(
      ...notes,
      bot.node.pals.meet(cat.id, ['family']).then(() => bot.whisper('later', FAMILY)),
    );
    expect([ann.got, cat.got]).toEqual([[...EARLIER, 'later'], ['later']]);
  });

  test('an unblock', async () => {
    const { table, bot, cat } = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
    await table.after(bot.node.pals.block(cat.id));
    await table.after(
      sayMany(bot),
      bot.node.pals.unblock(cat.id).then(() => bot.say('later')),
    );
    await table.pass(60_000);
    expect(cat.got).toEqual(['later']);
  });

  test('a wider `tell`', async () => {
    const { table, bot, cat } = await familyOfAnn();
    await table.after(
      sayMany(bot),
      bot.app.configure({ tell: 'mutuals' }).then(() => bot.say('later')),
    );
    expect(cat.got).toEqual(['later']);
  });

  test('a redeemed invite', async () => {
    const { table, bot } = await Table.seated();
    const dan = await table.add('dan');
    const invite = await table.until(dan.node.pals.invite());
    await table.after(
      sayMany(bot),
      bot.node.pals.redeem(invite).then(() => bot.say('later')),
    );
    expect(dan.got).toEqual(['later']);
  });

  test('a label that follows a pending redemption', async () => {
    const { table, bot, cat } = await familyOfAnn();
    const invite = await table.until((await table.add('dan')).node.pals.invite());
    const first = [bot.say('first'), bot.node.pals.redeem(invite)];
    await table.after(
      ...first,
      sayMany(bot),
      bot.node.pals.meet(cat.id, ['family']).then(() => bot.say('later')),
    );
    expect(cat.got).toEqual(['later']);
  });

  test('an invite that somebody accepts', async () => {
    const { table, bot } = await Table.seated();
    const dan = await table.add('dan');
    const invite = await table.until(bot.node.pals.invite());
    const isAccepted = (): boolean => bot.node.pals.targets().includes(dan.id);
    const calls: Promise<unknown>[] = [];
    // The app's queue stays several turns long until the invite is accepted.
    const fill = (): void => {
      if (isAccepted()) return;
      calls.push(sayMany(bot));
      setImmediate(fill);
    };
    const linked = bot.node.events$.subscribe((event) => event.type === 'link-up' && fill());
    await table.after(dan.node.pals.redeem(invite));
    linked.unsubscribe();
    await table.after(...calls, bot.say('later'));
    // Only the calls from between the arrival of the request and its turn may count as later ones.
    expect(calls.length).toBeGreaterThan(1);
    expect(dan.got.length).toBeLessThanOrEqual(MANY + 1);
    expect(dan.got.at(-1)).toBe('later');
  });

  test("a new friend, while a friend's messages wait for the app", async () => {
    const { table, bot, ann } = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
    const [dan, bus] = [await table.add('dan'), new EventEmitter()];
    await table.after(befriend(bot.node, dan.node));
    await table.after(bot.node.pals.part(dan.id));
    await table.replace(bot, withGossip(bus, { events: { line: { schema: String, signed: true } } }));
    const met = new Promise((resolve) =>
      bus.once('line', () => {
        bus.emit('line', 'earlier');
        resolve(bot.node.pals.meet(dan.id).then(() => bus.emit('line', 'later')));
      }),
    );
    bus.on('line', () => undefined);
    await table.after(sayMany(ann), met);
    await table.pass(60_000);
    expect(dan.got).toEqual(['later']);
  });

  test('a label, while more calls wait than may wait for the disk', async () => {
    const limits = { maxQueuedEvents: MANY + 20 };
    const { table, bot, ann, cat } = await Table.seated('link', (one) => (one.options = { outbox: false, limits }));
    await table.after(bot.node.pals.meet(ann.id, ['family']));
    const calls = EARLIER.map((text) => bot.whisper(text, FAMILY));
    const more = async (): Promise<unknown> => {
      await new Promise(setImmediate);
      const notes = EARLIER.slice(0, 200).map((text) => bot.whisper(text, FAMILY));
      return Promise.all([...notes, bot.node.pals.meet(cat.id, ['family'])]);
    };
    await table.after(...calls, more());
    expect([ann.got.length, cat.got]).toEqual([MANY + 200, []]);
  });

  test("a label that follows an agent's pokes", async () => {
    const { table, bot, ann, cat } = await Table.seated();
    const marks = defineMarks({ note: { ...NOTE, repeat: true } });
    await table.replace(bot, withGossip({ onPoke: ({ data }) => marks.invent('note', data as Note) }, { marks }));
    await table.until(bot.node.pals.meet(ann.id, ['family']));
    const pokes = EARLIER.map((text) => bot.app.poke('add', { text, for: FAMILY }));
    await table.after(...pokes, bot.node.pals.meet(cat.id, ['family']));
    expect([ann.got, cat.got]).toEqual([EARLIER, []]);
  });

  test('a label that a handler awaits', async () => {
    const { table, bot, ann, cat } = await Table.seated();
    await table.until(bot.node.pals.meet(ann.id, ['family']));
    bot.onLine = async () => {
      for (const text of EARLIER) void bot.whisper(text, FAMILY);
      await bot.node.pals.meet(cat.id, ['family']);
      await bot.whisper('later', FAMILY);
    };
    await table.after(ann.app.publish('line', 'let Cat in', 1));
    expect([ann.got, cat.got]).toEqual([[...EARLIER, 'later'], ['later']]);
  });

  test("an agent's own promise does not hold up the label that it awaits", async () => {
    const { table, bot, cat } = await Table.seated();
    const marks = defineMarks({ note: { ...NOTE, repeat: true } });
    const onPoke = async (): Promise<undefined> => {
      void bot.whisper('before', FAMILY);
      await bot.node.pals.meet(cat.id, ['family']);
      void bot.whisper('after', FAMILY);
    };
    await table.replace(bot, withGossip({ onPoke }, { marks }));
    await table.after(bot.app.poke('admit'));
    expect(cat.got).toEqual(['after']);
  });
});

test('a message that follows a label at once has its new reader', async () => {
  const { table, bot, cat } = await Table.seated();
  await table.after(bot.node.pals.meet(cat.id, ['family']), bot.whisper('welcome', FAMILY));
  expect(cat.got).toEqual(['welcome']);
});

test('a later block still ends the backlog', async () => {
  const { table, bot, cat } = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
  await table.leave(cat);
  await table.after(sayMany(bot), bot.node.pals.block(cat.id));
  await table.after(bot.node.pals.unblock(cat.id));
  await table.come(cat);
  await table.after(bot.say('later'));
  expect(cat.got).toEqual(['later']);
});

test('`stranded` counts the calls that were still queued at a block', async () => {
  const { table, bot, cat } = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
  await table.until(bot.node.pals.meet(cat.id, ['family']));
  await table.leave(cat);
  const notes = EARLIER.map((text) => bot.whisper(text, FAMILY));
  await table.after(sayMany(bot), ...notes, bot.node.pals.block(cat.id));
  expect(bot.counted('stranded')).toBe(2 * MANY);
});

describe('`audience` runs at the call', () => {
  class Dealer {
    seat: PeerId | undefined;
    next: PeerId | undefined;
    deal(_hand: Note): void {}
    dealAndTurn(_hand: Note): void {
      this.seat = this.next;
    }
  }
  type Deal = (dealer: Dealer, app: GossipApp) => unknown;
  const ACE = { text: 'ace' };
  const [deal, publish]: [Deal, Deal] = [(dealer) => dealer.deal(ACE), (_, app) => app.publish('note', ACE)];
  const copied = map((message: { data: Note }) => ({ ...message, data: { ...message.data, at: 1 } }));

  test.each<[string, 'deal' | 'dealAndTurn', Deal, unknown]>([
    ['a method', 'deal', deal, undefined],
    ['a method that changes the seats itself', 'dealAndTurn', (dealer) => dealer.dealAndTurn(ACE), undefined],
    ['a method, with an `outgoing` that changes the data', 'deal', deal, copied],
    ['a method, with an `outgoing` that waits', 'deal', deal, delay(1)],
    ['`publish`', 'deal', publish, undefined],
    ['`publish`, with an `outgoing` that filters', 'deal', publish, filter(() => true)],
  ])('of %s', async (_, send, call, outgoing) => {
    const { table, bot, ann, cat } = await Table.seated();
    const dealer = Object.assign(new Dealer(), { seat: ann.id, next: cat.id });
    const note = { ...NOTE, audience: () => ({ to: [{ person: dealer.seat }] }) };
    await table.replace(bot, withGossip(handlers(dealer, { note: { send } }), { events: { note }, outgoing } as never));
    const published = new Promise((resolve) => bot.app.published$.subscribe(resolve));
    void call(dealer, bot.app);
    dealer.seat = cat.id;
    await table.after(published);
    expect([ann.got, cat.got]).toEqual([['ace'], []]);
  });

  test("of an agent's `publish`", async () => {
    const { table, bot, ann, cat } = await Table.seated();
    let seat = ann.id;
    const marks = defineMarks({ note: { ...NOTE, repeat: true, audience: () => ({ to: [{ person: seat }] }) } });
    await table.replace(bot, withGossip({}, { marks }));
    const dealt = bot.app.publish('note', ACE);
    seat = cat.id;
    await table.after(dealt);
    expect([ann.got, cat.got]).toEqual([['ace'], []]);
  });

  test('and again if `outgoing` names another reader', async () => {
    const { table, bot, ann, cat } = await Table.seated();
    const outgoing = map((message: { data: Note }) => {
      Object.assign(message.data, { for: { to: [{ person: cat.id }] } });
      return message;
    });
    await table.replace(
      bot,
      withGossip(handlers(new Dealer(), { note: { send: 'deal' } }), { events: { note: NOTE }, outgoing } as never),
    );
    await table.after(bot.whisper('ace', {}));
    expect([ann.got, cat.got]).toEqual([[], ['ace']]);
  });
});

test('`part` does not take earlier messages from the member of a label', async () => {
  const { table, bot, ann } = await Table.seated();
  await table.until(bot.node.pals.meet(ann.id, ['family']));
  const notes = EARLIER.map((text) => bot.whisper(text, FAMILY));
  await table.after(
    ...notes,
    bot.node.pals.part(ann.id, ['family']).then(() => bot.whisper('later', FAMILY)),
  );
  expect(ann.got).toEqual(EARLIER);
});
