/** A message has the data, the readers and the hop limit of the moment at which the app has made it. */
import { describe, expect, test } from '@jest/globals';
import { delayWhen, from, map, Subject } from 'rxjs';
import * as z from 'zod';
import { configure, defineMarks, fact, withGossip, type Agent, type PeerId } from '../../../src/gossip.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { befriend } from '../../support/core-nodes.ts';
import { circleOf } from '../../node/core/circle.ts';
import { FAMILY, NOTE, only, Table, type Note, type Player } from './table.ts';

const marks = defineMarks({ note: { ...NOTE, repeat: true } });
const ONLY_FAMILY = { tell: { label: 'family' } } as const;

describe('data', () => {
  test('each emission of one reused object is a message of its own', async () => {
    const { table, bot, ann, cat } = await Table.seated();
    const hand = {};
    const dealt = (player: Player) =>
      marks.invent('note', Object.assign(hand, { text: player.name, for: only(player) }));
    await table.replace(bot, withGossip({ onPoke: () => from([ann, cat]).pipe(map(dealt)) }, { marks }));
    await table.after(bot.app.poke('deal'));
    expect([ann.got, cat.got]).toEqual([['ann'], ['cat']]);
  });

  test('`invent` copies an object that the handler reuses', async () => {
    const { table, bot, ann } = await Table.seated();
    const note = { text: '', for: {} };
    const onPoke = () => ['a', 'b'].map((text) => marks.invent('note', Object.assign(note, { text })));
    await table.replace(bot, withGossip({ onPoke }, { marks }));
    await table.after(bot.app.poke('say'));
    expect(ann.got).toEqual(['a', 'b']);
  });

  test('`to` beside them is refused', async () => {
    const { table, bot, ann, cat } = await Table.seated();
    const onPoke = () => ({ ...marks.invent('note', { text: 'secret', for: {} }), to: only(ann).to }) as never;
    await table.replace(bot, withGossip({ onPoke }, { marks }));
    await expect(table.until(bot.app.poke('say'))).rejects.toMatchObject({ field: 'to' });
    await table.after();
    expect([ann.got, cat.got]).toEqual([[], []]);
  });

  test('a fact that a plain agent emits has the data of its emission', async () => {
    const { table, bot } = await Table.seated();
    const [counter, got] = [{ count: 0 }, [] as unknown[]];
    const onPoke = () =>
      from([1, 2]).pipe(map((count) => fact(['/count'], 'count', Object.assign(counter, { count }))));
    await table.replace(bot, { onPoke, onWatch: () => undefined });
    bot.app.watch('/count').subscribe(({ data }) => got.push(data));
    await table.after(bot.app.poke('count'));
    expect(got).toEqual([{ count: 1 }, { count: 2 }]);
  });
});

test('a wider `tell` among the effects of a handler admits a friend to the later messages alone', async () => {
  const { table, bot, cat } = await Table.seated();
  const note = (text: string) => marks.invent('note', { text, for: {} });
  const onPoke = () => [note('earlier'), configure({ tell: 'mutuals' }), note('later')];
  await table.replace(bot, withGossip({ onPoke }, { marks, ...ONLY_FAMILY }));
  await table.after(bot.app.poke('open'));
  await table.pass(60_000);
  expect(cat.got).toEqual(['later']);
});

test('a narrower `tell` among the effects of a handler counts no loss of the later messages', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  await table.after(bot.node.pals.meet(ann.id, ['family']));
  const onPoke = () => [configure(ONLY_FAMILY), marks.invent('note', { text: 'later', for: {} })];
  await table.replace(bot, withGossip({ onPoke }, { marks }));
  await table.after(bot.app.poke('narrow'));
  await table.pass(60_000);
  expect([ann.got, cat.got, named(bot, 'stranded')]).toEqual([['later'], [], []]);
});

describe('an `audience` that reads the selected chat', () => {
  async function selecting(agentOf: (select: (reader: Player) => typeof marks) => Agent) {
    const seats = await Table.seated();
    let selected: PeerId;
    const schema = z.object({ text: z.string() });
    const chosen = defineMarks({ note: { schema, repeat: true, audience: () => ({ to: [{ person: selected }] }) } });
    const select = ({ id }: Player) => ((selected = id), chosen as unknown as typeof marks);
    await seats.table.replace(seats.bot, withGossip(agentOf(select), { marks: chosen }));
    return { ...seats, select };
  }

  test('refuses the messages of a handler that selects another reader after `invent`', async () => {
    const { table, bot, ann, cat } = await selecting((select) => ({
      onPoke: () => [ann, cat].map((reader) => select(reader).invent('note', { text: reader.name })),
    }));
    await expect(table.until(bot.app.poke('deal'))).rejects.toMatchObject({ value: 'readers-changed' });
    await table.after();
    expect([ann.got, cat.got]).toEqual([[], []]);
  });

  test('gives an answer of `onWatch` no other readers than its message had', async () => {
    const { table, bot, ann, cat, select } = await selecting(() => ({}));
    const chosen = select(ann);
    const agent = { onWatch: () => history.map((text) => chosen.answer('note', { text } as Note, 'own')) };
    const history: string[] = [];
    ann.note = cat.note = { schema: z.object({ text: z.string() }) } as never;
    await table.replace(bot, withGossip(agent, { marks: chosen }));
    await table.after(bot.app.publish('note', { text: 'for Ann' }));
    history.push('for Ann');
    select(cat);
    await table.replace(bot, withGossip(agent, { marks: chosen }));
    await table.pass(60_000);
    expect(cat.got).toEqual([]);
    expect(named(bot, 'answer-dropped')).toMatchObject([{ peer: cat.id, error: { value: 'readers-changed' } }]);
  });

  test('runs at each emission', async () => {
    const { table, bot, ann, cat } = await selecting((select) => ({
      onPoke: () => from([ann, cat]).pipe(map((reader) => select(reader).invent('note', { text: reader.name }))),
    }));
    await table.after(bot.app.poke('deal'));
    expect([ann.got, cat.got]).toEqual([['ann'], ['cat']]);
  });

  test('runs at a `publish` whose data hold an instance of a class', async () => {
    const { table, bot, ann, cat, select } = await selecting(() => ({}));
    ann.note = cat.note = { schema: NOTE.schema };
    select(ann);
    const published = bot.app.publish('note', { text: 'for Ann', at: new Date(0) });
    select(cat);
    await table.after(published);
    expect([ann.got, cat.got]).toEqual([['for Ann'], []]);
  });
});

describe.each(['link', 'outbox'] as const)('a message that waits in `outgoing` (%s)', (way) => {
  async function waiting(sharing: object) {
    const gate = new Subject<void>();
    const outgoing = delayWhen(() => gate);
    const seats = await Table.seated(
      way,
      (one) => void (one.name === 'bot' && (one.sharing = { outgoing, ...sharing } as never)),
    );
    await seats.table.after(seats.bot.node.pals.meet(seats.ann.id, ['family']));
    const release = async (): Promise<void> => {
      gate.next();
      await seats.table.pass(60_000);
    };
    return { ...seats, release };
  }

  test('goes to the members that its label had', async () => {
    const { table, bot, ann, cat, release } = await waiting({});
    await table.after(bot.whisper('earlier', FAMILY));
    await table.after(bot.node.pals.part(ann.id, ['family']), bot.node.pals.meet(cat.id, ['family']));
    await table.after(bot.whisper('later', FAMILY));
    await release();
    expect([ann.got, cat.got]).toEqual([['earlier'], ['later']]);
  });

  test.each<[string, (bot: Player, cat: Player) => Promise<unknown>]>([
    ['a label', (bot, cat) => bot.node.pals.meet(cat.id, ['family'])],
    ['a wider `tell`', (bot) => bot.app.configure({ tell: 'mutuals' })],
  ])('leaves out a friend whom %s admits meanwhile, awaited or not', async (_, admit) => {
    const { table, bot, ann, cat, release } = await waiting(ONLY_FAMILY);
    await table.after(bot.say('earlier'), admit(bot, cat), bot.say('later'));
    await release();
    expect([ann.got, cat.got]).toEqual([['earlier', 'later'], ['later']]);
  });

  test.each<[string, (bot: Player, cat: Player) => Promise<unknown>]>([
    ['parted', (bot, cat) => bot.node.pals.part(cat.id)],
    ['blocked', (bot, cat) => bot.node.pals.block(cat.id)],
    ['excluded', (bot) => bot.app.configure(ONLY_FAMILY)],
  ])('is counted if it misses a friend who is %s meanwhile', async (value, bar) => {
    const { table, bot, ann, cat, release } = await waiting({});
    await table.after(bot.say('bye'), bar(bot, cat));
    await release();
    expect([ann.got, cat.got]).toEqual([['bye'], []]);
    expect(named(bot, 'stranded')).toMatchObject([{ value, count: 1, peer: cat.id }]);
  });

  test('is counted if `hops` becomes 0 meanwhile', async () => {
    const { table, bot, ann, release } = await waiting({});
    await table.after(bot.say('bye'), bot.app.configure({ hops: 0 }));
    await release();
    expect([ann.got, named(bot, 'stranded')]).toMatchObject([[], [{ value: 'paused', count: 1 }]]);
  });

  test('is refused if it names a friend who was blocked at its call', async () => {
    const { table, bot, cat, release } = await waiting({});
    await table.after(bot.node.pals.block(cat.id));
    await table.after(bot.whisper('earlier', only(cat)));
    await table.after(bot.node.pals.unblock(cat.id));
    await table.after(bot.whisper('later', only(cat)));
    await release();
    expect(cat.got).toEqual(['later']);
  });
});

test("a target's event in `outgoing` leaves out a friend who is blocked before it and unblocked after it", async () => {
  const gate = new Subject<void>();
  const { circle, ann, bob } = await circleOf('ann-bob', { ann: { outgoing: delayWhen(() => gate) } });
  const changes = [ann.node.pals.block(bob.id)];
  ann.send('between');
  changes.push(ann.node.pals.unblock(bob.id));
  ann.send('after');
  await circle.until(Promise.all(changes));
  gate.next();
  await circle.pass(60_000);
  expect(bob.heard).toEqual(['after']);
});

describe('a broadcast that waits in `outgoing`', () => {
  async function waiting(edges: string, program: object) {
    const gate = new Subject<void>();
    const scene = await circleOf(edges, { ann: { outgoing: delayWhen(() => gate), ...program } });
    return { ...scene, gate };
  }

  test('keeps its hops for the earlier friends, and stays from a later one across restarts', async () => {
    const { circle, ann, bob, cat, dan, gate } = await waiting('ann-bob bob-dan ann-cat', ONLY_FAMILY);
    await circle.until(ann.node.pals.meet(bob.id, ['family']));
    for (const reader of [bob, cat]) await reader.close();
    ann.send('earlier');
    void ann.node.pals.meet(cat.id, ['family']);
    ann.send('later');
    await circle.pass(2_000);
    gate.next();
    await circle.pass(2_000);
    await ann.kill();
    for (const person of [ann, bob, cat]) await person.start();
    await circle.pass(90_000);
    expect([bob.heard, dan.heard, cat.heard]).toEqual([['earlier', 'later'], ['earlier', 'later'], ['later']]);
  });

  test('gains no hop from a later `configure`', async () => {
    const { circle, ann, bob, cat, gate } = await waiting('ann-bob bob-cat', { hops: 1 });
    await ann.say('near');
    await circle.until(ann.app.configure({ hops: 2 }));
    gate.next();
    await circle.pass(2_000);
    expect([bob.heard, cat.heard]).toEqual([['near'], []]);
  });

  test("leaves out an inviter, and still reaches the user's other device", async () => {
    const gate = new Subject<void>();
    const outgoing = delayWhen(() => gate);
    const { table, bot, ann, cat } = await Table.seated(
      'link',
      (one) => void (one.name === 'bot' && (one.sharing = { outgoing } as never)),
    );
    const [phone, dan] = [await table.link(bot), await table.add('dan')];
    await table.leave(phone);
    await table.after(bot.say('earlier'));
    await table.after(bot.node.pals.redeem(await table.until(dan.node.pals.invite())), bot.say('later'));
    gate.next();
    await table.after();
    expect([ann.got, dan.got]).toEqual([['earlier', 'later'], ['later']]);
    for (const friend of [ann, cat]) await table.leave(friend);
    await table.come(phone);
    await table.pass(60_000);
    expect(phone.got).toEqual(['earlier', 'later']);
  });
});

describe('the message of a poke whose handler waits', () => {
  async function poked(onPoke: (bot: Player, cat: Player) => Promise<unknown>) {
    const seats = await Table.seated();
    const { table, bot, ann, cat } = seats;
    await table.after(bot.node.pals.meet(ann.id, ['family']));
    const agent: Agent = {
      onPoke: ({ mark }) => onPoke(bot, cat).then(() => marks.invent('note', { text: mark, for: {} } satisfies Note)),
    };
    await table.replace(bot, withGossip(agent, { marks, ...ONLY_FAMILY }));
    return seats;
  }

  test.each<[string, (bot: Player, cat: Player) => Promise<unknown>]>([
    ['a label', (bot, cat) => bot.node.pals.meet(cat.id, ['family'])],
    ['a wider `tell`', (bot) => bot.app.configure({ tell: 'mutuals' })],
  ])('and that of a poke behind it leave out a friend whom %s admits meanwhile', async (_, admit) => {
    const { promise: gate, resolve: open } = Promise.withResolvers<void>();
    const { table, bot, ann, cat } = await poked(() => gate);
    const calls = [bot.app.poke('first'), bot.app.poke('second')];
    await table.pass(1_000);
    calls.push(admit(bot, cat).then(), bot.app.poke('later'));
    await table.pass(1_000);
    open();
    await table.after(...calls);
    await table.pass(60_000);
    expect([ann.got, cat.got]).toEqual([['first', 'second', 'later'], ['later']]);
  });

  test.each<[string, (bot: Player, cat: Player) => Promise<unknown>]>([
    ['a label', (bot, cat) => bot.node.pals.meet(cat.id, ['family'])],
    ['a wider `tell`', (bot) => bot.app.configure({ tell: 'mutuals' })],
  ])('goes to a friend whom that handler admits by %s, after an `await`', async (_, admit) => {
    const { table, bot, cat } = await poked((...both) => Promise.resolve().then(() => admit(...both)));
    await table.after(bot.app.poke('welcome'));
    await table.pass(60_000);
    expect(cat.got).toEqual(['welcome']);
  });

  test('leaves out a guest who redeems an invite meanwhile', async () => {
    const { promise: gate, resolve: open } = Promise.withResolvers<void>();
    const { table, bot, ann } = await poked(() => gate);
    await table.after(bot.app.configure({ tell: 'mutuals' }));
    const dan = await table.add('dan');
    const call = bot.app.poke('earlier');
    const redeemed = befriend(bot.node, dan.node);
    await table.pass(5_000);
    open();
    await table.after(call, redeemed);
    expect([ann.got, dan.got]).toEqual([['earlier'], []]);
  });
});
