/**
 * Ann, Bob and Cat use outboxes at a relay, and have never been online together. Bob is the friend of both. They have
 * lines, items and replies. Ann's last ones wait for Bob at the relay, and one line has yet to get there.
 */
import { systemClock } from '../../../src/base/clock.ts';
import type { Agent, GossipApp, HearsayNode, NodeOptions, PeerId } from '../../../src/index.ts';
import { runLines, runOffers, type Lines, type Offers } from '../apps.ts';
import { saveBackup } from '../backups.ts';
import { befriend, Nodes, RELAY, settle, until, type Library } from '../nodes.ts';
import type { Scene } from '../scene.ts';
import { hashOf } from '../views.ts';

export interface PhoneView {
  readonly lines: readonly string[];
  readonly offers: readonly string[];
  readonly replies: readonly string[];
  /** A hash of the addresses, authors and times of those. */
  readonly stamps: string;
}

export interface FrozenOutbox {
  readonly keepers: readonly string[];
  /** By host. Bob made a backup at his last visit. */
  readonly views: Readonly<Record<'ann' | 'bob' | 'cat', PhoneView>>;
}

export interface Phone {
  readonly node: HearsayNode;
  readonly lines: Lines;
  readonly offers: Offers;
  view(): PhoneView;
  /** Whether it has read the relay, and the relay has all that it has written. */
  isSynced(): boolean;
}

/** A node that meets its friends only at the relay. */
export const AS_PHONE: NodeOptions = { listen: false, direct: false, outbox: true };

export const hasSynced = ({ status }: Pick<GossipApp, 'status'>): boolean =>
  status.unconfirmed === 0 && !status.isSyncing;

export async function startPhone(nodes: Nodes, host: string, options: NodeOptions, hasAudience = true): Promise<Phone> {
  const node = await nodes.start(host, { ...AS_PHONE, ...options });
  const [lines, offers] = [await runLines(nodes.library, node), await runOffers(nodes.library, node, hasAudience)];
  function view(): PhoneView {
    const [items, replies] = [offers.items('offer'), offers.replies()];
    const stamps = [
      ...items.map(({ address, by, publishedAt, expiresAt }) => [address, by, publishedAt, expiresAt].join()),
      ...replies.map(({ address, item, conversation, sentAt }) => [address, item, conversation, sentAt].join()),
    ];
    return {
      lines: [...lines.all()],
      offers: items.map(({ data, isMine }) => `${data.id}: ${data.what}${isMine ? ' (mine)' : ''}`).sort(),
      replies: replies.map(({ data, isMine }) => `${String(data)}${isMine ? ' (mine)' : ''}`).sort(),
      stamps: hashOf(stamps.sort().join()),
    };
  }
  const isSynced = (): boolean => [lines.app, offers].every(hasSynced);
  return { node, lines, offers, view, isSynced };
}

export const outbox: Scene = {
  name: 'outbox',
  isFor: ({ minor }) => minor >= 7,
  async write({ release: { minor }, folder, load }): Promise<FrozenOutbox> {
    const nodes = new Nodes(await load('index'), folder);
    const keepers = (await nodes.start('relay', RELAY)).addresses;
    const views = {} as Record<'ann' | 'bob' | 'cat', PhoneView>;
    async function visit<T>(host: keyof typeof views, work?: (phone: Phone) => Promise<T>): Promise<T> {
      const phone = await startPhone(nodes, host, { keepers }, minor >= 8);
      await until(phone.isSynced);
      const result = await work?.(phone);
      await settle(500);
      await until(phone.isSynced);
      views[host] = phone.view();
      await nodes.stop(host);
      return result as T;
    }
    const mutuals = (count: number) => (phone: Phone) => until(() => phone.node.pals.mutuals().length === count);
    for (const [at, host] of (['ann', 'cat'] as const).entries()) {
      const link = await visit('bob', ({ node }) => node.pals.invite());
      await visit(host, async ({ node }) => void node.pals.redeem(link, { wait: true }).catch(() => undefined));
      await visit('bob', mutuals(at + 1));
      await visit(host, mutuals(1));
    }
    await visit('bob');
    await visit('ann', async ({ node, lines, offers }) => {
      await node.pals.meet(node.pals.mutuals()[0]!, ['family']);
      await lines.say('first');
      for (const id of ['drill', 'ladder', 'saw']) await offers.publish('offer', { id, what: `a ${id}` });
      await offers.publish('offer', { id: 'drill', what: 'a drill, with bits' });
      if (minor >= 8) await offers.publish('offer', { id: 'for family', what: 'the car' });
    });
    await visit('bob', ({ offers }) => offers.publish('offer', { id: 'tent', what: 'a tent' }));
    await visit('cat', async ({ offers }) => {
      await until(() => offers.items('offer').length === 4);
      await offers.reply(
        offers.items('offer').find(({ data }) => data.id === 'drill')!.address,
        'answer',
        'On Friday?',
      );
    });
    await visit('bob', ({ node }) => saveBackup(node, folder, 'bob'));
    await visit('ann', async ({ lines, offers }) => {
      await until(() => offers.replies().length === 1);
      await offers.reply(offers.replies()[0]!.address, 'answer', 'Yes');
      await offers.withdraw('offer', 'saw');
      await lines.say('at the relay');
    });
    await nodes.stop('relay');
    const ann = await startPhone(nodes, 'ann', { keepers }, minor >= 8);
    await ann.lines.say('not yet at the relay');
    views.ann = ann.view();
    await nodes.stopAll();
    return { keepers, views };
  },
};

/** Ann has renewed an offer, and has answered Bob's question about its first version, which has since expired. */
export const renewedItem: Scene = {
  name: 'renewed-item',
  isFor: ({ minor }) => minor === 7,
  async write({ folder, load }) {
    let daysAgo = 33;
    const clock = { ...systemClock, now: () => Date.now() - daysAgo * 86_400_000 };
    const nodes = new Nodes(await load('index'), folder, { clock });
    async function meet(days: number, work: (ann: Offers, bob: Offers) => Promise<unknown>): Promise<void> {
      daysAgo = days;
      const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
      if (ann.pals.mutuals().length === 0) await befriend(ann, bob);
      await work(await runOffers(nodes.library, ann, false), await runOffers(nodes.library, bob, false));
      await settle();
      await nodes.stopAll();
    }
    await meet(33, async (ann, bob) => {
      await ann.publish('offer', { id: 'drill', what: 'a drill' });
      await until(() => bob.items('offer').length === 1);
      await bob.reply(bob.items('offer')[0]!.address, 'answer', 'On Friday?');
      await until(() => ann.replies().length === 1);
    });
    await meet(10, async (ann, bob) => {
      await ann.publish('offer', { id: 'drill', what: 'a drill, still' });
      await ann.reply(ann.replies()[0]!.address, 'answer', 'Yes');
      await until(() => bob.replies().length === 2 && bob.items('offer')[0]?.data.what === 'a drill, still');
    });
    await meet(0, () => settle());
    return {};
  },
};

/** Lets one phone at a time run an app at a new relay. */
async function visitsOf<App extends Pick<GossipApp, 'status'>>(
  nodes: Nodes,
  run: (node: HearsayNode, host: string) => Promise<App>,
) {
  const keepers = (await nodes.start('relay', RELAY)).addresses;
  async function visit<T>(host: string, work?: (node: HearsayNode, app: App) => Promise<T>): Promise<T> {
    const node = await nodes.start(host, { ...AS_PHONE, keepers });
    const app = await run(node, host);
    await until(() => hasSynced(app));
    const result = await work?.(node, app);
    await settle(500);
    await until(() => hasSynced(app));
    await nodes.stop(host);
    return result as T;
  }
  /** The inviter's answer then waits at the relay. */
  async function invite(inviter: string, guest: string): Promise<void> {
    const link = await visit(inviter, (node) => node.pals.invite());
    await visit(guest, async (node) => void node.pals.redeem(link, { wait: true }).catch(() => undefined));
    await visit(inviter);
  }
  return { keepers, visit, invite };
}

/** @param isMember gives the app an `onWatch`, which answers members with the line "history", and refuses all others */
export async function runClub(
  { defineMarks, refuse, withGossip }: Library,
  node: HearsayNode,
  isMember: ((peer: PeerId) => boolean) | undefined,
  heard: string[] = [],
) {
  const marks = defineMarks({ line: String });
  const agent: Agent = {
    ...(isMember && {
      onWatch: (_path, { src }) => (isMember(src) ? marks.answer('line', 'history') : refuse('members only')),
    }),
    onAgent(wire, sign) {
      const message = marks.heard(wire, sign);
      if (message !== undefined) heard.push(String(message.data));
    },
  };
  return (await node.run('club', withGossip(agent, { marks }))) as unknown as GossipApp;
}

/** Ann's outbox has greeted her friends Bob and Cat, although her `club` refuses Bob. Cat has read her history. */
export const refusedFriend: Scene = {
  name: 'refused-friend',
  isFor: ({ minor }) => minor === 11,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const { keepers, visit, invite } = await visitsOf(nodes, (node, host) =>
      runClub(nodes.library, node, host === 'ann' ? (peer) => peer !== bob : undefined),
    );
    const bob: PeerId = await visit('bob', async ({ id }) => id);
    for (const guest of ['bob', 'cat']) await invite('ann', guest);
    for (const host of ['bob', 'cat', 'ann']) await visit(host);
    await nodes.stopAll();
    return { keepers, bob };
  },
};

/** Bob's `offers` has no keyed mark yet. It has got Ann's drill and saw, and has passed over the saw's withdrawal. */
export const withoutItems: Scene = {
  name: 'without-items',
  isFor: ({ minor }) => minor === 8,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const { defineMarks, withGossip } = nodes.library;
    const { keepers, visit, invite } = await visitsOf(nodes, async (node, host) =>
      host === 'ann'
        ? runOffers(nodes.library, node)
        : ((await node.run('offers', withGossip({}, { marks: defineMarks({ answer: String }), hops: 2 }))) as never),
    );
    await invite('ann', 'bob');
    await visit('bob');
    for (const id of ['drill', 'saw']) await visit('ann', (_, app) => app.publish('offer', { id, what: `a ${id}` }));
    await visit('bob');
    await visit('ann', (_, app) => app.withdraw('offer', 'saw'));
    await visit('bob');
    await nodes.stopAll();
    return { keepers };
  },
};

/** Bob has redeemed Ann's invite. Her answer waits at the relay, and does not say where she reads. */
export const waitingIntroduction: Scene = {
  name: 'introduction',
  isFor: ({ minor }) => minor === 7,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const { keepers, invite } = await visitsOf(nodes, async (node) => (await runLines(nodes.library, node)).app);
    await invite('ann', 'bob');
    await nodes.stopAll();
    return { keepers };
  },
};

/** Bob has got Ann's offer under `pass`, and so has not recorded who has brought it. */
export const discreetItem: Scene = {
  name: 'discreet-item',
  isFor: ({ minor }) => minor === 7,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const [hers, his] = [await runOffers(nodes.library, ann, false), await runOffers(nodes.library, bob, false)];
    await his.configure({ pass: 'stem' });
    await befriend(ann, bob);
    await hers.publish('offer', { id: 'drill', what: 'a drill' });
    await until(() => his.items('offer').length === 1);
    await nodes.stopAll();
    return {};
  },
};

/**
 * Ann tells only her family. While her phone was away, Bob has left it and come back, so her laptop alone has reissued
 * her offer. That version waits for the phone in the laptop's outbox, and no record of its bounds follows.
 */
export const reissuedItem: Scene = {
  name: 'reissued-item',
  isFor: ({ minor }) => minor === 8,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder, { storeForFriends: false });
    const keepers = (await nodes.start('relay', RELAY)).addresses;
    const options = { keepers, outbox: true };
    const run = (node: HearsayNode) => runOffers(nodes.library, node, false);
    const [ann, bob] = [await nodes.start('ann', options), await nodes.start('bob')];
    const [hers, his] = [await run(ann), await run(bob)];
    await befriend(ann, bob);
    await ann.pals.meet(bob.id, ['family']);
    await hers.configure({ tell: { label: 'family' } });
    const link = await ann.me.link({ confirm: () => true });
    const phones = await run(await nodes.start('ann-phone', { ...options, link }));
    await hers.publish('offer', { id: 'car', what: 'the car' });
    await until(() => his.items('offer').length === 1 && phones.items('offer')[0]?.isMine);
    await settle();
    await nodes.stop('ann-phone');
    await ann.pals.part(bob.id, ['family']);
    await settle();
    await ann.pals.meet(bob.id, ['family']);
    await settle();
    await until(() => hasSynced(hers));
    await nodes.stopAll();
    return { keepers };
  },
};
