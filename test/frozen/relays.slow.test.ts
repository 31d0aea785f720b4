/** The directories that relays of each release have stored. */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { hashOf } from '../../scripts/freeze/views.ts';
import { relay, type FrozenRelay } from '../../scripts/freeze/relays.ts';
import { KEEPER_STORE_LIMITS } from '../../src/extensions/keepers/server/keeper-agent.ts';
import { keeperDisk } from '../../src/extensions/keepers/server/keeper-database-adapter.ts';
import { KeeperStores } from '../../src/extensions/keepers/server/keeper-stores.ts';
import { registered, withoutRoom, type Registered } from '../../src/extensions/keepers/server/open/push/push-rules.ts';
import { convertRecords } from '../../src/extensions/keepers/server/open/convert-records.ts';
import type { StoredMailboxItem } from '../../src/extensions/keepers/server/mailboxes.ts';
import { FILE_CHAIN } from '../../src/extensions/keepers/wire.ts';
import type { PeerId } from '../../src/index.ts';
import { textOf, under } from '../../src/store/keeper/keeper-database.ts';
import { entriesUnder } from '../extensions/keepers/server/open/storage/compliance.ts';
import { expectExactBooks } from '../extensions/keepers/server/open/harness.ts';
import { openEmbedded } from '../extensions/keepers/server/open/storage/embedded.ts';
import { openFixture, releasesOf } from './open-fixture.ts';
import { expectServed } from './relays.ts';

test.each(releasesOf(relay))(
  'the store of $name serves all that it has, and more after a restart',
  async ({ name, minor }) => {
    const fixture = openFixture<FrozenRelay>(name, relay.name);
    await expectServed(fixture, minor);
    const { database, close } = await openEmbedded({ dir: join(fixture.nodes.folder, 'relay') });
    await expectExactBooks(database).finally(close);
  },
);

test.each(['0.4', '0.5'])('the conversion of a store of %s keeps each item, summary and sealed box', async (name) => {
  const dir = join(openFixture(name, relay.name).nodes.folder, 'relay');
  const { store, database, close } = await openEmbedded({ dir });
  const disk = keeperDisk(store);
  const records = await disk.load();
  const values = await disk.read(records.map(({ key }) => key).filter((key) => /^(item|summary)\//.test(key)));
  const boxes = records.flatMap(({ key, value }) =>
    key.startsWith('letter/') ? [(value as StoredMailboxItem).bytes] : [],
  );
  await convertRecords(store, database, {});
  const converted = await entriesUnder(database, 'd/').finally(close);
  expect(boxes).not.toEqual([]);
  expect(converted.map(([, value]) => hashOf(value)).sort()).toEqual(
    [...values, ...boxes].map((value) => hashOf(value as Uint8Array)).sort(),
  );
});

async function registrationOf(release: string): Promise<Registered> {
  const { database, close } = await openEmbedded({ dir: join(openFixture(release, relay.name).nodes.folder, 'relay') });
  const [[, record] = []] = await database.range(...under('p/')).finally(close);
  return JSON.parse(textOf(record)) as Registered;
}

test('a visit ends the wait of a push that 0.8 has stored, without a pause before the next', async () => {
  const was = await registrationOf('0.8');
  const visit = { target: was.target, blocked: [], unheard: [], isVisible: true, hasSeen: true };
  expect(registered(was, visit, was.service, was.fromMs)).toMatchObject({ isDue: false, fromMs: 0, floorMs: 0 });
});

test('a full relay keeps a registration of 0.8 that has all its blocks, and ends it at a new block', async () => {
  const was = await registrationOf('0.8');
  const moved = { ...was, target: { ...was.target, endpoint: 'push/another' } };
  expect(was.blocked).toEqual([expect.any(String)]);
  expect(withoutRoom(was, { ...moved, blocked: String(was.blocked), unheard: '' })).toBe(was);
  expect(withoutRoom(was, { ...moved, blocked: 'ffffffffff', unheard: '' })).toBeUndefined();
});

test("a friend's keeper that is full serves all files that 0.2 has stored", async () => {
  const { nodes, expected } = openFixture<readonly number[]>('0.2', 'kept-files');
  const { store, close } = await openEmbedded({ dir: join(nodes.folder, 'kim') });
  const records = await keeperDisk(store).load().finally(close);
  const files = records.filter(({ key }) => key.startsWith('item/') && key.split('/')[2] === FILE_CHAIN);
  const { count } = new KeeperStores(KEEPER_STORE_LIMITS, records);
  const stores = new KeeperStores({ ...KEEPER_STORE_LIMITS, maxStores: count }, records);
  const [item, summary] = [Uint8Array.of(1), new Uint8Array(0)];
  const put = { shelf: 'new', chain: 'c', after: '', item, summary, mark: 'm', whole: 0 };
  expect(stores.put('Ann' as PeerId, () => true, put, 'tip', 0)).toBe('full');
  const served = files.filter(({ key }) => stores.after(key.split('/')[1]!, FILE_CHAIN, 0).length > 0);
  // Encryption adds a few bytes to each.
  expect(served.map(({ bytes }) => bytes - (bytes % 1_000)).sort()).toEqual(expected.toSorted());
});
