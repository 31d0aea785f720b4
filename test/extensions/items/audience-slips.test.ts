import { expect, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { addressed, Circles, eventsOf, FAMILY, offer } from './circles.ts';
import { schemas } from './lenders.ts';

test.each([{}, { hops: 2 }])('`to: undefined` beside %j is published, and reported once', async (rest) => {
  const town = new Circles();
  const ann = await town.lender('Ann', { marks: addressed });
  for (const audience of [rest, FAMILY]) await offer(ann, 'a', audience);
  await town.settle();
  expect(eventsOf(ann, 'audience-undefined')).toEqual([]);
  const audience = () => ({ ...rest, to: undefined });
  await town.update(ann, { marks: defineMarks({ offer: { ...schemas.offer, audience } }) });
  for (const id of 'bc') await ann.post(id);
  await town.settle();
  expect(eventsOf(ann, 'audience-undefined')).toMatchObject([{ detail: 'offer' }]);
  expect(ann.shown).toEqual(['a', 'b', 'c']);
});
