import { expect, test } from '@jest/globals';
import type { AgentEvent, Bowl, Effect } from '../../../../src/base/agent.ts';
import type { RumorId } from '../../../../src/base/ids.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { byOrder } from '../../../../src/extensions/replicas/object/call-codec.ts';
import { targetOf } from '../../../../src/extensions/replicas/object/options.ts';
import type { Checkpoint, OrderedCall } from '../../../../src/extensions/replicas/object/replica-log.ts';
import { RollbackReplayObject } from '../../../../src/extensions/replicas/object/rollback-replay-object.ts';

const fold = (sum: number, count: number): number => (sum * 31 + count) % 1_000_003;

/** An order-dependent checksum over a log in RAM. */
class Rig {
  readonly calls: OrderedCall[] = [];
  readonly saved = new Map<string, unknown>();
  readonly events: AgentEvent[] = [];
  readonly bowl = { saved: this.saved, check: (effects: unknown) => effects } as unknown as Bowl;
  replica!: RollbackReplayObject<OrderedCall>;
  sum = 0;
  runs = 0;
  reads = 0;
  before: (count: number) => Promise<void> | void = () => undefined;

  constructor(length: number) {
    for (let at = 1; at <= length; at += 1) this.log(at * 10);
  }

  get expected(): number {
    return this.calls.map(({ count }) => count).reduce(fold, 0);
  }

  add(count: number): unknown {
    this.runs += 1;
    const waiting = this.before(count);
    this.sum = fold(this.sum, count);
    return waiting;
  }

  log(count: number): OrderedCall {
    const call = { count, id: String(this.calls.length), method: 'add' };
    this.calls.splice(this.calls.findLastIndex((other) => byOrder(other, call) < 0) + 1, 0, call);
    return call;
  }

  since(base?: Checkpoint) {
    const later = this.calls.filter((call) => base === undefined || byOrder(call, base.last) > 0);
    if (base !== undefined && base.mark !== this.calls.length - later.length) return undefined;
    const rest = later.values();
    return { length: later.length, [Symbol.iterator]: () => ({ next: () => ((this.reads += 1), rest.next()) }) };
  }

  mark(_last: unknown, later: number): number {
    return this.calls.length - later;
  }

  /** @returns how many methods ran */
  start(hasSnapshot = true): number {
    const snapshot = { save: () => this.sum, load: (sum: number) => (this.sum = sum) };
    const target = targetOf(
      this,
      { add: Number },
      { reset: () => (this.sum = 0), adopt: () => [], ...(hasSnapshot && { snapshot }) },
    );
    this.replica = new RollbackReplayObject(
      target,
      { argumentOf: ({ count }) => count, isMine: ({ count }) => count === 10, idOf: ({ id }) => id as RumorId },
      this,
    );
    this.runs = 0;
    return this.#perform(this.replica.start(this.bowl, () => undefined));
  }

  /** @returns how many methods ran */
  receive(count: number): number {
    this.runs = 0;
    void this.replica.apply(this.log(count));
    return this.#perform(this.replica.isReplayDue ? this.replica.replay(this.bowl) : []);
  }

  #perform(effects: unknown): number {
    for (const effect of effects as Effect[])
      if (effect.type === 'save') this.saved.set(effect.key, effect.value);
      else if (effect.type === 'forget') this.saved.delete(effect.key);
      else if (effect.type === 'report' && effect.report.type === 'event') this.events.push(effect.report.event);
    return this.runs;
  }
}

const failingUpTo = (last: number) => (count: number) => {
  if (count <= last) throw new Error('no');
};

test.each([1, 2, 3])('the object equals a full replay under late calls and restarts (seed %i)', (seed) => {
  const [rig, random] = [new Rig(1_000), seededRandom(seed)];
  rig.start();
  for (let step = 0; step < 200; step += 1) {
    const newest = rig.calls.at(-1)!.count;
    for (let at = 1, more = random.below(40); at <= more; at += 1) rig.receive(newest + at * 10);
    if (random.below(10) === 0) expect(rig.start()).toBeLessThan(1_024);
    rig.receive(Math.max(1, newest - 10 * random.below(2 ** random.below(13))));
    expect(rig.sum).toBe(rig.expected);
  }
});

test.each([20, 100, 1_500, 9_000])('a call that is %i late replays at most three times as many', (distance) => {
  const rig = new Rig(50_000);
  rig.start();
  expect(rig.receive((50_000 - distance) * 10 + 5)).toBeLessThanOrEqual(3 * distance);
  expect(rig.sum).toBe(rig.expected);
  expect(rig.saved.size).toBeLessThanOrEqual(10);
});

test('a replay reads no call ahead', () => {
  const rig = new Rig(100);
  const leads = new Set<number>();
  rig.before = () => void leads.add(rig.reads - rig.runs);
  rig.start();
  expect([...leads]).toEqual([0]);
});

test('a change that no call made gets into no checkpoint', () => {
  const rig = new Rig(1_023);
  rig.start();
  rig.sum += 1;
  rig.receive(99_999);
  expect([rig.start(), rig.sum]).toEqual([0, rig.expected]);
});

test('the next start repairs a checkpoint in which calls threw for a passing reason', () => {
  const rig = new Rig(1_100);
  rig.before = failingUpTo(50);
  rig.start();
  rig.before = failingUpTo(0);
  for (let at = 0; at < 1_000; at += 1) rig.receive(20_000 + at);
  expect([rig.start(), rig.start(), rig.sum]).toEqual([2_100, 52, rig.expected]);
});

test('a checkpoint with calls that always throw is verified once', () => {
  const rig = new Rig(1_100);
  rig.before = failingUpTo(50);
  expect([rig.start(), rig.start(), rig.start()]).toEqual([1_100, 1_100, 76]);
});

test("`call-failed` lists a bounded number of calls, and others' do not displace this device's", () => {
  const rig = new Rig(500);
  rig.before = failingUpTo(Infinity);
  rig.start();
  const { count, calls = [] } = rig.events[0]!;
  expect([count, calls.length, calls[0]?.isMine, calls.at(-1)?.data]).toEqual([500, 101, true, 5_000]);
});

test('a replay that a new call overtakes is abandoned', async () => {
  const rig = new Rig(3);
  rig.start();
  rig.before = () => Promise.resolve();
  await Promise.all([rig.replica.replay(rig.bowl), rig.replica.apply(rig.log(99))]);
  expect(rig.replica.isReplayDue).toBe(true);
});

test.each([
  [1_024, false, ['slow-replay']],
  [1_000, false, []],
  [1_024, true, []],
])('replays of %i calls, with snapshot %s, report %j', (length, hasSnapshot, names) => {
  const rig = new Rig(length);
  rig.start(hasSnapshot);
  rig.receive(5);
  expect(rig.events.map(({ name }) => name)).toEqual(names);
});

test('the snapshots of release 0.3 are dropped', () => {
  const rig = new Rig(10);
  rig.saved.set('/object/snapshot', {}).set('/~/group/snapshot', {});
  expect([rig.start(), rig.saved.size]).toEqual([10, 0]);
});
