import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { firstOrFurther } from '../../support/nightly.ts';
import { draw, type HostPlan, type Step } from './plan.ts';
import { openReach, type ReachPool } from './reach-pool.ts';
import { arrive, MEMBER, planOf, RELAY, user, WRITTEN } from './written-plans.ts';

const SEEDS = Array.from({ length: 200 }, (_, at) => at + 1);

let pool: ReachPool;
beforeAll(async () => {
  pool = await openReach(fileURLToPath(new URL('../../../', import.meta.url)));
});
afterAll(() => pool.close());

test.each(firstOrFurther(SEEDS, 40))('in network %i, whoever the manual connects gets a line', async (seed) => {
  const { outcome } = await pool.run(draw(seed));
  expect(outcome).toBeDefined();
  expect(outcome?.violation).toBeUndefined();
});

test('the seeds draw partitions, and the previous release as a user, a member and a relay', () => {
  const plans = SEEDS.map(draw);
  const earlier = plans.flatMap(({ hosts }) => hosts.filter(({ isEarlier }) => isEarlier));
  expect(new Set(earlier.map(({ server }) => server))).toEqual(new Set([undefined, 'node', 'relay']));
  expect(plans.filter(({ steps }) => steps.some((step) => step.do === 'partition')).length).toBeGreaterThan(20);
});

test('the seeds draw rooms of members alone, and beside nodes without presence and of the previous release', () => {
  const rooms = SEEDS.map((seed) => draw(seed).hosts.filter(({ topics }) => topics['app0'] === 'both'));
  const mixes = rooms
    .filter((hosts) => hosts.some(({ hasPresence }) => hasPresence))
    .map((hosts) => `${hosts.some(({ hasPresence }) => !hasPresence)} ${hosts.some(({ isEarlier }) => isEarlier)}`);
  expect(mixes).toEqual(expect.arrayContaining(['false false', 'true false', 'false true']));
});

test.each(['oracle.ts', 'author-order.ts', 'member-lists.ts', 'direct-messages.ts'])(
  'the oracle %s imports only the types of the plan',
  (file) => {
    const imports = readFileSync(new URL(file, import.meta.url), 'utf8').match(/^import .*$/gm) ?? [];
    expect(imports.filter((line) => !/^import type .* from '\.\/plan\.ts';$/.test(line))).toEqual([]);
  },
);

/** Runs a written plan, which must hold. @returns its log */
async function logOf(hosts: readonly HostPlan[], steps: readonly Step[]): Promise<readonly string[]> {
  const { outcome } = await pool.run({ ...planOf(hosts, steps), isLogged: true });
  expect(outcome?.violation).toBeUndefined();
  return outcome?.lines ?? [];
}

// test/rules.md#leaves
test.each([
  { kind: 'ipv6', fromSeconds: 0 },
  { kind: 'firewalled', fromSeconds: 120 },
] as const)('eight $kind users of one member evict nobody after $fromSeconds s', async ({ kind, fromSeconds }) => {
  const hosts = [MEMBER, ...Array.from({ length: 8 }, (_, at) => user(`U${at}`, kind, 1 + at))];
  const log = await logOf(hosts, [...hosts.flatMap(arrive), { do: 'wait', ms: 400_000 }]);
  expect(log.filter((line) => line.includes('"evicted"') && parseFloat(line) >= fromSeconds)).toEqual([]);
});

test.each(Object.entries(WRITTEN))('whoever the manual connects gets a line in the plan %s', async (_, plan) => {
  const { outcome } = await pool.run(plan);
  expect(outcome?.violation).toBeUndefined();
  expect(outcome?.duties).toBeGreaterThan(0);
});

describe('pages at a relay', () => {
  const others = Array.from({ length: 20 }, (_, at) =>
    user(`O${at}`, 'page', 10 + at, { topics: { [`app${at}`]: 'both' } }),
  );
  const [ann, bob] = [user('Ann', 'page', 1), user('Bob', 'page', 2)];
  const hasMet = (log: readonly string[], name: string): boolean =>
    log.some((line) => line.includes(` ${name} {"type":"neighbor-up"`));

  // test/rules.md#introductions
  test('a page links to no page of another room', async () => {
    const hosts = [RELAY, ...others, ann, bob];
    const log = await logOf(hosts, hosts.flatMap(arrive));
    expect(log.filter((line) => /^\S+ (Ann|Bob) .*"peer":"O/.test(line))).toEqual([]);
  });

  test.each([
    { who: 'the earlier page', earlier: 'Ann' },
    { who: 'the later page', earlier: 'Bob' },
    { who: 'the relay', earlier: 'S' },
  ])('room mates meet beside twenty other rooms if $who runs the previous release', async ({ earlier }) => {
    const hosts = [RELAY, ...others, ann, bob].map((host) => ({ ...host, isEarlier: host.name === earlier }));
    const log = await logOf(hosts, [...hosts.flatMap(arrive), { do: 'wait', ms: 15_000 }]);
    expect([hasMet(log, 'Ann'), hasMet(log, 'Bob')]).toEqual([true, true]);
  });

  test('a page of the previous release gets into a room whose pages all have enough neighbours', async () => {
    const mates = [1, 2, 3, 4].map((at) => user(`M${at}`, 'page', 100 + at));
    const hosts = [RELAY, ...others, ...mates, { ...bob, isEarlier: true }];
    expect(hasMet(await logOf(hosts, [...hosts.flatMap(arrive), { do: 'wait', ms: 15_000 }]), 'Bob')).toBe(true);
  });

  test("a page's wait, its dials and the relay's bytes do not depend on other rooms", async () => {
    const measure = async (pages: number) =>
      (await pool.run({ seed: 1, pages, rooms: pages / 5, gapMs: 10_000 / pages, afterMs: 10_000 })).figures!;
    const [few, many] = [await measure(10), await measure(100)];
    expect(many).toMatchObject({ leftOut: 0, dials: { most: 4 } });
    expect(many.waitMs.most).toBeLessThanOrEqual(1_500);
    expect(many.relayBytesPerPage / few.relayBytesPerPage).toBeLessThan(1.5);
  });
});
