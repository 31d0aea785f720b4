/** Members who only meet at a keeper find each other again after any absence. */
import { afterEach, expect, test } from '@jest/globals';
import { createNode, type Group, type HearsayNode } from '../../../../../src/index.ts';
import { ManualClock } from '../../../../support/clock.ts';
import { befriend, newRemains, TestNetwork, type Remains } from '../../../../support/nodes.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
type Name = 'Cat' | 'Ann' | 'Bob';

const running = new Set<HearsayNode>();
afterEach(async () => {
  for (const node of running) await node.close();
  running.clear();
});

/** Cat keeps for the group of Ann and Bob. Time only passes when nothing is under way. */
class Village {
  readonly #clock = new ManualClock();
  readonly #network = new TestNetwork();
  readonly #remains = new Map<Name, Remains>();

  async found(friendsOfCat: readonly Name[]): Promise<void> {
    const [cat, Ann, Bob] = [await this.#start('Cat'), await this.#start('Ann'), await this.#start('Bob')];
    for (const name of friendsOfCat) await this.#until(befriend(cat, name === 'Ann' ? Ann : Bob));
    const trip = await Ann.group('trip');
    await this.#until(Bob.accept(await trip.invite()));
    await trip.send('hello');
    await this.#pass(30_000);
    for (const node of [Ann, Bob]) await this.#stop(node);
  }

  /** @returns the texts that the member has afterwards */
  async visit(name: Name, afterDays: number, text: string): Promise<readonly string[]> {
    this.#clock.advance(afterDays * DAY_MS);
    const node = await this.#start(name);
    const trip: Group<string> = await node.group<string>('trip');
    await this.#pass(15_000);
    await trip.send(text);
    await this.#pass(15_000);
    const texts = trip.history.map(({ data }) => data);
    await this.#stop(node);
    return texts;
  }

  async #start(name: Name): Promise<HearsayNode> {
    const remains = this.#remains.get(name) ?? newRemains(name);
    this.#remains.set(name, remains);
    const transports = [this.#network.memory.transport(name)];
    const node = await createNode({ ...remains, name, transports, clock: this.#clock, direct: false });
    running.add(node);
    return node;
  }

  async #stop(node: HearsayNode): Promise<void> {
    running.delete(node);
    await this.#until(node.close());
  }

  async #pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 1_000) {
      await this.#idle();
      this.#clock.advance(1_000);
    }
    await this.#idle();
  }

  async #until(promise: Promise<unknown>): Promise<void> {
    const state = { isOver: false };
    const over = promise.finally(() => (state.isOver = true));
    for (await this.#idle(); !state.isOver; await this.#idle()) this.#clock.advance(10);
    await over;
  }

  async #idle(): Promise<void> {
    for (let quiet = 0; quiet < 20; quiet += 1) {
      const { traffic } = this.#network;
      await new Promise((resolve) => setImmediate(resolve));
      if (this.#network.traffic !== traffic) quiet = 0;
    }
  }
}

/** Each visits three times, a day apart. Then both have to have everything. */
async function expectHealed(village: Village, earlier: readonly string[]): Promise<void> {
  for (const round of [1, 2, 3]) for (const name of ['Bob', 'Ann'] as const) await village.visit(name, 1, name + round);
  for (const name of ['Bob', 'Ann'] as const)
    expect(await village.visit(name, 1, 'bye')).toEqual(expect.arrayContaining([...earlier, 'Bob1', 'Ann1', 'Bob3']));
}

test.each<{ friends: readonly Name[] }>([{ friends: ['Ann', 'Bob'] }, { friends: ['Ann'] }])(
  'Bob returns 34 days after Ann made a secret, and the group is one again (friends of the keeper: $friends)',
  async ({ friends }) => {
    const village = new Village();
    await village.found(friends);
    for (const [i, days] of [16, 16, 14, 14].entries()) await village.visit('Ann', days, `alone ${i}`);
    await village.visit('Bob', 6, 'back');
    await expectHealed(village, ['alone 0', 'alone 3', 'back']);
  },
);

test('Ann and Bob take turns that are 100 days apart, and then the group is one again', async () => {
  const village = new Village();
  await village.found(['Ann', 'Bob']);
  for (const turn of [1, 2])
    for (const name of ['Ann', 'Bob'] as const) await village.visit(name, 100, `${name} ${turn}`);
  await expectHealed(village, ['Ann 1', 'Bob 1', 'Ann 2', 'Bob 2']);
});
