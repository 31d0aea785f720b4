/** Keepers whose files were damaged, and their users, over real sockets and disks. No two users are online together. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { startWith } from 'rxjs';
import { freePort } from '../../../../bench/lib/free-port.js';
import { createNode, type Group, type HearsayNode, type NodeOptions } from '../../../../src/index.ts';
import { runList } from '../../../node/status/lists.ts';
import { newDir } from './open/storage/embedded.ts';
import { befriend, next } from '../../../support/nodes.ts';

const COUNT = 30;
const RELAY: NodeOptions = { relay: 'anybody', storeForAnybody: { maxBytes: 2 ** 26 } };
const noise = (seed: unknown, outputLength: number): Buffer =>
  createHash('shake256', { outputLength }).update(String(seed)).digest();

const open: HearsayNode[] = [];
afterEach(() => Promise.all(open.splice(0).map((node) => node.close())));

async function start(options: NodeOptions): Promise<HearsayNode> {
  const node = await createNode({ listen: false, direct: false, ...options });
  open.push(node);
  return node;
}

async function startKeeper(options: NodeOptions) {
  const [dir, url] = [newDir(), `ws://127.0.0.1:${await freePort()}`];
  const restart = (more?: NodeOptions): Promise<HearsayNode> => start({ dir, listen: url, ...options, ...more });
  const node = await restart();
  /** Stops the keeper, and overwrites 512 bytes in the middle of LevelDB's log and of the journal. */
  const damage = async (): Promise<void> => {
    await node.close();
    for (const name of readdirSync(join(dir, 'db')).filter((one) => /^journal-|\.log$/.test(one))) {
      const bytes = readFileSync(join(dir, 'db', name));
      const middle = bytes.findLastIndex(Boolean) >> 1;
      if (middle > 512) bytes.set(noise(name, 512), middle);
      writeFileSync(join(dir, 'db', name), bytes);
    }
  };
  return { node, dir, url, damage, restart };
}

const hasAll = (group: Group): Promise<unknown> => next(group.keepers$, (all) => all.some((one) => one.hasAll));

/** Ann and Bob are in a group. Bob is away, and Ann has left her messages at the keeper, one upload for each. */
async function afterUploads(options: NodeOptions) {
  const keeper = await startKeeper(options);
  const isRelay = options.storeForAnybody !== undefined;
  const user = (name: string) => {
    const dir = newDir();
    return async (link?: string) => {
      const node = await start({ dir, name, storeForFriends: false, keepers: isRelay ? [keeper.url] : [] });
      if (!isRelay && node.pals.people().length === 0) await befriend(keeper.node, node);
      const group = await (link === undefined ? node.group('trip') : node.accept(link));
      return { node, group, ...(await runList(node, group)) };
    };
  };
  const [ann, bob] = [user('Ann'), user('Bob')];
  const author = await ann();
  const guest = await bob(await author.group.invite());
  await Promise.all([hasAll(author.group), hasAll(guest.group)]);
  await guest.node.close();
  for (let sent = 0; sent < COUNT; sent += 1) {
    await author.app.call.add(noise(sent, 3_000).toString('hex'));
    await next(author.app.status$, ({ unconfirmed }) => unconfirmed === 0);
  }
  await hasAll(author.group);
  /** Stays until the keeper is said to have all. @returns the messages that the user then has */
  const visit = async (who: typeof ann): Promise<number> => {
    const { node, group, app, list } = await who();
    await hasAll(group);
    await next(app.status$, ({ isCaughtUp }) => isCaughtUp);
    await node.close();
    return list.items.length;
  };
  return { keeper, author, ann, bob, visit };
}

describe.each([
  ['a relay', RELAY],
  ['a node that keeps for friends', {}],
])('after damage to %s', (_, options) => {
  test("the author's first visit refills the group's store", async () => {
    const { keeper, author, ann, bob, visit } = await afterUploads(options);
    await author.node.close();
    await keeper.damage();
    await next((await keeper.restart()).events$, ({ type }) => type === 'damaged');
    expect([await visit(ann), await visit(bob)]).toEqual([COUNT, COUNT]);
  }, 60_000);
});

test('a reader still gets the messages that a damaged relay has left, and the rest after a visit of the author', async () => {
  const { keeper, author, ann, bob, visit } = await afterUploads(RELAY);
  await author.node.close();
  await keeper.damage();
  await keeper.restart();
  const early = await bob();
  await next(early.app.changed$.pipe(startWith(0)), () => early.list.items.length > 0);
  await early.node.close();
  const left = early.list.items.length;
  expect([left > 0, left < COUNT]).toEqual([true, true]);
  expect([await visit(ann), await visit(bob)]).toEqual([COUNT, COUNT]);
}, 60_000);

test('an author who has stayed online is not told that a damaged relay has all, until it has', async () => {
  const { keeper, author, bob, visit } = await afterUploads(RELAY);
  await keeper.damage();
  await next(author.group.keepers$, (all) => !all.some((one) => one.hasAll));
  await keeper.restart();
  await hasAll(author.group);
  await author.node.close();
  expect(await visit(bob)).toBe(COUNT);
}, 60_000);

test('a relay checks its stores although a start without them has repaired and reported the damage', async () => {
  const { keeper, author, ann, bob, visit } = await afterUploads(RELAY);
  await author.node.close();
  await keeper.damage();
  const repairing = await start({ dir: keeper.dir });
  await next(repairing.events$, ({ type }) => type === 'damaged');
  await repairing.close();
  await keeper.restart();
  expect([await visit(ann), await visit(bob)]).toEqual([COUNT, COUNT]);
}, 60_000);

test.each([
  ['envelopes', 400],
  ['bodies', 3_000],
])(
  "after damage to a relay, the author's first visit refills the %s of its outbox",
  async (_, bytes) => {
    const keeper = await startKeeper(RELAY);
    const user = () => {
      const dir = newDir();
      return async () => {
        const node = await start({
          dir,
          storeForFriends: false,
          keepers: [keeper.url],
          outbox: true,
        });
        const shared = await runList(node);
        const settle = () => next(shared.app.status$, (now) => now.isSyncing !== true && now.unconfirmed === 0);
        return { node, settle, ...shared };
      };
    };
    const [ann, bob] = [user(), user()];
    const [author, friend] = [await ann(), await bob()];
    await befriend(author.node, friend.node);
    await Promise.all([author.settle(), friend.settle()]);
    await friend.node.close();
    for (let sent = 0; sent < 2 * COUNT; sent += 1) {
      await author.app.call.add(noise(sent, bytes).toString('hex'));
      await author.settle();
    }
    await author.node.close();
    await keeper.damage();
    await keeper.restart();
    const visit = async (who: typeof ann): Promise<number> => {
      const { node, settle, list } = await who();
      await settle();
      await node.close();
      return list.items.length;
    };
    expect([await visit(ann), await visit(bob)]).toEqual([2 * COUNT, 2 * COUNT]);
  },
  60_000,
);
