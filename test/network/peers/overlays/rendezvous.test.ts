/** Members of a topic who only know a node that is not in it. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import type { HearsayNode } from '../../../../src/gossip.ts';
import { Rendezvous } from '../../../../src/network/peers/overlays/rendezvous.ts';
import { befriend, type TestOptions } from '../../../support/core-nodes.ts';
import { gossiping, LINES, OpenTopic } from '../../../support/open-topic.ts';

describe('members of a topic who know the same node, which is not in it', () => {
  test('they find each other', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const at = { bootstrap: hub.addresses };
    const [ann, bob] = [await topic.add({}, at), await topic.add({}, at)];
    const cat = await topic.network.node('n9', { clock: topic.clock, ...at });
    const atCat: string[] = [];
    cat.events$.subscribe(({ type }) => atCat.push(type));
    await cat.run('other', gossiping());
    await topic.pass(10);
    expect([[...ann.neighbors], [...bob.neighbors]]).toEqual([[bob.id], [ann.id]]);
    expect(atCat).toContain('link-up');
    expect(atCat).not.toContain('neighbor-up');
  });

  test('they do not if they only want friends, or only dial those whom their users named', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const at = { bootstrap: hub.addresses };
    const ann = await topic.add({}, { ...at, discover: false });
    const bob = await topic.add({}, { ...at, discover: false });
    const cat = await topic.add({ hear: 'mutuals', tell: 'mutuals' }, at);
    await topic.pass(10);
    expect([ann, bob, cat].map(({ neighbors }) => neighbors.size)).toEqual([0, 0, 0]);
  });

  test('a pal in common introduces them, too, but no stranger to them', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const [ann, bob] = [await topic.add({}, { bootstrap: [] }), await topic.add({}, { bootstrap: [] })];
    const eve = await topic.add({}, { bootstrap: hub.addresses });
    for (const { node } of [ann, bob]) await befriend(hub, node);
    await topic.pass(10);
    expect([...ann.neighbors]).toEqual([bob.id]);
    expect(eve.events.filter(({ type }) => type === 'link-up')).toHaveLength(1);
  });

  test('a node that opens the topic itself asks at once those whom it declined', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const ann = await topic.add({}, { bootstrap: hub.addresses });
    await topic.pass(5);
    await hub.run(LINES, gossiping());
    await topic.quiet();
    expect([...ann.neighbors]).toEqual([hub.id]);
  });
});

// test/rules.md#introductions
describe('what a host learns from a Seek', () => {
  afterEach(() => void jest.restoreAllMocks());

  /** @returns for each Seek of a node that joins a topic, whether it had tags */
  async function seeksAt(hub: TestOptions, own: (host: HearsayNode) => TestOptions, isPal = false): Promise<boolean[]> {
    const sought = jest.spyOn(Rendezvous.prototype, 'sought');
    const topic = new OpenTopic();
    const host = await topic.network.node('hub', { clock: topic.clock, ...hub });
    const node = await topic.network.node('ann', { clock: topic.clock, ...own(host) });
    if (isPal) await befriend(host, node);
    await node.run(LINES, gossiping());
    await topic.pass(10);
    return sought.mock.calls.map(([, tags]) => tags !== undefined);
  }
  const RELAY = { relay: 'anybody' } as const;
  const asPage = ({ addresses }: HearsayNode): TestOptions => ({ listen: false, bootstrap: addresses });

  test("a page sends its app's relay one Seek, with tags", async () => {
    expect(await seeksAt(RELAY, asPage)).toEqual([true]);
  });

  test('so it does if the relay has no room for its reservation', async () => {
    expect(await seeksAt({ ...RELAY, limits: { maxCarriedStrangers: 0 } }, asPage)).toEqual([true]);
  });

  test('a bootstrap node that relays only for its friends stays blind', async () => {
    expect(await seeksAt({}, asPage)).toEqual([false]);
  });

  test('a relay stays blind for a node that needs no reservation', async () => {
    expect(await seeksAt(RELAY, ({ addresses }) => ({ bootstrap: addresses }))).toEqual([false]);
  });

  test('a pal stays blind, although it holds a reservation', async () => {
    expect(await seeksAt(RELAY, () => ({ listen: false }), true)).toEqual([false]);
  });

  test('each of three relays gets tags, also from a page that names them in `join`', async () => {
    const sought = jest.spyOn(Rendezvous.prototype, 'sought');
    const topic = new OpenTopic();
    const start = (name: string, options: TestOptions) => topic.network.node(name, { clock: topic.clock, ...options });
    const relays = await Promise.all(['r1', 'r2', 'r3'].map((name) => start(name, RELAY)));
    const bootstrap = relays.flatMap(({ addresses }) => addresses);
    const ann = await (await start('ann', { listen: false })).join({ name: 'chess', bootstrap });
    const bob = await (await start('bob', { listen: false })).join({ name: 'chess', bootstrap: bootstrap.slice(2) });
    await topic.pass(10);
    expect(new Set(sought.mock.calls.map(([, tags]) => tags?.member.length))).toEqual(new Set([1]));
    expect([ann.neighbors.length, bob.neighbors.length]).toEqual([1, 1]);
  });

  test('a page that has left a room is not introduced there', async () => {
    const topic = new OpenTopic();
    const relay = await topic.network.node('hub', { clock: topic.clock, ...RELAY });
    const ann = await topic.add({}, asPage(relay));
    await topic.pass(3);
    await ann.app.close();
    await topic.pass(3);
    const bob = await topic.add({}, asPage(relay));
    await topic.pass(10);
    expect(bob.events.flatMap((event) => (event.type === 'link-up' ? event.peer : []))).toEqual([relay.id]);
  });
});

test('a node that opens 300 topics asks in each a peer whom it has declined', async () => {
  const topic = new OpenTopic();
  const ann = await topic.network.node('ann', { clock: topic.clock });
  const bob = await topic.network.node('bob', { clock: topic.clock, bootstrap: ann.addresses });
  const names = Array.from({ length: 300 }, (_, at) => `room${at}`);
  await topic.pass(1);
  for (const name of names) await bob.join({ name });
  await topic.pass(12, 4);
  const rooms = [];
  for (const name of names) rooms.push(await ann.join({ name }));
  await topic.pass(2);
  expect(rooms.filter(({ neighbors }) => neighbors.length === 0)).toHaveLength(0);
});
