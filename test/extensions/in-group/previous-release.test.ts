/** Held edits, handed-back changes and the index of documents, beside release 0.12 and under protocol v2. */
import { expect, test } from '@jest/globals';
import { openDoc, whenSaved } from '../../../src/integrations/yjs/index.ts';
import { PREVIOUS, versionOf } from '../../support/version.ts';
import { Family } from '../groups/invites/personal/family.ts';
import { notesAt } from '../groups/support/notes.ts';
import { previousStartNode } from '../groups/support/previous-release.ts';
import { Timed } from '../groups/support/timed.ts';

const { withGossip } = await versionOf(PREVIOUS);
const startNode = await previousStartNode();

/** The relay and Ann run 0.12. She is away, and Bob is online. */
async function mixedFamily() {
  const family = await Family.start({}, startNode);
  const ann = await (await family.storage({ name: 'Ann' }, startNode)).open();
  await (await notesAt(family, ann, withGossip)).add('Milk');
  const bob = await family.opener(await ann.invite('Bob'));
  await ann.leave();
  return { family, ann, bob, notesOfAnn: () => notesAt(family, ann, withGossip) };
}

test('a member on 0.12 gets the text that a leaver was holding', async () => {
  const { family, bob, ann, notesOfAnn } = await mixedFamily();
  const notes = await notesAt(family, bob);
  await notes.type('Pick up Cat');
  expect(notes.app.status.hasHeldEdits).toBe(true);
  await family.until(bob.board.leave());
  await family.pass();
  expect((await ann.visit(notesOfAnn)).data.note).toBe('Pick up Cat');
});

test('a removal by a member on 0.12 hands a change back', async () => {
  const { family, bob, ann } = await mixedFamily();
  await bob.leave();
  await family.relay.stop();
  await (await notesAt(family, await (await bob.start()).open())).add('Plumber');
  await bob.stop();
  await family.relay.start();
  await ann.visit(() => ann.remove('Bob'));
  await bob.visit();
  const { events } = await bob.visit(() => notesAt(family, bob));
  expect(events.filter(({ name }) => name === 'call-rejected')).toMatchObject([{ reason: 'revoked', count: 1 }]);
});

test('a listed document leaves a member on 0.12 caught up, and reaches a newcomer whom she invites', async () => {
  const { family, bob, ann, notesOfAnn } = await mixedFamily();
  const rules = openDoc(bob.board, 'rules');
  rules.getText().insert(0, 'No dogs.');
  await family.until(whenSaved(rules));
  await bob.leave();
  await (await ann.start()).open();
  const { app } = await notesOfAnn();
  const cat = await family.opener(await family.until(ann.board.invite()));
  const copy = openDoc(cat.board, 'rules');
  await family.pass();
  expect([app.status.isCaughtUp, copy.getText().toJSON()]).toEqual([true, 'No dogs.']);
});

test('under protocol v2, a document outlasts a removal and its author', async () => {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const [hers, his] = [openDoc(ann.trip, 'rules'), openDoc(bob.trip, 'rules')];
  his.getText().insert(0, 'No dogs.');
  await world.until(ann.trip.remove(cat.id));
  await world.until(bob.trip.leave());
  const dan = await (await world.device('Dan')).join(ann);
  const copy = openDoc(dan.trip, 'rules');
  await world.settle();
  expect([hers, copy].map((doc) => doc.getText().toJSON())).toEqual(['No dogs.', 'No dogs.']);
  expect([ann, dan].flatMap(({ events }) => events.filter(({ name }) => name === 'incomplete'))).toEqual([]);
});
