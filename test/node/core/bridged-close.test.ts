/** A node closes while its handlers pass messages on, and while facts are on their way between nodes. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { defineMarks, fact, watch, withGossip, type AgentEvent } from '../../../src/gossip.ts';
import { circleOf, lines, printed, type Scene } from './circle.ts';

const marks = defineMarks({ line: String });

afterEach(() => void (printed.length = 0));

describe.each([
  ['within the close', 5],
  ['beyond the close', 40],
])('a handler that passes each message to a second app, and has a backlog %s,', (_, count) => {
  test('loses none', async () => {
    const pass = (text: string) => started.then((out) => out.publish('line', text));
    const handle = (text: string) => circle.nap(170).then(() => pass(text).then(() => undefined));
    const { circle, ann, bob, cat } = await circleOf('ann-bob bob-cat', {
      all: { form: 'bare' },
      bob: { form: 'agent', handle },
    });
    const got: unknown[] = [];
    const reader = await circle.until(cat.node.run('out', withGossip({}, { marks })));
    reader.received$.subscribe(({ data }) => got.push(data));
    let started = bob.node.run('out', withGossip({}, { marks }));
    await circle.pass(5_000);
    await ann.say(lines(count));
    await circle.pass(50);
    await bob.close();
    expect(bob.heard.length === count).toBe(count === 5);
    await bob.start();
    started = bob.node.run('out', withGossip({}, { marks }));
    await circle.pass(30_000);
    expect([got, printed]).toEqual([lines(count), []]);
  });
});

test('a message that arrives during a close waits for the next start, where its handler can answer it', async () => {
  const handle = (text: string) => void bob.app.publish('line', `re ${text}`).catch(() => undefined);
  const { circle, ann, bob, cat } = await circleOf('ann-bob bob-cat', { bob: { form: 'emitter', handle } });
  // Cat's missing acknowledgement prolongs the close.
  circle.network.memory.stall(cat.host);
  await bob.say('bye');
  const closed = bob.node.close();
  await circle.pass(500);
  await ann.say('late');
  await circle.until(closed);
  await bob.start();
  await circle.pass(30_000);
  expect([ann.heard, bob.heard]).toEqual([['bye', 're late'], ['late']]);
});

describe('facts for another node', () => {
  const facts = lines(1_500).map((line) => line.padEnd(4_000));

  async function feed({ circle, ann, bob }: Scene, handle: () => Promise<void> | undefined) {
    const events: AgentEvent[] = [];
    const got: unknown[] = [];
    const onPoke = () => facts.map((data) => fact(['/lines'], 'line', data));
    const source = await circle.until(ann.node.run('feed', { open: { paths: ['/lines'] }, onPoke }));
    const watcher = await circle.until(
      bob.node.run('reader', {
        onInit: () => watch('/feed', ann.id, 'feed', '/lines'),
        onAgent: (_wire, sign) => (sign.type === 'fact' ? (got.push(sign.data), handle()) : undefined),
      }),
    );
    for (const app of [source, watcher]) app.events$.subscribe((event) => events.push(event));
    await circle.pass(2_000);
    return { source, watcher, got, events };
  }

  test.each([
    ['go out if the link takes them during the close', 1_000],
    ['are counted if it stays full', 60_000],
  ])('%s', async (_, stalledMs) => {
    const scene = await circleOf('ann-bob');
    const { circle, ann, bob } = scene;
    const { source, got, events } = await feed(scene, () => undefined);
    circle.network.memory.stall(bob.host);
    await circle.until(source.poke('go', null));
    circle.clock.after(stalledMs, () => circle.network.memory.unstall(bob.host));
    await ann.close();
    await circle.pass(1_000);
    if (stalledMs === 1_000) expect([got.length, events]).toEqual([facts.length, []]);
    else expect(events).toMatchObject([{ name: 'undelivered', peer: bob.id, count: expect.any(Number) }]);
  });

  test('are counted, and not printed, if the watcher closes with them in its queue', async () => {
    const scene = await circleOf('ann-bob');
    const { circle } = scene;
    const { source, watcher, got, events } = await feed(scene, () => circle.nap(100));
    await circle.until(source.poke('go', null));
    await circle.pass(2_000);
    await circle.until(watcher.close());
    const count = facts.length - got.length;
    expect([events, printed]).toMatchObject([[{ name: 'lagged', value: 'facts-at-close', count }], []]);
  });
});
