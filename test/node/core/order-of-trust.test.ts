/** Calls and changes of trust keep the program's order, although the program awaits none of them. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { bufferCount, mergeAll, pipe } from 'rxjs';
import { configure, defineMarks, type Bowl } from '../../../src/gossip.ts';
import { circleOf, lines, OPEN, printed, type Person, type Program, type Scene } from './circle.ts';

const marks = defineMarks({ line: String });
const FAMILY = { label: 'family' } as const;

afterEach(() => void (printed.length = 0));

async function starOf(ann: Program = {}, all: Program = {}): Promise<Scene> {
  const scene = await circleOf('ann-bob ann-cat ann-dan', {
    all: { hops: 1, form: ann.form ?? 'handlers', ...all },
    ann,
  });
  for (const { id } of [scene.bob, scene.cat, scene.dan])
    await scene.circle.until(scene.ann.node.pals.meet(id, ['family']));
  await scene.circle.pass(2_000);
  return scene;
}

const EXCLUDE: Record<string, (ann: Person, friend: Person) => Promise<void>> = {
  block: (ann, { id }) => ann.node.pals.block(id),
  part: (ann, { id }) => ann.node.pals.part(id),
  'a lost label': (ann, { id }) => ann.node.pals.part(id, ['family']),
};

describe.each(Object.keys(EXCLUDE))('around %s', (change) => {
  test.each([
    ['an idle app', {}, 0],
    ['an agent behind a burst', { form: 'agent' }, 300],
    ['a slow disk', {}, -1],
    ['`durable: false`', { durable: false }, 0],
  ] as const)('each friend gets exactly the lines before his own, with %s', async (_, all, burst) => {
    const { circle, ann, bob, cat, dan } = await starOf({ tell: FAMILY }, all);
    if (burst < 0) ann.disk.beforeWrite = () => circle.nap(300);
    const first = lines(Math.max(burst, 1));
    for (const line of first) void ann.app.publish('line', line);
    if (burst < 0) await circle.pass(100);
    for (const friend of [bob, cat, dan]) {
      void ann.app.publish('line', friend.name);
      void EXCLUDE[change]!(ann, friend);
    }
    void ann.app.publish('line', 'alone');
    await circle.pass(20_000);
    expect(bob.heard).toEqual([...first, 'bob']);
    expect(cat.heard).toEqual([...first, 'bob', 'cat']);
    expect(dan.heard).toEqual([...first, 'bob', 'cat', 'dan']);
  });

  test.each<[string, (ann: () => Person, exclude: () => void) => Program]>([
    ['sends', (ann, exclude) => ({ handle: () => (exclude(), ann().send('warning')) })],
    ['returns', (_, exclude) => ({ form: 'agent', handle: () => (exclude(), marks.invent('line', 'warning')) })],
    [
      'resolves to',
      (_, exclude) => ({ form: 'agent', handle: () => (exclude(), Promise.resolve(marks.invent('line', 'warning'))) }),
    ],
  ])('the line that a handler then %s reaches only the others', async (_, program) => {
    const exclude = (): void => void EXCLUDE[change]!(ann, bob);
    const { circle, ann, bob, cat }: Scene = await starOf({ tell: FAMILY, ...program(() => ann, exclude) });
    await bob.say('spam');
    await circle.pass(2_000);
    expect([bob.heard, cat.heard]).toEqual([[], ['warning']]);
  });

  test('a goodbye arrives although its handler returns a line, which waits for the change', async () => {
    const handle = () => {
      void ann.app.publish('line', 'goodbye');
      void EXCLUDE[change]!(ann, bob);
      return marks.invent('line', 'warning');
    };
    const { circle, ann, bob, cat }: Scene = await starOf({ tell: FAMILY, form: 'agent', handle });
    await bob.say('spam');
    await circle.pass(2_000);
    expect([bob.heard, cat.heard]).toEqual([['goodbye'], ['goodbye', 'warning']]);
  });
});

test('a line for a label leaves out a friend who has just lost it, and reaches one who has just got it', async () => {
  const note = { schema: String, audience: () => ({ to: [{ label: 'work' }] }) };
  const { circle, ann, bob, cat } = await starOf({}, { marks: { note } });
  await circle.until(ann.node.pals.meet(bob.id, ['work']));
  void ann.node.pals.part(bob.id, ['work']);
  void ann.node.pals.meet(cat.id, ['work']);
  void ann.app.publish('note', 'secret');
  await circle.pass(2_000);
  expect([bob.heard, cat.heard]).toEqual([[], ['secret']]);
});

test('the reply to a message that was queued behind the cause of a block comes after the block', async () => {
  const handle = (text: string, { src }: Bowl) =>
    text === 'spam' ? void ann.node.pals.block(src) : marks.invent('line', 'reply');
  const incoming = pipe(bufferCount(2), mergeAll());
  const { circle, ann, bob, cat }: Scene = await starOf({ form: 'agent', handle, incoming });
  await bob.say('spam');
  await circle.pass(1_000);
  await cat.say('question');
  await circle.pass(2_000);
  expect([bob.heard, cat.heard]).toEqual([[], ['reply']]);
});

test('a line between a block and an unblock stays from that friend', async () => {
  const { circle, ann, bob, cat } = await starOf();
  void ann.node.pals.block(bob.id);
  void ann.app.publish('line', 'between');
  void ann.node.pals.unblock(bob.id);
  void ann.app.publish('line', 'after');
  await circle.pass(20_000);
  expect([bob.heard, cat.heard]).toEqual([['after'], ['between', 'after']]);
});

test('a friend who is blocked and unblocked during one pending handler gets no line from in between', async () => {
  const agent = { onPoke: () => circle.nap(10_000) };
  const { circle, ann, bob, cat, dan }: Scene = await starOf({ form: 'agent', agent }, { hops: 2 });
  void ann.app.poke('think');
  await circle.until(ann.node.pals.block(bob.id));
  await cat.say('between');
  await circle.pass(1_000);
  expect(dan.heard).toEqual(['between']);
  await circle.until(ann.node.pals.unblock(bob.id));
  await cat.say('after');
  await circle.pass(30_000);
  expect(bob.heard).toEqual(['after']);
});

test('`configure` keeps its place among the calls, and ahead of a later `part`', async () => {
  const { circle, ann, bob, cat } = await starOf();
  await circle.until(ann.node.pals.part(bob.id, ['family']));
  void ann.app.publish('line', 'goodbye');
  void ann.app.configure({ tell: FAMILY });
  void ann.app.publish('line', 'secret');
  void ann.node.pals.part(cat.id);
  await circle.pass(20_000);
  void ann.app.configure({ tell: 'mutuals' });
  void ann.app.publish('line', 'welcome');
  await circle.pass(20_000);
  expect([bob.heard, cat.heard]).toEqual([
    ['goodbye', 'welcome'],
    ['goodbye', 'secret'],
  ]);
});

test("a line in the event that ends 'anybody' reaches no stranger, also after a restart", async () => {
  const agent = { onPoke: () => [configure({ tell: 'mutuals' }), marks.invent('line', 'secret')] };
  const { circle, ann } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { agent, ...OPEN } });
  await circle.until(ann.app.poke('close'));
  await circle.until(ann.app.configure({ tell: 'anybody' }));
  await ann.say('public');
  await ann.close();
  await ann.start();
  const dan = await circle.add('dan', { ...OPEN, form: 'agent' }, ann);
  await circle.pass(20_000);
  expect(dan.heard).toEqual(['public']);
});

test('a handler may await a change while calls wait behind it, and a close waits for the changes', async () => {
  const handle = async (_: string, { src }: Bowl) => {
    void ann.app.publish('line', 'queued');
    await ann.node.pals.block(src);
  };
  const { circle, ann, bob, cat, dan }: Scene = await starOf({ form: 'agent', handle });
  await bob.say('spam');
  await circle.pass(2_000);
  expect([ann.heard, cat.heard]).toEqual([['spam'], ['queued']]);
  void ann.app.publish('line', 'goodbye');
  await circle.until(Promise.all([ann.node.pals.block(cat.id), ann.node.pals.part(dan.id), ann.node.close()]));
  expect([cat.heard.at(-1), dan.heard.at(-1)]).toEqual(['goodbye', 'goodbye']);
});

test('a returned `configure` applies to the message behind it', async () => {
  const effects = [configure({ tell: FAMILY }), marks.invent('line', 'private')];
  const programs = { all: { form: 'agent' }, ann: { agent: { onPoke: () => effects } } } as const;
  const { circle, ann, bob, cat } = await circleOf('ann-bob ann-cat', programs);
  await circle.until(ann.node.pals.meet(cat.id, ['family']));
  await circle.until(ann.app.poke('go', null));
  await circle.pass(5_000);
  expect([bob.heard, cat.heard]).toEqual([[], ['private']]);
});
