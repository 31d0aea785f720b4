/** `accept` with the link that a device used last, after that device was removed. */
import { expect, jest, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { Timed } from '../support/timed.ts';

const USED = { code: 'HEARSAY_INVITE_USED' };

async function removed(anyMember: boolean) {
  const world = new Timed();
  const [[ann, bob], cat] = [await world.group('Ann', 'Bob'), await world.device('Cat')];
  const accept = (link: string) => world.until(cat.node.accept(link));
  const link = await world.until(bob.trip.invite({ anyMember, people: 2 }));
  await accept(link);
  await ann.say('hello');
  await world.until(ann.trip.remove(cat.id));
  await world.settle();
  return { world, ann, bob, cat, link, accept };
}

test.each([false, true])('it fails each time, and readmits nobody (anyMember: %s)', async (anyMember) => {
  const { world, ann, cat, link, accept } = await removed(anyMember);
  await expect(accept(link)).rejects.toMatchObject(USED);
  await cat.stop();
  await cat.start({}, false);
  await expect(accept(link)).rejects.toMatchObject(USED);
  await expect(world.until(cat.node.accept(link, { wait: true }))).rejects.toMatchObject(USED);
  await cat.open();
  expect([cat.texts, ann.people]).toEqual([['hello'], ['Ann: 1', 'Bob: 1']]);
});

test.each(['inviter', 'member', 'nobody'])(
  'a new link can be repeated after a stop before its grant came, with %s online',
  async (online) => {
    const { world, ann, bob, cat, accept } = await removed(false);
    const link = await world.until(ann.trip.invite());
    // Cat gets the inviter's answer, and no grant.
    await cat.open();
    const { shell } = implementationOf(cat.trip) as GroupHandle;
    jest.spyOn(shell.members, 'merge').mockReturnValue(false);
    cat.node.accept(link).catch(() => undefined);
    await world.settle(2_000);
    await cat.stop();
    if (online !== 'inviter') await ann.stop();
    if (online === 'nobody') await bob.stop();
    await cat.start({}, false);
    if (online === 'nobody') {
      await expect(accept(link)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
      await ann.start();
      await world.settle();
    }
    expect((await accept(link)).people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob', 'Cat']);
  },
);

test.each(['its maker', 'a member', 'a member who hears of both at once'])(
  'an `anyMember` link refuses a device that somebody else has removed since, at %s, also after a restart',
  async (who) => {
    const world = new Timed();
    const [ann, bob, cat, dan] = await world.group('Ann', 'Bob', 'Cat', 'Dan');
    const isAway = who.endsWith('at once');
    if (isAway) await dan.stop();
    const link = await world.until(bob.trip.invite({ anyMember: true, people: 2 }));
    await world.until(ann.trip.remove(cat.id));
    await world.settle();
    if (isAway) await dan.start();
    await world.settle();
    for (const device of [ann, bob, dan]) await device.stop();
    const member = await (who === 'its maker' ? bob : dan).start();
    await expect(world.until(cat.node.accept(link))).rejects.toMatchObject(USED);
    await world.until((await world.device('Eve')).node.accept(link));
    expect(member.people).toEqual(['Ann: 1', 'Bob: 1', 'Dan: 1', 'Eve: 1']);
  },
);

test("an `anyMember` link from after somebody else's removal readmits the device, also after a restart", async () => {
  const { world, ann, bob, accept } = await removed(false);
  const link = await world.until(bob.trip.invite({ anyMember: true }));
  for (const device of [ann, bob]) await device.stop();
  await ann.start();
  await accept(link);
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 1', 'Cat: 1']);
});
