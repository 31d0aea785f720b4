/** One link for several people, and how its inviter keeps hold of it. */
import { beforeEach, expect, test } from '@jest/globals';
import type { Group } from '../../../../src/index.ts';
import { Friends, history, people } from '../support/friends.ts';

let friends: Friends;
beforeEach(() => {
  friends = new Friends();
});

const used = { code: 'HEARSAY_INVITE_USED', message: 'This invite is used up. Ask for a new one.' };

test('one link lets in as many people as it is for, each once, and tells the next one that it is used up', async () => {
  const [[, ann]] = await friends.group('Ann');
  const link = await ann.invite({ people: 3 });
  const [bob, cat, dan, eve] = [
    await friends.node('Bob'),
    await friends.node('Cat'),
    await friends.node('Dan'),
    await friends.node('Eve'),
  ];
  await Promise.all([bob, cat].map((node) => node.accept(link)));
  const atBob = await bob.accept(link);
  expect(ann.placesLeft(link)).toBe(1);
  await dan.accept(link);
  await expect(eve.accept(link)).rejects.toMatchObject(used);
  expect([ann.placesLeft(link), eve.pals.targets()]).toEqual([0, []]);
  for (const group of [ann, atBob])
    expect(await people(group as Group<string>, ({ length }) => length === 4)).toEqual(['Ann', 'Bob', 'Cat', 'Dan']);
});

test('an inviter can take back a link, or all links to a group', async () => {
  const [[annNode, ann]] = await friends.group('Ann');
  const other = await annNode.group('other');
  const [link, second, third] = [await ann.invite({ people: 3 }), await ann.invite(), await ann.invite()];
  const elsewhere = await other.invite();
  const left = (): number[] => [link, second, third, elsewhere].map((one) => ann.placesLeft(one));
  const bob = await friends.node('Bob');
  const atBob = await bob.accept(link);
  const forgotten = ann.uninvite(Promise.resolve(link) as unknown as string);
  await expect(forgotten).rejects.toMatchObject({ message: '`link` is a promise. Did you forget `await`?' });
  await ann.uninvite(link);
  expect(left()).toEqual([0, 1, 1, 1]);
  await expect((await friends.node('Cat')).accept(link)).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  expect(atBob.people).toHaveLength(2);
  await ann.uninvite();
  expect(left()).toEqual([0, 0, 0, 1]);
  await annNode.pals.uninvite();
  expect(left()).toEqual([0, 0, 0, 0]);
  await expect(atBob.uninvite(link)).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
});

test('whoever was removed does not come back by the link that let them in', async () => {
  const [[, ann]] = await friends.group('Ann');
  const [link, other] = [await ann.invite({ people: 3 }), await ann.invite()];
  const mal = await friends.node('Mal');
  const atMal = await mal.accept(link);
  await people(ann, ({ length }) => length === 2);
  await ann.remove(mal.id);
  await atMal.leave();
  expect([ann.placesLeft(link), ann.placesLeft(other)]).toEqual([0, 1]);
  await expect(mal.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  expect(ann.people).toHaveLength(1);
});

test('whoever a third person removed does not come back by the same link either, but by a new one', async () => {
  const [[, ann], [, bob]] = await friends.group('Ann', 'Bob');
  const link = await bob.invite();
  const mal = await friends.node('Mal');
  const atMal = await mal.accept(link);
  const has = (count: number) => people(bob, ({ length }) => length === count);
  await Promise.all([has(3), people(ann, ({ length }) => length === 3)]);
  await ann.remove(mal.id);
  await Promise.all([has(2), atMal.leave()]);
  await expect(mal.accept(link)).rejects.toMatchObject(used);
  await mal.accept(await bob.invite());
  expect(await has(3)).toContain('Mal');
});

test.each([
  { anyMember: false, maker: 'the remover' },
  { anyMember: false, maker: 'another member' },
  { anyMember: true, maker: 'the remover' },
])(
  'a removed person returns by no link that $maker made before the removal (anyMember: $anyMember)',
  async ({ anyMember, maker }) => {
    const [[, ann], [, bob], [mal, atMal]] = await friends.group('Ann', 'Bob', 'Mal');
    const inviter = maker === 'the remover' ? ann : bob;
    const has = (count: number) => Promise.all([ann, bob].map((one) => people(one, ({ length }) => length === count)));
    await has(3);
    const before = await inviter.invite({ people: 5, anyMember });
    await ann.remove(mal.id);
    await Promise.all([has(2), people(atMal, (all) => !all.some(({ me }) => me))]);
    await expect(mal.accept(before)).rejects.toMatchObject(used);
    const [after, unused] = [await inviter.invite({ anyMember }), await inviter.invite({ anyMember })];
    await mal.accept(after);
    await has(3);
    await ann.remove(mal.id);
    await has(2);
    await expect(mal.accept(unused)).rejects.toMatchObject(used);
    expect(ann.people).toHaveLength(2);
  },
);

test.each(['the remover', 'another member', 'a member who has just started'])(
  'a removed person returns by a link that %s makes right after the removal',
  async (maker) => {
    const [[, ann], [bobNode, bob], [mal]] = await friends.group('Ann', 'Bob', 'Mal');
    await people(bob, ({ length }) => length === 3);
    let inviter = maker === 'the remover' ? ann : bob;
    if (maker.endsWith('started')) await bobNode.close();
    await ann.remove(mal.id);
    if (maker.endsWith('started')) inviter = await (await friends.again(bobNode, 'Bob')).group('trip');
    await mal.accept(await inviter.invite());
    expect(await people(ann, ({ length }) => length === 3)).toContain('Mal');
  },
);

test.each([false, true])(
  'a device whose person left everywhere returns by an earlier link (anyMember: %s)',
  async (anyMember) => {
    const [[, ann], [, bob]] = await friends.group('Ann', 'Bob');
    const phone = await friends.node('Phone');
    const atPhone = await phone.accept<string>(await bob.invite({ device: true }));
    await people(ann, (all) => all.some(({ devices }) => devices.length === 2));
    const link = await ann.invite({ anyMember });
    await bob.leave({ everywhere: true });
    await Promise.all([people(ann, ({ length }) => length === 1), people(atPhone, (all) => !all.some(({ me }) => me))]);
    await phone.accept(link);
    await people(ann, ({ length }) => length === 2);
  },
);

test('after leaving everywhere, only the device that wrote a message can return and take it back', async () => {
  const [[, ann], [laptop, bob]] = await friends.group('Ann', 'Bob');
  const phone = await friends.node('Phone');
  const before = await phone.accept<string>(await bob.invite({ device: true }));
  await bob.send('oops');
  const { id } = bob.history[0]!;
  await history(ann, ({ length }) => length === 1);
  await bob.leave({ everywhere: true });
  await Promise.all([people(ann, ({ length }) => length === 1), people(before, (all) => !all.some(({ me }) => me))]);
  const atPhone = await phone.accept<string>(await ann.invite());
  await people(atPhone, (all) => all.some(({ me }) => me));
  await expect(atPhone.takeBack(id)).rejects.toMatchObject({ field: 'id' });
  const atLaptop = await laptop.accept<string>(await ann.invite());
  await history(atLaptop, ({ length }) => length === 1);
  await atLaptop.takeBack(id);
  await history(ann, ({ length }) => length === 0);
});

test('whoever left by themselves can come back by the same link', async () => {
  const [[, ann]] = await friends.group('Ann');
  const link = await ann.invite();
  const bob = await friends.node('Bob');
  await (await bob.accept(link)).leave();
  await people(ann, ({ length }) => length === 1);
  await bob.accept(link);
  expect(await people(ann, ({ length }) => length === 2)).toEqual(['Ann', 'Bob']);
});

test.each([{ people: 0 }, { people: 1.5 }, { people: 33 }, { people: 2, device: true }])(
  'a link cannot be for %j',
  async (options) => {
    const [[, ann]] = await friends.group('Ann');
    await expect(ann.invite(options)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'people' });
  },
);
