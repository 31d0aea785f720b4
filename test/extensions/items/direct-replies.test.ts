import { afterEach, expect, jest, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { KeeperSession } from '../../../src/extensions/outbox/relays/keeper-session.ts';
import { Correspondents, direct, write } from './correspondents.ts';
import { marks, schemas, Town } from './lenders.ts';

afterEach(() => void jest.restoreAllMocks());

test('strangers converse without the friend in the middle, whose copies then repeat nothing', async () => {
  const { town, ann, bob, cat } = await Correspondents.meet();
  const long = 'x'.repeat(8_000);
  await town.says(cat, long);
  await town.says(ann, 'Yes');
  await town.visit(cat, () => expect(cat.node.metrics().outbox?.bodies).toBe(0));
  await town.says(cat, 'When?');
  expect(await town.visit(ann)).toBe(`${long},Yes,When?`);
  for (const one of [bob, ann, bob]) await town.visit(one);
  for (const one of [ann, cat]) expect(await town.visit(one)).toBe(`${long},Yes,When?`);
});

test('an app without a `direct` mark downloads nothing from a stranger, until its update', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.says(cat, 'May I?');
  await town.says(cat, 'slow', 'answer');
  const fetches = jest.spyOn(KeeperSession.prototype, 'fetchSmallBody');
  ann.setup = { ...ann.setup, marks };
  expect([await town.visit(ann), fetches.mock.calls.length]).toEqual(['', 0]);
  ann.setup = { ...ann.setup, marks: direct };
  expect([await town.visit(ann), fetches.mock.calls.length]).toEqual(['May I?', 1]);
});

test('a block takes back an unread answer, and the replies during it stay out', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.says(cat, 'May I?');
  await town.says(ann, 'Yes');
  await town.visit(ann, () => ann.node.pals.block(cat.node.id));
  expect(await town.says(cat, 'blocked')).toBe('May I?,blocked');
  await town.visit(ann, () => ann.node.pals.unblock(cat.node.id));
  await town.says(cat, 'again');
  expect(await town.visit(ann)).toBe('May I?,Yes,again');
});

test("without `outbox`, the friend's way alone decides a reply's state", async () => {
  const town = new Town();
  const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat'], { marks: direct });
  await ann.post('tent');
  await town.settle();
  await cat.node.pals.block(bob.node.id);
  await write(cat, 'May I?');
  expect(cat.app.replies()).toMatchObject([{ state: 'failed', reason: 'no-route' }]);
});

test.each([{ schema: String }, schemas.offer, schemas.claim])(
  'any mark takes `direct: false` and `notify: false`',
  (rule) => {
    expect(defineMarks({ one: { ...rule, direct: false, notify: false } }).names).toEqual(['one']);
  },
);

test.each([{ schema: String }, schemas.offer, { ...schemas.claim, direct: 'yes' }])(
  '`direct` is refused in rule %#',
  (rule) => {
    expect(() => defineMarks({ one: { direct: true, ...rule } } as never)).toThrow(/marks\.one\.direct/);
  },
);
