import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { hashOfItem } from '../../../../../src/extensions/keepers/server/item-hash.ts';
import { KEEPER_STORE_LIMITS } from '../../../../../src/extensions/keepers/server/keeper-agent.ts';
import { keeperDisk } from '../../../../../src/extensions/keepers/server/keeper-database-adapter.ts';
import { KeeperStores, type KeeperOutcome } from '../../../../../src/extensions/keepers/server/keeper-stores.ts';
import { MAILBOX_LIMITS, Mailboxes } from '../../../../../src/extensions/keepers/server/mailboxes.ts';
import { convertRecords } from '../../../../../src/extensions/keepers/server/open/convert-records.ts';
import { PURGE_DELAY_MS } from '../../../../../src/store/purge/purger.ts';
import { entriesUnder } from './storage/compliance.ts';
import { newDir, openEmbedded } from './storage/embedded.ts';
import { spawnFixture } from '../../../../support/child.ts';
import { CHAIN } from '../fixtures/items.ts';
import { ANN, BOB, expectExactBooks, Instance, peer, storeOf } from './harness.ts';

const OWNERS = [ANN, BOB, peer(3)];
/** More than a page. */
const ITEMS = Array.from({ length: 40 }, (_, i) =>
  createHash('shake256', { outputLength: 30_000 }).update(`${i}`).digest(),
);

/** The keeper for friends writes the records that a relay of 0.5 did. */
async function fill(dir: string): Promise<KeeperStores> {
  const { store, clock, close } = await openEmbedded({ dir });
  const disk = keeperDisk(store);
  const stores = new KeeperStores(KEEPER_STORE_LIMITS);
  const mailboxes = new Mailboxes(MAILBOX_LIMITS);
  for (const owner of OWNERS) {
    let after = '';
    for (const [i, item] of ITEMS.entries()) {
      const put = {
        shelf: storeOf(owner),
        chain: CHAIN,
        after,
        item,
        summary: item,
        mark: 'm',
        whole: i === 11 ? 3 : 0,
      };
      after = hashOfItem(item);
      await disk.write((stores.put(owner, () => true, put, after, clock.now()) as KeeperOutcome).changes, false);
    }
    for (const to of OWNERS) await disk.write(mailboxes.post(owner, to, Uint8Array.of(1), clock.now()).changes, false);
  }
  await disk.write(stores.close(storeOf(BOB)).changes, false);
  await close();
  return stores;
}

async function expectWhole(dir: string, before: KeeperStores): Promise<void> {
  const { store, database } = await openEmbedded({ dir });
  const onImport = jest.fn();
  await convertRecords(store, database, { onImport });
  expect([onImport.mock.calls, await keeperDisk(store).load()]).toEqual([[], []]);
  const keeper = await new Instance(database).start();
  for (const owner of OWNERS) {
    const path = `/shelf/${storeOf(owner)}`;
    expect((await keeper.watch(path))[0]!.data).toEqual(before.state(storeOf(owner)));
    const content = await entriesUnder(database, `d${path}`);
    expect(content.map(([, value]) => hashOfItem(value))).toEqual([...ITEMS, ITEMS.at(-1)!].map(hashOfItem));
    expect(await keeper.watch(`/letters/${owner}`, owner)).toMatchObject(OWNERS.map((by) => ({ data: { by } })));
  }
  await expectExactBooks(database);
}

test('a conversion that is killed again and again ends with everything, once', async () => {
  const dir = newDir();
  const before = await fill(dir);
  let kills = 0;
  const run = () => spawnFixture('extensions/keepers/server/open/fixtures/killed-import', [dir, `${kills + 2}`]).ended;
  while ((await run()).signal === 'SIGKILL') kills += 1;
  expect(kills).toBeGreaterThan(2);
  await expectWhole(dir, before);
});

test('a conversion fails while the database takes no writes, and the next one does the rest', async () => {
  const dir = newDir();
  const before = await fill(dir);
  const { store, database, close } = await openEmbedded({ dir });
  const { prewrite } = store.direct.db.hooks;
  const fail = (): never => {
    throw new Error('No space left on device');
  };
  const failed = convertRecords(store, database, { onImport: ({ stores }) => stores === 1 && prewrite.add(fail) });
  await expect(failed).rejects.toThrow('Is the disk full?');
  prewrite.delete(fail);
  await convertRecords(store, database, {});
  await close();
  await expectWhole(dir, before);
});

test('a conversion stops at a signal, and the next one does the rest', async () => {
  const dir = newDir();
  const before = await fill(dir);
  const { store, database, close } = await openEmbedded({ dir });
  const stop = new AbortController();
  const stopped = convertRecords(store, database, {
    signal: stop.signal,
    onImport: ({ stores }) => stores > 0 && stop.abort('stop'),
  });
  await expect(stopped).rejects.toBe('stop');
  const onImport = jest.fn();
  await convertRecords(store, database, { onImport });
  expect(onImport).toHaveBeenLastCalledWith(expect.objectContaining({ skipped: 0, boxes: 9, isDone: true }));
  await close();
  await expectWhole(dir, before);
});

test('the earlier records leave no copy that would outlast an erasure', async () => {
  const dir = newDir();
  await fill(dir);
  const hasItem = (): boolean =>
    readdirSync(join(dir, 'db'), { withFileTypes: true }).some(
      (file) => file.isFile() && readFileSync(join(dir, 'db', file.name)).includes(ITEMS[0]!.subarray(99, 130)),
    );
  expect(hasItem()).toBe(true);
  const { store, database, clock, close } = await openEmbedded({ dir });
  await convertRecords(store, database, {});
  const { running } = await new Instance(database).start();
  for (const owner of OWNERS) await running.forget(owner);
  clock.advance(PURGE_DELAY_MS);
  while ((await entriesUnder(database, '~')).length > 0) continue;
  await close();
  expect(hasItem()).toBe(false);
});
