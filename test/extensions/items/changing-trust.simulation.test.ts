/** Six people publish, edit, withdraw, reply, and change their config and friends, at random. */
import { expect, test } from '@jest/globals';
import { seededRandom, type Random } from '../../../src/base/random.ts';
import { Town, type Lender } from './lenders.ts';

const SEEDS = process.env['SEEDS'] === undefined ? 4 : Number(process.env['SEEDS']);
const STEPS = 80;

interface Offer {
  readonly author: Lender;
  readonly what: string;
  readonly hops: number;
  /** It was made for a label that nobody has. */
  readonly isPrivate: boolean;
}

class Run {
  readonly town = new Town();
  readonly offers = new Map<string, Offer>();
  readonly replies: (readonly [Lender, string])[] = [];
  readonly away = new Set<Lender>();
  all: readonly Lender[] = [];
  readonly #random: Random;
  readonly #configs = new Map<Lender, { hops: number; isPrivate: boolean }>();

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  async step(number: number): Promise<void> {
    const one = this.#pick(this.all);
    if (this.away.delete(one)) return this.town.start(one);
    const other = this.#pick(this.all.filter((each) => each !== one));
    const id = `${one.name} ${this.#random.below(3)}`;
    const kind = this.#random.below(14);
    if (kind < 5) await this.#post(one, id, `v${number}`);
    else if (kind < 7) expect(await one.app.withdraw('offer', id)).toBe(this.offers.delete(id));
    else if (kind === 7) await this.configure(one, 1 + this.#random.below(3), this.#random.below(2) === 0);
    else if (kind === 8) await one.app.configure({ hear: this.#pick(['mutuals', { label: 'family' }] as const) });
    else if (kind === 9 && !this.away.has(other)) await this.town.befriend(one, other);
    else if (kind === 10) await one.node.pals.part(other.node.id);
    else if (kind === 11) await this.#reply(one, `r${number}`);
    else if (kind === 12 && this.away.add(one)) await this.town.stop(one);
  }

  async configure(one: Lender, hops: number, isPrivate: boolean): Promise<void> {
    this.#configs.set(one, { hops, isPrivate });
    await one.app.configure({ hops, tell: isPrivate ? { label: 'family' } : 'mutuals' });
  }

  /** The offers that are within their hops of this person, and within their author's present `hops`. */
  dueAt(one: Lender): readonly string[] {
    const distances = new Map([[one, 0]]);
    for (const [near, distance] of distances)
      for (const next of this.all)
        if (!distances.has(next) && near.node.pals.mutuals().includes(next.node.id)) distances.set(next, distance + 1);
    const isDue = ({ author, hops, isPrivate }: Offer): boolean =>
      (distances.get(author) ?? Infinity) <= (isPrivate ? 0 : Math.min(hops, this.#configs.get(author)?.hops ?? hops));
    return [...this.offers.values()].filter(isDue).map(({ what }) => what);
  }

  async #post(author: Lender, id: string, what: string): Promise<void> {
    const { hops = 2, isPrivate = false } = this.#configs.get(author) ?? {};
    await author.post(id, what);
    this.offers.set(id, { author, what, hops, isPrivate: isPrivate || this.offers.get(id)?.isPrivate === true });
  }

  async #reply(one: Lender, text: string): Promise<void> {
    const item = one.app.items('offer').find(({ isMine }) => !isMine);
    if (item === undefined) return;
    await one.app.reply(item.address, 'answer', text);
    this.replies.push([this.all.find(({ node }) => node.id === item.by)!, text]);
  }

  #pick<T>(all: readonly T[]): T {
    return all[this.#random.below(all.length)]!;
  }
}

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'with seed %i, nobody shows a stale item or lacks a due one, and every reply arrives',
  async (seed) => {
    const run = new Run(seed);
    const { town } = run;
    run.all = await town.line(['A', 'B', 'C', 'D', 'E', 'F']);
    for (let number = 0; number < STEPS; number += 1) {
      await run.step(number);
      if (number % 2 === 0) await town.pass(500);
    }
    for (const one of run.away) await town.start(one);
    await town.pass(300_000);
    const current = [...run.offers.values()];
    const mayShow = (one: Lender, text: string): boolean =>
      current.some(({ what, author, isPrivate }) => what === text && (!isPrivate || author === one));
    expect(run.all.flatMap((one) => one.shown.filter((what) => !mayShow(one, what)))).toEqual([]);
    expect(run.replies.filter(([author, text]) => !author.letters.includes(text)).map(([, text]) => text)).toEqual([]);
    for (const one of run.all) await one.app.configure({ hear: 'mutuals', tell: 'mutuals' });
    await town.pass(60_000);
    expect(run.all.flatMap((one) => run.dueAt(one).filter((what) => !one.shown.includes(what)))).toEqual([]);
    expect(run.all.flatMap((one) => one.shown.filter((what) => !mayShow(one, what)))).toEqual([]);
  },
);
