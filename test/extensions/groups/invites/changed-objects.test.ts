/** An app may change the objects that a group shows it. Such a change never leaves the device. */
import { expect, test } from '@jest/globals';
import { Timed } from '../support/timed.ts';

test('a private group that comes along brings its messages as they were sent', async () => {
  const world = new Timed();
  const [[ann], [bob]] = [await world.group('Ann'), await world.group('Bob')];
  await world.until(bob.trip.send({ text: 'sent', bytes: Uint8Array.of(1, 2) }));
  const shown = bob.trip.history[0]!.data as { bytes: Uint8Array };
  Object.assign(shown, { draft: 'local' }).bytes.fill(0);
  await bob.join(ann);
  expect(ann.texts).toEqual([{ text: 'sent', bytes: Uint8Array.of(1, 2) }]);
});

test('a later member gets the status as it was shown', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  await world.until(ann.trip.show({ typing: true }));
  Object.assign(ann.trip.people[0]!.status as object, { draft: 'local' });
  const bob = await (await world.device('Bob')).join(ann);
  expect(bob.trip.people.find(({ me }) => !me)!.status).toEqual({ typing: true });
});
