/** Apps among friends, and a device that its user has removed. */
import { describe, expect, test } from '@jest/globals';
import { defineMarks, withGossip, type Agent } from '../../../src/index.ts';
import { Timed, type Device } from '../groups/support/timed.ts';

const marks = defineMarks({ note: String });
/** A removed device refuses `publish`, which a thief would not. */
const writer: Agent = { onPoke: ({ data }) => marks.invent('note', String(data)) };

test.each(['pals', 'anybody'] as const)('under %s, a removed device is neither heard nor told', async (whos) => {
  const world = new Timed();
  const [laptop, bob] = [await world.device('Ann'), await world.device('Bob')];
  await bob.befriend(laptop);
  const phone = await laptop.link();
  const run = async ({ node }: Device) => {
    const app = await world.until(node.run('notes', withGossip(writer, { marks, hear: whos, tell: whos })));
    const heard: unknown[] = [];
    app.received$.subscribe(({ data }) => heard.push(data));
    return { app, heard };
  };
  const apps = [await run(laptop), await run(bob), await run(phone)];
  const round = async (n: number): Promise<unknown[][]> => {
    await world.settle();
    for (const [i, { app }] of apps.entries()) await world.until(app.poke('write', `${'LBP'[i]}${n}`));
    await world.settle();
    return apps.map(({ heard }) => heard.splice(0).sort());
  };
  expect(await round(1)).toEqual([
    ['B1', 'P1'],
    ['L1', 'P1'],
    ['B1', 'L1'],
  ]);

  await phone.stop();
  await world.until(laptop.node.me.remove(phone.id));
  apps[2] = await run(await phone.start());
  await world.until(phone.node.pals.meet(laptop.id));
  expect(await round(2)).toEqual([['B2'], ['L2'], []]);

  for (const [i, device] of [laptop, bob].entries()) {
    await device.stop();
    apps[i] = await run(await device.start());
  }
  expect(await round(3)).toEqual([['B3'], ['L3'], []]);

  await world.until(bob.node.pals.meet(phone.id));
  expect((await round(4))[2]).toContain('B4');
});

/** Ann's phone is off, Bob is her friend and in her group, and Kim keeps it. */
async function family(version: 2 | 3 = 3) {
  const world = new Timed(version);
  const [laptop, bob] = await world.group('Ann', 'Bob');
  await laptop.meet(bob);
  const kim = await world.device('Kim', { storeForFriends: true });
  for (const device of [laptop, bob]) await device.befriend(kim);
  const phone = await laptop.link();
  await world.settle();
  await phone.stop();
  /** Runs `act` while Bob is off, and starts him once these devices are off. */
  const behindBob = async (act: () => Promise<unknown>, ...off: Device[]): Promise<void> => {
    await bob.stop();
    await world.until(act());
    await world.settle();
    for (const device of off) await device.stop();
    await bob.start();
    await world.settle();
  };
  const lose = () => behindBob(() => laptop.node.me.remove(phone.id), laptop);
  const friendsOfBob = (...devices: Device[]) => devices.map(({ id }) => bob.node.pals.targets().includes(id));
  return { world, laptop, phone, bob, kim, behindBob, lose, friendsOfBob };
}

describe('a friend who hears of a removal only through a group', () => {
  test.each([
    [2, 'mutuals'],
    [3, 'anybody'],
  ] as const)(
    'in v%i and under %s, neither hears nor tells the device, also after a restart',
    async (version, whos) => {
      const { world, laptop, phone, bob, lose, friendsOfBob } = await family(version);
      await lose();
      expect(bob.people).toEqual(['Ann: 1', 'Bob: 1']);
      expect(friendsOfBob(laptop, phone)).toEqual([true, false]);

      await bob.stop();
      const heard: unknown[] = [];
      const apps = [];
      for (const device of [await bob.start({}, false), await phone.start({}, false)]) {
        const app = await world.until(device.node.run('notes', withGossip(writer, { marks, hear: whos, tell: whos })));
        app.received$.subscribe(({ data }) => heard.push(data));
        apps.push(app);
      }
      await world.settle();
      for (const app of apps) await world.until(app.poke('write', 'secret'));
      await world.settle();
      expect(heard).toEqual([]);
    },
  );

  test('takes the device back once it is linked again, although the group has the earlier list', async () => {
    const { world, laptop, phone, bob, lose, friendsOfBob } = await family();
    await lose();
    await laptop.start();
    await phone.start({ link: await laptop.newLink() });
    await world.settle();
    expect(friendsOfBob(laptop, phone)).toEqual([true, true]);
    for (const device of [laptop, phone, bob]) await device.stop();
    await bob.start();
    await world.settle();
    expect(friendsOfBob(laptop, phone)).toEqual([true, true]);
  });

  test("follows a thief's removal of the first device only until that has removed the thief", async () => {
    const { world, laptop, phone, bob, kim, behindBob, friendsOfBob } = await family();
    await laptop.stop();
    await phone.start();
    await behindBob(() => phone.node.me.remove(laptop.id), phone);
    expect(friendsOfBob(laptop, phone)).toEqual([false, true]);
    for (const device of [bob, kim]) await device.stop();
    await laptop.start();
    await world.until(laptop.node.me.remove(phone.id));
    await kim.start({ storeForFriends: true });
    await bob.start();
    await world.settle(120_000);
    expect(friendsOfBob(laptop, phone)).toEqual([true, false]);
  });

  test('keeps a device that was removed from that group only', async () => {
    const { laptop, phone, bob, behindBob, friendsOfBob } = await family();
    await behindBob(() => laptop.trip.remove(phone.id), laptop);
    expect(bob.people).toEqual(['Ann: 1', 'Bob: 1']);
    expect(friendsOfBob(laptop, phone)).toEqual([true, true]);
  });

  test("removes the device from a group without its user's others once he meets one of those", async () => {
    const { world, laptop, phone, bob, kim, lose } = await family();
    for (const device of [laptop, kim]) await device.stop();
    await phone.start();
    const club = await bob.node.group('club');
    await world.until(phone.node.accept(await world.until(club.invite())));
    await phone.stop();
    await kim.start({ storeForFriends: true });
    await laptop.start();
    const names = async () => (await bob.node.group('club')).people.map(({ name }) => name).sort();
    await lose();
    expect(await names()).toEqual(['Ann', 'Bob']);
    await laptop.start();
    await world.settle();
    expect(await names()).toEqual(['Bob']);
  });
});

test('a device of the user learns of a removal from a member of a group', async () => {
  const world = new Timed();
  const [laptop] = await world.group('Ann');
  const gus = await (await world.device('Gus')).join(laptop);
  const [phone, tablet] = [await laptop.link(), await laptop.link()];
  await world.settle();
  for (const device of [phone, tablet]) await device.stop();
  await world.until(laptop.node.me.remove(phone.id));
  await world.settle();
  await laptop.stop();
  await tablet.start();
  await world.settle();
  expect(tablet.node.pals.targets()).toEqual([laptop.id]);
  expect(tablet.node.me.devices.map(({ id }) => id)).toEqual([tablet.id, laptop.id]);
  expect(gus.node.pals.targets()).toEqual([]);
});

test('adding a device that a member has removed adds no other, and adding a present one adds all', async () => {
  const world = new Timed();
  const [ann, laptop] = await world.group('Ann', 'Bob');
  const [phone, tablet] = [await laptop.link(), await laptop.link()];
  await phone.stop();
  await world.until(laptop.node.me.remove(phone.id));
  await world.settle();
  await world.until(ann.node.pals.meet(phone.id));
  await ann.stop();
  await ann.start();
  await world.settle();
  expect(ann.node.pals.targets()).toEqual([phone.id]);
  await ann.meet(laptop);
  await world.settle();
  expect(ann.node.pals.targets()).toEqual(expect.arrayContaining([laptop.id, tablet.id]));
});
