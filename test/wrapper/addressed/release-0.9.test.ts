/** Release 0.9 has no `audience` without `key`. */
import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import { identityFromSeed, type GossipApp } from '../../../src/index.ts';
import { befriend } from '../../support/nodes.ts';
import { NINTH, versionOf } from '../../support/version.ts';
import { NOTE, only, Table, type Note, type Player } from './table.ts';

/** An outbox needs an identity that its own release has made. */
const seedOf = ({ name }: Player): Uint8Array => new TextEncoder().encode(name.padEnd(32));
const seeded = (player: Player): void =>
  void Object.assign(player.remains, { identity: identityFromSeed(seedOf(player)) });

/** Restarts a player under 0.9, where the mark has only its schema. */
async function returnTo09(table: Table, player: Player): Promise<void> {
  const old = await versionOf(NINTH);
  await table.leave(player);
  const transports = [table.network.memory.transport('old')];
  const options = { ...player.remains, ...player.options, keepers: table.keepers, clock: table.clock, transports };
  player.node = await table.until(
    old.createNode({ ...options, identity: old.identityFromSeed(seedOf(player)) } as never),
  );
  const emitter = new EventEmitter()
    .on('line', (text: string) => player.got.push(text))
    .on('note', ({ text }: Note) => player.got.push(text));
  const events = { line: { schema: String, signed: true }, note: NOTE.schema };
  const agent = old.withGossip(emitter, { events, hops: 3, tell: 'anybody' });
  player.app = (await table.until(player.node.run('chat', agent))) as unknown as GossipApp;
  await table.pass(60_000);
}

test.each(['link', 'outbox'] as const)('a reader on 0.9 gets an ordinary event by %s, and keeps it', async (way) => {
  const { table, bot, ann, cat } = await Table.seated(way, seeded);
  // A copy of the second line that Cat forwards could overtake the note.
  await table.until(Promise.all([bot.app.configure({ hops: 1 }), befriend(ann.node, cat.node)]));
  await table.leave(ann);
  await table.after(bot.say('first'), bot.whisper('secret', only(ann)), bot.say('second'));
  if (way === 'outbox') await table.leave(bot);
  await table.leave(cat);
  await returnTo09(table, ann);
  await table.come(cat);
  await table.pass(60_000);
  await table.leave(ann);
  expect([ann.got, cat.got]).toEqual([
    ['first', 'secret', 'second'],
    ['first', 'second'],
  ]);
});

test.each([5, 600])('a sender who returns to 0.9 sends %i notes that wait to nobody', async (count) => {
  const { table, bot, ann, cat } = await Table.seated('link', seeded);
  for (const friend of [ann, cat]) await table.leave(friend);
  await table.after(...Array.from({ length: count }, () => bot.whisper('secret', only(ann))), bot.say('news'));
  await returnTo09(table, bot);
  for (const friend of [ann, cat]) await table.come(friend);
  await table.pass(60_000);
  await table.leave(bot);
  expect([ann.got, cat.got]).toEqual([['news'], ['news']]);
});
