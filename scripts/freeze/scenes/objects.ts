/** Wrapped objects and stores. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import type { Group, HearsayNode, NodeOptions } from '../../../src/index.ts';
import { runBoard, runList, type Board, type List, type SharedBoard } from '../apps.ts';
import { befriend, Nodes, settle, until, type Library } from '../nodes.ts';
import type { Scene } from '../scene.ts';
import { brief, numbered } from '../views.ts';

export interface FrozenObjects {
  readonly views: Readonly<Record<'ann' | 'bob', Readonly<Record<string, unknown>>>>;
}

/** A checkpoint follows 1,024 calls, and 0.3 packs a segment after 1,100. */
export const LONG = 1_120;
/** In 0.3's `long-logs`, Cat has this `list`, and does not know Ann. */
export const CATS_ITEMS: readonly string[] = numbered('cat', LONG);

export interface Shared {
  readonly lists: Readonly<Record<string, List>>;
  readonly boards: Readonly<Record<string, SharedBoard>>;
  view(): Record<string, unknown>;
}

export const MIGRATIONS: readonly object[] = [
  { up: (board: Board): Board => ({ ...board, cards: board.cards.map((card) => card.toUpperCase()) }) },
];

/** @param minor the release whose forms of sharing run */
export async function runShared(
  library: Library,
  node: HearsayNode,
  trip: Group,
  minor: number,
  more = {},
): Promise<Shared> {
  const lists: Record<string, List> = {
    list: await runList(library, node, 'list', undefined, more),
    bare: await runList(library, node, 'bare'),
    'list in trip': await runList(library, node, 'list', trip, more),
  };
  const boards: Record<string, SharedBoard> = {};
  const options = minor >= 5 ? { text: ['body'], intervalMs: 0 } : {};
  if (minor >= 4) {
    boards['board'] = await runBoard(library, node, 'board', options);
    boards['board in trip'] = await runBoard(library, node, 'board', options, trip);
    lists['in place'] = await runList(library, node, 'in-place', undefined, { inPlace: true });
  }
  if (minor >= 6) boards['migrated'] = await runBoard(library, node, 'migrated', { migrations: MIGRATIONS });
  const view = () => ({
    ...Object.fromEntries(Object.entries(lists).map(([name, list]) => [name, brief(list.all())])),
    ...Object.fromEntries(Object.entries(boards).map(([name, board]) => [name, board.now()])),
  });
  return { lists, boards, view };
}

/** Each list gets the item. Each board gets it as a card, at the end of its text, and counts a move. */
export async function addToAll({ lists, boards }: Shared, item: string): Promise<void> {
  for (const list of Object.values(lists)) await list.add(item);
  for (const { now, edit } of Object.values(boards))
    await edit({ body: `${now().body}${item}. `, cards: [...now().cards, item], moves: now().moves + 1 });
}

/** An earlier version of the app `migrated` has left a card. */
async function beforeMigration(nodes: Nodes): Promise<void> {
  await (await runBoard(nodes.library, await nodes.start('ann'), 'migrated', {})).edit({ cards: ['lower case'] });
  await settle();
  await nodes.stopAll();
}

/** Ann and Bob share each form as friends and in the group `trip`. Ann's last changes wait for Bob. */
export const objects: Scene = {
  name: 'objects',
  isFor: ({ minor }) => minor >= 3,
  async write({ release: { minor }, folder, load }): Promise<FrozenObjects> {
    const nodes = new Nodes(await load('index'), folder, { storeForFriends: false });
    if (minor >= 6) await beforeMigration(nodes);
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    await befriend(ann, bob);
    const trip = await ann.group('trip');
    const his = await runShared(nodes.library, bob, await bob.accept(await trip.invite()), minor);
    const hers = await runShared(nodes.library, ann, trip, minor);
    for (const [shared, item] of [
      [hers, 'tent'],
      [his, 'stove'],
    ] as const) {
      await addToAll(shared, item);
      await settle();
      await until(() => JSON.stringify(hers.view()) === JSON.stringify(his.view()));
    }
    const bobs = his.view();
    await nodes.stop('bob');
    await addToAll(hers, 'rope');
    await settle();
    const anns = hers.view();
    await nodes.stopAll();
    return { views: { ann: anns, bob: bobs } };
  },
};

/** Truncates the journal early, which would otherwise be most of a fixture. */
const SHORT_JOURNAL: NodeOptions = { limits: { maxPayloadWindowBytes: 2 ** 17 } };

/** Drops the overwritten values from a closed node's database, likewise. */
async function compact(folder: string, host: string): Promise<void> {
  const db = new Level(join(folder, host, 'db'), { compression: false } as object);
  await (db as unknown as { compactRange(from: string, to: string): Promise<void> }).compactRange('', '\uffff');
  await db.close();
}

/**
 * Under each release that changed their form, some of Ann's logs have grown until they had segments and checkpoints.
 */
export const longLogs: Scene = {
  name: 'long-logs',
  isFor: ({ minor }) => [3, 4, 6].includes(minor) || minor >= 12,
  async write({ release: { minor }, folder, load }): Promise<Record<string, unknown>> {
    const nodes = new Nodes(await load('index'), folder, SHORT_JOURNAL);
    const ann = await nodes.start('ann');
    const shared = await runShared(nodes.library, ann, await ann.group('trip'), minor);
    await addToAll(shared, 'tent');
    for (const name of minor === 3 ? ['list', 'list in trip'] : minor === 6 ? [] : ['list'])
      await shared.lists[name]!.add(...numbered('item', LONG));
    // `skipped-text` has a long board of 0.4.
    const board = minor === 4 ? undefined : shared.boards['board'];
    for (let at = 0; at < LONG; at += 1) await board?.edit({ moves: board.now().moves + 1 });
    await addToAll(shared, 'rope');
    await settle();
    const view = shared.view();
    if (minor === 3) await (await runList(nodes.library, await nodes.start('cat'), 'list')).add(...CATS_ITEMS);
    await nodes.stopAll();
    for (const host of minor === 3 ? ['ann', 'cat'] : ['ann']) await compact(folder, host);
    return view;
  },
};

/** Bob's 0.4 has skipped the text that Ann's 0.5 has typed into `board`, and has a checkpoint from after that. */
export const skippedText: Scene = {
  name: 'skipped-text',
  isFor: ({ minor }) => minor === 4,
  async write({ folder, load, under }) {
    const fifth = await (await under('0.5')).load('index');
    const nodes = new Nodes(await load('index'), folder, SHORT_JOURNAL);
    const [ann, bob] = [await nodes.start('ann', {}, fifth), await nodes.start('bob')];
    await befriend(ann, bob);
    const hers = await runBoard(fifth, ann, 'board', { text: ['body'], intervalMs: 0 });
    const his = await runBoard(nodes.library, bob, 'board', {});
    await hers.edit({ body: 'typed' });
    for (let moves = 1; moves <= LONG; moves += 1) await hers.edit({ moves });
    await until(() => his.now().moves === LONG && his.now().body === '');
    await settle();
    await nodes.stopAll();
    rmSync(join(folder, 'ann'), { recursive: true });
    await compact(folder, 'bob');
    return hers.now();
  },
};

/** Bob has a call of Ann's `list` that may go one hop further, and one that may not. */
export const callsOfThird: Scene = {
  name: 'calls-with-hops',
  isFor: ({ minor }) => minor === 3,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const [hers, his] = [await runList(nodes.library, ann, 'list'), await runList(nodes.library, bob, 'list')];
    await befriend(ann, bob);
    await hers.add('near');
    await hers.app.configure({ hops: 2 });
    await hers.add('far');
    await until(() => his.all().length === 2);
    await nodes.stopAll();
    return {};
  },
};

/** Bob's 0.2 has stored the calls that Ann's 0.3 has made in their group, without knowing them for an app's. */
export const entriesAtSecond: Scene = {
  name: 'app-entries',
  isFor: ({ minor }) => minor === 2,
  async write({ folder, load, under }) {
    const third = await (await under('0.3')).load('index');
    const nodes = new Nodes(await load('index'), folder);
    const ann = await nodes.start('ann', { groupProtocol: 2 } as NodeOptions, third);
    const trip = await ann.group('trip');
    const atBob = await (await nodes.start('bob')).accept(await trip.invite());
    await (await runList(third, ann, 'list', trip)).add('tent', 'stove');
    await trip.send('packed');
    await until(() => atBob.history.length === 1);
    await nodes.stopAll();
    return {};
  },
};

export interface Todo {
  readonly id: number;
  readonly text: string;
}

/** A store whose `cards` are records with ids from a counter. */
export async function runTodos(library: Library, node: HearsayNode) {
  const board = await runBoard(library, node, 'todos', { intervalMs: 0 });
  return {
    all: () => board.now().cards as unknown as readonly Todo[],
    set: (todos: readonly Todo[]) => board.edit({ cards: todos as unknown as string[] }),
  };
}

/** Ann and Bob each gave a record the id 1 before they met. So each shows the other's under an alias. */
export const countedIds: Scene = {
  name: 'counted-ids',
  isFor: ({ minor }) => minor >= 13,
  async write({ folder, load }): Promise<Record<'ann' | 'bob', readonly Todo[]>> {
    const nodes = new Nodes(await load('index'), folder);
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const [hers, his] = [await runTodos(nodes.library, ann), await runTodos(nodes.library, bob)];
    await hers.set([{ id: 1, text: 'tent' }]);
    await his.set([{ id: 1, text: 'stove' }]);
    await befriend(ann, bob);
    await until(() => hers.all().length === 2 && his.all().length === 2);
    await settle();
    const views = { ann: hers.all(), bob: his.all() };
    await nodes.stopAll();
    return views;
  },
};

/** Fits into a sum only once. */
export const LARGE = 5_000;

/** A class whose `add` throws after it has made the sum too large. `applied` counts the calls since the start. */
export async function runSum({ withGossip }: Library, node: HearsayNode) {
  const state = { sum: 0, applied: 0 };
  const add = (amount: number): void => {
    state.sum += amount;
    state.applied += 1;
    if (state.sum >= 2 * LARGE) throw new RangeError('The sum is too large.');
  };
  const snapshot = { save: () => state.sum, load: (sum: number) => void (state.sum = sum) };
  const options = { methods: { add: Number }, reset: () => (state.sum = 0), adopt: () => [], snapshot, hops: 1 };
  return { state, app: await node.run('sum', withGossip({ add }, options)) };
}

/**
 * Ann and Bob each added `LARGE` before they met, so the merge has undone one call. Ann has since added 1 `LONG` times,
 * and has a checkpoint.
 */
export const undoneCall: Scene = {
  name: 'undone-call',
  isFor: ({ minor }) => minor >= 13,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder, SHORT_JOURNAL);
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const { app, state } = await runSum(nodes.library, ann);
    await (await runSum(nodes.library, bob)).app.call.add(LARGE);
    await app.call.add(LARGE);
    await befriend(ann, bob);
    await until(() => state.applied > 1);
    await settle();
    await nodes.stop('bob');
    rmSync(join(folder, 'bob'), { recursive: true });
    for (let at = 0; at < LONG; at += 80) await Promise.all(Array.from({ length: 80 }, () => app.call.add(1)));
    await nodes.stopAll();
    // A start loads a checkpoint only once its failed calls have failed at another start, too.
    await runSum(nodes.library, await nodes.start('ann'));
    await settle();
    await nodes.stopAll();
    await compact(folder, 'ann');
    return {};
  },
};
