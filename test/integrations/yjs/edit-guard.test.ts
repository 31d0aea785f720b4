import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as Y from 'yjs';
import { EditGuard } from '../../../src/integrations/yjs/edit-guard.ts';
import { largeValueIn } from '../../../src/integrations/yjs/update-splitter.ts';

const REFUSAL = { error: new Error('refused'), report: () => undefined };
const SECRET = 'refused!';

/** A guarded document, and a friend's that gets its updates. */
function pair(gc = true) {
  const [doc, friend] = [new Y.Doc({ gc }), new Y.Doc({ gc })];
  doc.clientID = 1;
  friend.clientID = 2;
  const sent: Uint8Array[] = [];
  doc.on('update', (update: Uint8Array) => sent.push(update));
  let isRefusing = false;
  const manager = new Y.UndoManager([doc.getText('text'), doc.getArray('list'), doc.getMap('map')]);
  EditGuard.add(doc, Y, () => (isRefusing ? REFUSAL : undefined));
  const refused = (edit: () => void): void => {
    isRefusing = true;
    edit();
    isRefusing = false;
  };
  const settle = (): void => EditGuard.of(doc)?.settle();
  const sync = (): void => {
    settle();
    for (const update of sent) Y.applyUpdate(friend, update);
    Y.applyUpdate(doc, Y.encodeStateAsUpdate(friend), 'friend');
  };
  return { doc, friend, sent, manager, refused, settle, sync };
}

const contentOf = (doc: Y.Doc) => ({
  text: doc.getText('text').toJSON(),
  list: doc.getArray('list').toJSON(),
  map: doc.getMap('map').toJSON(),
  lengths: [doc.getText('text').length, doc.getArray('list').length],
});

const formatsOf = (doc: Y.Doc): unknown[] =>
  (doc.getText('text').toDelta() as { insert: string; attributes?: object }[]).flatMap(({ insert, attributes }) =>
    Array.from(insert, () => attributes),
  );

/** What an editor shows that only follows the events. */
function viewOf(doc: Y.Doc) {
  const [text, list, map] = [new Y.Doc().getText(), [] as unknown[], new Map<string, unknown>()];
  doc.getText('text').observe(({ delta }) => text.applyDelta(delta));
  doc.getArray('list').observe(({ delta }) => {
    let at = 0;
    for (const { retain = 0, insert = [], delete: count = 0 } of delta) {
      list.splice(at + retain, count, ...(insert as unknown[]));
      at += retain + (insert as unknown[]).length;
    }
  });
  doc.getMap('map').observe(({ keys, target }) => {
    for (const [key, { action, oldValue }] of keys) {
      if (oldValue !== map.get(key) || (action === 'add') === map.has(key)) map.set('wrong event', key);
      if (action === 'delete') map.delete(key);
      else map.set(key, target.get(key));
    }
  });
  return () => [text.toJSON(), list, map];
}

type Edit = readonly [what: number, at: number, size: number];

function edit(doc: Y.Doc, [what, at, size]: Edit, word: string): void {
  const [text, list, map] = [doc.getText('text'), doc.getArray<unknown>('list'), doc.getMap('map')];
  const [place, item, key] = [at % (text.length + 1), at % (list.length + 1), String(at % 2)];
  const nested = (): unknown => (size % 2 === 0 ? new Y.Text(word) : new Y.Map([['0', word]]));
  const inside = (inner: unknown): void => {
    if (inner instanceof Y.Text) inner.applyDelta([{ delete: Math.min(1, inner.length) }, { insert: word }]);
    if (inner instanceof Y.Map) inner.set(key, word);
  };
  const acts = [
    () => text.insert(place, word),
    () => text.delete(place, Math.min(size, text.length - place)),
    () => text.format(place, Math.min(size, text.length - place), { bold: size % 2 === 0 || null }),
    () => list.insert(item, [word, word]),
    () => list.insert(item, [nested()]),
    () => list.delete(item, Math.min(size, list.length - item)),
    () => map.set(key, word),
    () => map.set(key, nested()),
    () => map.delete(key),
    () => inside(list.get(item)),
    () => inside(map.get(key)),
  ];
  acts[what % acts.length]?.();
}

const edits = fc.array(fc.tuple(fc.nat(10), fc.nat(20), fc.integer({ min: 1, max: 4 })), {
  minLength: 1,
  maxLength: 4,
});
const steps = fc.array(fc.tuple(fc.constantFrom('own', 'refused', 'mixed', 'friend', 'sync'), edits), {
  size: 'medium',
});

test('refused edits leave no content, views follow, and a friend ends with the same document', async () => {
  const property = fc.property(fc.boolean(), steps, (gc, drawn) => {
    const { doc, friend, sent, refused, settle, sync } = pair(gc);
    const view = viewOf(doc);
    for (const [kind, ofStep] of drawn) {
      const before = [contentOf(doc), formatsOf(doc)];
      for (const [at, one] of ofStep.entries()) {
        if (kind === 'refused' || (kind === 'mixed' && at % 2 === 0)) refused(() => edit(doc, one, SECRET));
        else if (kind !== 'sync') edit(kind === 'friend' ? friend : doc, one, 'abc');
      }
      if (kind === 'sync') sync();
      settle();
      if (kind === 'refused') expect([contentOf(doc), formatsOf(doc)]).toEqual(before);
    }
    sync();
    sync();
    const reloaded = new Y.Doc();
    Y.applyUpdate(reloaded, Y.encodeStateAsUpdate(doc));
    expect([contentOf(friend), contentOf(reloaded)]).toEqual([contentOf(doc), contentOf(doc)]);
    expect(Y.equalSnapshots(Y.snapshot(doc), Y.snapshot(friend))).toBe(true);
    expect(view()).toEqual([contentOf(doc).text, doc.getArray('list').toArray(), new Map(doc.getMap('map'))]);
    expect(Buffer.concat([...sent, Y.encodeStateAsUpdate(doc)]).includes('fused')).toBe(false);
  });
  await fc.assert(property, { numRuns: 60 });
});

test('a refused write loses to no concurrent one, and a friend can still delete a restored item', async () => {
  const { doc, friend, refused, sync } = pair();
  friend.clientID = 0;
  doc.getArray('list').push(['milk']);
  sync();
  refused(() => doc.getMap('map').set('key', SECRET));
  refused(() => doc.getArray('list').delete(0));
  await Promise.resolve();
  expect(doc.getArray('list').toJSON()).toEqual(['milk']);
  friend.getMap('map').set('key', 'theirs');
  friend.getArray('list').delete(0);
  sync();
  for (const one of [doc, friend]) expect(contentOf(one)).toMatchObject({ list: [], map: { key: 'theirs' } });
});

test('an undo manager does not bring a refused deletion back a second time', () => {
  const { doc, friend, manager, refused, sync } = pair();
  friend.getText('text').insert(0, 'milk');
  sync();
  refused(() => doc.getText('text').delete(0, 4));
  sync();
  manager.undo();
  expect(doc.getText('text').toJSON()).toBe('milk');
});

test('an observer that answers each undo with an edit does not keep the guard busy', () => {
  const { doc, friend, refused, settle, sync } = pair();
  const list = doc.getArray('list');
  list.observe(() => list.length === 0 && list.push([SECRET]));
  refused(() => {
    list.push([SECRET]);
    settle();
  });
  expect(list.toJSON()).toEqual([]);
  doc.getText('text').insert(0, 'later');
  sync();
  expect(contentOf(friend)).toEqual(contentOf(doc));
});

test("the update of an accepted edit lacks its observer's refused one", () => {
  const { doc, friend, sync } = pair();
  EditGuard.add(doc, Y, (items) => largeValueIn(Y, items, 100) && REFUSAL);
  doc.getText('text').observe(() => doc.getArray('list').push(['small', 'x'.repeat(200)]));
  doc.getText('text').insert(0, 'x'.repeat(200));
  doc.getArray('list').push(Array(100).fill('many'));
  sync();
  for (const one of [doc, friend]) expect(contentOf(one).lengths).toEqual([200, 100]);
});

test('a subdocument outlasts its refused deletion', () => {
  const { doc, refused, settle } = pair();
  const page = doc.getMap('map').set('page', new Y.Doc());
  refused(() => doc.getMap('map').delete('page'));
  settle();
  expect([doc.getMap('map').get('page') === page, page.isDestroyed, doc.subdocs.has(page)]).toEqual([
    true,
    false,
    true,
  ]);
});
