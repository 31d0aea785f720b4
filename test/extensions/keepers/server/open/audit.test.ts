/** The audit of a keeper for anybody, after single records have gone from its LevelDB. */
import { expect, test } from '@jest/globals';
import { audit } from '../../../../../src/extensions/keepers/server/open/audit.ts';
import { itemKey, mailboxPath, storePath } from '../../../../../src/extensions/keepers/server/open/records.ts';
import { FILE_CHAIN, type KeeperStoreState } from '../../../../../src/extensions/keepers/wire.ts';
import { auditIfDue, requestAudits } from '../../../../../src/store/keeper/due-audits.ts';
import { only, under } from '../../../../../src/store/keeper/keeper-database.ts';
import { ALWAYS, entriesUnder } from './storage/compliance.ts';
import { newDir, openEmbedded } from './storage/embedded.ts';
import { CHAIN } from '../fixtures/items.ts';
import { ANN, BOB, expectExactBooks, Instance, NONE, storeOf } from './harness.ts';

const PATH = storePath(storeOf(ANN));
const CLAIM = { summary: Uint8Array.of(1, 2, 3), mark: 'all' };

/** Ann has uploaded three items. */
async function filled() {
  const { database } = await openEmbedded();
  const keeper = await new Instance(database).start();
  for (let count = 0; count < 3; count += 1) await keeper.put(ANN, CLAIM);
  const first = async (path: string): Promise<unknown> => (await keeper.watch(path))[0]?.data;
  const state = async (path = PATH) => (await first(path)) as KeeperStoreState;
  return {
    database,
    keeper,
    state,
    lose: (key: string) => database.commit({ ...ALWAYS, clears: [only(key)] }),
    claim: async () => ({ summary: await first(`${PATH}/${CHAIN}`), mark: (await state()).chains[CHAIN]?.[2] }),
  };
}

test('an audit changes nothing in intact stores, files and mailboxes', async () => {
  const { database, keeper } = await filled();
  await keeper.put(ANN, { ...CLAIM, whole: 1 });
  await keeper.passDays(2);
  await keeper.putFile(ANN, 1);
  await keeper.post(ANN, BOB);
  const before = await entriesUnder(database, '');
  await audit(database);
  expect(await entriesUnder(database, '')).toEqual(before);
});

test.each([1, 2, 3])('a chain without item %i claims nothing, and has its other items until a refill', async (lost) => {
  const { database, keeper, lose, claim, state } = await filled();
  await lose(itemKey(PATH, CHAIN, lost));
  await audit(database);
  await keeper.passDays(100);
  expect([await claim(), await keeper.items(ANN)]).toEqual([{ summary: NONE, mark: '' }, 2]);
  await keeper.put(ANN, CLAIM);
  await audit(database);
  await keeper.passDays(2);
  const isCut = (await state()).chains[CHAIN]?.[4];
  expect([await claim(), await keeper.items(ANN), isCut]).toEqual([CLAIM, 1, false]);
  await expectExactBooks(database);
});

test('a head that has gone back loses the later items and their summary', async () => {
  const { database, keeper, claim } = await filled();
  const earlier = await database.range(...only(PATH));
  await keeper.put(ANN, CLAIM);
  await keeper.put(ANN, { ...CLAIM, chain: 'd'.repeat(16) });
  await database.commit({ ...ALWAYS, puts: earlier });
  await audit(database);
  expect(await claim()).toEqual({ summary: NONE, mark: '' });
  expect(await entriesUnder(database, 'd/')).toHaveLength(3);
});

test('a file that lacks a part is deleted, so that its sender can upload it again', async () => {
  const { database, keeper, lose, state } = await filled();
  for (const digit of [1, 2]) await keeper.putFile(ANN, digit);
  const path = storePath('1'.repeat(32));
  await lose(itemKey(path, FILE_CHAIN, 1));
  await audit(database);
  expect([await state(path), await keeper.files()]).toEqual([{ isClosed: false, chains: {} }, [2]]);
  await expectExactBooks(database);
});

test('content without a head is deleted', async () => {
  const { database, keeper, lose } = await filled();
  await keeper.put(BOB);
  await lose(PATH);
  await audit(database);
  expect([await entriesUnder(database, `d${PATH}`), await keeper.items(BOB)]).toEqual([[], 1]);
});

test.each([
  ['box', 'd/letters/'],
  ['head', mailboxPath(BOB)],
])('a box no longer counts as waiting once its %s is lost', async (_, prefix) => {
  const { database, keeper } = await filled();
  await keeper.post(ANN, BOB);
  await database.commit({ ...ALWAYS, clears: [under(prefix)] });
  await audit(database);
  expect([await entriesUnder(database, 'w/'), await entriesUnder(database, 'd/letters/')]).toEqual([[], []]);
});

test('an audit runs only on request, and at each start until it has ended', async () => {
  const dir = newDir();
  const runs: string[] = [];
  for (const start of ['ordinary', 'requesting', 'failing', 'finishing', 'next']) {
    const { store, close } = await openEmbedded({ dir });
    const run = (): Promise<void> => {
      runs.push(start);
      return start === 'failing' ? Promise.reject(new Error('stopped')) : Promise.resolve();
    };
    await auditIfDue(store, 'anybody', run).catch(() => undefined);
    if (start === 'requesting') await requestAudits(store);
    await close();
  }
  expect(runs).toEqual(['failing', 'finishing']);
});
