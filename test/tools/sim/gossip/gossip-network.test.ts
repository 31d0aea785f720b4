/** The simulated world, with our rules and with the reference's. */
import { describe, expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/random.ts';
import type { FriendGraph } from '../../../../src/tools/sim/gossip/friend-graph-models.ts';
import type { SimulatedRumor } from '../../../../src/tools/sim/gossip/simulated-rumor.ts';
import { GossipNetwork, type GossipNetworkOptions } from '../../../../src/tools/sim/gossip/gossip-network.ts';
import { gossipConfig, type GossipConfig } from '../../../../src/wrapper/config.ts';

const CHAIN: FriendGraph = [[1], [0, 2], [1, 3], [2]];
const TRIANGLE: FriendGraph = [
  [1, 2],
  [0, 2],
  [0, 1],
];

function worldOf(
  targets: FriendGraph,
  config: Partial<GossipConfig> | ((node: number) => Partial<GossipConfig>),
  more: Partial<GossipNetworkOptions> = {},
): GossipNetwork {
  const of = typeof config === 'function' ? config : (): Partial<GossipConfig> => config;
  return new GossipNetwork({
    targets,
    latency: () => 50,
    random: seededRandom(more.isReference === true ? 2 : 1),
    config: (node) => gossipConfig(of(node), 15),
    ...more,
  });
}

const reference = { isReference: true };
const heardBy = (world: GossipNetwork, rumor: SimulatedRumor): number[] =>
  Array.from({ length: world.size }, (_, node) => node).filter((node) => node !== rumor.origin && rumor.isWith(node));

function said(world: GossipNetwork, origin: number): SimulatedRumor {
  const rumor = world.publish(origin);
  world.runFor(300_000);
  return rumor;
}

describe('a world', () => {
  test.each([1, 2, 3])('with hops %i a rumor goes that far along a chain, with one copy per link', (hops) => {
    const world = worldOf(CHAIN, { hops });
    const rumor = said(world, 0);
    expect(heardBy(world, rumor)).toEqual([1, 2, 3].slice(0, hops));
    expect(rumor.delayMs(hops)).toBe(50 * hops);
    expect([rumor.payloads, rumor.headers, rumor.publishers]).toEqual([hops, 0, [0]]);
  });

  test('each person has their own policy, and both sides of a link must agree', () => {
    // Only 1 added a friend: 0.
    const world = worldOf([[], [0], []], (node) =>
      node === 0 ? { hear: 'mutuals', tell: 'anybody' } : { hear: 'targets', tell: 'mutuals' },
    );
    expect(world.audiences()).toEqual([[1], [], []]);
    expect(heardBy(world, said(world, 0))).toEqual([1]);
    expect(heardBy(world, said(world, 1))).toEqual([]);
  });

  // test/rules.md#longer-reach
  test('a quick copy with few hops does not shorten the reach of a slow one', () => {
    // The detour 0-1-2 is quicker than the link 0-2.
    const slow = (a: number, b: number): number => (Math.min(a, b) === 0 && Math.max(a, b) === 2 ? 200 : 10);
    const links: FriendGraph = [[1, 2], [0, 2], [0, 1, 3], [2, 4], [3]];
    const world = worldOf(links, { hops: 3 }, { latency: slow });
    expect(heardBy(world, said(world, 0))).toEqual([1, 2, 3, 4]);
  });

  test('spies note where they first got a rumor, and black holes drop only rumors that are passed to them', () => {
    const spied = worldOf(CHAIN, { hops: 3 }, { spies: new Set([2]) });
    expect(said(spied, 0).firstSpied).toEqual({ from: 1, to: 2 });
    const holed = worldOf([[1], [0, 2], [1]], { hops: 3, pass: 'stem' }, { blackHoles: new Set([1]) });
    const rumor = said(holed, 0);
    expect(rumor.stem).toEqual([{ from: 0, to: 1 }]);
    // After the embargo the origin publishes it, and the black hole relays it.
    expect([rumor.publishers, heardBy(holed, rumor)]).toEqual([[0], [1, 2]]);
    expect(rumor.delayMs(1)).toBeGreaterThan(5_000);
  });

  test('no agent gets a rumor twice, and the same seed gives the same run', () => {
    const runs = [1, 1, 2].map((seed) => {
      const world = worldOf(TRIANGLE, { hops: 4, pass: true }, { random: seededRandom(seed) });
      for (let n = 0; n < 50; n += 1) said(world, n % 3);
      expect(world.repeats).toBe(0);
      return world.trace.toString();
    });
    expect(runs[0]).toBe(runs[1]);
    expect(runs[0]).not.toBe(runs[2]);
  });
});

describe('the reference, for comparison', () => {
  test('in the reference the first copy wins', () => {
    const slow = (a: number, b: number): number => (Math.min(a, b) === 0 && Math.max(a, b) === 2 ? 200 : 10);
    const world = worldOf([[1, 2], [0, 2], [0, 1, 3], [2, 4], [3]], { hops: 3 }, { latency: slow, ...reference });
    expect(heardBy(world, said(world, 0))).toEqual([1, 2, 3]);
  });

  test('in the reference a rumor also goes back to its sender', () => {
    expect(said(worldOf(CHAIN, { hops: 3 }, reference), 0).payloads).toBe(1 + 2 + 2);
  });

  test('in the reference a triangle of pals loses one rumor in eight', () => {
    const world = worldOf(TRIANGLE, { hops: 2, pass: true }, reference);
    const rumors = Array.from({ length: 2_000 }, (_, n) => said(world, n % 3));
    expect(rumors.filter(({ publishers }) => publishers.length === 0).length / 2_000).toBeCloseTo(0.125, 1);
    expect(rumors.some(({ publishers }) => publishers.length === 0)).toBe(true);
  });

  test('the reference believes a proxy that drops the rumor', () => {
    const world = worldOf([[1], [0]], { hops: 2, pass: true }, { blackHoles: new Set([1]), ...reference });
    const lost = Array.from({ length: 100 }, () => said(world, 0)).filter(({ publishers }) => publishers.length === 0);
    expect(lost.length).toBeGreaterThan(25);
  });
});
