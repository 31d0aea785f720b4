/** A block of Bob, while messages that he has brought wait for Cat's app. */
import { describe, expect, test } from '@jest/globals';
import { concatMap } from 'rxjs';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, lines, printed, type Circle, type Program, type Scene } from './circle.ts';

const marks = { sworn: { schema: String, signed: true } };

describe.each<[string, (circle: () => Circle) => Program]>([
  ['behind a slow handler', (circle) => ({ handle: (text) => (text === 'first' ? circle().nap(20_000) : undefined) })],
  [
    'in `incoming`',
    (circle) => ({
      incoming: concatMap(async (one: Message) => (one.data === 'first' && (await circle().nap(20_000)), one)),
    }),
  ],
  ['for a listener', () => ({ form: 'emitter', listens: false })],
])('of the messages that wait %s', (_, waiting) => {
  test("spares those that a friend has signed, counts those of unknown authors, and drops Bob's own", async () => {
    const { circle, ann, bob, cat, dan } = await circleOf('ann-bob bob-cat ann-cat dan-bob', { all: { marks } });
    await cat.close();
    await ann.say('first', 'sworn');
    await ann.say(lines(3, 'Ann signed'), 'sworn');
    await ann.say(lines(2, 'Ann'));
    await bob.say(lines(4, 'Bob signed'), 'sworn');
    await dan.say('Dan signed', 'sworn');
    await ann.close();
    cat.contacts.push(bob);
    await cat.start(waiting(() => circle));
    await circle.pass(5_000);
    await circle.until(cat.node.pals.block(bob.id));
    if (cat.program.form === 'emitter') cat.listen();
    printed.length = 0;
    await ann.start();
    await circle.pass(40_000);
    expect(cat.heard).toEqual(['first', ...lines(3, 'Ann signed')]);
    expect([cat.counted('missed'), cat.told('missed')[0], printed]).toEqual([3, expect.stringMatching(/^blocked/), []]);
  });
});

describe("a block covers Bob's unsigned lines that wait behind a slow handler", () => {
  async function waitingAtCat(program: Program = {}): Promise<Scene> {
    const handle = (text: string) => (text === 'first' ? scene.circle.nap(20_000) : undefined);
    const scene: Scene = await circleOf('bob-cat ann-cat', { cat: { handle, ...program } });
    await scene.bob.say(['first', ...lines(4)]);
    await scene.circle.pass(1_000);
    await scene.ann.say('last');
    await scene.circle.pass(1_000);
    return scene;
  }

  async function expectDropped({ circle, cat }: Scene): Promise<void> {
    await circle.pass(40_000);
    expect(cat.heard.filter((text) => text !== 'first')).toEqual(['last']);
    expect(cat.counted('missed')).toBeGreaterThanOrEqual(4);
  }

  test.each(['close', 'kill'] as const)('after a %s', async (end) => {
    const scene = await waitingAtCat();
    const { circle, bob, cat } = scene;
    await circle.until(cat.node.pals.block(bob.id));
    await circle.pass(1_000);
    await cat[end]();
    await cat.start();
    await expectDropped(scene);
  });

  test('if Cat has dropped him before', async () => {
    const scene = await waitingAtCat();
    const { circle, bob, cat } = scene;
    await circle.until(cat.node.pals.part(bob.id));
    await circle.pass(5_000);
    await circle.until(cat.node.pals.block(bob.id));
    await expectDropped(scene);
  });

  test('after the write of their deliveries has failed, if Cat has dropped him', async () => {
    const { circle, bob, cat } = await waitingAtCat();
    await circle.until(cat.node.pals.part(bob.id));
    await circle.until(cat.node.pals.block(bob.id));
    await circle.pass(5_000);
    cat.disk.beforeWrite = () => circle.nap(10).then(() => (cat.disk.isFull = cat.named('store-failed').length === 0));
    await circle.pass(60_000);
    expect([new Set(cat.heard), cat.named('store-failed').length > 0]).toEqual([new Set(['first', 'last']), true]);
  });

  test('after a kill, if he only follows her, and her agent has yet to drop him', async () => {
    const handle = (text: string) => (text === 'first' ? scene.circle.nap(20_000) : undefined);
    const scene: Scene = await circleOf('bob>cat ann-cat', {
      all: { form: 'agent' },
      bob: { tell: 'targets' },
      cat: { handle, hear: 'pals' },
    });
    const { circle, ann, bob, cat } = scene;
    await bob.say(['first', ...lines(4)]);
    await circle.pass(1_000);
    await ann.say('last');
    await circle.until(cat.node.pals.block(bob.id));
    await circle.pass(1_000);
    await cat.kill();
    await cat.start();
    await expectDropped(scene);
  });

  test('if `tell` has left him out, and Cat blocks him after two restarts', async () => {
    const scene = await waitingAtCat({ tell: { label: 'nobody' } });
    const { circle, bob, cat } = scene;
    await bob.close();
    for (let restarts = 0; restarts < 2; restarts += 1) {
      await cat.kill();
      await cat.start();
    }
    await circle.until(cat.node.pals.block(bob.id));
    await expectDropped(scene);
  });
});
