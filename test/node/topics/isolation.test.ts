/** A node without a neighbour says why: in `explain()`, in a topic's events and, for a fault, on the console. */
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { HearsayNode, Topic, TopicEvent, Transport } from '../../../src/index.ts';
import { unlessAborted } from '../../../src/transport/transport.ts';
import { inTime } from '../../support/in-time.ts';
import { gossiping } from '../../support/open-topic.ts';
import { LonelyNodes, withoutPath } from './lonely-nodes.ts';

let world: LonelyNodes;
let printed: string[];
beforeEach(() => {
  world = new LonelyNodes();
  printed = [];
  jest.spyOn(console, 'warn').mockImplementation((line: string) => void printed.push(line));
});
afterEach(() => void jest.restoreAllMocks());

async function joined(node: HearsayNode): Promise<{ readonly topic: Topic; readonly events: TopicEvent[] }> {
  const topic = await node.join({ name: 'chess' });
  const events: TopicEvent[] = [];
  topic.events$.subscribe((event) => events.push(event));
  return { topic, events };
}

const reasonsIn = (events: readonly TopicEvent[]): string[] =>
  events.flatMap((event) => (event.type === 'Alone' ? event.reason : []));

describe("a topic's events", () => {
  test('the first page of a room says that nobody else is there, and prints nothing', async () => {
    const { topic, events } = await joined(await world.page('ann', await world.relay()));
    await world.pass(9);
    expect(events).toEqual([]);
    await world.pass(200, 5);
    const late: TopicEvent[] = [];
    topic.events$.subscribe((event) => late.push(event));
    const alone = { type: 'Alone', reason: 'nobody-else' };
    expect([events, late, printed]).toEqual([[alone], [alone], []]);
  });

  test('a page that finds its room mate has no such event, and neither has a later subscriber', async () => {
    const relay = await world.relay();
    const ann = await joined(await world.page('ann', relay));
    await world.pass(15);
    const bob = await joined(await world.page('bob', relay));
    await world.pass(30);
    const late: TopicEvent[] = [];
    ann.topic.events$.subscribe((event) => late.push(event));
    expect([bob.events, late].map((events) => events.map(({ type }) => type))).toEqual(
      Array(2).fill(['Joined', 'NeighborUp']),
    );
  });

  test('a page whose room mate has gone is alone again, and prints nothing', async () => {
    const relay = await world.relay();
    const { events } = await joined(await world.page('ann', relay));
    const bob = await world.page('bob', relay);
    await joined(bob);
    await world.pass(5);
    await inTime(world.clock, bob.close());
    await world.pass(300, 5);
    expect([reasonsIn(events), printed]).toEqual([['nobody-else'], []]);
  });

  test('the reason changes when the relay goes', async () => {
    const relay = await world.relay();
    const { events } = await joined(await world.page('ann', relay));
    await world.pass(15);
    await inTime(world.clock, relay.close());
    await world.pass(120, 5);
    expect([reasonsIn(events), printed]).toEqual([['nobody-else', 'no-bootstrap-link'], []]);
  });

  test('the user for whom a member has no link left is told that it was refused', async () => {
    const member = await world.printing('member', { limits: { maxLinks: 2 } });
    await joined(member);
    const users = [];
    for (const name of ['ann', 'bob', 'cat']) {
      users.push(await joined(await world.page(name, member)));
      await world.pass(2);
    }
    await world.pass(15);
    expect(users.map(({ events }) => reasonsIn(events))).toEqual([[], [], ['refused']]);
  });

  test('the user for whom a relay has no address left is told that it was refused', async () => {
    const relay = await world.printing('relay', {
      relay: 'anybody',
      discover: false,
      limits: { maxCarriedStrangers: 1 },
    });
    await world.page('ann', relay);
    await world.pass(2);
    const { events } = await joined(await world.page('bob', relay));
    await world.pass(15);
    expect(reasonsIn(events)).toEqual(['refused']);
  });

  test('a page that reaches none of the members for a minute prints that, once', async () => {
    const relay = await world.relay();
    await joined(await world.page('ann', relay));
    await world.pass(3);
    const { events } = await joined(await world.page('bob', relay, withoutPath(world.network, 'bob', '/to/')));
    await world.pass(58);
    expect([reasonsIn(events), printed]).toEqual([['dials-failed'], []]);
    await world.pass(20);
    expect(printed).toEqual([expect.stringMatching(/^hearsay, app chess: .*has reached none: its dials .* fail/)]);
    await world.pass(300, 5);
    expect(printed).toHaveLength(1);
  });

  test('a page does not say that nobody else is there while its dial of a member hangs', async () => {
    const relay = await world.relay();
    await joined(await world.page('ann', relay));
    await world.pass(3);
    const inner = world.network.memory.transport('bob');
    const dial: Transport['dial'] = (address, signal) =>
      address.includes('/to/')
        ? unlessAborted(new Promise<never>(() => undefined), address, signal)
        : inner.dial(address, signal);
    const limits = { handshakeTimeoutMs: 60_000 };
    const { events } = await joined(await world.page('bob', relay, { transports: [{ ...inner, dial }], limits }));
    await world.pass(20);
    expect(reasonsIn(events)).toEqual(['dials-failed']);
  });

  test('it prints nothing if the member that it could not reach has gone', async () => {
    const relay = await world.relay();
    const ann = await world.page('ann', relay);
    await joined(ann);
    await world.pass(3);
    const { events } = await joined(await world.page('bob', relay, withoutPath(world.network, 'bob', '/to/')));
    await world.pass(20);
    await inTime(world.clock, ann.close());
    await world.pass(300, 5);
    expect([reasonsIn(events), printed]).toEqual([['dials-failed', 'nobody-else'], []]);
  });
});

// problems/nothing-arrives.test.ts has a row for each reason.
describe('`explain()`', () => {
  test('it says so below a message, until there is a neighbour', async () => {
    const relay = await world.relay();
    const app = await (await world.page('ann', relay)).run('lines', gossiping());
    await world.pass(3);
    await inTime(world.clock, app.poke('line', 'hello'));
    expect(await inTime(world.clock, app.explain())).toMatch(/published here.*\(nobody-else\)/s);
    await world.explained(await world.page('bob', relay));
    expect(await inTime(world.clock, app.explain())).not.toContain('no neighbour');
  });

  test('it says nothing of neighbours for an app among friends', async () => {
    expect(await world.explained(await world.printing('ann'), { hear: 'mutuals', tell: 'mutuals' })).not.toContain(
      'neighbour',
    );
  });
});
