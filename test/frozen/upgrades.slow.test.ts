/** Groups that have changed their protocol, under an earlier release or now. */
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { readBackup } from '../../scripts/freeze/backups.ts';
import type { FrozenGroups } from '../../scripts/freeze/scenes/groups.ts';
import { EARLY_PLAN, upgrades, type FrozenUpgrades } from '../../scripts/freeze/scenes/upgrades.ts';
import { linesOf, namesOf, openText, viewOfGroup } from '../../scripts/freeze/views.ts';
import { DEFAULT_NODE_LIMITS } from '../../src/base/limits.ts';
import { shownGroupOf } from '../../src/extensions/groups/api/group-internals.ts';
import { GROUPS, type SavedGroup } from '../../src/extensions/groups/invites/group-registry-agent.ts';
import { contextOf, topicOf } from '../../src/extensions/groups/keys/group-credentials.ts';
import { hasValidSignature } from '../../src/extensions/groups/keys/keyring.ts';
import { moveV1Groups } from '../../src/extensions/groups/lifecycle/from-v1/find-v1-groups.ts';
import type { HearsayNode } from '../../src/index.ts';
import * as yjs from '../../src/integrations/yjs/index.ts';
import { dataIn } from '../../src/marks/payload-cbor-codec.ts';
import { openStore } from '../../src/store/open-store.ts';
import { expectSoon, openFixture, releasesOf, stored } from './open-fixture.ts';

describe.each(releasesOf(upgrades))('upgrades of $name', ({ name, minor }) => {
  /** All devices have the same history and the same names. */
  async function expectGroups(node: HearsayNode, { groups }: FrozenUpgrades, more: readonly string[] = []) {
    for (const [title, { protocol, view }] of Object.entries(groups)) {
      const group = await stored(node, title);
      const plan = openText(yjs, group, 'plan');
      const names = view.people.map((person) => person.split(' ')[0]);
      await expectSoon(
        () => [title, group.protocolVersion, linesOf(group), namesOf(group), plan.toString()],
        [title, Math.max(2, protocol), [...view.history, ...more], names, EARLY_PLAN],
      );
    }
  }

  test('each device has all alone, the groups go on, and each has all after a restart', async () => {
    const { nodes, expected } = openFixture<FrozenUpgrades>(name, 'upgrades');
    const titles = Object.keys(expected.groups);
    for (const host of ['ann', 'bob']) {
      const node = await nodes.start(host);
      await expectGroups(node, expected);
      if (host === 'bob')
        for (const [title, { view }] of Object.entries(expected.groups))
          expect(await viewOfGroup(await stored(node, title), minor)).toEqual(view);
      await nodes.stop(host);
    }

    // The phone has never opened the document.
    const alone = await nodes.start('bob-phone');
    for (const [title, { view }] of Object.entries(expected.groups))
      expect(await viewOfGroup(await stored(alone, title), minor)).toMatchObject({
        people: view.people,
        stamps: view.stamps,
      });
    await nodes.stopAll();

    const [ann, bob, phone] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('bob-phone')];
    for (const title of titles) await (await stored(phone, title)).send('three');
    for (const node of [ann, bob]) await expectGroups(node, expected, ['Bob: three']);
    expect([bob, phone].map(({ groups }) => groups.toSorted())).toEqual([titles.toSorted(), titles.toSorted()]);
    if (expected.hasLeft) {
      const left = await stored(ann, 'left');
      await expectSoon(() => [linesOf(left), namesOf(left)], [['Ann: one', 'Bob: goodbye'], ['Ann']]);
    }
    await nodes.stopAll();

    for (const host of ['ann', 'bob']) {
      await expectGroups(await nodes.start(host), expected, ['Bob: three']);
      await nodes.stop(host);
    }
  });

  test('the backup has all groups alone, and is heard in them', async () => {
    const { nodes, expected } = openFixture<FrozenUpgrades>(name, 'upgrades');
    const restored = await nodes.start('bob-restored', { backup: readBackup(nodes.folder, 'bob') });
    await expectGroups(restored, expected);
    const ann = await nodes.start('ann');
    for (const title of Object.keys(expected.groups)) await (await stored(restored, title)).send('three');
    await expectGroups(ann, expected, ['Bob: three']);
    await nodes.stopAll();
    await expectGroups(await nodes.start('bob-restored'), expected, ['Bob: three']);
  });
});

test('a device from a backup with a v1 group is admitted in the signing context of v2', async () => {
  const { nodes } = openFixture('0.12', 'upgrades');
  const restored = await nodes.start('bob-restored', { backup: readBackup(nodes.folder, 'bob') });
  const { members, core } = shownGroupOf(await stored(restored, 'v1')).shell;
  const context = contextOf(core.map.credentials);
  const isValid = Array.from(members.signed(false).values(), (one) => hasValidSignature([context], one));
  expect(new Set(isValid)).toEqual(new Set([true]));
});

test('the copies of v1 groups that 0.12 has left unfinished are completed', async () => {
  const { nodes } = openFixture('0.12', 'unfinished-copies');
  const [lines, names] = [
    ['Ann: one', 'Bob: late', 'Cat: two'],
    ['Ann', 'Bob', 'Cat', 'Dan'],
  ];
  const groups = {
    renewed: [2, lines, names],
    upgraded: [3, lines, names],
    uncopied: [2, ['Ann: one'], ['Ann', 'Bob']],
    merged: [3, ['Ann: alone'], ['Ann', 'Cat']],
    unmerged: [3, ['Ann: alone'], ['Ann', 'Cat']],
  };
  for (let starts = 0; starts < 2; starts += 1) {
    const ann = await nodes.start('ann');
    for (const [title, contents] of Object.entries(groups)) {
      const group = await stored(ann, title);
      await expectSoon(
        () => [title, group.protocolVersion, linesOf(group).sort(), namesOf(group)],
        [title, ...contents],
      );
    }
    const plan = openText(yjs, await stored(ann, 'uncopied'), 'plan');
    await expectSoon(() => plan.toString(), EARLY_PLAN);
    // The key needs the secret of Bob's removal.
    expect(shownGroupOf(await stored(ann, 'renewed')).shell.core.ring.current).toBeDefined();
    await nodes.stopAll();
  }
});

test('the move from v1 tells a finished merge of 0.12 from an unfinished one', async () => {
  const { nodes } = openFixture('0.12', 'unfinished-copies');
  const store = await openStore({ dir: join(nodes.folder, 'ann') }, DEFAULT_NODE_LIMITS, Date.now);
  await moveV1Groups(store);
  const records = await store.readValues(GROUPS, ['group/merged', 'group/unmerged']);
  await store.close();
  expect(records.map((record) => (dataIn(record) as SavedGroup).before?.isCopied)).toEqual([true, false]);
});

test('a v1 topic that 0.12 had yet to erase does not overwrite the v2 topic, which serves older backups', async () => {
  const { nodes } = openFixture('0.12', 'unerased-v1');
  const store = await openStore({ dir: join(nodes.folder, 'ann') }, DEFAULT_NODE_LIMITS, Date.now);
  const { before } = dataIn((await store.readValues(GROUPS, ['group/trip']))[0]) as SavedGroup;
  const statements = async () => dataIn((await store.readValues(topicOf(before!), ['roll']))[0]);
  const frozen = await statements();
  await moveV1Groups(store);
  const moved = await statements();
  await store.close();
  expect([before!.before, moved]).toEqual([expect.anything(), frozen]);

  const trip = await stored(await nodes.start('ann'));
  expect([trip.protocolVersion, linesOf(trip), namesOf(trip)]).toEqual([3, ['Ann: one'], ['Ann', 'Bob']]);
});

describe.each([2, 3])('a group of 0.1 under protocol v%i', (protocol) => {
  test("keeps its founder's name, and another member's invite and removal, through a restart alone", async () => {
    const { nodes, expected } = openFixture<FrozenGroups>('0.1', 'groups');
    const trip = await stored(await nodes.start('bob'));
    if (protocol === 3) await trip.upgrade();
    expect([linesOf(trip), namesOf(trip)]).toEqual([expected.views.bob.history, ['Ann', 'Bob', 'Cat']]);
    await (await (await nodes.start('dan')).accept(await trip.invite())).send('hello');
    await expectSoon(() => linesOf(trip).at(-1), 'Dan: hello');
    await trip.remove(trip.people.find(({ name }) => name === 'Cat')!.id, { force: protocol === 2 });
    const view = await viewOfGroup(trip, 3);
    await nodes.stopAll();

    const again = await stored(await nodes.start('bob'));
    expect([again.protocolVersion, namesOf(again)]).toEqual([protocol, ['Ann', 'Bob', 'Dan']]);
    expect(await viewOfGroup(again, 3)).toEqual(view);
  });
});
