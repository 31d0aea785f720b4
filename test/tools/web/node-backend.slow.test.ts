import { expect, test } from '@jest/globals';
import { defineMarks, peerId, withGossip, type HearsayNode } from '../../../src/index.ts';
import type { Invitation, ProfileView } from '../../../src/tools/web/page-protocol.ts';
import { NodeBackend } from '../../../src/tools/web/node-backend.ts';
import { send, start } from '../../extensions/devices/backup-files.ts';
import { Friends, people } from '../../extensions/groups/support/friends.ts';
import { next } from '../../support/nodes.ts';

async function sourceOf(node: HearsayNode): Promise<NodeBackend> {
  const app = await node.run('chat', withGossip({}, { marks: defineMarks({}) }));
  const names = { of: () => '', setNickname: () => Promise.resolve(), renamed: () => Promise.resolve() };
  return new NodeBackend({ node, app, names, friendPage: () => Promise.resolve(undefined) });
}

test('a link to a group leads into it, although somebody wrote alone in one of the same name', async () => {
  const friends = new Friends();
  const [[, trip]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  await (await bob.group<string>('trip')).send('dear diary');
  const source = await sourceOf(bob);
  await source.perform({ do: 'accept', link: await trip.invite() });
  source.close();
  expect(bob.groups).toEqual(['trip', 'trip-2']);
  expect((await bob.group('trip-2')).people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob']);
});

test("the page takes a friend's invite, too", async () => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const source = await sourceOf(bob);
  await source.perform({ do: 'accept', link: await ann.pals.invite() });
  source.close();
  expect([bob.pals.mutuals(), bob.groups]).toEqual([[ann.id], []]);
});

test('a link for any member says that it names others, and the page of a friend uses it without the inviter', async () => {
  const friends = new Friends();
  const [[ann], [, atBob]] = await friends.group('Ann', 'Bob');
  const [atAnn, atCat] = [await sourceOf(ann), await sourceOf(await friends.node('Cat'))];
  const invite = (anyMember: boolean) =>
    atAnn.perform({ do: 'invite', group: 'trip', anyMember }) as Promise<Invitation>;
  const [direct, shared] = [await invite(false), await invite(true)];
  expect([direct.namesOthers, shared.namesOthers]).toEqual([undefined, true]);
  await ann.close();
  await atCat.perform({ do: 'accept', link: shared.link });
  atCat.close();
  expect(await people(atBob, (all) => all.length === 3)).toEqual(['Ann', 'Bob', 'Cat']);
});

test('a yes lets in the device whose code the page shows, and no other one that waits', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const source = await sourceOf(laptop);
  const asked = new Promise<ProfileView['newcomer']>((resolve) =>
    source.read((line) => line.is === 'me' && line.me.newcomer !== undefined && resolve(line.me.newcomer)),
  );
  const joining: Promise<string>[] = [];
  const codes = await Promise.all(
    ['phone', 'thief'].map(async (name) => {
      const { link } = (await source.perform({ do: 'link' })) as Invitation;
      return new Promise<string>((showCode) => {
        const joined = friends.node(name, { link, showCode });
        joining.push(
          joined.then(
            () => 'is in',
            ({ code }: { readonly code: string }) => code,
          ),
        );
      });
    }),
  );
  const { code } = (await asked)!;
  await source.perform({ do: 'confirm', code, isOurs: true });
  await joining[codes.indexOf(code)];
  source.close();
  const isChosen = (each: string): string => (each === code ? 'is in' : 'HEARSAY_REFUSED');
  expect(await Promise.all(joining)).toEqual(codes.map(isChosen));
});

test('what a page still sends to a group that the user has left is refused, and makes no new one', async () => {
  const bob = await new Friends().node('Bob');
  const source = await sourceOf(bob);
  await (await bob.group('trip')).leave();
  const late = source.perform({ do: 'say', text: 'Who brings the tent?', group: 'trip' });
  await expect(late).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  source.close();
  expect(bob.groups).toEqual([]);
});

test('a friend whom the user removed and took back has the labels from before', async () => {
  const ann = await new Friends().node('Ann');
  const bob = peerId('b'.repeat(64));
  await ann.pals.meet(bob, ['work', 'name: Bobby']);
  const source = await sourceOf(ann);
  await source.perform({ do: 'part', peer: bob });
  expect(ann.pals.targets()).toEqual([]);
  await source.perform({ do: 'meet', peer: bob });
  source.close();
  expect(ann.pals.people()[0]?.lists).toEqual(['name: Bobby', 'work']);
});

test('the page may remove those whom its user let in, and nobody else', async () => {
  const [[ann], [bob]] = await new Friends().group('Ann', 'Bob');
  const may = async (node: HearsayNode, peer: string): Promise<unknown> => {
    const source = await sourceOf(node);
    const answer = await source.perform({ do: 'may-remove', group: 'trip', peer });
    source.close();
    return answer;
  };
  expect([await may(ann, bob.id), await may(bob, ann.id)]).toEqual([true, false]);
});

test('the page learns who is away before a removal, and mutes, leaves and revokes', async () => {
  const [[ann, trip], [bob], [cat]] = await new Friends().group('Ann', 'Bob', 'Cat');
  // A reader cannot hold what the removed one has written.
  await trip.setRole(cat.id, 'reader');
  await Promise.all([bob.close(), cat.close()]);
  await people(trip, (all) => all.filter(({ online }) => online).length === 1);
  const source = await sourceOf(ann);
  const remove = (now: boolean): Promise<unknown> => source.perform({ do: 'remove', group: 'trip', peer: bob.id, now });
  expect([await remove(false), trip.people.length, await remove(true)]).toEqual([['Cat'], 3, []]);
  await source.perform({ do: 'mute', group: 'trip', peer: cat.id, on: true });
  expect(trip.people.filter(({ muted }) => muted).map(({ name }) => name)).toEqual(['Cat']);
  await source.perform({ do: 'backup' });
  expect([await source.perform({ do: 'revoke', id: ann.me.backups[0]!.id }), ann.me.backups]).toEqual([[], []]);
  await source.perform({ do: 'leave', group: 'trip' });
  source.close();
  expect(ann.groups).toEqual([]);
});

function profileOf(source: NodeBackend): ProfileView | undefined {
  let me: ProfileView | undefined;
  source.read((line) => line.is === 'all' && (me = line.me))();
  return me;
}

test('the page shows a restore until the user confirms it, also after a new backup', async () => {
  const friends = new Friends();
  const lost = await friends.node('Ann');
  const backup = await lost.me.backup();
  await lost.close();
  const laptop = await friends.node('laptop', { backup });
  const source = await sourceOf(laptop);
  await source.perform({ do: 'backup' });
  await source.ready();
  expect(profileOf(source)?.restored?.isConfirmed).toBe(false);
  await source.perform({ do: 'confirm-restore' });
  await source.ready();
  source.close();
  expect([laptop.me.restored?.isConfirmed, profileOf(source)?.restored]).toEqual([true, undefined]);
});

test('the page names what a backup would lack, and saves it when forced', async () => {
  const laptop = await start();
  await send(await laptop.group('album'), 'scan.jpg', 3);
  const phone = await start({ link: await laptop.me.link({ confirm: () => true }) });
  await next((await phone.group('album')).history$, ({ length }) => length === 1);
  await laptop.close();
  const source = await sourceOf(phone);
  expect([await source.perform({ do: 'backup' }), phone.me.backups]).toEqual([['album/file/scan.jpg'], []]);
  expect(await source.perform({ do: 'backup', force: true })).toHaveProperty('words');
  source.close();
});
