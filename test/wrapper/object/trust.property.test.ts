/** Seeded histories of changing trust, against a model of who must have each call, and who may. */
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/random.ts';
import type { Random } from '../../../src/base/random.ts';
import { Timed } from '../../groups/support/timed.ts';
import { Friend, numbered } from './friend.ts';

const SEEDS = Array.from({ length: Number(process.env['HISTORIES'] ?? 6) }, (_, i) => i + 1);

interface Made {
  readonly items: readonly string[];
  readonly by: Person;
  /** `undefined` for everybody. */
  readonly audience: readonly Person[] | undefined;
}

class Person extends Friend {
  hops = 2;
  pins = false;
  isOnline = true;
  tellsOnlyFamily = false;
  readonly friends = new Set<Person>();
  readonly family = new Set<Person>();
  readonly blocked = new Set<Person>();
  /** The hops of each call. The bounds differ since the seen-set may recall those of a dropped copy. */
  readonly must = new Map<Made, number>();
  readonly may = new Map<Made, number>();
  readonly recalled = new Map<Made, number>();

  tells(other: Person): boolean {
    return (this.tellsOnlyFamily ? this.family : this.friends).has(other) && !this.blocked.has(other);
  }

  offer(to: Person, bound: 'must' | 'may'): void {
    if (!this.isOnline || !to.isOnline || this.hops === 0 || !this.tells(to) || to.blocked.has(this)) return;
    for (const [made, left] of this[bound]) {
      const { by, audience } = made;
      if (left === 0 || this.blocked.has(by) || (by === this && audience?.includes(to) === false)) continue;
      let hops = to.hops === 0 ? 0 : Math.min(left, by === this ? this.hops : left) - 1;
      if (bound === 'may') to.recalled.set(made, (hops = Math.max(hops, to.recalled.get(made) ?? 0)));
      if (!to.blocked.has(by) || to[bound].has(made)) to[bound].set(made, Math.max(hops, to[bound].get(made) ?? 0));
    }
  }
}

type Step = (one: Person, other: Person, random: Random) => Promise<unknown>;

const call: Step = (one, _, random) => {
  // Large calls fill segments, which need cursors.
  const items = numbered(`${random.below(2 ** 30)}-`, ...((random.below(3) === 0 ? [5, 60_000] : [1]) as [number]));
  const made = { items, by: one, audience: one.pins ? [...one.friends].filter((to) => one.tells(to)) : undefined };
  for (const bound of [one.must, one.may]) bound.set(made, one.hops);
  return one.add(...items);
};

const STEPS: Readonly<Record<string, Step>> = {
  call,
  'call again': call,
  restart: (one) => one.start(),
  stop(one) {
    one.isOnline = false;
    return one.device.stop();
  },
  hops: (one, _, random) => one.do(one.app.configure({ hops: (one.hops = random.below(4)) })),
  tell(one) {
    one.tellsOnlyFamily = !one.tellsOnlyFamily;
    return one.do(one.app.configure({ tell: one.tellsOnlyFamily ? { label: 'family' } : 'mutuals' }));
  },
  async meet(one, other) {
    if (one.friends.has(other)) {
      one.family.add(other);
      await one.do(one.pals.meet(other.id, ['family']));
    } else if (other.isOnline) await befriend(one, other);
  },
  block(one, other, random) {
    const [blocked] = one.blocked;
    if (blocked !== undefined && one.blocked.delete(blocked)) return one.do(one.pals.unblock(blocked.id));
    const forget = random.below(2) === 0;
    one.blocked.add(other);
    for (const bound of forget ? [one.must, one.may] : [])
      for (const made of bound.keys()) if (made.by === other) bound.delete(made);
    return one.do(one.pals.block(other.id, { forget }));
  },
};

function befriend(one: Person, other: Person): Promise<void> {
  one.friends.add(other);
  other.friends.add(one);
  return one.befriend(other);
}

function faultsOf({ items, must, may, events }: Person): readonly string[] {
  const itemsOf = (bound: Person['may']): string[] => [...bound.keys()].flatMap((made) => made.items);
  const allowed = itemsOf(may);
  return [
    ...itemsOf(must).flatMap((item) => (items.includes(item) ? [] : `lacks ${item.trim()}`)),
    ...items.flatMap((item, at) => (allowed.includes(item) && items.indexOf(item) === at ? [] : `has ${item.trim()}`)),
    ...events.flatMap(({ name, reason }) => (name === 'failed' ? `failed: ${reason}` : [])),
  ];
}

test.each(SEEDS)(
  'each object has the calls that it is due, and no others (seed %i)',
  async (seed) => {
    const [world, random, all, history] = [new Timed(), seededRandom(seed), new Array<Person>(), new Array<string>()];
    while (all.length < 4) {
      const one = new Person(world);
      one.pins = random.below(3) === 0;
      await one.start({ hops: one.hops, pinAudience: one.pins });
      if (all.length > 0) await befriend(one, all.at(-1)!);
      all.push(one);
    }
    const steps = Object.entries(STEPS);
    while (history.length < 60) {
      const a = random.below(4);
      const b = (a + 1 + random.below(3)) % 4;
      const [name, step] = all[a]!.isOnline ? steps[random.below(steps.length)]! : ['start', STEPS['restart']!];
      all[a]!.isOnline = true;
      await step(all[a]!, all[b]!, random);
      history.push(`${a} ${name} ${name === 'hops' ? all[a]!.hops : b}`);
      for (let hop = 0; hop < 3; hop += 1)
        for (const from of all)
          for (const to of all) for (const bound of ['must', 'may'] as const) from.offer(to, bound);
      const faults = all.flatMap((one, at) => faultsOf(one).map((fault) => `${at} ${fault}`));
      expect(faults.length === 0 ? '' : `${faults.join(', ')} after ${history.join(', ')}`).toBe('');
    }
  },
  120_000,
);
