import { expect, test } from '@jest/globals';
import { oldDevice } from '../support/previous-release.ts';
import { Timed } from '../support/timed.ts';

test('in a silent group, a member on 0.12 sees all others online', async () => {
  const world = new Timed();
  const ann = await oldDevice(world, 'Ann');
  await ann.open();
  const others = [await (await world.device('Bob')).join(ann), await (await world.device('Cat')).join(ann)];
  await world.settle();
  const counts = new Set<number>();
  for (const { trip } of [ann, ...others])
    trip.people$.subscribe((people) => counts.add(people.filter(({ online }) => online).length));
  await world.settle(600_000);
  expect(counts).toEqual(new Set([3]));
});
