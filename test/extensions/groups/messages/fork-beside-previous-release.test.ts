/** A device repairs its fork with the help of a member that runs release 0.12. */
import { expect, test } from '@jest/globals';
import { oldDevice } from '../support/previous-release.ts';
import { Timed } from '../support/timed.ts';

const series = (prefix: string): string[] => Array.from({ length: 530 }, (_, i) => `${prefix}${i}`);

test('a member of release 0.12 ends with both versions of a fork of 530 messages', async () => {
  const world = new Timed();
  const ann = await oldDevice(world, 'Ann');
  await ann.open();
  const bob = await (await world.device('Bob')).join(ann);
  await bob.stop();
  const copy = await bob.copyOfStore();
  await bob.start();
  const [lost, again] = [series('a'), series('b')];
  await world.until(Promise.all(lost.map((text) => bob.trip.send(text))));
  await world.settle();
  for (const one of [ann, bob]) await one.stop();
  bob.store = copy;
  await bob.start();
  await world.until(Promise.all(again.map((text) => bob.trip.send(text))));
  await ann.start();
  await world.settle();
  expect(bob.texts.toSorted()).toEqual([...lost, ...again].sort());
  expect(ann.texts).toEqual(bob.texts);
});
