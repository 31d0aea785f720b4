import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { args } from '../../../../src/wrapper/args.ts';
import { inPlaceForm } from '../../../../src/extensions/replicas/in-place/in-place-form.ts';
import type { InPlaceRules } from '../../../../src/extensions/replicas/in-place/in-place-replica.ts';
import { Disk, exchange, OfflineDevice } from '../layer/offline-device.ts';
import { Hall, hallOptions } from './hall.ts';

function hallOf(
  name: string,
  rules: (hall: Hall) => Partial<InPlaceRules> = () => ({}),
  disk?: Disk,
  hall = new Hall(),
) {
  const { methods, ...usual } = hallOptions(hall);
  const own = rules(hall);
  const all = { ...usual, ...(own.adopt !== undefined && { existing: undefined }), ...own };
  return Object.assign(new OfflineDevice(name, inPlaceForm(hall, methods, all), disk), {
    hall,
  });
}

/** An object that remembers the arguments of its calls. */
function recorder(
  name: string,
  schema: unknown,
  rules: Partial<InPlaceRules> = {},
  body = (given: unknown[]): unknown => given,
) {
  const calls: unknown[] = [];
  const object = { put: (...given: unknown[]) => (calls[calls.length] = body(given)) };
  const form = inPlaceForm(
    object,
    { put: schema },
    {
      reset: () => (calls.length = 0),
      ...(rules.adopt === undefined && { existing: 'discard' as const }),
      digest: () => calls,
      ...rules,
    },
  );
  return Object.assign(new OfflineDevice(name, form), { object, calls });
}

test('a call runs once and returns its result, and a nested call is not logged', () => {
  const ann = hallOf('a');
  expect([ann.hall.book(1, 'Ann'), ann.hall.bookPair(2, 'Ann')]).toEqual([1, 3]);
  expect([ann.save().disk.log.length, ann.hall.runs]).toEqual([2, 3]);
  expect(hallOf('b').take(ann.disk.log).hall.paid).toEqual(['Ann 1', 'Ann 2', 'Ann 3']);
});

describe.each([
  ['with', {}],
  ['without', { snapshot: undefined }],
])('%s snapshot', (_, rules) => {
  test('an own call that throws leaves nothing behind, and spares pending calls', () => {
    const ann = hallOf('a', () => rules);
    ann.hall.book(2, 'Ann');
    expect(() => ann.hall.bookPair(1, 'Bob')).toThrow('taken');
    expect([ann.hall.paid, ann.save().disk.log.length]).toEqual([['Ann 2'], 1]);
  });

  test('a call that throws after a merge has no effect, only its author is told, and a late call revives it', () => {
    const [ann, bob] = [hallOf('a', () => rules), hallOf('b', () => rules)];
    ann.hall.book(1, 'Ann');
    bob.hall.book(5, 'Bob');
    bob.hall.book(1, 'Bob');
    const bobs = bob.save().disk.log;
    expect(bob.take(ann.save().disk.log).hall.paid).toEqual(['Ann 1', 'Bob 5']);
    expect(bob.events).toMatchObject([{ name: 'call-rejected', method: 'book', args: [1, 'Bob'] }]);
    expect(hallOf('c', () => rules).take(bob.disk.log).events).toEqual([]);
    ann.hall.free(1);
    exchange(ann.save().take(bobs), bob);
    expect(bob.hall.seats.get(1)).toBe('Bob');
  });
});

test('with snapshot, many failed calls cost a bounded number of runs each', () => {
  const [ann, bob] = [hallOf('a'), hallOf('b')];
  for (let seat = 0; seat < 100; seat += 1) for (const { hall, name } of [ann, bob]) hall.book(seat, name);
  const cat = hallOf('c').take([...ann.save().disk.log, ...bob.save().disk.log]);
  expect([cat.hall.paid.length, cat.hall.runs]).toEqual([100, 300]);
});

test('a checkpoint with a failed call counts only once a second start has seen it fail', () => {
  const ann = hallOf('a');
  ann.hall.book(1, 'Ann');
  const { disk } = ann.save();
  const broken = () => Object.assign(new Hall(), { book: () => JSON.parse('{') });
  hallOf('a', undefined, disk, broken()).checkpoint();
  expect(hallOf('a', undefined, disk).hall.paid).toEqual(['Ann 1']);
  hallOf('a', undefined, disk, broken()).checkpoint();
  expect(hallOf('a', undefined, disk, broken()).replayed).toBe(0);
});

test('a checkpoint has no change that bypassed the shared methods', () => {
  const ann = hallOf('a');
  ann.hall.book(1, 'Ann');
  ann.hall.paid.push('by hand');
  expect(hallOf('a', undefined, ann.save().checkpoint().disk)).toMatchObject({
    replayed: 0,
    hall: { paid: ['Ann 1'] },
  });
});

test('a call that cannot be saved is taken back', () => {
  const ann = hallOf('a');
  ann.hall.book(1, 'Ann');
  expect(ann.save(new Error('full')).hall.paid).toEqual([]);
  expect(ann.events).toMatchObject([{ name: 'call-rejected', reason: 'not-saved', args: [1, 'Ann'] }]);
});

test('calls from before the app used inPlace still count', () => {
  const ann = hallOf('a');
  ann.hall.book(1, 'Ann');
  const disk = Object.assign(new Disk(), { log: [...ann.save().disk.log, { call: ['free', 1], count: 9, by: 'old' }] });
  expect(hallOf('b', undefined, disk).hall).toMatchObject({ paid: ['Ann 1'], seats: new Map() });
});

test('after the close the object has its own methods, and a kept reference shares nothing', () => {
  const ann = hallOf('a');
  const { book } = ann.hall;
  ann.replica.detach();
  expect([book(1, 'Ann'), Object.hasOwn(ann.hall, 'book'), ann.save().disk.log]).toEqual([1, false, []]);
});

test('arguments keep their order of keys, dates and undefined fields, and lose what the schema drops', () => {
  const schema = args(z.record(z.string(), z.unknown()), z.object({ at: z.date() }), z.number().optional());
  const ann = recorder('a', schema);
  ann.object.put({ planned: 1, done: undefined }, { at: new Date(5), secret: 1 });
  const [call] = recorder('b', schema).take(ann.save().disk.log).calls as object[][];
  expect(call!.map(Object.entries)).toEqual([
    [
      ['planned', 1],
      ['done', undefined],
    ],
    [['at', new Date(5)]],
  ]);
  expect(JSON.stringify(ann.disk.log)).not.toContain('secret');
});

test('a value that a schema generates travels, and the author follows the arguments', () => {
  const [ann, bob] = [...'ab'].map((name) =>
    recorder(
      name,
      z.string().default(() => crypto.randomUUID()),
      { by: true },
    ),
  );
  ann!.object.put();
  exchange(ann!, bob!);
  expect([bob!.calls, bob!.events]).toEqual([[[(ann!.calls[0] as unknown[])[0], 'a']], []]);
});

test.each([
  ['that its schema refuses', 5, 'HEARSAY_BAD_DATA'],
  ['with a function', { then: 1, run: () => 1 }, 'HEARSAY_BAD_DATA'],
  ['that is too large', { text: 'x'.repeat(70_000) }, 'HEARSAY_TOO_LARGE'],
])('an argument %s throws before the method runs', (_, given, code) => {
  const ann = recorder('a', z.looseObject({}));
  expect(() => ann.object.put(given)).toThrow(expect.objectContaining({ code }));
  expect([ann.calls, ann.save().disk.log]).toEqual([[], []]);
});

test('a method that returns a promise is refused, and taken back', () => {
  const ann = recorder('a', args(), {}, () => Promise.resolve());
  expect(() => ann.object.put()).toThrow('returned a promise');
  expect(ann.calls).toEqual([]);
});

test('a surplus argument is reported once', () => {
  const ann = recorder('a', z.string());
  for (const n of [1, 2]) ann.object.put('milk', n);
  expect(ann.events).toMatchObject([{ name: 'argument-dropped', method: 'put' }]);
});

test('digest replays nothing between two synchronous calls', () => {
  const ann = recorder('a', args());
  const first = ann.object.put();
  ann.object.put();
  expect(ann.calls[0]).toBe(first);
});

test('digest exposes a random method without a peer, and a changed one at a peer', () => {
  const [lone, ann] = [recorder('a', args(), {}, () => crypto.randomUUID()), recorder('a', args(), {}, () => 10)];
  for (const one of [lone, ann]) one.object.put();
  expect([lone.save().events, ann.save().events]).toMatchObject([[{ name: 'diverged', method: 'put' }], []]);
  expect(recorder('b', args(), {}, () => 15).take(ann.disk.log).events).toMatchObject([
    { name: 'diverged', peer: 'a' },
  ]);
});
