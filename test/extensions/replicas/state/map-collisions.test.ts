/** Records in a map, under ids from each device's own counter. `SEED` and `RUNS` choose the seeds. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { seededRandom } from '../../../../src/base/random.ts';
import { exchange } from '../layer/offline-device.ts';
import { merged, StoreDevice, type Edit, type Loose, type Options } from './store-device.ts';

const [SEED, RUNS] = [Number(process.env['SEED'] ?? 1), Number(process.env['RUNS'] ?? 80)];
const EMPTY = {
  tasks: {},
  columns: [
    { id: 'todo', taskIds: [] },
    { id: 'done', taskIds: [] },
  ],
};
const find = (s: Loose, text: string): Loose => Object.values<Loose>(s.tasks).find((task) => task.text === text);
const unlist = (s: Loose, id: unknown) =>
  s.columns.forEach((one: Loose) => (one.taskIds = one.taskIds.filter((other: unknown) => other !== id)));
const remove =
  (text: string): Edit =>
  (s) => {
    const { id } = find(s, text);
    unlist(s, id);
    delete s.tasks[id];
  };
const finish =
  (text: string): Edit =>
  (s) => {
    const task = Object.assign(find(s, text), { isDone: true });
    unlist(s, task.id);
    s.columns[1].taskIds.push(task.id);
  };
/** The second author mends a collision when it meets it. */
const settled = (...all: StoreDevice[]): Loose => (exchange(...all), exchange(...all), merged(...all));
function boardOf({ tasks, columns }: Loose): string[][] {
  expect(columns.flatMap(({ taskIds }: Loose) => taskIds.map(String)).sort()).toEqual(Object.keys(tasks).sort());
  for (const [key, { id }] of Object.entries<Loose>(tasks)) expect(String(id)).toBe(key);
  return columns.map(({ taskIds }: Loose, at: number) =>
    taskIds.map((id: string) => tasks[id].text + (tasks[id].isDone === (at === 1) ? '' : '?')).sort(),
  );
}

describe.each<[string, (count: number) => string | number]>([
  ['numbers', Number],
  ['names with a number', (count) => `TSK-${String(count).padStart(2, '0')}`],
])('ids that are %s', (_, idOf) => {
  const add =
    (text: string): Edit =>
    (s) => {
      const id = idOf(1 + Math.max(0, ...Object.keys(s.tasks).map((key) => Number(/\d+$/.exec(key)))));
      s.tasks[id] = { id, text, size: 2, isDone: false };
      s.columns[0].taskIds.push(id);
    };
  function friends(options: Options = {}) {
    const all = [0, 10, 20].map(
      (clock, at) => new StoreDevice(['ann', 'bob', 'cat'][at]!, EMPTY, { ...options, clock }),
    );
    exchange(all[0]!.edit(add('shared')), ...all);
    return all as [StoreDevice, StoreDevice, StoreDevice];
  }

  test.each<[string, Edit, Edit, string[][]]>([
    ['stay apart', String, String, [['ann', 'bob', 'shared'], []]],
    ['each keep the edits of their own author', String, finish('bob'), [['ann', 'shared'], ['bob']]],
    ['keep the first one’s edits', finish('ann'), String, [['bob', 'shared'], ['ann']]],
    ['survive the removal of the second', String, remove('bob'), [['ann', 'shared'], []]],
    ['survive the removal of the first', remove('ann'), String, [['bob', 'shared'], []]],
  ])('two records with one id %s', (_title, hers, his, board) => {
    const [ann, bob] = friends();
    const value = settled(ann.edit(add('ann')).edit(hers), bob.edit(add('bob')).edit(his));
    expect(boardOf(value)).toEqual(board);
    expect(Object.values<Loose>(value.tasks).every(({ size }) => size === 2)).toBe(true);
    expect(bob.told('duplicate-id')).toMatchObject([{ reason: 'renumbered', previous: idOf(2) }]);
    const again = new StoreDevice('bob', EMPTY, { disk: Object.assign(bob.disk, { values: new Map() }) });
    expect([again.value, again.disk.log.length]).toEqual([value, ann.disk.log.length]);
  });

  test('a third person’s edit stays with the record that she saw', () => {
    const [ann, bob, cat] = friends();
    ann.edit(add('ann'));
    bob.take(cat.take(bob.edit(add('bob')).disk.log).edit(finish('bob')).disk.log);
    expect(boardOf(settled(ann, bob, cat))).toEqual([['ann', 'shared'], ['bob']]);
  });

  test('existing data, and a record from before the start, stay apart, and equal ones merge', () => {
    const held = (text: string) => [structuredClone(EMPTY)].map((s) => (add('same')(s), add(text)(s), s))[0];
    const [ann, bob] = ['ann', 'bob'].map((name) => new StoreDevice(name, EMPTY, { held: held(name) }));
    const { disk } = new StoreDevice('cat', EMPTY);
    disk.log = ann!.disk.log;
    const cat = new StoreDevice('cat', EMPTY, { disk, early: add('cat') });
    expect(boardOf(settled(ann!, bob!, cat))).toEqual([['ann', 'bob', 'cat', 'same'], []]);
    expect(bob!.told('call-rejected')).toEqual([]);
  });

  test('a default that both have loaded is one record, and its later edit is no loss', () => {
    const [ann, bob] = ['ann', 'bob'].map((name) =>
      new StoreDevice(name, EMPTY, { clock: name === 'bob' ? 9 : 0 }).edit(add('same')),
    );
    expect([boardOf(settled(ann!.edit(finish('same')), bob!)), bob!.events]).toEqual([[[], ['same']], []]);
  });

  test('existing data of 300 records each all stay', () => {
    const both = ['ann', 'bob'].map((name) => {
      const held = structuredClone(EMPTY);
      for (let count = 0; count < 300; count += 1) add(`${name} ${count}`)(held);
      return new StoreDevice(name, EMPTY, { held });
    });
    expect(new Set(boardOf(settled(...both))[0]).size).toBe(600);
  });

  test('a record goes back to its author if a schema refuses the new id', () => {
    const [ann, bob] = friends({ schemas: { 'tasks.*.id': z.coerce.string().max(6) } });
    expect(boardOf(settled(ann.edit(add('ann')), bob.edit(add('bob'))))).toEqual([['ann', 'shared'], []]);
    expect(bob.told('call-rejected')).toContainEqual(
      expect.objectContaining({ value: expect.objectContaining({ text: 'bob' }) }),
    );
  });

  test('three people who work apart between their meetings each keep their own records', () => {
    for (let seed = SEED; seed < SEED + RUNS; seed += 1) {
      const random = seededRandom(seed);
      const all = friends();
      const wanted = new Map([['shared', 0]]);
      for (let turn = 0; turn < 24; turn += 1) {
        const one = all[random.below(3)]!;
        const own = [...wanted.keys()].filter((text) => text.startsWith(one.name));
        const [mine = '', act] = [own[random.below(own.length || 1)], own.length === 0 ? 0 : random.below(5)];
        const [text, edit] = act < 2 ? [`${one.name} ${turn}`, add] : [mine, act === 2 ? finish : remove];
        if (act === 4) settled(...all);
        else one.edit(edit(text));
        if (act < 3) wanted.set(text, Number(act === 2));
        if (act === 3) wanted.delete(text);
      }
      const board = [0, 1].map((column) =>
        [...wanted]
          .filter(([, at]) => at === column)
          .map(([text]) => text)
          .sort(),
      );
      expect([seed, boardOf(settled(...all))]).toEqual([seed, board]);
    }
  });
});

test.each([550, 7])('two entries for film %i of a catalogue stay one record', (id) => {
  const both = ['ann', 'bob'].map((name) =>
    new StoreDevice(name, { films: {} }).edit((s) => (s.films[id] = { id, note: name })),
  );
  expect(settled(...both).films).toEqual({ [id]: { id, note: 'ann' } });
});
