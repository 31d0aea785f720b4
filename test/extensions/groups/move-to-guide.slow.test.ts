/** The recipe of docs/extensions/groups/README.md, over real sockets and disks. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { afterAll, expect, test } from '@jest/globals';
import { createStore } from 'zustand/vanilla';
import {
  createNode,
  withGossip,
  type Attachment,
  type Group,
  type HearsayNode,
  type NodeOptions,
  type StateApp,
} from '../../../src/index.ts';
import { zustandState } from '../../../src/integrations/stores/index.ts';
import { next as until } from '../../support/nodes.ts';

type Recipe = (...given: unknown[]) => Promise<{ fresh: StateApp; links: { name: string; link: string }[] }>;

const guide = readFileSync(new URL('../../../docs/extensions/groups/README.md', import.meta.url), 'utf8');
const code = /async function startAfresh[^]*?\n}/.exec(guide)![0];
const startAfresh = (compileFunction(`return ${code}`, ['withGossip']) as (wrap: unknown) => Recipe)(withGossip);

const home = mkdtempSync(join(tmpdir(), 'hearsay-afresh-'));
const nodes: HearsayNode[] = [];
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.close()));
  rmSync(home, { recursive: true });
});

async function start(name: string, options: NodeOptions): Promise<HearsayNode> {
  nodes.push(await createNode({ dir: join(home, name), name, listen: false, direct: false, ...options }));
  return nodes.at(-1)!;
}

async function run(node: HearsayNode, group: Group) {
  const store = createStore(() => ({ note: '', photos: [] as Attachment[] }));
  const rules = { state: zustandState<ReturnType<typeof store.getState>>(['note', 'photos']) };
  const app = await node.run('album', withGossip(store, rules), { in: group });
  await until(app.status$, ({ isCaughtUp }) => isCaughtUp);
  const add = async (bytes: Uint8Array): Promise<void> => {
    const photo = await group.attach(bytes);
    store.setState(({ photos }) => ({ photos: [...photos, photo] }));
    await app.saved();
    await until(app.status$, ({ unconfirmed }) => unconfirmed === 0);
  };
  return { node, group, app, store, rules, add };
}

test('a full group moves with its files, also one that only an absent member has', async () => {
  const storeForAnybody = { maxBytes: 2 ** 26, quotaBytes: 1_000_000 };
  const relay = await start('relay', { relay: 'anybody', storeForAnybody, listen: 'ws://127.0.0.1:0' });
  const options = { keepers: [relay.addresses[0]!.split('#')[0]!], limits: { maxLogBytes: 2 ** 20 } };
  const visit = async (name: string, link?: string) => {
    const node = await start(name, options);
    return run(node, await (link === undefined ? node.group('album') : node.accept(link)));
  };
  const files = [randomBytes(600_000), randomBytes(1_000)];
  let ann = await visit('Ann');
  const link = await ann.group.invite({ for: 'Bob' });
  await ann.node.close();
  let bob = await visit('Bob', link);
  await bob.add(files[0]!);
  expect(bob.app.status.notKept).toHaveLength(1);
  await bob.node.close();

  ann = await visit('Ann');
  await ann.add(files[1]!);
  while (!ann.app.status.isLogFull) {
    ann.store.setState({ note: randomBytes(10_000).toString('hex') });
    await ann.app.saved().catch(() => undefined);
  }
  const present = ann.store.getState();
  const { fresh, links } = await startAfresh(ann.node, ann.group, ann.app, ann.store, ann.rules);
  expect([fresh.status.isLogNearlyFull, links.length]).toEqual([undefined, 1]);
  await ann.node.close();

  bob = await visit('Bob');
  await until(bob.app.status$, ({ movedBy }) => movedBy?.name === 'Ann');
  const moved = await run(bob.node, await bob.node.accept(links[0]!.link));
  await bob.group.moveTo(moved.group);
  expect(moved.store.getState()).toEqual(present);
  for (const [at, photo] of present.photos.entries())
    expect(files[at]!.equals(Buffer.from(await (await moved.group.file(photo).blob()).arrayBuffer()))).toBe(true);
});

test('more files than are checked at a time all count as kept in the new group', async () => {
  const storeForAnybody = { maxBytes: 2 ** 26 };
  const relay = await start('roomy', { relay: 'anybody', storeForAnybody, listen: 'ws://127.0.0.1:0' });
  const node = await start('Cat', { keepers: [relay.addresses[0]!.split('#')[0]!] });
  const { group, app, store, rules, add } = await run(node, await node.group('album'));
  await group.invite({ for: 'Dan' });
  for (let count = 0; count < 120; count += 20)
    await Promise.all(Array.from({ length: 20 }, () => add(randomBytes(100))));
  expect(app.status.notKept).toBeUndefined();
  const { fresh } = await startAfresh(node, group, app, store, rules);
  await until(fresh.status$, ({ unconfirmed, notKept }) => unconfirmed === 0 && notKept === undefined);
});
