/** A keeper for anybody, and users who name it, over real sockets and disks. Like tabs, the users cannot be dialled. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';
import { createIdentity, createNode, type HearsayNode, type NodeOptions } from '../../src/index.ts';
import { next } from '../support/nodes.ts';
import { runList } from './status/lists.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-keepers-'));
const newDir = (): string => mkdtempSync(join(home, 'n'));
const open: HearsayNode[] = [];
afterEach(() => Promise.all(open.splice(0).map((node) => node.close())));
afterAll(() => rmSync(home, { recursive: true }));

async function start(options: NodeOptions): Promise<HearsayNode> {
  open.push(await createNode({ dir: newDir(), listen: false, direct: false, ...options }));
  return open.at(-1)!;
}

/** Ann and Bob meet in a group, and go offline. */
async function circle(relayOptions: NodeOptions = {}, option: 'keepers' | 'bootstrap' = 'keepers') {
  const ofRelay = { identity: createIdentity(), storeForAnybody: { maxBytes: 2 ** 24 }, ...relayOptions };
  const relay = await start({ relay: 'anybody', listen: `ws://127.0.0.1:${await freePort()}`, ...ofRelay });
  const url = relay.addresses[0]!.split('#')[0]!;
  const user = (name: string) => {
    const dir = newDir();
    return async (link?: string) => {
      const node = await start({ dir, name, storeForFriends: false, [option]: [url] });
      const group = await (link === undefined ? node.group('trip') : node.accept(link));
      return { node, group, ...(await runList(node, group)) };
    };
  };
  const [ann, bob] = [user('Ann'), user('Bob')];
  const inviter = await ann();
  const guest = await bob(await inviter.group.invite());
  await guest.node.close();
  await inviter.node.close();
  const redeploy = async (options: NodeOptions) => {
    await relay.close();
    return start({ relay: 'anybody', listen: url, ...ofRelay, ...options });
  };
  return { relay, ann, bob, user, redeploy };
}

type Visit = Awaited<ReturnType<typeof circle>>['ann'];

/** Comes online alone, catches up, adds items, and leaves once the keeper has them. @returns the items found */
async function visit(user: Visit, adds: number): Promise<number> {
  const { node, group, app, list, add } = await user();
  await next(app.status$, ({ isCaughtUp }) => isCaughtUp);
  const found = list.items.length;
  await add(adds);
  await next(app.status$, ({ unconfirmed }) => unconfirmed === 0);
  await next(group.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
  await node.close();
  return found;
}

test("members who are never online together get each other's calls, and the keeper is nobody's friend", async () => {
  const { relay, ann, bob } = await circle();
  expect([await visit(ann, 3), await visit(bob, 2), await visit(ann, 0)]).toEqual([0, 3, 5]);
  const { node, group } = await ann();
  await next(group.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
  expect(group.keepers).toEqual([{ id: relay.id, name: '127.0.0.1', hasAll: true }]);
  expect(node.pals.people()).toEqual([]);
  expect(relay.pals.people()).toEqual([]);
});

test('the keeper has the calls after its own restart', async () => {
  const dir = newDir();
  const { ann, bob, redeploy } = await circle({ dir });
  await visit(ann, 3);
  await redeploy({ dir });
  expect(await visit(bob, 0)).toBe(3);
});

test.each(['the same', 'a new'])('members upload again what a wiped keeper with %s key lost', async (key) => {
  const { ann, bob, redeploy } = await circle();
  await visit(ann, 3);
  await redeploy(key === 'a new' ? { identity: createIdentity() } : {});
  await visit(bob, 2);
  expect([await visit(ann, 0), await visit(bob, 0)]).toEqual([5, 5]);
});

test('a member who was offline during a removal gets the new key, and later calls', async () => {
  const { ann, bob, user } = await circle();
  const inviter = await ann();
  const cat = await user('Cat')(await inviter.group.invite());
  await cat.node.close();
  await inviter.group.remove(cat.node.id);
  await inviter.add(3);
  await next(inviter.app.status$, ({ unconfirmed }) => unconfirmed === 0);
  await next(inviter.group.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
  await inviter.node.close();
  const { app, list, group } = await bob();
  if (list.items.length < 3) await next(app.changed$, () => list.items.length === 3);
  expect(group.people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob']);
});

test('a node that only bootstraps from the keeper stores nothing there', async () => {
  const { relay, ann } = await circle({}, 'bootstrap');
  const { node, group, app, add } = await ann();
  await add(1);
  await group.invite();
  expect([node.peers, group.keepers, app.status.unconfirmed]).toEqual([[relay.id], [], 1]);
});

test('a user hears of a relay that does not store, and its calls stay unconfirmed', async () => {
  const { ann, redeploy } = await circle();
  const { node, app, add } = await ann();
  // A relay that never stored could refuse during the start, before anybody listens.
  const refused = next(node.events$, ({ type }) => type === 'keeper-refused');
  const relay = await redeploy({ storeForAnybody: undefined } as never);
  await add(1);
  expect(await refused).toEqual({ type: 'keeper-refused', peer: relay.id, reason: 'forbidden' });
  expect(app.status.unconfirmed).toBe(1);
});

test('a user hears of a full quota, and the keeper retains what it had', async () => {
  const { ann, bob } = await circle({ storeForAnybody: { maxBytes: 2 ** 24, quotaBytes: 65_536 } });
  await visit(ann, 3);
  const { node, group } = await ann();
  const refused = next(node.events$, ({ type }) => type === 'keeper-refused');
  await next(group.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
  await group.send('x'.repeat(100_000));
  expect(await refused).toMatchObject({ reason: 'full' });
  expect(group.keepers.map(({ hasAll }) => hasAll)).toEqual([false]);
  await node.close();
  const { app, list } = await bob();
  await next(app.status$, () => list.items.length === 3);
});

test.each([
  [{ keepers: 'wss://relay.example' }, 'keepers'],
  [{ keepers: ['/dnsaddr/relay.example'] }, 'keepers'],
  [{ keepers: [1, 2, 3, 4, 5].map((port) => `ws://127.0.0.1:${port}`) }, 'keepers'],
  [{ storeForAnybody: true }, 'storeForAnybody'],
  [{ storeForAnybody: { maxBytes: '1GB' } }, 'storeForAnybody.maxBytes'],
  [{ storeForAnybody: { maxBytes: 2 ** 20, quota: 1 } }, 'storeForAnybody.quota'],
  [{ storeForAnybody: { maxBytes: 2 ** 20, quotaBytes: 2 ** 21 } }, 'storeForAnybody.quotaBytes'],
  [{ storeForAnybody: { maxBytes: 2 ** 20, days: 29 } }, 'storeForAnybody.days'],
])('createNode refuses %j', async (options, field) => {
  await expect(start(options as never)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field });
});
