/** What the remover and the removed person learn after a removal. */
import { expect, test } from '@jest/globals';
import { listAt } from '../support/list-app.ts';
import { Timed } from '../support/timed.ts';

test('a removal names the maker of each link that is still open', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan] = await world.group('Ann', 'Bob', 'Cat', 'Dan');
  await world.until(bob.trip.invite({ people: 3, anyMember: true }));
  await world.settle();
  await world.until(ann.trip.remove(cat.id));
  expect(ann.events).toMatchObject([{ name: 'open-link', person: bob.id }]);

  await world.until(bob.trip.uninvite());
  await world.settle();
  await world.until(ann.trip.remove(dan.id));
  expect(ann.events).toHaveLength(1);
});

test.each([
  ['removes it', 'Ann'],
  ['reports it, without the right to remove it', 'Dan'],
])('a remover who hears later of a device that joined separately %s', async (_what, name) => {
  const world = new Timed();
  const [ann, dan] = await world.group('Ann', 'Dan');
  const bob = await (await world.device('Bob')).join(name === 'Ann' ? ann : dan);
  const phone = await (await world.device('Bob')).join(name === 'Ann' ? dan : ann);
  for (const device of [ann, dan, phone]) await device.stop();
  await phone.start({ link: await bob.newLink() });
  await world.settle();
  for (const device of [bob, phone]) await device.stop();
  const remover = await (name === 'Ann' ? ann : dan).start();
  await world.until(remover.trip.remove(bob.id));
  expect(remover.people).toContain('Bob: 1');

  await remover.stop();
  for (const device of [remover, phone]) await device.start();
  await world.settle();
  const reports = remover.events.filter((event) => event.name === 'still-in');
  expect([remover.people.includes('Bob: 1'), reports]).toMatchObject(
    remover === ann ? [false, []] : [true, [{ person: phone.id }]],
  );
  if (remover !== ann) return;

  await phone.join(ann);
  await world.settle();
  expect(ann.trip.people.flatMap(({ devices }) => devices)).toContain(phone.id);
});

test('the status of an app says that its user was removed, also after a restart, until they return', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const emitted: unknown[] = [];
  (await listAt(world, bob)).app.status$.subscribe(({ isRemoved }) => emitted.push(isRemoved));
  await world.until(ann.trip.remove(bob.id));
  await world.settle();
  expect([emitted[0], emitted.at(-1)]).toEqual([undefined, true]);

  await bob.stop();
  const { app } = await listAt(world, await bob.start());
  expect(app.status.isRemoved).toBe(true);
  await bob.join(ann);
  expect(app.status).not.toHaveProperty('isRemoved');
});
