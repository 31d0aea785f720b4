/** A block ends the user's items at the blocked person, and takes no head back. */
import { describe, expect, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { Correspondents } from './correspondents.ts';
import { schemas, Town } from './lenders.ts';

const forFamily = defineMarks({
  ...schemas,
  offer: { ...schemas.offer, audience: () => ({ to: [{ label: 'family' }] }) },
});

describe('on links', () => {
  test.each([
    ['for everybody', {}],
    ['for a label', { marks: forFamily }],
  ])('an item %s ends at a blocked friend alone, and returns with the unblock', async (_, setup) => {
    const town = new Town();
    const [bob, ann, cat] = await town.line(['Bob', 'Ann', 'Cat'], setup);
    for (const { node } of [bob, cat]) await ann.node.pals.meet(node.id, ['family']);
    await ann.post('tent');
    await town.settle();
    await ann.node.pals.block(bob.node.id);
    await town.settle();
    expect([ann.shown, bob.shown, cat.shown, cat.ended]).toEqual([['tent'], [], ['tent'], []]);
    await ann.node.pals.unblock(bob.node.id);
    await town.pass(20_000);
    expect(bob.shown).toEqual(['tent']);
  });

  test('a block while the app is closed ends the items once, and a later item stays unknown', async () => {
    const town = new Town();
    const [bob, ann, cat] = await town.line(['Bob', 'Ann', 'Cat']);
    await ann.post('tent');
    await town.settle();
    await town.until(ann.app.close());
    await ann.node.pals.block(bob.node.id);
    const versions: unknown[] = [];
    cat.app.received$.subscribe(({ data }) => versions.push((data as { id: string }).id));
    await town.settle();
    versions.length = 0;
    for (const id of ['kite', 'drill']) {
      await town.stop(ann);
      await town.start(ann);
      await ann.post(id);
      await town.pass(20_000);
    }
    expect([bob.shown, cat.shown, versions]).toEqual([[], ['drill', 'kite', 'tent'], ['tent', 'kite', 'drill']]);
  });

  test('under `pass`, a block ends nothing, since that would name the author', async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob'], { pass: true });
    await ann.post('tent');
    await town.pass(30_000);
    await ann.node.pals.block(bob.node.id);
    await town.settle();
    expect(bob.shown).toEqual(['tent']);
  });
});

describe('through outboxes', () => {
  test('a block leaves a withdrawal at the relay, and takes back the answer beside it', async () => {
    const { town, ann, bob, cat } = await Correspondents.meet({});
    await town.says(bob, 'Mine?', 'answer');
    await town.visit(ann, async () => {
      await Promise.all([
        ann.app.reply(ann.app.replies()[0]!.address, 'answer', 'No'),
        ann.app.withdraw('offer', 'tent'),
      ]);
    });
    await town.visit(ann, () => ann.node.pals.block(bob.node.id));
    expect(await town.visit(bob, () => expect(bob.shown).toEqual([]))).toBe('Mine?');
    await town.visit(cat, () => expect(cat.shown).toEqual([]));
  });

  test('a block alone ends the item', async () => {
    const { town, ann, bob } = await Correspondents.meet({});
    await town.visit(ann, () => ann.node.pals.block(bob.node.id));
    await town.visit(bob, async () => {
      await town.settle();
      expect(bob.shown).toEqual([]);
    });
  });
});
