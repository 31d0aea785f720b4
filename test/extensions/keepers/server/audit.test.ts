/** The audit of a keeper for friends, after single records have gone from its LevelDB. */
import { expect, test } from '@jest/globals';
import { KEEPER_STORE_LIMITS } from '../../../../src/extensions/keepers/server/keeper-agent.ts';
import { auditAfterDamage, keeperDisk } from '../../../../src/extensions/keepers/server/keeper-database-adapter.ts';
import { KeeperStores, type KeeperOutcome } from '../../../../src/extensions/keepers/server/keeper-stores.ts';
import { DAY_MS } from '../../../../src/extensions/keepers/server/store-rules.ts';
import { FILE_CHAIN } from '../../../../src/extensions/keepers/wire.ts';
import { requestAudits } from '../../../../src/store/keeper/due-audits.ts';
import { openEmbedded } from './open/storage/embedded.ts';
import { CHAIN, FRIEND, itemNumber, STORE } from './fixtures/items.ts';

function put(stores: KeeperStores, chain: string, number: number, nowMs = 0): KeeperOutcome {
  const after = number === 1 ? '' : `${number - 1}`;
  const given = { shelf: STORE, chain, after, item: itemNumber(number), summary: Uint8Array.of(1), mark: 'all' };
  return stores.put(FRIEND, () => true, { ...given, whole: 0 }, `${number}`, nowMs) as KeeperOutcome;
}

/** A chain of three items loses a record. */
async function auditedWithout(key: string, chain = CHAIN, agent?: string) {
  const { store } = await openEmbedded();
  const disk = keeperDisk(store, agent);
  const before = new KeeperStores(KEEPER_STORE_LIMITS);
  for (const number of [1, 2, 3]) await disk.write(put(before, chain, number).changes, false);
  await disk.write([{ key, value: undefined }], false);
  await requestAudits(store);
  await auditAfterDamage(store);
  const records = await disk.load();
  return { stores: new KeeperStores(KEEPER_STORE_LIMITS, records), keys: records.map((record) => record.key) };
}

test('an audit leaves an intact chain its claim', async () => {
  const { stores, keys } = await auditedWithout('nothing');
  expect([stores.state(STORE).chains[CHAIN]?.[2], keys.length]).toEqual(['all', 6]);
});

test.each([1, 2, 3])('a chain without item %i claims nothing, and has its other items until a refill', async (lost) => {
  const { stores, keys } = await auditedWithout(`item/${STORE}/${CHAIN}/${lost}`);
  stores.tidy(10 * DAY_MS);
  expect(keys).not.toContain(`summary/${STORE}/${CHAIN}`);
  expect(stores.state(STORE).chains[CHAIN]).toEqual([3, '3', '', 0, false]);
  expect(stores.after(STORE, CHAIN, 0)).toHaveLength(2);
  put(stores, CHAIN, 4, 10 * DAY_MS);
  stores.tidy(12 * DAY_MS);
  expect([stores.after(STORE, CHAIN, 0), stores.state(STORE).chains[CHAIN]?.[4]]).toEqual([[4], false]);
});

test('the stores that a member hosts are audited, too', async () => {
  const { stores } = await auditedWithout(`item/${STORE}/${CHAIN}/2`, CHAIN, 'hearsay/kept-for-members');
  expect(stores.state(STORE).chains[CHAIN]?.[2]).toBe('');
});

test.each([
  ['a file that lacks a part', `item/${STORE}/${FILE_CHAIN}/2`, FILE_CHAIN, []],
  ['the content of a lost store', `shelf/${STORE}`, CHAIN, []],
  ['the content of a lost chain', `chain/${STORE}/${CHAIN}`, CHAIN, [`shelf/${STORE}`]],
])('%s is deleted', async (_, key, chain, left) => {
  expect((await auditedWithout(key, chain)).keys).toEqual(left);
});
