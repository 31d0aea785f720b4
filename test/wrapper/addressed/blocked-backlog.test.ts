/** A block covers the messages that wait for a subscriber of `received$`. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../src/gossip.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { NOTE, only, Table } from './table.ts';

async function withBacklog() {
  const { table, bot, ann, cat } = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
  const marks = defineMarks({ line: { schema: String, signed: true, repeat: true }, note: { ...NOTE, repeat: true } });
  await table.until(bot.app.close());
  const run = async () => {
    const app = await table.until(bot.node.run('chat', withGossip({}, { marks })));
    app.events$.subscribe((event) => bot.events.push(event));
    return app;
  };
  const app = await run();
  await table.after(ann.say('signed'), ann.whisper('unsigned', only(bot)), cat.say('of Cat'));
  await table.until(bot.node.pals.block(ann.id));
  return { table, bot, app, run };
}

test('the subscriber gets only those of other friends, and an unsigned one is counted', async () => {
  const { bot, app } = await withBacklog();
  const got: unknown[] = [];
  app.received$.subscribe(({ data }) => got.push(data));
  await Promise.resolve();
  expect([got, named(bot, 'missed')]).toMatchObject([['of Cat'], [{ count: 1 }]]);
});

test('the same holds at the next start', async () => {
  const { table, bot, app, run } = await withBacklog();
  await table.until(app.close());
  const got: unknown[] = [];
  (await run()).received$.subscribe(({ data }) => got.push(data));
  await table.pass(2_000);
  expect([got, named(bot, 'missed')]).toMatchObject([['of Cat'], [{ value: 'blocked', count: 1 }]]);
});
