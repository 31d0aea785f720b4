/**
 * Under 0.1, Ann has founded groups with Bob and Mal. Under a later release, Bob has moved some to a later protocol,
 * and has then removed Mal from those and invited Cat. He has also linked a phone and made a backup.
 */
import { cpSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import type { Group, HearsayNode } from '../../../src/index.ts';
import { saveBackup } from '../backups.ts';
import { Nodes, settle, until, withoutKeeper } from '../nodes.ts';
import type { Scene, Stage } from '../scene.ts';
import { linesOf, namesOf, openText, viewOfGroup, type GroupView } from '../views.ts';

export interface FrozenUpgrades {
  /** Whether Bob has left the v1 group `left`, where Ann lacks his "goodbye". */
  readonly hasLeft: boolean;
  /** By group: its protocol, and Bob's view of it. */
  readonly groups: Readonly<Record<string, { readonly protocol: number; readonly view: GroupView }>>;
}

/** The text of the document `plan` in each group. */
export const EARLY_PLAN = 'from before the upgrade';

type Renewable = Group & { renew(): Promise<void> };

/** By group: how Bob moves it. */
const MOVES: Readonly<Record<string, (group: Group) => Promise<void>>> = {
  'v1 to v2': (group) => (group as Renewable).renew(),
  'v1 to v3': (group) => group.upgrade(),
  'v2 to v3': (group) => group.upgrade(),
};

/** By group: its protocol at the end. The first and the last release that upgrade to v3 have all ways. */
function protocolsOf(minor: number): Record<string, number> {
  if (minor === 2) return { v1: 1, 'v1 to v2': 2 };
  return { ...((minor === 3 || minor === 12) && { v1: 1, 'v1 to v2': 2, 'v1 to v3': 3 }), 'v2 to v3': 3 };
}

async function found(stage: Stage, names: readonly string[], options: object = {}): Promise<void> {
  const nodes = new Nodes(await stage.load('index'), stage.folder, {
    ...withoutKeeper(stage.release.minor),
    ...options,
  });
  const yjs = await stage.load('yjs');
  const [ann, bob, mal] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('mal')];
  for (const name of names) {
    const atAnn = await ann.group(name);
    await atAnn.send('one');
    openText(yjs, atAnn, 'plan').insert(0, EARLY_PLAN);
    const atBob = await bob.accept(await atAnn.invite());
    const all = [atAnn, atBob, ...(name in MOVES ? [await mal.accept(await atBob.invite())] : [])];
    const plan = openText(yjs, atBob, 'plan');
    await until(() => all.every(({ people, history }) => people.length === all.length && history.length === 1));
    await until(() => plan.toString() === EARLY_PLAN);
  }
  await settle();
  await nodes.stopAll();
}

async function move(name: string, [ann, bob, cat]: readonly HearsayNode[]): Promise<void> {
  const [atAnn, atBob] = [await ann!.group(name), await bob!.group(name)];
  await MOVES[name]!(atBob);
  await settle();
  await atBob.remove(atBob.people.find((person) => person.name === 'Mal')!.id);
  await (await cat!.accept(await atBob.invite())).send('two');
  await until(() => [atAnn, atBob].every((one) => linesOf(one).includes('Cat: two') && !namesOf(one).includes('Mal')));
}

export const upgrades: Scene = {
  name: 'upgrades',
  isFor: ({ minor }) => minor >= 2 && minor <= 12,
  async write(stage): Promise<FrozenUpgrades> {
    const { minor } = stage.release;
    const protocols = protocolsOf(minor);
    const hasLeft = 'v1' in protocols && minor >= 3;
    const ofFirst = Object.keys(protocols).filter((name) => name.startsWith('v1'));
    await found(await stage.under('0.1'), [...ofFirst, ...(hasLeft ? ['left'] : [])]);
    if (minor >= 3) await found(stage, ['v2 to v3'], { groupProtocol: 2 });
    const nodes = new Nodes(await stage.load('index'), stage.folder, withoutKeeper(minor));
    const [ann, bob, cat] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('cat')];
    for (const name of Object.keys(protocols)) if (name in MOVES) await move(name, [ann, bob, cat]);
    await nodes.stop('ann', 'cat');
    if (hasLeft) {
      const left = await bob.group('left');
      await left.send('goodbye');
      await left.leave();
    }
    const phone = await nodes.start('bob-phone', { link: await bob.me.link({ confirm: () => true }) });
    const groups: Record<string, FrozenUpgrades['groups'][string]> = {};
    for (const [name, protocol] of Object.entries(protocols)) {
      await until(() => phone.groups.includes(name));
      const both = [await bob.group(name), await phone.group(name)];
      await until(() => both.every((one) => linesOf(one).join() === linesOf(both[0]!).join()));
      await settle();
      groups[name] = { protocol, view: await viewOfGroup(both[0]!, minor) };
    }
    await saveBackup(bob, stage.folder, 'bob');
    await settle();
    await nodes.stopAll();
    return { hasLeft, groups };
  },
};

type Replacement = (original: () => unknown, firstArgument: unknown) => unknown;

/** Replaces a method for all objects of that class. @returns a function that undoes it */
function replace(one: object, method: string, by: Replacement): () => void {
  const shared = Object.getPrototypeOf(one) as Record<string, (...given: unknown[]) => unknown>;
  const original = shared[method]!;
  shared[method] = function (...given) {
    return by(() => original.apply(this, given), given[0]);
  };
  return () => void (shared[method] = original);
}

/**
 * Ann's node has crashed amid five copies of groups that 0.1 had founded:
 * - She had moved `renewed` to v2 and `upgraded` to v3, and had invited Cat. Bob, on 0.1, has since admitted Dan,
 *   removed Mal and written. That has reached her v1 topics, and not their successors.
 * - She had begun to move `uncopied` to v2, which has no data yet.
 * - She had merged her private group `merged` into Cat's, and had yet to erase it.
 * - She had joined Cat's `unmerged`, and had yet to copy her private group of that name.
 */
export const unfinishedCopies: Scene = {
  name: 'unfinished-copies',
  isFor: ({ minor }) => minor === 12,
  async write(stage) {
    const first = await stage.under('0.1');
    const moved = ['renewed', 'upgraded'];
    await found(first, [...moved, 'uncopied']);
    const [old, { implementationOf }] = [await first.load('index'), await stage.load('facade')];
    const nodes = new Nodes(await stage.load('index'), stage.folder);
    const earlier = await nodes.start('ann', {}, old);
    for (const name of ['merged', 'unmerged']) await (await earlier.group(name)).send('alone');
    await nodes.stopAll();

    const [ann, cat] = [await nodes.start('ann', withoutKeeper(12)), await nodes.start('cat', withoutKeeper(12))];
    const renew = async (name: string): Promise<void> => ((await ann.group(name)) as Renewable).renew();
    await renew('renewed');
    await (await ann.group('upgraded')).upgrade();
    for (const name of moved) {
      const atAnn = await ann.group(name);
      await (await cat.accept(await atAnn.invite())).send('two');
      await until(() => linesOf(atAnn).includes('Cat: two'));
    }

    const shellOf = async (name: string) => (implementationOf(await ann.group(name)) as GroupHandle).shell;
    const shell = await shellOf('renewed');
    const undo = [replace(shell.core, 'bring', () => undefined)];
    const [bob, dan, mal] = await Promise.all(['bob', 'dan', 'mal'].map((host) => nodes.start(host, {}, old)));
    for (const name of moved) {
      const atBob = await bob!.group(name);
      for (const guest of [dan!, mal!]) await guest.accept(await atBob.invite());
      await atBob.remove(mal!.id);
      await atBob.send('late');
    }
    for (const ofV1 of [shell.earlier!, (await shellOf('upgraded')).earlier!.earlier!])
      await until(() => ofV1.core.log.high(bob!.id) === 1 && ofV1.secrets.length === 1);
    await nodes.stop('bob', 'dan', 'mal');

    // The copy of the directory, made while these steps wait, is what a crash leaves.
    let resume = (): void => undefined;
    const crash = new Promise<void>((resolve) => (resume = resolve));
    const calls: Promise<unknown>[] = [];
    async function stopAt(step: string, begin: () => Promise<unknown>, argument = ''): Promise<void> {
      let isReached = false;
      const wait: Replacement = (original, given) =>
        argument === '' || String(given).includes(argument) ? ((isReached = true), crash.then(original)) : original();
      undo.unshift(replace(shell, step, wait));
      calls.push(begin());
      await until(() => isReached);
    }
    const merge = async (name: string): Promise<Group> => {
      await ann.group(name);
      return ann.accept(await (await cat.group(name)).invite(), { as: name, bring: true });
    };
    await stopAt('commandEarlier', () => merge('merged'));
    await calls[0];
    await stopAt('adopt', () => renew('uncopied'));
    await stopAt('command', () => merge('unmerged'), 'discardFiles(core, entries');
    await settle();
    const [dir, copy] = [join(stage.folder, 'ann'), join(stage.folder, 'copy')];
    cpSync(dir, copy, { recursive: true, filter: (path) => !statSync(path).isSocket() });
    resume();
    await Promise.all(calls);
    await nodes.stopAll();
    for (const one of undo) one();
    for (const host of ['ann', 'bob', 'cat', 'dan', 'mal']) rmSync(join(stage.folder, host), { recursive: true });
    renameSync(copy, dir);
    return {};
  },
};

/** Ann and Bob have both moved a group of 0.1 to v3, and have stopped before they erased its v1 topic. */
export const unerasedV1: Scene = {
  name: 'unerased-v1',
  isFor: ({ minor }) => minor === 12,
  async write(stage) {
    await found(await stage.under('0.1'), ['trip']);
    const nodes = new Nodes(await stage.load('index'), stage.folder, withoutKeeper(12));
    const { implementationOf } = await stage.load('facade');
    const both = [await (await nodes.start('ann')).group('trip'), await (await nodes.start('bob')).group('trip')];
    const { shell } = implementationOf(both[0]!) as GroupHandle;
    const undo = replace(shell, 'commandEarlier', (original, given) =>
      String(given).includes('wipe') ? new Promise(() => undefined) : original(),
    );
    await both[0]!.upgrade();
    await until(() => both.every(({ protocolVersion }) => protocolVersion === 3));
    await settle();
    await nodes.stopAll();
    undo();
    for (const host of ['bob', 'mal']) rmSync(join(stage.folder, host), { recursive: true });
    return {};
  },
};
