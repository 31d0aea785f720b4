/** Groups of protocol v1, which a real node of 0.12 has run, move to v2 when their members update. */
import { describe, expect, test } from '@jest/globals';
import { firstValueFrom, NEVER } from 'rxjs';
import { DEFAULT_NODE_LIMITS } from '../../../../../src/base/limits.ts';
import type { GroupHandle } from '../../../../../src/extensions/groups/api/group-handle.ts';
import type { GroupShell } from '../../../../../src/extensions/groups/core/group-shell.ts';
import { GROUPS, type SavedGroup } from '../../../../../src/extensions/groups/invites/group-registry-agent.ts';
import { topicOf } from '../../../../../src/extensions/groups/keys/group-credentials.ts';
import { moveV1Groups } from '../../../../../src/extensions/groups/lifecycle/from-v1/find-v1-groups.ts';
import type { Group } from '../../../../../src/index.ts';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { dataIn } from '../../../../../src/marks/payload-cbor-codec.ts';
import type { Node } from '../../../../../src/full/node.ts';
import { openStore } from '../../../../../src/store/open-store.ts';
import type { Store } from '../../../../../src/store/store.ts';
import { PREVIOUS, versionOf } from '../../../../support/version.ts';
import { done, keeperOf, rolesAt, startAll, stopAll } from '../../roles/ranked.ts';
import { founderOfV1, groupOfV1, implementationIn, oldDevice, update } from '../../support/previous-release.ts';
import { Timed, type Device } from '../../support/timed.ts';

const DAY_MS = 86_400_000;
const namesAt = ({ trip }: Device): string[] => trip.people.map(({ name }) => name).sort();
const shellOf = ({ trip }: Device): GroupShell => (implementationIn(trip) as GroupHandle).shell;
const managerOf = ({ node }: Device) => (implementationIn(node) as Node)['part'].manager!;
const renew = ({ trip }: Device): Promise<void> => (trip as Group & { renew(): Promise<void> }).renew();

/** Restarts each device while all others are off, and compares its people and its messages. */
async function expectAlone(world: Timed, devices: readonly Device[], names: string[], texts: string[]): Promise<void> {
  await stopAll(...world.devices);
  for (const device of devices) {
    await startAll(world, device);
    expect([namesAt(device), device.texts.toSorted()]).toEqual([names, texts.toSorted()]);
    await device.stop();
  }
}

async function writeOn012(world: Timed, { trip }: Device, item: string): Promise<void> {
  (await versionOf(PREVIOUS, 'yjs')).openDoc(trip).getArray('list').push([item]);
  await world.settle();
}

async function read(world: Timed, { trip }: Device): Promise<unknown[]> {
  const list = openDoc(trip).getArray('list');
  await world.settle();
  return list.toArray().sort();
}

/** Works on the database of a stopped device. */
async function inStore<T>({ store: level }: Device, work: (store: Store) => Promise<T>): Promise<T> {
  const store = await openStore({ level: level as never }, DEFAULT_NODE_LIMITS, () => 0);
  return work(store).finally(() => store.close());
}

/** The number of values in the v1 topic of the group "trip". */
function valuesOfV1(device: Device): Promise<number> {
  return inStore(device, async (store) => {
    const { creator, secret } = dataIn((await store.readValues(GROUPS, ['group/trip']))[0]) as SavedGroup;
    return (await store.readAgent(topicOf({ creator, secret })))?.saved.size ?? 0;
  });
}

describe('a saved group', () => {
  test('opens whole while nobody is online, and leaves nothing in its v1 topic', async () => {
    const world = new Timed();
    const [ann, bob, mal] = await groupOfV1(world, 'Ann', 'Bob', 'Mal');
    await mal.say('Mal');
    await done(world, ann.trip.remove(mal.id));
    await writeOn012(world, bob, 'milk');
    await bob.say('Bob');
    await stopAll(ann, bob, mal);
    expect(await valuesOfV1(bob)).toBeGreaterThan(0);
    await update(world, bob);
    expect([bob.trip.protocolVersion, await read(world, bob)]).toEqual([2, ['milk']]);
    await expectAlone(world, [bob], ['Ann', 'Bob'], ['Mal', 'Bob']);
    expect(await valuesOfV1(bob)).toBe(0);
  });

  test.each([0, 1, 2])('completes its move after a crash that follows %i of its commits', async (commits) => {
    const world = new Timed();
    const [ann, bob] = await groupOfV1(world, 'Ann', 'Bob');
    await writeOn012(world, bob, 'milk');
    await ann.say('one');
    await stopAll(ann, bob);
    let left = commits;
    const moving = inStore(bob, (store) => {
      const append = store.append.bind(store);
      store.append = (changes, done) => ((left -= 1) < 0 ? done(new Error('crash')) : append(changes, done));
      return moveV1Groups(store);
    });
    await expect(moving).rejects.toThrow('crash');
    await update(world, bob);
    expect(await read(world, bob)).toEqual(['milk']);
    await expectAlone(world, [bob], ['Ann', 'Bob'], ['one']);
    expect(await valuesOfV1(bob)).toBe(0);
  });

  test('of a later version costs a start one read, and no write', async () => {
    const [ann] = await new Timed().group('Ann');
    await ann.stop();
    const reads: string[] = [];
    await inStore(ann, (store) =>
      moveV1Groups({ readAgent: (agent: string) => (reads.push(agent), store.readAgent(agent)) } as Store),
    );
    expect(reads).toEqual([GROUPS]);
  });

  test('keeps a newcomer and a removal that are not the founder’s, and the founder’s name', async () => {
    const world = new Timed();
    const [ann, bob] = await groupOfV1(world, 'Ann', 'Bob');
    const mal = await (await oldDevice(world, 'Mal')).join(bob);
    await stopAll(ann, mal);
    await update(world, bob);
    const cat = await (await world.device('Cat')).join(bob);
    await cat.say('Cat');
    await done(world, bob.trip.remove(mal.id, { force: true }));
    await expectAlone(world, [bob, cat], ['Ann', 'Bob', 'Cat'], ['Cat']);
    await startAll(world, bob, cat);
    await done(world, bob.trip.upgrade());
    expect(rolesAt(cat)).toBe('Ann: owner, Bob: member, Cat: member');
    await expectAlone(world, [bob, cat], ['Ann', 'Bob', 'Cat'], ['Cat']);
  });
});

describe('members on 0.12', () => {
  test('are reported, and meet the others again once they update, with all that they did meanwhile', async () => {
    const world = new Timed();
    const [ann, bob, cat] = await groupOfV1(world, 'Ann', 'Bob', 'Cat');
    await update(world, ann);
    const reported = ann.events.flatMap(({ name, person }) => (name === 'not-upgraded' ? [person] : []));
    expect(reported.sort()).toEqual([bob.id, cat.id].sort());
    await ann.say('Ann');
    await writeOn012(world, bob, 'milk');
    const dan = await (await oldDevice(world, 'Dan')).join(bob);
    await dan.say('Dan');
    expect([ann.texts, cat.texts]).toEqual([['Ann'], ['Dan']]);
    await update(world, bob, cat, dan);
    await read(world, bob);
    expect(await read(world, ann)).toEqual(['milk']);
    await expectAlone(world, [ann, bob, cat, dan], ['Ann', 'Bob', 'Cat', 'Dan'], ['Ann', 'Dan']);
  });

  test('are still reported after an upgrade to v3, which they follow once they update', async () => {
    const world = new Timed();
    const [ann, bob] = await groupOfV1(world, 'Ann', 'Bob');
    await update(world, ann);
    await done(world, ann.trip.upgrade());
    await ann.stop();
    ann.events.length = 0;
    await startAll(world, ann);
    expect(ann.events).toMatchObject([{ name: 'not-upgraded', person: bob.id }]);
    await bob.say('Bob');
    await update(world, bob);
    expect(rolesAt(bob)).toBe('Ann: owner, Bob: member');
    await expectAlone(world, [ann, bob], ['Ann', 'Bob'], ['Bob']);
  });

  test('who are no friends meet again while their common friend is away', async () => {
    const world = new Timed();
    const [ann, bob, cat] = await groupOfV1(world, 'Ann', 'Bob', 'Cat');
    await world.settle(120_000);
    await stopAll(ann, cat);
    await bob.say('Bob');
    await update(world, bob);
    await update(world, cat);
    await expectAlone(world, [cat], ['Ann', 'Bob', 'Cat'], ['Bob']);
  });

  test('bring the grant of their own admission, which the others have not seen', async () => {
    const world = new Timed();
    const [ann, bob] = await groupOfV1(world, 'Ann', 'Bob');
    await ann.stop();
    const dan = await (await oldDevice(world, 'Dan')).join(bob);
    await dan.say('Dan');
    await bob.stop();
    await update(world, ann, dan);
    await dan.befriend(ann);
    await world.settle();
    await expectAlone(world, [ann], ['Ann', 'Bob', 'Dan'], ['Dan']);
  });

  test('admit nobody who has updated, and their link works after their own update', async () => {
    const world = new Timed();
    const [ann] = await groupOfV1(world, 'Ann');
    await ann.say('Ann');
    const [bob, link] = [await world.device('Bob'), await world.until(ann.trip.invite())];
    await expect(world.until(bob.node.accept(link))).rejects.toMatchObject({
      code: 'HEARSAY_BAD_INVITE',
      message: expect.stringContaining('Ask them to update hearsay'),
    });
    expect(bob.node.groups).toEqual([]);
    await update(world, ann);
    await done(world, bob.node.accept(link));
    await expectAlone(world, [ann, bob], ['Ann', 'Bob'], ['Ann']);
  });
});

describe('the v1 store at a keeper', () => {
  /** Only the keeper has Bob's message, document and admission of Dan. Ann has been offline since a removal. */
  async function atKeeper() {
    const world = new Timed();
    const [ann, bob, mal, eve] = await groupOfV1(world, 'Ann', 'Bob', 'Mal', 'Eve');
    const keeper = await keeperOf(world, ann, bob, mal);
    await done(world, ann.trip.remove(eve.id));
    await stopAll(ann, mal, eve);
    const dan = await (await oldDevice(world, 'Dan')).join(bob);
    await dan.say('Dan');
    await dan.stop();
    await writeOn012(world, bob, 'milk');
    await bob.say('Bob');
    await bob.stop();
    return { world, ann, bob, mal, keeper };
  }
  const ALL = ['Ann', 'Bob', 'Dan', 'Mal'];

  test('supplies messages, statements and documents, also those that a member on 0.12 writes later', async () => {
    const { world, ann, bob } = await atKeeper();
    await update(world, ann);
    expect([ann.texts, await read(world, ann)]).toEqual([['Dan', 'Bob'], ['milk']]);
    await startAll(world, bob);
    await bob.say('later');
    await bob.stop();
    await expectAlone(world, [ann], ALL, ['Dan', 'Bob', 'later']);
  });

  test('supplies them after a key rotation and an upgrade that came before the keeper', async () => {
    const { world, ann, keeper } = await atKeeper();
    await keeper.stop();
    await update(world, ann);
    await done(
      world,
      shellOf(ann).command((core) => core.membership.rotate()),
    );
    await done(world, ann.trip.upgrade());
    await ann.stop();
    await keeper.start({ storeForFriends: true });
    await startAll(world, ann);
    expect(await read(world, ann)).toEqual(['milk']);
    await expectAlone(world, [ann], ALL, ['Dan', 'Bob']);
  });

  test('supplies signed data, but no change to a document, after a removal', async () => {
    const { world, ann, bob, mal } = await atKeeper();
    await update(world, ann);
    await done(world, ann.trip.remove(mal.id, { force: true }));
    await ann.stop();
    await mal.start();
    await writeOn012(world, mal, 'poison');
    await mal.say('removed');
    await mal.stop();
    await startAll(world, bob);
    await bob.say('later');
    await bob.stop();
    await startAll(world, ann);
    expect(await read(world, ann)).toEqual(['milk']);
    await expectAlone(world, [ann], ['Ann', 'Bob', 'Dan'], ['Dan', 'Bob', 'later']);
  });

  test('supplies what a device had yet to read of the store before a v1 removal', async () => {
    const world = new Timed();
    const [ann, bob, mal] = await groupOfV1(world, 'Ann', 'Bob', 'Mal');
    const keeper = await keeperOf(world, ann, bob);
    await stopAll(ann, mal);
    await bob.say('Bob');
    await stopAll(bob, keeper);
    await startAll(world, ann);
    await done(world, ann.trip.remove(mal.id));
    await update(world, ann);
    await keeper.start({ storeForFriends: true });
    await world.settle(120_000);
    await expectAlone(world, [ann], ['Ann', 'Bob'], ['Bob']);
  });

  test('is followed for 90 days', async () => {
    const { world, ann, keeper } = await atKeeper();
    await update(world, ann);
    const isFollowedAfter = async (days: number): Promise<boolean> => {
      await stopAll(...world.devices);
      world.time.jump(days * DAY_MS);
      await keeper.start({ storeForFriends: true });
      await startAll(world, ann);
      await ann.stop();
      await startAll(world, ann);
      return shellOf(ann).core.keepers.followed.some(({ isOfV1 }) => isOfV1);
    };
    expect([await isFollowedAfter(89), await isFollowedAfter(2)]).toEqual([true, false]);
  });
});

describe('a copy that 0.12 has begun', () => {
  /** Ends a device on 0.12 once `begin` has led to a call of that method of a shell, which then never returns. */
  async function crashAt(device: Device, method: 'adopt' | 'commandEarlier' | 'saved', begin: () => unknown) {
    const shells = Object.getPrototypeOf(shellOf(device)) as Record<string, unknown>;
    const original = shells[method];
    let isReached = false;
    shells[method] = () => {
      isReached = true;
      if (method === 'saved') throw new Error('crash');
      return firstValueFrom(NEVER);
    };
    try {
      await begin();
      expect(isReached).toBe(true);
      await device.crash();
    } finally {
      shells[method] = original;
    }
  }

  test('of an upgrade that crashed before its copy is made', async () => {
    const world = new Timed();
    const [ann, bob] = await groupOfV1(world, 'Ann', 'Bob');
    await writeOn012(world, ann, 'milk');
    await bob.say('Bob');
    await bob.stop();
    await crashAt(ann, 'adopt', () => {
      renew(ann).catch(() => undefined);
      return world.settle();
    });
    await update(world, ann);
    expect(await read(world, ann)).toEqual(['milk']);
    await expectAlone(world, [ann], ['Ann', 'Bob'], ['Bob']);
    expect(await valuesOfV1(ann)).toBe(0);
  });

  test.each([2, 3])('of an upgrade to v%i gets what has reached only the v1 topic since', async (version) => {
    const world = new Timed();
    const [ann, bob] = await groupOfV1(world, 'Ann', 'Bob');
    await bob.stop();
    await done(world, version === 2 ? renew(ann) : ann.trip.upgrade());
    await ann.say('Ann');
    await (await (await oldDevice(world, 'Cat')).join(ann)).stop();
    await ann.stop();
    await startAll(world, bob);
    const dan = await (await oldDevice(world, 'Dan')).join(bob);
    await dan.say('Dan');
    await dan.stop();
    // Bob neither follows, nor does Ann pass on what he sends.
    Object.assign(managerOf(bob).running, { upgrade: async () => undefined });
    await ann.start();
    const v2 = version === 2 ? shellOf(ann) : shellOf(ann).earlier!;
    v2.core.bring = () => undefined;
    await world.settle();
    expect([ann.texts, v2.earlier!.core.log.high(dan.id)]).toEqual([['Ann'], 1]);
    await stopAll(ann, bob);
    await update(world, ann);
    expect(ann.trip.protocolVersion).toBe(version);
    await expectAlone(world, [ann], ['Ann', 'Bob', 'Cat', 'Dan'], ['Ann', 'Dan']);
    expect(await valuesOfV1(ann)).toBe(0);
  });

  test.each([
    ['before', 'saved'],
    ['after', 'commandEarlier'],
  ] as const)('of a private group into a joined one is made once, after a crash %s it', async (_, method) => {
    const world = new Timed();
    const [ann] = await world.group('Ann');
    const bob = await founderOfV1(world, 'Bob');
    await bob.say('alone');
    const link = await world.until(ann.trip.invite());
    await crashAt(bob, method, async () => {
      const { registry } = managerOf(bob);
      const save = registry.save.bind(registry);
      // A failed copy would restore the record of the private group.
      registry.save = async (name, group) => (group?.before === undefined ? undefined : save(name, group));
      bob.node.accept(link, { as: 'trip' }).catch(() => undefined);
      await world.settle();
    });
    await update(world, bob);
    await expectAlone(world, [ann, bob], ['Ann', 'Bob'], ['alone']);
  });
});

describe('a pending leave', () => {
  test('delivers its goodbye and its last message', async () => {
    const world = new Timed();
    const [ann, bob, cat] = await groupOfV1(world, 'Ann', 'Bob', 'Cat');
    await stopAll(ann, cat);
    await bob.say('bye');
    await done(world, bob.trip.leave());
    await update(world, bob, ann);
    expect(managerOf(bob).registry.pendingLeaves).toEqual([]);
    await expectAlone(world, [ann], ['Ann', 'Cat'], ['bye']);
  });
});

describe('a device of a person', () => {
  test('is restored from a backup of 0.12, and meets the members', async () => {
    const world = new Timed();
    const [ann, bob] = await groupOfV1(world, 'Ann', 'Bob');
    await writeOn012(world, bob, 'milk');
    await ann.say('Ann');
    const backup = await bob.node.me.backup();
    await stopAll(ann, bob);
    const phone = await world.device('Bob', { backup });
    expect([phone.texts, await read(world, phone)]).toEqual([['Ann'], ['milk']]);
    await update(world, ann);
    await phone.say('phone');
    expect(ann.trip.history.map(({ from }) => from.id)).toEqual([ann.id, bob.id]);
    await expectAlone(world, [ann, phone], ['Ann', 'Bob'], ['Ann', 'phone']);
    expect(await valuesOfV1(phone)).toBe(0);
  });

  test('gets the group by the device map of a sibling on 0.12, which follows it to v2', async () => {
    const world = new Timed();
    const [laptop] = await groupOfV1(world, 'Ann');
    await laptop.say('laptop');
    const phone = await laptop.link();
    await world.settle();
    await phone.open();
    await phone.say('phone');
    expect([laptop.trip.protocolVersion, laptop.people]).toEqual([2, ['Ann: 2']]);
    await update(world, laptop);
    expect(await world.until(phone.node.me.remove(laptop.id))).toEqual([]);
    await expectAlone(world, [phone], ['Ann'], ['laptop', 'phone']);
  });
});
