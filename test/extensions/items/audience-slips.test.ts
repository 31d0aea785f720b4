import { expect, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { Addressed, Circles, FAMILY, offer, shownBy } from './circles.ts';
import { schemas } from './lenders.ts';

test.each([{}, { hops: 2 }])('`to: undefined` beside %j is refused, and the earlier version stays', async (rest) => {
  const { town, mum, ann, bob, cat } = await new Circles().household();
  await offer(ann, 'a', FAMILY);
  const audience = () => ({ ...rest, to: undefined });
  await town.update(ann, { marks: defineMarks({ offer: { ...schemas.offer, audience } }) });
  for (const id of 'ab')
    await expect(ann.post(id, 'key')).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', field: 'audience' });
  await town.settle();
  expect(shownBy(mum, ann, bob, cat)).toEqual(['a', 'a', '', '']);
});

test('an unsigned item with `to` is refused if it has the hops to return to another device and leave it', async () => {
  const marks = defineMarks({
    offer: { schema: Addressed, key: 'id', ttlMs: 60_000, audience: (one) => one.for ?? {} },
  });
  const ann = await new Circles().lender('Ann', { marks, hops: 4 });
  await offer(ann, 'near', { ...FAMILY, hops: 3 });
  await offer(ann, 'public', { hops: 4 });
  await expect(offer(ann, 'far', { ...FAMILY, hops: 4 })).rejects.toMatchObject({
    code: 'HEARSAY_BAD_DATA',
    message: expect.stringContaining('`signed: true`'),
  });
  expect(ann.shown).toEqual(['near', 'public']);
});
