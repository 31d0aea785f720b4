/**
 * Three users of one library count ids, create the same records, fill an empty store, reset it, and are sometimes
 * apart. `SEED` and `RUNS` choose the seeds.
 */
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../src/base/random.ts';
import { stateForm } from '../../src/extensions/replicas/state/state-form.ts';
import { Disk, exchange, OfflineDevice } from '../extensions/replicas/layer/offline-device.ts';
import { withoutAliases, type Loose } from '../extensions/replicas/state/store-device.ts';
import { LIBRARIES, type Board } from './five-libraries.ts';

const [SEED, RUNS] = [Number(process.env['SEED'] ?? 1), Number(process.env['RUNS'] ?? 12)];
const COUNTERS = ['*.*.votes', '*.films.*.votes'];
const countOf = ({ id }: Loose): number => Number(/\d+$/.exec(id)?.[0] ?? 0);
const highest = (cards: Loose[]): number => Math.max(0, ...cards.map(countOf));
const NEXT_IDS = [
  (cards: Loose[]) => highest(cards) + 1,
  (cards: Loose[]) => `card-${highest(cards) + 1}`,
  (cards: Loose[]) => String(highest(cards) + 1),
];

class User {
  readonly board: Board;
  device!: OfflineDevice;
  readonly #form;

  constructor(name: string, board: Board, clock: number) {
    this.board = board;
    this.#form = stateForm(board.store, { state: board.state as never, counters: COUNTERS });
    this.device = new OfflineDevice(name, this.#form, new Disk(), clock);
  }

  /** A logout, and the next login. */
  reset(): void {
    const { name, disk, replica, events } = this.device;
    this.board.reset();
    this.device.save();
    expect(this.board.read()).toEqual({ cards: [], films: {} });
    replica.detach();
    this.device = new OfflineDevice(name, this.#form, disk);
    this.device.events.push(...events);
  }
}

function play(make: () => Board, seed: number): void {
  const random = seededRandom(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  const users = ['ann', 'bob', 'cat'].map((name) => new User(name, make(), random.below(50)));
  const nextId = pick(NEXT_IDS);
  /** What must hold in the end. Each card has a title of its own, and only its author changes or removes it. */
  const [cards, votes] = [new Map<string, boolean>(), new Map<string, number>()];
  let about = 'About';
  for (let turn = 0; turn < 40; turn += 1) {
    const user = pick(users);
    const { board, device } = user;
    const own = board.read().cards.filter(({ title }: Loose) => title.startsWith(device.name));
    const [{ id, title } = {} as Loose, film] = [own.length > 0 ? pick(own) : undefined, pick(['up', 'it', 'jaws'])];
    if (board.read().cards.length === 0)
      board.edit((data) => void (data.cards = ['about', 'help'].map((name) => ({ id: name, title: 'About' }))));
    device.save();
    const add = (): void => {
      cards.set(`${device.name} ${turn}`, false);
      board.edit(
        (data) => void data.cards.push({ id: nextId(data.cards), title: `${device.name} ${turn}`, isDone: false }),
      );
    };
    const vote = (): void => {
      votes.set(film, (votes.get(film) ?? 0) + 1);
      board.edit(({ films }) => void (films[film] = { title: film, votes: (films[film]?.votes ?? 0) + 1 }));
    };
    const finish = (): void => {
      cards.set(title, true);
      board.edit((data) => data.cards.forEach((one: Loose) => one.id === id && (one.isDone = true)));
    };
    const remove = (): void => {
      cards.delete(title);
      board.edit((data) => void (data.cards = data.cards.filter((one: Loose) => one.id !== id)));
    };
    const rename = (): void => {
      about = `Renamed ${turn}`;
      board.edit((data) => void (data.cards.find((one: Loose) => one.id === 'about').title = about));
    };
    const meet = () => device.take(pick(users).device.disk.log);
    const acts = [add, add, add, vote, vote, meet, meet, meet, () => user.reset(), () => device.checkpoint()];
    pick([...acts, ...(id === undefined ? [] : [finish, remove]), ...(device.name === 'ann' ? [rename] : [])])();
    user.device.save();
    const ids = board.read().cards.map((one: Loose) => one.id);
    expect(new Set(ids).size).toBe(ids.length);
  }
  exchange(...users.map(({ device }) => device));
  for (const { board, device } of users) {
    const data = board.read();
    const shown = data.cards.map(({ title, isDone = false }: Loose) => [title, isDone]);
    expect(shown.sort()).toEqual([...cards, [about, false], ['About', false]].sort());
    expect(new Map(Object.values<Loose>(data.films).map((one) => [one.title, one.votes]))).toEqual(votes);
    expect(withoutAliases(data)).toBe(withoutAliases(users[0]!.board.read()));
    expect(device.events.filter(({ name, value }) => name !== 'reset' && value !== 'About')).toEqual([]);
  }
}

test.each(Object.entries(LIBRARIES))('with %s, everybody ends with each card and each vote', (_, make) => {
  for (let seed = SEED; seed < SEED + RUNS; seed += 1)
    try {
      play(make, seed);
    } catch (cause) {
      throw new Error(`SEED=${seed}`, { cause });
    }
});
