/**
 * Three to five devices type, drag, undo and revert, with restarts, checkpoints, partitions, skewed clocks and an
 * author whom one of them does not hear. `SEED` and `RUNS` choose the seeds.
 */
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/random.ts';
import { textOf } from '../../../../src/extensions/replicas/layer/values.ts';
import { firstOrFurther } from '../../../support/nightly.ts';
import { merged, StoreDevice, type Edit, type Loose } from './store-device.ts';

const [SEED, RUNS] = [Number(process.env['SEED'] ?? 1), Number(process.env['RUNS'] ?? 8)];
const SEEDS = firstOrFurther(Array.from({ length: RUNS }, (_, n) => SEED + n));
const INITIAL = { body: '', notes: [], done: [], likes: 0 };
const RULES = { text: ['body', '*.*.body'], counters: ['likes'] };

class History {
  readonly all: StoreDevice[];
  /** Each character is typed once, so a lost one and a doubled one both show. */
  readonly typed = new Set<string>();
  readonly cut = new Set<string>();
  readonly below: (bound: number) => number;
  #ids = 0;

  constructor(seed: number, size?: number) {
    const random = seededRandom(seed);
    this.below = (bound) => random.below(bound);
    const names = [...'abcde'].slice(0, size ?? 3 + this.below(3));
    this.all = names.map((name) => new StoreDevice(name, INITIAL, { ...RULES, clock: this.below(30) }));
  }

  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!;
  }

  readonly type: Edit = (holder) => {
    const units = [...holder.body];
    const added = Array.from({ length: this.below(4) }, () => {
      const unit = String.fromCodePoint((this.below(4) ? 0x4e00 : 0x20000) + this.typed.size);
      return (this.typed.add(unit), unit);
    });
    const [at, count] = [this.below(units.length + 1), this.below(3) ? 0 : this.below(4)];
    for (const unit of units.splice(at, count, ...added)) this.cut.add(unit);
    holder.body = units.join('');
  };

  readonly edit: Edit = (s) => {
    const [from, to] = [this.pick([s.notes, s.done]), this.pick([s.notes, s.done])];
    const [at, place, act] = [this.below(from.length + 1), this.below(to.length + 1), this.below(9)];
    const note = from[at];
    if (act === 0) s.likes += 1;
    else if (act === 1) this.type(s);
    else if (note === undefined) to.splice(place, 0, { id: `the-note-${(this.#ids += 1)}`, body: '', x: 0, tags: [] });
    else if (act === 2) from.splice(at, 1);
    else if (act === 3) to.splice(place, 0, ...from.splice(at, 1));
    else if (act === 4) note.x = this.below(100);
    else if (act === 5) note.tags.splice(this.below(3), this.below(2), `tag ${(this.#ids += 1)}`);
    else this.type(note);
  };

  /** Exchanges, checkpoints and restarts. Until the end, `b` does not hear `a`. */
  disturb(one: StoreDevice): void {
    const act = this.below(8);
    const heard = this.pick(this.all).disk.log.filter(({ by }) => one.name !== 'b' || by !== 'a');
    if (act < 5) one.take(heard.slice(0, heard.length - this.below(3)), true);
    else if (act === 5) one.checkpoint();
    else {
      const before = textOf(one.value);
      expect(textOf(one.save().value)).toBe(before);
      if (act === 6) return;
      const again = new StoreDevice(one.name, INITIAL, { ...RULES, disk: one.disk });
      expect(textOf(again.value)).toBe(before);
      this.all[this.all.indexOf(one)] = again;
    }
  }

  async run(act: (one: StoreDevice) => unknown): Promise<Loose> {
    for (let turn = 0; turn < 150; turn += 1)
      if (this.below(5) < 2) this.disturb(this.pick(this.all));
      else await act(this.pick(this.all));
    const state = merged(...this.all, new StoreDevice('newcomer', INITIAL));
    expect(this.all.flatMap((one) => one.told('call-failed'))).toEqual([]);
    return state;
  }

  /** The store shows its author exactly the edit. */
  hold(one: StoreDevice, edit: Edit): void {
    let expected = '';
    one.hold((s) => (edit(s), (expected = textOf(s))), this.below(1_000));
    expect(textOf(one.value)).toBe(expected);
  }

  async revert({ past }: StoreDevice): Promise<void> {
    const changes = await past.history();
    if (changes.length > 0) await past.revert(this.pick(changes).id);
  }
}

const sorted = (units: Iterable<string>): string => [...units].sort().join('');

test.each(SEEDS)('the text has each character that nobody cut, once, in its author’s order (SEED=%i)', async (seed) => {
  const [history, seen] = [new History(seed), [] as string[]];
  const { body } = await history.run((one) => {
    history.hold(one, history.type);
    if (one.name === 'a' && one.disk.log.every(({ by }) => by === 'a')) seen.push(one.value.body);
  });
  expect(sorted(body)).toBe(sorted([...history.typed].filter((unit) => !history.cut.has(unit))));
  const common = (a: string, b: string) => [...a].filter((unit) => b.includes(unit)).join('');
  for (const text of seen) expect(common(body, text)).toBe(common(text, body));
});

test.each(SEEDS)('others’ undo, redo and revert lose and double no character of `c` (SEED=%i)', async (seed) => {
  const [history, hers] = [new History(seed), new Set<string>()];
  const { body } = await history.run(async (one) => {
    const [act, known] = [one.name === 'c' ? 0 : history.below(6), history.typed.size];
    if (act < 3) history.hold(one, history.type);
    else if (act < 5) one.past[history.pick(['undo', 'undo', 'redo'] as const)]();
    else {
      const own = (await one.past.history()).filter(({ by }) => by !== 'c');
      if (own.length > 0) await one.past.revert(history.pick(own).id);
    }
    if (one.name === 'c') for (const unit of [...history.typed].slice(known)) hers.add(unit);
  });
  expect(sorted(body)).toBe(sorted(new Set<string>(body)));
  expect([...hers].filter((unit) => !history.cut.has(unit) && !body.includes(unit))).toEqual([]);
});

test.each(SEEDS)('a board converges under all edits, undo, redo and revert (SEED=%i)', async (seed) => {
  const history = new History(seed);
  const { body, notes, done } = await history.run((one) => {
    const act = history.below(10);
    if (act < 6) return history.hold(one, history.edit);
    return act === 9 ? history.revert(one) : one.past[act === 8 ? 'redo' : 'undo']();
  });
  for (const text of [body, ...[...notes, ...done].map((note) => note.body)])
    expect(sorted(text)).toBe(sorted(new Set<string>(text)));
});

test.each(SEEDS)('alone, undo and redo pass through exactly the earlier states (SEED=%i)', (seed) => {
  const history = new History(seed, 1);
  const [one, states] = [history.all[0]!, [textOf(INITIAL)]];
  for (let turn = 0; turn < 80; turn += 1) {
    one.hold(history.edit, 1_000);
    if (textOf(one.value) !== states.at(-1)) states.push(textOf(one.value));
    if (history.below(3) === 0) one.save();
    if (history.below(9) === 0) one.checkpoint();
  }
  const walk = (direction: 'undo' | 'redo'): string[] => {
    const passed = [textOf(one.value)];
    while (one.past[direction]()) passed.push(textOf(one.value));
    return passed;
  };
  expect([walk('undo').reverse(), walk('redo'), walk('undo').reverse()]).toEqual([states, states, states]);
  expect(one.events).toEqual([]);
});
