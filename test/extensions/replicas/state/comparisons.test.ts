/** How often a store that is not frozen is read. */
import { describe, expect, test } from '@jest/globals';
import { createStore } from 'zustand/vanilla';
import { withGossip } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import { pairIn, PLACES } from '../object/pair.ts';

function board() {
  const store = createStore(() => ({ cards: [] as { id: string; title: string }[] }));
  const counts = { reads: 0 };
  return {
    store,
    agent: withGossip(store, { state: zustandState(['cards']), hops: 1 }),
    watch(): void {
      const [card] = store.getState().cards;
      const { title } = card!;
      Object.defineProperty(card, 'title', { enumerable: true, get: () => ((counts.reads += 1), title) });
    },
    counts,
  };
}

describe.each(PLACES)('%s', (place) => {
  async function start() {
    const { world, ann, bob, run } = await pairIn(place);
    const [hers, his] = [board(), board()];
    const [app] = [await run(ann, hers.agent), await run(bob, his.agent)];
    hers.store.setState({ cards: ['x', 'y', 'z'].map((id) => ({ id, title: id })) });
    await world.settle();
    return { world, hers, his, app };
  }

  test('an edit reads an unchanged item once at its author, and twice at a friend', async () => {
    const { world, hers, his } = await start();
    for (const one of [hers, his]) one.watch();
    hers.store.setState(({ cards }) => ({ cards: cards.with(1, { id: 'y', title: 'new' }) }));
    await world.settle();
    expect([hers.counts.reads, his.counts.reads, his.store.getState().cards[1]!.title]).toEqual([1, 2, 'new']);
  });

  test('an item that is changed in place travels, also if the store does not notify', async () => {
    const { world, hers, his, app } = await start();
    const titles = (): string[] => his.store.getState().cards.map(({ title }) => title);
    hers.store.getState().cards[0]!.title = 'told';
    hers.store.setState({});
    await world.settle();
    expect(titles()).toEqual(['told', 'y', 'z']);
    hers.store.getState().cards[0]!.title = 'saved';
    await world.until(app.saved());
    await world.settle();
    expect(titles()).toEqual(['saved', 'y', 'z']);
    hers.store.getState().cards[0]!.title = 'silent';
    his.store.setState(({ cards }) => ({ cards: cards.slice(0, 2) }));
    await world.settle();
    expect(titles()).toEqual(['silent', 'y']);
  });
});
