/** Bob's app has no keyed mark yet. He is the friend of Ann and Cat, and all three visit a relay one at a time. */
import { expect, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { Circles, eventsOf, shownBy } from './circles.ts';
import { Correspondents } from './correspondents.ts';
import { marks, schemas, type Setup } from './lenders.ts';

const WITHOUT_ITEMS = { marks: defineMarks({ answer: schemas.answer }) };

/** @param options Bob's setup at the visit that brings him Ann's item. Afterwards his app has no keyed mark */
async function withOutdatedBob(options: Setup = {}) {
  const town = new Correspondents();
  await town.relay.start();
  const node = { outbox: true, keepers: [town.relay.url] };
  const [ann, cat] = [await town.lender('Ann', { node }), await town.lender('Cat', { node })];
  const bob = await town.lender('Bob', { node, ...WITHOUT_ITEMS, ...options });
  for (const other of [ann, cat]) await town.befriend(bob, other);
  await town.settle();
  await town.stop(ann, bob, cat);
  const bobVisits = async () => {
    await town.start(bob);
    await town.pass(4_000);
    await town.stop(bob);
  };
  await town.visit(ann, () => ann.post('tent'));
  await bobVisits();
  bob.setup = { ...bob.setup, ...WITHOUT_ITEMS };
  return { town, ann, bob, cat, bobVisits };
}

test('an item stays at that friend, and his update offers it unless it is withdrawn', async () => {
  const { town, ann, bob, cat, bobVisits } = await withOutdatedBob();
  await town.visit(ann, () => ann.post('saw'));
  await bobVisits();
  await town.visit(cat, () => expect(cat.shown).toEqual([]));
  await town.visit(ann, () => ann.app.withdraw('offer', 'saw'));
  await bobVisits();
  bob.setup = { ...bob.setup, marks };
  await town.visit(bob, () => expect(bob.shown).toEqual(['tent']));
  await town.visit(cat, () => expect(cat.shown).toEqual(['tent']));
});

test('over links, that friend is told of each item that stays with him, and his update offers the current ones', async () => {
  const town = new Circles();
  const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat']);
  await town.update(bob, WITHOUT_ITEMS);
  for (const id of ['saw', 'tent']) await ann.post(id);
  await town.settle();
  const dropped = { value: 'not-forwarded', method: 'offer' };
  expect([cat.shown, eventsOf(bob, 'dropped')]).toMatchObject([[], [dropped, dropped]]);
  await ann.app.withdraw('offer', 'saw');
  await town.settle();
  await town.update(bob, { marks });
  expect(shownBy(bob, cat)).toEqual(['tent', 'tent']);
});

test('a question and a withdrawal pass that friend, if he has forwarded the item earlier', async () => {
  const { town, ann, cat, bobVisits } = await withOutdatedBob({ marks });
  await town.says(cat, 'Friday?');
  await bobVisits();
  expect(await town.visit(ann)).toBe('Friday?');
  await town.visit(ann, () => ann.app.withdraw('offer', 'tent'));
  await bobVisits();
  await town.visit(cat, () => expect(cat.shown).toEqual([]));
});

test('the update reads the withdrawals again that `hear` has kept from being carried', async () => {
  const { town, ann, bob, cat, bobVisits } = await withOutdatedBob({ marks });
  await town.visit(cat, () => expect(cat.shown).toEqual(['tent']));
  await town.visit(ann, () => ann.app.withdraw('offer', 'tent'));
  bob.setup = { ...bob.setup, hear: { label: 'family' } };
  await bobVisits();
  bob.setup = { ...bob.setup, marks, hear: 'mutuals' };
  await town.visit(bob, () => expect(bob.shown).toEqual([]));
  await town.visit(cat, () => expect(cat.shown).toEqual([]));
});

test('under `accept`, the update shows an earlier item, reports that it was held up, and offers it', async () => {
  const { town, bob, cat } = await withOutdatedBob({ accept: () => true });
  bob.setup = { ...bob.setup, marks };
  await town.visit(cat, () => expect(cat.shown).toEqual([]));
  await town.visit(bob, () => expect(bob.shown).toEqual(['tent']));
  await town.visit(cat, () => expect(cat.shown).toEqual(['tent']));
  expect(bob.events.filter(({ name }) => name === 'dropped')).toMatchObject([
    { value: 'not-forwarded', method: 'offer' },
  ]);
});
