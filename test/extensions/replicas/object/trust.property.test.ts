/**
 * Seeded histories of changing trust over weeks, against a model of who must have each call of an object or a store
 * and each note of an agent, and who may. The two bounds differ where the seen-set may recall the hops of a dropped
 * copy, and for notes that arrive at `hops: 0`.
 */
import { afterEach, expect, jest, test } from '@jest/globals';
import { seededRandom, type Random } from '../../../../src/base/random.ts';
import {
  defineMarks,
  save,
  withGossip,
  type Agent,
  type GossipApp,
  type SharingOptions,
} from '../../../../src/index.ts';
import { CallLog } from '../../../../src/extensions/replicas/object/call-log.ts';
import { firstOrFurther } from '../../../support/nightly.ts';
import { Timed } from '../../groups/support/timed.ts';
import { Friend, numbered } from './friend.ts';

const [FIRST, LAST = FIRST] = (process.env['SEEDS'] ?? '1-6').split('-').map(Number) as [number, number?];
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, i) => FIRST + i);
const MAX_PEOPLE = 8;
const DAY_MS = 86_400_000;

const marks = defineMarks({ note: String });
/** Saves its notes, and offers them to each subscriber. They have no author, so a block only stops their sender. */
const board: Agent = {
  onPoke: ({ data }) => [save(String(data), true), marks.invent('note', String(data))],
  onAgent(wire, sign) {
    const heard = marks.heard(wire, sign);
    return heard && save(heard.data as string, true);
  },
  onWatch: (_path, { saved }) => [...saved.keys()].map((text) => marks.answer('note', text)),
  onPeek: (_path, { saved }) => [...saved.keys()],
};

interface Made {
  readonly items: readonly string[];
  /** `undefined` for a note. */
  readonly by?: Person;
  /** `undefined` for everybody. */
  readonly audience?: readonly Person[] | undefined;
}

class Person extends Friend {
  board!: GossipApp;
  hops = 2;
  pins = false;
  isStore = false;
  isOnline = true;
  tellsOnlyFamily = false;
  readonly friends = new Set<Person>();
  readonly family = new Set<Person>();
  readonly blocked = new Set<Person>();
  /** The hops of each call. The bounds differ since the seen-set may recall those of a dropped copy. */
  readonly must = new Map<Made, number>();
  readonly may = new Map<Made, number>();
  readonly recalled = new Map<Made, number>();
  readonly spent = new Set<Made>();

  async boot(): Promise<void> {
    await this.start({ hops: 2, pinAudience: this.pins, isStore: this.isStore });
    const running = this.device.node.run('board', withGossip(board, { marks, hops: 2 }));
    await this.do(running.then((app) => (this.board = app)));
    this.board.events$.subscribe((event) => this.events.push(event));
  }

  configure(change: Pick<SharingOptions, 'hops' | 'tell'>): Promise<void> {
    return this.do(Promise.all([this.app.configure(change), this.board.configure(change)]));
  }

  tells(other: Person): boolean {
    return (this.tellsOnlyFamily ? this.family : this.friends).has(other) && !this.blocked.has(other);
  }

  offer(to: Person, bound: 'must' | 'may'): void {
    if (!this.isOnline || !to.isOnline || this.hops === 0 || !this.tells(to) || to.blocked.has(this)) return;
    for (const [made, left] of this[bound]) {
      const { by, audience } = made;
      if (left === 0 || this.blocked.has(by!) || (by === this && audience?.includes(to) === false)) continue;
      to.take(made, to.hops === 0 ? 0 : Math.min(left, by === this ? this.hops : left) - 1, bound);
    }
  }

  take(made: Made, offered: number, bound: 'must' | 'may'): void {
    let hops = offered;
    const had = this[bound].get(made);
    if (bound === 'may') this.recalled.set(made, (hops = Math.max(hops, this.recalled.get(made) ?? 0)));
    // An agent does not ask again for a note that came during a pause.
    if (bound === 'must' && made.by === undefined && this.hops === 0 && (had ?? 0) === 0) this.spent.add(made);
    if (bound === 'must' && this.spent.has(made)) hops = 0;
    if (!this.blocked.has(made.by!) || had !== undefined) this[bound].set(made, Math.max(hops, had ?? 0));
  }
}

type Step = (one: Person, other: Person, random: Random, world: Timed, all: Person[]) => Promise<unknown>;

const call: Step = (one, _, random) => {
  // Large calls fill segments, which need cursors.
  const items = numbered(`${random.below(2 ** 30)}-`, ...((random.below(3) === 0 ? [5, 60_000] : [1]) as [number]));
  return write(one, items);
};

const STEPS: Readonly<Record<string, Step>> = {
  call,
  'call again': call,
  note(one, _, random) {
    const made = { items: [`note-${random.below(2 ** 30)}`] };
    for (const bound of [one.must, one.may]) bound.set(made, one.hops);
    return one.do(one.board.poke('add', made.items[0]));
  },
  async days(_one, _other, random, world, all) {
    const online = all.filter(({ isOnline }) => isOnline);
    for (const one of online) await one.device.stop();
    world.time.jump([1, 3, 8, 16][random.below(4)]! * DAY_MS);
    for (const one of online) await one.boot();
  },
  restart: (one) => one.boot(),
  stop(one) {
    one.isOnline = false;
    return one.device.stop();
  },
  hops: (one, _, random) => one.configure({ hops: (one.hops = random.below(4)) }),
  tell(one) {
    one.tellsOnlyFamily = !one.tellsOnlyFamily;
    return one.configure({ tell: one.tellsOnlyFamily ? { label: 'family' } : 'mutuals' });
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

/** Only a node that lacks most of a log takes whole pages. It gets them from a friend who has just filled a segment. */
const newcomer: Step = async (one, other, random, world, all) => {
  if (all.length === MAX_PEOPLE) return;
  await write(one, numbered(`${random.below(2 ** 30)}-`, 5, 60_000));
  spread(all);
  const late = new Person(world);
  late.isStore = true;
  await late.boot();
  all.push(late);
  if (random.below(2) === 0) {
    late.blocked.add(other);
    await late.do(late.pals.block(other.id));
  }
  await befriend(late, one);
};

function write(one: Person, items: readonly string[]): Promise<void> {
  const made = { items, by: one, audience: one.pins ? [...one.friends].filter((to) => one.tells(to)) : undefined };
  for (const bound of [one.must, one.may]) bound.set(made, one.hops);
  return one.add(...items);
}

function spread(all: readonly Person[]): void {
  for (let hop = 0; hop < 3; hop += 1)
    for (const from of all) for (const to of all) for (const bound of ['must', 'may'] as const) from.offer(to, bound);
}

async function befriend(one: Person, other: Person): Promise<void> {
  if (other.blocked.has(one)) {
    await expect(one.befriend(other)).rejects.toThrow('does not know this invite');
    // The one who blocks can still add the other.
    return one.blocked.has(other) ? undefined : befriend(other, one);
  }
  one.friends.add(other);
  other.friends.add(one);
  return one.befriend(other);
}

function faultsOf({ items: calls, board, must, may, events, isOnline }: Person): readonly string[] {
  if (!isOnline) return [];
  const items = [...calls, ...(board.peek('/') as string[])];
  const itemsOf = (bound: Person['may']): string[] => [...bound.keys()].flatMap((made) => made.items);
  const allowed = itemsOf(may);
  return [
    ...itemsOf(must).flatMap((item) => (items.includes(item) ? [] : `lacks ${item.trim()}`)),
    ...items.flatMap((item, at) => (allowed.includes(item) && items.indexOf(item) === at ? [] : `has ${item.trim()}`)),
    ...events.flatMap(({ name, reason }) => (name === 'failed' ? `failed: ${reason}` : [])),
  ];
}

afterEach(() => void jest.restoreAllMocks());

test.each(firstOrFurther(SEEDS).flatMap((seed) => ['object', 'store'].map((form) => [form, seed] as const)))(
  'each node has the calls and notes that it is due, and no others (%s, seed %i)',
  async (form, seed) => {
    const pages = jest.spyOn(CallLog.prototype, 'appendAll');
    const [world, random, all, history] = [new Timed(), seededRandom(seed), new Array<Person>(), new Array<string>()];
    while (all.length < 4) {
      const one = new Person(world);
      one.pins = random.below(3) === 0;
      one.isStore = form === 'store';
      await one.boot();
      if (all.length > 0) await befriend(one, all.at(-1)!);
      all.push(one);
    }
    const steps = Object.entries(form === 'store' ? { ...STEPS, newcomer, 'newcomer again': newcomer } : STEPS);
    while (history.length < 60) {
      const a = random.below(all.length);
      const b = (a + 1 + random.below(all.length - 1)) % all.length;
      const [name, step] = all[a]!.isOnline ? steps[random.below(steps.length)]! : ['start', STEPS['restart']!];
      all[a]!.isOnline = true;
      await step(all[a]!, all[b]!, random, world, all);
      history.push(`${a} ${name} ${name === 'hops' ? all[a]!.hops : b}`);
      spread(all);
      const faults = all.flatMap((one, at) => faultsOf(one).map((fault) => `${at} ${fault}`));
      expect(faults.length === 0 ? '' : `${faults.join(', ')} after ${history.join(', ')}`).toBe('');
    }
    expect(pages.mock.calls.length > 0).toBe(form === 'store');
  },
);
