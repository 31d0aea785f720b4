import { describe, expect, test } from '@jest/globals';
import { withGossip, type GossipConfig, type GossipStatus, type HearsayNode } from '../../../src/gossip.ts';
import { ManualClock } from '../../support/clock.ts';
import { befriend, TestNetwork, type Remains, type TestOptions } from '../../support/core-nodes.ts';
import { inTime } from '../../support/in-time.ts';

const ROOM: Partial<GossipConfig> = { hear: 'anybody', tell: 'anybody' };

class World {
  readonly network = new TestNetwork();
  readonly clock = new ManualClock(Date.now());

  node(name: string, options: TestOptions = {}, remains?: Remains): Promise<HearsayNode & { remains: Remains }> {
    return this.network.node(name, { clock: this.clock, ...options }, remains);
  }

  relay(remains?: Remains): Promise<HearsayNode & { remains: Remains }> {
    return this.node('relay', { relay: 'anybody', discover: false }, remains);
  }

  page(name: string, relay: HearsayNode, options: TestOptions = {}): Promise<HearsayNode> {
    return this.node(name, { listen: false, direct: false, bootstrap: relay.addresses, ...options });
  }

  /** @returns a function that lets time pass, and then takes the states that the app has shown since its last call */
  async run(node: HearsayNode, config: Partial<GossipConfig>, name = 'chat'): Promise<(s: number) => Promise<string>> {
    const app = await node.run(name, withGossip({}, { events: { line: String }, ...config }));
    const shown: GossipStatus['connection'][] = [];
    let last: string | undefined;
    app.status$.subscribe(({ connection }) => last === connection || shown.push((last = connection)));
    return async (seconds) => {
      await inTime(this.clock, new Promise<void>((resolve) => this.clock.after(seconds * 1_000, resolve)));
      return shown.splice(0).join(' ');
    };
  }

  close(node: HearsayNode): Promise<void> {
    return inTime(this.clock, node.close());
  }
}

describe('in a room', () => {
  test('the first member is alone, and a newcomer never is', async () => {
    const world = new World();
    const relay = await world.relay();
    const ann = await world.run(await world.page('ann', relay), ROOM);
    expect(await ann(3)).toBe('connecting alone');
    const bobsNode = await world.page('bob', relay);
    const bob = await world.run(bobsNode, ROOM);
    expect(await bob(3)).toBe('connecting online');
    expect(await ann(1)).toMatch(/^(connecting )?online$/);
    await world.close(bobsNode);
    expect(await ann(8)).toBe('connecting alone');
  });

  test('a node that has its relay already is not alone in a further room before the relay has answered', async () => {
    const world = new World();
    const relay = await world.relay();
    const [ann, bob] = [await world.page('ann', relay), await world.page('bob', relay)];
    await world.run(ann, ROOM, 'second');
    expect(await (await world.run(bob, ROOM))(3)).toBe('connecting alone');
    expect(await (await world.run(bob, ROOM, 'second'))(3)).toBe('connecting online');
  });

  test('a room that is closed and opened at once learns again that it is empty', async () => {
    const world = new World();
    const ann = await world.page('ann', await world.relay());
    const first = await ann.run('chat', withGossip({}, { events: { line: String }, ...ROOM }));
    await inTime(
      world.clock,
      new Promise<void>((done) => first.status$.subscribe((now) => now.connection === 'alone' && done())),
    );
    await first.close();
    expect(await (await world.run(ann, ROOM))(3)).toBe('connecting alone');
  });

  test('a member whose dials of the others fail is offline, and never alone', async () => {
    const world = new World();
    const relay = await world.relay();
    await (
      await world.run(await world.page('ann', relay), ROOM)
    )(3);
    const inner = world.network.memory.transport('bob');
    const dial: typeof inner.dial = (address, signal) =>
      address.includes('/to/') ? Promise.reject(new Error('404')) : inner.dial(address, signal);
    const bob = await world.run(await world.page('bob', relay, { transports: [{ ...inner, dial }] }), ROOM);
    expect(await bob(15)).toBe('connecting offline');
  });
});

describe.each([
  ['in a room', ROOM],
  ['among friends', {}],
])('%s', (_, config) => {
  test('an app whose relay is down from the start is offline', async () => {
    const world = new World();
    const ann = await world.node('ann', { listen: false, bootstrap: ['memory://nobody'] });
    expect(await (await world.run(ann, config))(15)).toMatch(/^(connecting )?offline$/);
  });

  test('an app that loses its relay is offline, and never alone', async () => {
    const world = new World();
    const relay = await world.relay();
    const nodes = [await world.page('ann', relay), await world.page('bob', relay)] as const;
    if (config !== ROOM) await inTime(world.clock, befriend(...nodes));
    const [ann] = [await world.run(nodes[0], config), await world.run(nodes[1], config)];
    expect(await ann(5)).toMatch(/online$/);
    await world.close(relay);
    expect(await ann(20)).toBe('connecting offline');
    await world.relay(relay.remains);
    expect(await ann(40)).toMatch(/online$/);
  });
});

describe('among friends', () => {
  test('an app is alone while its relay answers, and no friend runs it', async () => {
    const world = new World();
    const relay = await world.relay();
    const [annsNode, bobsNode] = [await world.page('ann', relay), await world.page('bob', relay)];
    await inTime(world.clock, befriend(annsNode, bobsNode));
    const ann = await world.run(annsNode, {});
    expect(await ann(5)).toBe('connecting alone');
    const bob = await world.run(bobsNode, {});
    expect([await bob(5), await ann(1)]).toEqual([expect.stringMatching(/^(connecting )?online$/), 'online']);
    await world.close(bobsNode);
    expect(await ann(10)).toMatch(/^(alone )?connecting alone$/);
  });

  test('an app without a relay is offline unless its node has a link to a friend', async () => {
    const world = new World();
    const [annsNode, bobsNode] = [await world.node('ann'), await world.node('bob')];
    const ann = await world.run(annsNode, {});
    expect(await ann(3)).toBe('offline');
    await befriend(annsNode, bobsNode);
    expect(await ann(3)).toBe('connecting alone');
    await world.close(bobsNode);
    expect(await ann(5)).toBe('connecting offline');
  });
});
