/** A group that the first version made goes on with the rules of today. */
import { afterEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { firstValueFrom, NEVER } from 'rxjs';
import { GroupShell } from '../../../src/groups/core/group-shell.ts';
import { hasV1Format, UPGRADE_TEXT } from '../../../src/groups/messages/upgrade-notice.ts';
import type { Group, HearsayNode } from '../../../src/index.ts';
import { openDoc } from '../../../src/integrations/yjs/index.ts';
import type { Remains } from '../../support/nodes.ts';
import { FIRST, versionOf } from '../../support/version.ts';
import { Circle, Member } from '../support/circle.ts';
import { crashed, Friends, history, linesOf, people } from '../support/friends.ts';

/** A group with the first rules, until it moves. */
class OldCircle extends Circle {
  hasMoved = false;

  override get rules(): number {
    return this.hasMoved ? 2 : 1;
  }

  override get began(): number | undefined {
    return this.hasMoved ? 1 : undefined;
  }

  move(...members: readonly Member[]): void {
    this.hasMoved = true;
    for (const member of members) member.restart();
    this.pass(10_000);
  }
}

/** Ann has a laptop and a phone. She has let in Bob and Mal, and removed Mal. Bob has let in Cat. */
function friends(): { circle: OldCircle; ann: Member; phone: Member; bob: Member; cat: Member; mal: Member } {
  const circle = new OldCircle('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = circle.members as [Member, Member, Member];
  const phone = circle.join('Ann', ann);
  const cat = new Member(circle, 'Cat', ann.identity.id);
  bob.act((core) => core.membership.admit(cat.identity.id, false, 'Cat'));
  circle.members.push(cat);
  cat.connect();
  circle.pass(10_000);
  for (const member of [mal, bob, ann, cat]) {
    circle.nowMs += 1_000;
    member.say(`I am ${member.name}`);
  }
  ann.act((core) => core.membership.remove([mal.identity.id]));
  circle.pass(10_000);
  return { circle, ann, phone, bob, cat, mal };
}

test('everybody has the same people and the same history as before, and so has a newcomer', () => {
  const { circle, ann, phone, bob, cat, mal } = friends();
  mal.disconnect();
  const before = [ann.people, ann.texts];
  circle.move(ann, phone, bob, cat);
  for (const member of [ann, phone, bob, cat]) expect([member.people, member.texts]).toEqual(before);
  cat.say('here we are');
  const dan = circle.join('Dan');
  circle.pass(10_000);
  const all = ['I am Mal', 'I am Bob', 'I am Ann', 'I am Cat', 'here we are'];
  for (const member of [ann, phone, bob, cat, dan]) expect(member.texts).toEqual(all);
  expect(dan.people).toEqual(expect.arrayContaining(before[0] as unknown[]));
});

test('a device that has yet to update is still one of the person’s devices', () => {
  const { circle, ann, phone, bob, cat } = friends();
  phone.disconnect();
  const before = ann.people;
  circle.move(ann, bob, cat);
  expect(bob.people).toEqual(before);
});

test('now the second device can remove the first, and who was removed before stays out', () => {
  const { circle, ann, phone, bob, cat, mal } = friends();
  circle.move(ann, phone, bob, cat, mal);
  mal.say('I am still here');
  expect(phone.act((core) => core.membership.remove([ann.identity.id]))).toBe(false);
  circle.pass(10_000);
  bob.say('without the laptop');
  const inside = phone.people.filter(({ isIn }) => isIn).flatMap((person) => person.inside);
  expect(inside.sort()).toEqual([phone, bob, cat].map(({ identity }) => identity.id).sort());
  expect(phone.texts).toEqual(['I am Mal', 'I am Bob', 'I am Ann', 'I am Cat', 'without the laptop']);
  for (const member of [ann, mal]) expect(member.texts).not.toContain('without the laptop');
});

test('what somebody without an update writes later stands among the messages of that time, and words stay words', () => {
  const { circle, ann, phone, bob, cat } = friends();
  const old = new Map(cat.saved);
  cat.disconnect();
  circle.move(ann, phone, bob);
  bob.say('here we are');
  circle.nowMs += 60_000;
  // Cat still writes in the old group, and a member brings it here.
  circle.hasMoved = false;
  cat.saved = old;
  cat.start();
  cat.say('where are you?');
  const entries = cat.entries.filter(({ author }) => author === cat.identity.id);
  circle.hasMoved = true;
  ann.act((core) => core.bring([], entries));
  circle.nowMs += 60_000;
  bob.say('This group has moved. Update hearsay.');
  for (const member of [ann, phone, bob])
    expect(member.texts.slice(-3)).toEqual(['here we are', 'where are you?', 'This group has moved. Update hearsay.']);
  expect(ann.entries.filter((entry) => entry.data === UPGRADE_TEXT && hasV1Format(entry))).toEqual([]);
});

const olds: HearsayNode[] = [];
afterEach(() => Promise.all(olds.splice(0).map((node) => node.close())));

test('one person’s devices have the group once, and either of them can go for good', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: 'memory://ann' };
  const first = await createNode({ ...remains, transports: [network.network.memory.transport('ann')], name: 'Ann' });
  await first.group('trip');
  await first.close();
  const laptop = await network.node('Ann', {}, remains);
  const trip = await laptop.group<string>('trip');
  const bob = await (await network.node('Bob')).accept<string>(await trip.invite());
  const link = await laptop.me.link({ confirm: () => true });
  const off = await network.node('phone', { name: 'Ann', link });
  const devices = (count: number): Promise<unknown> =>
    people(bob, (all) => all.some(({ name, devices: { length } }) => name === 'Ann' && length === count));
  await devices(2);
  await off.close();
  await trip.renew();
  await trip.send('here we are');
  const phone = await network.node('phone', { name: 'Ann' }, off.remains);
  await history(await phone.group('trip'), ({ length }) => length === 1);
  expect([laptop.groups, phone.groups]).toEqual([['trip'], ['trip']]);
  expect(await phone.me.remove(laptop.id)).toEqual([]);
  await devices(1);
});

test('a friend can come in after a restart, although the app has not opened the group and somebody has yet to follow', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: 'memory://ann' };
  const first = await createNode({ ...remains, transports: [network.network.memory.transport('ann')], name: 'Ann' });
  await first.group('trip');
  await first.close();
  const ann = await network.node('Ann', {}, remains);
  const trip = await ann.group<string>('trip');
  const bob = await network.node('Bob');
  await bob.accept(await trip.invite());
  await bob.close();
  await trip.renew();
  const link = await trip.invite();
  await ann.close();
  await network.node('Ann', {}, remains);
  const cat = await (await network.node('Cat')).accept<string>(link);
  expect(cat.people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob', 'Cat']);
});

test('a node that ended while its group moved lets a friend in before the app opens the group', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: 'memory://ann' };
  const first = await createNode({ ...remains, transports: [network.network.memory.transport('ann')], name: 'Ann' });
  await (await first.group<string>('trip')).send('I have the tickets');
  await first.close();
  const ann = await network.node('Ann', {}, remains);
  const trip = await ann.group<string>('trip');
  const link = await trip.invite();
  const { adopt } = GroupShell.prototype;
  const begun = new Promise<void>((resolve) => {
    GroupShell.prototype.adopt = () => {
      resolve();
      return firstValueFrom(NEVER);
    };
  });
  void trip.renew().catch(() => undefined);
  await begun;
  GroupShell.prototype.adopt = adopt;
  const again = await network.node('Ann', {}, await crashed(ann));
  const cat = await (await network.node('Cat')).accept<string>(link);
  expect(await history(cat, ({ length }) => length === 1)).toEqual(['Ann: I have the tickets']);
  await (await again.group<string>('trip')).send('here we are');
  expect(await history(cat, ({ length }) => length === 2)).toEqual(['Ann: I have the tickets', 'Ann: here we are']);
});

test('all who have today’s version follow one member, and the others read that they have to update', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const { openDoc: openOldDoc } = await versionOf(FIRST, 'yjs');
  const startOld = async (name: string): Promise<[HearsayNode, Remains]> => {
    const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: `memory://${name}` };
    const node = await createNode({ ...remains, transports: [network.network.memory.transport(name)], name });
    olds.push(node);
    return [node, remains];
  };
  const update = async (node: HearsayNode, name: string, remains: Remains): Promise<Group<string>> => {
    await node.close();
    return (await network.network.node(name, { name }, remains)).group<string>('trip');
  };
  const [first, anns] = await startOld('Ann');
  await (await first.group<string>('trip')).send('I have the tickets');
  const ann = await update(first, 'Ann', anns);
  const [danNode, dans] = await startOld('Dan');
  const dan = await danNode.accept<string>(await ann.invite());
  const [bobNode, catNode] = [await network.node('Bob'), await network.node('Cat')];
  const bob = await bobNode.accept<string>(await ann.invite());
  const cat = await catNode.accept<string>(await ann.invite());
  const list = openDoc(bob).getArray<string>('list');
  openDoc(ann).getArray('list').push(['milk']);
  await cat.send('I am off');
  const heard: string[] = [];
  bob.messages$.subscribe(({ data }) => heard.push(data));
  await history(bob, ({ length }) => length === 2);
  await catNode.close();

  await Promise.all([ann.renew(), bob.renew()]);
  await history(dan, (lines) => lines.includes('Ann: This group has moved. Update hearsay.'));
  await ann.send('here we are');
  await history(bob, ({ length }) => length === 3);
  await dan.send('where are you?');
  const said = ['Ann: I have the tickets', 'Cat: I am off', 'Dan: where are you?', 'Ann: here we are'];
  expect((await history(ann, ({ length }) => length === 4)).sort()).toEqual([...said].sort());
  expect(linesOf(dan)).not.toContain('Ann: here we are');
  openOldDoc(dan).getArray('list').push(['tea']);

  // Cat was away, and Dan updates.
  const again = await (await network.again(catNode, 'Cat')).group<string>('trip');
  const updated = await update(danNode, 'Dan', dans);
  await again.send('I am back');
  for (const group of [ann, bob, again, updated]) {
    expect([...(await history(group, ({ length }) => length === 5))].sort()).toEqual(
      [...said, 'Cat: I am back'].sort(),
    );
    expect(await people(group, ({ length }) => length === 4)).toEqual(['Ann', 'Bob', 'Cat', 'Dan']);
  }
  expect(heard.sort()).toEqual([...said, 'Cat: I am back'].map((line) => line.replace(/^\w+: /, '')).sort());
  openDoc(updated);
  while (list.length < 2) await new Promise((resolve) => list.doc!.once('update', resolve));
  expect(list.toJSON().sort()).toEqual(['milk', 'tea']);
});
