import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { textOf } from '../../../../src/extensions/replicas/layer/values.ts';
import { MAX_UNDO_STEPS } from '../../../../src/extensions/replicas/state/undo-stack.ts';
import { card, merged, StoreDevice, type Edit, type Options } from './store-device.ts';

const EMPTY = { a: [], b: [], n: 0, body: '' };
const [x, y, z1] = [card('x'), card('y'), card('z')];
const START = { a: [x, y, z1], b: [], n: 0, body: 'one two' };

function pair(options: Options = {}): [StoreDevice, StoreDevice] {
  const open = (name: string) =>
    new StoreDevice(name, EMPTY, { counters: ['n'], text: ['body', '*.*.title'], ...options });
  const [ann, bob] = [open('ann'), open('bob')];
  const { log } = new StoreDevice('cat', EMPTY).edit((s) => Object.assign(s, structuredClone(START))).disk;
  return [ann.take(log), bob.take(log)];
}
const lastId = async ({ past }: StoreDevice) => (await past.history()).at(-1)!.id;

describe('undo', () => {
  test.each<[string, Edit, Edit, object, number]>([
    ['a friend’s cards stay', (s) => s.b.push(card('p')), (s) => s.b.push(card('q')), { b: [card('q')] }, 0],
    [
      'a later write stays',
      (s) => (s.a[0].likes = 1),
      (s) => (s.a[0].likes = 2),
      { a: [{ ...x, likes: 2 }, y, z1] },
      1,
    ],
    ['a column with a friend’s card stays', (s) => (s.c = []), (s) => s.c.push(1), { c: [1] }, 1],
    ['a removed card returns to its place', (s) => s.a.splice(1, 1), (s) => s.a.shift(), { a: [y, z1] }, 0],
    [
      'an edit follows the card back',
      (s) => s.b.push(s.a.shift()),
      (s) => (s.b[0].likes = 1),
      { a: [{ ...x, likes: 1 }, y, z1] },
      0,
    ],
    [
      'a later move to another list stays',
      (s) => s.a.push(s.a.shift()),
      (s) => s.b.push(s.a.pop()),
      { a: [y, z1], b: [x] },
      1,
    ],
    [
      'a later move in the list stays',
      (s) => s.a.push(s.a.shift()),
      (s) => s.a.splice(1, 0, s.a.pop()),
      { a: [y, x, z1] },
      1,
    ],
    ['a friend’s increments stay', (s) => (s.n += 1), (s) => (s.n += 5), { n: 5 }, 0],
    ['a friend’s keys stay', (s) => (s.body += ' three'), (s) => (s.body = 'one two th!ree'), { body: 'one two!' }, 0],
    ['cut text returns to its place', (s) => (s.body = 'two'), (s) => (s.body += '!'), { body: 'one two!' }, 0],
  ])('%s', (_, hers, his, expected, superseded) => {
    const [ann, bob] = pair();
    merged(ann.edit(hers), bob);
    const before = textOf(merged(ann, bob.edit(his)));
    expect(ann.past.undo()).toBe(superseded === 0);
    expect(merged(ann, bob)).toEqual({ ...START, ...expected });
    expect(ann.events).toEqual(superseded ? [{ name: 'call-rejected', reason: 'superseded', count: 1 }] : []);
    expect([ann.past.canUndo, ann.past.redo(), textOf(merged(ann, bob))]).toEqual([false, superseded === 0, before]);
  });

  test('a step of which nothing is left does not take an older one along', () => {
    const [ann, bob] = pair();
    ann.edit((s) => (s.body += '!')).edit((s) => (s.a[0].x = 1));
    merged(ann, bob);
    const before = textOf(
      merged(
        ann,
        bob.edit((s) => (s.a[0].x = 2)),
      ),
    );
    expect([ann.past.undo(), textOf(merged(ann, bob)), ann.past.canUndo]).toEqual([false, before, true]);
  });

  test('a friend’s change is no step, and an edit ends redo', () => {
    const [ann, bob] = pair();
    merged(
      ann,
      bob.edit((s) => (s.n = 1)),
    );
    expect([ann.past.canUndo, ann.past.undo(), bob.past.undo(), bob.past.canRedo]).toEqual([false, false, true, true]);
    expect(bob.edit((s) => (s.n = 2)).past.canRedo).toBe(false);
  });

  test('steps follow the time of the edits, although one change has them all', () => {
    const [[ann], bodies] = [pair(), [] as string[]];
    for (const [key, afterMs] of Object.entries({ a: 0, b: 499, c: 500, d: 1 }))
      ann.hold((s) => (s.body += key), afterMs);
    expect(ann.save().disk.log).toHaveLength(2);
    while (ann.past.undo()) bodies.push(ann.value.body);
    expect(bodies).toEqual(['one twoab', 'one two']);
  });

  test('only the newest steps are kept', () => {
    const [ann] = pair();
    for (let n = 0; n < MAX_UNDO_STEPS + 3; n += 1) ann.edit((s) => (s.n += 1));
    while (ann.past.undo());
    expect(ann.value.n).toBe(3);
  });

  test('an increment that was not saved is not subtracted', () => {
    const [ann] = pair();
    ann.hold((s) => (s.n += 1)).save(new Error('full'));
    expect([ann.past.undo(), ann.value.n]).toEqual([false, 0]);
  });

  test('one that the schemas refuse is reported, and changes nothing', () => {
    const [ann, bob] = pair({ schemas: { a: z.array(z.unknown()).max(3) } });
    merged(
      ann.edit((s) => s.a.pop()),
      bob,
    );
    const before = textOf(
      merged(
        ann,
        bob.edit((s) => s.a.push(card('p'))),
      ),
    );
    expect([ann.past.undo(), textOf(merged(ann, bob))]).toEqual([false, before]);
    expect(ann.events).toMatchObject([{ name: 'call-rejected', reason: 'invalid', path: 'a' }]);
  });
});

describe('history', () => {
  test.each<[string, Edit, string | undefined]>([
    ['a new card beside a counter', (s) => (s.b.push({ id: 7, name: 'Tea' }), (s.n += 1)), 'added Tea'],
    ['a removal', (s) => s.a.shift(), 'removed x'],
    ['typing', (s) => (s.a[1].title += '!'), 'edited y!'],
    ['a move', (s) => s.b.push(s.a.pop()), 'edited z'],
    ['a new field', (s) => (s.a[0].marks = ['red', 'big']), 'edited x'],
    ['a removed field', (s) => delete s.a[0].likes, 'edited x'],
    ['a new list of one', (s) => (s.c = [{ text: 'Tea' }]), 'added Tea'],
    ['a record', (s) => (s.c = { k: { label: 'Tea' } }), 'added Tea'],
    ['a string', (s) => s.b.push('eggs'), 'added eggs'],
    ['a long title', (s) => s.b.push(`a${'🙂'.repeat(50)}`), `added a${'🙂'.repeat(39)}`],
    ['two cards', (s) => (s.a[0].likes = s.a[1].likes = 5), undefined],
    ['a plain field', (s) => (s.body = ''), undefined],
  ])('names the item of %s', async (_, edit, expected) => {
    const { item } = (await pair()[0].edit(edit).past.history()).at(-1)!;
    expect(item && `${item.action} ${item.title}`).toBe(expected);
  });

  test('tells items with one id apart by their addresses', async () => {
    const [ann] = pair();
    ann.edit((s) => (s.a[0].likes = 1)).edit((s) => s.b.push(card('x')));
    const [one, other] = (await ann.past.history({ limit: 2 })).map(({ item }) => item!);
    expect([one!.id, other!.id, one!.address === other!.address]).toEqual(['x', 'x', false]);
  });

  test('takes several changes back as one change and one step of undo, and keeps the work between them', async () => {
    const [ann, bob] = pair();
    for (const key of 'abc') {
      merged(
        ann,
        bob.edit((s) => (s.body += key)).edit((s) => (s.a[0].likes += 1)),
      );
      merged(
        ann.edit((s) => (s.body += '!')),
        bob,
      );
    }
    const before = textOf(ann.value);
    const all = await ann.past.history();
    const ids = all.flatMap(({ id, by }) => (by === 'bob' ? id : []));
    await expect(ann.past.revert([...ids, 'unknown'])).rejects.toMatchObject({ field: 'id' });
    expect([await ann.past.revert([]), textOf(ann.value)]).toEqual([false, before]);
    expect(await ann.past.revert([...ids.toReversed(), ...ids])).toBe(true);
    expect(merged(ann.save(), bob)).toEqual({ ...START, body: 'one two!!!' });
    expect(await ann.past.history()).toHaveLength(all.length + 1);
    expect([ann.past.undo(), textOf(ann.value)]).toEqual([true, before]);
  });

  test('counts a whole list as its items', async () => {
    const ann = new StoreDevice('ann', {}, { held: { app: { todos: [card('x', { tags: [1, 2] }), 'y', 'z'] } } });
    ann.edit((s) => delete s.app);
    expect(await ann.past.history()).toMatchObject([{ added: 3 }, { removed: 3 }]);
  });

  test('lists applied changes in pages, and shows the state before each', async () => {
    const [ann, bob] = pair({ schemas: { n: z.number() } });
    bob.edit((s) => s.b.push(s.a.pop(), card('p'))).edit((s) => (s.a = []));
    ann.take(bob.disk.log).take(new StoreDevice('eve', EMPTY).edit((s) => (s.n = 'invalid')).disk.log);
    const all = await ann.past.history();
    expect(all.slice(1)).toEqual([
      { id: expect.any(String), by: 'bob', at: 3, added: 1, removed: 0, changed: 1, gone: [] },
      {
        id: expect.any(String),
        by: 'bob',
        at: 4,
        added: 0,
        removed: 2,
        changed: 0,
        gone: [expect.anything(), expect.anything()],
      },
    ]);
    expect(await ann.past.history({ limit: 1 })).toEqual(all.slice(2));
    expect(await ann.past.history({ before: all[2]!.id })).toEqual(all.slice(0, 2));
    expect([await ann.past.stateBefore(all[0]!.id), await ann.past.stateBefore(all[1]!.id)]).toEqual([EMPTY, START]);
  });

  test.each<[string, (past: StoreDevice['past']) => Promise<unknown>]>([
    ['id', (past) => past.revert('unknown')],
    ['id', (past) => past.revert([7] as never)],
    ['id', async (past) => past.revert(Array<string>(10_001).fill((await past.history())[0]!.id))],
    ['id', (past) => past.revert({ id: 'unknown', address: 'a' })],
    ['address', async (past) => past.revert({ id: (await past.history())[0]!.id } as never)],
    ['id', (past) => past.stateBefore(undefined as never)],
    ['before', (past) => past.history({ before: 'unknown' })],
    ['limit', (past) => past.history({ limit: 0 })],
    ['after', (past) => past.history({ after: 'x' } as never)],
  ])('refuses a wrong `%s`', async (field, call) => {
    await expect(call(pair()[0].past)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field });
  });

  test.each<[string, Edit]>([
    ['emptied', (s) => Object.assign(s, structuredClone(EMPTY))],
    ['deleted', (s) => ['a', 'b', 'body'].forEach((key) => delete s[key])],
    ['set to null', (s) => Object.assign(s, { a: null, b: null, body: '' })],
  ])('two reverts bring back once the lists that were %s, and keep later work', async (_, wipe) => {
    const [ann, bob] = pair();
    ann.edit((s) => s.b.push(s.a.pop())).edit((s) => (s.b[0].title += '!'));
    const id = await lastId(bob.take(ann.disk.log).edit(wipe));
    merged(
      ann.take(bob.disk.log).edit((s) => (s.a = [card('p')])),
      bob,
    );
    expect([await ann.past.revert(id), await bob.past.revert(id)]).toEqual([true, true]);
    const expected = { ...START, a: [x, y, card('p')], b: [{ ...z1, title: 'z!' }] };
    expect(merged(ann, bob)).toEqual(expected);
    expect([await ann.past.revert(id), merged(ann, bob)]).toEqual([false, expected]);
  });

  test('a revert can be undone', async () => {
    const [ann, bob] = pair();
    const wiped = textOf(
      merged(
        ann,
        bob.edit((s) => (s.a = [])),
      ),
    );
    await ann.past.revert(await lastId(ann));
    expect([ann.value.a.length, ann.past.undo(), textOf(merged(ann, bob))]).toEqual([3, true, wiped]);
  });
});

describe('whoever wrote into a removed item', () => {
  const write: Edit = (s) => s.a.forEach((one: typeof x) => (one.title += ' and more'));

  test('gets each item, if the removal sorts later, and can revert it', async () => {
    const [ann, bob] = pair();
    merged(
      ann.edit(write),
      bob.edit((s) => s.a.splice(0, 2)),
    );
    const previous = [y, x].map((one) => ({ ...one, title: `${one.id} and more` }));
    const event = { name: 'state-replaced', reason: 'removed', peer: 'bob', path: 'a.*', value: await lastId(ann) };
    expect(ann.events).toEqual(previous.map((one) => ({ ...event, previous: one })));
    await ann.past.revert(event.value);
    expect(ann.value.a.slice(0, 2)).toEqual(previous.toReversed());
  });

  test('gets the text and the store as it was, if the removal sorts first', () => {
    const [ann, bob] = pair();
    merged(
      bob.edit(write),
      ann.edit((s) => s.a.shift()),
    );
    expect(bob.events).toMatchObject([{ name: 'call-rejected', reason: 'gone', value: ' and more' }]);
    expect(bob.events[0]!.previous).toMatchObject({ a: [{ title: 'x and more' }, {}, {}] });
  });

  test('is not told if the remover had seen it, even through a `set` that repairs items', () => {
    const [ann, bob] = pair({ filter: (s) => ({ ...s, a: s.a.map((one: object) => ({ ...one, tags: [] })) }) });
    merged(ann.edit(write), bob);
    merged(
      ann,
      bob.edit((s) => s.a.shift()),
    );
    expect([ann.events, bob.events]).toEqual([[], []]);
  });
});

describe('the edits of one interval', () => {
  const stepsOf = ({ disk }: StoreDevice) =>
    JSON.parse((disk.log.at(-1)!.call[1] as { text: string }).text.split('\n').at(-1)!)[2];

  test('become one change, with the last position of a drag and one text', () => {
    const [ann, bob] = pair();
    for (const key of 'abc') ann.hold((s) => ((s.body += key), (s.a[0].likes += 1)));
    for (let n = 0; n < 2; n += 1) ann.hold((s) => (s.a[1].title = s.a[1].title.slice(1)));
    expect(stepsOf(ann.save()).map(([verb]: string[]) => verb)).toEqual(['set', 'type', 'cut']);
    expect(merged(ann, bob)).toMatchObject({ body: 'one twoabc', a: [{ likes: 3 }, { title: '' }, z1] });
  });

  test('keep the id by which an event has named one of them', async () => {
    const [ann, bob] = pair();
    bob.hold((s) => s.a.shift()).hold((s) => (s.n += 1));
    bob.take(ann.edit((s) => (s.a[0].likes = 1)).disk.log, true);
    await bob.past.revert(bob.told('state-replaced')[0]!.value as string);
    expect(merged(ann, bob)).toEqual({ ...START, a: [{ ...x, likes: 1 }, y, z1], n: 1 });
  });

  test('stay when one of them is invalid, which is handed back', () => {
    const [ann, bob] = pair({ schemas: { n: z.number().max(1) } });
    ann
      .hold((s) => (s.body += 'a'))
      .hold((s) => (s.n = 2))
      .hold((s) => (s.body += 'b'));
    expect(merged(ann, bob)).toEqual({ ...START, body: 'one twoab' });
    expect(ann.events).toMatchObject([{ name: 'call-rejected', path: 'n', previous: { n: 2, body: 'one twoa' } }]);
  });

  test('show a friend’s change at once, and stay when that invalidates one of them', () => {
    const [ann, bob] = pair({ schemas: { n: z.number().max(1) } });
    bob.hold((s) => (s.n += 1)).hold((s) => (s.body += 'b'));
    bob.take(ann.edit((s) => ((s.n += 1), (s.body = 'One two'))).disk.log, true);
    expect([bob.value.body, bob.replica.heldCount]).toEqual(['One twob', 2]);
    expect([merged(ann, bob), bob.events.length]).toEqual([{ ...START, n: 1, body: 'One twob' }, 1]);
  });
});

test('one person’s appended items stay together', () => {
  const [ann, bob] = pair();
  for (const n of [1, 2, 3]) for (const one of [ann, bob]) one.edit((s) => s.b.push(one.name + n));
  expect(merged(ann, bob).b.join(' ')).toBe('ann1 ann2 ann3 bob1 bob2 bob3');
});
