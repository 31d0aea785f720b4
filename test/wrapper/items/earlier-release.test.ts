/** A node of release 0.6 between two that have items, over real sockets. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import * as today from '../../../src/index.ts';
import { closedLater } from '../../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { befriend, next } from '../../support/nodes.ts';
import { SIXTH, versionOf } from '../../support/version.ts';
import { Offer, schemas } from './lenders.ts';

async function start(hearsay: typeof today, given: object = schemas) {
  const node = closedLater(await hearsay.createNode({ dir: newDir(), listen: 'ws://127.0.0.1:0', direct: false }));
  const marks = hearsay.defineMarks(given as typeof schemas);
  return { node, app: await node.run('lend', hearsay.withGossip({}, { marks, hops: 2 })) };
}

test('it forwards items, edits, replies in both directions, and withdrawals', async () => {
  const [ann, cat] = [await start(today), await start(today)];
  const bob = await start(await versionOf(SIXTH), { offer: Offer, answer: z.string() });
  for (const { node } of [ann, cat]) await befriend(node, bob.node);
  const shows = (what: string) => next(cat.app.items$('offer'), (all) => all[0]?.data.what === what);
  await ann.app.publish('offer', { id: 'a', what: 'first' });
  await shows('first');
  await ann.app.publish('offer', { id: 'a', what: 'second' });
  const [offer] = await shows('second');
  await cat.app.reply(offer!.address, 'answer', 'Mine?');
  const [question] = await next(ann.app.replies$, ({ length }) => length === 1);
  await ann.app.reply(question!.address, 'answer', 'Yes');
  const replies = await next(cat.app.replies$, ({ length }) => length === 2);
  const ended = next(cat.app.ended$);
  await ann.app.withdraw('offer', 'a');
  expect([replies.map(({ data }) => data), (await ended).reason]).toEqual([['Mine?', 'Yes'], 'withdrawn']);
}, 120_000);
