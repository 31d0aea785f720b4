/** The wrapped objects and stores of each release. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { runBoard, runList, type Board } from '../../scripts/freeze/apps.ts';
import type { Nodes } from '../../scripts/freeze/nodes.ts';
import {
  addToAll,
  CATS_ITEMS,
  countedIds,
  LARGE,
  LONG,
  longLogs,
  MIGRATIONS,
  objects,
  runShared,
  runSum,
  runTodos,
  undoneCall,
  type FrozenObjects,
  type Todo,
} from '../../scripts/freeze/scenes/objects.ts';
import { linesOf, numbered } from '../../scripts/freeze/views.ts';
import { expectSoon, openFixture, releasesOf, stored } from './open-fixture.ts';

/** An object that has a log must not take its first state from `adopt`. */
const ADOPTING = { adopt: () => [['add', 'adopted']] };

async function start(nodes: Nodes, host: string, minor: number) {
  const node = await nodes.start(host);
  return runShared(nodes.library, node, await stored(node), minor, ADOPTING);
}

test.each(releasesOf(objects))(
  'the objects and stores of $name are whole, converge, and are whole again',
  async ({ name, minor }) => {
    const { nodes, expected } = openFixture<FrozenObjects>(name, 'objects');
    for (const host of ['ann', 'bob'] as const) {
      expect((await start(nodes, host, minor)).view()).toEqual(expected.views[host]);
      await nodes.stop(host);
    }

    const [ann, bob] = [await start(nodes, 'ann', minor), await start(nodes, 'bob', minor)];
    await expectSoon(bob.view, expected.views.ann);
    await addToAll(bob, 'lamp');
    const view = bob.view();
    expect(view['list']).toEqual(['tent', 'stove', 'rope', 'lamp']);
    await expectSoon(ann.view, view);
    await nodes.stopAll();

    expect((await start(nodes, 'ann', minor)).view()).toEqual(view);
  },
);

describe.each(releasesOf(longLogs))('the long logs of $name', ({ name, minor }) => {
  test('are whole, go on, and start from a checkpoint after a restart', async () => {
    const { nodes, expected } = openFixture(name, 'long-logs');
    const ann = await start(nodes, 'ann', minor);
    expect(ann.view()).toEqual(expected);
    await addToAll(ann, 'lamp');
    const view = ann.view();
    await nodes.stopAll();

    const again = await start(nodes, 'ann', minor);
    expect(again.view()).toEqual(view);
    for (const list of Object.values(again.lists)) expect(list.applied()).toBeLessThan(LONG / 2);
  });

  test('reach a new friend', async () => {
    const { nodes } = openFixture(name, 'long-logs');
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const [hers, his] = [await runList(nodes.library, ann, 'list'), await runList(nodes.library, bob, 'list')];
    await bob.pals.redeem(await ann.pals.invite());
    expect(hers.all().at(-1)).toBe('rope');
    await expectSoon(his.all, hers.all());
  });
});

test('a log of 0.3 keeps its calls when a backup with another log of 0.3 is restored over it', async () => {
  const { nodes } = openFixture('0.3', 'long-logs');
  const backup = await (await nodes.start('ann')).me.backup();
  await nodes.stopAll();
  const list = await runList(nodes.library, await nodes.start('cat', { backup }), 'list');
  expect(list.all().toSorted()).toEqual(['tent', 'rope', ...numbered('item', LONG), ...CATS_ITEMS].sort());
});

test('a store gets the text that 0.4 has skipped before a checkpoint', async () => {
  const { nodes, expected } = openFixture<Board>('0.4', 'skipped-text');
  expect((await runBoard(nodes.library, await nodes.start('bob'), 'board', {})).now()).toEqual(expected);
});

test('a schema may refuse the text that 0.4 has skipped, since that hides nothing', async () => {
  const { nodes, expected } = openFixture<Board>('0.4', 'skipped-text');
  const board = await runBoard(nodes.library, await nodes.start('bob'), 'board', {
    schemas: { body: z.string().max(3) },
  });
  expect(board.now()).toEqual({ ...expected, body: '' });
});

test.each(['0.6', '0.8', '0.12'])('a store that %s has rebuilt takes a further migration', async (name) => {
  const { nodes, expected } = openFixture<FrozenObjects>(name, 'objects');
  const migrations = [...MIGRATIONS, { up: (board: Board): Board => ({ ...board, body: board.body.toUpperCase() }) }];
  const board = await runBoard(nodes.library, await nodes.start('ann'), 'migrated', { migrations });
  expect(board.now()).toEqual({ ...(expected.views.ann['migrated'] as Board), body: 'TENT. STOVE. ROPE. ' });
});

test('a call that 0.3 has received goes as far as its author allowed', async () => {
  const { nodes } = openFixture('0.3', 'calls-with-hops');
  const [bob, cat] = [await nodes.start('bob'), await nodes.start('cat')];
  const [his, hers] = [await runList(nodes.library, bob, 'list'), await runList(nodes.library, cat, 'list')];
  await cat.pals.redeem(await bob.pals.invite());
  await his.add('own');
  await expectSoon(hers.all, ['far', 'own']);
});

test('an object gets the calls that 0.2 has stored in a group, and the chat does not', async () => {
  const { nodes } = openFixture('0.2', 'app-entries');
  const bob = await nodes.start('bob');
  const trip = await stored(bob);
  const list = await runList(nodes.library, bob, 'list', trip);
  expect([list.all(), linesOf(trip)]).toEqual([['tent', 'stove'], ['Ann: packed']]);
});

test.each(releasesOf(countedIds))(
  'a store of $name shows the same aliases, and an edit finds its record',
  async ({ name }) => {
    const { nodes, expected } = openFixture<Record<'ann' | 'bob', readonly Todo[]>>(name, 'counted-ids');
    const ann = await runTodos(nodes.library, await nodes.start('ann'));
    const bob = await runTodos(nodes.library, await nodes.start('bob'));
    expect({ ann: ann.all(), bob: bob.all() }).toEqual(expected);
    expect([ann, bob].map(({ all }) => all().find(({ id }) => id === 1)?.text)).toEqual(['tent', 'stove']);

    await bob.set(bob.all().filter(({ id }) => id !== 1));
    await expectSoon(ann.all, [{ id: 1, text: 'tent' }]);
  },
);

test.each(releasesOf(undoneCall))(
  'a class starts from the checkpoint of $name that lacks a failed call',
  async ({ name }) => {
    const { nodes } = openFixture(name, 'undone-call');
    const { state } = await runSum(nodes.library, await nodes.start('ann'));
    expect(state.sum).toBe(LARGE + LONG);
    expect(state.applied).toBeLessThan(LONG / 2);
  },
);
