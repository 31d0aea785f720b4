import { describe, expect, test } from '@jest/globals';
import { createStore } from 'zustand/vanilla';
import { withGossip, type AgentEvent } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import { MAX_PART_LENGTH, MAX_PARTS, STATE_MARK } from '../../../../src/extensions/replicas/state/changes.ts';
import { withoutItems } from '../../../../src/extensions/replicas/state/without-items.ts';
import { Timed } from '../../groups/support/timed.ts';
import type { Logged } from '../layer/offline-device.ts';
import { pairIn, PLACES } from '../object/pair.ts';
import { notes } from './notes.ts';
import { merged, StoreDevice, type Edit } from './store-device.ts';

test.each(PLACES)('%s, a change past the quota writes no part, and is handed back', async (place) => {
  const [world, hers, isGroup] = [new Timed(), notes({}), place === 'in a group'];
  const ann = await world.device('Ann', { limits: { maxLogBytes: (isGroup ? 4 : 1) * 2 ** 20 } });
  const app = await world.until(ann.node.run('app', hers.agent, isGroup ? { in: await ann.open() } : {}));
  const [events, cards] = [[] as AgentEvent[], ['a', 'b'].map((letter) => letter.repeat(600_000))];
  app.events$.subscribe((event) => event.name === 'call-rejected' && events.push(event));
  await Promise.resolve(hers.store.setState({ cards: cards.slice(0, 1) }));
  hers.store.setState({ cards });
  await expect(world.until(app.saved())).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  expect(events.map(({ previous }) => previous)).toEqual([{ body: '', cards, x: 0 }]);
  hers.type('c'.repeat(200_000));
  await world.until(app.saved());
  expect([hers.now().cards.length, (await world.until(app.history())).length]).toEqual([1, 2]);
});

test.each<[string, (trap: object) => Edit]>([
  ['a new list', (trap) => (s) => (s.more = [trap, ...Array(1_100_000).fill(0)])],
  ['a longer list', (trap) => (s) => (s.list = [trap, ...Array(600_000).fill(0)])],
  ['a sparse list', (trap) => (s) => Object.assign(s.list, { 0: trap, 3_000_000: 1 })],
])('%s past the limit on work is refused before any of it is encoded', (_, editWith) => {
  // Encoding would refuse it with another reason.
  const ann = new StoreDevice('ann', { list: [] }).edit(editWith(new URL('about:blank')));
  expect([ann.events.map(({ reason }) => reason), ann.value]).toEqual([['too-large'], { list: [] }]);
});

test('a change that the unfinished changes of others push out is handed back, and the next one is shared', () => {
  const [ann, bob] = [new StoreDevice('ann', { notes: {} }), new StoreDevice('bob', { notes: {} })];
  const long = 'a'.repeat(MAX_PART_LENGTH);
  ann.edit(({ notes }) => (notes.long = long));
  // These sort between Ann's two parts.
  const between = ['cat', 'dan', 'eve'].flatMap((by) =>
    Array.from({ length: 1_366 }, (_, at): Logged => {
      return { by, count: 1 + (at + 1) / MAX_PARTS, call: [STATE_MARK, { id: by, at, of: MAX_PARTS, text: '' }] };
    }),
  );
  ann.take(between.slice(0, 2 * MAX_PARTS));
  expect(ann.told('call-rejected')).toMatchObject([{ reason: 'too-large', previous: { notes: { long } } }]);
  ann.edit(({ notes }) => (notes.short = 'b'));
  expect(merged(ann, bob)).toEqual({ notes: { short: 'b' } });
  expect(bob.told('call-failed')).toMatchObject([{ reason: 'too-large', peer: 'ann' }]);
});

describe('with names alone, the items of the initial state', () => {
  async function run(existing?: 'share' | 'discard') {
    const [{ world, ann, bob, run }, his] = [await pairIn('among friends'), notes({})];
    await run(bob, his.agent);
    his.store.setState({ cards: ['his'] });
    const store = createStore(() => ({ cards: ['read from a storage'] }));
    await run(ann, withGossip(store, { state: zustandState(['cards']), hops: 1, ...(existing && { existing }) }));
    await world.settle();
    return [store.getState().cards.toSorted(), his.now().cards.toSorted()];
  }

  test('are existing data, which a friend’s do not replace', async () => {
    await expect(run()).rejects.toMatchObject({ field: 'existing', message: expect.stringContaining('samples') });
    expect(await run('share')).toEqual(Array(2).fill(['his', 'read from a storage']));
    expect(await run('discard')).toEqual([['his'], ['his']]);
  });

  test('give no event at the next start of a store that persists nothing', async () => {
    const { ann, run, world } = await pairIn('among friends');
    const names: string[] = [];
    for (const card of ['first', 'second']) {
      const store = createStore(() => ({ cards: ['sample'] }));
      const app = await run(ann, withGossip(store, { state: zustandState(['cards']), hops: 1, existing: 'share' }));
      app.events$.subscribe(({ name }) => names.push(name));
      store.setState(({ cards }) => ({ cards: [...cards, card] }));
      await world.until(app.close());
    }
    expect(names).toEqual([]);
  });

  test('are left out, except for cells without text and fixed columns', () => {
    const [card, fixed] = [{ id: 'c0ffee-1' }, { board: [[null, 7, '']], order: ['todo'], theme: { font: 'serif' } }];
    const initial = {
      ...fixed,
      columns: [{ id: 'todo', cards: [card] }],
      byId: { [card.id]: card },
      tags: new Set('a'),
    };
    expect(withoutItems(initial)).toEqual({
      ...fixed,
      columns: [{ id: 'todo', cards: [] }],
      byId: {},
      tags: new Set(),
    });
  });
});

test('a raised `version` judges the log before a checkpoint by a schema whose text is the same', () => {
  const rules = (most: number, version: number) => ({
    version,
    schemas: {
      n: (n: unknown) => {
        if ((n as number) > most) throw new Error('too large');
      },
    },
  });
  const ann = new StoreDevice('ann', { n: 0 }, rules(9, 1));
  const { disk } = ann
    .edit((s) => (s.n = 9))
    .edit((s) => (s.n = 1))
    .checkpoint();
  expect(new StoreDevice('ann', { n: 0 }, { ...rules(5, 1), disk }).value.n).toBe(1);
  expect(() => new StoreDevice('ann', { n: 0 }, { ...rules(5, 2), disk })).toThrow('The schema of `n` refuses');
});
