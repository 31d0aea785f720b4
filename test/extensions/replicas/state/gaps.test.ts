/** A store is not caught up while it has an edit of a record that has never reached it. */
import { expect, test } from '@jest/globals';
import { createStore } from 'zustand/vanilla';
import { withGossip, type SharingOptions } from '../../../../src/index.ts';
import { encode } from '../../../../src/extensions/replicas/layer/values.ts';
import { applyChange, changeText } from '../../../../src/extensions/replicas/state/changes.ts';
import { gapsAfter, type Gaps } from '../../../../src/extensions/replicas/state/gaps.ts';
import { addressOf, Rank } from '../../../../src/extensions/replicas/state/tree-node.ts';
import { Tree, type Step } from '../../../../src/extensions/replicas/state/tree.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';

interface Card {
  readonly id: string;
  readonly title?: string;
  readonly tasks?: readonly Card[] | null;
}

async function boardAt(world: Timed, { node }: Device, sharing: SharingOptions = { hops: 1 }) {
  const store = createStore(() => ({ cards: [] as readonly Card[] }));
  const app = await world.until(node.run('board', withGossip(store, { state: zustandState(['cards']), ...sharing })));
  const board = { app, isCaughtUp: false };
  app.status$.subscribe(({ isCaughtUp }) => (board.isCaughtUp = isCaughtUp));
  const write = async (...cards: Card[]): Promise<void> => {
    store.setState({ cards });
    await world.until(app.saved());
    await world.settle();
  };
  return Object.assign(board, { write, cards: () => store.getState().cards });
}

/** Bob is the friend of Ann and of Cat, and edits Ann's card. */
async function threeFriends(hops: number) {
  const world = new Timed();
  const [ann, bob, cat] = [await world.device('Ann'), await world.device('Bob'), await world.device('Cat')];
  await bob.befriend(ann);
  await bob.befriend(cat);
  const open = (device: Device) => boardAt(world, device, { hops });
  const [anns, bobs, cats] = [await open(ann), await open(bob), await open(cat)];
  await anns.write({ id: 'door', title: 'Paint' });
  // Cat has no sign of a card that is beyond her.
  expect(cats.isCaughtUp).toBe(true);
  await bobs.write({ id: 'door', title: 'Paint it red' });
  return { world, ann, cat, bobs, cats };
}

test('an edit of a card from beyond `hops` ends `isCaughtUp`, over a restart, until the card arrives', async () => {
  const { world, ann, cat, bobs, cats } = await threeFriends(1);
  expect([bobs.isCaughtUp, cats.isCaughtUp, cats.app.status.isIncomplete]).toEqual([true, false, true]);
  await cat.stop();
  const again = await boardAt(world, await cat.start());
  await world.settle();
  expect(again.app.status).toMatchObject({ isCaughtUp: false, isIncomplete: true });
  await cat.befriend(ann);
  await world.settle();
  expect([again.isCaughtUp, again.app.status.isIncomplete, again.cards()]).toEqual([true, undefined, bobs.cards()]);
});

test('a node does not wait for the card of a person whom it has blocked', async () => {
  const { world, ann, cat, cats } = await threeFriends(2);
  await world.until(cat.node.pals.block(ann.id, { forget: true }));
  await world.settle();
  expect([cats.cards(), cats.isCaughtUp]).toEqual([[], true]);
});

test.each<[string, Card[][], Card[][]]>([
  [
    'a task that was added to a removed card',
    [[]],
    [[{ id: 'door', tasks: [{ id: 'buy' }] }], [{ id: 'door', tasks: [{ id: 'buy', title: 'Paint' }] }]],
  ],
  [
    'a list that became a leaf of a removed card',
    [[{ id: 'door', tasks: null }], []],
    [[{ id: 'door', tasks: [{ id: 'buy' }] }]],
  ],
])('an edit of %s is a conflict, and no gap', async (_, hers, his) => {
  const world = new Timed();
  const [ann, bob] = [await world.device('Ann'), await world.device('Bob')];
  await ann.befriend(bob);
  const [anns] = [await boardAt(world, ann), await boardAt(world, bob)];
  await anns.write({ id: 'door', tasks: [] });
  await bob.stop();
  for (const cards of hers) await anns.write(...cards);
  await ann.stop();
  const bobs = await boardAt(world, await bob.start());
  for (const cards of his) await bobs.write(...cards);
  const again = await boardAt(world, await ann.start());
  await world.settle();
  expect([again.cards(), bobs.cards(), again.isCaughtUp, bobs.isCaughtUp]).toEqual([[], [], true, true]);
});

test('a branch whose address went with the leaves of a removed record is no gap', () => {
  const root = addressOf('', 'state');
  const card = addressOf(root, 'door');
  const tasks = addressOf(card, 'tasks');
  const steps: Step[] = [
    ['put', '', 'state', encode({ door: { id: 'door', tasks: {} } }), 'end'],
    ['set', card, 'tasks', null],
    ['remove', card],
    ['put', tasks, 'buy', 'paint', 'end'],
  ];
  const tree = new Tree();
  let gaps: Gaps = [];
  for (const text of steps.map((step) => changeText(Rank.edit, [step])))
    gaps = gapsAfter(gaps, tree, text, applyChange(tree, undefined, text));
  expect([tree.nodes.has(tasks), gaps]).toEqual([false, [tasks]]);
});
