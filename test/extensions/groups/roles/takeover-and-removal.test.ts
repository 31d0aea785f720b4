/** Takeovers whose proposer has not heard of a removal, on whole nodes. */
import { describe, expect, test } from '@jest/globals';
import { Timed, type Device } from '../support/timed.ts';
import { done, rankedGroup, rolesAt, startAll, stopAll } from './ranked.ts';

const eventsAt = ({ events }: Device, name: string) => events.filter((event) => event.name === name);

describe('a removal that a takeover drops', () => {
  /** Bob, the owner, removes Cat, and only Dan sees it. Eve then takes over, and Cat follows her. */
  async function withDroppedRemoval() {
    const world = new Timed();
    const [ann, bob, cat, dan, eve] = await rankedGroup(world, 'Ann', 'Bob', 'Cat', 'Dan', 'Eve');
    for (const one of [bob, cat, dan]) await eve.befriend(one);
    await bob.befriend(dan);
    await done(world, ann.trip.leave({ successor: bob.id }));
    await stopAll(ann, cat, eve);
    await done(world, bob.trip.remove(cat.id));
    await bob.say('after the removal');
    await stopAll(bob, dan);
    await startAll(world, eve, cat);
    await done(world, eve.trip.takeOver());
    await done(world, cat.trip.follow(eve.id));
    return { world, bob, cat, dan, eve };
  }

  test.each([true, false])('is reported and repeated by the new owner (its witness follows: %s)', async (follows) => {
    const { world, bob, cat, dan, eve } = await withDroppedRemoval();
    await startAll(world, dan);
    if (follows) await done(world, dan.trip.follow(eve.id));
    await done(world, eve.trip.remove(bob.id));
    await dan.say('later');
    await world.settle(60_000);
    expect([cat.texts, eve.texts]).toEqual([[], ['after the removal', 'later']]);
    expect(eventsAt(eve, 'removal-undone')).toMatchObject([{ person: cat.id }]);
    expect([rolesAt(eve), eventsAt(cat, 'removed').length]).toEqual(['Dan: member, Eve: owner', 1]);
  });

  test.each([true, false])('holds if the remover was removed first (its witness follows: %s)', async (follows) => {
    const { world, bob, cat, dan, eve } = await withDroppedRemoval();
    await done(world, eve.trip.remove(bob.id));
    await startAll(world, dan);
    if (follows) await done(world, dan.trip.follow(eve.id));
    await dan.say('later');
    await world.settle(60_000);
    // Only a follower obeys the removal of Bob, and so holds what it had accepted from him.
    const texts = follows ? ['after the removal', 'later'] : ['later'];
    expect([cat.texts, eve.texts, rolesAt(eve)]).toEqual([[], texts, 'Dan: member, Eve: owner']);
  });

  test('ends with a new invite', async () => {
    const { world, cat, dan, eve } = await withDroppedRemoval();
    await startAll(world, dan);
    await done(world, dan.trip.follow(eve.id));
    expect(rolesAt(dan)).not.toContain('Cat');
    await cat.join(eve);
    await dan.say('welcome back');
    expect(cat.texts).toContain('welcome back');
  });
});

describe.each([2, 3])('a removed member who takes over a group that began in protocol v%i', (version) => {
  test('learns of the removal, and can send nothing', async () => {
    const world = version === 2 ? new Timed(2) : new Timed();
    const [ann, cat] = await (version === 2 ? world.group('Ann', 'Cat') : rankedGroup(world, 'Ann', 'Cat'));
    await cat.stop();
    await done(world, ann.trip.remove(cat.id));
    await ann.stop();
    await startAll(world, cat);
    if (version === 2) await done(world, cat.trip.upgrade());
    await done(world, cat.trip.takeOver());
    await startAll(world, ann);
    await world.settle(120_000);
    expect(cat.events.map(({ name }) => name)).toEqual(['removed']);
    await expect(world.until(cat.trip.send('mine'))).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
    await stopAll(cat);
    await startAll(world, cat);
    expect(rolesAt(cat)).toBe('Ann: owner');
    if (version === 2) await done(world, ann.trip.upgrade());
    await cat.join(ann);
    await cat.say('back');
    expect([rolesAt(cat), ann.texts]).toEqual(['Ann: owner, Cat: member', ['back']]);
  });
});

describe('a way into the group that predates a takeover', () => {
  /** Bob prepares a way in. He then takes over from Ann, who is offline, and removes her. */
  async function withRemovedOwner<T>(prepare: (bob: Device, world: Timed) => Promise<T>) {
    const world = new Timed();
    const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
    await ann.stop();
    const way = await prepare(bob, world);
    await done(world, bob.trip.takeOver());
    await done(world, bob.trip.remove(ann.id));
    await bob.say('secret');
    return { world, ann, bob, way };
  }

  test('an any-member link leads to the new owner, and the removed one reads nothing', async () => {
    const { world, ann, bob, way } = await withRemovedOwner((by, time) =>
      time.until(by.trip.invite({ anyMember: true })),
    );
    const dan = await world.device('Dan');
    await done(world, dan.node.accept(way, { as: 'trip' }));
    await world.until(dan.open());
    expect(rolesAt(dan)).toBe('Bob: owner, Dan: member');
    await startAll(world, ann);
    const eve = await (await world.device('Eve')).join(dan);
    await done(world, dan.trip.remove(eve.id));
    expect([ann.texts, dan.texts]).toEqual([[], ['secret']]);

    expect(ann.events.map(({ name }) => name)).toEqual(['proposal']);
    await done(world, ann.trip.follow(bob.id));
    expect(eventsAt(ann, 'removed')).toHaveLength(1);

    await done(world, dan.trip.takeOver());
    await stopAll(bob, dan);
    await startAll(world, dan);
    expect(rolesAt(dan)).toBe('Bob: member, Dan: owner');
  });

  test.each<[string, (bob: Device) => Promise<Parameters<Timed['device']>[1]>]>([
    ['a backup', async ({ node }) => ({ backup: await node.me.backup() })],
    ['a device link', async (bob) => ({ link: await bob.newLink() })],
  ])('%s leads to the new owner', async (_way, prepare) => {
    const { world, ann, way } = await withRemovedOwner(prepare);
    const second = await world.device('Bob', way);
    await startAll(world, ann);
    await world.until(second.open());
    await second.say('later');
    expect([rolesAt(second), ann.texts]).toEqual(['Bob: owner', []]);
  });
});

describe('a former owner cannot end a takeover', () => {
  async function withTakeover() {
    const world = new Timed();
    const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
    await bob.befriend(cat);
    return { world, ann, bob, cat };
  }

  test('by removing the proposer after seeing the proposal', async () => {
    const { world, ann, bob, cat } = await withTakeover();
    await done(world, bob.trip.takeOver());
    await done(world, cat.trip.follow(bob.id));
    await done(world, ann.trip.remove(bob.id));
    for (const one of [bob, cat]) expect(rolesAt(one)).toBe('Ann: member, Bob: owner, Cat: member');
  });

  test('with a removal that no member has seen count, once the new owner has removed them', async () => {
    const { world, ann, bob, cat } = await withTakeover();
    await ann.stop();
    await done(world, bob.trip.takeOver());
    await done(world, cat.trip.follow(bob.id));
    await done(world, bob.trip.remove(ann.id));
    await stopAll(bob, cat);
    await startAll(world, ann);
    await done(world, ann.trip.remove(bob.id));
    await startAll(world, bob, cat);
    for (const one of [bob, cat]) expect(rolesAt(one)).toBe('Bob: owner, Cat: member');
  });
});
