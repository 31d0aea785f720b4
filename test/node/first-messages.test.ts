/** No message is lost between `node.run` and the next line, and none comes from a time in which it must not. */
import { describe, expect, test } from '@jest/globals';
import type { Observable } from 'rxjs';
import { defineMarks, withGossip, type Agent, type HearsayNode } from '../../src/gossip.ts';
import { befriend } from '../support/core-nodes.ts';
import { row } from '../wrapper/events/rooms.ts';

const marks = defineMarks({ note: String });
const run = (node: HearsayNode, options: object = {}, agent: Agent = {}) =>
  node.run('notes', withGossip(agent, { marks, hops: 2, ...options }));

function collect(received$: Observable<{ readonly data: unknown }>): unknown[] {
  const got: unknown[] = [];
  received$.subscribe(({ data }) => got.push(data));
  return got;
}
const hear = async (node: HearsayNode, options?: object): Promise<unknown[]> =>
  collect((await run(node, options)).received$);

describe("a pal's backlog", () => {
  test('begins with the first event of the app, and outlasts a restart before the pal runs it', async () => {
    const { people, nodes, settle } = await row(2);
    await (await run(nodes[0], {}, { onInit: () => marks.invent('note', 'init') })).publish('note', 'next line');
    await people.until(nodes[0].close());
    await run(await people.node('person0', nodes[0].remains));
    const got = await hear(nodes[1]);
    await people.pass(30_000);
    await settle();
    expect(got).toEqual(['init', 'next line']);
  });

  test('begins when `tell` admits the pal, or the friendship begins', async () => {
    const { people, nodes, settle } = await row(2);
    const [app, cat] = [await run(nodes[0], { tell: { label: 'family' } }), await people.node('cat')];
    await app.publish('note', 'family only');
    await app.configure({ tell: 'mutuals' });
    await app.publish('note', 'before cat');
    await people.until(befriend(nodes[0], cat));
    await app.publish('note', 'all');
    const got = [await hear(nodes[1]), await hear(cat)];
    await settle();
    expect(got).toEqual([['before cat', 'all'], ['all']]);
  });

  test('has nothing from before the start in which `tell` first admitted the pal', async () => {
    const { nodes, settle } = await row(2);
    const before = await run(nodes[0], { tell: { label: 'family' } });
    await before.publish('note', 'family only');
    await before.close();
    await (await run(nodes[0])).publish('note', 'all');
    const got = await hear(nodes[1]);
    await settle();
    expect(got).toEqual(['all']);
  });

  test('does not exist with `durable: false`', async () => {
    const { nodes, settle } = await row(2);
    await (await run(nodes[0], { durable: false })).publish('note', 'gone');
    const got = await hear(nodes[1], { durable: false });
    await settle();
    expect(got).toEqual([]);
  });

  test('does not exist for a topic that the pal has never joined', async () => {
    const { people, nodes } = await row(2);
    await nodes[0].join({ name: 'news' });
    await people.pass(2_000);
    expect(nodes[0].metrics().apps).toMatchObject([{ name: 'news', peers: [] }]);
  });
});

describe('an unblock', () => {
  test.each(['connected', 'Bob has closed the app', 'Ann has closed the app', 'Bob restarts'])(
    'neither delivers nor forwards the messages from during the block: %s',
    async (how) => {
      const { people, nodes, settle } = await row(3);
      let [ann, bob] = [await run(nodes[0]), await run(nodes[1])];
      const cat = await hear(nodes[2]);
      await settle();
      if (how === 'Bob has closed the app') await bob.close();
      await nodes[1].pals.block(nodes[0].id);
      await settle();
      await ann.publish('note', 'blocked');
      if (how === 'Ann has closed the app') await ann.close();
      if (how === 'Bob restarts') await bob.close();
      await people.until(nodes[1].pals.unblock(nodes[0].id));
      if (how === 'Bob restarts') {
        await people.until(nodes[1].close());
        nodes[1] = await people.node('person1', nodes[1].remains);
      }
      if (how.startsWith('Bob')) bob = await run(nodes[1]);
      if (how.startsWith('Ann')) ann = await run(nodes[0]);
      const atBob = collect(bob.received$);
      if (how !== 'connected') await people.pass(20_000);
      await ann.publish('note', 'after');
      await people.pass(20_000);
      expect([atBob, cat]).toEqual([['after'], ['after']]);

      // The next absence has a backlog again.
      await bob.close();
      await ann.publish('note', 'away');
      const got = await hear(nodes[1]);
      await settle();
      expect(got).toEqual(['away']);
    },
  );
});

test('a topic past the limit on subscriptions says so, also to a later subscriber', async () => {
  const { people, nodes } = await row(1);
  const bob = await people.node('bob', undefined, { limits: { maxWatchesPerPeer: 2 } });
  await people.until(befriend(nodes[0], bob));
  const topics = [];
  for (const name of ['a', 'b', 'c'])
    topics.push((await Promise.all([nodes[0].join({ name }), bob.join({ name })]))[0]);
  await people.pass(2_000);
  const refusals = topics.map(({ events$ }) => {
    const events: unknown[] = [];
    events$.subscribe((event) => event.type === 'Refused' && events.push(event));
    return events;
  });
  expect(refusals).toEqual([[], [], [{ type: 'Refused', peer: bob.id, reason: 'overloaded' }]]);
});
