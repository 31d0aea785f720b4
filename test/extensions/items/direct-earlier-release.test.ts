/** Direct replies beside a relay, a forwarder and a recipient of release 0.7, over real sockets. */
import { expect, test } from '@jest/globals';
import * as today from '../../../src/index.ts';
import { closedLater, relayOptions } from '../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { befriend, next } from '../../support/nodes.ts';
import { SEVENTH, versionOf } from '../../support/version.ts';
import { schemas } from './lenders.ts';

async function start(hearsay: typeof today, options: Partial<today.NodeOptions>) {
  const given = { dir: newDir(), listen: 'ws://127.0.0.1:0', direct: false, storeForFriends: false, ...options };
  const node = closedLater(await hearsay.createNode(given));
  const marks = hearsay.defineMarks({ offer: schemas.offer, claim: { ...schemas.claim, direct: true } });
  const app = await node.run('lend', hearsay.withGossip({}, { marks, hops: 2 }));
  const gets = (text: string) => next(app.replies$, (all) => all.at(-1)?.data === text);
  const answer = async (to: string, text: string) => app.reply((await gets(to)).at(-1)!.address, 'claim', text);
  const leave = async (): Promise<void> => {
    await next(app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
    await node.close();
  };
  return { node, app, given, gets, answer, leave };
}

test("an author of 0.7 gets the friend's copy, and after her update the direct one that she has discarded", async () => {
  const old = await versionOf(SEVENTH);
  const options = { keepers: closedLater(await old.createNode(relayOptions())).addresses, outbox: true };
  const [ann, bob, cat] = [await start(old, options), await start(old, options), await start(today, options)];
  for (const end of [ann, cat]) await befriend(end.node, bob.node);
  await ann.app.publish('offer', { id: 'tent', what: 'tent' });
  const [tent] = await next(cat.app.items$('offer'), (all) => all.length > 0);
  await cat.app.reply(tent!.address, 'claim', 'May I?');
  await ann.answer('May I?', 'Yes');
  await cat.gets('Yes');
  await bob.leave();
  await cat.answer('Yes', 'When?');
  for (const end of [cat, ann]) await end.leave();
  const [updated, back] = [await start(today, ann.given), await start(today, cat.given)];
  await updated.answer('When?', 'Noon');
  expect((await back.gets('Noon')).map(({ data }) => data)).toEqual(['May I?', 'Yes', 'When?', 'Noon']);
});
