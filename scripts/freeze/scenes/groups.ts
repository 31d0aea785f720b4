/**
 * Ann founds `trip` and invites Bob and Mal, and Bob invites Cat. Ann removes Mal, who was offline and does not know.
 * Bob's last message has reached nobody. Each protocol that a release creates has a fixture.
 */
import type { Group, HearsayNode } from '../../../src/index.ts';
import { runList } from '../apps.ts';
import { Nodes, until, withoutKeeper } from '../nodes.ts';
import type { Scene, Stage } from '../scene.ts';
import { linesOf, namesOf, numbered, openText, sendFile, viewOfGroup, type GroupView } from '../views.ts';

export interface FrozenGroups {
  readonly protocol: number;
  /** Of `trip`, by host. */
  readonly views: Readonly<Record<'ann' | 'bob' | 'cat', GroupView>>;
  /** Of Ann's private group `diary`. */
  readonly diary: GroupView;
  /** Ann's invites to `trip`. `left` is to a group that she has left. */
  readonly links: Readonly<Record<'used' | 'open' | 'device' | 'left', string>>;
}

/** The text of the document `plan` in `trip`. */
export const PLAN = 'Rome, then Naples';
/** The items of the object `list` in `trip`, from 0.3 on. */
export const PACKED: readonly string[] = ['tent', 'stove'];
/**
 * Ann's documents by name, each in the group `of <name>`, since 0.1 mixed up two in one group if one's name began with
 * the other's and a slash.
 */
export const DOCUMENTS: Readonly<Record<string, string>> = { 'notes/2024': 'a year of diary', 'a/b/c': 'deep' };
/** Whether `diary` fills a block of 256 messages. Their form has not changed between the other releases. */
const hasBlocks = (minor: number): boolean => minor <= 4 || minor >= 12;

const idOf = ({ history }: Group, text: string): string => history.find(({ data }) => data === text)!.id;

async function allHave(groups: readonly Group[], line: string): Promise<void> {
  await until(() => groups.every((group) => linesOf(group).includes(line)));
}

async function converse(ann: Group, bob: Group, cat: Group, minor: number): Promise<void> {
  const all = [ann, bob, cat];
  await cat.send('Cat is here');
  await allHave(all, 'Cat: Cat is here');
  if (minor < 2) return;
  await cat.markRead();
  for (const text of ['at nien', 'a secret']) await bob.send(text);
  await bob.edit(idOf(bob, 'at nien'), 'at nine');
  await bob.takeBack(idOf(bob, 'a secret'));
  await sendFile(bob, 'map.txt');
  await allHave(all, 'Bob: file map.txt');
}

async function shareData(stage: Stage, members: readonly (readonly [HearsayNode, Group])[]): Promise<void> {
  const yjs = await stage.load('yjs');
  const texts = members.map(([, group]) => openText(yjs, group, 'plan'));
  for (const [at, part] of PLAN.split(/(?=,)/).entries()) {
    const text = texts[at]!;
    text.insert(text.length, part);
    await until(() => texts.every((one) => one.toString() === text.toString()));
  }
  if (stage.release.minor < 3) return;
  const library = await stage.load('index');
  const lists = await Promise.all(members.map(([node, group]) => runList(library, node, 'list', group)));
  for (const [at, item] of PACKED.entries()) {
    await lists[at]!.add(item);
    await until(() => lists.every((list) => list.all().includes(item)));
  }
}

async function write(stage: Stage, protocol: number, days: number, options: object): Promise<FrozenGroups> {
  const { minor } = stage.release;
  const nodes = new Nodes(await stage.load('index'), stage.folder, { ...withoutKeeper(minor), ...options });
  const [ann, bob, cat] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('cat')];
  const mal = await nodes.start('mal');
  const atAnn = await ann.group('trip');
  await atAnn.send('I have the tickets');
  const used = await atAnn.invite();
  const atBob = await bob.accept(used);
  const atCat = await cat.accept(await atBob.invite());
  const atMal = await mal.accept(await atAnn.invite());
  const all = [atAnn, atBob, atCat];
  await until(() => [...all, atMal].every(({ people, history }) => people.length === 4 && history.length === 1));
  await atMal.send('Mal is here');
  await allHave(all, 'Mal: Mal is here');
  await nodes.stop('mal');
  await atAnn.remove(mal.id);
  await until(() => all.every((group) => namesOf(group).join() === 'Ann,Bob,Cat'));
  await converse(atAnn, atBob, atCat, minor);
  await shareData(stage, [
    [ann, atAnn],
    [bob, atBob],
    [cat, atCat],
  ]);
  if (protocol === 3) {
    await atAnn.setRole(bob.id, 'admin');
    await until(() => all.every(({ people }) => people.some(({ role }) => role === 'admin')));
  }
  for (const [name, text] of Object.entries(DOCUMENTS))
    openText(await stage.load('yjs'), await ann.group(`of ${name}`), name).insert(0, text);
  const diary = await ann.group('diary');
  for (const text of numbered('day', days)) await diary.send(text);
  const left = await ann.group('left');
  const links = {
    used,
    open: await atAnn.invite(),
    device: await atAnn.invite({ device: true }),
    left: await left.invite(),
  };
  await left.leave();
  await atBob.mute(cat.id);
  const views = { ann: await viewOfGroup(atAnn, minor), cat: await viewOfGroup(atCat, minor, true) };
  const diaryView = await viewOfGroup(diary, minor);
  await nodes.stop('ann', 'cat');
  await atBob.send('is anybody there?');
  const bobs = await viewOfGroup(atBob, minor);
  await nodes.stopAll();
  return { protocol, views: { ...views, bob: bobs }, diary: diaryView, links };
}

export const groups: Scene = {
  name: 'groups',
  isFor: ({ minor }) => minor >= 1,
  write: (stage) => write(stage, Math.min(stage.release.minor, 3), hasBlocks(stage.release.minor) ? 270 : 3, {}),
};

export const groupsOfV2: Scene = {
  name: 'groups-v2',
  isFor: ({ minor }) => minor >= 3 && minor <= 12,
  write: (stage) => write(stage, 2, 3, { groupProtocol: 2 }),
};
