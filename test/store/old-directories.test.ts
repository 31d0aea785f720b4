/** Directories that earlier releases wrote open whole, and those releases refuse one that they would misread. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { Level } from 'level';
import { filter, firstValueFrom, toArray } from 'rxjs';
import * as Y from 'yjs';
import * as today from '../../src/index.ts';
import type { Agent, AppOf, Attachment, Group, HearsayNode, NodeEvent, NodeOptions } from '../../src/index.ts';
import { openDoc } from '../../src/integrations/yjs/index.ts';
import { next } from '../support/nodes.ts';
import { BEFORE_FIRST, FIRST, SECOND, THIRD, versionOf } from '../support/version.ts';

type Library = typeof today;

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-old-'));
});
const open: HearsayNode[] = [];
afterEach(async () => {
  for (const node of open.splice(0)) await node.close();
  await rm(dir, { recursive: true });
});

async function start({ createNode }: Library, name: string, options: NodeOptions = {}): Promise<HearsayNode> {
  const node = await createNode({ dir: join(dir, name), listen: 'ws://127.0.0.1:0', ...options });
  open.push(node);
  return node;
}

/** Keeps lines: its own, and those that it hears. */
function linesAgent({ defineMarks, save, withGossip }: Library): Agent {
  const marks = defineMarks({ line: String });
  const add = (line: unknown, saved: ReadonlyMap<string, unknown>): ReturnType<typeof save> =>
    save('lines', [...((saved.get('lines') as readonly unknown[] | undefined) ?? []), line]);
  return withGossip(
    {
      onPoke: ({ data }, { saved }) => [add(data, saved), marks.invent('line', String(data))],
      onAgent: (wire, sign, { saved }) => {
        const heard = marks.heard(wire, sign);
        return heard?.mark === 'line' ? add(heard.data, saved) : undefined;
      },
      onPeek: (_path, { saved }) => saved.get('lines'),
    },
    { marks },
  );
}

/** Two friends, of whom each has said a line that both have. */
async function chat(library: Library): Promise<readonly [ann: HearsayNode, bob: HearsayNode]> {
  const [ann, bob] = [await start(library, 'ann'), await start(library, 'bob')];
  const apps: AppOf<Agent>[] = [];
  for (const node of [ann, bob]) apps.push(await node.run('lines', linesAgent(library)));
  await bob.pals.redeem(await ann.pals.invite());
  for (const [i, line] of ['from ann', 'from bob'].entries()) {
    const heard = firstValueFrom((apps[1 - i] as unknown as today.GossipApp).received$);
    await apps[i]!.poke('say', line);
    await heard;
  }
  return [ann, bob];
}

async function closeAll(): Promise<void> {
  for (const node of open.splice(0)) await node.close();
}

/** Opens a directory that an earlier version wrote, and checks what {@link chat} left there. */
async function reopen(name: string, { id, pals, seenCount }: HearsayNode): Promise<HearsayNode> {
  const damaged: NodeEvent[] = [];
  const node = await start(today, name);
  node.events$.pipe(filter(({ type }) => type === 'damaged')).subscribe((event) => damaged.push(event));
  const app = await node.run('lines', linesAgent(today));
  const ids = await firstValueFrom(node.seen('lines').replay().pipe(toArray()));
  expect({ id: node.id, seenCount: node.seenCount, ids: ids.length, lines: app.peek('/'), damaged }).toEqual({
    id,
    seenCount,
    ids: 2,
    lines: ['from ann', 'from bob'],
    damaged: [],
  });
  expect(node.pals.mutuals()).toEqual(pals.mutuals());
  return node;
}

test.each([BEFORE_FIRST, FIRST, SECOND])(
  'friends, saved values and known messages of version %s are there',
  async (version) => {
    const library = await versionOf(version);
    const nodes = await chat(library);
    const before = nodes.map(({ id, seenCount, pals }) => {
      const mutuals = pals.mutuals();
      return { id, seenCount, pals: { mutuals: () => mutuals } } as unknown as HearsayNode;
    });
    await closeAll();
    await reopen('ann', before[0]!);
    await reopen('bob', before[1]!);
  },
);

test('groups of the first version have their messages and documents, whatever those are called', async () => {
  const first = await versionOf(FIRST);
  const yjs = await versionOf(FIRST, 'yjs');
  const texts = { notes: 'a table of contents', 'notes/2024': 'a year of diary', 'a/b/c': 'deep' };
  const [ann, bob] = [await start(first, 'ann'), await start(first, 'bob')];
  const trip = await ann.group<string>('trip');
  await trip.send('I have the tickets');
  const same = await bob.accept<string>(await trip.invite());
  const answer = firstValueFrom(trip.messages$.pipe(filter(({ from }) => !from.me)));
  await same.send('great');
  await answer;
  // That version mixed up documents if one's name began with another's and a slash. So each has a group of its own.
  for (const [name, text] of Object.entries(texts)) {
    const provider = new yjs.HearsayProvider(await ann.group(`of ${name}`), new Y.Doc(), name);
    provider.doc.getText('t').insert(0, text);
    await provider.whenSynced;
  }
  await closeAll();

  const again = await start(today, 'ann');
  const said = (group: Group<unknown>): unknown[] => group.history.map(({ data }) => data);
  expect(said(await again.group('trip'))).toEqual(['I have the tickets', 'great']);
  const found: Record<string, string> = {};
  for (const name of Object.keys(texts)) {
    const text = openDoc(await again.group(`of ${name}`), name).getText('t');
    if (text.length === 0) await new Promise<void>((resolve) => text.observe(() => resolve()));
    found[name] = text.toString();
  }
  expect(found).toEqual(texts);
  const bobs = await start(today, 'bob');
  expect(said(await bobs.group('trip'))).toEqual(['I have the tickets', 'great']);
});

test(`groups, devices, files and removals of ${SECOND} are there, and the group goes on with that release`, async () => {
  const [second, network] = [await versionOf(SECOND), new today.MemoryNetwork()];
  const startAs = (library: Library, host: string, options: NodeOptions = {}): Promise<HearsayNode> =>
    start(library, host, { transports: [network.transport(host)], listen: `memory://${host}`, ...options });
  const has = (group: Group, count: number) => next(group.history$, ({ length }) => length === count);
  const peopleOf = ({ people }: Group) => people.map(({ name, devices }) => `${name}: ${devices.length}`).sort();
  const photo = new Uint8Array(100_000).fill(7);
  const [ann, bob, mal] = [
    await startAs(second, 'ann', { name: 'Ann' }),
    await startAs(second, 'bob', { name: 'Bob' }),
    await startAs(second, 'mal', { name: 'Mal' }),
  ];
  const trip = await ann.group('trip');
  const atBob = await bob.accept(await trip.invite());
  await mal.accept(await trip.invite());
  const phone = await startAs(second, 'phone', { link: await ann.me.link({ confirm: () => true }) });
  await trip.remove(mal.id);
  await atBob.send(await atBob.attach(photo));
  for (const group of [trip, await phone.group('trip')]) {
    const [message] = await has(group, 1);
    await group.file(message!.data as Attachment).blob();
  }
  await closeAll();

  const groups: Group[] = [];
  for (const host of ['phone', 'ann']) {
    const node = await startAs(today, host, host === 'ann' ? { name: 'Ann' } : {});
    const group = await node.group('trip', { create: false });
    const content = await group.file(group.history[0]!.data as Attachment).blob();
    expect(Buffer.from(await content.arrayBuffer()).equals(photo)).toBe(true);
    expect([node.name, node.me.devices.length, peopleOf(group)]).toEqual(['Ann', 2, ['Ann: 2', 'Bob: 1']]);
    groups.push(group);
  }
  groups.push(await (await startAs(second, 'bob', { name: 'Bob' })).group('trip'));
  for (const [i, group] of groups.entries()) await group.send(i);
  for (const group of groups) await has(group, 4);
});

/** All keys and values of a directory's database, and its journal. */
async function contentOf(name: string): Promise<unknown> {
  const db = new Level<string, string>(join(dir, name, 'db'), { keyEncoding: 'hex', valueEncoding: 'hex' });
  const entries = await db.iterator().all();
  await db.close();
  return [entries, await readFile(join(dir, name, 'db/journal-0'), 'hex')];
}

test.each([SECOND, THIRD])('%s refuses a new directory, and changes nothing', async (release) => {
  await (await (await start(today, 'ann', { groupProtocol: 2 })).group('trip')).send('hello');
  await closeAll();
  const before = await contentOf('ann');
  await expect(start(await versionOf(release), 'ann')).rejects.toMatchObject({
    code: 'HEARSAY_NEWER_SCHEMA',
    message: expect.stringMatching(/schema 7.*Update hearsay/),
  });
  expect(await contentOf('ann')).toEqual(before);
});
