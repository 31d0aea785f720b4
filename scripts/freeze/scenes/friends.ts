/**
 * Ann's friends are Bob, whom she calls family, and Cat, who has been offline since Ann's last lines. She has blocked
 * Dan. Bob has a message of a mark that his app lacks, and waits for Fay, whose invite he has.
 */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { firstValueFrom, toArray } from 'rxjs';
import type { HearsayNode, NodeOptions } from '../../../src/index.ts';
import { runLines, type Lines } from '../apps.ts';
import { befriend, Nodes, settle, until, type Library } from '../nodes.ts';
import type { Scene } from '../scene.ts';
import { hashOf } from '../views.ts';

export interface FrozenFriends {
  /** By host. `ann-killed` is a copy of Ann's directory from while her node ran. */
  readonly views: Readonly<Record<'ann' | 'bob' | 'cat', object>>;
  /** Ann's invites. */
  readonly links: Readonly<Record<'used' | 'open', string>>;
  readonly fay: string;
}

/** Ann's lines that wait for Cat. */
export const BACKLOG: readonly string[] = ['are you there?', 'call me'];
/** The delay of the timer in Ann's app `lines`. */
export const REMINDER_MS = 3_600_000;
/** Ann and Bob have had these bytes in the topic `news`. */
export const NEWS: Uint8Array = new TextEncoder().encode('old news');

export interface Friend {
  readonly node: HearsayNode;
  readonly lines: Lines;
  readonly family: Lines;
}

export async function startFriend(nodes: Nodes, host: string, options: NodeOptions = {}): Promise<Friend> {
  const node = await nodes.start(host, { ...(host === 'ann-killed' && { name: 'Ann' }), ...options });
  return { node, lines: await runLines(nodes.library, node), family: await runLines(nodes.library, node, 'family') };
}

async function seenBy(node: HearsayNode, name: string): Promise<string> {
  const entries = await firstValueFrom(node.seen(name).replay().pipe(toArray()));
  return `${entries.length}: ${hashOf(entries.map(({ id, delivered }) => `${id} ${delivered}`).join())}`;
}

/** @param minor the release whose features the view has */
export async function viewOfFriend({ node, lines, family }: Friend, minor: number): Promise<object> {
  const { pals } = node;
  const short = (ids: readonly string[]): string =>
    ids
      .map((id) => id.slice(0, 8))
      .sort()
      .join(' ');
  const configOf = ({ app }: Lines): string => {
    const { hops, hear, tell, pass } = app.peek('/x/~/gossip/config') as Record<string, unknown>;
    return JSON.stringify([hops, hear, tell, pass]);
  };
  return {
    id: node.id,
    pals: { targets: short(pals.targets()), leeches: short(pals.leeches()), family: short(pals.mutuals('family')) },
    lines: [...lines.all()],
    family: [...family.all()],
    configs: [lines, family].map(configOf),
    seen: [await seenBy(node, 'lines'), await seenBy(node, 'family')],
    ...(minor >= 3 && { blocked: short(pals.blocked()) }),
    ...(minor >= 4 && { waiting: pals.waiting().map(hashOf) }),
  };
}

async function shareNews(ann: HearsayNode, bob: HearsayNode): Promise<void> {
  const hers = await ann.join({ name: 'news' });
  const his = await bob.join({ name: 'news', bootstrap: ann.addresses });
  await until(() => hers.neighbors.length === 1 && his.neighbors.length === 1);
  await Promise.all([firstValueFrom(his.messages$), hers.gossip(NEWS)]);
}

async function quarantine(library: Library, ann: HearsayNode, bob: HearsayNode): Promise<void> {
  const hers = await runLines(library, ann, 'album', ['photo', 'caption'], { hops: 2 });
  const his = await runLines(library, bob, 'album', ['caption']);
  // Up to 0.4, a friend's app gets nothing from before it has subscribed.
  await settle();
  await hers.app.poke('caption', 'look');
  await until(() => his.all().length === 1);
  await hers.say('a sunset');
  await settle();
}

export const friends: Scene = {
  name: 'friends',
  isFor: () => true,
  async write({ release: { minor }, folder, load }): Promise<FrozenFriends> {
    const library = await load('index');
    // Before 0.1, a user had no name.
    const createNode = ({ name: _name, ...options }: NodeOptions = {}) => library.createNode(options);
    const nodes = new Nodes(minor >= 1 ? library : { ...library, createNode }, folder);
    const [ann, bob, cat] = [
      await startFriend(nodes, 'ann'),
      await startFriend(nodes, 'bob'),
      await startFriend(nodes, 'cat'),
    ];
    const used = await ann.node.pals.invite();
    await bob.node.pals.redeem(used);
    await befriend(ann.node, cat.node);
    await ann.node.pals.meet(bob.node.id, ['family']);
    await ann.lines.app.poke('gossip-config', { hops: 2, tell: 'mutuals' });
    await bob.lines.app.poke('gossip-config', { hear: 'targets' });
    await ann.lines.say('from Ann');
    await until(() => [bob, cat].every(({ lines }) => lines.all().length === 1));
    await bob.lines.say('from Bob');
    await until(() => ann.lines.all().length === 2);
    await ann.lines.app.poke('remind', REMINDER_MS);
    const fay = await nodes.start('fay');
    if (minor >= 3) {
      await ann.family.app.configure({ tell: { label: 'family' }, hops: 3 });
      await bob.family.app.configure({ tell: { label: 'family' } });
      await ann.family.say('for the family');
      await until(() => bob.family.all().length === 1);
      const dan = await nodes.start('dan');
      await befriend(ann.node, dan);
      await ann.node.pals.block(dan.id);
    }
    if (minor >= 4) {
      const link = await fay.pals.invite();
      await nodes.stop('fay');
      bob.node.pals.redeem(link, { wait: true }).catch(() => undefined);
    }
    await shareNews(ann.node, bob.node);
    await quarantine(nodes.library, ann.node, bob.node);
    const cats = await viewOfFriend(cat, minor);
    await nodes.stop('cat');
    await ann.lines.say(...BACKLOG);
    await until(() => bob.lines.all().length === 2 + BACKLOG.length);
    const links = { used, open: await ann.node.pals.invite() };
    await settle();
    const views = { ann: await viewOfFriend(ann, minor), bob: await viewOfFriend(bob, minor), cat: cats };
    cpSync(join(folder, 'ann'), join(folder, 'ann-killed'), {
      recursive: true,
      filter: (path) => !path.endsWith('.sock'),
    });
    await nodes.stopAll();
    return { views, links, fay: fay.id };
  },
};
