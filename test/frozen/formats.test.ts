/** What the first start does to the database of an earlier data format, which no API shows. */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Level } from 'level';
import type { Nodes } from '../../scripts/freeze/nodes.ts';
import { runShared } from '../../scripts/freeze/scenes/objects.ts';
import { startPhone, type FrozenOutbox } from '../../scripts/freeze/scenes/outbox.ts';
import { hashOf } from '../../scripts/freeze/views.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { Contacts, type Contact } from '../../src/extensions/outbox/core/contacts.ts';
import { OUTBOX_RECORDS } from '../../src/extensions/outbox/saved/outbox-records-name.ts';
import type { AppRecord } from '../../src/extensions/outbox/saved/outbox-records.ts';
import { readRecords } from '../../src/runtime/host/state/saved-records.ts';
import { SCHEMA_KEY, SCHEMA_VERSION, schemaBytes } from '../../src/store/database/key-layout.ts';
import { openEmbedded } from '../extensions/keepers/server/open/storage/embedded.ts';
import { openFixture, stored } from './open-fixture.ts';

/** Ann's database. A key has its names in UTF-16. */
async function databaseOf({ folder }: Nodes) {
  const db = new Level<Uint8Array, Uint8Array>(join(folder, 'ann/db'), { keyEncoding: 'view', valueEncoding: 'view' });
  const entries = (await db.iterator().all()).map(([key, value]) => ({
    key: Buffer.from(key).toString('latin1').replaceAll('\0', ''),
    value,
  }));
  const schema = [...((await db.get(SCHEMA_KEY)) ?? [])];
  await db.close();
  const hashes = (pattern: RegExp) => entries.flatMap(({ key, value }) => (pattern.test(key) ? hashOf(value) : []));
  return { schema, hashes, count: (pattern: RegExp) => hashes(pattern).length };
}

test.each(['format-2', '0.1', 'format-4', '0.2', '0.3'])('a directory of %s gets the present format', async (name) => {
  const { nodes } = openFixture(name, 'friends');
  expect((await databaseOf(nodes)).schema).not.toEqual([...schemaBytes(SCHEMA_VERSION)]);
  await nodes.start('ann');
  await nodes.stopAll();
  const { schema, count } = await databaseOf(nodes);
  expect([schema, count(/~owed/)]).toEqual([[...schemaBytes(SCHEMA_VERSION)], 0]);
});

test("the blocks and segments of 0.3's logs become cold, and its snapshots go", async () => {
  const { nodes } = openFixture('0.3', 'long-logs');
  const KINDS = [/^c.*block\//, /^c.*segment\//, /\/snapshot$/];
  expect(KINDS.map((await databaseOf(nodes)).count)).toEqual([0, 0, 2]);
  const node = await nodes.start('ann');
  await runShared(nodes.library, node, await stored(node), 3);
  await nodes.stopAll();
  expect(KINDS.map((await databaseOf(nodes)).count)).toEqual([4, 4, 0]);
});

test('a group that 0.12 has renewed loses its topic of protocol v1', async () => {
  const { nodes } = openFixture('0.12', 'upgrades');
  expect((await databaseOf(nodes)).count(/roll$/)).toBe(8);
  await nodes.start('ann');
  await nodes.stopAll();
  expect((await databaseOf(nodes)).count(/roll$/)).toBe(7);
});

test("a store starts from 0.6's checkpoint, and so does not write it anew", async () => {
  const { nodes } = openFixture('0.6', 'long-logs');
  const checkpoints = async () => (await databaseOf(nodes)).hashes(/board.*checkpoint/s);
  const before = await checkpoints();
  const node = await nodes.start('ann');
  await runShared(nodes.library, node, await stored(node), 6);
  await nodes.stopAll();
  expect([before.length, await checkpoints()]).toEqual([1, before]);
});

/** The records of one kind in Ann's outbox. */
async function outboxRecordsOf<T>({ folder }: Nodes, kind: string): Promise<T[]> {
  const { store, close } = await openEmbedded({ dir: join(folder, 'ann') });
  const records = await readRecords(store, OUTBOX_RECORDS).finally(close);
  return [...records].flatMap(([key, record]) => (key.startsWith(`${kind}/`) ? [record as T] : []));
}

test('an app that had items under 0.8 greets nobody anew', async () => {
  const { nodes, expected } = openFixture<FrozenOutbox>('0.8', 'outbox');
  await startPhone(nodes, 'ann', { keepers: expected.keepers });
  await nodes.stopAll();
  const apps = await outboxRecordsOf<AppRecord>(nodes, 'app');
  expect(apps.find(({ name }) => name === 'offers')).toMatchObject({ hasItems: true, greeted: [expect.any(String)] });
});

test('a contact of 0.7 is asked where it reads, and is answered once it has said so', async () => {
  const [record] = await outboxRecordsOf<Contact>(openFixture('0.7', 'outbox').nodes, 'contact');
  const [bob, relay] = ['bob', 'relay'] as PeerId[] as [PeerId, PeerId];
  const contacts = new Contacts([[bob, record!]], { keepers: [relay] }, () => undefined);
  const secret = new Uint8Array(32);
  expect(contacts.introductionFor(bob, secret, [], true, true)).toMatchObject({ has: true, knows: false });
  expect(contacts.introductionFor(bob, secret, [], true)).toBeUndefined();
  const content = { secret: record!.secret, has: true, knows: true, tokens: [], answers: [] };
  contacts.located(bob, { ...content, at: [[relay, 'reservation']], atMs: 1 }, relay);
  expect(contacts.introductionFor(bob, secret, [], true)).toMatchObject({ knows: true });
});
