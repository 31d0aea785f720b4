/** `pals.people$` between real nodes. */
import { expect, test } from '@jest/globals';
import { lastValueFrom, toArray } from 'rxjs';
import type { Friend } from '../../src/index.ts';
import { befriend, next, TestNetwork } from '../support/nodes.ts';

async function twoFriends() {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann', { name: 'Ann' }), await network.node('bob', { name: 'Bob' })];
  await befriend(ann, bob);
  await next(ann.pals.people$, ([friend]) => friend?.name === 'Bob' && friend.isMutual);
  /** Subscribes before `change`, so only an emission can satisfy `holds`. */
  const shows = async (change: () => Promise<unknown>, holds: (friend?: Friend) => boolean): Promise<void> => {
    expect(holds(ann.pals.people()[0])).toBe(false);
    const [people] = await Promise.all([next(ann.pals.people$, ([friend]) => holds(friend)), change()]);
    expect(people.every(holds)).toBe(true);
  };
  return { network, ann, bob, shows };
}

test('`people$` follows labels, blocks, names and both ends of a friendship', async () => {
  const { ann, bob, shows } = await twoFriends();
  const steps: Parameters<typeof shows>[] = [
    [() => ann.pals.meet(bob.id, ['family']), (friend) => friend?.lists[0] === 'family'],
    [() => ann.pals.part(bob.id, ['family']), (friend) => friend?.lists.length === 0],
    [() => ann.pals.block(bob.id), (friend) => friend?.isBlocked === true],
    [() => ann.pals.unblock(bob.id), (friend) => friend?.isBlocked === undefined],
    [() => bob.rename('Robert'), (friend) => friend?.name === 'Robert'],
    [() => bob.pals.part(ann.id), (friend) => friend?.isMutual === false],
    [() => ann.pals.part(bob.id), (friend) => friend === undefined],
  ];
  for (const step of steps) await shows(...step);
});

test('`people$` shows a device that a friend links as the same person', async () => {
  const { network, bob, shows } = await twoFriends();
  const link = await bob.me.link({ confirm: () => true });
  await shows(
    () => network.node('phone', { link }),
    (friend) => friend?.devices.length === 2,
  );
});

test('`people$` emits at once, never the same list twice, and completes when the node closes', async () => {
  const { ann, bob } = await twoFriends();
  const all = lastValueFrom(ann.pals.people$.pipe(toArray()));
  await ann.pals.invite();
  await ann.pals.meet(bob.id, ['work']);
  await ann.close();
  expect((await all).map(([friend]) => friend?.lists)).toEqual([[], ['work']]);
  expect(await lastValueFrom(ann.pals.people$.pipe(toArray()))).toEqual([]);
});
