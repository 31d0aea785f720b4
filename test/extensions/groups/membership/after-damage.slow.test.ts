/** Removals and leaves on a node whose directory is damaged afterwards. */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { Group, HearsayNode, NodeEvent } from '../../../../src/index.ts';
import type { Node } from '../../../../src/full/node.ts';
import { withChecksum } from '../../../../src/store/database/checksum.ts';
import { befriend, newRemains, next, type Remains } from '../../../support/nodes.ts';
import { turn, until } from '../../../support/until.ts';
import { yes } from '../../devices/two-devices.ts';
import { Friends, history, linesOf, people } from '../support/friends.ts';

const root = mkdtempSync(join(tmpdir(), 'groups-after-damage-'));
afterAll(() => rmSync(root, { recursive: true }));

const namesIn = (group: Group<string>): string[] => group.people.map(({ name }) => name).sort();

/** Ann has a directory, and a group with Bob and Cat. Damage hits all that she writes after {@link restart}. */
async function scene(version?: 2 | 3) {
  const friends = new Friends(version);
  const dir = mkdtempSync(join(root, 'ann-'));
  const [db, earlier] = [join(dir, 'db'), `${dir}-db`];
  const { identity, listen } = newRemains('ann');
  const events: NodeEvent['type'][] = [];
  const start = async () => {
    const node = await friends.node('Ann', { dir }, { identity, listen } as Remains);
    node.events$.subscribe(({ type }) => events.push(type));
    await turn();
    return node;
  };
  const restart = async (node: HearsayNode) => {
    await node.close();
    cpSync(db, earlier, { recursive: true });
    return start();
  };
  const zero = (files: RegExp) => (): void => {
    for (const name of readdirSync(db).filter((one) => files.test(one))) {
      const before = existsSync(join(earlier, name)) ? readFileSync(join(earlier, name)) : [];
      const zeroed = readFileSync(join(db, name)).map((byte, at) => (byte === before[at] ? byte : 0));
      writeFileSync(join(db, name), zeroed);
    }
  };
  const harms = {
    'zeros in the journal': zero(/^journal-/),
    "zeros in LevelDB's log": zero(/\.log$/),
    'zeros in both': zero(/^journal-|\.log$/),
    'a database that has gone back': (): void => {
      rmSync(db, { recursive: true });
      cpSync(earlier, db, { recursive: true });
    },
  };
  const [ann, bob, cat] = [await start(), await friends.node('Bob'), await friends.node('Cat')];
  const trip = await ann.group<string>('trip');
  const [atBob, atCat] = [await bob.accept<string>(await trip.invite()), await cat.accept<string>(await trip.invite())];
  await trip.send('for all');
  for (const group of [atBob, atCat]) await history(group, (lines) => lines.length === 1);
  return { friends, dir, events, start, restart, harms, ann, bob, cat, atBob, atCat };
}

const LOSSES = ['zeros in both', 'a database that has gone back'] as const;
const HARMS = ['zeros in the journal', "zeros in LevelDB's log", ...LOSSES] as const;

describe.each(HARMS)('after %s', (harm) => {
  test('a member who was removed while offline stays out, and learns of it', async () => {
    const { friends, events, start, restart, harms, ann, bob, cat } = await scene();
    await cat.close();
    const before = await restart(ann);
    const trip = await before.group<string>('trip');
    await trip.remove(cat.id);
    for (let line = 0; line < 10; line += 1) await trip.send(`line ${line}`);
    await Promise.all([before.close(), bob.close()]);
    harms[harm]();

    const atCat = await (await friends.again(cat, 'Cat')).group<string>('trip');
    const after = await start();
    const again = await after.group<string>('trip');
    expect([namesIn(again), after.pals.isTrustLost()]).toEqual([['Ann', 'Bob'], false]);
    if (linesOf(again).length < 11) expect(events).toContain('damaged');
    await again.send('not for Cat');
    await people(atCat, (all) => !all.some(({ me }) => me));
    await history(await (await friends.again(bob, 'Bob')).group('trip'), (lines) => lines.includes('Ann: not for Cat'));
    expect(linesOf(atCat)).toEqual(['Ann: for all']);
  });
});

describe.each(LOSSES)('after %s', (harm) => {
  test('a new message takes no number of a lost one', async () => {
    const { friends, start, restart, harms, ann, bob, cat, atBob } = await scene();
    await cat.close();
    const before = await restart(ann);
    await (await before.group<string>('trip')).send('lost');
    await history(atBob, (lines) => lines.length === 2);
    const lost = atBob.history[1]!.id;
    await Promise.all([before.close(), bob.close()]);
    harms[harm]();

    const trip = await (await start()).group<string>('trip');
    await trip.send('new');
    expect(linesOf(trip)).toEqual(['Ann: for all', 'Ann: new']);
    expect(trip.history[1]!.id).not.toBe(lost);
    for (const group of [trip, await (await friends.again(bob, 'Bob')).group<string>('trip')])
      expect((await history(group, (lines) => lines.length === 3)).sort()).toEqual([
        'Ann: for all',
        'Ann: lost',
        'Ann: new',
      ]);
  });

  test('a removal stays that followed an upgrade', async () => {
    const { start, restart, harms, ann, bob, cat } = await scene(2);
    await Promise.all([bob.close(), cat.close()]);
    const before = await restart(ann);
    const trip = await before.group<string>('trip');
    await trip.upgrade();
    await trip.remove(cat.id);
    await before.close();
    harms[harm]();

    const again = await (await start()).group<string>('trip');
    expect([again.protocolVersion, namesIn(again), linesOf(again)]).toEqual([3, ['Ann', 'Bob'], ['Ann: for all']]);
  });

  test('a removed device of the user stays out', async () => {
    const { friends, start, restart, harms, ann, bob, cat } = await scene();
    const phone = await friends.node('phone', { link: await ann.me.link(yes) });
    await people(await ann.group('trip'), (all) => all.some(({ devices }) => devices.includes(phone.id)));
    await Promise.all([phone.close(), bob.close(), cat.close()]);
    const before = await restart(ann);
    await before.me.remove(phone.id);
    await before.close();
    harms[harm]();

    const after = await start();
    expect(after.me.devices.map(({ id }) => id)).toEqual([ann.id]);
    expect((await after.group('trip')).people.flatMap(({ devices }) => devices)).not.toContain(phone.id);
  });

  test("a friend's removed device stays removed", async () => {
    const { friends, start, restart, harms, ann, bob } = await scene();
    await bob.pals.redeem(await ann.pals.invite());
    const phone = await friends.node('phone', { link: await bob.me.link(yes) });
    await until(() => ann.pals.targets().includes(phone.id));
    await phone.close();
    const before = await restart(ann);
    await bob.me.remove(phone.id);
    await until(() => !before.pals.targets().includes(phone.id));
    await Promise.all([before.close(), bob.close()]);
    harms[harm]();

    const after = await start();
    expect((implementationOf(after) as Node)['part'].isRemoved(phone.id)).toBe(true);
  });
});

test.each([true, false])('a group that was left stays left, with members online: %s', async (isOnline) => {
  const { friends, start, restart, harms, ann, bob, cat } = await scene();
  if (!isOnline) await Promise.all([bob.close(), cat.close()]);
  const before = await restart(ann);
  await (await before.group('trip')).leave();
  await Promise.all([before.close(), bob.close()]);
  harms['a database that has gone back']();

  const after = await start();
  expect(after.groups).toEqual([]);
  expect(namesIn(await after.group('trip'))).toEqual(['Ann']);
  await people(await (await friends.again(bob, 'Bob')).group('trip'), (all) => all.every(({ name }) => name !== 'Ann'));
});

test('a device does not join a group again that it has left to another device of the user', async () => {
  const { friends, start, restart, harms, ann } = await scene();
  const phone = await friends.node('phone', { link: await ann.me.link(yes) });
  await people(await ann.group('trip'), (all) => all.some(({ devices }) => devices.includes(phone.id)));
  await until(() => phone.groups.includes('trip'));
  await phone.close();
  const before = await restart(ann);
  await (await before.group('trip')).leave();
  await before.close();
  harms['a database that has gone back']();

  expect((await start()).groups).toEqual([]);
});

test('a keeper brings the restored removal and later messages to a member, and none to the removed one', async () => {
  const { friends, start, restart, harms, ann, bob, cat, atBob, atCat } = await scene();
  const keeper = await friends.node('Kim', { storeForFriends: true });
  const kept = (group: Group<string>) =>
    next(group.keepers$, (all) => all.some(({ id, hasAll }) => id === keeper.id && hasAll));
  for (const node of [ann, bob, cat]) await befriend(keeper, node);
  for (const group of [await ann.group<string>('trip'), atBob, atCat]) await kept(group);
  await Promise.all([bob.close(), cat.close(), keeper.close()]);
  const before = await restart(ann);
  await (await before.group('trip')).remove(cat.id);
  await before.close();
  harms['zeros in both']();

  await friends.node('Kim', { storeForFriends: true }, keeper.remains);
  const after = await start();
  const trip = await after.group<string>('trip');
  await trip.send('not for Cat');
  await kept(trip);
  await after.close();
  const removed = await (await friends.again(cat, 'Cat')).group<string>('trip');
  await kept(removed);
  const member = await (await friends.again(bob, 'Bob')).group<string>('trip');
  await history(member, (lines) => lines.includes('Ann: not for Cat'));
  expect([namesIn(member), linesOf(removed)]).toEqual([['Ann', 'Bob'], ['Ann: for all']]);
});

test("a group's messages do not touch the second copy", async () => {
  const { dir, ann, atBob } = await scene();
  const trip = await ann.group<string>('trip');
  const exchange = async (line: string): Promise<void> => {
    await Promise.all([trip.send(line), atBob.send(line)]);
    for (const group of [trip, atBob])
      await history(group, (lines) => lines.includes(`Ann: ${line}`) && lines.includes(`Bob: ${line}`));
  };
  await exchange('first');
  const { size } = statSync(join(dir, 'db.trust'));
  await exchange('second');
  expect(statSync(join(dir, 'db.trust')).size).toBe(size);
});

test('a group that was left leaves no secret in the second copy', async () => {
  const { dir, ann } = await scene();
  const { secret } = (implementationOf(ann) as Node)['part'].manager!.registry.groups.get('trip')!;
  const hasSecret = (): boolean => readFileSync(join(dir, 'db.trust')).includes(Buffer.from(secret));
  expect(hasSecret()).toBe(true);
  await (await ann.group('trip')).leave();
  await until(() => !hasSecret());
});

test('a copy of the first format, which had no groups, deletes none', async () => {
  const { dir, events, start, ann } = await scene();
  await ann.close();
  const fields = readFileSync(join(dir, 'db.trust')).subarray(0, 49).fill(0, 40, 48);
  writeFileSync(join(dir, 'db.trust'), withChecksum(Buffer.from('hearsay-trust-1'), fields));

  expect(namesIn(await (await start()).group('trip'))).toEqual(['Ann', 'Bob', 'Cat']);
  expect(events).not.toContain('damaged');
});
