import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { draw, type HostPlan, type Kind, type Plan, type Step } from './plan.ts';
import { openReach, type ReachPool } from './reach-pool.ts';

const SEEDS = Array.from({ length: 200 }, (_, at) => at + 1);

let pool: ReachPool;
beforeAll(async () => {
  pool = await openReach(fileURLToPath(new URL('../../../../../', import.meta.url)));
});
afterAll(() => pool.close());

test.each(SEEDS)('in network %i, whoever the manual connects gets a line', async (seed) => {
  expect((await pool.run(draw(seed))).outcome).toMatchObject({ violation: undefined });
});

test('the seeds draw partitions, and release 0.11 as a user, a member and a relay', () => {
  const plans = SEEDS.map(draw);
  const earlier = plans.flatMap(({ hosts }) => hosts.filter(({ isEarlier }) => isEarlier));
  expect(new Set(earlier.map(({ server }) => server))).toEqual(new Set([undefined, 'node', 'relay']));
  expect(plans.filter(({ steps }) => steps.some((step) => step.do === 'partition')).length).toBeGreaterThan(20);
});

test('the oracle imports only the types of the plan', () => {
  const source = readFileSync(new URL('oracle.ts', import.meta.url), 'utf8');
  expect(source.match(/^import .*$/gm)).toEqual([expect.stringMatching(/^import type .* from '\.\/plan\.ts';$/)]);
});

const SERVER = { name: 'S', kind: 'public', site: 0, dns: 's.example', bootstrap: [] } as const;
const MEMBER: HostPlan = { ...SERVER, server: 'node', listen: 'wildcard', announces: true, topics: { app: 'both' } };
const RELAY: HostPlan = { ...SERVER, server: 'relay', topics: {} };

const user = (name: string, kind: Kind, site: number, more: Partial<HostPlan> = {}): HostPlan => ({
  ...{ name, kind, site, bootstrap: ['S'], topics: { app: 'both' } },
  ...more,
});
const arrive = ({ name: host }: HostPlan): Step[] => [
  { do: 'start', host },
  { do: 'open', host },
  { do: 'wait', ms: 3_000 },
];

/** Runs a written plan, which must hold. @returns its log */
async function logOf(hosts: readonly HostPlan[], steps: readonly Step[]): Promise<readonly string[]> {
  const plan: Plan = { seed: 1, setUp: 'members', latencyMs: 20, hosts, steps: [...steps, { do: 'check' }] };
  const { outcome } = await pool.run({ ...plan, isLogged: true });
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

test.each(['both', 'tell'] as const)(
  '40 pages wait at a node that then opens their app with the way %s',
  async (way) => {
    const topics = { app: way === 'tell' ? 'hear' : 'both' } as const;
    const users = Array.from({ length: 40 }, (_, at) => user(`U${at}`, 'page', 1 + at, { topics }));
    const steps: Step[] = [{ do: 'start', host: 'S' }, ...users.flatMap(arrive), { do: 'open', host: 'S' }];
    const log = await logOf([{ ...MEMBER, topics: { app: way } }, ...users], steps);
    expect(log.filter((line) => line.includes(' S {"type":"neighbor-up"'))).toHaveLength(40);
  },
);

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
  ])('room mates meet beside twenty other rooms if $who runs 0.11', async ({ earlier }) => {
    const hosts = [RELAY, ...others, ann, bob].map((host) => ({ ...host, isEarlier: host.name === earlier }));
    const log = await logOf(hosts, [...hosts.flatMap(arrive), { do: 'wait', ms: 15_000 }]);
    expect([hasMet(log, 'Ann'), hasMet(log, 'Bob')]).toEqual([true, true]);
  });

  test('a page of 0.11 gets into a room whose pages all have enough neighbours', async () => {
    const mates = [1, 2, 3, 4].map((at) => user(`M${at}`, 'page', 100 + at));
    const hosts = [RELAY, ...others, ...mates, { ...bob, isEarlier: true }];
    expect(hasMet(await logOf(hosts, [...hosts.flatMap(arrive), { do: 'wait', ms: 15_000 }]), 'Bob')).toBe(true);
  });

  test("room mates meet although the earlier one's line stalls as the later one arrives", async () => {
    const steps: Step[] = [...[RELAY, ann].flatMap(arrive), { do: 'stall', host: 'Ann' }, ...arrive(bob)];
    const log = await logOf([RELAY, ann, bob], steps);
    expect(log.some((line) => line.includes(' Bob {"type":"dial-failed"'))).toBe(true);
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
