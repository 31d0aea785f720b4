import { describe, expect, test } from '@jest/globals';
import { BOARD, card, merged, StoreDevice, type Edit, type Loose } from './store-device.ts';

const counters = ['n', 'votes.*', '*.*.likes'];
const moveTo =
  (list: string): Edit =>
  (s) =>
    s[list].push(s.a.shift());
const rename: Edit = (s) => (s.a[0].title = 'new');
const like: Edit = (s) => (s.n += 1);
const clear: Edit = (s) => (s.n = 0);
const renamed = card('x', { title: 'new' });

function orders<T>(list: T[]): T[][] {
  return list.length < 2
    ? [list]
    : list.flatMap((one, at) => orders(list.toSpliced(at, 1)).map((rest) => [one, ...rest]));
}
const race = (initial: unknown, edits: Edit[]) =>
  edits.map((edit, at) => new StoreDevice(`d${at}`, initial, { counters }).edit(edit));

test.each<[string, unknown, Edit[], unknown]>([
  ['an edit follows a move', BOARD, [moveTo('b'), rename], { a: [card('y')], b: [renamed], c: [] }],
  [
    'an edit follows a move into a new list',
    { a: [card('x')] },
    [(s) => (s.d = { id: 'd', cards: [s.a.shift()] }), rename],
    { a: [], d: { id: 'd', cards: [renamed] } },
  ],
  ['a move rescues an item from a removed list', BOARD, [moveTo('b'), (s) => delete s.a], { b: [card('x')], c: [] }],
  [
    'a removal beats a move and an edit',
    BOARD,
    [moveTo('b'), (s) => s.a.shift(), rename],
    { a: [card('y')], b: [], c: [] },
  ],
  [
    'user 1 is not post 1',
    { a: [{ id: 1, title: 'u' }], b: [] },
    [(s) => s.a.pop() && s.b.push({ id: 1, text: 'p' }), rename],
    { a: [], b: [{ id: 1, text: 'p' }] },
  ],
  [
    'a copy stays apart from its original',
    { a: [card('x')], b: [] },
    [(s) => s.b.push({ ...s.a[0] }), rename],
    { a: [renamed], b: [card('x')] },
  ],
  [
    'two reorderings both count',
    [...'abcde'],
    [(s) => s.unshift(s.pop()), (s) => s.splice(2, 0, s.shift())],
    [...'ebcad'],
  ],
  [
    'an insert keeps its place beside a removal',
    [...'abc'],
    [(s) => s.splice(2, 0, 'x'), (s) => s.splice(1, 1)],
    [...'axc'],
  ],
  [
    'edits of an item without an id merge',
    [{ text: 'a', done: false }],
    [(s) => (s[0].done = true), (s) => (s[0].text = 'b')],
    [{ text: 'b', done: true }],
  ],
  ['a game board merges by position', [null, null, null], [(s) => (s[0] = 'X'), (s) => (s[1] = 'O')], ['X', 'O', null]],
  [
    'a column that gets a new id keeps a new card',
    [{ id: 'p', cards: [] }],
    [(s) => (s[0] = { ...s[0], id: 'q' }), (s) => s[0].cards.push(card('x'))],
    [{ id: 'q', cards: [card('x')] }],
  ],
  [
    'an edit follows an item without an id that changes as it moves',
    { a: [{ title: 'x', in: 'a' }], b: [] },
    [(s) => s.b.push({ ...s.a.pop(), in: 'b' }), rename],
    { a: [], b: [{ title: 'new', in: 'b' }] },
  ],
  [
    'an item with another _id is another item',
    { a: [{ _id: 'p', title: 'x' }] },
    [(s) => (s.a = [{ _id: 'q', title: 'x' }]), rename],
    { a: [{ _id: 'q', title: 'x' }] },
  ],
  ['increments add up', { n: 5 }, [like, like, like], { n: 8 }],
  ['two resets of a counter give 0', { n: 5 }, [clear, clear], { n: 0 }],
  ['an increment survives a reset', { n: 5 }, [clear, like], { n: 1 }],
  ['first votes add up', { votes: {} }, [(s) => (s.votes.p = 1), (s) => (s.votes.p = 1)], { votes: { p: 2 } }],
  ['equal pushes both stay', [], [(s) => s.push('egg'), (s) => s.push('egg')], ['egg', 'egg']],
  ['a Set has a member once', new Set(), [(s) => s.add('t'), (s) => s.add('t')], new Set('t')],
  [
    'dates, bytes, NaN and undefined arrive',
    { m: new Map(), x: 1 },
    [(s) => s.m.set(1, new Date(5)), (s) => (s.x = [NaN, undefined, Uint8Array.of(7)])],
    { m: new Map([[1, new Date(5)]]), x: [NaN, undefined, Uint8Array.of(7)] },
  ],
])('in every order of concurrent edits, %s', (_, initial, edits, expected) => {
  for (const order of orders(edits)) expect(merged(...race(initial, order))).toEqual(expected);
});

test('the last of two atomic values wins whole, whether edited or adopted', () => {
  const [soup, stew, salad] = [
    ['soup', 'veg'],
    ['stew', 'beef'],
    ['salad', 'veg'],
  ].map(([dish, diet]) => ({ monday: { dish, diet } }));
  const ann = () => new StoreDevice('a', soup, { atomic: ['*'], held: stew });
  const bob = new StoreDevice('b', soup, { atomic: ['*'] }).edit((s) => Object.assign(s, salad));
  expect([ann().value, merged(ann(), bob)]).toEqual([stew, salad]);
});

test("a local field is never sent, and stays with its item through a friend's edit", () => {
  const boards = (active: number, name = 'x') =>
    [name, 'y'].map((title, at) => ({ title, at, isActive: at === active }));
  const [ann, bob] = [...'ab'].map((name) => new StoreDevice(name, boards(0), { local: ['*.isActive'] }));
  ann!.store.value = boards(1, 'new');
  const unchanged = bob!.value[1];
  expect([bob!.take(ann!.save().disk.log).value, ann!.value]).toEqual([boards(0, 'new'), boards(1, 'new')]);
  expect(bob!.value[1]).toBe(unchanged);
  expect(JSON.stringify(ann!.disk.log)).not.toContain('isActive');
});

test('in a unique list, an id that two people add stands once, and one removal removes it', () => {
  const both = [...'ab'].map((name) => new StoreDevice(name, [], { unique: [''] }).edit((s) => s.push('task')));
  expect(merged(...both)).toEqual(['task']);
  expect(
    merged(
      both[0]!.edit((s) => s.pop()),
      both[1]!,
    ),
  ).toEqual([]);
});

test('default items with other random ids hand their local fields to the logged ones', () => {
  const [fresh, local] = [(n: number) => [{ id: `random-id-${n}`, isActive: true, cards: [] }], ['*.isActive']];
  const ann = new StoreDevice('a', fresh(1), { local }).edit((s) => s[0].cards.push('milk'));
  const bob = new StoreDevice('b', fresh(2), { local });
  expect(bob.take(ann.disk.log).value).toEqual([{ id: 'random-id-1', isActive: true, cards: ['milk'] }]);
});

test('a copy whose dates were persisted as text gets them back, and is not reported', () => {
  const { disk } = new StoreDevice('a', []).edit((s) => s.push(new Date(5)));
  expect(new StoreDevice('a', [], { disk, held: [new Date(5).toJSON()] })).toMatchObject({
    value: [new Date(5)],
    events: [],
  });
});

test('the last of two moves wins', () => {
  expect(merged(...race(BOARD, [moveTo('b'), moveTo('c')]))).toEqual({ a: [card('y')], b: [], c: [card('x')] });
});

test('a move that would make a cycle is skipped, and only its author is told', () => {
  const nest =
    (at: number): Edit =>
    (s) =>
      s[1 - at].kids.push(...s.splice(at, 1));
  const both = race([card('x', { kids: [] }), card('y', { kids: [] })], [nest(0), nest(1)]);
  expect(merged(...both)).toEqual([card('y', { kids: [card('x', { kids: [] })] })]);
  expect(both.map(({ events }) => events)).toMatchObject([[], [{ name: 'call-rejected', reason: 'cycle' }]]);
});

test('a friend who does not hear Ann gets what Bob wrote beside her items, and the rest when hers come', () => {
  const ann = new StoreDevice('a', { l: [] }).edit((s) => s.l.push(card('x')));
  const bob = new StoreDevice('b', { l: [] }).take(ann.disk.log).edit((s) => (s.l = [renamed, card('y')]));
  const cat = new StoreDevice('c', { l: [] }).take(bob.disk.log.filter(({ by }) => by === 'b'));
  expect([cat.value, cat.events]).toEqual([{ l: [card('y')] }, []]);
  expect(cat.take(ann.disk.log).value).toEqual(bob.value);
});

describe.each([0, 100])('beside edits at 50, a newcomer whose clock is at %i', (clock) => {
  const ann = (initial: unknown, held = initial) => new StoreDevice('a', initial, { held, clock: 50, counters });

  test('adopts an old copy, and neither doubles nor undoes anything', () => {
    const [initial, held] = [
      { a: [], b: [], eggs: [], n: 0 },
      { a: BOARD.a, b: [], eggs: ['egg', 'egg'], n: 40 },
    ];
    const first = ann(initial, held)
      .edit(rename)
      .edit(moveTo('b'))
      .edit((s) => s.a.pop())
      .edit(like);
    expect(merged(first, new StoreDevice('b', initial, { held, clock }))).toEqual({
      ...held,
      a: [],
      b: [renamed],
      n: 41,
    });
  });

  test('adopts data without a default that a friend uses, which stays', () => {
    const bob = new StoreDevice('b', BOARD, { held: { a: [], c: [] }, clock });
    expect(
      merged(
        ann(BOARD).edit((s) => s.b.push('mine')),
        bob,
      ),
    ).toEqual({ a: [], b: ['mine'], c: [] });
  });

  test('undoes nothing with its defaults', () => {
    const bob = new StoreDevice('b', BOARD, { clock }).edit((s) => s.c.push(1));
    expect(
      merged(
        ann(BOARD)
          .edit(rename)
          .edit((s) => s.a.pop()),
        bob,
      ),
    ).toEqual({ a: [renamed], b: [], c: [1] });
  });
});

test('random ids in initial survive a restart, and a newcomer takes the logged ones and is handed its own', () => {
  const fresh = (id: string) => ({ lists: [{ id, items: [] }], active: id, entities: { [id]: { id } } });
  const ann = new StoreDevice('a', fresh('p')).edit((s) => s.lists[0].items.push('milk'));
  const again = new StoreDevice('a', fresh('q'), { disk: ann.disk });
  expect([again.value, again.events]).toEqual([ann.value, []]);
  const bob = new StoreDevice('b', fresh('r')).take(ann.disk.log);
  expect(bob.value).toEqual(ann.value);
  expect(bob.events).toMatchObject([{ name: 'state-replaced', previous: fresh('r') }]);
});

test('a field of version 2 survives an edit by version 1, which drops it', () => {
  const old = new StoreDevice('a', BOARD, { filter: ({ a, b, c }) => ({ a, b, c }) }).edit(rename);
  const next = new StoreDevice('b', { ...BOARD, tags: [] }).take(old.disk.log).edit((s) => s.tags.push('t'));
  old.take(next.disk.log).edit(moveTo('b'));
  expect(next.take(old.disk.log).value).toEqual({ ...old.value, tags: ['t'] });
});

test('at a later start the log beats a stale copy, which is handed over, and early edits go on top', () => {
  const { disk } = new StoreDevice('a', []).edit((s) => s.push('1', '2')).edit((s) => s.shift() && s.push('3'));
  const again = new StoreDevice('a', [], { disk, held: ['1', '2'], early: (s) => s.push('4') });
  expect([again.value, again.events]).toEqual([
    ['2', '3', '4'],
    [{ name: 'state-replaced', previous: ['1', '2'], detail: expect.any(String) }],
  ]);
});

test('the data of a field that an update shares are subject to `existing`, once', () => {
  const { disk } = new StoreDevice('a', { todos: { open: [] } }).edit((s) => s.todos.open.push('milk'));
  const [initial, held] = [
    { todos: { open: [], done: [] }, tags: [] },
    { todos: { open: ['milk'], done: ['rent'] }, tags: ['red'] },
  ];
  expect(() => new StoreDevice('a', initial, { disk, held, existing: undefined as never })).toThrow('`existing`');
  const ann = new StoreDevice('a', initial, { disk, held });
  expect([merged(new StoreDevice('b', initial), ann), ann.events]).toEqual([held, []]);
  expect(new StoreDevice('a', initial, { disk, held: { ...held, tags: ['stale'] } }).value).toEqual(held);
});

test('a copy that only lacks what arrived while the app was closed is not reported', () => {
  const { disk } = new StoreDevice('a', []).edit((s) => s.push('ann'));
  disk.log = new StoreDevice('b', []).take(disk.log).edit((s) => s.push('bob')).disk.log;
  expect(new StoreDevice('a', [], { disk, held: ['ann'] })).toMatchObject({ value: ['ann', 'bob'], events: [] });
});

test('a store may sort and fill in fields in `set`, and an edit inside such a field is shared', () => {
  const filter: Edit = (all) =>
    all.map((one: Loose) => ({ tags: [], ...one })).sort((a: Loose, b: Loose) => a.id - b.id);
  const ann = new StoreDevice('a', []).edit((s) => s.push({ id: 2 }, { id: 1 }));
  const bob = new StoreDevice('b', [], { filter }).take(ann.disk.log).edit((s) => s[0].tags.push('t'));
  expect(ann.take(bob.disk.log).value).toEqual([{ id: 2 }, { id: 1, tags: ['t'] }]);
  expect([bob.value, bob.events]).toEqual([filter(ann.value), []]);
});

test('a rollback sets the store once, with its own objects and functions for whatever is unchanged', () => {
  const bob = new StoreDevice('b', BOARD).edit((s) => s.b.push(card('z')) && (s.act = like));
  const before = bob.value;
  bob.store.sets = 0;
  bob.take(new StoreDevice('a', BOARD).edit(rename).disk.log);
  expect([bob.store.sets, before.a[0], bob.value.a[0], bob.value.act]).toEqual([1, card('x'), renamed, like]);
  expect(bob.value.b).toBe(before.b);
  expect(bob.value.a[1]).toBe(before.a[1]);
});

test.each(['frozen', 'declared immutable'])('an edit reads no unchanged item of a store that is %s', (how) => {
  let reads = 0;
  const watched = (item: Loose) =>
    new Proxy(how === 'frozen' ? Object.freeze(item) : item, { get: (_, key) => ((reads += 1), item[key]) });
  const ann = new StoreDevice('a', [], { immutable: how !== 'frozen' });
  ann.store.value = [watched(card('w')), card('x'), watched(card('y'))];
  ann.save();
  [reads, ann.store.value] = [0, ann.value.with(1, renamed)];
  ann.save();
  expect(reads).toBe(0);
  expect(merged(new StoreDevice('b', []), ann)[1]).toEqual(renamed);
});

test('a mutation below a frozen object is shared', () => {
  const ann = new StoreDevice('a', [])
    .edit((s) => s.push(Object.freeze({ tags: [] })))
    .edit((s) => s[0].tags.push('t'));
  expect(merged(new StoreDevice('b', []), ann)).toEqual([{ tags: ['t'] }]);
});

test('a change that cannot be saved is undone, and the next one brings the defaults', () => {
  const ann = new StoreDevice('a', []);
  ann.value.push('lost');
  expect(ann.save(new Error('full')).value).toEqual([]);
  expect(ann.events).toMatchObject([{ name: 'call-rejected', reason: 'not-saved' }]);
  expect(
    merged(
      new StoreDevice('b', []),
      ann.edit((s) => s.push('kept')),
    ),
  ).toEqual(['kept']);
});

test('a large change applies whole at its last part, also across a checkpoint, and only from one author', () => {
  const text = 'a😀'.repeat(9_000);
  const { log } = new StoreDevice('a', []).edit((s) => s.push(text)).disk;
  const bob = new StoreDevice('b', []).take([...log.slice(0, -1), { ...log.at(-1)!, by: '0' }]).checkpoint();
  expect([log.length, bob.value]).toEqual([4, []]);
  expect(log.filter(({ call }) => /\p{Cs}/u.test((call[1] as Loose).text))).toEqual([]);
  expect(new StoreDevice('b', [], { disk: bob.disk }).take(log)).toMatchObject({ replayed: 1, value: [text] });
});

test('a checkpoint does not keep the text of a removed item', () => {
  const ann = new StoreDevice('a', []).edit((s) => s.push(card('x', { title: 'a long story' })));
  const holds = () => Buffer.from(ann.checkpoint().disk.checkpoint!.state).includes('a long story');
  expect([holds(), ann.edit((s) => s.pop()) && holds()]).toEqual([true, false]);
});

test('wrappers that the app renumbers are known by the id that they wrap', () => {
  const listOf = (ids: string) => [...ids].map((id, position) => ({ track: { id }, position }));
  const devices = race({ a: listOf('ABCDE') }, [(s) => (s.a = listOf('ABCE')), (s) => (s.a = listOf('BCDE'))]);
  expect(merged(...devices)).toMatchObject({ a: [...'BCE'].map((id) => ({ track: { id } })) });
});

test.each([
  [[6, 0, 0], 0],
  [[0, 6, 0], 0],
  [[0, 0, 6], 1],
])('the second of two resets clears an increment that sorts before it: %j gives %i', (writes, n) => {
  const all = writes.map((value, at) => new StoreDevice(`d${at}`, { n: 5 }, { counters }).edit((s) => (s.n = value)));
  expect(merged(...all)).toEqual({ n });
});
