/** Files that stores and calls in place name, at members and keepers. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { createNode, MemoryNetwork, withGossip, type Attachment, type HearsayNode } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import { befriend, next } from '../../../support/nodes.ts';
import { until } from '../../../support/until.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

const content = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => (i * i) >> 5);

function albumIn(form: 'state' | 'inPlace') {
  if (form === 'state') {
    const store = createStore(() => ({ byName: {} as Record<string, Attachment> }));
    const put = (byName: Record<string, Attachment>) => store.setState({ byName });
    return { agent: withGossip(store, { state: zustandState(['byName']) }), put, all: () => store.getState().byName };
  }
  const album = { byName: {} as Record<string, Attachment>, put: (byName: object) => Object.assign(album, { byName }) };
  const agent = withGossip(album, {
    methods: { put: z.any() },
    reset: () => void (album.byName = {}),
    existing: 'discard',
    inPlace: true,
  });
  return { agent: agent as never, put: (byName: object) => void album.put(byName), all: () => album.byName };
}

async function members(form: 'state' | 'inPlace', hasKeeper: boolean) {
  const [root, network] = [mkdtempSync(join(tmpdir(), 'hearsay-app-files-')), new MemoryNetwork()];
  cleanups.push(() => rmSync(root, { recursive: true, force: true }));
  const open = async (name: string): Promise<HearsayNode> => {
    const transports = [network.transport(name)];
    const node = await createNode({ dir: join(root, name), name, transports, listen: `memory://${name}` });
    cleanups.push(() => node.close());
    return node;
  };
  const run = async (node: HearsayNode) => {
    const [album, group] = [albumIn(form), await node.group('trip')];
    return { ...album, node, group, app: await node.run('album', album.agent, { in: group }) };
  };
  const [ann, bob] = [await run(await open('ann')), await open('bob')];
  const his = await bob.accept(await ann.group.invite(), { as: 'trip' });
  if (hasKeeper) {
    await befriend(await open('cat'), ann.node);
    await ann.group.send('hi');
    await next(his.keepers$, (keepers) => keepers.length === 1);
    await bob.close();
  }
  const confirmed = async (photos: Record<string, Attachment>) => {
    ann.put(photos);
    await ann.app.saved();
    return next(ann.app.status$, ({ unconfirmed }) => unconfirmed === 0);
  };
  return { ann, confirmed, bobReturns: async () => run(await open('bob')) };
}

describe.each(['state', 'inPlace'] as const)('with %s', (form) => {
  test('a photo that replaces another is at the keeper once nothing is unconfirmed', async () => {
    const { ann, confirmed, bobReturns } = await members(form, true);
    await confirmed({ cover: await ann.group.attach(content(1_000)) });
    expect(await confirmed({ cover: await ann.group.attach(content(3_000_000)) })).not.toHaveProperty('notKept');
    await ann.node.close();
    const bob = await bobReturns();
    await until(() => bob.all()['cover']?.size === 3_000_000, bob.app.changed$);
    const blob = await bob.group.file(bob.all()['cover']!).blob();
    expect(Buffer.from(await blob.arrayBuffer()).equals(content(3_000_000))).toBe(true);
  });

  test('each of many files in one change is at the keeper, or is reported as not kept', async () => {
    const { ann, confirmed, bobReturns } = await members(form, true);
    const sizes = [9_000_000, ...Array.from({ length: 40 }, (_, at) => at + 1)];
    const photos: Record<string, Attachment> = {};
    for (const size of sizes) photos[`of ${size}`] = await ann.group.attach(content(size));
    const notKept = (await confirmed(photos)).notKept!.map(({ size }) => size);
    // The change has two entries, and an upload of the first one's files may begin before the second is logged.
    expect(notKept).toEqual(expect.arrayContaining([9_000_000, 8]));
    expect(notKept.filter((size) => sizes.slice(-32).includes(size))).toEqual([]);
    await ann.node.close();
    const bob = await bobReturns();
    await until(() => Object.keys(bob.all()).length === sizes.length, bob.app.changed$);
    for (const size of sizes.filter((one) => !notKept.includes(one)))
      expect((await bob.group.file(bob.all()[`of ${size}`]!).blob()).size).toBe(size);
  });
});

test('without a keeper, a member confirms a file, also one that it had already', async () => {
  const { ann, confirmed } = await members('state', false);
  const cover = await ann.group.attach(content(1_000));
  await confirmed({ cover });
  await confirmed({ cover, back: cover });
  expect(ann.app.status).toMatchObject({ unconfirmed: 0 });
});

test('an empty file needs no transfer, and a PDF keeps its type', async () => {
  const { ann, confirmed, bobReturns } = await members('state', true);
  const empty = await ann.group.attach(new File([], 'notes.txt'));
  const ticket = await ann.group.attach(new File(['%PDF'], 'ticket.pdf', { type: 'application/pdf' }));
  expect(await confirmed({ empty, ticket })).not.toHaveProperty('notKept');
  await ann.node.close();
  const bob = await bobReturns();
  await until(() => 'empty' in bob.all(), bob.app.changed$);
  const [file, pdf] = [bob.group.file(bob.all()['empty']!), bob.group.file(bob.all()['ticket']!)];
  expect([await (await file.blob()).text(), file.name, (await pdf.blob()).type]).toEqual([
    '',
    'notes.txt',
    'application/pdf',
  ]);
  expect(readFileSync(await file.path())).toHaveLength(0);
  await bob.node.close();
  expect((await (await bobReturns()).group.file(empty).blob()).size).toBe(0);
});
