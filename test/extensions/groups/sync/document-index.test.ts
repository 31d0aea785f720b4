/** A group knows its documents: none is left behind by a rotation, and a missing one is reported. */
import { expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { documentLibrary } from '../../../../src/extensions/groups/api/document-library.ts';
import { MAX_INDEX_BYTES } from '../../../../src/extensions/groups/sync/document-index.ts';
import { openDoc, whenSaved } from '../../../../src/integrations/yjs/index.ts';
import { Family, type Storage } from '../invites/personal/family.ts';
import { notesAt } from '../support/notes.ts';

const handleOf = ({ board }: Storage) => implementationOf(board) as GroupHandle;

async function rulesAt(family: Family, { board }: Storage): Promise<string> {
  const doc = openDoc(board, 'rules');
  await family.until(doc.whenSynced);
  await family.pass();
  return doc.getText().toJSON();
}

/** Only the relay has Bob's rules, and he never returns. */
async function club() {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await family.until(ann.board.invite()));
  await ann.leave();
  const doc = openDoc(bob.board, 'rules');
  doc.getText().insert(0, 'No dogs.');
  await family.until(whenSaved(doc));
  await bob.leave();
  return { family, ann, bob };
}

test('a member who has not opened a document does not download it, and is caught up', async () => {
  const { family, ann } = await club();
  await ann.visit(async () => {
    const { app } = await notesAt(family, ann);
    await family.pass();
    expect([handleOf(ann).replicas.all.size, app.status.isCaughtUp, app.status.isIncomplete]).toEqual([
      0,
      true,
      undefined,
    ]);
  });
});

test('the first personal link brings a document that its maker has never opened', async () => {
  const { family, ann } = await club();
  await (await ann.start()).open();
  await family.pass();
  const link = await ann.invite('Cat');
  await ann.stop();
  expect(await rulesAt(family, await family.opener(link))).toBe('No dogs.');
});

test("a removal of its author leaves the document on the remover's device", async () => {
  const { family, ann, bob } = await club();
  await ann.visit(() => family.until(ann.board.remove(bob.identity.id)));
  await family.relay.stop();
  expect(await rulesAt(family, await (await ann.start()).open())).toBe('No dogs.');
});

test('a newcomer is not caught up while a document is missing, and gets it when a member brings it', async () => {
  const { family, ann, bob } = await club();
  // Ann's program has not imported Yjs.
  const { fetch } = documentLibrary;
  Reflect.deleteProperty(documentLibrary, 'fetch');
  const link = await ann.visit(() => ann.invite('Cat')).finally(() => Object.assign(documentLibrary, { fetch }));
  const cat = await family.opener(link);
  const { app } = await notesAt(family, cat);
  await family.pass();
  expect(app.status).toMatchObject({ isCaughtUp: false, isIncomplete: true });
  expect([await rulesAt(family, cat), cat.events.map(({ name }) => name)]).toEqual(['', ['incomplete']]);
  await bob.visit();
  expect([await rulesAt(family, cat), app.status.isCaughtUp]).toEqual(['No dogs.', true]);
});

test('a list stays within its bound, and a malformed one is ignored', async () => {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await ann.invite('Bob'));
  const names = Array.from({ length: 2_000 }, (_, at) => `doc/note-${at}`);
  await family.until(handleOf(ann).command(({ documents }) => documents.hold(names)));
  const listed = handleOf(ann).shell.core.map.values.get('documents') as string[];
  expect(listed.length).toBeGreaterThan(1_000);
  expect(listed.join('').length).toBeLessThan(MAX_INDEX_BYTES);
  await family.until(handleOf(ann).command(({ map }) => map.put({ documents: [7, null, 'log'] })));
  await ann.leave();
  await family.pass();
  expect(handleOf(bob).shell.core.documents.missing).toEqual([]);
});

test('a document is missing beside a member whose program lists it, and has not imported Yjs', async () => {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await ann.invite('Bob'));
  await family.until(handleOf(ann).command(({ documents }) => documents.hold(['doc/rules'])));
  await family.pass();
  expect([await rulesAt(family, bob), bob.events.map(({ name }) => name)]).toEqual(['', ['incomplete']]);
});
