/** Groups read the messages of a frame as a batch, and send receipts without signatures. Whole nodes, in memory. */
import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, expect, jest, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { primitives } from '../../../../src/base/crypto/index.ts';
import type { Group, HearsayNode } from '../../../../src/index.ts';
import { RUMORS_PATH } from '../../../../src/marks/reserved-paths.ts';
import { MessageRouter } from '../../../../src/network/peers/wire/message-router.ts';
import { RECEIPT } from '../../../../src/extensions/groups/broadcast/receipt-records.ts';
import { Friends, history, people } from '../support/friends.ts';
import { ManualClock } from '../../../support/clock.ts';
import { PREVIOUS, versionOf } from '../../../support/version.ts';

const { createIdentity } = await versionOf(PREVIOUS);
const { startNode } = await versionOf(PREVIOUS, 'node/node');
const oldNodes: HearsayNode[] = [];
afterEach(async () => {
  delete primitives().ed25519Preverify;
  jest.restoreAllMocks();
  await Promise.all(oldNodes.splice(0).map((node) => node.close()));
});

/** One group whose clock only moves in {@link Trip.pass}. */
class Trip {
  readonly #friends = new Friends();
  readonly #clock = new ManualClock(Date.now());
  readonly groups: Group<string>[] = [];

  async add(version: 'current' | typeof PREVIOUS): Promise<Group<string>> {
    const [name, clock, [first]] = [`n${this.groups.length}`, this.#clock, this.groups];
    const node = version === PREVIOUS ? await this.#oldNode(name) : await this.#friends.node(name, { clock });
    const group = await (first === undefined ? node.group<string>('trip') : node.accept<string>(await first.invite()));
    this.groups.push(group);
    for (const each of this.groups) await people(each, ({ length }) => length === this.groups.length);
    await this.pass(2);
    return group;
  }

  async pass(seconds: number): Promise<void> {
    for (let step = 0; step < 4 * seconds; step += 1) {
      await this.quiet();
      this.#clock.advance(250);
    }
    await this.quiet();
  }

  /** Waits until no frame has moved for many turns. */
  async quiet(): Promise<void> {
    for (let traffic = -1; traffic !== this.#friends.network.traffic;) {
      traffic = this.#friends.network.traffic;
      for (let i = 0; i < 30; i += 1) await turn();
    }
  }

  async #oldNode(name: string): Promise<HearsayNode> {
    const transports = [this.#friends.network.memory.transport(name)];
    const options = { name, transports, clock: this.#clock, listen: `memory://${name}` };
    oldNodes.push(await startNode({ ...options, identity: createIdentity(), store: new MemoryLevel() }));
    return oldNodes.at(-1)!;
  }
}

const textsOf = (group: Group<string>): string[] => group.history.map(({ data }) => data);

test('1,000 messages sent in one turn reach all members in order while the clock stands still', async () => {
  const trip = new Trip();
  for (let i = 0; i < 3; i += 1) await trip.add('current');
  const burst = Array.from({ length: 1_000 }, (_, i) => `${i}`);
  await Promise.all(burst.map((text) => trip.groups[0]!.send(text)));
  await trip.quiet();
  for (const group of trip.groups) expect(textsOf(group)).toEqual(burst);
});

test.each([
  ['current', PREVIOUS, 'current', PREVIOUS],
  [PREVIOUS, 'current', PREVIOUS, 'current'],
] as const)('members on %s, %s, %s and %s get every message, and every author all receipts', async (...versions) => {
  const trip = new Trip();
  for (const version of versions) await trip.add(version);
  // Lone messages, a run in one frame, and more than an Ack covers.
  for (const count of [1, 1, 5, 200, 200]) {
    for (const [i, group] of trip.groups.entries())
      await Promise.all(Array.from({ length: count }, (_, n) => group.send(`${n} of ${count} by ${i}`)));
    await trip.pass(3);
    for (const group of trip.groups) {
      expect(textsOf(group)).toEqual(textsOf(trip.groups[0]!));
      const reached = group.history.filter(({ from }) => from.me).map(({ reached = [] }) => reached.length);
      expect(new Set(reached)).toEqual(new Set([3]));
    }
  }
  expect(textsOf(trip.groups[0]!)).toHaveLength(4 * 407);
});

test('a message waits for its pre-verification, and not behind a later poke of its author', async () => {
  const trip = new Trip();
  const [ann, bob] = [await trip.add('current'), await trip.add('current')];
  const pending: (() => void)[] = [];
  primitives().ed25519Preverify = () => new Promise((resolve) => pending.push(resolve));
  await ann.send('one');
  await trip.quiet();
  expect(textsOf(bob)).toEqual([]);
  for (const resolve of pending) resolve();
  await history(bob, ({ length }) => length === 1);
  await ann.send('two');
  await trip.quiet();
  expect(textsOf(bob)).toEqual(['one']);
  // The summary of new shared data goes to each neighbour as a poke.
  ann.share('list', { summary: () => 1, lacks: () => false, missing: () => undefined, merge: () => false });
  await trip.quiet();
  expect(textsOf(bob)).toEqual(['one', 'two']);
});

test('a truncated receipt is refused on arrival, also behind a frame that awaits its pre-verification', async () => {
  const watch = jest.spyOn(MessageRouter.prototype, 'watch');
  const trip = new Trip();
  const [ann] = [await trip.add('current'), await trip.add('current')];
  primitives().ed25519Preverify = () => new Promise(() => undefined);
  await ann.send('one');
  await trip.quiet();
  const annId = ann.people.find(({ me }) => me)!.id;
  const [, , , watcher] = watch.mock.calls.findLast(([peer, , path]) => peer === annId && path === RUMORS_PATH)!;
  expect(() => watcher.rumors(Uint8Array.of(RECEIPT, 0, 0, 0, 1, 0, 0, 0, 0))).toThrow('malformed receipt');
});
