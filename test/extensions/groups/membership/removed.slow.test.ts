/** A removal holds on real nodes, also among members who are never online together, and only have Cat's computer. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { Group, GroupEvent } from '../../../../src/index.ts';
import type * as Y from 'yjs';
import { openDoc } from '../../../../src/integrations/yjs/index.ts';
import { befriend, next, type Remains } from '../../../support/nodes.ts';
import { Friends, history, type Friend } from '../support/friends.ts';

const hasAll = (group: Group<string>): Promise<unknown> =>
  next(group.keepers$, (keepers) => keepers.length === 1 && keepers[0]!.hasAll);
const listOf = (group: Group<string>): Y.Array<string> => openDoc(group, 'list').getArray<string>('list');

/** Waits until there is something. */
async function listed(group: Group<string>): Promise<readonly string[]> {
  const list = listOf(group);
  while (list.length === 0) await new Promise((resolve) => list.doc!.once('update', resolve));
  return list.toJSON() as string[];
}

/** What is on somebody's disk now. */
async function copyOf({ remains }: Friend): Promise<Remains['store']> {
  const store = new MemoryLevel<Uint8Array, Uint8Array>();
  const raw = { keyEncoding: 'view', valueEncoding: 'view' } as const;
  const from = remains.store as unknown as MemoryLevel<Uint8Array, Uint8Array>;
  for await (const [key, value] of from.iterator<Uint8Array, Uint8Array>(raw)) await store.put(key, value, raw);
  return store as unknown as Remains['store'];
}

/** Ann, Bob and somebody who will be removed. Cat is a friend of all, and not in the group. */
class Household extends Friends {
  ann!: Friend;
  bob!: Friend;
  mal!: Friend;
  cat!: Friend;
  readonly events: GroupEvent[] = [];

  /** @param isDevice the third one is another device of Ann's */
  async begin(isDevice: boolean): Promise<void> {
    const [[ann, hers], [bob, his]] = await this.group('Ann', 'Bob');
    const mal = await this.node(isDevice ? 'Ann' : 'Mal');
    const theirs = await mal.accept<string>(await hers.invite({ device: isDevice }));
    const cat = await this.node('Cat');
    for (const node of [ann, bob, mal]) await befriend(cat, node);
    Object.assign(this, { ann, bob, mal, cat });
    listOf(hers).push(['milk']);
    await hers.send('hello');
    for (const group of [hers, his, theirs]) {
      await history(group, ({ length }) => length === 1);
      await listed(group);
    }
    await hasAll(hers);
    await Promise.all([ann, bob, mal].map((node) => node.close()));
  }

  /** Somebody is online alone for a while. @returns what is in the group then */
  async visit(who: 'ann' | 'bob' | 'mal', run: (group: Group<string>) => Promise<unknown>): Promise<readonly string[]> {
    const node = await this.again(this[who], who === 'bob' ? 'Bob' : who === 'ann' ? 'Ann' : 'Mal');
    const group = await node.group<string>('trip');
    group.events$.subscribe((event) => this.events.push(event));
    await run(group);
    await node.close();
    return group.history.map(({ data }) => data);
  }

  removeMal(): Promise<readonly string[]> {
    return this.visit('ann', async (group) => {
      await group.remove(this.mal.id);
      await group.send('without Mal');
      await hasAll(group);
    });
  }

  /** Mal does what a removed member can do. */
  visitMal(): Promise<readonly string[]> {
    return this.visit('mal', async (group) => {
      await next(group.keepers$, ({ length }) => length === 1);
      const list = listOf(group);
      list.delete(0, list.length);
      await group.send('I am still here').catch(() => undefined);
    });
  }

  visitBob(): Promise<readonly string[]> {
    return this.visit('bob', async (group) => {
      await history(group, (lines) => lines.includes('Ann: without Mal'));
      expect([group.people.flatMap(({ devices }) => devices).length, await listed(group)]).toEqual([2, ['milk']]);
      await group.send('finally');
      await hasAll(group);
    });
  }
}

test.each([
  ['a removed member', false],
  ['a lost device', true],
])('%s reads nothing new, and takes nothing away from the others', async (_who, isDevice) => {
  const home = new Household();
  await home.begin(isDevice);
  await home.removeMal();
  const before = await home.visitMal();
  await home.visitBob();
  const all = ['hello', 'without Mal', 'finally'];
  expect(await home.visit('ann', (group) => history(group, ({ length }) => length === 3))).toEqual(all);
  for (const read of [before, await home.visitMal()])
    expect(read.filter((text) => all.includes(text))).toEqual(['hello']);
});

test('a keeper that goes back to before a removal only delays it, and members hear of that', async () => {
  const home = new Household();
  await home.begin(false);
  const before = await copyOf(home.cat);
  await home.removeMal();
  await home.cat.close();
  home.cat = await home.node('Cat', {}, { ...home.cat.remains, store: before });
  await home.visitMal();
  expect(await home.visit('bob', (group) => next(group.keepers$, ({ length }) => length === 1))).not.toContain(
    'without Mal',
  );
  await home.visit('ann', hasAll);
  expect(home.events).toContainEqual(expect.objectContaining({ name: 'keeper', person: home.cat.id }));
  await home.visitBob();
});
