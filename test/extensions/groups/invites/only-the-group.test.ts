/** A group's link grants that group, and nothing else. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip, type AcceptOptions, type HearsayNode } from '../../../../src/index.ts';
import { done } from '../roles/ranked.ts';
import { Friends, history } from '../support/friends.ts';
import { Timed, type Device } from '../support/timed.ts';

const relations = ({ pals }: HearsayNode): readonly string[] => [...pals.targets(), ...pals.leeches()];

test('newcomers read and write in the group, and neither they nor the inviter gain a friend', async () => {
  const friends = new Friends();
  const [ann, zoe, yan] = [await friends.node('Ann'), await friends.node('Zoe'), await friends.node('Yan')];
  const street = await ann.group<string>('street');
  await street.send('welcome');
  const link = await street.invite({ people: 2 });
  const [atZoe, atYan] = [await zoe.accept<string>(link), await yan.accept<string>(link)];
  await atZoe.send('hello');
  expect(await history(atYan, (lines) => lines.length === 2)).toEqual(['Ann: welcome', 'Zoe: hello']);
  expect([ann, zoe, yan].flatMap(relations)).toEqual([]);
  expect(street.placesLeft(link)).toBe(0);
  await expect((await friends.node('Xia')).accept(link)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
});

test.each(['newcomer', 'inviter', 'both'])(
  'a newcomer and the inviter find each other after a restart: %s',
  async (who) => {
    const friends = new Friends();
    let [ann, zoe] = [await friends.node('Ann'), await friends.node('Zoe')];
    await zoe.accept(await (await ann.group('street')).invite());
    if (who !== 'newcomer') await ann.close();
    if (who !== 'inviter') await zoe.close();
    if (who !== 'inviter') zoe = await friends.again(zoe, 'Zoe');
    await (await zoe.group<string>('street')).send('back');
    if (who !== 'newcomer') ann = await friends.again(ann, 'Ann');
    expect(await history(await ann.group<string>('street'), (lines) => lines.length > 0)).toEqual(['Zoe: back']);
  },
);

test("a newcomer's second device gets the group, and makes no friend of the inviter", async () => {
  const friends = new Friends();
  const [ann, zoe] = [await friends.node('Ann'), await friends.node('Zoe')];
  const street = await ann.group<string>('street');
  await zoe.accept(await street.invite());
  const phone = await friends.node('phone', { link: await zoe.me.link({ confirm: () => true }) });
  await (await phone.group<string>('street')).send('from the phone');
  await history(street, (lines) => lines.length === 1);
  expect(relations(ann)).toEqual([]);
});

test('a link leaves a friendship as it is, and `pals.redeem` refuses it without using it up', async () => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  await bob.pals.redeem(await ann.pals.invite());
  const street = await ann.group('street');
  const link = await street.invite();
  await expect(bob.pals.redeem(link)).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  expect(street.placesLeft(link)).toBe(1);
  await bob.accept(link);
  expect([ann.pals.mutuals(), bob.pals.mutuals()]).toEqual([[bob.id], [ann.id]]);
});

test('a member gets nothing of an app among friends, before or after its removal', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const marks = defineMarks({ note: String });
  const run = ({ node }: Device) =>
    world.until(node.run('notes', withGossip({}, { marks, hear: 'pals', tell: 'pals' })));
  const [hers, his] = [await run(ann), await run(bob)];
  const heard: unknown[] = [];
  his.received$.subscribe(({ data }) => heard.push(data));
  await done(world, hers.publish('note', 'before'));
  await done(world, ann.trip.remove(bob.id));
  await done(world, hers.publish('note', 'after'));
  expect(heard).toEqual([]);
  await ann.meet(bob);
  await done(world, hers.publish('note', 'to a friend'));
  expect(heard).toEqual(['to a friend']);
});

test.each([{ anyMember: true }, { device: true }])('a link with %j makes no friend either', async (options) => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const cat = await (await world.device('Cat')).join(ann, options);
  expect([ann, bob, cat].flatMap(({ node }) => relations(node))).toEqual([]);
});

test('`accept` refuses the invite of a friend, and leaves it for `pals.redeem`', async () => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const link = await ann.pals.invite();
  await expect(bob.accept(link)).rejects.toThrow('node.pals.redeem(link)');
  expect([ann.pals.placesLeft(link), [ann, bob].flatMap(relations)]).toEqual([1, []]);
});

test('a removal keeps a friendship', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.meet(bob);
  await done(world, ann.trip.remove(bob.id));
  expect([ann.node.pals.mutuals(), bob.node.pals.mutuals()]).toEqual([[bob.id], [ann.id]]);
});

test('`befriend` is refused with its reason', async () => {
  const [[, trip]] = await new Friends().group('Ann');
  await expect(trip.invite({ befriend: false } as never)).rejects.toThrow('pals.meet');
});

test.each([false, true])('notes that a newcomer wrote alone come along only with `bring`, wait: %s', async (wait) => {
  const world = new Timed();
  const [[ann], bob] = [await world.group('Ann'), await world.device('Bob')];
  await bob.open();
  await bob.say('my PIN');
  const link = await world.until(ann.trip.invite());
  const accept = (options: AcceptOptions) => world.until(bob.node.accept(link, { ...options, wait }));
  await expect(accept({ as: 'trip' })).rejects.toMatchObject({
    code: 'HEARSAY_GROUP_EXISTS',
    message: expect.stringContaining("{ as: 'trip', bring: true }"),
  });
  await expect(accept({ bring: true })).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'as' });
  await world.settle();
  expect([ann.texts, ann.trip.placesLeft(link), bob.texts]).toEqual([[], 1, ['my PIN']]);
  await done(world, accept({ as: 'trip', bring: true }));
  expect(ann.texts).toEqual(['my PIN']);
});

test('a newcomer with `discover: false` dials its inviter again after a restart', async () => {
  const world = new Timed();
  const [[ann], bob] = [await world.group('Ann'), await world.device('Bob', { discover: false, listen: false })];
  await bob.join(ann);
  await bob.stop();
  await bob.start({ discover: false, listen: false });
  await bob.say('back');
  expect(ann.texts).toEqual(['back']);
});

test('a newcomer and the inviter who each have two devices find each other after a restart', async () => {
  const friends = new Friends();
  let [ann, zoe] = [await friends.node('Ann'), await friends.node('Zoe')];
  await zoe.accept(await (await ann.group('street')).invite());
  for (const node of [ann, zoe]) {
    const phone = await friends.node('phone', { link: await node.me.link({ confirm: () => true }) });
    await phone.close();
  }
  for (const node of [ann, zoe]) await node.close();
  // Such a node opens its groups by itself, and a socket may take longer than that to listen.
  const again = (node: typeof ann, name: string): Promise<typeof ann> => {
    const transport = friends.network.memory.transport(name);
    const listen: typeof transport.listen = async (...given) => {
      for (let turn = 0; turn < 500; turn += 1) await new Promise(setImmediate);
      return transport.listen(...given);
    };
    return friends.node(name, { transports: [{ ...transport, listen }] }, node.remains);
  };
  [zoe, ann] = [await again(zoe, 'Zoe'), await again(ann, 'Ann')];
  await (await zoe.group<string>('street')).send('back');
  expect(await history(await ann.group<string>('street'), (lines) => lines.length > 0)).toEqual(['Zoe: back']);
});
