import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineMarks, withGossip } from '../../../src/index.ts';
import { row } from '../../wrapper/events/rooms.ts';

let made = 0;
const What = z.strictObject({ what: z.string() });

test.each<[string, z.ZodType<{ id: string; what: string }, { what: string }>]>([
  ['generates', What.extend({ id: z.string().default(() => `key ${(made += 1)}`) })],
  ['derives', What.transform(({ what }) => ({ what, id: `the ${what}` }))],
])('an item whose schema %s its key has one key everywhere, by which it can be withdrawn', async (_, schema) => {
  const { nodes, settle } = await row(2);
  const agent = withGossip({}, { marks: defineMarks({ offer: { schema, key: 'id', ttlMs: 600_000 } }) });
  const [ann, bob] = [await nodes[0].run('lend', agent), await nodes[1].run('lend', agent)];
  await ann.publish('offer', { what: 'tent' });
  await settle();
  const keys = ann.items('offer').map(({ data }) => data.id);
  expect(bob.items('offer').map(({ data }) => data)).toEqual([{ id: keys[0], what: 'tent' }]);
  expect(await ann.withdraw('offer', keys[0]!)).toBe(true);
  await settle();
  expect(bob.items('offer')).toEqual([]);
});
