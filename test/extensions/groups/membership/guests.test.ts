/** Links that make no friends, and removals that end a friendship. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip, type HearsayNode } from '../../../../src/index.ts';
import { next } from '../../../support/nodes.ts';
import { Friends, history, people } from '../support/friends.ts';

const relations = ({ pals }: HearsayNode): readonly string[] => [...pals.targets(), ...pals.leeches()];

test('guests read and write in the group, and neither they nor the inviter gain a friend', async () => {
  const friends = new Friends();
  const [ann, zoe, yan] = [await friends.node('Ann'), await friends.node('Zoe'), await friends.node('Yan')];
  const street = await ann.group<string>('street');
  await street.send('welcome');
  const link = await street.invite({ people: 2, befriend: false });
  const [atZoe, atYan] = [await zoe.accept<string>(link), await yan.accept<string>(link)];
  await atZoe.send('hello');
  expect(await history(atYan, (lines) => lines.length === 2)).toEqual(['Ann: welcome', 'Zoe: hello']);
  expect([ann, zoe, yan].flatMap(relations)).toEqual([]);
  expect(street.placesLeft(link)).toBe(0);
  await expect((await friends.node('Xia')).accept(link)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
});

test.each(['guest', 'inviter', 'both'])('a guest and the inviter find each other after a restart: %s', async (who) => {
  const friends = new Friends();
  let [ann, zoe] = [await friends.node('Ann'), await friends.node('Zoe')];
  await zoe.accept(await (await ann.group('street')).invite({ befriend: false }));
  if (who !== 'guest') await ann.close();
  if (who !== 'inviter') await zoe.close();
  if (who !== 'inviter') zoe = await friends.again(zoe, 'Zoe');
  await (await zoe.group<string>('street')).send('back');
  if (who !== 'guest') ann = await friends.again(ann, 'Ann');
  expect(await history(await ann.group<string>('street'), (lines) => lines.length > 0)).toEqual(['Zoe: back']);
});

test("a guest's second device gets the group, and makes no friend of the inviter", async () => {
  const friends = new Friends();
  const [ann, zoe] = [await friends.node('Ann'), await friends.node('Zoe')];
  const street = await ann.group<string>('street');
  await zoe.accept(await street.invite({ befriend: false }));
  const phone = await friends.node('phone', { link: await zoe.me.link({ confirm: () => true }) });
  await (await phone.group<string>('street')).send('from the phone');
  await history(street, (lines) => lines.length === 1);
  expect(relations(ann)).toEqual([]);
});

test('a link for guests leaves a friendship as it is, and `pals.redeem` refuses it without using it up', async () => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  await bob.pals.redeem(await ann.pals.invite());
  const street = await ann.group('street');
  const link = await street.invite({ befriend: false });
  await expect(bob.pals.redeem(link)).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  expect(street.placesLeft(link)).toBe(1);
  await bob.accept(link);
  expect([ann.pals.mutuals(), bob.pals.mutuals()]).toEqual([[bob.id], [ann.id]]);
});

test('`unfriend` drops all devices of the person, on all devices of the user, and apps stop telling them', async () => {
  const friends = new Friends();
  const [[ann, trip], [bob, atBob]] = await friends.group('Ann', 'Bob');
  const bobsPhone = await friends.node('phone', { link: await bob.me.link({ confirm: () => true }) });
  const annsPhone = await friends.node('phone', { link: await ann.me.link({ confirm: () => true }) });
  for (const { pals } of [ann, annsPhone])
    await next(pals.changes$, ({ type, peer }) => type === 'meet' && peer === bobsPhone.id);
  const marks = defineMarks({ note: String });
  const [notes] = await Promise.all([ann, bob].map((node) => node.run('notes', withGossip({}, { marks }))));
  // A subscription starts behind the changes that are already queued, so it has to be made before the removal.
  const dropped = next(annsPhone.pals.changes$, ({ type }) => type === 'part' && annsPhone.pals.people().length === 0);
  await trip.remove(bob.id, { unfriend: true });
  expect(ann.pals.people()).toEqual([]);
  const published = next(notes!.published$);
  await notes!.publish('note', 'after');
  expect((await published).sent).toEqual([]);
  await people(atBob, (all) => !all.some(({ me }) => me));
  await dropped;
  expect(annsPhone.pals.targets()).toEqual([ann.id]);
});

test('a removal keeps the friendship by default, and so does one that is refused', async () => {
  const [[ann, trip], [bob, atBob]] = await new Friends().group('Ann', 'Bob');
  await expect(atBob.remove(ann.id, { unfriend: true })).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
  await trip.remove(bob.id);
  expect([ann.pals.mutuals(), bob.pals.mutuals()]).toEqual([[bob.id], [ann.id]]);
});

test('values other than true and false are refused, and so is `unfriend` for oneself', async () => {
  const [[ann, trip], [bob]] = await new Friends().group('Ann', 'Bob');
  const bad = (field: string): Record<string, unknown> => ({ code: 'HEARSAY_BAD_CONFIG', field });
  await expect(trip.invite({ befriend: 'no' as never })).rejects.toMatchObject(bad('befriend'));
  await expect(trip.remove(bob.id, { unfriend: 1 as never })).rejects.toMatchObject(bad('unfriend'));
  await expect(trip.remove(ann.id, { unfriend: true })).rejects.toMatchObject(bad('unfriend'));
  expect(trip.people).toHaveLength(2);
});

test('a guest and the inviter who each have two devices find each other after a restart', async () => {
  const friends = new Friends();
  let [ann, zoe] = [await friends.node('Ann'), await friends.node('Zoe')];
  await zoe.accept(await (await ann.group('street')).invite({ befriend: false }));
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
