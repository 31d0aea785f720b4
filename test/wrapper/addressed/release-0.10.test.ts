/** Release 0.10 knows no flag for the last hop. */
import { expect, test } from '@jest/globals';
import { defineMarks, identityFromSeed, withGossip, type Agent } from '../../../src/index.ts';
import { preload, TENTH, versionOf } from '../../support/version.ts';
import { Table } from './table.ts';

const SEED = new Uint8Array(32).fill(7);
const DRAFTS = ['pushed', 'offered'.padEnd(100)];

test('a linked device on 0.10 gets the answers that are for it alone', async () => {
  const { table, bot } = await Table.seated();
  const phone = await table.link(bot, ({ remains }) => Object.assign(remains, { identity: identityFromSeed(SEED) }));
  await table.leave(phone);
  const marks = defineMarks({ line: String });
  const agent: Agent = { onWatch: () => DRAFTS.map((draft) => marks.answer('line', draft)) };
  await table.replace(bot, withGossip(agent, { marks }));

  const old = await versionOf(TENTH);
  await preload(TENTH, /^(device-linking|later-trust|own-item-names)-/);
  const transports = [table.network.memory.transport('old')];
  const options = { ...phone.remains, ...phone.options, clock: table.clock, transports };
  const node = await table.until(old.createNode({ ...options, identity: old.identityFromSeed(SEED) } as never));
  const app = await table.until(node.run('chat', old.withGossip({}, { marks: old.defineMarks({ line: String }) })));
  const got: unknown[] = [];
  app.received$.subscribe(({ data }) => got.push(data));
  await table.pass(60_000);
  await table.until(node.close());
  expect(got).toEqual(DRAFTS);
});
