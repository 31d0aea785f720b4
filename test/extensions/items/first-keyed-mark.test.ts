/** Bob's app has no keyed mark yet. He is the friend of Ann and Cat, and all three visit a relay one at a time. */
import { expect, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { Correspondents } from './correspondents.ts';
import { marks, schemas, type Setup } from './lenders.ts';

async function withOutdatedBob(options: Setup = {}) {
  const town = new Correspondents();
  await town.relay.start();
  const node = { outbox: true, keepers: [town.relay.url] };
  const [ann, cat] = [await town.lender('Ann', { node }), await town.lender('Cat', { node })];
  const bob = await town.lender('Bob', { node, marks: defineMarks({ answer: schemas.answer }), ...options });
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
  return { town, ann, bob, cat, bobVisits };
}

test('a question and a withdrawal pass a friend who never updates', async () => {
  const { town, ann, cat, bobVisits } = await withOutdatedBob();
  await town.says(cat, 'Friday?');
  await bobVisits();
  expect(await town.visit(ann)).toBe('Friday?');
  await town.visit(ann, () => ann.app.withdraw('offer', 'tent'));
  await bobVisits();
  await town.visit(cat, () => expect(cat.shown).toEqual([]));
});

test('the update reads the withdrawals again that `hear` has kept from being carried', async () => {
  const { town, ann, bob, cat, bobVisits } = await withOutdatedBob();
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
