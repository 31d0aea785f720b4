import { describe, expect, test } from '@jest/globals';
import { textOf } from '../../../../src/extensions/replicas/layer/values.ts';
import { exchange } from '../layer/offline-device.ts';
import { card, merged, StoreDevice, type Edit, type Loose, type Options } from './store-device.ts';

const EMPTY = { a: [], b: [], body: '' };
const [x, y] = [card('x'), card('y')];
const START = { a: [x, y], b: ['eggs'], body: 'one', board: { todo: [card('p'), card('q')], done: [] } };

/** Dad has written everything. */
function family(options: Options = {}): [mum: StoreDevice, dad: StoreDevice] {
  const mum = new StoreDevice('mum', EMPTY, options);
  const dad = new StoreDevice('dad', EMPTY, options).edit((s) => Object.assign(s, structuredClone(START)));
  merged(mum, dad);
  return [mum, dad];
}
const last = async ({ past }: StoreDevice) => (await past.history()).at(-1)!;

async function bringBack(one: StoreDevice, { id, gone }: Awaited<ReturnType<typeof last>>, text: string) {
  return one.past.revert({ id, address: gone.find((value) => value.text === text)!.address });
}

describe('`gone` names what a change took away', () => {
  test.each<[string, Edit, string[], Options?]>([
    ['an item beside a new one', (s) => (s.a = [{ id: 'n', name: 'Tea' }, s.a[1]]), ['removed x']],
    ['a title', (s) => (s.a[0].title = 'Tea'), ['overwritten x Tea']],
    ['a field', (s) => delete s.a[0].title, ['removed x']],
    ['a string of a list', (s) => s.b.pop(), ['removed eggs']],
    ['each item of a removed holder', (s) => delete s.board, ['removed p', 'removed q']],
    ['each item of a replaced list', (s) => (s.a = null), ['removed x', 'removed y']],
    ['the missing item of an atomic list', (s) => s.a.pop(), ['removed y'], { atomic: ['a'] }],
    ['no move', (s) => s.b.push(s.a.pop()), []],
    ['no number', (s) => (s.a[0].likes = 3), []],
    ['no typing', (s) => (s.body = 'two'), [], { text: ['body'] }],
  ])('%s', async (_, edit, expected, options = {}) => {
    const { gone } = await last(family(options)[0].edit(edit));
    expect(gone.map(({ action, text, replacement = '' }) => `${action} ${text} ${replacement}`.trim())).toEqual(
      expected,
    );
    for (const { writers } of gone) expect(writers).toEqual(['dad']);
  });

  test('with everybody who wrote or typed in an item, and the number of items in it', async () => {
    const [mum, dad] = family({ text: ['a.*.title'] });
    const cat = new StoreDevice('cat', EMPTY).take(dad.disk.log).edit((s) => (s.a[0].steps = [card('s'), 'red']));
    const eve = new StoreDevice('eve', EMPTY).take(dad.disk.log).edit((s) => (s.a[0].likes = 1));
    merged(
      mum.edit((s) => (s.a[0].title += '!')),
      dad,
      cat,
      eve,
    );
    const { gone } = await last(eve.edit((s) => s.a.shift()));
    expect(gone).toMatchObject([{ text: 'x!', writers: ['dad', 'mum', 'cat'], count: 2 }]);
  });

  test('with the last writer of a string, and none for a default', async () => {
    const [mum, dad] = family();
    merged(
      mum.edit((s) => (s.body = 'two')),
      dad,
    );
    expect((await last(dad.edit((s) => (s.body = 'three')))).gone).toMatchObject([{ text: 'two', writers: ['mum'] }]);
    const alone = new StoreDevice('ann', { a: [x] }).edit((s) => s.a.pop());
    expect((await last(alone)).gone).toMatchObject([{ text: 'x', writers: [] }]);
  });
});

describe('a revert with an address', () => {
  test('brings back one item once, keeps the rest of the change, and is a step of undo', async () => {
    const [mum, dad] = family();
    const before = textOf(
      merged(
        mum.edit((s) => (s.a = [{ id: 'n', name: 'Tea' }])),
        dad,
      ),
    );
    const change = await last(dad);
    expect([await bringBack(dad, change, 'y'), await bringBack(dad, change, 'y')]).toEqual([true, false]);
    expect(
      merged(mum, dad)
        .a.map(({ id }: Loose) => id)
        .sort(),
    ).toEqual(['n', 'y']);
    expect([dad.past.undo(), textOf(dad.value)]).toEqual([true, before]);
  });

  test.each<[string, Edit]>([
    ['removed', (s) => delete s.board],
    ['set to null', (s) => (s.board = null)],
  ])('brings back the items of a holder that was %s, one by one', async (_, wipe) => {
    const [mum, dad] = family();
    merged(mum.edit(wipe), dad);
    const change = await last(dad);
    await bringBack(dad, change, 'p');
    expect(merged(mum, dad).board).toEqual({ todo: [card('p')], done: [] });
    await bringBack(dad, change, 'q');
    expect(
      merged(mum, dad)
        .board.todo.map(({ id }: Loose) => id)
        .sort(),
    ).toEqual(['p', 'q']);
  });

  test('restores a string across several writes, and overwrites none that it was not given', async () => {
    const [mum, dad] = family();
    for (const title of ['', 'T', 'Tea']) mum.edit((s) => Object.assign(s.a[0], { title, likes: title.length }));
    merged(mum, dad);
    const changes = await dad.past.history({ limit: 3 });
    expect(changes.map(({ gone }) => gone.length)).toEqual([1, 0, 1]);
    expect(await bringBack(dad, changes[0]!, 'x')).toBe(false);
    await dad.past.revert({ id: changes.map(({ id }) => id), address: changes[0]!.gone[0]!.address });
    expect(merged(mum, dad).a[0]).toEqual({ ...x, likes: 3 });
  });

  test('brings back an item that an earlier version removed', async () => {
    const [mum, old] = family();
    const dad = new StoreDevice('dad', EMPTY, {
      disk: old.disk,
      held: old.value,
      migrations: [{ up: (data) => data }],
    });
    exchange(
      mum.edit((s) => (s.a = [])),
      dad,
    );
    const change = await last(await dad.rebuilt());
    expect([change.gone[0]!.writers, await bringBack(dad, change, 'y')]).toEqual([['dad'], true]);
    exchange(mum, dad);
    expect([mum.value.a, dad.value.a]).toEqual([[y], [y]]);
  });
});
