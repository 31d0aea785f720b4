/** Creating never overwrites. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { exchange } from '../layer/offline-device.ts';
import { card, merged, StoreDevice, type Edit, type Loose, type Options } from './store-device.ts';

const defaults = () => ['todo', 'done'].map((id) => ({ id, title: id, cards: [] }));
const fill: Edit = (s) => Object.assign(s, { name: 'My board', columns: defaults() });
const REAL = { name: 'House', columns: [{ id: 'todo', title: 'This week', cards: [card('x')] }, defaults()[1]] };
const counters = ['films.*.votes'];
const vote: Edit = ({ films }) => (films.up = { title: 'Up', votes: (films.up?.votes ?? 0) + 1 });

describe.each([0, 100])('beside Ann at 50, with the clock of Bob at %i', (clock) => {
  const pair = (initial: unknown, options: Options = {}, anns: Options = {}) =>
    [
      new StoreDevice('ann', initial, { ...options, ...anns, clock: 50 }),
      new StoreDevice('bob', initial, { ...options, clock }),
    ] as const;
  /** The author of real data replaces the samples in a change of her own. */
  const settled = (...all: StoreDevice[]): Loose => (exchange(...all), merged(...all));

  describe.each([[[]], [null], [undefined]])('the default columns with which he fills %j', (columns) => {
    const initial = { name: '', columns };

    test('undo none of her edits', () => {
      const [ann, bob] = pair(initial);
      ann.edit(fill).edit((s) => Object.assign(s, structuredClone(REAL)));
      expect(settled(ann, bob.edit(fill))).toEqual(REAL);
      expect(ann.events).toEqual([]);
    });

    test('lose to her existing data, also after a checkpoint', () => {
      const [ann, bob] = pair(initial, {}, { held: REAL });
      const first = bob.edit(fill).checkpoint().disk;
      if (clock === 0) Object.assign(ann.disk, { checkpoint: first.checkpoint });
      const again = new StoreDevice('ann', initial, { disk: ann.disk, clock: 50 });
      expect([settled(again, bob), again.events]).toEqual([REAL, []]);
    });

    test('do not bring back a column that she has removed', () => {
      const [ann, bob] = pair(initial);
      ann.edit(fill).edit((s) => s.columns.pop());
      expect(settled(ann, bob.edit(fill)).columns).toEqual(defaults().slice(0, 1));
    });
  });

  test.each<[string, () => unknown[]]>([
    ['with ids from a counter', () => [1, 2].map((id) => ({ id, title: `Column ${id}` }))],
    ['without ids', () => ['To do', 'Done'].map((title) => ({ title }))],
    ['that stand alone', () => [{ id: 1, title: 'Inbox' }]],
  ])('default records %s appear once', (_, make) => {
    const [ann, bob] = pair({ columns: [] }).map((one) => one.edit((s) => (s.columns = make())));
    ann!.edit((s) => (s.columns[0].title = 'Mine'));
    expect(settled(ann!, bob!).columns).toEqual(ann!.value.columns.slice(0, make().length));
    expect(bob!.value.columns[0].title).toBe('Mine');
  });

  test('of two entries for one day the first stays, gains the missing field, and the other is handed back', () => {
    const both = pair({ days: {} });
    for (const one of both) one.edit(({ days }) => (days.monday = { mood: one.name, [one.name]: true }));
    const [first, second] = clock === 0 ? both.toReversed() : both;
    expect(merged(...both).days).toEqual({ monday: { mood: first!.name, ann: true, bob: true } });
    const lost = { name: 'call-rejected', reason: 'superseded', path: 'days.monday.mood', value: second!.name };
    expect([first!.events, second!.events]).toMatchObject([[], [lost]]);
  });

  test.each(['edit', 'hold'] as const)('first votes add up, in changes by `%s`', (how) => {
    const schemas = { 'films.*': z.object({ title: z.string(), votes: z.number() }) };
    const [ann, bob] = pair({ films: {} }, { counters, schemas });
    ann[how](vote)[how](vote)[how](vote);
    expect(merged(ann, bob[how](vote)).films.up.votes).toBe(4);
    expect([...ann.events, ...bob.events]).toEqual([]);
  });

  test.each([
    ['a first ballot for two films counts twice', 1, 2],
    ['the votes of samples count once', 12, 12],
  ])('%s', (_, votes, sum) => {
    const both = pair({ films: {} }, { counters }).map((one) =>
      one.edit((s) => (s.films = { a: { votes }, b: { votes } })),
    );
    expect(merged(...both).films).toEqual({ a: { votes: sum }, b: { votes: sum } });
  });
});

test('a creation of a record that a friend has created and removed is handed back', () => {
  const ann = new StoreDevice('ann', { list: {} })
    .edit((s) => (s.list.milk = { n: 1 }))
    .edit((s) => delete s.list.milk);
  const bob = new StoreDevice('bob', { list: {} }, { clock: 50 }).edit((s) => (s.list.milk = { n: 2 }));
  expect([merged(ann, bob), bob.events]).toMatchObject([{ list: {} }, [{ reason: 'superseded', value: { n: 2 } }]]);
  expect(
    merged(
      bob.edit((s) => (s.list.milk = { n: 2 })),
      ann,
    ).list,
  ).toEqual({ milk: { n: 2 } });
});

test('a creation from before the start overwrites nothing that the log has', () => {
  const ann = new StoreDevice('ann', { days: {} }).edit((s) => (s.days.monday = { mood: 'ann' }));
  const { disk } = new StoreDevice('bob', { days: {} });
  disk.log = ann.disk.log;
  const bob = new StoreDevice('bob', { days: {} }, { disk, early: (s) => (s.days.monday = { mood: 'bob' }) });
  expect([merged(ann, bob).days, bob.events]).toMatchObject([{ monday: { mood: 'ann' } }, [{ value: 'bob' }]]);
});

test('a creation replaces a record that the store hides', () => {
  const filter: Edit = ({ days }) => ({ days: days.monday?.isOver ? {} : days });
  const ann = new StoreDevice('ann', { days: {} }).edit((s) => (s.days.monday = { isOver: true }));
  const bob = new StoreDevice('bob', { days: {} }, { filter }).take(ann.disk.log);
  expect(
    merged(
      bob.edit((s) => (s.days.monday = { isOver: false })),
      ann,
    ).days.monday,
  ).toEqual({ isOver: false });
});

test('a first vote is one entry of the history, and an undo or a revert takes all of it back', async () => {
  const ann = new StoreDevice('ann', { films: {} }, { counters }).edit(vote);
  const [first, ...rest] = await ann.past.history();
  expect([first!.item, rest]).toMatchObject([{ action: 'added', title: 'Up' }, []]);
  expect([ann.past.undo(), ann.value.films]).toEqual([true, {}]);
  const bob = new StoreDevice('bob', { films: {} }, { counters }).edit(vote);
  expect([await bob.past.revert((await bob.past.history())[0]!.id), bob.value.films]).toEqual([true, {}]);
});

test('a creation that a schema accepts only with the rest of its edit is shared', () => {
  const options = { schemas: { seats: z.array(z.any()).max(1) } };
  const ann = new StoreDevice('ann', { seats: [] }, options);
  for (const id of ['x', 'y']) ann.edit((s) => (s.seats = [{ id }]));
  expect([merged(new StoreDevice('bob', { seats: [] }, options), ann), ann.events]).toEqual([
    { seats: [{ id: 'y' }] },
    [],
  ]);
});

test('the backup of held creations is what the log gets', () => {
  const ann = new StoreDevice('ann', { films: {}, n: 0 }, { counters });
  for (const edit of [vote, (s: Loose) => (s.films.it = { title: 'It' }), (s: Loose) => delete s.films.up]) {
    const backup = ann.hold(edit).hold((s) => (s.n += 1)).replica.heldCalls!();
    const { length } = ann.disk.log;
    expect(
      ann
        .save()
        .disk.log.slice(length)
        .map(({ call }) => call),
    ).toEqual(backup);
  }
});
