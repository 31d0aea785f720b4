/**
 * The figures of `reach`, `absence` and `pass`, with few nodes. For the full size:
 * `hearsay sim reach --nodes 1000 --hops 5` and `hearsay sim pass --nodes 1000 --seed 1`, with seeds up to 10.
 */
import { describe, expect, test } from '@jest/globals';
import { DEFAULT_NODE_LIMITS } from '../../../../src/base/limits.ts';
import { simulate, type FriendGraph } from '../../../../src/tools/sim/index.ts';
import { CircuitRelayNetwork } from '../../../../src/tools/sim/gossip/circuit-relay-network.ts';

const SEED = Number(process.env['SEED'] ?? 7);

describe(`reach, seed ${SEED}`, () => {
  const reach = (more: Parameters<typeof simulate>[1]): ReturnType<typeof simulate<'reach'>> =>
    simulate('reach', { nodes: 240, seed: SEED, messages: 6, hops: 4, ...more });

  // With the reference's rules it is 56 to 95 %, and less in larger worlds.
  test.each([
    { graph: 'small-world' },
    { graph: 'holme-kim', hops: 3 },
    { graph: 'regular', degree: 10, hops: 3 },
    { graph: 'overlay', nodes: 150, hops: 6 },
    { graph: 'holme-kim', nodes: 150, overlay: true, hops: 3 },
  ] as const)('all of the ball, and no more copies than an ordinary flood, %j', (options) => {
    const result = reach(options);
    expect(result.ballShareReached).toBe(1);
    expect(result.payloadCopiesPerNode).toBeLessThanOrEqual(result.floodCopiesPerNode);
    expect(result.controlPerNode).toBeLessThan(4);
  });

  test('the reference misses some of the nodes within `hops`, and sends no headers', () => {
    const result = reach({ relay: 'reference' });
    expect(result.ballShareReached).toBeLessThan(0.97);
    expect(result.controlPerNode).toBe(0);
  });

  test('`reach` accepts a graph as a list of friends', () => {
    const result = reach({ graph: [[1], [0, 2], [1, 3], [2]], hops: 1 });
    expect(result).toMatchObject({ nodes: 4, ballShareReached: 1, payloadCopiesPerNode: 1, floodCopiesPerNode: 1 });
  });

  test('`reach` gives the same run for the same seed', () => {
    const hashes = [SEED, SEED, SEED + 1].map((seed) => reach({ nodes: 50, seed }).traceHash);
    expect(hashes[0]).toBe(hashes[1]);
    expect(hashes[0]).not.toBe(hashes[2]);
  });
});

describe(`absence, seed ${SEED}`, () => {
  test.each([0.05, 0.5])(
    'nodes get what they missed, each message once and in one copy, with a share of %d away',
    (away) => {
      const { missed, missing, repeated, copiesPerMissed } = simulate('absence', {
        nodes: 60,
        seed: SEED,
        messages: 15,
        away,
      });
      expect({ missing, repeated }).toEqual({ missing: 0, repeated: 0 });
      expect(missed).toBeGreaterThan(15 * 60 * away * 0.9);
      expect(copiesPerMissed).toBeGreaterThanOrEqual(1);
      expect(copiesPerMissed).toBeLessThan(1.1);
    },
  );
});

describe(`doors, seed ${SEED}`, () => {
  test('almost all friends link although one in five can be dialled, and most of the others find another relay when some of the relays leave', () => {
    const result = simulate('doors', { nodes: 500, seed: SEED, messages: 2 });
    expect(result.directShare).toBeLessThan(0.45);
    expect(result.linkedShare).toBeGreaterThanOrEqual(0.97);
    expect(result.linkedShareAfterLoss).toBeGreaterThan(0.9);
    expect(result.linkedShareHealed).toBeGreaterThanOrEqual(result.linkedShareAfterLoss);
    expect(result.mebibytesADayBusiest).toBeGreaterThan(result.mebibytesADayMedian);
  });

  test('nobody carries links for more friends than `limits.maxCarried`', () => {
    const star: FriendGraph = [Array.from({ length: 40 }, (_, i) => i + 1), ...Array.from({ length: 40 }, () => [0])];
    const callers = new CircuitRelayNetwork(star, new Set([0]));
    callers.runFor(1_000);
    expect(callers.reservationsAt(0)).toBe(DEFAULT_NODE_LIMITS.maxCarried);
  });
});

describe(`pass, seed ${SEED}`, () => {
  const pass = (more: Parameters<typeof simulate>[1]): ReturnType<typeof simulate<'pass'>> =>
    simulate('pass', { nodes: 60, seed: SEED, messages: 1, ...more });
  // Although one node in five drops rumors that are passed to it.
  const whole = { lossShare: 0, heardShare: 1, ownPalsShareReached: 1 };

  // At full size the limits are 0.15, 0.20 and 60 s. With 108 rumors, the recall varies by 0.035.
  test('stem: no rumor is lost, and spies find an origin little more often than one of them is its neighbour', () => {
    const result = pass({ pass: 'stem', messages: 108 });
    expect(result).toMatchObject(whole);
    expect(result.delayP99Ms).toBeLessThanOrEqual(70_000);
    expect(result.recall).toBeGreaterThan(0.05);
    expect(result.recall).toBeLessThanOrEqual(0.25);
    expect(result.precision).toBeLessThanOrEqual(result.recall);
    expect(result.sharperRecall).toBeLessThanOrEqual(0.25);
    expect(result.identifiedAfterBurst).toBeLessThanOrEqual(0.26);
    // Each epoch has new routes, so a series that spans epochs gives more authors away.
    expect(result.identifiedAfter).toBeGreaterThan(result.identifiedAfterBurst + 0.1);
    expect(result.predecessorIsOrigin).toBeLessThanOrEqual(0.55);
    expect(result.timingRecall).toBeLessThanOrEqual(0.22);
  });

  // If a copy from the proxy never counted as proof, it would be one time in three.
  test('stem: without black holes, an origin hardly ever has to publish its own rumor', () => {
    expect(pass({ pass: 'stem', linked: 1, blackHoles: 0 }).originPublishedShare).toBeLessThan(0.1);
  });

  test('coin: no rumor is lost, but spies find half of the origins from one rumor and almost all from ten', () => {
    const result = pass({ pass: 'coin', nodes: 40 });
    expect(result).toMatchObject(whole);
    // Of so few rumors, it is the slowest one.
    expect(result.delayP99Ms).toBeLessThanOrEqual(90_000);
    expect(result.recall).toBeGreaterThan(0.4);
    expect(result.identifiedAfter).toBeGreaterThan(0.8);
  });

  test('off: spies find all origins', () => {
    expect(pass({ pass: 'off', linked: 1 })).toMatchObject({
      ...whole,
      recall: 1,
      precision: 1,
      identifiedAfter: 1,
      originPublishedShare: 1,
    });
  });

  test('the reference loses rumors to black holes and to loops', () => {
    expect(
      pass({ pass: 'reference', linked: 1, nodes: 150, hops: 2, graph: 'regular', degree: 4 }).lossShare,
    ).toBeGreaterThan(0.08);
    expect(
      pass({
        pass: 'reference',
        graph: 'regular',
        nodes: 3,
        degree: 2,
        hops: 2,
        blackHoles: 0,
        messages: 999,
        linked: 1,
      }).lossShare,
    ).toBeCloseTo(0.125, 1);
  });

  test.each(['coin', 'stem'] as const)('%s: no rumor is lost in a triangle of pals', (mode) => {
    expect(
      pass({ pass: mode, graph: 'regular', nodes: 3, degree: 2, hops: 2, blackHoles: 0, messages: 1_000, linked: 1 }),
    ).toMatchObject(whole);
  });

  // With the reference's rules, 68 to 76 % of them do.
  test.each(['coin', 'stem'] as const)('%s: with 2 hops, all pals of an origin get its rumor', (mode) => {
    expect(pass({ pass: mode, graph: 'regular', nodes: 40, degree: 6, hops: 2, linked: 1 })).toMatchObject(whole);
  });
});
