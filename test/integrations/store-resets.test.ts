/** A reset is no edit. */
import { describe, expect, test } from '@jest/globals';
import { lastValueFrom } from 'rxjs';
import { createStore } from 'zustand/vanilla';
import { withGossip, type StateApp } from '../../src/index.ts';
import { zustandState } from '../../src/integrations/stores/index.ts';
import { pairIn } from '../extensions/replicas/object/pair.ts';
import { eventsOf } from '../extensions/replicas/object/shared.ts';
import { LIBRARIES, type Board } from './five-libraries.ts';

const add = (board: Board, id: string) => board.edit(({ cards }) => void cards.push({ id }));
const idsIn = (board: Board) => board.read().cards.map(({ id }: { id: string }) => id);
const wrap = ({ store, state }: Pick<Board, 'store' | 'state'>) =>
  withGossip(store, { state: state as never, hops: 1 });
const closeOf = (app: StateApp) => lastValueFrom(app.changed$, { defaultValue: undefined });

describe.each(Object.entries(LIBRARIES))('%s', (_, make) => {
  async function shared() {
    const { world, ann, bob, run } = await pairIn('among friends');
    const [hers, his] = [make(), make()];
    const agent = wrap(his);
    await run(ann, wrap(hers));
    const app = await run(bob, agent);
    add(hers, 'door');
    await world.settle();
    return { world, hers, his, app, again: () => run(bob, agent) };
  }

  test('a reset closes the app, shares the edit before it and none after it, and the next run has all', async () => {
    const { world, hers, his, app, again } = await shared();
    const events = eventsOf(app, 'reset');
    add(his, 'milk');
    his.reset();
    await world.until(closeOf(app));
    await world.settle();
    expect([idsIn(hers), idsIn(his), events.length]).toEqual([['door', 'milk'], [], 1]);
    await again();
    await world.settle();
    expect([idsIn(hers), idsIn(his)]).toEqual(Array(2).fill(['door', 'milk']));
  });

  test('an action right after a reset does not hide it', async () => {
    const { world, hers, his } = await shared();
    his.reset();
    add(his, 'of a guest');
    await world.settle();
    expect([idsIn(hers), idsIn(his)]).toEqual([['door'], ['of a guest']]);
  });

  test('a reset between two runs deletes nothing', async () => {
    const { world, hers, his, app, again } = await shared();
    await world.until(app.close());
    his.reset();
    await again();
    add(his, 'milk');
    await world.settle();
    expect([idsIn(hers), idsIn(his)]).toEqual(Array(2).fill(['door', 'milk']));
  });

  test('new empty values clear the board for everybody', async () => {
    const { world, hers, his, app } = await shared();
    const events = eventsOf(app, 'reset');
    his.edit((data) => void (data.cards = []));
    await world.settle();
    expect([idsIn(hers), events]).toEqual([[], []]);
  });
});

test('a store of numbers is reset by its initial state, and not by a count that returns to 0', async () => {
  const { world, ann, bob, run } = await pairIn('in a group');
  const [hers, his] = [0, 1].map(() => createStore(() => ({ count: 0, tags: [] })));
  const [app] = [
    await run(bob, withGossip(his!, { state: zustandState(['count', 'tags']), hops: 1 })),
    await run(ann, withGossip(hers!, { state: zustandState(['count', 'tags']), hops: 1 })),
  ];
  for (const count of [1, 0, 2]) {
    his!.setState({ count });
    await world.settle();
    expect(hers!.getState().count).toBe(count);
  }
  his!.setState(his!.getInitialState(), true);
  await world.until(closeOf(app));
  await world.settle();
  expect([hers!.getState().count, his!.getState().count]).toEqual([2, 0]);
});
