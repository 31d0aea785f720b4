/** A block covers all that Bob sends to Ann's app. */
import { describe, expect, test } from '@jest/globals';
import { delayWhen, from } from 'rxjs';
import { fact, poke, watch, type Agent, type PeerId, type Sign } from '../../../src/gossip.ts';
import { circleOf, lines, OPEN, type Program, type Scene } from './circle.ts';

/** Both run a plain agent `door`, which performs the effect that its own user pokes it with. */
async function doors() {
  const scene = await circleOf('ann-bob');
  const run = async (name: 'ann' | 'bob') => {
    const got: string[] = [];
    const shown = (sign: Sign): string =>
      sign.type === 'fact'
        ? String(sign.data)
        : `${sign.type} ${sign.type === 'kick' ? sign.reason : (sign.refused ?? 'ok')}`;
    const agent: Agent = {
      open: { pokes: ['knock'], paths: ['/news'] },
      onPoke({ mark, data }) {
        if (mark === 'nap') return scene.circle.nap(10_000).then(() => undefined);
        return mark === 'knock' ? void got.push(`knock ${String(data)}`) : (data as never);
      },
      onWatch: () => void got.push('watch'),
      onLeave: () => void got.push('leave'),
      onAgent: (_wire, sign) => void got.push(shown(sign)),
    };
    const app = await scene.circle.until(scene[name].node.run('door', agent));
    const missed: unknown[] = [];
    app.events$.subscribe((event) => event.name === 'missed' && missed.push(event.value));
    const does = async (effect: unknown): Promise<void> => {
      await scene.circle.until(app.poke('do', effect));
      await scene.circle.pass(1_000);
    };
    return { app, got, missed, does, id: scene[name].id };
  };
  const [ann, bob] = [await run('ann'), await run('bob')];
  const set = async (call: 'block' | 'unblock'): Promise<void> => {
    await scene.circle.until(scene.ann.node.pals[call](bob.id));
    await scene.circle.pass(1_000);
  };
  return { ann, bob, set, circle: scene.circle };
}

const knock = (at: PeerId, text: string) => poke('/knock', at, 'door', 'knock', text);
const follow = (peer: PeerId) => watch('/news', peer, 'door', '/news');
const news = (text: string) => fact(['/news'], 'news', text);

test('his poke is refused until the unblock', async () => {
  const { ann, bob, set } = await doors();
  await set('block');
  await bob.does(knock(ann.id, 'blocked'));
  await set('unblock');
  await bob.does(knock(ann.id, 'again'));
  expect([ann.got, bob.got]).toEqual([['knock again'], ['poke-ack forbidden', 'poke-ack ok']]);
});

test('his subscription ends, and a new one is refused until the unblock', async () => {
  const { ann, bob, set } = await doors();
  await bob.does(follow(ann.id));
  await set('block');
  await bob.does(follow(ann.id));
  await ann.does(news('secret'));
  await set('unblock');
  await ann.does(news('public'));
  expect(ann.got).toEqual(['watch', 'leave', 'watch']);
  expect(bob.got).toEqual(['watch-ack ok', 'kick forbidden', 'watch-ack forbidden', 'watch-ack ok', 'public']);
});

test('his pokes and facts that wait in the queue are dropped, and so are later facts', async () => {
  const { ann, bob, set, circle } = await doors();
  await ann.does(follow(bob.id));
  const nap = ann.app.poke('nap');
  await bob.does([knock(ann.id, 'queued'), news('queued')]);
  await set('block');
  await circle.until(nap);
  await bob.does(news('later'));
  expect([ann.got, ann.missed, bob.got]).toEqual([['watch-ack ok'], ['blocked'], ['watch', 'poke-ack forbidden']]);
});

const slowAt = (scene: () => Scene) => (text: string) => (text === 'first' ? scene().circle.nap(25_000) : undefined);

test('the lines of a stranger who has left are dropped after a restart', async () => {
  const scene: Scene = await circleOf('bob~ann cat~ann', { all: OPEN, ann: { handle: slowAt(() => scene) } });
  const { circle, ann, bob, cat } = scene;
  await cat.close();
  await bob.say(['first', ...lines(4)]);
  await circle.pass(1_000);
  await bob.close();
  await ann.kill();
  await ann.start();
  await circle.until(ann.node.pals.block(bob.id));
  await circle.pass(60_000);
  expect(ann.heard.filter((text) => text !== 'first')).toEqual([]);
});

describe('under `pass`, where the disk names no sender', () => {
  const sworn = { schema: String, signed: true };

  async function waitingAtAnn(): Promise<Scene> {
    const program = { pass: 'stem', marks: { sworn }, handle: slowAt(() => scene) };
    const scene: Scene = await circleOf('bob-ann cat-ann', { all: { marks: { sworn } }, ann: program });
    await scene.bob.say(['first', ...lines(4)]);
    await scene.circle.pass(1_000);
    await scene.cat.say('signed', 'sworn');
    await scene.circle.pass(1_000);
    await scene.ann.kill();
    await scene.ann.start();
    return scene;
  }
  const later = ({ ann }: Scene) => ann.heard.filter((text) => text !== 'first');

  test.each([false, true])(
    'a block drops and counts the unsigned lines that wait (a restart: %s)',
    async (isKilled) => {
      const scene = await waitingAtAnn();
      const { circle, ann, bob, cat } = scene;
      await circle.until(ann.node.pals.block(bob.id));
      await circle.pass(1_000);
      await cat.say('after the block');
      await circle.pass(1_000);
      if (isKilled) await ann.kill().then(() => ann.start());
      await circle.pass(60_000);
      expect(later(scene)).toEqual(['signed', 'after the block']);
      expect(ann.counted('missed')).toBeGreaterThanOrEqual(4);
    },
  );

  test('a restart without a block drops nothing', async () => {
    const scene = await waitingAtAnn();
    await scene.circle.pass(60_000);
    expect(later(scene)).toEqual([...lines(4), 'signed']);
  });

  test.each<[string, Program]>([
    ['a subscriber', { form: 'bare' }],
    ['a listener', { form: 'emitter' }],
    ['an `onAgent`', { form: 'agent' }],
  ])('a block drops only the earlier lines that wait for %s', async (_, taker) => {
    const { circle, ann, bob, cat } = await circleOf('bob-ann cat-ann', {
      all: { form: taker.form === 'emitter' ? 'emitter' : 'bare' },
      ann: { pass: 'stem', listens: false },
    });
    await bob.say('spam');
    await circle.pass(5_000);
    await ann.close();
    await ann.start();
    await circle.until(ann.node.pals.block(bob.id));
    await cat.say('after the block');
    await circle.pass(60_000);
    await ann.close();
    await ann.start({ ...taker, listens: true });
    await circle.pass(5_000);
    expect([ann.heard, ann.told('missed')]).toEqual([['after the block'], ['blocked 1']]);
  });

  test('a block drops a line that has gone from the log into `incoming`', async () => {
    const scene = await waitingAtAnn();
    const { circle, ann, bob } = scene;
    await ann.kill();
    await ann.start({ handle: undefined, incoming: delayWhen(() => from(circle.nap(10_000))) });
    await circle.pass(1_000);
    await circle.until(ann.node.pals.block(bob.id));
    await circle.pass(60_000);
    expect(later(scene)).toEqual(['signed']);
  });

  test('a block while the app is closed drops a line that waits for an update', async () => {
    const marks = { poll: { schema: String } };
    const { circle, ann, bob } = await circleOf('bob-ann', { ann: { pass: 'stem' }, bob: { marks } });
    await bob.say('spam', 'poll');
    await circle.pass(5_000);
    await circle.until(ann.app.close());
    await circle.until(ann.node.pals.block(bob.id));
    await ann.close();
    await ann.start({ marks });
    await circle.pass(5_000);
    expect([ann.heard, ann.told('missed')]).toEqual([[], ['blocked 1']]);
  });
});
