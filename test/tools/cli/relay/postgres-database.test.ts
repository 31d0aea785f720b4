/** The behaviour of `PostgresDatabase` beyond the compliance suite: its set-up, TLS, outages and notifications. */
import { afterEach, expect, test } from '@jest/globals';
import { startRoundRobin } from '../../../../bench/lib/round-robin.js';
import { bytesOf } from '../../../../src/store/keeper/keeper-database.ts';
import { MAX_QUEUED } from '../../../../src/tools/cli/relay/postgres/connections.ts';
import { PostgresDatabase } from '../../../../src/tools/cli/relay/postgres/postgres-database.ts';
import { newDatabase, postgres, sql, through } from '../../../support/postgres.ts';
import { CERT } from '../certificate.ts';
import { file } from '../processes.ts';
import { pause, until } from '../../../support/until.ts';

const opened: { close(): unknown }[] = [];
afterEach(() => Promise.all(opened.splice(0).map((each) => each.close())));

async function open(url: string): Promise<PostgresDatabase> {
  const database = await PostgresDatabase.open(url);
  opened.push(database);
  return database;
}

async function openBehindProxy(url: string) {
  const proxy = await startRoundRobin([postgres.port]);
  opened.push(proxy);
  return { proxy, database: await open(through(proxy, url)) };
}

const create = (database: PostgresDatabase, key: string): Promise<boolean> =>
  database.commit({ guard: key, was: undefined, puts: [[key, bytesOf(key)]] });
const setDefault = (url: string, setting: string): Promise<unknown> =>
  sql(url, `alter database ${new URL(url).pathname.slice(1)} set ${setting}`);

test('eight instances start together on an empty database, and one wins a race for a key', async () => {
  const url = await newDatabase();
  const all = await Promise.all(Array.from({ length: 8 }, () => open(url)));
  expect((await Promise.all(all.map((each) => create(each, 'key')))).filter(Boolean)).toHaveLength(1);
  expect(await sql(url, 'select version from hearsay_relay_schema')).toEqual([[1]]);
});

test('the schema of a later release is refused', async () => {
  const url = await newDatabase();
  await open(url);
  await sql(url, 'update hearsay_relay_schema set version = 2');
  await expect(open(url)).rejects.toMatchObject({ code: 'HEARSAY_NEWER_SCHEMA' });
});

test("an operator's command creates no tables in another database", async () => {
  await expect(PostgresDatabase.open(await newDatabase(), { mustExist: true })).rejects.toThrow(/does not exist/);
});

test('keys that look like SQL stay text', async () => {
  const database = await open(await newDatabase());
  const keys = ["');drop/**/table/**/hearsay_relay;--", '{"\\}', 'NULL', '$1'];
  for (const key of keys) await create(database, key);
  expect(await database.get(keys)).toEqual(keys.map(bytesOf));
});

test('with sslmode=verify-full it refuses an unknown certificate, and encrypts with a known one', async () => {
  const url = await newDatabase();
  await expect(open(`${url}?sslmode=verify-full`)).rejects.toThrow(/self.signed certificate/);
  const database = await open(`${url}?sslmode=verify-full&sslrootcert=${file('ca.pem', CERT)}`);
  // Later connections do not depend on the file.
  file('ca.pem', 'gone');
  await Promise.all(['a', 'b', 'c', 'd'].map((key) => create(database, key)));
  await until(() => database.isListening, pause);
  const ours = "application_name = 'hearsay' and datname = current_database()";
  expect(
    await sql(url, `select distinct ssl from pg_stat_ssl join pg_stat_activity using (pid) where ${ours}`),
  ).toEqual([[true]]);
});

test('commits survive a crash even if the database has synchronous_commit off', async () => {
  const url = await newDatabase();
  await setDefault(url, 'synchronous_commit = off');
  const database = await open(url);
  for (let i = 0; i < 50; i += 1) await create(database, `key${i}`);
  await postgres.crash();
  await postgres.start();
  expect(await database.range('key', 'kez')).toHaveLength(50);
});

test('a commit fails at an isolation level that would hide a changed guard', async () => {
  const url = await newDatabase();
  await setDefault(url, "default_transaction_isolation = 'repeatable read'");
  await expect(create(await open(url), 'key')).rejects.toThrow(/read committed/);
});

test('hints arrive although they exceed one notification, and foreign notifications are ignored', async () => {
  const url = await newDatabase();
  const [writer, reader] = await Promise.all([open(url), open(url)]);
  const keys = Array.from({ length: 100 }, (_, i) => String(i).padEnd(2_000, '-'));
  const heard = new Set<string>();
  reader.onHint((key) => heard.add(key));
  await until(() => reader.isListening, pause);
  for (const payload of ['', '{', 'null', '[1,2]']) await sql(url, `notify hearsay_relay, '${payload}'`);
  await Promise.all(keys.map((key) => create(writer, key)));
  await until(() => heard.size >= keys.length, pause);
  expect(heard).toEqual(new Set(keys));
});

test('in a partition, queries time out and the queue is bounded; afterwards hints arrive again', async () => {
  const url = await newDatabase();
  const { proxy, database } = await openBehindProxy(url);
  await until(() => database.isListening, pause);
  proxy.cut();
  const answers = Promise.allSettled(Array.from({ length: MAX_QUEUED + 100 }, () => database.get(['key'])));
  expect(database.queued).toBe(MAX_QUEUED);
  expect(new Set((await answers).map(({ status }) => status))).toEqual(new Set(['rejected']));
  await until(() => !database.isListening, pause);
  proxy.heal();
  await until(() => database.isListening, pause);
  const hinted = new Promise((resolve) => database.onHint(resolve));
  await create(await open(url), 'key');
  expect(await hinted).toBe('key');
});

test('closing rejects the queries that a silent database has not answered', async () => {
  const { proxy, database } = await openBehindProxy(await newDatabase());
  proxy.cut();
  const errors = Promise.all(Array.from({ length: 20 }, () => database.get(['key']).catch(String)));
  await database.close();
  expect([...new Set(await errors)]).toEqual([expect.stringContaining('the relay is stopping')]);
});
