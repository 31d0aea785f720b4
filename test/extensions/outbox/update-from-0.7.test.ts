/** Friends, backups and relays of release 0.7, and an update from 0.8, over real sockets. */
import { expect, test } from '@jest/globals';
import * as today from '../../../src/index.ts';
import { closedLater, relayOptions } from '../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { next } from '../../support/nodes.ts';
import { EIGHTH, ELEVENTH, NINTH, SEVENTH, TENTH, versionOf } from '../../support/version.ts';
import { registerForPush } from './ringing.ts';

class Phone {
  readonly got: string[] = [];
  readonly losses: unknown[] = [];
  sharing: today.SharingOptions = {};
  hearsay: typeof today;
  options: Partial<today.NodeOptions>;
  node!: today.HearsayNode;
  app!: today.GossipApp;
  readonly #dir = newDir();

  constructor(hearsay: typeof today, options: Partial<today.NodeOptions>) {
    this.hearsay = hearsay;
    this.options = options;
  }

  async come(): Promise<void> {
    const { createNode, defineMarks, withGossip } = this.hearsay;
    const marks = defineMarks({ line: String });
    const onAgent: today.Agent['onAgent'] = (wire, sign) => {
      const heard = marks.heard(wire, sign);
      if (heard?.mark === 'line') this.got.push(heard.data);
    };
    this.node = closedLater(
      await createNode({ dir: this.#dir, listen: false, direct: false, outbox: true, ...this.options }),
    );
    this.node.events$.subscribe((event) => event.type === 'dropped' && this.losses.push(event));
    this.app = (await this.node.run('chat', withGossip({ onAgent }, { marks, ...this.sharing }))) as never;
    this.app.events$.subscribe((event) => event.name === 'missed' && this.losses.push(event));
  }

  async visit<T>(work?: (phone: this) => T | Promise<T>): Promise<T> {
    const synced = () => next(this.app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && !isSyncing);
    await this.come();
    await synced();
    const result = await work?.(this);
    await synced();
    await this.node.close();
    return result as T;
  }

  says(...texts: string[]): Promise<unknown> {
    return this.visit(({ app }) => Promise.all(texts.map((text) => app.publish('line', text))));
  }
}

/** The earlier release has made them friends through the mailbox, and runs their relay. */
async function friends(commit: string = SEVENTH) {
  const earlier = await versionOf(commit);
  const keepers = closedLater(await earlier.createNode(relayOptions())).addresses;
  const [ann, bob] = [new Phone(earlier, { keepers }), new Phone(earlier, { keepers })];
  const link = await ann.visit(({ node }) => node.pals.invite());
  await bob.visit(({ node }) => void node.pals.redeem(link, { wait: true }).catch(() => undefined));
  for (const one of [ann, bob])
    await one.visit(({ node }) => next(node.pals.people$, ([friend]) => friend?.isMutual === true));
  await ann.visit();
  return { ann, bob, keepers };
}

test.each([
  ['0.7', SEVENTH],
  ['0.8', EIGHTH],
  ['0.9', NINTH],
  ['0.10', TENTH],
  ['0.11', ELEVENTH],
])('friends of %s lose no line while they update in turn, and then get their first link', async (_, commit) => {
  const { ann, bob } = await friends(commit);
  await ann.says('a', 'b');
  ann.hearsay = today;
  await ann.says('c', 'd');
  expect(ann.node.metrics().outbox?.readers).toBe(1);
  await bob.says('x', 'y');
  bob.hearsay = today;
  await bob.visit();
  await ann.says('e', 'f');
  await bob.visit();
  expect([bob.got.join(''), ann.got.join(''), ann.losses, bob.losses]).toEqual(['abcdef', 'xy', [], []]);
  for (const one of [ann, bob]) await one.come();
  await next(ann.app.status$, ({ online }) => online.length === 1);
});

test('a friend on 0.7 is no reader after a move, until it has followed', async () => {
  const { ann, bob } = await friends();
  const keepers = closedLater(await today.createNode(relayOptions())).addresses;
  Object.assign(ann, { hearsay: today, options: { keepers } });
  await ann.says('moved');
  expect(ann.node.metrics().outbox?.readers).toBe(0);
  bob.options = { keepers };
  for (const one of [bob, ann]) await one.visit();
  expect([bob.got, ann.node.metrics().outbox?.readers]).toEqual([['moved'], 1]);
});

test('a phone with a backup of 0.7 presumes no mutual friend, and keeps what it says until that friend has answered', async () => {
  const { ann, bob, keepers } = await friends();
  const phone = new Phone(today, { keepers, backup: await bob.visit(({ node }) => node.me.backup()) });
  await phone.come();
  await phone.app.publish('line', 'early');
  expect(phone.app.status).toMatchObject({ isSyncing: true, unanswered: 1 });
  await phone.node.close();
  await ann.visit();
  await phone.says('later');
  await ann.visit();
  expect([ann.got, phone.losses]).toEqual([['early', 'later'], []]);
});

test('a friend on 0.7 is a proxy only while online, and an absent one after the update', async () => {
  const { ann, bob } = await friends();
  bob.sharing = { hops: 2, pass: 'stem' };
  ann.sharing = { ...bob.sharing, passWaitMs: 86_400_000 };
  ann.hearsay = today;
  await ann.come();
  await Promise.all([next(ann.app.events$, ({ name }) => name === 'no-proxy'), ann.app.publish('line', 'a')]);
  expect(ann.app.status.unconfirmed).toBe(1);
  await ann.node.close();
  await bob.visit();
  expect(bob.got).toEqual([]);

  bob.options = { ...bob.options, listen: 'ws://127.0.0.1:0' };
  await bob.come();
  const link = await bob.node.pals.invite();
  const received = next(bob.app.received$);
  await ann.come();
  await Promise.all([received, next(ann.app.relayed$), ann.node.pals.redeem(link)]);
  for (const { node } of [ann, bob]) await node.close();

  bob.hearsay = today;
  bob.sharing = ann.sharing;
  await bob.visit();
  await ann.says('b');
  await bob.visit();
  expect([ann.got, bob.got]).toEqual([[], ['a', 'b']]);
});

test('a relay of 0.7 shows no key for push, and carries a message with `notify` to a friend of 0.7', async () => {
  const { ann, bob } = await friends();
  ann.hearsay = { ...today, defineMarks: () => today.defineMarks({ line: { schema: String, notify: true } }) as never };
  await ann.visit(({ node }) => expect(registerForPush(node, 'ann').key).toBeNull());
  await ann.says('hello');
  await bob.visit();
  expect(bob.got).toEqual(['hello']);
});
