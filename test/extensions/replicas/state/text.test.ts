import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { seededRandom } from '../../../../src/base/random.ts';
import { followInputs } from '../../../../src/extensions/replicas/state/last-input.ts';
import { shiftedIndex } from '../../../../src/extensions/replicas/state/carets.ts';
import { applyChange, defaultsFor } from '../../../../src/extensions/replicas/state/changes.ts';
import { mergedText, textEdits } from '../../../../src/extensions/replicas/state/text-diff.ts';
import { decodeTree, encodeTree } from '../../../../src/extensions/replicas/state/tree-codec.ts';
import { Tree } from '../../../../src/extensions/replicas/state/tree.ts';
import { merged, StoreDevice, type Edit, type Options } from './store-device.ts';

const text = ['body', '*.*.body'];
const pair = (initial: unknown, options: Options = {}) =>
  ['ann', 'bob'].map((name) => new StoreDevice(name, initial, { text, ...options })) as [StoreDevice, StoreDevice];
const write =
  (body: string): Edit =>
  (s) =>
    (s.body = body);

test.each([
  ['two paragraphs', 'one\ntwo', ['one!\ntwo'], ['one\ntwo?'], 'one!\ntwo?'],
  ['words at one place stay whole', '.', ['a.', 'ab.', 'abc.'], ['x.', 'xy.', 'xyz.'], 'xyzabc.'],
  ['typing inside a cut passage', 'a long day', ['a day'], ['a lo-ng day'], 'a -day'],
  ['overlapping cuts', 'abcdef', ['aef'], ['abf'], 'af'],
  ['edits at both ends of a friend’s', 'a b c', ['A b C'], ['a B c'], 'A B C'],
  ['a sentence without spaces', '我喜欢猫', ['你喜欢狗'], ['我喜不喜欢猫'], '你喜不喜欢狗'],
  ['a replaced word stays whole', 'on Monday', ['on Tuesday'], ['on Friday'], 'on FridayTuesday'],
  ['single letters of one word', 'hello', ['Hello'], ['hellO'], 'HellO'],
  ['a flag stays whole', '🇩🇪', ['🇩🇰'], ['🇧🇪'], '🇧🇪🇩🇰'],
  ['a new line before a like one that is cut', '- a\n- b', ['- a\n- c\n- b'], ['- a'], '- a\n- c'],
  ['emoji with one high surrogate', '😀', ['😁'], ['😀😂'], '😁😂'],
])('concurrent edits merge: %s', (_, body, hers, his, expected) => {
  const [ann, bob] = pair({ body });
  for (const one of hers) ann.edit(write(one));
  for (const one of his) bob.edit(write(one));
  expect([merged(ann, bob).body, ann.events, bob.events]).toEqual([expected, [], []]);
});

test('two people who begin with the same key at one place keep their words', () => {
  const [devices, carets] = [pair({ body: 'Buy' }), [3, 3]];
  for (const keys of ['  ', 'eb', 'gr', 'ge', 'sw']) {
    for (const [at, one] of devices.entries()) {
      one.edit((s) => (s.body = s.body.slice(0, carets[at]) + keys[at] + s.body.slice(carets[at])));
      carets[at]! += 1;
    }
    for (const [at, one] of devices.entries()) {
      const before = one.value.body;
      carets[at] = shiftedIndex(before, one.take(devices[1 - at]!.disk.log).value.body, carets[at]!);
    }
  }
  expect(merged(...devices).body).toBe('Buy brew eggs');
});

test('a key sends only itself', () => {
  const [ann] = pair({ body: 'x'.repeat(20_000) });
  ann.edit((s) => (s.body += 'a')).edit((s) => (s.body += 'b'));
  expect(JSON.stringify(ann.disk.log.at(-1)!.call).length).toBeLessThan(200);
});

test('a key that is typed while a checkpoint moves the tree keeps its place', () => {
  const [ann, bob] = pair({ body: 'one two three' });
  const calls = ann.edit(write('one three')).disk.log;
  for (const { call, count } of calls) bob.replica.append(...call, { id: '', count, by: undefined, isMine: false });
  bob.replica.log.settle();
  bob.replica.save();
  bob.edit(write('one tw!o three'));
  expect(merged(ann, bob).body).toBe('one !three');
});

test('text typed behind an unheard author’s goes to the end, and into place when that comes', () => {
  const [[ann, bob], cat] = [pair({ body: '<>' }), new StoreDevice('cat', { body: '<>' })];
  bob.take(ann.edit(write('<ann>')).disk.log).edit(write('<ann bob>'));
  expect(cat.take(bob.disk.log.filter(({ by }) => by === 'bob')).value.body).toBe('<> bob');
  expect(merged(ann, bob, cat).body).toBe('<ann bob>');
});

test('typing in a field that `set` filled in merges', () => {
  const filter: Edit = ({ notes }) => ({ notes: notes.map((note: object) => ({ body: '', ...note })) });
  const [ann, bob] = pair({ notes: [] }, { filter });
  const old = new StoreDevice('old', { notes: [] }).edit((s) => s.notes.push({ id: 'n' })).disk.log;
  for (const one of [ann, bob]) one.take(old).edit((s) => (s.notes[0].body = one.name));
  expect(merged(ann, bob).notes[0].body).toBe('bobann');
});

test('a whole string from an app without `text` wins, and hands over the typed one', () => {
  const [[ann], bob] = [pair({ body: 'a' }), new StoreDevice('bob', { body: 'a' })];
  expect(merged(ann.edit(write('ab')), bob.edit(write('c'))).body).toBe('c');
  expect(ann.events).toMatchObject([{ name: 'state-replaced', reason: 'text', path: 'body', previous: 'ab' }]);
});

test('schemas judge the merged string, and 0.4’s skipping of a refused key does not stop the next start', () => {
  const schemas = { body: z.string().max(2) };
  const [ann, bob] = pair({ body: 'a' }, { schemas });
  expect(merged(ann.edit(write('ab')), bob.edit(write('ca'))).body).toBe('ab');
  expect(bob.events).toMatchObject([{ name: 'call-rejected', reason: 'invalid', previous: { body: 'ca' } }]);
  const { disk } = ann;
  disk.values.set('refusals', []).set('progress', (disk.values.get('progress') as unknown[]).slice(0, 3));
  expect(new StoreDevice('ann', { body: 'a' }, { text, schemas, disk }).value.body).toBe('ab');
});

describe('the steps', () => {
  const start = (body: string) => {
    const tree = new Tree();
    applyChange(tree, undefined, defaultsFor(tree, { body }).text);
    const { address } = tree.child(tree.root!, 'body')!;
    const apply = (steps: readonly (readonly unknown[])[], rank = 2, on = tree) =>
      applyChange(on, undefined, JSON.stringify([1, rank, steps.map(([verb, ...rest]) => [verb, address, ...rest])]));
    return { tree, apply, body: (of = tree) => of.nodes.get(address)!.value as string };
  };

  test.each<[unknown[], number?]>([
    [['type', 'n', 0, '', 'start']],
    [['type', 'n', 0, 5, 'start']],
    [['type', '', 0, 'a', 'start']],
    [['type', 'n'.repeat(33), 0, 'a', 'start']],
    [['type', 'n', -1, 'a', 'start']],
    [['type', 'n', 2 ** 48, 'a', 'start']],
    [['type', 'n', 0, 'a', 'end']],
    [['type', 'n', 0, 'a', ['n', 0.5]]],
    [['type', 'n', 0, 'a', 'start'], 1],
    [['cut', 'n', 0, 0]],
    [['cut', 'n', 0, '1']],
  ])('%j is malformed, and its change is skipped whole', (step, rank = 2) => {
    const { apply, body } = start('x');
    expect(() => apply([...(rank === 2 ? [['type', 'm', 0, 'a', 'start']] : []), step], rank)).toThrow(
      /malformed|Only/,
    );
    expect(body()).toBe('x');
  });

  test('the work of a change is bounded by the length of its text', () => {
    const { apply, body } = start('x'.repeat(2 ** 22));
    const cuts = (count: number) => Array.from({ length: count }, () => ['cut', 'unknown', 0, 2 ** 47]);
    apply(cuts(4_080));
    expect(() => apply(cuts(4_081))).toThrow('too much work');
    expect(body()).toHaveLength(2 ** 22);
  });

  test('random steps, rollbacks and checkpoints agree with a list of units', () => {
    const [random, { tree, apply, body }] = [seededRandom(1), start('')];
    const units: { id: string; unit: string; isCut: boolean }[] = [];
    const draw = () => ['ab'[random.below(2)]!, random.below(6_000)] as const;
    const unitOf = (number: number) => String.fromCharCode(0x100 + number);
    for (let turn = 0; turn < 3_000; turn += 1) {
      const [[name, from], length, anchor, isCut] = [draw(), 1 + random.below(4), draw(), random.below(4) === 0];
      const added = Array.from({ length }, (_, n) => ({ id: name + (from + n), unit: unitOf(from + n), isCut }));
      const typed = added.map(({ unit }) => unit).join('');
      const [mark, before] = [tree.journal.length, body()];
      apply([isCut ? ['cut', name, from, length] : ['type', name, from, typed, anchor]]);
      if (random.below(5) === 0) {
        tree.undo(mark);
        expect(body()).toBe(before);
        continue;
      }
      const known = units.filter(({ id }) => added.some((one) => one.id === id));
      for (const one of known) one.isCut = isCut;
      if (!isCut && known.length === 0)
        units.splice(units.findIndex(({ id }) => id === anchor.join('')) + 1 || units.length, 0, ...added);
    }
    const copy = decodeTree(encodeTree(tree));
    expect(body(copy)).toBe(units.flatMap(({ unit, isCut }) => (isCut ? [] : unit)).join(''));
    const all = Array.from({ length: 6_004 }, (_, n) => unitOf(n)).join('');
    apply(
      [...'ab'].map((name) => ['type', name, 0, all, 'start']),
      2,
      copy,
    );
    expect(body(copy)).toBe(units.map(({ unit }) => unit).join(''));
  });
});

test('the edits between random strings lead from one to the other, and split no surrogate pair', () => {
  const [random, parts] = [seededRandom(2), ['a', 'b', ' ', '\n', '😀', '😁', '🈀', 'word']];
  const draw = () => Array.from({ length: random.below(9) }, () => parts[random.below(parts.length)]).join('');
  for (let turn = 0; turn < 3_000; turn += 1) {
    const shared = draw();
    const [old, next] = [draw() + shared, random.below(2) ? shared + draw() : draw() + shared];
    const edits = textEdits(old, next, random.below(9));
    const pieces = edits.flatMap(([at, cut, typed]) => [old.slice(0, at), old.slice(at + cut), typed]);
    const result = edits.reduceRight((now, [at, cut, typed]) => now.slice(0, at) + typed + now.slice(at + cut), old);
    expect([result, pieces.filter((piece) => /\p{Surrogate}/u.test(piece))]).toEqual([next, []]);
  }
});

test.each([
  ['a cat', 'a big cat', 4, 8],
  ['a cat', 'a cat!', 5, 5],
  ['a big cat', 'a cat', 4, 2],
  ['one two three', 'first two third', 6, 8],
  ['ab', '', 9, 0],
])('from %j to %j, the index %i becomes %i', (before, after, index, expected) => {
  expect(shiftedIndex(before, after, index)).toBe(expected);
});

test('`shiftedIndex` names a wrong argument', () => {
  expect(() => shiftedIndex('a', undefined as never, 0)).toThrow('`after`');
  expect(() => shiftedIndex('a', 'b', null as never)).toThrow('`index`');
});

test('a three-way merge keeps what a friend typed right before a replaced word', () => {
  expect(mergedText('a ni', 'a 你', 'a Xni!')).toBe('a X你!');
});

test('a pasted text replaces the whole selection, so that a friend’s cut takes nothing from it', () => {
  const [ann, bob] = pair({ body: 'red wine' });
  const field = { value: 'red wine', selectionStart: 0, selectionEnd: 8 };
  const page = {
    document: {},
    addEventListener: (_: string, heard: (event: object) => void) => heard({ composedPath: () => [field] }),
  };
  Object.assign(globalThis, page);
  followInputs();
  for (const name of Object.keys(page)) Reflect.deleteProperty(globalThis, name);
  Object.assign(field, { value: 'red tea', selectionStart: 7, selectionEnd: 7 });
  expect(merged(ann.edit(write(field.value)), bob.edit(write('wine'))).body).toBe('red tea');
});
