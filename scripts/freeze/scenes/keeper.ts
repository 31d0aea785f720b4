/**
 * Kim is a friend of Ann and of Bob, and the keeper of their group `trip`. While Bob was offline, Ann has written a
 * message, sent a file and changed a document. So Bob can get those from Kim alone.
 */
import { systemClock } from '../../../src/base/clock.ts';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import type { Group } from '../../../src/index.ts';
import { befriend, Nodes, settle, until } from '../nodes.ts';
import type { Scene, Stage } from '../scene.ts';
import { linesOf, openText, sendFile, viewOfGroup, type GroupView } from '../views.ts';

export interface FrozenKeeper {
  readonly views: Readonly<Record<'ann' | 'bob', GroupView>>;
}

/** The text of the document `plan`, which Bob has never had. */
export const KEPT_PLAN = 'Kept for Bob';

/** Longer than the time between two ticks of a group. */
const TICK_MS = 12_000;

const isKept = ({ keepers }: Group): boolean => keepers.some(({ hasAll }) => hasAll);

/** Lets a release found `trip` with Ann, Bob and one message. */
export async function foundTrip(stage: Stage): Promise<void> {
  const nodes = new Nodes(await stage.load('index'), stage.folder);
  const atAnn = await (await nodes.start('ann')).group('trip');
  await atAnn.send('one');
  const atBob = await (await nodes.start('bob')).accept(await atAnn.invite());
  await until(() => linesOf(atBob).join() === 'Ann: one' && atAnn.people.length === 2);
  await nodes.stopAll();
}

async function write(stage: Stage): Promise<FrozenKeeper> {
  const { minor } = stage.release;
  const nodes = new Nodes(await stage.load('index'), stage.folder);
  const [ann, bob, kim] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('kim')];
  for (const member of [ann, bob]) await befriend(kim, member);
  const [atAnn, atBob] = [await ann.group('trip'), await bob.group('trip')];
  await atBob.send('two');
  await until(() => atAnn.history.length === 2 && isKept(atAnn) && isKept(atBob));
  const bobs = await viewOfGroup(atBob, minor);
  await nodes.stop('bob');
  openText(await stage.load('yjs'), atAnn, 'plan').insert(0, KEPT_PLAN);
  await atAnn.send('only the keeper has this');
  await sendFile(atAnn, 'map.txt');
  await settle();
  await until(() => isKept(atAnn));
  const anns = await viewOfGroup(atAnn, minor);
  await nodes.stop('ann');
  await nodes.stopAll();
  return { views: { ann: anns, bob: bobs } };
}

export const keeper: Scene = {
  name: 'keeper',
  isFor: ({ minor }) => minor >= 2,
  async write(stage) {
    await foundTrip(stage);
    return write(stage);
  },
};

/** 0.1 has founded the group, and had no keepers. Later releases have run it under protocol v1. */
export const keeperOfV1: Scene = {
  name: 'keeper-v1',
  isFor: ({ minor }) => minor >= 2 && minor <= 12,
  async write(stage) {
    await foundTrip(await stage.under('0.1'));
    return write(stage);
  },
};

/** As that, after a removal under 0.1. So the keeper's store has a key that the group's first secret does not give. */
export const keeperOfRotatedV1: Scene = {
  name: 'keeper-v1-rotated',
  isFor: ({ minor }) => minor === 12,
  async write(stage) {
    const first = await stage.under('0.1');
    await foundTrip(first);
    const nodes = new Nodes(await first.load('index'), stage.folder);
    const [atAnn, atBob] = [
      await (await nodes.start('ann')).group('trip'),
      await (await nodes.start('bob')).group('trip'),
    ];
    const mal = await nodes.start('mal');
    await mal.accept(await atAnn.invite());
    await until(() => atBob.people.length === 3);
    await atAnn.remove(mal.id);
    await until(() => atBob.people.length === 2);
    await settle();
    await nodes.stopAll();
    return write(stage);
  },
};

/** While Bob and Kim were offline, Ann has removed Mal and written. The new key waits for Bob's mailbox at Kim's. */
export const rotation: Scene = {
  name: 'rotation',
  isFor: ({ minor }) => minor === 2 || minor === 3 || minor >= 12,
  async write(stage) {
    await foundTrip(stage);
    const nodes = new Nodes(await stage.load('index'), stage.folder);
    const [ann, bob, kim] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('kim')];
    for (const member of [ann, bob]) await befriend(kim, member);
    const [atAnn, atBob] = [await ann.group('trip'), await bob.group('trip')];
    const mal = await nodes.start('mal');
    await mal.accept(await atAnn.invite());
    await until(() => atBob.people.length === 3 && isKept(atAnn) && isKept(atBob));
    await settle();
    await nodes.stop('bob', 'kim', 'mal');
    await atAnn.remove(mal.id);
    await atAnn.send('under the new key');
    await nodes.stopAll();
    return {};
  },
};

/** As that, after Ann's monthly rotation. A later release keeps this key, whereas it replaces that of a removal. */
export const monthlyKey: Scene = {
  name: 'monthly-key',
  isFor: ({ minor }) => minor === 2,
  async write({ folder, load }) {
    let daysAgo = 31.5;
    const clock = { ...systemClock, now: () => Date.now() - daysAgo * 86_400_000 };
    const nodes = new Nodes(await load('index'), folder, { clock });
    const open = async (host: string): Promise<Group> => (await nodes.start(host)).group('trip');
    const founded = await open('ann');
    await founded.send('one');
    await (await nodes.start('bob')).accept(await founded.invite());
    await settle(TICK_MS);
    await nodes.stopAll();

    daysAgo = 2;
    const [ann, bob, kim] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('kim')];
    for (const member of [ann, bob]) await befriend(kim, member);
    const both = [await ann.group('trip'), await bob.group('trip')];
    await until(() => both.every(isKept));
    await nodes.stopAll();

    // A device rotates once it has caught up with a neighbour.
    daysAgo = 0;
    const atAnn = await open('ann');
    await (await nodes.start('cat')).accept(await atAnn.invite());
    await settle(TICK_MS);
    await atAnn.send('under the new key');
    await nodes.stopAll();
    return {};
  },
};

/** Ann has taken back a message that Kim keeps, in a page that had yet to load the code for keepers. */
export const unredacted: Scene = {
  name: 'unredacted',
  isFor: ({ minor }) => minor === 3,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const [ann, kim] = [await nodes.start('ann'), await nodes.start('kim')];
    await befriend(kim, ann);
    const trip = await ann.group('trip');
    await (await nodes.start('bob')).accept(await trip.invite());
    await nodes.stop('bob');
    await trip.send('by mistake');
    await settle();
    await until(() => isKept(trip));
    // Outside a page, that code is attached before a group opens.
    const handle = (await load('facade')).implementationOf(trip) as GroupHandle;
    let keepers = {};
    await handle.command((core) => void (keepers = Object.getPrototypeOf(core.keepers) as object));
    await nodes.stopAll();
    const { attach } = keepers as { attach: unknown };
    Object.assign(keepers, { attach: () => undefined });
    const again = await (await nodes.start('ann')).group('trip');
    await again.takeBack(again.history[0]!.id);
    await nodes.stopAll();
    Object.assign(keepers, { attach });
    return {};
  },
};
