/** A node prints a loss only if it knows of one. Where a message may arrive, it emits a code that says so. */
import { describe, expect, test } from '@jest/globals';
import { delayWhen, Subject } from 'rxjs';
import { circleOf, lines, printed, type Scene } from '../core/circle.ts';

const TRIANGLE = 'ann-bob ann-cat bob-cat';
const part = ({ circle, ann, bob }: Scene) => circle.until(ann.node.pals.part(bob.id));
const narrow = ({ circle, ann }: Scene) => circle.until(ann.app.configure({ tell: { label: 'family' } }));

describe.each([
  ['parted', part],
  ['excluded', narrow],
])('the backlog of a friend who is %s', (code, bar) => {
  async function barred(hops: number): Promise<Scene> {
    const scene = await circleOf(TRIANGLE, { all: { hops } });
    const { circle, ann, bob, cat } = scene;
    await circle.until(ann.node.pals.meet(cat.id, ['family']));
    for (const one of [bob, cat]) await one.close();
    await ann.say(lines(3));
    await bar(scene);
    await circle.pass(1_000);
    return scene;
  }

  test('is no known loss while a forwarder can bring it', async () => {
    const { circle, ann, bob, cat } = await barred(2);
    expect([ann.told('stranded'), ann.app.status.unconfirmed]).toEqual([['indirect 3'], 3]);
    for (const one of [bob, cat]) await one.start();
    await circle.pass(60_000);
    expect([bob.heard, printed]).toEqual([lines(3), []]);
  });

  test('is printed if it has no hop to spare', async () => {
    const { ann } = await barred(1);
    expect([ann.told('stranded'), printed.length]).toEqual([[`${code} 3`], 1]);
  });
});

test('backlogs that end together leave no forwarder, and are printed', async () => {
  const scene = await circleOf(TRIANGLE);
  const { circle, ann, bob, cat } = scene;
  for (const one of [bob, cat]) await one.close();
  await ann.say(lines(3));
  await narrow(scene);
  await circle.pass(1_000);
  expect([ann.told('stranded'), printed.length]).toEqual([['excluded 3', 'excluded 3'], 1]);
});

describe.each(['broadcasts', 'addressed lines'])('an open app still offers its %s to a former friend', (kind) => {
  async function parted(): Promise<Scene> {
    const audience = () => (kind === 'broadcasts' ? {} : { to: [{ person: scene.bob.id }] });
    const marks = { line: { schema: String, repeat: true, audience } };
    const scene: Scene = await circleOf('ann-bob', { all: { hear: 'anybody', tell: 'anybody', hops: 1, marks } });
    await scene.bob.close();
    await scene.ann.say('open');
    await part(scene);
    return scene;
  }

  test('who gets them in time', async () => {
    const { circle, ann, bob } = await parted();
    await bob.start();
    await circle.pass(700_000);
    expect([bob.heard, ann.told('stranded'), printed]).toEqual([['open'], ['indirect 1'], []]);
  });

  test('and prints their loss once the offer ends', async () => {
    const { circle, ann } = await parted();
    await circle.pass(700_000);
    expect([ann.told('stranded'), printed.length]).toEqual([['indirect 1', 'no-reader 1'], 1]);
  });
});

describe('a line that an earlier run may have sent is unacknowledged', () => {
  /** Bob has Ann's line, and goes before he acknowledges it. */
  async function partAfterRestart(scene: Scene, end: 'kill' | 'close'): Promise<void> {
    const { circle, ann, bob } = scene;
    while (bob.heard.length === 0) await circle.pass(10);
    await bob.kill();
    await ann[end]();
    await ann.start();
    await part(scene);
    await circle.pass(1_000);
    expect([ann.told('stranded').at(-1), printed]).toEqual(['unacknowledged 1', []]);
  }

  test.each(['kill', 'close'] as const)('after a %s', async (end) => {
    const scene = await circleOf('ann-bob');
    await scene.ann.say('sent');
    await partAfterRestart(scene, end);
  });

  test('also if the run before that one closed without sending it', async () => {
    const scene = await circleOf('ann-bob');
    const { ann, bob } = scene;
    await bob.close();
    await ann.say('sent later');
    await ann.close();
    await bob.start();
    await ann.start();
    await partAfterRestart(scene, 'kill');
  });
});

test('a close prints no line whose proxy has yet to answer', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { pass: 'stem', hops: 3 } });
  bob.disk.beforeWrite = () => circle.nap(20_000);
  await ann.say('handed on');
  await ann.close();
  bob.disk.beforeWrite = undefined;
  await circle.pass(300_000);
  expect([bob.heard, ann.told('stranded'), printed]).toEqual([['handed on'], ['closed 1'], []]);
});

test('a close prints the lines that have left for no proxy', async () => {
  const { circle, ann } = await circleOf('ann-bob', { all: { pass: 'stem', hops: 3 } });
  ann.send('held');
  await circle.until(ann.app.publish('line', 'held too').then(() => ann.app.close()));
  expect([ann.told('stranded'), printed.length]).toEqual([['closed-unheard 2'], 1]);
});

test('a line for an empty label is no known loss if `onWatch` may offer it', async () => {
  const marks = { line: { schema: String, repeat: true, audience: () => ({ to: [{ label: 'family' }] }) } };
  const { circle, ann } = await circleOf('ann-bob', { ann: { form: 'agent', marks, agent: { onWatch: () => [] } } });
  await ann.say('for later members');
  await circle.pass(1_000);
  expect([ann.told('stranded'), printed]).toEqual([['on-watch 1'], []]);
});

test('a message that waits in `outgoing` while its reader is parted is no known loss if `onWatch` may offer it', async () => {
  const gate = new Subject<void>();
  const ann = { outgoing: delayWhen(() => gate), agent: { onWatch: () => undefined } };
  const scene = await circleOf('ann-bob ann-cat', { all: { form: 'agent', hops: 1 }, ann });
  await scene.ann.say('bye');
  await part(scene);
  gate.next();
  await scene.circle.pass(1_000);
  expect([scene.ann.told('stranded'), printed]).toEqual([['on-watch 1'], []]);
});

test.each([part, narrow])('under `pass`, a line is no known loss at a friend who has been its proxy', async (bar) => {
  // Ann hears nobody, and so misses the published copy.
  const scene = await circleOf('ann-bob', { all: { pass: 'stem', hops: 3 }, ann: { hear: { label: 'nobody' } } });
  const { circle, ann, bob } = scene;
  await ann.say('passed');
  await circle.pass(3_000);
  await bob.close();
  await circle.pass(120_000);
  await bar(scene);
  await circle.pass(1_000);
  expect(ann.named('pass-hides-nothing')).toHaveLength(1);
  expect([ann.told('stranded'), printed]).toEqual([['unacknowledged 1'], []]);
});
