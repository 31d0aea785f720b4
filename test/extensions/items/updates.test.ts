/**
 * The rows of the table "Items and replies" in docs/extensions/stores/changing-your-data.md, and the bounds on unread
 * data.
 */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineMarks, withGossip, type RuledMark } from '../../../src/index.ts';
import { Circles, eventsOf, FAMILY, offer, shownBy } from './circles.ts';
import { DAY_MS, marks, Offer, schemas, unsigned, type Setup } from './lenders.ts';

const release = (change: Partial<Pick<RuledMark, 'schema' | 'ttlMs'>>, answer: z.ZodType = z.string()): Setup => ({
  marks: defineMarks({ offer: { ...schemas.offer, ...change }, answer }),
});
const narrow = release({ schema: Offer.extend({ what: z.enum(['tent']) }) }, z.enum(['yes']));

/** Bob, between Ann and Cat, updates late. */
async function late(first: Setup, second: Setup = {}) {
  const town = new Circles();
  const [ann, bob, cat] = [
    await town.lender('Ann', second),
    await town.lender('Bob', first),
    await town.lender('Cat', second),
  ];
  for (const other of [ann, cat]) await town.befriend(bob, other);
  return { town, ann, bob, cat };
}

describe('a new enum value', () => {
  test('hides items and replies until the update, which shows and forwards the current ones', async () => {
    const { town, ann, bob, cat } = await late(narrow);
    for (const one of [ann, bob]) await one.post(one.name, 'tent');
    await town.settle();
    await ann.post('Ann', 'sofa');
    await ann.post('gone');
    await ann.app.reply(ann.item('Bob').address, 'answer', 'maybe');
    await town.settle();
    await ann.app.withdraw('offer', 'gone');
    await town.settle();
    await town.stop(ann);
    await town.update(bob, {});
    expect([shownBy(bob, cat), bob.letters]).toEqual([['tent', 'tent'], []]);
    expect(eventsOf(bob, 'invalid-data')).not.toEqual([]);
    expect(bob.ended).toMatchObject([{ key: 'Ann', reason: 'replaced' }]);
    await town.update(bob, { marks });
    expect([shownBy(bob, cat), bob.letters]).toEqual([['sofa,tent', 'sofa,tent'], ['maybe']]);
  });

  test('asks for an update, also after a restart, until the app can read the item', async () => {
    const { town, ann, bob } = await late(narrow);
    for (const id of ['one', 'two']) await ann.post(id, 'sofa');
    await town.settle();
    expect([bob.app.status.isOutdated, eventsOf(bob, 'outdated').length]).toEqual([true, 1]);
    await town.update(bob, {});
    expect(bob.app.status.isOutdated).toBe(true);
    await town.update(bob, { marks });
    expect(bob.app.status.isOutdated).toBeUndefined();
  });

  test('shows no unread item at the update that its author has just taken back', async () => {
    const { town, ann, bob } = await late(narrow);
    await town.until(ann.node.pals.meet(bob.node.id, ['family']));
    await ann.app.configure({ tell: { label: 'family' } });
    await ann.post('ring');
    await town.settle();
    await ann.node.pals.part(bob.node.id, ['family']);
    await town.pass(1_000);
    await bob.app.close();
    const app = await bob.node.run('lend', withGossip({}, { marks }));
    const shown: unknown[] = [];
    app.items$('offer').subscribe((items) => shown.push(...items));
    await town.settle();
    expect(shown).toEqual([]);
  });

  test('forwards an item after the update with the hops of a copy that came second', async () => {
    const { town, ann, bob, cat } = await late(narrow);
    const detour = await town.lender('Dan');
    for (const other of [ann, bob]) await town.befriend(detour, other);
    await town.stop(bob);
    await ann.post('sofa');
    await town.settle();
    await town.stop(ann);
    for (const one of [bob, ann]) {
      await town.start(one);
      await town.pass(30_000);
    }
    await town.stop(ann, detour);
    await town.update(bob, { marks });
    expect(shownBy(bob, cat)).toEqual(['sofa', 'sofa']);
  });

  test('does not take an item past `accept`', async () => {
    const { town, ann, bob, cat } = await late(narrow);
    await ann.post('spam');
    await town.settle();
    await town.update(bob, { marks, accept: () => false });
    expect(shownBy(bob, cat)).toEqual(['', '']);
  });

  test('lets one friend fill only a quarter of the room with unread items', async () => {
    const { town, ann, bob, cat } = await late({ ...narrow, node: { limits: { maxSavedBytes: 200_000 } } });
    await cat.post('sofa');
    for (const id of 'abcde') await ann.post(id, id.repeat(20_000));
    await town.settle();
    await town.stop(ann, cat);
    await town.update(bob, { marks });
    expect([bob.shown.map((what) => what[0]), eventsOf(bob, 'evicted').length]).toEqual([[...'des'], 3]);
  });
});

test('a longer `ttlMs` holds at a reader whose own is shorter', async () => {
  const { town, ann, bob, cat } = await late(release({ ttlMs: DAY_MS }));
  await ann.post('a');
  await town.settle();
  expect([bob, cat].map((one) => one.item('a').expiresAt)).toEqual(Array(2).fill(ann.item('a').expiresAt));
});

test('a new required field hides earlier items, unless it has a default', async () => {
  const town = new Circles();
  const ann = await town.lender('Ann');
  await ann.post('a');
  await town.update(ann, release({ schema: Offer.extend({ size: z.number() }) }));
  expect(ann.shown).toEqual([]);
  await town.update(ann, release({ schema: Offer.extend({ size: z.number().default(1) }) }));
  expect(ann.item('a').data).toMatchObject({ size: 1 });
});

test.each([
  ['a strict', Offer],
  ['a loose', Offer.loose()],
])(
  'a new optional field passes an outdated friend, and outlasts an edit under %s earlier schema',
  async (_, schema) => {
    const first = release({ schema });
    const { town, ann, cat } = await late(first, release({ schema: Offer.extend({ size: z.number().optional() }) }));
    const phone = await town.secondDevice(ann, 'phone');
    await town.update(phone, first);
    await ann.app.publish('offer', { id: 'a', what: 'tent', size: 3 } as never);
    await town.settle();
    expect(cat.item('a').data).toMatchObject({ size: 3 });
    await phone.app.publish('offer', { ...phone.item('a').data, what: 'edited' });
    await town.settle();
    expect(cat.item('a').data).toEqual({ id: 'a', what: 'edited', size: 3 });
  },
);

test.each([
  ['removed', { story: schemas.offer }],
  ['made unsigned', { offer: { schema: Offer, key: 'id', ttlMs: DAY_MS } }],
] as const)(
  'a removed label takes back an item whose mark an update has %s, and the others keep it',
  async (_, next) => {
    const { town, mum, ann, bob } = await new Circles().household();
    await town.until(ann.node.pals.meet(bob.node.id, ['family']));
    await offer(ann, 'tent', { ...FAMILY, hops: 1 });
    await town.settle();
    await town.update(ann, { marks: defineMarks(next as never) });
    await town.until(ann.node.pals.part(bob.node.id, ['family']));
    await town.settle();
    expect([shownBy(mum, bob), eventsOf(ann, 'failed')]).toEqual([['tent', ''], []]);
  },
);

describe('a mark that becomes `signed`', () => {
  test('shows the signed items at a reader who has not updated, and after the update', async () => {
    const { town, ann, bob, cat } = await late({ marks: unsigned });
    await ann.post('tent');
    await town.settle();
    expect(shownBy(bob, cat)).toEqual(['tent', 'tent']);
    await town.update(bob, { marks });
    expect([bob.item('tent').by, eventsOf(bob, 'invalid-data')]).toEqual([ann.node.id, []]);
  });

  test('counts the earlier items that it hides, until their author publishes them again', async () => {
    const { town, ann, bob } = await late({ marks: unsigned }, { marks: unsigned });
    for (const id of ['saw', 'tent']) await ann.post(id);
    await town.settle();
    for (const one of [ann, bob]) {
      await town.update(one, { marks });
      expect(eventsOf(one, 'invalid-data')).toMatchObject([{ method: 'offer', reason: 'stored-unsigned', count: 2 }]);
    }
    for (const id of ['saw', 'tent']) await ann.post(id);
    await town.settle();
    await town.update(bob, {});
    expect([bob.shown, eventsOf(bob, 'invalid-data').length]).toEqual([['saw', 'tent'], 1]);
  });
});

test('a reply of an unknown mark asks for an update, which lists it', async () => {
  const { town, ann, bob } = await late({ marks: defineMarks({ offer: schemas.offer }) });
  await bob.post('tent');
  await town.settle();
  await ann.app.reply(ann.item('tent').address, 'answer', 'Friday?');
  await town.settle();
  expect([eventsOf(bob, 'unknown-mark'), bob.app.status.isOutdated]).toMatchObject([[{ method: 'answer' }], true]);
  await town.update(bob, { marks });
  expect([bob.letters, bob.app.status.isOutdated]).toEqual([['Friday?'], undefined]);
});

test.each([
  ['is reported as not forwarded', () => true, [{ value: 'not-forwarded', method: 'answer', count: 1 }]],
  ['needs no report without `accept`', undefined, []],
])('a message that came before the app knew its mark %s', async (_, accept, reports) => {
  const { town, ann, bob } = await late({ marks: defineMarks({ offer: schemas.offer }), ...(accept && { accept }) });
  await ann.app.publish('answer', 'poll');
  await town.settle();
  await town.update(bob, { marks });
  expect(eventsOf(bob, 'dropped')).toMatchObject(reports);
});
