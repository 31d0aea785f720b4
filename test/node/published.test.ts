/** Tests what `published$` and `listeners` say about the audience of a publication. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import type { Report } from '../../src/base/agent.ts';
import { topicOf } from '../../src/runtime/host/broadcast-registry.ts';
import { Subscriber } from '../../src/runtime/host/subscriptions/incoming-subscriptions.ts';
import { configure, defineMarks, withGossip, type Agent, type GossipConfig } from '../../src/gossip.ts';
import { RUMORS_PATH } from '../../src/marks/reserved-paths.ts';
import { FRIEND, STRANGER, loneHost } from '../support/lone-host.ts';
import { TestNetwork, befriend, next } from '../support/core-nodes.ts';

const marks = defineMarks({ line: z.string() });
const lines: Agent = {
  onPoke: ({ mark, data }) =>
    mark === 'config' ? configure(data as Partial<GossipConfig>) : marks.invent('line', data as string),
};

describe('published$', () => {
  test('published$ lists the peers that got a message, or says that it went to a proxy first', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const atAnn = await ann.run('lines', withGossip(lines, { hops: 2, marks }));
    await bob.run('lines', withGossip(lines, { marks }));
    await befriend(ann, bob);
    const told = next(atAnn.published$);
    await atAnn.poke('say', 'aloud');
    expect(await told).toMatchObject({ data: 'aloud', sent: [bob.id], refused: [], passed: false });
    await atAnn.poke('config', { pass: 'stem' });
    const passed = next(atAnn.published$);
    await atAnn.poke('say', 'by way of bob');
    expect(await passed).toMatchObject({ data: 'by way of bob', sent: [], refused: [], passed: true });
  });

  test('published$ says when the app has received the same data before', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const [atAnn, atBob] = [
      await ann.run('lines', withGossip(lines, { marks })),
      await bob.run('lines', withGossip(lines, { marks })),
    ];
    await befriend(ann, bob);
    const heard = next(atBob.received$);
    const [fromAnn, fromBob]: boolean[][] = [[], []];
    atAnn.published$.subscribe(({ known }) => fromAnn?.push(known));
    atBob.published$.subscribe(({ known }) => fromBob?.push(known));
    await atAnn.poke('say', 'ok');
    await heard;
    await atBob.poke('say', 'ok');
    expect([fromAnn, fromBob]).toEqual([[false], [true]]);
  });

  test('published$ lists pals that are not allowed to hear us', async () => {
    const network = new TestNetwork();
    const [ann, bob, eve] = [await network.node('ann'), await network.node('bob'), await network.node('eve')];
    const atAnn = await ann.run('lines', withGossip(lines, { tell: 'targets', marks }));
    for (const node of [bob, eve]) await node.run('lines', withGossip(lines, { marks }));
    await befriend(ann, bob);
    await befriend(ann, eve);
    await ann.pals.part(bob.id);
    const told = next(atAnn.published$);
    await atAnn.poke('say', 'not for bob');
    expect(await told).toMatchObject({ sent: [eve.id], refused: [{ peer: bob.id, reason: 'gossip-forbidden' }] });
  });
});

describe('the host', () => {
  /** Lets a peer listen to `lines`. @param hasRoom whether its link takes more after a frame */
  async function listener(
    on: Awaited<ReturnType<typeof loneHost>>,
    peer: typeof FRIEND,
    hasRoom = true,
  ): Promise<Subscriber> {
    const subscriber = new Subscriber(peer, RUMORS_PATH, {
      fact: () => undefined,
      rumors: () => hasRoom,
      kicked: () => undefined,
    });
    await new Promise<void>((resolve, reject) =>
      on.host.watched(topicOf('test', 'lines'), subscriber, (refused) => {
        subscriber.open();
        if (refused === undefined) resolve();
        else reject(new Error(refused));
      }),
    );
    return subscriber;
  }

  test('a slow reader is listed as owed, separately for each publication of an event', async () => {
    const on = await loneHost();
    const both: Agent = {
      onPoke: ({ mark }) =>
        mark === 'first'
          ? marks.invent('line', 'zero')
          : [marks.invent('line', 'one'), marks.invent('line', 'two', 0), marks.invent('line', 'three')],
    };
    await on.host.run('lines', withGossip(both, { tell: 'anybody', marks }));
    await listener(on, FRIEND);
    await listener(on, STRANGER, false);
    const start = on.reports.length;
    // The first frame fills its link.
    await on.host.poke('lines', 'first', null);
    await on.host.poke('lines', 'say', null);
    const published = on.reports
      .slice(start)
      .filter((report): report is Extract<Report, { type: 'published' }> => report.type === 'published')
      .map(({ rumor }) => rumor);
    const fate = { sent: [FRIEND], refused: [{ peer: STRANGER, reason: 'owed' }], passed: false };
    // The second has 0 hops, so it is not published.
    expect(published).toEqual([
      expect.objectContaining({ data: 'zero', sent: [FRIEND, STRANGER] }),
      expect.objectContaining({ data: 'one', ...fate }),
      expect.objectContaining({ data: 'three', ...fate }),
    ]);
  });

  test('the host reports each listener once, however many subscriptions it has, and how it ended', async () => {
    const on = await loneHost();
    await on.host.run('lines', withGossip(lines, { tell: 'anybody', marks }));
    const told: unknown[] = [];
    const first = await listener(on, FRIEND);
    on.host
      .listeners('lines')
      ?.subscribe({ up: (peer) => told.push(['up', peer]), down: (peer, kicked) => told.push(['down', peer, kicked]) });
    const second = await listener(on, FRIEND);
    await listener(on, STRANGER);
    expect(on.host.listeners('lines')?.peers).toEqual([FRIEND, STRANGER]);
    first.end();
    second.end();
    await on.host.poke('lines', 'config', { tell: 'targets' });
    expect(told).toEqual([
      ['up', FRIEND],
      ['up', STRANGER],
      ['down', FRIEND, false],
      ['down', STRANGER, true],
    ]);
    expect(on.host.listeners('nobody')).toBeUndefined();
  });
});
