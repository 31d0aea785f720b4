/**
 * Ann has a laptop, a linked phone and a backup, and has removed a tablet. Her friend Bob is in her group `trip`, and
 * she has blocked Mal.
 */
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { HearsayNode, PeerId } from '../../../src/index.ts';
import { runLines, runList, runOffers } from '../apps.ts';
import { readBackup, saveBackup } from '../backups.ts';
import { befriend, Nodes, RELAY, settle, until, withoutKeeper, type Library } from '../nodes.ts';
import type { Scene } from '../scene.ts';
import { linesOf, openText, sendFile, viewOfGroup, type GroupView } from '../views.ts';

export interface UserView {
  readonly name: string;
  readonly devices: readonly string[];
  readonly family: readonly string[];
  readonly blocked: readonly string[];
  readonly config: unknown;
  readonly lines: readonly string[];
  readonly list: readonly string[];
  readonly groups: Readonly<Record<string, GroupView>>;
}

export interface FrozenDevices {
  /** By host. Ann made the backup just before. */
  readonly views: Readonly<Record<'ann' | 'ann-phone', UserView>>;
}

/** The text of the document `draft` in Ann's private group `notes`. */
export const DRAFT = 'Dear Bob';

/** A device takes its machine's name at each start. */
export const withoutHostname = (name: string): string => (name === hostname() ? 'laptop' : name);

export async function runApps(library: Library, node: HearsayNode, minor: number) {
  const lines = await runLines(library, node);
  const list = minor >= 3 ? await runList(library, node, 'list') : undefined;
  async function view(): Promise<UserView> {
    const groups: Record<string, GroupView> = {};
    for (const name of node.groups.toSorted()) groups[name] = await viewOfGroup(await node.group(name), minor);
    const { hops, tell } = lines.app.peek('/x/~/gossip/config') as Record<string, unknown>;
    return {
      name: node.name,
      devices: node.me.devices.map(({ id, name }) => `${id.slice(0, 8)} ${withoutHostname(name)}`).sort(),
      family: node.pals.targets('family'),
      blocked: minor >= 3 ? node.pals.blocked() : [],
      config: { hops, tell },
      lines: [...lines.all()],
      list: [...(list?.all() ?? [])],
      groups,
    };
  }
  return { node, lines, list, view };
}

async function linked(nodes: Nodes, host: string, to: HearsayNode, library?: Library): Promise<HearsayNode> {
  return nodes.start(host, { link: await to.me.link({ confirm: () => true }) }, library);
}

export const devices: Scene = {
  name: 'devices',
  isFor: ({ minor }) => minor >= 2,
  async write({ release: { minor }, folder, load }): Promise<FrozenDevices> {
    const nodes = new Nodes(await load('index'), folder, withoutKeeper(minor));
    const start = async (node: Promise<HearsayNode>) => runApps(nodes.library, await node, minor);
    const [ann, bob] = [await start(nodes.start('ann')), await start(nodes.start('bob'))];
    const [trip, notes] = [await ann.node.group('trip'), await ann.node.group('notes')];
    const atBob = await bob.node.accept(await trip.invite());
    await befriend(ann.node, bob.node);
    await ann.node.pals.meet(bob.node.id, ['family']);
    const phone = await start(linked(nodes, 'ann-phone', ann.node));
    const tablet = await linked(nodes, 'ann-tablet', ann.node);
    const annsDevices = (): number => atBob.people.find(({ me }) => !me)!.devices.length;
    await until(() => annsDevices() === 3);
    await nodes.stop('ann-tablet');
    await ann.node.me.remove(tablet.id);
    await until(() => annsDevices() === 2);
    await ann.lines.app.poke('gossip-config', { hops: 2, tell: minor >= 3 ? { label: 'family' } : 'targets' });
    if (minor >= 3) await ann.node.pals.block((await nodes.start('mal')).id);
    await ann.lines.say('from the laptop');
    await ann.list?.add('tent', 'stove');
    await notes.send('Buy stamps');
    await sendFile(notes, 'scan.txt');
    const yjs = await load('yjs');
    openText(yjs, notes, 'draft').insert(0, DRAFT);
    const draft = openText(yjs, await phone.node.group('notes'), 'draft');
    await (await phone.node.group('trip')).send('from the phone');
    await until(() => linesOf(atBob).length === 1 && draft.toString() === DRAFT);
    await atBob.send('from Bob');
    await until(() => linesOf(trip).length === 2);
    await settle();
    await saveBackup(ann.node, folder, 'ann');
    await settle();
    const views = { ann: await ann.view(), 'ann-phone': await phone.view() };
    await nodes.stopAll();
    return { views };
  },
};

/** Ann's phone runs 0.2, so her laptop has put a notice of the group `trip` behind its own name. */
export const deviceOfSecond: Scene = {
  name: 'device-of-0.2',
  isFor: ({ minor }) => minor === 3 || minor === 12,
  async write({ folder, load, under }) {
    const nodes = new Nodes(await load('index'), folder);
    const ann = await nodes.start('ann');
    const phone = await linked(nodes, 'ann-phone', ann, await (await under('0.2')).load('index'));
    await (await ann.group('trip')).send('hidden from the phone');
    await until(() => phone.me.devices.some(({ name }) => name.includes('update hearsay')));
    await nodes.stopAll();
    return {};
  },
};

/**
 * Ann has sent "tea" and edited it, which Bob has. Then she has gone back to an older copy of her database, and has
 * sent "coffee" under the same number. Her edit names that number, and no hash.
 */
export const forkedEdit: Scene = {
  name: 'forked-edit',
  isFor: ({ minor }) => minor === 2,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder, withoutKeeper(2));
    const open = async (host: string) => (await nodes.start(host)).group('trip');
    const [dir, copy] = [join(folder, 'ann', 'db'), join(folder, 'copy')];
    const founded = await open('ann');
    const atBob = await (await nodes.start('bob')).accept(await founded.invite());
    await settle();
    await nodes.stop('ann');
    cpSync(dir, copy, { recursive: true });
    const trip = await open('ann');
    await trip.send('tea');
    await trip.edit(trip.history[0]!.id, 'green tea');
    await until(() => linesOf(atBob).join() === 'Ann: green tea (edited)');
    await nodes.stopAll();
    // A node notices a new folder, and skips numbers then.
    for (const file of readdirSync(dir)) rmSync(join(dir, file));
    cpSync(copy, dir, { recursive: true });
    rmSync(copy, { recursive: true });
    await (await open('ann')).send('coffee');
    await nodes.stopAll();
    return {};
  },
};

export interface FrozenRestore {
  readonly keepers: readonly string[];
  /** The ids of Ann's friends Bob, who is `family`, and Mal. */
  readonly friends: readonly [bob: PeerId, mal: PeerId];
}

/** Ann's backup has been restored while her relay was away, so the new device has yet to read the later records. */
export const restoredOffline: Scene = {
  name: 'restored',
  isFor: ({ minor }) => minor === 9,
  async write({ folder, load }): Promise<FrozenRestore> {
    const nodes = new Nodes(await load('index'), folder, withoutKeeper(9));
    const keepers = (await nodes.start('relay', RELAY)).addresses;
    const ann = await nodes.start('ann', { keepers, outbox: true });
    const [bob, mal] = [await nodes.start('bob'), await nodes.start('mal')];
    for (const friend of [bob, mal]) await befriend(ann, friend);
    await ann.pals.meet(bob.id, ['family']);
    await runLines(nodes.library, ann);
    await saveBackup(ann, folder, 'ann');
    await settle();
    await nodes.stopAll();
    await nodes.start('ann-restored', { keepers, outbox: true, backup: readBackup(folder, 'ann') });
    await nodes.stopAll();
    return { keepers, friends: [bob.id, mal.id] };
  },
};

/** Ann has revoked her stolen phone, which has moved her offer `drill` to a new key. Bob has it at the new address. */
export const movedItem: Scene = {
  name: 'moved-item',
  isFor: ({ minor }) => minor >= 13,
  async write({ release: { minor }, folder, load }): Promise<string> {
    const nodes = new Nodes(await load('index'), folder, withoutKeeper(minor));
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const [hers, his] = [await runOffers(nodes.library, ann), await runOffers(nodes.library, bob)];
    const addresses = (): string =>
      his
        .items('offer')
        .map(({ address }) => address)
        .join();
    await befriend(ann, bob);
    const phone = await linked(nodes, 'ann-phone', ann);
    await hers.publish('offer', { id: 'drill', what: 'a drill' });
    await until(() => addresses() !== '');
    const former = addresses();
    await nodes.stop('ann-phone');
    await ann.me.remove(phone.id, { revoke: true });
    await until(() => addresses() !== former && his.items('offer').length === 1);
    await settle();
    const address = addresses();
    await nodes.stopAll();
    rmSync(join(folder, 'ann-phone'), { recursive: true });
    return address;
  },
};
