/** Messages that wait on disk when an update sets `durable: false`. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip, type AgentEvent } from '../../../../src/gossip.ts';
import { befriend, newRemains, TestNetwork, type Remains } from '../../../support/core-nodes.ts';
import { until } from '../../../support/until.ts';

const LARGE = 'large'.padEnd(5_000);

async function start(network: TestNetwork, remains: Remains, options: object = {}, handle?: () => Promise<void>) {
  const node = await network.node(remains.listen.slice('memory://'.length), {}, remains);
  const [heard, events]: [string[], AgentEvent[]] = [[], []];
  const port = {
    subscribe() {},
    next: ({ data }: { data: string }) => (heard.push(data), handle?.()),
    waits: true,
    echoes: false,
  };
  const app = await node.run('chat', withGossip(port, { events: { line: z.string() }, ...options }));
  app.events$.subscribe((event) => events.push(event));
  /** Returns all that this node has heard, once a further line of the other has come. */
  const heardUpTo = async (other: { app: typeof app }, last: string): Promise<string[]> => {
    await until(() => other.app.status.online.some(({ id }) => id === node.id));
    await other.app.publish('line', last);
    await until(() => heard.includes(last));
    return heard;
  };
  return { node, app, heard, events, heardUpTo };
}

/** Ann's lines wait for Bob, and both nodes are closed. */
async function waiting(...lines: string[]) {
  const [network, ann, bob] = [new TestNetwork(), newRemains('ann'), newRemains('bob')];
  const [atAnn, atBob] = [await start(network, ann), await start(network, bob)];
  await befriend(atAnn.node, atBob.node);
  await atBob.node.close();
  for (const line of lines) await atAnn.app.publish('line', line);
  await atAnn.node.close();
  return { network, ann, bob };
}

test('a backlog arrives in order and once, and no later message joins it', async () => {
  const { network, ann, bob } = await waiting('first', LARGE, 'third');
  const alone = await start(network, ann, { durable: false });
  await alone.app.publish('line', 'unheard');
  await alone.node.close();

  // Bob stores no ids either, so only Ann's cursor prevents a repeat.
  for (const expected of [['first', LARGE, 'third', 'live'], ['live']]) {
    const [atAnn, atBob] = [
      await start(network, ann, { durable: false }),
      await start(network, bob, { durable: false }),
    ];
    expect(await atBob.heardUpTo(atAnn, 'live')).toEqual(expected);
    await atAnn.node.close();
    await atBob.node.close();
  }
});

test('a block ends the backlog for good, and says so', async () => {
  const { network, ann, bob } = await waiting('secret');
  const before = await start(network, ann, { durable: false });
  await before.node.pals.block(bob.identity.id);
  await until(() => before.events.length > 0);
  expect(before.events).toMatchObject([{ name: 'stranded', value: 'blocked', count: 1, peer: bob.identity.id }]);
  await before.node.pals.unblock(bob.identity.id);
  await before.node.close();

  const [atAnn, atBob] = [await start(network, ann, { durable: false }), await start(network, bob)];
  await befriend(atAnn.node, atBob.node);
  expect(await atBob.heardUpTo(atAnn, 'live')).toEqual(['live']);
});

test('messages that waited for the handler reach it once', async () => {
  const { network, ann, bob } = await waiting('first', 'second', 'third');
  let release = (): void => undefined;
  const atAnn = await start(network, ann);
  const slow = await start(network, bob, {}, () => new Promise((resolve) => (release = resolve)));
  await until(() => slow.heard.length === 1 && atAnn.app.status.unconfirmed === 0);
  const closed = slow.app.close();
  release();
  await closed;
  await slow.node.close();
  expect(slow.heard).toEqual(['first']);

  for (const [last, expected] of [
    ['live', ['second', 'third', 'live']],
    ['again', ['again']],
  ] as const) {
    const atBob = await start(network, bob, { durable: false });
    expect(await atBob.heardUpTo(atAnn, last)).toEqual(expected);
    await atBob.node.close();
  }
});
