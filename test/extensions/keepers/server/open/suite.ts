/** The rules of a keeper for anybody, on any database. Each test ends with a recount of the totals and indexes. */
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { INTRODUCE } from '../../../../../src/extensions/keepers/outbox-wire.ts';
import { hashOfItem } from '../../../../../src/extensions/keepers/server/item-hash.ts';
import { copyDatabase } from '../../../../../src/extensions/keepers/server/open/copy-database.ts';
import { claim } from '../../../../../src/extensions/keepers/server/open/header.ts';
import { nonceOf } from '../../../../../src/extensions/keepers/server/redaction-proof.ts';
import { FILE_CHAIN, type KeeperStoreState } from '../../../../../src/extensions/keepers/wire.ts';
import { bytesOf, textOf, under, type KeeperDatabase } from '../../../../../src/store/keeper/keeper-database.ts';
import { ALWAYS, entriesUnder, type CreateDatabase } from './storage/compliance.ts';
import { openEmbedded, viewOf } from './storage/embedded.ts';
import { CHAIN } from '../fixtures/items.ts';
import { until } from '../../../../support/until.ts';
import { ANN, BOB, expectExactBooks, FLOOD, Instance, ITEM, NONE, peer, SIZES, storeOf } from './harness.ts';
import { outboxes } from './outbox-suite.ts';
import { pushes } from './push-suite.ts';

const PATH = `/shelf/${storeOf(ANN)}`;
const AWAY = new Error('away');
const stateIn = (facts: readonly { data: unknown }[]) => (facts.at(-1)!.data as KeeperStoreState).chains[CHAIN];

/** Two instances on one database. */
let keeper: Instance;
let other: Instance;
let database: KeeperDatabase;

export function openKeeperSuite(create: CreateDatabase): void {
  describe('a keeper for anybody', () => {
    let second: KeeperDatabase;
    beforeEach(async () => {
      const connect = await create();
      [database, second] = await Promise.all([connect(), connect()]);
      keeper = await new Instance(database).start();
      other = await new Instance(second).start();
    });
    afterEach(async () => {
      for (const { running } of [keeper, other]) running.close();
      await expectExactBooks(database).finally(() => Promise.all([database.close(), second.close()]));
    });
    describe('limits', limits);
    describe('requests', requests);
    describe('several instances', instances);
    describe('failures', failures);
    describe('operation', operation);
    describe('outboxes', () => outboxes(() => [keeper, other]));
    describe('push', () => pushes(() => [keeper, other]));
  });
}

function limits(): void {
  test('a quota covers a store whoever writes to it, refuses the rest, and holds after a restart', async () => {
    expect(await keeper.fill(ANN)).toBe(10);
    await keeper.start();
    expect(await keeper.put(ANN)).toBe('full');
    expect(await keeper.put(BOB, { shelf: storeOf(ANN) })).toBe('full');
    expect(await keeper.put(ANN, { after: '' })).toBe('behind');
    expect(await keeper.items(ANN)).toBe(10);
    expect(await keeper.fill(BOB)).toBe(10);
    expect([...keeper.reported]).toEqual(['quota-full']);
  });

  test('a full store blocks no other store of its device, up to four quotas', async () => {
    const counts = [];
    for (const digit of 'abcdef') counts.push(await keeper.fill(ANN, { shelf: digit.repeat(32) }));
    expect(counts).toEqual([10, 10, 10, 10, 3, 0]);
  });

  test('a held store neither expires early nor makes way, until its successor is whole', async () => {
    const shelf = storeOf(ANN);
    await keeper.fill(ANN);
    await keeper.poke(ANN, 'hold', shelf);
    expect(await keeper.fill(ANN, { shelf: 'a'.repeat(32) })).toBe(10);
    await keeper.passDays(100);
    await keeper.poke(BOB, 'supersede', { shelf, isWhole: false });
    await keeper.passDays(100);
    expect([await keeper.items(ANN), await keeper.put(ANN)]).toEqual([10, 'closed']);
    await keeper.poke(BOB, 'supersede', { shelf, isWhole: true });
    await keeper.poke(ANN, 'hold', shelf);
    await keeper.passDays(1);
    expect([await keeper.items(ANN), await keeper.put(ANN, { after: '' })]).toEqual([0, 'closed']);
    await keeper.passDays(200);
    expect(keeper.bytes).toBe(0);
  });

  test('a store reports 80 % of its quota and a refusal, and its smaller chains still fit', async () => {
    const state = async () => (await keeper.watch(`/shelf/${storeOf(ANN)}`, BOB))[0]!.data;
    for (let i = 0; i < 8; i += 1) await keeper.put(ANN);
    expect(await state()).not.toHaveProperty('nearLimit');
    await keeper.put(ANN);
    expect(await state()).toMatchObject({ nearLimit: SIZES.quotaBytes });
    await keeper.fill(ANN);
    expect(await keeper.fill(ANN, { chain: '7'.repeat(16) })).toBe(1);
    expect(await state()).toMatchObject({ isFull: true });
    await keeper.start({ ...SIZES, quotaBytes: 200_000 });
    await keeper.put(ANN);
    expect(await state()).not.toHaveProperty('isFull');
  });

  test('files take half of a quota at most, and count against their uploader', async () => {
    await keeper.put(ANN);
    expect(await keeper.fill(BOB, { shelf: 'f'.repeat(32), chain: FILE_CHAIN, beside: storeOf(ANN) })).toBe(5);
    expect([await keeper.fill(BOB), await keeper.fill(ANN)]).toEqual([10, 9]);
  });

  test('an open store and a file stay for `days` after their last visit, also across restarts', async () => {
    await keeper.put(ANN);
    await keeper.putFile(ANN, 1);
    await keeper.passDays(400);
    await keeper.start();
    expect([await keeper.items(ANN), await keeper.files()]).toEqual([1, [1]]);
    await keeper.count(`/shelf/${storeOf(ANN)}`, 'shelf', BOB);
    await keeper.start();
    await keeper.passDays(400);
    expect([await keeper.items(ANN), await keeper.files()]).toEqual([1, []]);
    await keeper.passDays(1);
    expect(keeper.bytes).toBe(0);
  });

  test('a closed store expires after 30 days, even if somebody added the chain of a file', async () => {
    for (const owner of [ANN, BOB]) await keeper.put(owner);
    await keeper.put(BOB, { chain: FILE_CHAIN });
    for (const owner of [ANN, BOB]) await keeper.poke(owner, 'close', storeOf(owner));
    await keeper.passDays(30);
    expect([await keeper.items(ANN), await keeper.items(BOB)]).toEqual([1, 1]);
    await keeper.passDays(1);
    expect(keeper.bytes).toBe(0);
  });

  test("at its quota, a device's own files make way after 30 days without a visit, the longest unused first", async () => {
    await keeper.putFile(BOB, 0);
    for (const digit of [1, 2, 3, 4]) {
      await keeper.putFile(ANN, digit);
      await keeper.passDays(1);
    }
    expect(await keeper.putFile(ANN, 5)).toBe('full');
    await keeper.passDays(30);
    await keeper.count(`/shelf/${'1'.repeat(32)}`, 'shelf', ANN);
    expect(await keeper.putFile(ANN, 5)).toBeUndefined();
    await keeper.start();
    expect(await keeper.files()).toEqual([0, 1, 3, 4, 5]);
    for (const digit of [6, 7]) await keeper.putFile(ANN, digit);
    expect([await keeper.putFile(ANN, 8), await keeper.files()]).toEqual(['full', [0, 1, 5, 6, 7]]);
  });

  test('empty uploads use up a quota, too', async () => {
    const refusals = [];
    for (let i = 0; i < 100; i += 1) refusals.push(await keeper.put(ANN, { shelf: storeOf(peer(1, i)), item: NONE }));
    expect(refusals.indexOf('full')).toBe(97);
  });

  test('a flood of new identities from one address range pushes nothing out, and leaves room for others', async () => {
    await keeper.put(ANN);
    for (let i = 0; i < 30; i += 1) await keeper.fill(peer(FLOOD, i));
    expect(keeper.bytes).toBeLessThanOrEqual(0.75 * SIZES.maxBytes + SIZES.quotaBytes);
    expect([await keeper.put(ANN), await keeper.put(BOB)]).toEqual([undefined, undefined]);
    expect(await keeper.items(ANN)).toBe(2);
    expect(await keeper.put(peer(FLOOD, 99))).toBe('full');
    await keeper.passDays(1);
    expect(await keeper.put(peer(FLOOD, 99))).toBeUndefined();
  });

  test('a flood from many ranges fills the keeper to its size, and expires', async () => {
    await keeper.put(ANN);
    for (let range = 10; range < 30; range += 1) await keeper.fill(peer(range));
    expect(keeper.bytes).toBeGreaterThan(SIZES.maxBytes - 11_000);
    expect(keeper.bytes).toBeLessThanOrEqual(SIZES.maxBytes);
    expect([await keeper.put(ANN), await keeper.items(ANN)]).toEqual(['full', 1]);
    expect(keeper.reported).toContain('store-full');
    await keeper.passDays(401);
    expect([keeper.bytes, await keeper.put(BOB)]).toEqual([0, undefined]);
  });

  test('strangers who fill a mailbox push out no sealed box, and boxes expire after 90 days', async () => {
    for (let i = 0; i < 100; i += 1) await keeper.post(ANN, BOB);
    await keeper.passDays(1);
    const refusals = [];
    for (let i = 0; i < 1_000; i += 1) refusals.push(await keeper.post(peer(FLOOD, i), BOB));
    expect([refusals.indexOf('full'), await keeper.boxes(BOB)]).toEqual([924, 1_024]);
    expect([...keeper.reported]).toEqual(['mailbox-full']);
    await keeper.passDays(90);
    expect(await keeper.boxes(BOB)).toBe(924);
  });

  test('the newest 32 boxes of a mailbox stay for `days` after the last one', async () => {
    for (let i = 0; i < 36; i += 1) await keeper.post(ANN, BOB);
    await keeper.passDays(400);
    await keeper.start();
    expect(await keeper.boxes(BOB)).toBe(32);
    await keeper.post(ANN, BOB);
    await keeper.passDays(400);
    expect(await keeper.boxes(BOB)).toBe(32);
    await keeper.passDays(1);
    expect(await keeper.boxes(BOB)).toBe(0);
  });

  test("a device's closed stores make way for its uploads, the oldest first, and stay closed", async () => {
    const [first, second] = ['a'.repeat(32), 'b'.repeat(32)];
    const itemsIn = (shelf: string): Promise<number> => keeper.count(`/shelf/${shelf}/${CHAIN}/0`, 'item', ANN);
    await keeper.putFile(ANN, 1);
    for (const shelf of [first, second]) {
      for (let i = 0; i < 4; i += 1) await keeper.put(ANN, { shelf });
      await keeper.poke(ANN, 'close', shelf);
      await keeper.passDays(2);
    }
    await keeper.start();
    expect([await keeper.fill(BOB), await itemsIn(first)]).toEqual([10, 4]);
    expect([await keeper.putFile(ANN, 2), await keeper.put(ANN)]).toEqual([undefined, undefined]);
    expect([await itemsIn(first), await itemsIn(second)]).toEqual([0, 4]);
    expect([await keeper.fill(ANN), await keeper.files()]).toEqual([9, [1, 2]]);
    expect(await keeper.put(ANN, { shelf: first, after: '' })).toBe('closed');
  });

  test('an item that looks like a stub of the database is refused', async () => {
    const stub = Uint8Array.of(0xff, 0, 0, 4, 0);
    expect(await keeper.put(ANN, { item: stub })).toBe('bad-form');
    expect(await keeper.put(ANN, { summary: stub })).toBe('bad-form');
  });

  test('nothing makes way for an upload that would still not fit', async () => {
    const item = Uint8Array.of(1);
    await keeper.put(ANN, { shelf: '1'.repeat(32), chain: FILE_CHAIN, item });
    await keeper.passDays(31);
    await keeper.put(ANN, { shelf: storeOf(BOB), item });
    await keeper.poke(ANN, 'close', storeOf(BOB));
    expect([await keeper.fill(ANN), await keeper.files(), await keeper.items(BOB)]).toEqual([10, [1], 1]);
  });

  test('boxes count against the size of the keeper, and taking them frees it', async () => {
    await keeper.start({ ...SIZES, maxBytes: 512 + 2 * 513 });
    const boxes = await keeper.watch(`/letters/${BOB}`, BOB);
    const post = (): Promise<unknown> => keeper.post(ANN, BOB);
    expect([await post(), await post(), await post(), ...keeper.reported]).toEqual([
      undefined,
      undefined,
      'full',
      'store-full',
    ]);
    const numbers = () => boxes.map(({ data }) => (data as { number: number }).number);
    await keeper.poke(ANN, 'took', numbers());
    expect(await post()).toBe('full');
    await keeper.poke(BOB, 'took', numbers());
    expect([await post(), new Set(numbers()).size]).toEqual([undefined, 3]);
  });

  test('boxes may exceed the size of the keeper by a sixteenth', async () => {
    await keeper.start({ ...SIZES, maxBytes: 512 + 16 * 513, quotaBytes: 2 ** 16 });
    const answers = [];
    for (let i = 0; i < 18; i += 1) answers.push(await keeper.post(ANN, BOB));
    expect(answers.indexOf('full')).toBe(17);
  });

  test('past 256 boxes at any instances, a sender loses its own oldest for its most frequent recipient', async () => {
    await keeper.post(ANN, peer(3));
    await keeper.post(peer(3), BOB);
    for (let i = 0; i < 258; i += 1)
      await (i % 2 ? keeper : other).poke(ANN, 'post', { to: BOB, bytes: bytesOf(`${i}`), shelf: '' });
    const boxes = await keeper.watch(`/letters/${BOB}`, BOB);
    expect([boxes.length, await keeper.boxes(peer(3))]).toEqual([256, 1]);
    expect(boxes[0]!.data).toMatchObject({ by: peer(3) });
    expect(textOf((boxes[1]!.data as { bytes: Uint8Array }).bytes)).toBe('3');
  });
}

function requests(): void {
  test('a snapshot replaces the earlier items after a day, and they are purged', async () => {
    const facts = await keeper.watch(PATH);
    for (const whole of [0, 0, 0, 2]) await keeper.put(ANN, { whole, mark: 'm', summary: bytesOf(`${whole}`) });
    expect(stateIn(facts)).toEqual([4, hashOfItem(ITEM), 'm', 2 * ITEM.length, false]);
    expect(textOf((await other.watch(`${PATH}/${CHAIN}`))[0]!.data as Uint8Array)).toBe('2');
    await keeper.passDays(1);
    expect(await keeper.items(ANN)).toBe(4);
    const commit = jest.spyOn(keeper.database, 'commit');
    await keeper.passDays(1);
    const counts = [0, 3, 4, 5].map((after) => keeper.count(`${PATH}/${CHAIN}/${after}`, 'item', ANN));
    expect(await Promise.all(counts)).toEqual([2, 1, 0, 2]);
    expect(commit.mock.calls.flatMap(([{ purges }]) => purges ?? [])).toEqual(under(`d${PATH}/`));
  });

  test('only its uploader replaces an item or releases a file, and only that store is purged', async () => {
    const salt = 'a'.repeat(32);
    await keeper.put(ANN, { item: nonceOf(ANN, salt) });
    await keeper.putFile(ANN, 1);
    const commit = jest.spyOn(other.database, 'commit');
    const replacement = { shelf: storeOf(ANN), chain: CHAIN, number: 1, salt, item: bytesOf('twelve bytes') };
    expect(await other.poke(BOB, 'replace', replacement)).toBe('not-yours');
    expect(await other.poke(ANN, 'replace', { ...replacement, item: ITEM })).toBe('bad-form');
    expect(await other.poke(ANN, 'replace', replacement)).toBeUndefined();
    expect(textOf((await keeper.watch(`${PATH}/${CHAIN}/0`))[0]!.data as Uint8Array)).toBe('twelve bytes');
    expect(await other.poke(ANN, 'release', storeOf(ANN))).toBe('not-yours');
    expect(await other.poke(BOB, 'release', '1'.repeat(32))).toBe('not-yours');
    expect([await other.poke(ANN, 'release', '1'.repeat(32)), await keeper.files()]).toEqual([undefined, []]);
    expect(commit.mock.calls.map(([{ purges }]) => purges?.[0])).toEqual([`d${PATH}/`, `d/shelf/${'1'.repeat(32)}/`]);
  });

  test("other marks and paths, and another device's mailbox, are refused", async () => {
    for (const mark of ['drop', 'constructor']) expect(await keeper.poke(ANN, mark, storeOf(ANN))).toBe('forbidden');
    expect(await keeper.put(ANN, { chain: 'constructor' })).toBe('bad-form');
    for (const path of [`/letters/${BOB}`, `${PATH}/constructor`, `${PATH}/${CHAIN}/-1`])
      await expect(keeper.watch(path)).rejects.toThrow('no-such-path');
    await expect(keeper.watch('k/id')).rejects.toThrow('forbidden');
  });

  test('a followed store does not expire, and leaves RAM with its last subscriber', async () => {
    await keeper.put(ANN);
    await keeper.watch(PATH);
    await keeper.passDays(401);
    expect([await keeper.items(ANN), keeper.running.gauges.followed]).toEqual([1, 1]);
    for (const subscriber of keeper.subscribers) subscriber.cut();
    expect(keeper.running.gauges.followed).toBe(0);
  });
}

function instances(): void {
  test('racing writers lose nothing, fork nothing, and learn the new tip before each refusal', async () => {
    const confirmed: string[] = [];
    let races = 0;
    const write = async (at: Instance, writer: number): Promise<void> => {
      const facts = await at.watch(PATH, peer(writer));
      for (let i = 0; i < 20; i += 1) {
        const after = stateIn(facts)?.[1] ?? '';
        const text = `${after} ${writer}`;
        const refusal = await at.put(peer(writer), { shelf: storeOf(ANN), after, item: bytesOf(text) });
        if (refusal === undefined) confirmed.push(text);
        races += Number(refusal === 'behind');
        expect(stateIn(facts)?.[1] ?? '').not.toBe(after);
      }
    };
    await Promise.all([keeper, other, keeper, other].map(write));
    const items = (await keeper.watch(`${PATH}/${CHAIN}/0`)).slice(0, -1).map(({ data }) => data as Uint8Array);
    expect(items.map(textOf).sort()).toEqual(confirmed.sort());
    expect(items.map((item) => textOf(item).split(' ')[0])).toEqual(['', ...items.slice(0, -1).map(hashOfItem)]);
    expect([races > 0, races + items.length]).toEqual([true, 80]);
  });

  test('a subscriber learns of a change elsewhere by a hint, or else by the next poll', async () => {
    const [facts, boxes] = [await other.watch(PATH), await other.watch(`/letters/${ANN}`)];
    await keeper.put(ANN);
    await keeper.post(BOB, ANN);
    other.hint(PATH);
    await until(() => facts.length === 2);
    expect(boxes).toEqual([]);
    await other.until(() => boxes.length === 1);
    expect([facts.length, other.bytes]).toEqual([2, keeper.bytes]);
  });

  test('a read is never ahead of the reported state, although another instance writes in between', async () => {
    const facts = await other.watch(PATH);
    await keeper.put(ANN);
    other.database.range = (from, to) => keeper.put(ANN).then(() => database.range(from, to));
    expect([await other.items(ANN), stateIn(facts)?.[0]]).toEqual([1, 1]);
  });
}

function failures(): void {
  test('while the database is away, uploads fail after a wait, and subscriptions wait for it', async () => {
    const get = jest.spyOn(keeper.database, 'get').mockRejectedValue(AWAY);
    const answers: unknown[] = [];
    void keeper.put(BOB).then((refusal) => answers.push(refusal));
    void keeper.watch(PATH).then((facts) => answers.push(facts.length));
    await keeper.until(() => answers.length > 0);
    expect([answers, keeper.running.isReady]).toEqual([['failed'], false]);
    get.mockRestore();
    await keeper.until(() => answers.length > 1 && keeper.running.isReady);
    expect([answers, keeper.failures]).toEqual([
      ['failed', 1],
      ['away', undefined],
    ]);
  });

  test('a database that takes no writes still serves readers, and is not ready', async () => {
    await keeper.put(ANN);
    await keeper.passDays(2);
    const commit = jest.spyOn(keeper.database, 'commit').mockRejectedValue(AWAY);
    expect([await keeper.count(PATH, 'shelf', BOB), await keeper.items(ANN)]).toEqual([1, 1]);
    await keeper.until(() => commit.mock.calls.length > 2);
    expect([keeper.running.isReady, keeper.failures]).toEqual([false, ['away']]);
  });

  test('an upload whose commit was applied but not answered is stored once', async () => {
    jest
      .spyOn(keeper.database, 'commit')
      .mockImplementationOnce((commit) => database.commit(commit).then(() => Promise.reject(AWAY)));
    const answer = keeper.put(ANN);
    await until(() => !keeper.running.isReady);
    keeper.timers.advance(1_000);
    expect([await answer, await keeper.items(ANN)]).toEqual(['behind', 1]);
  });

  test('another instance resumes a cleanup at the page where it broke off, and none repeats it that day', async () => {
    for (let i = 0; i < 6; i += 1) await keeper.put(peer(i));
    jest
      .spyOn(keeper.database, 'range')
      .mockImplementationOnce(async (from, to) => (await database.range(from, to)).slice(0, 2))
      .mockRejectedValue(AWAY);
    await expect(keeper.passDays(401)).rejects.toBe(AWAY);
    const range = jest.spyOn(other.database, 'range');
    await other.passDays(401);
    expect(range.mock.calls[0]![0]).toContain(PATH);
    expect(await entriesUnder(database, '/')).toEqual([]);
    await expect(keeper.running.tidy()).resolves.toBeUndefined();
  });
}

function operation(): void {
  test('the operator sees who uses most, and forgets only the stores which that device began', async () => {
    await keeper.put(ANN);
    await keeper.put(BOB, { shelf: storeOf(ANN) });
    await keeper.fill(BOB, { chain: FILE_CHAIN });
    await keeper.put(BOB, { shelf: 'b'.repeat(32) });
    const [most] = await other.running.largestOwners();
    expect(await keeper.running.usage()).toMatchObject({ friends: 2, shelves: 3 });
    expect(await keeper.running.forget(most!.device)).toEqual({ stores: 2, bytes: most!.bytes });
    expect([await keeper.items(ANN), await keeper.running.usage()]).toMatchObject([2, { friends: 1, shelves: 1 }]);
  });

  test("forgetting a device deletes both its mailboxes, and not another's", async () => {
    const mailboxes = async (): Promise<readonly string[]> =>
      (await entriesUnder(database, '/letters/')).map(([key]) => key);
    await keeper.post(BOB, ANN);
    await keeper.post(ANN, BOB);
    await keeper.poke(ANN, INTRODUCE, { to: BOB, bytes: Uint8Array.of(1) });
    expect(await mailboxes()).toHaveLength(3);
    expect((await other.running.forget(BOB)).bytes).toBeGreaterThan(0);
    expect(await mailboxes()).toEqual([`/letters/${ANN}`]);
    expect(await entriesUnder(database, 'd/letters/')).toHaveLength(1);
    await expectExactBooks(database);
  });

  test('of two seeds that start together, one gets the database, and a newer format is refused', async () => {
    const results = await Promise.allSettled([
      claim(database, ANN, () => false),
      claim(other.database, BOB, () => false),
    ]);
    expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([
      { reason: { code: 'HEARSAY_BAD_IDENTITY' } },
    ]);
    await database.commit({ ...ALWAYS, puts: [['k/format', bytesOf('2')]] });
    await expect(claim(database, ANN, () => true)).rejects.toMatchObject({ code: 'HEARSAY_NEWER_SCHEMA' });
  });

  test('a copy resumes after failures, is served only when it is whole, and happens once', async () => {
    const source = await new Instance((await openEmbedded()).database).start({
      ...SIZES,
      maxBytes: 1e8,
      quotaBytes: 1e7,
    });
    for (let i = 0; i < 130; i += 1) await source.put(ANN, { summary: ITEM });
    for (let i = 2; i < 14; i += 1) await Promise.all([source.put(peer(i)), source.post(ANN, peer(i))]);
    const copy = (commits: number): Promise<void> => {
      const commit: KeeperDatabase['commit'] = (one) =>
        (commits -= 1) < 0 ? Promise.reject(AWAY) : database.commit(one);
      return copyDatabase(source.database, 'source', { ...viewOf(database), commit }, {});
    };
    for (const commits of [3, 8, 8]) await expect(copy(commits)).rejects.toBe(AWAY);
    await other.start();
    let items: number | undefined;
    void other.items(peer(13)).then((count) => (items = count));
    expect([other.running.isReady, other.failures]).toEqual([false, [expect.stringContaining('unfinished')]]);
    await copy(Infinity);
    await other.until(() => items !== undefined && other.running.isReady);
    expect(items).toBe(1);
    const digest = async (of: KeeperDatabase, prefix: string) =>
      (await entriesUnder(of, prefix)).map(([key, value]) => key + hashOfItem(value));
    for (const prefix of ['/', 'd/'])
      expect(await digest(database, prefix)).toEqual(await digest(source.database, prefix));
    await other.running.forget(ANN);
    await copy(Infinity);
    expect(await other.items(ANN)).toBe(0);
  });

  test('a copy leaves alone a store that the target has, and says so', async () => {
    const source = await new Instance((await openEmbedded()).database).start();
    await source.fill(ANN);
    await keeper.put(ANN);
    const onImport = jest.fn();
    await copyDatabase(source.database, 'source', database, { onImport });
    expect(onImport).toHaveBeenLastCalledWith(expect.objectContaining({ stores: 0, skipped: 1, isDone: true }));
    expect(await keeper.items(ANN)).toBe(1);
  });
}
