import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import type { Agent, Effect, FactEffect } from '../../../../src/base/agent.ts';
import { listOf } from '../../../../src/base/effect-guards.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { keeperAgent } from '../../../../src/extensions/keepers/server/keeper-agent.ts';
import { keeperDisk, keeperForMembers } from '../../../../src/extensions/keepers/server/keeper-database-adapter.ts';
import type { KeeperStoreLimits } from '../../../../src/extensions/keepers/server/keeper-stores.ts';
import { hashOfItem } from '../../../../src/extensions/keepers/server/item-hash.ts';
import { nonceOf } from '../../../../src/extensions/keepers/server/redaction-proof.ts';
import type { MailboxItem, Put, KeeperStoreState } from '../../../../src/extensions/keepers/wire.ts';
import { nodeLimits } from '../../../../src/base/limits.ts';
import { openStore } from '../../../../src/store/open-store.ts';
import type { Store } from '../../../../src/store/store.ts';
import { spawnFixture } from '../../../support/child.ts';
import { filesWith } from '../../../support/raw-files.ts';
import { bowlOf, CHAIN, FRIEND, itemNumber, STORE } from './fixtures/items.ts';

const STRANGER = '0'.repeat(64) as PeerId;
const DAY_MS = 86_400_000;
const ended: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0).reverse()) await end();
});

async function tempDir(): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-keep-'));
  ended.push(() => rm(dir, { recursive: true }));
  return dir;
}

/** A keeper on a disk, and what it answers. */
class Keeper {
  readonly #agent: Agent;
  nowMs = Date.now();

  private constructor(agent: Agent) {
    this.#agent = agent;
  }

  static async open(dir: string, limits: Partial<KeeperStoreLimits> = {}): Promise<{ keeper: Keeper; store: Store }> {
    const store = await openStore({ dir }, nodeLimits(), Date.now);
    ended.push(() => store.close());
    const agent = keeperAgent({ disk: keeperDisk(store), isFriend: (peer) => peer === FRIEND, limits });
    const keeper = new Keeper(agent);
    await agent.onLoad!(bowlOf(FRIEND));
    return { keeper, store };
  }

  get kept(): unknown {
    return this.#agent.onPeek!('/', bowlOf(FRIEND));
  }

  async poke(mark: string, data: unknown, src: PeerId = FRIEND): Promise<string | undefined> {
    const effects = listOf((await this.#agent.onPoke!({ mark, data }, bowlOf(src, this.nowMs))) as Effect[]);
    return effects.find((effect) => effect.type === 'refuse')?.reason;
  }

  async watch(path: string, src: PeerId = FRIEND): Promise<readonly unknown[]> {
    const effects = listOf((await this.#agent.onWatch!(path, bowlOf(src, this.nowMs))) as Effect[]);
    return effects.map((effect) => (effect.type === 'fact' ? (effect as FactEffect).data : effect));
  }

  leave(path: string): void {
    void this.#agent.onLeave!(path, bowlOf(FRIEND, this.nowMs));
  }

  async tidy(): Promise<void> {
    await this.#agent.onWake!('/tidy', bowlOf(FRIEND, this.nowMs));
  }

  async chain(storeId: string = STORE, chain: string = CHAIN): Promise<KeeperStoreState['chains'][string] | undefined> {
    const [state] = (await this.watch(`/shelf/${storeId}`)) as [KeeperStoreState];
    return state.chains[chain];
  }
}

function put(number: number, given: Partial<Put> = {}): Put {
  const after = number === 1 ? '' : hashOfItem(itemNumber(number - 1));
  const item = itemNumber(number);
  return {
    shelf: STORE,
    chain: CHAIN,
    after,
    item,
    summary: Uint8Array.of(number),
    mark: `${number}`,
    whole: 0,
    ...given,
  };
}

test('a keeper that was killed in a write has a whole chain, with everything that it accepted', async () => {
  const dir = await tempDir();
  const fixture = spawnFixture('extensions/keepers/server/fixtures/put-loop', [dir]);
  let accepted = 0;
  while (accepted < 300) expect(await fixture.next()).toBe((accepted += 1));
  await fixture.kill();
  const { keeper } = await Keeper.open(dir);
  const [number = 0, tip, mark] = (await keeper.chain())!;
  expect(number).toBeGreaterThanOrEqual(accepted);
  expect([tip, mark]).toEqual([hashOfItem(itemNumber(number)), `${number}`]);
  const items: Uint8Array[] = [];
  while (items.length < number) {
    const [...found] = await keeper.watch(`/shelf/${STORE}/${CHAIN}/${items.length}`);
    expect(found.pop()).toBe(items.length + found.length);
    items.push(...(found as Uint8Array[]));
  }
  expect(items.map(hashOfItem)).toEqual(items.map((_, i) => hashOfItem(itemNumber(i + 1))));
  expect(await keeper.watch(`/shelf/${STORE}/${CHAIN}`)).toEqual([itemNumber(number).slice(0, 100)]);
  expect(await keeper.poke('put', put(number + 1))).toBeUndefined();
});

test('only friends can begin a store, and whoever knows it can use it', async () => {
  const { keeper } = await Keeper.open(await tempDir());
  expect(await keeper.poke('put', put(1), STRANGER)).toBe('forbidden');
  expect(await keeper.poke('put', put(1))).toBeUndefined();
  expect(await keeper.poke('put', put(2), STRANGER)).toBeUndefined();
  expect(await keeper.watch(`/shelf/${STORE}/${CHAIN}/1`, STRANGER)).toEqual([itemNumber(2), 2]);
  expect(keeper.kept).toMatchObject({ friends: 1, shelves: 1 });
});

test('members use a store that their group has at one of them, and nobody else does, whoever knows it', async () => {
  const store = await openStore({ dir: await tempDir() }, nodeLimits(), Date.now);
  ended.push(() => store.close());
  const agent = keeperForMembers(store, { mayUse: (peer, storeId) => peer === FRIEND && storeId === STORE });
  await agent.onLoad!(bowlOf(FRIEND));
  expect(agent.open).toEqual({ pokes: ['put'], paths: ['/shelf'] });
  const answers = [FRIEND, STRANGER].map(async (peer) => [
    await agent.onPoke!({ mark: 'put', data: put(1) }, bowlOf(peer)),
    await agent.onWatch!(`/shelf/${STORE}`, bowlOf(peer)),
    await agent.onWatch!(`/shelf/${STORE}/${CHAIN}/0`, bowlOf(peer)),
  ]);
  const [friend, stranger] = await Promise.all(answers);
  const types = (effects: unknown): unknown => listOf(effects as Effect[]).map(({ type }) => type);
  expect(friend!.map(types)).toEqual([['fact'], ['fact'], ['fact', 'fact']]);
  expect(stranger).toEqual(Array(3).fill({ type: 'refuse', reason: 'forbidden' }));
});

test('a put after another item than the last one is refused, as are all in a closed store', async () => {
  const { keeper } = await Keeper.open(await tempDir());
  await keeper.poke('put', put(1));
  expect(await keeper.poke('put', put(1))).toBe('behind');
  expect(await keeper.poke('put', put(3))).toBe('behind');
  await keeper.poke('close', STORE);
  expect(await keeper.poke('put', put(2))).toBe('closed');
  expect(await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`)).toEqual([itemNumber(1), 1]);
});

test.each([
  ['put', {}],
  ['put', put(1, { shelf: 'x' })],
  ['put', put(1, { item: new Uint8Array(33_000) })],
  ['put', put(1, { summary: new Uint8Array(31_000) })],
  ['close', 7],
  ['release', 7],
  ['took', 'all'],
  ['post', { to: 'nobody', bytes: new Uint8Array(1), shelf: '' }],
  ['post', { to: STRANGER, bytes: new Uint8Array(4_097), shelf: '' }],
])('a `%s` of another form is refused (%#)', async (mark, data) => {
  const { keeper } = await Keeper.open(await tempDir());
  expect(await keeper.poke(mark, data)).toBe('bad-form');
});

test('items that a newer one replaces stay for a day, so nobody can empty a store', async () => {
  const { keeper } = await Keeper.open(await tempDir());
  for (const number of [1, 2]) await keeper.poke('put', put(number));
  await keeper.poke('put', put(3, { whole: 1 }));
  expect(await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`)).toHaveLength(4);
  keeper.nowMs += DAY_MS - 1_000;
  await keeper.tidy();
  expect(await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`)).toHaveLength(4);
  keeper.nowMs += 2_000;
  await keeper.tidy();
  expect(await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`)).toEqual([itemNumber(3), 3]);
  expect(await keeper.chain()).toEqual([3, hashOfItem(itemNumber(3)), '3', itemNumber(3).length, false]);
});

test('a store goes that nobody has used for a month, also from the disk', async () => {
  const dir = await tempDir();
  const { keeper, store } = await Keeper.open(dir);
  await keeper.poke('put', put(1));
  keeper.nowMs += 20 * DAY_MS;
  await keeper.watch(`/shelf/${STORE}`);
  await keeper.watch(`/shelf/${STORE}/${CHAIN}`);
  keeper.leave(`/shelf/${STORE}/${CHAIN}`);
  // A member who is online all the time follows it on one link.
  keeper.nowMs += 40 * DAY_MS;
  await keeper.tidy();
  keeper.leave(`/shelf/${STORE}`);
  keeper.nowMs += 20 * DAY_MS;
  await keeper.tidy();
  expect(keeper.kept).toMatchObject({ shelves: 1 });
  keeper.nowMs += 11 * DAY_MS;
  await keeper.tidy();
  expect(keeper.kept).toEqual({ friends: 0, shelves: 0, bytes: 0 });
  expect((await store.readAgent('hearsay/kept'))?.saved).toEqual(new Map());
});

test('past the quota, an upload is refused, and the chain keeps its oldest items, also after a restart', async () => {
  const dir = await tempDir();
  const limits = { maxBytes: 100_000 };
  const { keeper, store } = await Keeper.open(dir, limits);
  let taken = 0;
  while ((await keeper.poke('put', put(taken + 1))) === undefined && taken < 30) taken += 1;
  expect(await keeper.poke('put', put(taken + 1))).toBe('full');
  const { bytes } = keeper.kept as { bytes: number };
  expect(bytes).toBeLessThanOrEqual(100_000);
  expect(bytes).toBeGreaterThan(60_000);
  expect((await keeper.chain())![4]).toBe(false);
  const found = await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`);
  expect([found[0], found.at(-2)]).toEqual([itemNumber(1), itemNumber(taken)]);
  await store.close();
  const again = await Keeper.open(dir, limits);
  expect(again.keeper.kept).toEqual(keeper.kept);
  expect(await again.keeper.chain()).toEqual(await keeper.chain());
});

test('a member who fills a store pushes out no items of the others', async () => {
  const { keeper } = await Keeper.open(await tempDir(), { maxBytes: 300_000 });
  for (let number = 1; number <= 10; number += 1) await keeper.poke('put', put(number));
  const { length } = await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`);
  for (let i = 10; i < 60; i += 1) await keeper.poke('put', put(1, { chain: `${i}`.repeat(8) }), STRANGER);
  expect((keeper.kept as { bytes: number }).bytes).toBeGreaterThan(250_000);
  expect(await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`)).toHaveLength(length);
});

test('a sealed box waits for its receiver alone, who takes it out', async () => {
  const dir = await tempDir();
  const { keeper, store } = await Keeper.open(dir);
  const bytes = Uint8Array.of(1, 2, 3);
  expect(await keeper.poke('post', { to: STRANGER, bytes, shelf: '' })).toBeUndefined();
  expect(await keeper.poke('post', { to: FRIEND, bytes, shelf: STORE }, STRANGER)).toBe('forbidden');
  await keeper.poke('put', put(1));
  expect(await keeper.poke('post', { to: FRIEND, bytes, shelf: STORE }, STRANGER)).toBeUndefined();
  expect(await keeper.watch(`/letters/${STRANGER}`, FRIEND)).toEqual([{ type: 'refuse', reason: 'no-such-path' }]);
  await store.close();
  const { keeper: later } = await Keeper.open(dir);
  const [box] = (await later.watch(`/letters/${STRANGER}`, STRANGER)) as [MailboxItem];
  expect(box).toEqual({ number: expect.any(Number), by: FRIEND, bytes });
  await later.poke('took', [box.number], FRIEND);
  expect(await later.watch(`/letters/${STRANGER}`, STRANGER)).toHaveLength(1);
  await later.poke('took', [box.number], STRANGER);
  expect(await later.watch(`/letters/${STRANGER}`, STRANGER)).toEqual([]);
  expect(await later.watch(`/letters/${FRIEND}`)).toHaveLength(1);
});

test('a sealed box waits for years, and its receiver may answer it without knowing a store', async () => {
  const { keeper } = await Keeper.open(await tempDir());
  const answer = { to: FRIEND, bytes: Uint8Array.of(2), shelf: STORE };
  await keeper.poke('post', { to: STRANGER, bytes: Uint8Array.of(1), shelf: '' });
  keeper.nowMs += 1_000 * DAY_MS;
  await keeper.tidy();
  await keeper.poke('took', [7], STRANGER);
  expect(await keeper.poke('post', answer, STRANGER)).toBe('forbidden');
  const [box] = (await keeper.watch(`/letters/${STRANGER}`, STRANGER)) as [MailboxItem];
  await keeper.poke('took', [box.number], STRANGER);
  expect(await keeper.poke('post', answer, STRANGER)).toBeUndefined();
});

test('only the uploader replaces an item, also in a closed store, and only by one of the same length', async () => {
  const dir = await tempDir();
  const { keeper, store } = await Keeper.open(dir);
  const salt = 'a'.repeat(32);
  const [before, item] = [Uint8Array.from([...nonceOf(FRIEND, salt), ...randomBytes(36)]), new Uint8Array(48).fill(7)];
  await keeper.poke('put', put(1, { item: before }));
  await keeper.poke('close', STORE);
  const state = await keeper.chain();
  const replacement = { shelf: STORE, chain: CHAIN, number: 1, salt, item };
  expect([
    await keeper.poke('replace', replacement, STRANGER),
    await keeper.poke('replace', { ...replacement, salt: 'b'.repeat(32) }),
    await keeper.poke('replace', { ...replacement, number: 2 }),
    await keeper.poke('replace', { ...replacement, item: item.subarray(1) }),
    await keeper.poke('replace', { ...replacement, number: 'one' }),
  ]).toEqual(['not-yours', 'not-yours', 'not-yours', 'bad-form', 'bad-form']);
  expect(filesWith(dir, before)).not.toEqual([]);
  expect(await keeper.poke('replace', replacement)).toBeUndefined();
  const [found] = (await keeper.watch(`/shelf/${STORE}/${CHAIN}/0`)) as [Uint8Array];
  expect([Uint8Array.from(found), await keeper.chain()]).toEqual([item, state]);
  await store.close();
  expect(filesWith(dir, before)).toEqual([]);
});

test.each(['released', 'expired'])("the bytes of a file that is %s leave the keeper's files", async (how) => {
  const dir = await tempDir();
  const { keeper, store } = await Keeper.open(dir);
  const item = Uint8Array.from(randomBytes(48));
  await keeper.poke('put', put(1, { chain: '0'.repeat(16), item }));
  expect(filesWith(dir, item)).not.toEqual([]);
  keeper.nowMs += 31 * DAY_MS;
  await (how === 'released' ? keeper.poke('release', STORE) : keeper.tidy());
  await store.close();
  expect(filesWith(dir, item)).toEqual([]);
});
