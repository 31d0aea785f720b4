/** `accept` with the link that a device used last, after that device was removed. */
import { expect, jest, test } from '@jest/globals';
import { implementationOf } from '../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../src/groups/api/group-handle.ts';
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
