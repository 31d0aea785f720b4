import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { textOf } from '../../../../src/extensions/replicas/layer/values.ts';
import type { Migration } from '../../../../src/extensions/replicas/state/migrations.ts';
import { exchange } from '../layer/offline-device.ts';
import { card, merged, StoreDevice, type Loose, type Options } from './store-device.ts';

const EMPTY = { cards: [] };
const each = (convert: (one: Loose, idOf: (part: object) => string) => unknown): Migration => ({
  up: (data, idOf) => ({ ...data, cards: data.cards.map((one: Loose) => convert(one, idOf)) }),
});
const SHOUT = each(({ title, ...one }) => ({ ...one, name: title.toUpperCase() }));
const MENDED = { migrations: [each(({ title, ...one }) => ({ ...one, name: String(title).toUpperCase() }))] };
const V1 = { migrations: [SHOUT] };

const names = ({ value }: StoreDevice): string => value.cards.map(({ name }: Loose) => name).join();
const restart = (one: StoreDevice, options: Options, initial: unknown = EMPTY) =>
  new StoreDevice(one.name, initial, { disk: one.disk, held: one.value, ...options });

async function meet(...all: StoreDevice[]): Promise<void> {
  exchange(...all);
  for (const one of all) await one.rebuilt();
}

/** Ann has updated, and Cat has not. */
function pair(options: Options = V1, cards: unknown[] = [card('a'), card('b')]) {
  const cat = new StoreDevice('cat', EMPTY).edit((s) => (s.cards = cards));
  const ann = restart(new StoreDevice('ann', EMPTY).take(cat.disk.log), options);
  return { ann, cat };
}

describe('the persisted copy at an update', () => {
  const converted = (data: Loose): Loose => SHOUT.up(data, String);

  test.each([
    ['the earlier form', (data: Loose) => data],
    ['the form of its own `migrate`', converted],
    ['the earlier form, with a new field', (data: Loose) => ({ ...data, tags: [] })],
  ])('in %s is handed back only if it was edited without hearsay', (_, formOf) => {
    for (const outside of [[], [card('outside')]]) {
      const { ann, cat } = pair();
      cat.take(ann.edit((s) => (s.cards[0].name = 'newer')).disk.log);
      const held = formOf({ cards: [...cat.value.cards, ...outside] });
      const updated = restart(cat, { ...V1, held }, formOf(EMPTY));
      expect(names(updated)).toBe('newer,B');
      expect(updated.events).toEqual(
        outside.map(() => ({ name: 'state-replaced', reason: 'migration', previous: held })),
      );
    }
  });

  test.each([0, 1])('is handed back at a rollback only with an outside edit, of which it has %i', (count) => {
    const ann = pair().ann.edit((s) => (s.cards[0].name = 'newer'));
    const { events } = restart(ann, { held: { cards: ann.value.cards.slice(count) } });
    expect(events.filter(({ name }) => name === 'state-replaced')).toHaveLength(count);
  });

  test('is no loss at a rollback in a log that the newer version began', () => {
    const ann = new StoreDevice('ann', EMPTY, V1).edit((s) => s.cards.push({ id: 'a', name: 'A' }));
    expect(restart(ann, {}).told('state-replaced')).toEqual([]);
  });

  test('is no loss if the last session had logged an edit, but not its progress', () => {
    const { cat } = pair();
    const progress = cat.disk.values.get('progress');
    cat.edit((s) => s.cards.pop()).disk.values.set('progress', progress);
    expect(restart(cat, V1).events).toEqual([]);
  });

  test.each([
    [2, 0],
    [1, 1],
  ])('with a new default inside an object, and the size %i where the log has 2, gives %i events', (size, count) => {
    const cat = new StoreDevice('cat', { cards: [card('a')], view: { size: 1, zoom: 1 } });
    cat.edit((s) => (s.view = { size: 2, zoom: 2 }));
    const held = { ...cat.value, view: { size, zoom: 2, isDark: false } };
    const updated = restart(cat, { ...V1, held }, { cards: [], view: { size: 1, zoom: 1, isDark: false } });
    expect(updated.events).toHaveLength(count);
  });

  test('is no loss if it only lacks what arrived while the app was closed, and has its dates as text', () => {
    const { cat } = pair({}, [card('a', { due: new Date(0) })]);
    const bob = new StoreDevice('bob', EMPTY).take(cat.disk.log).edit((s) => s.cards.push(card('b')));
    cat.disk.log.push(...bob.disk.log.slice(1));
    const updated = restart(cat, { ...V1, held: JSON.parse(JSON.stringify(cat.value)) });
    expect([names(updated), updated.events]).toEqual(['A,B', []]);
  });
});

describe('a step that fills two lists', () => {
  const starred = (cards: Loose[]): Loose[] => cards.filter(({ star }) => star);
  const cards = (): unknown[] => [card('a long id'), card('another id', { star: true })];

  const star = (cat: StoreDevice) => cat.edit((s) => (s.cards[0].star = true));

  describe.each<[string, Migration['up']]>([
    ['the same objects', (data) => ({ top: starred(data.cards), ...data })],
    ['copies', (data) => ({ top: starred(data.cards).map((one) => ({ ...one })), ...data })],
    ['the full list first', (data) => ({ ...data, top: starred(data.cards) })],
  ])('with %s', (_, up) => {
    const options = { migrations: [{ up }] };

    test('is refused at its first start', () => {
      expect(() => pair(options, cards())).toThrow(/`migrations.0` failed at `cards.\*` \(It puts one record into two/);
    });

    test('leaves out the late edit that first gives it a copy, so that newer edits stay, and still starts', async () => {
      const { ann, cat } = pair(options, [card('a long id')]);
      await meet(
        ann.edit((s) => (s.cards[0].likes = 7)),
        star(cat),
      );
      for (const { value, events } of [ann, restart(ann, options)])
        expect([value, events]).toMatchObject([{ top: [], cards: [{ likes: 7 }] }, [{ name: 'migration-failed' }]]);
    });
  });

  test.each<[string, Migration['up']]>([
    ['the second has ids', (data) => ({ top: starred(data.cards).map(({ id }) => id), ...data })],
    [
      'each record is in one',
      (data) => ({ top: starred(data.cards), cards: data.cards.filter(({ star }: Loose) => !star) }),
    ],
  ])('reports nothing if %s', async (_, up) => {
    const { ann, cat } = pair({ migrations: [{ up }] }, cards());
    await meet(ann, star(cat));
    expect([ann.value.top.length, ann.events]).toEqual([2, []]);
  });
});

describe('two versions', () => {
  test('a migration logs nothing, late edits count, and the old device is told at each start', async () => {
    const { ann, cat } = pair();
    expect([names(ann), ann.disk.log.length]).toEqual(['A,B', 1]);
    ann.edit((s) => (s.cards[0].name = 'new'));
    cat.edit((s) => s.cards.unshift(card('c')));
    await meet(ann, cat);
    expect([names(ann), ann.events]).toEqual(['C,new,B', []]);
    expect(cat.value.cards).toEqual([card('c'), card('a'), card('b')]);
    for (const one of [cat, restart(cat.checkpoint(), {})]) expect(one.events).toEqual([{ name: 'outdated' }]);
  });

  test('ids from `idOf` survive late edits, also in a sorted copy', async () => {
    const up: Migration['up'] = (data, idOf) => ({
      cards: data.cards.map((one: Loose) => ({ ...one, id: idOf(one) })).reverse(),
    });
    const { ann, cat } = pair({ migrations: [{ up }] }, [
      { name: 'a', n: 1 },
      { name: 'b', n: 2 },
    ]);
    const { id } = ann.edit((s) => (s.cards[0].isMarked = true)).value.cards[0];
    await meet(
      ann,
      cat.edit((s) => (s.cards[1].n = 3)).edit((s) => s.cards.shift()),
    );
    expect(ann.value.cards).toEqual([{ id, name: 'b', n: 3, isMarked: true }]);
  });

  test('the copy of a renamed key is no existing data', async () => {
    const { cat } = pair();
    const migrations = [{ up: ({ cards }: Loose) => ({ tasks: cards }) }];
    const updated = restart(cat, { migrations, held: { tasks: [card('gone')] } }, { tasks: [] });
    expect([updated.value, cat.disk.log.length]).toEqual([{ tasks: cat.value.cards }, 1]);
  });

  test('only a write that loses to an earlier, newer one is handed back, in the new form', async () => {
    const { ann, cat } = pair();
    await meet(
      cat,
      ann.edit((s) => (s.cards[0].name = 'first')),
    );
    await meet(
      ann,
      cat.edit((s) => (s.cards[1].title = 'seen')),
    );
    await meet(
      cat,
      ann.edit((s) => (s.cards[1].name = 'second')),
    );
    await meet(
      ann,
      cat.edit((s) => (s.cards[0].title = 'late')),
    );
    const updated = restart(cat, V1);
    expect([names(updated), ann.events]).toEqual(['first,second', []]);
    expect(updated.events).toEqual([
      { name: 'call-rejected', reason: 'overridden', path: 'cards.*.name', value: 'LATE' },
    ]);
  });

  test('taking back an old device’s wipe also brings back the newer edits of moved cards', async () => {
    const { ann, cat } = pair(V1, [card('a', { in: [{ n: 1 }] }), card('b', { in: [] })]);
    await meet(
      ann,
      cat.edit((s) => s.cards[1].in.push(s.cards[0].in.pop())),
    );
    const before = JSON.parse(JSON.stringify(ann.edit((s) => (s.cards[1].in[0].n = 2)).value));
    await meet(ann, cat);
    await meet(
      ann,
      cat.edit((s) => (s.cards = [])),
    );
    const wipe = (await ann.past.history()).at(-1)!;
    expect([wipe.removed, ann.value, await ann.past.stateBefore(wipe.id)]).toEqual([2, EMPTY, before]);
    expect([await ann.past.revert(wipe.id), ann.save().value]).toEqual([true, before]);
    expect(ann.events.map(({ reason }) => reason)).toEqual(['gone']);
    await meet(ann, cat);
    expect(cat.value.cards[1]).toEqual(card('b', { in: [{ n: 1 }] }));
  });

  test('one revert takes back changes of two versions', async () => {
    const { ann, cat } = pair();
    await meet(
      ann,
      cat.edit((s) => s.cards.push(card('c'))),
    );
    ann.edit((s) => (s.cards[2].name = 'new'));
    const changes = await ann.past.history({ limit: 2 });
    expect(await ann.past.revert(changes.map(({ id }) => id))).toBe(true);
    await meet(ann.save(), cat);
    expect([names(ann), cat.value.cards.length]).toEqual(['A,B', 2]);
  });

  test('an edit that a page of another version has stashed counts in that version', async () => {
    const { ann, cat } = pair();
    const newer = { cards: [...ann.value.cards, { id: 'n', name: 'new' }] };
    cat.replica.redo!([[textOf(ann.value), textOf(newer), 1]]);
    ann.replica.redo!([[textOf(cat.value), textOf({ cards: [...cat.value.cards, card('c')] })]]);
    await meet(ann, cat);
    expect([names(ann), cat.value.cards.length]).toEqual(['A,B,C', 3]);
    expect(names(restart(restart(cat, V1), V1))).toBe('A,B,C,new');
  });

  test('stashed edits of a newer version beyond the 32 that wait for it are handed back', () => {
    const { cat } = pair();
    cat.replica.redo!(Array.from({ length: 33 }, (_, n) => [textOf({ n }), textOf({ n: n + 1 }), 1]));
    expect(cat.events).toMatchObject([{ name: 'call-rejected', reason: 'not-saved', value: { n: 1 } }]);
  });

  test.each<[string, (state: Loose) => unknown]>([
    ['delete', (s) => s.cards.shift()],
    ['edit', (s) => (s.cards[0].title = 'sample')],
    ['add to', (s) => s.cards.push(card('c'))],
  ])('an old device cannot %s its samples in a log that a newer version began', async (_, edit) => {
    const samples = { cards: [card('a')] };
    const ann = new StoreDevice('ann', EMPTY, { ...V1, held: { cards: [{ id: 'a', name: 'real' }] } });
    const first = new StoreDevice('cat', samples).take(ann.disk.log);
    const bob = new StoreDevice('bob', EMPTY).take(ann.disk.log).edit((s) => s.cards.push(card('b')));
    const cat = restart(first.checkpoint(), {}, samples).edit(edit);
    expect(cat.events).toMatchObject([{ name: 'outdated' }, { name: 'call-rejected', reason: 'unknown-format' }]);
    await meet(ann, bob, cat);
    expect(names(ann).split(',').sort()).toEqual(['B', 'real']);
  });

  test.each<[string, (state: Loose) => unknown, string, object[]]>([
    ['deleted a sample', (s) => s.cards.shift(), 'real', []],
    ['added to its samples', (s) => s.cards.push(card('c')), 'real', []],
    ['edited the same field', (s) => (s.cards[0].title = 'x'), 'X', [{ reason: 'superseded', value: 'real' }]],
  ])(
    'real data stay, or go back to their author, if an old device without the log has %s',
    async (_, edit, name, events) => {
      const ann = new StoreDevice('ann', EMPTY, { ...V1, held: { cards: [{ id: 'a', name: 'real' }] } });
      await meet(ann, new StoreDevice('cat', { cards: [card('a')] }).edit(edit));
      expect([ann.value.cards.find(({ id }: Loose) => id === 'a').name, ann.events]).toMatchObject([name, events]);
    },
  );

  test.each(['999999999999999', '1e9', '-1', '0', '1.5', '"1"'])(
    'a claim of version %s blocks no edit',
    async (claim) => {
      const { ann } = pair();
      const data = { id: 'odd', at: 0, of: 1, text: `[[1,${claim}],2,[]]` };
      await ann
        .take([{ call: ['~state', data], count: 5, by: 'eve' }])
        .edit((s) => s.cards.pop())
        .rebuilt();
      expect([names(ann), ann.events.map(({ name }) => name)]).toEqual([
        'A',
        [claim.length > 9 ? 'outdated' : 'call-failed'],
      ]);
    },
  );
});

test('a burst of late edits costs one sliced rebuild, during which the store takes edits', async () => {
  let runs = 0;
  const options = { migrations: [{ up: (data: Loose) => ((runs += 1), data) }] };
  const { ann, cat } = pair(options);
  for (let n = 1; n <= 300; n += 1) ann.edit((s) => (s.cards[0].likes = n)).checkpoint();
  expect(ann.disk.checkpoint!.state.length).toBeLessThan(1.3 * cat.checkpoint().disk.checkpoint!.state.length);
  const shown: unknown[] = [];
  ann.pause = async () => {
    await Promise.resolve();
    shown.push(ann.edit((s) => (s.cards[0].likes += 1)).checkpoint().value.cards[1].likes);
  };
  runs = 0;
  for (let n = 1; n <= 20; n += 1) ann.take(cat.edit((s) => (s.cards[1].likes = n)).disk.log);
  await ann.rebuilt();
  expect([shown.length > 3, new Set(shown), runs]).toEqual([true, new Set([0]), 2]);
  expect(ann.value.cards).toMatchObject([{ likes: 300 + shown.length }, { likes: 20 }]);
  ann.disk.checkpoint = undefined;
  // A start runs the step once, to see whether it was corrected. A rebuild would run it twice more.
  expect([restart(ann, { ...options, held: EMPTY }).value, runs]).toEqual([ann.value, 3]);
});

test('an edit that a late removal takes away is reported with the state that lacks it', async () => {
  const { ann, cat } = pair();
  ann.edit((s) => (s.cards[0].note = 'Ferry at nine'));
  const shownWithEvent: string[] = [];
  // A session emits an event after the update that it schedules for the next microtask.
  ann.onEvent = () => queueMicrotask(() => (ann.replica.update(), shownWithEvent.push(names(ann))));
  await meet(
    ann,
    cat.edit((s) => s.cards.shift()),
  );
  expect([shownWithEvent, names(ann)]).toEqual([['B'], 'B']);
  expect(ann.events).toMatchObject([{ name: 'call-rejected', reason: 'gone', value: 'Ferry at nine' }]);
});

describe('a corrected step whose text is the same', () => {
  const times = (factor: number): Migration => each((one) => ({ ...one, likes: one.likes * factor }));
  const likes = ({ value }: StoreDevice): number[] => value.cards.map((one: Loose) => one.likes);

  test.each<[string, (ann: StoreDevice) => unknown]>([
    ['a saved rebuild', () => undefined],
    ['a checkpoint', (ann) => ann.checkpoint()],
    ['a checkpoint without a saved rebuild', (ann) => ann.checkpoint().disk.values.delete('rebuilt')],
  ])('takes effect despite %s', async (_, prepare) => {
    const { ann } = pair({ migrations: [times(1), times(10)] }, [card('a', { likes: 12 })]);
    prepare(ann.edit((s) => s.cards.push(card('b', { likes: 250 }))));
    const corrected = { migrations: [times(1), times(100)] };
    const newcomer = await new StoreDevice('dan', EMPTY, corrected).take(ann.disk.log).rebuilt();
    const updated = restart(ann, corrected);
    expect([likes(updated), likes(newcomer), likes(restart(updated, corrected))]).toEqual(Array(3).fill([1200, 250]));
    expect(restart(updated.checkpoint(), corrected).replayed).toBe(0);
  });

  test('is not reported as a replaced state', () => {
    const { ann } = pair({ migrations: [times(10)] }, [card('a', { likes: 12 })]);
    expect(restart(ann, { migrations: [times(100)] }).events).toEqual([]);
  });
});

describe('two items with one id', () => {
  const NAMESAKES = [
    { id: 1, title: 'Milk' },
    { id: 1, title: 'Nails' },
  ];
  const keyedBy = (keyOf: (one: Loose, idOf: (part: object) => string) => unknown): Options => ({
    migrations: [
      { up: ({ cards }, idOf) => ({ cards: Object.fromEntries(cards.map((one: Loose) => [keyOf(one, idOf), one])) }) },
    ],
  });

  test('a step that drops one is reported at each start, until a release corrects it', () => {
    const byId = keyedBy(({ id }) => id);
    const { ann } = pair(byId, NAMESAKES);
    const event = {
      name: 'migration-failed',
      reason: 'duplicate-id',
      path: 'cards.*.id',
      error: { field: 'migrations.0' },
    };
    for (const one of [ann, restart(ann.checkpoint(), byId)]) expect(one.events).toMatchObject([event]);
    const mended = restart(
      ann,
      keyedBy((one, idOf) => idOf(one)),
    );
    expect([Object.values(mended.value.cards), mended.events]).toEqual([NAMESAKES, []]);
  });

  test('a step that keeps both is not reported', () => {
    expect(pair(V1, NAMESAKES).ann.told('migration-failed')).toEqual([]);
  });
});

describe('a step that fails', () => {
  const LOOSE = { ...each(({ title, ...one }) => ({ ...one, name: title?.toUpperCase() })), schemas: {} };

  test.each<[string, Options]>([
    ['throws', V1],
    ['fails the schemas', { migrations: [LOOSE], schemas: { 'cards.*': z.object({ name: z.string() }) } }],
  ])('if it %s on a late item, all other work goes on, until a release or a revert mends it', async (_, options) => {
    const { ann, cat } = pair(options);
    await meet(
      ann,
      cat.edit((s) => s.cards.push({ id: 'odd' })).edit((s) => s.cards.push(card('c'))),
    );
    const again = restart(ann.edit((s) => (s.cards[0].name = 'new')).checkpoint(), options);
    const dan = await new StoreDevice('dan', EMPTY, options).take(ann.disk.log).rebuilt();
    for (const one of [ann, again, dan]) {
      expect(names(one)).toBe('new,B,C');
      expect(one.events).toMatchObject([{ name: 'migration-failed', peer: 'cat', error: { field: 'migrations.0' } }]);
    }
    expect(names(restart(dan.checkpoint(), MENDED))).toBe('new,B,UNDEFINED,C');
    expect(await again.past.revert(again.events[0]!.value as string)).toBe(true);
    await meet(again, cat);
    expect([cat.value.cards.length, restart(again, options).events]).toEqual([3, []]);
  });

  test('many odd items end the earlier version’s work, and one that is long gone does not', async () => {
    const { ann, cat } = pair();
    cat.edit((s) => s.cards.push({ id: 'gone' })).edit((s) => s.cards.pop());
    for (let n = 0; n < 40; n += 1) cat.edit((s) => (s.cards[0].title = `t${n}`));
    for (let id = 0; id < 20; id += 1) cat.edit((s) => s.cards.push({ id }));
    await meet(ann, cat);
    expect([names(ann), ann.told('migration-failed').length]).toEqual(['T39,B', 9]);
  });

  let count = 0;
  test.each<[string, Migration['up']]>([
    ['is not a function', (data) => data.missing()],
    ['two results', () => ({ cards: [(count += 1)] })],
    ['must return the data', () => undefined],
    ['no promise', async (data) => data],
    ['another type', () => []],
    ['no copy', (data, idOf) => ({ cards: [idOf({ ...data })] })],
  ])('without any good state, the store keeps its copy and refuses edits: %s', (message, up) => {
    const { ann, cat } = pair({ migrations: [{ up }] });
    const again = restart(ann, { migrations: [{ up }] }).edit((s) => s.cards.pop());
    expect([again.value, again.disk.log.length]).toEqual([cat.value, 1]);
    const error = { message: expect.stringContaining(message) };
    expect(again.events).toMatchObject([
      { name: 'migration-failed', error },
      { name: 'call-rejected', error },
    ]);
    expect(names(restart(again, V1))).toBe('A,B');
  });
});

test.each<[string, Loose]>([
  ['migrations', { migrations: SHOUT }],
  ['migrations.0.up', { migrations: [() => EMPTY] }],
  ['migrations.1', { migrations: [SHOUT, { ...SHOUT, down: () => EMPTY }] }],
  ['migrations.0.schemas', { ...V1, schemas: { cards: z.any() } }],
  ['migrations.0.schemas.cards', { migrations: [{ ...SHOUT, schemas: { cards: 1 } }] }],
])('a wrong `%s` is named', (field, options) => {
  expect(() => new StoreDevice('ann', EMPTY, options)).toThrow(expect.objectContaining({ field }));
});

describe('an update without a step', () => {
  const filter = ({ cards }: Loose) => ({ cards: cards.map((one: Loose) => ({ ...one, n: one.n ?? 1 })) });

  test('`set` runs once at each start, and a counter that it fills in counts its start once', () => {
    const options = { filter, counters: ['cards.*.n'] };
    const { ann, cat } = pair(options);
    expect(ann.store.sets).toBe(1);
    const both = [ann, restart(cat, options)].map((one) =>
      one.hold((s) => (s.cards[0].n += 1)).edit((s) => (s.cards[0].n += 1)),
    );
    expect(merged(...both).cards).toMatchObject([{ n: 5 }, { n: 1 }]);
  });

  test('typing in a string that was replaced whole is reported to its author', () => {
    const { ann, cat } = pair({ text: ['cards.*.title'], clock: 9 }, [card('one two')]);
    merged(
      cat.edit((s) => (s.cards[0].title += ' three')),
      ann.edit((s) => (s.cards[0].title = 'one and two')),
    );
    expect([ann.events, cat.events]).toMatchObject([[{ reason: 'misplaced', value: 'and ' }], []]);
  });

  test('an undone `migrate` and a narrowed schema both name `migrations`', () => {
    const { ann } = pair({ held: { cards: [{ id: 'a', name: 'A' }] } });
    expect(ann.events).toMatchObject([{ name: 'state-replaced', detail: expect.stringContaining('`migrations`') }]);
    expect(() => restart(ann, { schemas: { 'cards.*.title': z.number() } })).toThrow('`migrations`');
  });
});

test('a store whose rebuild has thrown stays behind, until the next change brings another', async () => {
  const { ann, cat } = pair(V1);
  const { pause } = ann;
  ann.pause = () => Promise.reject(new Error('the disk has failed'));
  for (let n = 1; n <= 300; n += 1) cat.edit((s) => (s.cards[1].likes = n));
  ann.take(cat.disk.log);
  await new Promise(setImmediate);
  expect([ann.told('failed').length, ann.replica.log.isBehind]).toEqual([1, true]);
  ann.pause = pause;
  await ann.edit((s) => (s.cards[0].likes = 1)).rebuilt();
  expect(ann.value.cards).toMatchObject([{ likes: 1 }, { likes: 300 }]);
});
