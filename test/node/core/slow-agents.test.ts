/** A change of Bob's trust, while a pending promise keeps his agent's queue from it. */
import { describe, expect, test } from '@jest/globals';
import { circleOf, printed, type Scene } from './circle.ts';

const CLOSE = { label: 'close' };

/** Ann and Cat are Bob's close friends, and his agent has just begun 20 s of work. */
async function busyBob(): Promise<Scene> {
  const handle = (text: string) => (text === 'slow' ? scene.circle.nap(20_000) : undefined);
  const scene: Scene = await circleOf('ann-bob bob-cat', {
    all: { form: 'agent' },
    bob: { handle, hear: CLOSE, tell: CLOSE },
  });
  const { circle, ann, bob, cat } = scene;
  for (const { id } of [ann, cat]) await circle.until(bob.node.pals.meet(id, ['close']));
  await circle.pass(30_000);
  await ann.say('slow');
  await circle.pass(1_000);
  return scene;
}

describe.each<[string, (scene: Scene) => Promise<void>]>([
  ['a block', ({ bob, cat }) => bob.node.pals.block(cat.id)],
  ['a part', ({ bob, cat }) => bob.node.pals.part(cat.id)],
  ['the loss of a label', ({ bob, cat }) => bob.node.pals.part(cat.id, ['close'])],
])('after %s', (_, bar) => {
  async function afterBar(): Promise<Scene> {
    const scene = await busyBob();
    // Under `'mutuals'`, Cat's own node would end the subscriptions after a `part`.
    await scene.circle.until(scene.cat.app.configure({ hear: 'targets', tell: 'targets' }));
    await scene.circle.until(bar(scene));
    return scene;
  }

  test('the node forwards nothing to that peer', async () => {
    const { circle, ann, bob, cat } = await afterBar();
    await ann.say('later');
    await circle.pass(60_000);
    expect([bob.heard, cat.heard]).toEqual([['slow', 'later'], ['slow']]);
  });

  test('the node takes nothing from that peer', async () => {
    const { circle, ann, bob, cat } = await afterBar();
    await cat.say('unwanted');
    await circle.pass(60_000);
    expect([bob.heard, ann.heard, bob.told('missed')]).toEqual([['slow'], [], []]);
    printed.length = 0;
  });
});

test('a message that came while a label was gone arrives once the label is back', async () => {
  const { circle, ann, bob, cat } = await busyBob();
  await circle.until(bob.node.pals.part(cat.id, ['close']));
  await cat.say('meanwhile');
  await circle.pass(1_000);
  await circle.until(bob.node.pals.meet(cat.id, ['close']));
  await cat.say('afterwards');
  await circle.pass(60_000);
  expect([bob.heard, ann.heard]).toEqual([
    ['slow', 'meanwhile', 'afterwards'],
    ['meanwhile', 'afterwards'],
  ]);
});
