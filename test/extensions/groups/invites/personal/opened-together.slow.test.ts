import { expect, test } from '@jest/globals';
import { Family } from './family.ts';

test.each([0, 20, 40, 60, 80, 100])('two storages open one link %i ms apart, and both write', async (gapMs) => {
  const family = await Family.start();
  const ann = await family.ann();
  const link = await ann.invite('Bob');
  await ann.stop();
  const phone = await family.storage();
  const tablet = await family.storage();
  const first = phone.node.accept(link);
  await family.pass(gapMs);
  await family.until(Promise.all([first, tablet.node.accept(link)]));
  await (await phone.open()).say('phone');
  await (await tablet.open()).say('tablet');
  await phone.leave();
  await tablet.leave();
  await ann.visit();
  expect(ann.names).toEqual(['Ann', 'Bob']);
  expect(ann.texts.sort()).toEqual(['milk', 'phone', 'tablet']);
});
