/** A message with an `audience` and no `key` reaches its readers in order, and nobody else. */
import { describe, expect, test } from '@jest/globals';
import { defineMarks, withGossip, type Agent } from '../../../src/index.ts';
import { FakePush } from '../../extensions/keepers/server/open/fake-push.ts';
import { registerForPush } from '../../extensions/outbox/ringing.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { WINDOW } from '../../runtime/host/small-journal.ts';
import { befriend, next } from '../../support/nodes.ts';
import { FAMILY, NOTE, only, Table, type Note, type Player } from './table.ts';

const range = (count: number): string[] => Array.from({ length: count }, (_, at) => `${at}`);

describe.each(['link', 'outbox'] as const)('by %s', (way) => {
  /** The friends are away during the work. With an outbox, the bot is away when they return. */
  async function whileAway(table: Table, bot: Player, friends: readonly Player[], work: () => Promise<unknown>) {
    for (const friend of friends) await table.leave(friend);
    await work();
    if (way === 'outbox') await table.leave(bot);
    for (const friend of friends) await table.come(friend);
    await table.pass(60_000);
  }

  test('each reader gets the own notes between the lines, also after a restart of the sender', async () => {
    const { table, bot, ann, cat } = await Table.seated(way);
    await table.after(bot.node.pals.meet(ann.id, ['family']));
    const large = 'for Ann'.padEnd(3_000);
    await whileAway(table, bot, [ann, cat], async () => {
      await table.after(
        bot.say('first'),
        bot.whisper(large, only(ann)),
        bot.whisper('for Cat', only(cat)),
        bot.say('second'),
        bot.whisper('for the family', FAMILY),
        bot.whisper('for all', {}),
      );
      await table.restart(bot);
    });
    expect(ann.got).toEqual(['first', large, 'second', 'for the family', 'for all']);
    expect(cat.got).toEqual(['first', 'for Cat', 'second', 'for all']);
    expect([ann, cat].flatMap((one) => named(one, 'missed'))).toEqual([]);
    expect(named(bot, 'stranded').filter((event) => !('value' in event && event.value === 'closed'))).toEqual([]);
  });

  test.each([5, 600])('an update that drops the option broadcasts none of %i notes that wait', async (count) => {
    const { table, bot, ann, cat } = await Table.seated(way);
    await whileAway(table, bot, [ann, cat], async () => {
      if (way === 'outbox') await table.main.stop();
      await table.after(...range(count).map((text) => bot.whisper(text, only(ann))));
      bot.note = { schema: NOTE.schema };
      bot.sharing = { hops: 3, tell: 'anybody' };
      if (way === 'outbox') await table.leave(bot).then(() => table.startRelay());
      await (way === 'outbox' ? table.come(bot) : table.restart(bot));
    });
    expect([ann.got, cat.got]).toEqual([range(count), []]);
  });

  test('the readers are those who had the label at the publication', async () => {
    const { table, bot, ann, cat } = await Table.seated(way);
    await table.after(bot.node.pals.meet(ann.id, ['family']));
    await whileAway(table, bot, [ann, cat], async () => {
      await table.until(bot.whisper('earlier', FAMILY));
      await table.until(Promise.all([bot.node.pals.part(ann.id, ['family']), bot.node.pals.meet(cat.id, ['family'])]));
      await table.after(bot.whisper('later', FAMILY));
    });
    expect([ann.got, cat.got]).toEqual([['earlier'], ['later']]);
  });

  test("all devices of the reader get a note, and neither her friends nor the sender's other device do", async () => {
    const { table, bot, ann, cat } = await Table.seated(way, (one) => (one.sharing = { hops: 3 }));
    await table.until(befriend(ann.node, cat.node));
    const tablet = await table.link(ann);
    const twin = await table.link(bot, (one) => (one.note = { schema: NOTE.schema }));
    await table.after(bot.node.pals.meet(ann.id, ['family']));
    await whileAway(table, bot, [ann, tablet, cat, twin], () =>
      table.after(
        bot.whisper('by person', only(ann)),
        bot.whisper('by device', only(tablet)),
        bot.whisper('by label', FAMILY),
      ),
    );
    const notes = ['by person', 'by device', 'by label'];
    expect([ann, tablet, cat, twin].map(({ got }) => got)).toEqual([notes, notes, [], []]);
  });

  test('a truncated journal keeps a note for its reader, and for nobody else', async () => {
    const limits = { maxPayloadWindowBytes: WINDOW };
    const { table, bot, ann, cat } = await Table.seated(way, (one) => (one.options = { ...one.options, limits }));
    await whileAway(table, bot, [ann, cat], async () => {
      if (way === 'outbox') await table.main.stop();
      await table.after(bot.whisper('kept', only(ann)));
      await table.fill(bot, 3);
      await table.until(bot.app.close());
      await table.fill(bot, 3);
      await table.leave(bot);
      if (way === 'outbox') await table.startRelay();
      await table.come(bot);
    });
    expect([ann.got, cat.got]).toEqual([['kept'], []]);
  });

  test('only the reader is told of notes that the sender has lost', async () => {
    const limits = { maxPayloadWindowBytes: WINDOW };
    const { table, bot, ann, cat } = await Table.seated(way, (one) => (one.options = { ...one.options, limits }));
    await whileAway(table, bot, [ann, cat], async () => {
      if (way === 'outbox') await table.main.stop();
      await table.after(...range(8).map((text) => bot.whisper(text.padEnd(10_000), only(ann))));
      await table.fill(bot, 6);
      await table.leave(bot);
      if (way === 'outbox') await table.startRelay();
      await table.come(bot);
    });
    expect(ann.counted('missed')).toBeGreaterThan(0);
    expect([ann.got.length + ann.counted('missed'), cat.got, named(cat, 'missed')]).toEqual([8, [], []]);
  });
});

test('a bot answers the author of a question that a friend has forwarded, and not that friend', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  await table.until(befriend(ann.node, cat.node));
  await table.until(ann.node.pals.meet(cat.id, ['family']));
  const senders: unknown[] = [];
  bot.onLine = (text, { by, src }) => void (senders.push(src), bot.whisper(`re: ${text}`, { to: [{ person: by }] }));
  await table.after(ann.app.configure({ tell: { label: 'family' } }));
  await table.after(ann.say('why?'));
  expect([senders, ann.got, cat.got]).toEqual([[cat.id], ['re: why?'], ['why?']]);
});

test('a newly linked device reaches all devices of a friend who has not sent it her list yet', async () => {
  const { table, bot, ann } = await Table.seated('outbox');
  const tablet = await table.link(ann);
  for (const device of [ann, tablet]) await table.leave(device);
  const second = await table.link(bot);
  await table.after(second.whisper('by person', only(ann)), second.whisper('by device', only(tablet)));
  for (const device of [second, bot]) await table.leave(device);
  for (const device of [ann, tablet]) await table.come(device);
  await table.pass(60_000);
  expect([ann.got, tablet.got]).toEqual(Array(2).fill(['by person', 'by device']));
});

test('a bystander neither confirms a note nor counts as its recipient', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  await table.leave(ann);
  const published = next(bot.app.published$);
  await table.after(bot.whisper('secret', only(ann)), bot.say('news'));
  const { id, sent } = await published;
  expect([cat.got, sent, bot.app.status.unconfirmed]).toEqual([['news'], [], 1]);
  expect(bot.app.explain(id)).toMatchObject({ hops: 1 });
  expect(bot.app.explain(id)?.peers).toContainEqual({ peer: cat.id, state: 'refused', reason: 'not-in-audience' });
  await table.restart(bot);
  expect(bot.app.status.unconfirmed).toBe(1);
  await table.come(ann);
  await table.pass(60_000);
  expect([ann.got, bot.app.status.unconfirmed]).toEqual([['secret', 'news'], 0]);
});

test('a note right after `meet` waits for the answer of the new friend', async () => {
  const { table, bot, cat } = await Table.seated();
  const dan = await table.add('dan');
  await table.until(bot.node.pals.meet(dan.id));
  await table.after(bot.whisper('welcome', only(dan)));
  await table.after(befriend(bot.node, dan.node));
  expect([dan.got, cat.got]).toEqual([['welcome'], []]);
});

test.each([FAMILY, { to: [] }])('a note for %j, which is nobody, is reported once', async (audience) => {
  const { table, bot, ann } = await Table.seated('link', (one) => (one.sharing = { tell: 'anybody' }));
  await table.after(bot.whisper('lost', audience), bot.say('news'));
  await table.leave(ann);
  await table.after(bot.whisper('lost', audience));
  await table.restart(bot);
  const event = { value: 'no-reader', count: 1 };
  expect([named(bot, 'stranded'), ann.got]).toMatchObject([[event, event], ['news']]);
});

test('a block counts the notes that waited for that friend, and not those for others', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  for (const friend of [ann, cat]) await table.leave(friend);
  await table.after(bot.whisper('one', only(ann)), bot.whisper('two', only(cat)), bot.whisper('three', only(cat)));
  await table.after(bot.node.pals.block(ann.id));
  expect(named(bot, 'stranded')).toMatchObject([{ value: 'blocked', peer: ann.id, count: 1 }]);
});

test('with `notify`, only the reader gets a push', async () => {
  const table = new Table();
  const push = (table.main.push = new FakePush());
  table.options = { outbox: true };
  await table.startRelay();
  const bot = await table.add('bot', (one) => (one.note = { ...NOTE, notify: true }));
  const friends = [await table.add('ann'), await table.add('cat')] as const;
  for (const friend of friends) {
    await table.until(befriend(bot.node, friend.node));
    registerForPush(friend.node, friend.name);
    await table.pass(5_000);
    await table.leave(friend);
  }
  await table.after(bot.whisper('wake up', only(friends[0])));
  expect(push.take()).toEqual(['ann']);
});

test('with `durable: false`, a note reaches a reader who is online, and fails for one who is away', async () => {
  const { table, bot, ann, cat } = await Table.seated('link', (one) => (one.sharing = { durable: false }));
  await table.after(bot.whisper('secret', only(ann)), bot.say('news'));
  expect([ann.got, cat.got]).toEqual([['secret', 'news'], ['news']]);
  await table.leave(ann);
  await table.pass(5_000);
  await expect(table.until(bot.whisper('late', only(ann)))).rejects.toMatchObject({ value: 'offline' });
});

test('`onWatch` may return a note to every subscriber, and only its readers get it', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  const twin = await table.link(bot);
  await table.until(bot.node.pals.meet(cat.id, ['family']));
  const marks = defineMarks({ note: { ...NOTE, repeat: true } });
  const notes: Note[] = [
    { text: 'for Ann', for: only(ann) },
    { text: 'for the family', for: FAMILY },
    { text: 'for all', for: {} },
  ];
  const greeter: Agent = { onWatch: () => notes.map((note) => marks.answer('note', note, 'own')) };
  await table.until(bot.app.close());
  await table.after(bot.node.run('chat', withGossip(greeter, { marks })));
  await table.pass(60_000);
  expect([ann, cat, twin].map(({ got }) => [...new Set(got)])).toEqual([
    ['for Ann', 'for all'],
    ['for the family', 'for all'],
    ['for all'],
  ]);
});
