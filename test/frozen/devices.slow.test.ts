/** The linked devices and the backups of each release. */
import { describe, expect, test } from '@jest/globals';
import { runLines, runOffers } from '../../scripts/freeze/apps.ts';
import { readBackup } from '../../scripts/freeze/backups.ts';
import { RELAY, type Nodes } from '../../scripts/freeze/nodes.ts';
import {
  deviceOfSecond,
  devices,
  DRAFT,
  movedItem,
  runApps,
  withoutHostname,
  type FrozenDevices,
  type FrozenRestore,
  type UserView,
} from '../../scripts/freeze/scenes/devices.ts';
import { linesOf, openText } from '../../scripts/freeze/views.ts';
import type { HearsayNode, NodeOptions } from '../../src/index.ts';
import * as yjs from '../../src/integrations/yjs/index.ts';
import { expectSoon, openFixture, releasesOf, stored } from './open-fixture.ts';

const HOSTS = ['ann', 'ann-phone'] as const;

async function expectDraft(node: HearsayNode): Promise<void> {
  const draft = openText(yjs, await stored(node, 'notes'), 'draft');
  await expectSoon(() => draft.toString(), DRAFT);
}

describe.each(releasesOf(devices))('devices of $name', ({ name, minor }) => {
  const start = async (nodes: Nodes, host: string, options?: NodeOptions) =>
    runApps(nodes.library, await nodes.start(host, options), minor);

  test('each has all alone, they go on as one user, and each has all after a restart', async () => {
    const { nodes, expected } = openFixture<FrozenDevices>(name, 'devices');
    for (const host of HOSTS) {
      const { node, view } = await start(nodes, host);
      expect(await view()).toEqual(expected.views[host]);
      await expectDraft(node);
      await nodes.stop(host);
    }

    const [ann, phone, bob] = [await start(nodes, 'ann'), await start(nodes, 'ann-phone'), await start(nodes, 'bob')];
    await phone.node.pals.meet(bob.node.id, ['neighbours']);
    await (await phone.node.group('garden')).send('tulips');
    await (await stored(phone.node)).send('again');
    await expectSoon(
      () => [ann.node.pals.targets('neighbours'), ann.node.groups.toSorted()],
      [[bob.node.id], ['garden', 'notes', 'trip']],
    );
    const lines = [...expected.views.ann.groups['trip']!.history, 'Ann: again'];
    for (const [node, title, history] of [
      [bob.node, 'trip', lines],
      [ann.node, 'trip', lines],
      [ann.node, 'garden', ['Ann: tulips']],
    ] as const) {
      const group = await stored(node, title);
      await expectSoon(() => linesOf(group), history);
    }
    await expectSoon(async () => (await phone.view()).config, expected.views.ann.config);
    const view = await ann.view();
    expect(view.devices).toEqual(expected.views.ann.devices);
    await nodes.stopAll();

    expect(await (await start(nodes, 'ann')).view()).toEqual(view);
  });

  test('the backup has all alone, is heard by a friend, and has all after a restart', async () => {
    const { nodes, expected } = openFixture<FrozenDevices>(name, 'devices');
    const restored = await start(nodes, 'ann-restored', { backup: readBackup(nodes.folder, 'ann') });
    // A backup of 0.2 has neither files nor apps.
    const contentsOf = async ({ node, view }: typeof restored) => {
      const histories = await Promise.all(['notes', 'trip'].map(async (title) => linesOf(await stored(node, title))));
      return minor === 2 ? [node.name, node.pals.targets('family'), histories] : partOf(await view());
    };
    const partOf = ({ devices: _devices, groups, ...rest }: UserView) => ({
      ...rest,
      groups: Object.values(groups).map(({ history, stamps, files }) => ({ history, stamps, files })),
    });
    const { ann } = expected.views;
    const histories = Object.values(ann.groups).map(({ history }) => history);
    await expectSoon(() => contentsOf(restored), minor === 2 ? [ann.name, ann.family, histories] : partOf(ann));
    await expectDraft(restored.node);

    const atBob = await stored(await nodes.start('bob'));
    await (await stored(restored.node)).send('restored');
    await expectSoon(() => linesOf(atBob), [...ann.groups['trip']!.history, 'Ann: restored']);
    const contents = await contentsOf(restored);
    await nodes.stopAll();

    expect(await contentsOf(await start(nodes, 'ann-restored'))).toEqual(contents);
  });
});

test('a new backup has an app that last ran under 0.2', async () => {
  const { nodes, expected } = openFixture<FrozenDevices>('0.2', 'devices');
  const backup = await (await nodes.start('ann')).me.backup();
  await nodes.stopAll();
  const { lines, config } = await (
    await runApps(nodes.library, await nodes.start('ann-restored', { backup }), 2)
  ).view();
  expect(expected.views.ann).toMatchObject({ lines, config });
});

test.each(releasesOf(deviceOfSecond))(
  'a device of 0.2 gets the group that $name had hidden from it, and no notice',
  async ({ name }) => {
    const { nodes } = openFixture(name, 'device-of-0.2');
    const phone = await nodes.start('ann-phone');
    expect(phone.me.devices.map((device) => withoutHostname(device.name))).toEqual(['laptop', 'laptop']);
    await nodes.start('ann');
    await expectSoon(() => phone.groups, ['trip']);
    const trip = await stored(phone);
    await expectSoon(() => linesOf(trip), ['Ann: hidden from the phone']);
  },
);

test('a backup of 0.2 is listed at another device, which can revoke it', async () => {
  const { nodes } = openFixture('0.2', 'devices');
  const { me } = await nodes.start('ann-phone');
  expect(me.backups).toHaveLength(1);
  expect([await me.revoke(me.backups[0]!.id), me.backups]).toEqual([[], []]);
});

test('an edit of 0.2 applies to the one of two messages with its number that it meant', async () => {
  const { nodes } = openFixture('0.2', 'forked-edit');
  const both = [await stored(await nodes.start('ann')), await stored(await nodes.start('bob'))];
  const lines = ['Ann: coffee', 'Ann: green tea (edited)'];
  for (const trip of both) await expectSoon(() => linesOf(trip).sort(), lines);
  await nodes.stopAll();
  for (const host of ['ann', 'bob']) {
    expect(linesOf(await stored(await nodes.start(host))).sort()).toEqual(lines);
    await nodes.stop(host);
  }
});

test("a device that 0.9 has restored drops a friend whom the backup's maker has dropped since, and warns of a new label", async () => {
  const { nodes, expected, warnings } = openFixture<FrozenRestore>('0.9', 'restored');
  const [bob, mal] = expected.friends;
  async function start(host: string) {
    const node = await nodes.start(host, { keepers: expected.keepers, outbox: true });
    const { app, say } = await runLines(nodes.library, node);
    return { node, say, isSynced: () => app.status.unconfirmed === 0 && !app.status.isSyncing };
  }
  await nodes.start('relay', RELAY);
  const ann = await start('ann');
  await ann.node.pals.part(mal);
  await ann.node.pals.meet(bob, ['work']);
  await ann.say('without Mal');
  await expectSoon(ann.isSynced, true);
  await nodes.stop('ann');
  const { pals } = (await start('ann-restored')).node;
  await expectSoon(() => [pals.targets().includes(mal), pals.targets('family')], [false, [bob]]);
  await expectSoon(() => warnings.some(({ reason }) => String(reason).includes('later changes of trust')), true);
});

test.each(releasesOf(movedItem))(
  'an item that $name has moved to a new key is edited at its new address',
  async ({ name }) => {
    const { nodes, expected: address } = openFixture<string>(name, 'moved-item');
    const hers = await runOffers(nodes.library, await nodes.start('ann'));
    const his = await runOffers(nodes.library, await nodes.start('bob'));
    const both = () =>
      [hers, his].flatMap((app) => app.items('offer').map((item) => `${item.address} ${item.data.what}`));
    expect(both()).toEqual([`${address} a drill`, `${address} a drill`]);
    await hers.publish('offer', { id: 'drill', what: 'with bits' });
    await expectSoon(both, [`${address} with bits`, `${address} with bits`]);
  },
);
