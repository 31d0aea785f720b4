import { expect, test } from '@jest/globals';
import type { AgentEvent, GossipStore } from '../../../../src/index.ts';
import { startNode } from '../../../../src/node/node.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';
import { FOURTH, versionOf } from '../../../support/version.ts';
import { PLACES } from '../object/pair.ts';
import { notes } from './notes.ts';

test.each(PLACES)(
  '%s, 0.4 follows undo, skips text, and converges after its update past a checkpoint',
  async (place) => {
    const [world, isGroup, events] = [new Timed(), place === 'in a group', [] as AgentEvent[]];
    let start = (await versionOf(FOURTH, 'node/node')).startNode;
    const [ann, bob] = [await world.device('Ann'), await world.device('Bob', {}, (given) => start(given))];
    await (isGroup ? ann.open().then(() => bob.join(ann)) : ann.befriend(bob));
    const run = ({ node, trip }: Device, agent: GossipStore) =>
      world.until(node.run('app', agent, isGroup ? { in: trip } : {}));
    const [hers, his] = [notes({ text: ['body'], intervalMs: 0 }), notes({}, (await versionOf(FOURTH)).withGossip)];
    const app = await run(ann, hers.agent);
    (await run(bob, his.agent)).events$.subscribe((event) => events.push(event));
    for (const cards of [['a', 'b'], ['a', 'b', 'c'], []]) await world.settle((hers.store.setState({ cards }), 1_000));
    app.undo();
    hers.type('typed');
    await world.settle();
    for (let x = 1; x <= 1_100; x += 1) await Promise.resolve(hers.store.setState({ x }));
    await world.settle();
    expect(his.now()).toEqual({ body: '', cards: ['a', 'b', 'c'], x: 1_100 });
    expect(events).toMatchObject([{ name: 'call-failed', reason: 'unknown-format' }]);
    await bob.stop();
    start = startNode;
    const updated = notes({});
    await run(await bob.start(), updated.agent);
    expect(updated.now()).toEqual({ body: 'typed', cards: ['a', 'b', 'c'], x: 1_100 });
  },
);
