import { afterEach, expect, jest, test } from '@jest/globals';
import { Host } from '../../../src/runtime/host/host.ts';
import { topicOf } from '../../../src/runtime/host/broadcast-registry.ts';
import { checkOptions } from '../../../src/node/options/check-options.ts';
import { NodeEvents } from '../../../src/network/peers/node-events.ts';
import { NetworkLayer } from '../../../src/network/peers/network-layer.ts';
import { seededRandom } from '../../../src/base/random.ts';
import type { Store } from '../../../src/store/store.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import { ManualClock } from '../../support/clock.ts';
import { HostilePeer } from '../../support/hostile-peer.ts';
import { NO_FRIENDS } from '../../support/no-friends.ts';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

/** A host whose pals agent finishes when the test says so. */
class SlowHost extends Host {
  readonly waiting: (() => void)[] = [];
  readonly running: string[] = [];
  /** The topics that peers subscribed to. */
  readonly asked: (string | undefined)[] = [];

  override get topics(): Iterable<string> {
    return this.running;
  }

  override watched(topic: string | undefined): void {
    this.asked.push(topic);
  }

  override deliver(_name: string, _wire: string, _mark: string, _data: unknown, done: () => void): void {
    done();
  }

  override after(_name: string, done: () => void): void {
    this.waiting.push(done);
  }
}

/** Peers that have not been opened. */
async function assemble(name = 'ann', memory = new MemoryNetwork(), discover = true) {
  const clock = new ManualClock(Date.now());
  const identity = createIdentity();
  const options = await checkOptions({ dir: 'unused', listen: `memory://${name}`, discover });
  const store = { readMeta: async () => undefined, writeMeta: () => undefined } as unknown as Store;
  const { limits } = options;
  const host = new SlowHost({
    our: identity.id,
    clock,
    store,
    limits,
    networkId: 'hearsay',
    random: seededRandom(2),
    sign: () => new Uint8Array(64),
    isAdmin: () => false,
    lost: () => undefined,
    friends: NO_FRIENDS,
    pals: () => ({ isPal: () => false, isNear: () => false, known: new Map() }),
    report: () => undefined,
  });
  const network = new NetworkLayer({
    identity,
    config: options,
    transports: [memory.transport(name)],
    clock,
    store,
    random: seededRandom(1),
    host,
    events: new NodeEvents(),
  });
  host.connect(network.router);
  return { memory, identity, host, network };
}

async function meet() {
  const { memory, identity, host, network } = await assemble();
  await network.open();
  await network.start();
  const bob = new HostilePeer(memory.transport('bob'), `memory://ann#${identity.id}`);
  closing.push(
    () => bob.close(),
    async () => {
      network.leave();
      await network.close();
    },
  );
  return { memory, host, network, bob };
}

test('our watches go out on a link only after pals has dealt with that link, not with an earlier one', async () => {
  const { memory, host, network, bob } = await meet();
  network.router.watch(bob.id, 'a'.repeat(64), '/p', {
    acked: () => undefined,
    fact: () => undefined,
    rumors: () => undefined,
    lost: () => undefined,
    kicked: () => undefined,
  });

  await bob.connect();
  await bob.next('Record');
  memory.cut('ann', 'bob');
  await bob.down();
  await bob.connect();
  await bob.next('Record');
  // The up and the down of the first link.
  host.waiting.splice(0, 2).forEach((done) => done());
  network.router.record(bob.id, new Uint8Array(1));
  await bob.next('Record');
  expect(bob.inbox).toEqual([]);
  host.waiting.splice(0).forEach((done) => done());
  expect(await bob.next('Watch')).toMatchObject({ path: '/p' });
});

test('a topic may start while the watch of a peer waits for pals', async () => {
  const { host, bob } = await meet();
  await bob.connect();
  bob.send({ type: 'Watch', sub: 1, topic: bob.topic('trip'), path: '/p' });
  await bob.heard();
  const topic = topicOf('hearsay', 'trip');
  host.running.push(topic);
  host.waiting.splice(0).forEach((done) => done());
  expect(host.asked).toEqual([topic]);
});

test('watches of overlays wait for their code, and one that ended meanwhile joins nothing', async () => {
  const { network } = await assemble();
  const answers: string[] = [];
  const watch = (name: string): (() => void) =>
    network.overlays.watch(`/member/${name}`, {
      acked: (refused) => answers.push(refused ?? name),
      fact: () => undefined,
      kicked: () => undefined,
    });
  const [endFirst, endSecond] = [watch('first'), watch('second'), watch('third')];
  endSecond();
  expect(answers).toEqual([]);
  await network.overlays.load();
  expect(answers).toEqual(['first', 'third']);
  endFirst();
  expect(network.overlays.topics.map(({ topic }) => topic)).toEqual([topicOf('hearsay', 'third')]);
  network.leave();
  await network.close();
});

test('a node with `discover: false` still dials a member that LAN discovery found', async () => {
  const memory = new MemoryNetwork();
  const [ann, bob] = [await assemble('ann', memory, false), await assemble('bob', memory)];
  for (const { network } of [ann, bob]) {
    await network.open();
    await network.start();
    closing.push(async () => {
      network.leave();
      await network.close();
    });
  }
  const joined = new Promise((resolve) => {
    jest.spyOn(ann.network.overlays, 'memberAt').mockImplementation((_topic, peer) => resolve(peer));
  });
  ann.network.visit('a'.repeat(64), 'memory://bob');
  expect(await joined).toBe(bob.identity.id);
});
