/** Mutual claims and the inviter's verdict, beside nodes of release 0.3. */
import { expect, test } from '@jest/globals';
import { THIRD, versionOf } from '../../support/version.ts';
import { Timed } from '../groups/support/timed.ts';

test.each([0, 1])('a member on 0.3 sees one person, and the removal of either device: %i', async (i) => {
  const world = new Timed();
  const bob = await world.device('Bob', {}, (await versionOf(THIRD, 'node/node')).startNode);
  await bob.open();
  const devices = [await world.device('Ann'), await world.device('Ann')] as const;
  for (const device of devices) await device.join(bob, { befriend: false });
  await devices[1].stop();
  await devices[1].start({ link: await devices[0].newLink() });
  await world.settle();
  expect(bob.people).toEqual(['Ann: 2', 'Bob: 1']);

  const [lost, kept] = [devices[i]!, devices[1 - i]!];
  expect(await world.until(kept.node.me.remove(lost.id))).toEqual([]);
  await world.settle();
  await bob.say('after');
  expect([bob.people, lost.texts, kept.texts]).toEqual([['Ann: 1', 'Bob: 1'], [], ['after']]);
});

test('a newcomer on 0.3 is refused without friendship, and later joins by the same link', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const eve = await world.device('Eve', {}, (await versionOf(THIRD, 'node/node')).startNode);
  const link = await world.until(bob.trip.invite());
  await world.until(ann.trip.setInviters('admins'));
  await world.settle();
  await expect(world.until(eve.node.accept(link))).rejects.toMatchObject({ value: 'may-not-invite' });
  expect(bob.node.pals.targets()).toEqual([ann.id]);
  await world.until(ann.trip.setInviters('members'));
  await world.settle();
  expect((await world.until(eve.node.accept(link))).people).toHaveLength(3);
});
