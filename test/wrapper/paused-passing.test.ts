import { expect, test } from '@jest/globals';
import { Circles } from '../extensions/items/circles.ts';

test('a message that waits for a proxy outlasts a pause with a restart', async () => {
  const town = new Circles();
  const [ann, bob] = await town.line(['Ann', 'Bob'], { pass: 'stem' });
  const heard: unknown[] = [];
  bob.app.received$.subscribe(({ data }) => heard.push(data));
  await Promise.all([ann.app.publish('answer', 'held'), ann.app.configure({ pass: false, hops: 0 })]);
  await town.settle();
  await town.update(ann, {});
  await town.pass(120_000);
  expect([heard, ann.app.status.unconfirmed]).toEqual([[], 1]);
  await ann.app.configure({ pass: 'stem', hops: 2 });
  await town.settle();
  expect(heard).toEqual(['held']);
});
