import { expect, jest, test } from '@jest/globals';
import type { Group } from '../../../../src/index.ts';
import { FailureDetector, TICK_MS } from '../../../../src/extensions/groups/presence/failure-detector.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { simulateApp } from '../../../../src/tools/sim/index.ts';
import { idOf } from '../support/members.ts';

const SIGN_MS = 10_000;
const START_MS = 1_700_000_000_000;

/** Devices that hear each other at once, on one clock. */
class Cluster {
  nowMs = START_MS;
  readonly devices: Device[] = [];
  signs = 0;
  isSilent = false;

  constructor(...kinds: readonly ('new' | 'hidden')[]) {
    this.devices = kinds.map((kind, i) => new Device(this, idOf(i + 1), kind));
  }

  /** Each device looks every 5 s, and not all at once. */
  pass(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; this.nowMs += 500)
      for (const [i, device] of this.devices.entries())
        if ((this.nowMs / 500 + i) % (TICK_MS / 500) === 0) device.tick();
  }
}

class Device {
  readonly presence: FailureDetector;
  readonly id: PeerId;
  isGone = false;
  signs = 0;
  /** The longest time without a sign, in ms. */
  silentMs = 0;
  #signedMs = Infinity;
  readonly #cluster: Cluster;
  readonly #kind: string;
  #tickedMs = 0;

  constructor(cluster: Cluster, id: PeerId, kind: string) {
    this.#cluster = cluster;
    this.#kind = kind;
    this.id = id;
    this.presence = new FailureDetector(id);
  }

  sees(other: Device): boolean {
    return this.presence.isOnline(other.id, this.#cluster.nowMs);
  }

  /** The browser fires the timers of a hidden tab once a minute. */
  tick(isWoken = false): void {
    const { nowMs } = this.#cluster;
    const isDue = this.#kind !== 'hidden' || isWoken || nowMs >= this.#tickedMs + 60_000;
    if (this.isGone || !isDue) return;
    this.#tickedMs = nowMs;
    if (!this.#cluster.isSilent) this.presence.active(nowMs);
    if (this.presence.isDue(nowMs)) this.sign();
  }

  sign(): void {
    const { nowMs, devices } = this.#cluster;
    this.signs += 1;
    this.silentMs = Math.max(this.silentMs, nowMs - this.#signedMs);
    this.#signedMs = nowMs;
    const plan = this.presence.next(false, nowMs);
    for (const other of devices) {
      if (other === this || other.isGone) continue;
      const isAsked = other.presence.receive(this.id, { status: null, ...plan }, nowMs);
      if (isAsked) other.sign();
      else if (nowMs >= other.#tickedMs + TICK_MS) other.tick(true);
    }
  }
}

test('of a person with several devices, the one that was heard last says what they show', () => {
  const presence = new FailureDetector(idOf(9));
  const [phone, laptop] = [idOf(1), idOf(2)];
  const shown = (): unknown[] =>
    [
      [phone, laptop],
      [laptop, phone],
    ].map((devices) => presence.statusOf(devices, 3_000)?.status);
  presence.came(phone, { status: 'on the train' }, 1_000);
  presence.came(laptop, { status: 'at work' }, 2_000);
  expect(shown()).toEqual(['at work', 'at work']);
  presence.came(phone, { status: 'at lunch' }, 3_000);
  expect(shown()).toEqual(['at lunch', 'at lunch']);
});

test.each([5, 50, 100])('of %i devices, each hears at most one sign every 2 s, and all stay online', (count) => {
  const cluster = new Cluster(...Array.from({ length: count }, () => 'new' as const));
  cluster.pass(600_000);
  const before = cluster.devices.reduce((sum, { signs }) => sum + signs, 0);
  const [first] = cluster.devices;
  for (let minute = 0; minute < 10; minute += 1) {
    cluster.pass(60_000);
    expect(cluster.devices.every((device) => device === first || first!.sees(device))).toBe(true);
  }
  const signs = cluster.devices.reduce((sum, each) => sum + each.signs, 0) - before;
  // A device looks every 5 s, so its sign may come a little early.
  expect(signs).toBeLessThan(Math.min(300, count * 60) * 1.1);
});

test.each([
  { beside: 'a visible one', others: ['new'], maxSilentMs: 15_000 },
  { beside: 'another hidden one', others: ['hidden'], maxSilentMs: 65_000 },
  { beside: 'many', others: Array.from({ length: 30 }, () => 'new' as const), maxSilentMs: 70_000 },
] as const)('a device with slow timers stays online beside $beside', ({ others, maxSilentMs }) => {
  const cluster = new Cluster('hidden', ...others);
  const [hidden, other] = cluster.devices as [Device, Device];
  cluster.pass(180_000);
  for (let second = 0; second < 300; second += 1) {
    cluster.pass(1_000);
    expect([hidden.sees(other), other.sees(hidden)]).toEqual([true, true]);
  }
  expect(hidden.silentMs).toBeLessThanOrEqual(maxSilentMs);
});

test.each([5, 30])('of %i devices, one that crashes is offline for all after its next sign was due', (count) => {
  const cluster = new Cluster(...Array.from({ length: count }, () => 'new' as const));
  cluster.pass(300_000);
  const [gone, ...others] = cluster.devices as [Device, ...Device[]];
  gone.isGone = true;
  cluster.pass(Math.max(SIGN_MS, 2_000 * count) + 15_000);
  expect(others.filter((device) => device.sees(gone))).toEqual([]);
  expect(others.every((device) => device === others[0] || others[0]!.sees(device))).toBe(true);
});

test('a device whose link ended is asked at once, and stays online if it answers', () => {
  const cluster = new Cluster(...Array.from({ length: 30 }, () => 'new' as const));
  cluster.pass(300_000);
  const [first, there, gone] = cluster.devices as [Device, Device, Device];
  gone.isGone = true;
  for (const { id } of [there, gone]) first.presence.lost(id, cluster.nowMs);
  cluster.pass(15_000);
  expect([first.sees(there), first.sees(gone)]).toEqual([true, false]);
});

test('in a silent group, heartbeats are a minute apart', () => {
  const cluster = new Cluster('new', 'new', 'hidden');
  const [first, ...rest] = cluster.devices as [Device, ...Device[]];
  cluster.pass(60_000);
  cluster.isSilent = true;
  for (let second = 0; second < 600; second += 1) {
    cluster.pass(1_000);
    expect(rest.every((device) => device.sees(first) && first.sees(device))).toBe(true);
  }
  expect(first.silentMs).toBeGreaterThanOrEqual(55_000);
  expect(first.silentMs).toBeLessThanOrEqual(65_000);
});

test('in a silent group, a device whose link ended is offline within two ticks', () => {
  const cluster = new Cluster('new', 'new', 'new');
  const [first, there, gone] = cluster.devices as [Device, Device, Device];
  cluster.isSilent = true;
  cluster.pass(300_000);
  gone.sign();
  gone.isGone = true;
  first.presence.lost(gone.id, cluster.nowMs);
  cluster.pass(2 * TICK_MS);
  expect([first.sees(there), first.sees(gone), there.sees(gone)]).toEqual([true, false, false]);
});

test('a silent group sends few heartbeats, many again after a message, and notices who vanishes', async () => {
  let link = '';
  await using simulation = await simulateApp<Group>({
    people: 3,
    run: async (node, person) => {
      const group = person === 0 ? await node.group('trip') : await node.accept(link);
      if (person === 0) link = await group.invite({ people: 2 });
      return group;
    },
  });
  const [first, second] = simulation.apps as [Group, Group];
  const beats = jest.spyOn(FailureDetector.prototype, 'next');
  const beatsIn = async (ms: number): Promise<number> => {
    beats.mockClear();
    await simulation.pass(ms);
    return beats.mock.calls.length / 3;
  };
  try {
    await simulation.pass(300_000);
    expect(await beatsIn(600_000)).toBeCloseTo(10, -0.5);
    await second.send('hello');
    expect(await beatsIn(50_000)).toBeGreaterThanOrEqual(4);
  } finally {
    beats.mockRestore();
  }
  await simulation.pass(300_000);
  expect(first.people.filter(({ online }) => online)).toHaveLength(3);
  simulation.away([2]);
  await simulation.pass(45_000);
  expect(first.people.filter(({ online }) => online)).toHaveLength(2);
});

test('after its clock was set back, a device still gives signs, and sees who has gone', () => {
  const presence = new FailureDetector(idOf(1));
  presence.next(false, START_MS);
  presence.came(idOf(2), { nextMs: SIGN_MS }, START_MS);
  const nowMs = START_MS - 3_600_000;
  expect(presence.isDue(nowMs)).toBe(true);
  presence.next(false, nowMs);
  expect(presence.isOnline(idOf(2), nowMs + TICK_MS)).toBe(false);
});

test('whoever is cut off sees within 5 s that nobody is here', async () => {
  let link = '';
  await using simulation = await simulateApp<Group>({
    people: 3,
    run: async (node, person) => {
      const group = person === 0 ? await node.group('trip') : await node.accept(link);
      if (person === 0) link = await group.invite({ people: 2 });
      return group;
    },
  });
  const online = (): readonly string[] => simulation.apps[0]!.people.flatMap((one) => (one.online ? one.name : []));
  expect(online()).toHaveLength(3);
  // Whenever it happens between two looks.
  for (const ms of [1_000, 2_700]) {
    await simulation.pass(ms);
    simulation.away([0]);
    await simulation.pass(5_000);
    expect(online()).toEqual(['Person 0']);
    simulation.back();
    await simulation.pass(30_000);
  }
});

test.each([
  ['was asked for', { nextMs: SIGN_MS }],
  ['has the first version', {}],
])('a device that %s goes offline in the usual time, although the clock is set back by hours', (_, said) => {
  const presence = new FailureDetector(idOf(1));
  presence.came(idOf(2), said, START_MS);
  presence.alone(START_MS);
  const nowMs = START_MS - 5 * 3_600_000;
  expect(presence.isOnline(idOf(2), nowMs)).toBe(true);
  expect(presence.isOnline(idOf(2), nowMs + 2.5 * SIGN_MS)).toBe(false);
  expect(presence.isOnline(idOf(2), START_MS)).toBe(false);
});

test('a device watches unless its last heartbeat has `hidden: true`, which a greeting does not undo', () => {
  const [detector, bob] = [new FailureDetector(idOf(1)), idOf(2)];
  expect(detector.isWatching(bob, START_MS)).toBe(false);
  for (const hidden of [true, undefined, true, 'yes']) {
    detector.receive(bob, { nextMs: SIGN_MS, hidden }, START_MS);
    detector.met(bob, null, START_MS);
    expect([detector.isOnline(bob, START_MS), detector.isWatching(bob, START_MS)]).toEqual([true, hidden !== true]);
  }
});

test('only the first heartbeat after a page has hidden is news', () => {
  const detector = new FailureDetector(idOf(1));
  detector.next(true, START_MS);
  expect([detector.setPageHidden(true), detector.setPageHidden(true)]).toEqual([true, false]);
  expect([1, 2].map((count) => detector.next(false, START_MS + count * SIGN_MS))).toMatchObject([
    { isPageHidden: true, isRoutine: false },
    { isPageHidden: true, isRoutine: true },
  ]);
});
