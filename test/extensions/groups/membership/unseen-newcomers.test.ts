/** The member who removes somebody, or ends a link, learns of the admissions that this has revoked. */
import { describe, expect, test } from '@jest/globals';
import { Timed, type Device } from '../support/timed.ts';

async function expectToldAndReadmitted(world: Timed, ann: Device, bob: Device, dan: Device): Promise<void> {
  const revoked = (): unknown => ann.events.filter(({ name }) => name === 'revoked');
  await bob.start();
  await world.settle();
  expect(revoked()).toMatchObject([{ person: dan.id, called: 'Dan' }]);
  expect([bob.people, bob.texts]).toEqual([['Ann: 1', 'Bob: 1'], world.groupProtocol === 3 ? ['hello'] : []]);

  await ann.stop();
  await ann.start();
  await (await dan.start()).join(ann);
  await dan.say('back');
  expect([bob.people, bob.texts.at(-1)]).toEqual([['Ann: 1', 'Bob: 1', 'Dan: 1'], 'back']);
  expect(revoked()).toHaveLength(1);
}

describe.each([2, 3] as const)('under v%i', (version) => {
  test("the remover is told of the removed member's invitee, and can readmit them", async () => {
    const world = new Timed(version);
    const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
    await ann.stop();
    const dan = await (await world.device('Dan')).join(cat);
    await dan.say('hello');
    for (const one of [bob, cat, dan]) await one.stop();
    await ann.start();
    await world.until(ann.trip.remove(cat.id, { force: version === 2 }));
    await expectToldAndReadmitted(world, ann, bob, dan);
  });

  test('the maker of a link is told who had used it, and can readmit them', async () => {
    const world = new Timed(version);
    const [ann, bob] = await world.group('Ann', 'Bob');
    await world.settle();
    const link = await world.until(ann.trip.invite({ anyMember: true, people: 5 }));
    await ann.stop();
    const dan = await world.device('Dan');
    dan.trip = await world.until(dan.node.accept(link));
    await dan.say('hello');
    for (const one of [bob, dan]) await one.stop();
    await ann.start();
    await world.until(ann.trip.uninvite(link));
    await expectToldAndReadmitted(world, ann, bob, dan);
  });
});
