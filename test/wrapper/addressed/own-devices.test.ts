/** Outside a group, only a linked device is the user. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip, type Agent } from '../../../src/index.ts';
import { befriend } from '../../support/nodes.ts';
import { FAMILY, only, Table } from './table.ts';

async function withKiosk() {
  const { table, bot, ann } = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
  const kiosk = await table.add('kiosk');
  const group = await table.until(bot.node.group('work'));
  await table.after(kiosk.node.accept(await table.until(group.invite({ device: true }))));
  expect(bot.node.pals.targets()).not.toContain(kiosk.id);
  await table.after(befriend(bot.node, kiosk.node));
  await table.after(bot.node.pals.meet(ann.id, ['family']), bot.say('for all'));
  expect(kiosk.got).toEqual(['for all']);
  return { table, bot, ann, kiosk };
}

test('a device of one group has no label in another app', async () => {
  const { table, bot, ann, kiosk } = await withKiosk();
  await table.after(bot.whisper('note', FAMILY), bot.app.configure({ tell: { label: 'family' } }));
  await table.after(bot.say('line'));
  expect([ann.got, kiosk.got]).toEqual([['for all', 'note', 'line'], ['for all']]);
});

test('a device of one group can be blocked', async () => {
  const { table, bot, kiosk } = await withKiosk();
  await table.after(bot.node.pals.block(kiosk.id));
  await table.after(bot.say('line'));
  expect(kiosk.got).toEqual(['for all']);
});

test('a note that waits for a friend does not flood once that node is a linked device', async () => {
  const { table, bot, ann, cat } = await Table.seated('outbox');
  await table.after(befriend(ann.node, cat.node));
  await table.leave(ann);
  await table.after(bot.whisper('password', only(ann)));
  await table.pass(30_000);
  ann.options = { ...table.options, link: await table.until(bot.node.me.link({ confirm: () => true })) };
  await table.come(ann);
  await table.pass(60_000);
  await table.after(ann.say('next'));
  await table.pass(60_000);
  expect([ann.got, cat.got]).toEqual([['password'], ['next']]);
});

test.each([1, 100])('an answer for a linked device goes no further (padded to %i)', async (size) => {
  const { table, bot, ann } = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
  const phone = await table.link(bot);
  const marks = defineMarks({ line: String });
  const got: Record<string, string[]> = { phone: [], ann: [] };
  for (const [name, player] of Object.entries({ phone, ann })) {
    await table.replace(player, withGossip({}, { marks }));
    player.app.received$.subscribe(({ data }) => got[name]?.push(String(data).trim()));
  }
  const draft = marks.answer('line', 'draft'.padEnd(size));
  const agent: Agent = { onWatch: (_, { src }) => (src === phone.id ? draft : undefined) };
  await table.replace(bot, withGossip(agent, { marks }));
  await table.after(bot.say('for all'));
  expect(got).toEqual({ phone: ['draft', 'for all'], ann: ['for all'] });
});
