/**
 * Ann, Bob and Cat use outboxes at a relay, and have never been online together. Bob is the friend of both. They have
 * lines, items and replies. Ann's last ones wait for Bob at the relay, and one line has yet to get there.
 */
import { systemClock } from '../../../src/base/clock.ts';
import type { HearsayNode, NodeOptions } from '../../../src/index.ts';
import { runLines, runOffers, type Lines, type Offers } from '../apps.ts';
import { saveBackup } from '../backups.ts';
import { befriend, Nodes, RELAY, settle, until } from '../nodes.ts';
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

export async function startPhone(nodes: Nodes, host: string, options: NodeOptions, hasAudience = true): Promise<Phone> {
  const node = await nodes.start(host, { listen: false, direct: false, outbox: true, ...options });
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
  const isSynced = (): boolean =>
    [lines.app, offers].every(({ status }) => status.unconfirmed === 0 && !status.isSyncing);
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
