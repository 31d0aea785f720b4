/** The files of a message that was taken back leave all disks, unless something else needs them. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import * as today from '../../../../src/index.ts';
import type { HearsayNode } from '../../../../src/index.ts';
import { openDoc } from '../../../../src/integrations/yjs/index.ts';
import { befriend, next } from '../../../support/nodes.ts';
import { pause, until } from '../../../support/until.ts';
import { Devices, GONE, photo, share, type Trip } from './take-back.ts';
import { foundingUnder } from '../support/under-v2.ts';

async function takeBack(from: Trip, to: Trip, id: string): Promise<void> {
  await from.takeBack(id);
  await next(to.history$, (messages) => messages.every((message) => message.id !== id));
}

test('the files of all versions of a message go on every member, and one that another message has goes with that', async () => {
  const devices = new Devices();
  const { ann, bob, hers, his } = await devices.pair();
  const [first, edited, quoted] = [
    await hers.attach(photo(1)),
    await hers.attach(photo(2)),
    await hers.attach(photo(3)),
  ];
  const id = await share(hers, his, first, quoted);
  await hers.edit(id, [edited, quoted]);
  await his.file(edited).blob();
  const quote = await share(his, hers, quoted);
  await takeBack(hers, his, id);
  for (const group of [hers, his]) {
    await expect(group.file(first).blob()).rejects.toMatchObject(GONE);
    await expect(group.file(edited).path()).rejects.toMatchObject(GONE);
    expect((await group.file(quoted).blob()).size).toBe(40_000);
  }
  await takeBack(his, hers, quote);
  await Promise.all([ann.close(), bob.close()]);
  for (const name of ['ann', 'bob']) expect(devices.has(name, first, edited, quoted)).toEqual([false, false, false]);
});

test.each([
  { kind: 'message', groupProtocol: 3 },
  { kind: 'edit', groupProtocol: 3 },
  { kind: 'message', groupProtocol: 2 },
] as const)(
  'the file of a void $kind of protocol v$groupProtocol goes with a take-back, at its author and at a member who restarted',
  async ({ kind, groupProtocol }) => {
    const devices = new Devices();
    const open = async (name: string): Promise<[HearsayNode, Trip]> => {
      const node = foundingUnder(groupProtocol, await devices.start(name, today, { storeForFriends: false }));
      return [node, await node.group('trip')];
    };
    let [ann, hers] = await open('ann');
    let [bob, cat] = [await devices.start('bob'), await devices.start('cat')];
    let his: Trip = await bob.accept(await hers.invite());
    let cats: Trip = await cat.accept(await his.invite());
    let id = await share(his, hers);
    await ann.close();
    const file = await his.attach(photo(1));
    if (kind === 'edit') await his.edit(id, [file]);
    else id = await share(his, cats, file);
    const isShown = (messages: Trip['history']): boolean => messages.some(({ data }) => data.length > 0);
    await next(cats.history$, isShown);
    await cats.file(file).blob();
    await Promise.all([bob.close(), cat.close()]);

    [ann, hers] = await open('ann');
    await hers.upgrade();
    await hers.setRole(bob.id, 'reader', { force: true });
    [bob, his] = await open('bob');
    [cat, cats] = await open('cat');
    for (const group of [his, cats]) {
      await next(group.people$, (people) => people.some(({ role }) => role === 'reader'));
      await next(group.history$, (messages) => !isShown(messages));
    }
    await cat.close();
    await his.takeBack(id);
    expect(devices.has('bob', file)).toEqual([false]);
    await hers.send([]);
    [cat, cats] = await open('cat');
    await next(cats.history$, (messages) => messages.some(({ from }) => from.id === ann.id));
    await expect(cats.file(file).blob()).rejects.toMatchObject(GONE);
    await cat.close();
    expect(devices.has('cat', file)).toEqual([false]);
  },
);

test('a call that waits for the file ends when its message is taken back', async () => {
  const { hers, his } = await new Devices().pair();
  const nobodys = { file: `${'0'.repeat(64)}-9`, size: 9, name: 'a', type: '', key: 'k'.repeat(43) };
  await hers.send([nobodys]);
  await next(his.messages$);
  const waiting = expect(his.file(nobodys).blob()).rejects.toMatchObject(GONE);
  await next(his.file(nobodys).progress$);
  await hers.takeBack(hers.history[0]!.id);
  await waiting;
});

test('the old attachment cannot be sent again, and a new one of the same file survives, also a restart', async () => {
  const devices = new Devices();
  const { ann, hers, his } = await devices.pair();
  const wrong = await hers.attach(photo(1));
  const id = await share(hers, his, wrong);
  const again = await hers.attach(photo(1));
  await takeBack(hers, his, id);
  await expect(hers.send([wrong])).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
  await ann.close();
  await share(await (await devices.start('ann')).group('trip'), his, again);
});

test('a file stays that a document has, or that this device attached and only somebody else took back', async () => {
  const devices = new Devices();
  const { ann, hers, his } = await devices.pair();
  const [pinned, lent] = [await hers.attach(photo(1)), await hers.attach(photo(2))];
  openDoc(hers, 'board').getMap('cards').set('photo', pinned);
  await takeBack(hers, his, await share(hers, his, pinned));
  await takeBack(his, hers, await share(his, hers, lent));
  await ann.close();
  expect(devices.has('ann', pinned, lent)).toEqual([true, true]);
});

test('a keeper deletes the file, also if it was taken back while the keeper was away, and before a restart', async () => {
  const devices = new Devices();
  const { ann, hers, his } = await devices.pair();
  let cat = await devices.start('cat');
  await befriend(cat, ann);
  const id = await share(hers, his, await hers.attach(photo(1)));
  await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true);
  await cat.close();
  expect(await devices.keptBytes('cat')).toBeGreaterThan(40_000);
  await hers.takeBack(id);
  await ann.close();
  cat = await devices.start('cat');
  const again = await (await devices.start('ann')).group('trip');
  await next(again.keepers$, ([keeper]) => keeper?.hasAll === true);
  await cat.close();
  expect(await devices.keptBytes('cat')).toBeLessThan(10_000);
});

test('the file of a pruned message goes with its take-back, at the members and at a keeper', async () => {
  const devices = new Devices();
  const { ann, hers, his } = await devices.pair({ retention: { messages: 1 } });
  const cat = await devices.start('cat');
  await befriend(cat, ann);
  const file = await hers.attach(photo(1));
  const id = await share(hers, his, file);
  await share(hers, his);
  await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true);
  await until(() => hers.history.length === 1, pause);
  await hers.takeBack(id);
  await until(() => !['ann', 'bob'].some((name) => devices.has(name, file)[0]), pause);
  await share(hers, his);
  await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true);
  await cat.close();
  expect(await devices.keptBytes('cat')).toBeLessThan(20_000);
});

test('the file of a revoked message leaves the disk of a member who had loaded it', async () => {
  const devices = new Devices();
  const { ann, bob, hers, his } = await devices.pair();
  const cat = await devices.start('cat');
  const cats: Trip = await cat.accept(await hers.invite());
  await next(his.people$, (people) => people.filter(({ online }) => online).length === 3);
  await befriend(cat, bob);
  await ann.close();
  const file = await cats.attach(photo(1));
  await share(cats, his, file);
  await Promise.all([bob.close(), cat.close()]);
  await (await (await devices.start('ann')).group('trip')).remove(cat.id, { revoke: true });
  await (await devices.start('bob')).group('trip');
  await until(() => !devices.has('bob', file)[0], pause);
  expect(devices.has('cat', file)).toEqual([true]);
});

test("a document that gets another group's attachment raises not-saved", async () => {
  const ann = await new Devices().start('ann');
  const [album, trip] = [await ann.group('album'), await ann.group('trip')];
  openDoc(trip)
    .getMap('card')
    .set('photo', await album.attach(photo(1), { name: 'view.jpg' }));
  expect(await next(trip.events$, () => true)).toEqual({
    name: 'not-saved',
    reason: expect.stringContaining('view.jpg'),
  });
});

test('a file that 0.2 left on disk after its take-back goes at the next start, although the app shows only the latest', async () => {
  const devices = new Devices();
  const old = foundingUnder(2, await devices.start('ann'));
  const before: Trip = await old.group('trip');
  const wrong = await before.attach(photo(1));
  await before.send([wrong]);
  const [folder, copy] = [join(devices.dirOf('ann'), 'files'), devices.dirOf('copy')];
  cpSync(folder, copy, { recursive: true });
  await before.takeBack(before.history[0]!.id);
  await before.send([]);
  // 0.2 noted no deletions.
  const { shell } = implementationOf(before) as GroupHandle;
  const notes = [...shell.savedKeys('erased/'), 'spent'].map((key) => [key, undefined] as const);
  await shell.command((core) => core.save(Object.fromEntries(notes)));
  await old.close();
  cpSync(copy, folder, { recursive: true });
  expect(devices.has('ann', wrong)).toEqual([true]);
  const ann = await devices.start('ann');
  await expect((await ann.group('trip', { latest: 1 })).file(wrong).blob()).rejects.toMatchObject(GONE);
  await ann.close();
  expect(devices.has('ann', wrong)).toEqual([false]);
});
