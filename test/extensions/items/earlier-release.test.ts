/** Items beside the nodes of earlier releases, and in their directories, over real sockets. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import * as today from '../../../src/index.ts';
import { closedLater, relayOptions } from '../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { befriend, next } from '../../support/nodes.ts';
import { EIGHTH, ELEVENTH, NINTH, SEVENTH, SIXTH, TENTH, versionOf } from '../../support/version.ts';
import { Offer, schemas } from './lenders.ts';

async function start(hearsay: typeof today, given: object = schemas, options: Partial<today.NodeOptions> = {}) {
  const node = closedLater(
    await hearsay.createNode({ dir: newDir(), listen: 'ws://127.0.0.1:0', direct: false, ...options }),
  );
  const marks = hearsay.defineMarks(given as typeof schemas);
  return { node, app: await node.run('lend', hearsay.withGossip({}, { marks, hops: 2 })) };
}

type Person = Awaited<ReturnType<typeof start>>;

function shows({ app }: Person, wanted: string) {
  return next(app.items$('offer'), (all) => String(all.map(({ data }) => data.what).sort()) === wanted);
}

async function leave({ app, node }: Person): Promise<void> {
  await next(app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
  await node.close();
}

test.each<[string, string, object]>([
  ['0.6', SIXTH, { offer: Offer, answer: z.string() }],
  ['0.7', SEVENTH, schemas],
  ['0.8', EIGHTH, schemas],
  ['0.9', NINTH, schemas],
  ['0.10', TENTH, schemas],
  ['0.11', ELEVENTH, schemas],
])('release %s forwards items, edits, replies in both directions, and withdrawals', async (_, commit, marks) => {
  const [ann, cat] = [await start(today), await start(today)];
  const bob = await start(await versionOf(commit), marks);
  for (const { node } of [ann, cat]) await befriend(node, bob.node);
  await ann.app.publish('offer', { id: 'a', what: 'first' });
  await shows(cat, 'first');
  await ann.app.publish('offer', { id: 'a', what: 'second' });
  const [offer] = await shows(cat, 'second');
  await cat.app.reply(offer!.address, 'answer', 'Mine?');
  const [question] = await next(ann.app.replies$, ({ length }) => length === 1);
  await ann.app.reply(question!.address, 'answer', 'Yes');
  const replies = await next(cat.app.replies$, ({ length }) => length === 2);
  const ended = next(cat.app.ended$);
  await ann.app.withdraw('offer', 'a');
  expect([replies.map(({ data }) => data), (await ended).reason]).toEqual([['Mine?', 'Yes'], 'withdrawn']);
});

test('items, a conversation and unread outboxes of 0.7 outlast the update of the relay and of both friends', async () => {
  const earlier = await versionOf(SEVENTH);
  const place = relayOptions();
  const relay = closedLater(await earlier.createNode(place));
  const keepers = relay.addresses;
  const [ann, bob] = [newDir(), newDir()];
  const come = (hearsay: typeof today, dir: string) =>
    start(hearsay, schemas, { dir, storeForFriends: false, keepers, outbox: true });

  const [author, reader] = [await come(earlier, ann), await come(earlier, bob)];
  await befriend(author.node, reader.node);
  for (const id of ['tent', 'drill']) await author.app.publish('offer', { id, what: id });
  const tent = (await shows(reader, 'drill,tent')).find(({ data }) => data.id === 'tent');
  await reader.app.reply(tent!.address, 'answer', 'Mine?');
  await next(author.app.replies$, ({ length }) => length === 1);
  await leave(reader);
  await author.app.withdraw('offer', 'drill');
  await author.app.publish('offer', { id: 'kite', what: 'kite' });
  await leave(author);
  await relay.close();

  closedLater(await today.createNode({ ...place, listen: new URL(keepers[0]!).origin }));
  const updatedReader = await come(today, bob);
  await shows(updatedReader, 'kite,tent');
  await leave(updatedReader);

  const updatedAuthor = await come(today, ann);
  await updatedAuthor.app.publish('offer', { id: 'tent', what: 'taken' });
  await updatedAuthor.app.withdraw('offer', 'kite');
  await updatedAuthor.app.reply(updatedAuthor.app.replies()[0]!.address, 'answer', 'Yes');
  await leave(updatedAuthor);

  const last = await come(today, bob);
  await next(last.app.replies$, ({ length }) => length === 2);
  expect(await shows(last, 'taken')).toMatchObject([
    { address: tent!.address, replies: [{ data: 'Mine?' }, { data: 'Yes' }] },
  ]);
});
