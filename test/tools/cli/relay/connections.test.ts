/** The relay's connections to a hosted PostgreSQL: its locks, its limits, its pooler, and the URLs that it prints. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { PASSWORD, startPgBouncer, startPostgres } from '../../../../bench/lib/postgres.js';
import { Connections, type ConnectionOptions } from '../../../../src/tools/cli/relay/postgres/connections.ts';
import { PostgresDatabase } from '../../../../src/tools/cli/relay/postgres/postgres-database.ts';
import { newDatabase, postgres, sql, through } from '../../../support/postgres.ts';
import { AUTHORITY, CERT, CRL, ISSUED_CERT, ISSUED_KEY, OTHER_CRL, REVOKING_CRL } from '../certificate.ts';
import { file } from '../processes.ts';
import { pause, until } from '../../../support/until.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});
beforeAll(async () => {
  for (const role of ['tls_only', 'trusted', 'cleartext'])
    await sql(postgres.url, `create role ${role} login password '${PASSWORD}'`);
});

function connect(url: string, options: ConnectionOptions = {}): Connections {
  const connections = new Connections(pg, url, options);
  cleanups.push(() => connections.close());
  return connections;
}

async function limitedRole(name: string, limit: number): Promise<string> {
  await sql(postgres.url, `create role ${name} login password '${PASSWORD}' connection limit ${limit}`);
  return postgres.url.replace('relay:', `${name}:`);
}

async function pooled(): Promise<string> {
  const pooler = await startPgBouncer(postgres);
  cleanups.push(() => pooler.stop());
  return through(pooler, await newDatabase());
}

/** The process ids of the sessions that answer four simultaneous queries. */
async function sessionsOf(connections: Connections): Promise<ReadonlySet<unknown>> {
  const answers = Array.from({ length: 4 }, () => connections.query('select pg_backend_pid()'));
  return new Set((await Promise.all(answers)).flat(2));
}

test('a read of a locked table no longer waits at the server once it has failed', async () => {
  const url = await newDatabase();
  const connections = connect(url);
  await connections.query('create table locked ()');
  const vacuum = new pg.Client(url);
  await vacuum.connect();
  cleanups.push(() => vacuum.end());
  await vacuum.query('begin; lock table locked');
  await expect(connections.query('table locked')).rejects.toThrow(/timeout/);
  expect(await sql(url, 'select pid from pg_locks where not granted')).toEqual([]);
});

test('a session is used again after a cancelled statement, but not after another error', async () => {
  const connections = connect(postgres.url, { poolSize: 1 });
  const [first] = await sessionsOf(connections);
  await expect(connections.query('do $$ begin raise query_canceled; end $$')).rejects.toThrow(/query_canceled/);
  expect(await sessionsOf(connections)).toEqual(new Set([first]));
  await expect(connections.query('do $$ begin raise read_only_sql_transaction; end $$')).rejects.toThrow(/read_only/);
  expect(await sessionsOf(connections)).not.toContain(first);
});

test("a lower statement_timeout stays, and the relay's own reaches no other client of a pooler", async () => {
  const lower = connect(`${postgres.url}?statement_timeout=8000`);
  expect(await lower.query('show statement_timeout')).toEqual([['8s']]);
  const url = await pooled();
  expect(await connect(url).query('show statement_timeout')).toEqual([['9s']]);
  expect(await sql(url, 'show statement_timeout')).toEqual([['0']]);
});

test('at a connection limit, queries share the sessions that there are, and one is given up to listen', async () => {
  let refusals = 0;
  const connections = connect(await limitedRole('three', 3), { onLimit: () => (refusals += 1) });
  await until(async () => (await sessionsOf(connections)).size === 3 && refusals > 0, pause);
  await expect(connections.connectAside()).rejects.toThrow(/too many connections/);
  await until(() => connections.connectAside().then(Boolean, () => false), pause);
  expect(await connections.query('select 1')).toEqual([[1]]);
});

test('a server that grants no connection fails the query, and the error names the flag', async () => {
  await expect(connect(await limitedRole('zero', 0)).query('select')).rejects.toThrow(/too many.*--pool-size/);
});

test('a pooler in transaction mode is left with no session that listens for hints', async () => {
  const url = await pooled();
  await new Promise<void>((onDeaf, fail) => {
    PostgresDatabase.open(url, { onDeaf }).then((database) => cleanups.push(() => database.close()), fail);
  });
  // Open transactions take all of the pooler's sessions.
  const clients = Array.from({ length: 4 }, () => new pg.Client(url));
  const channels: unknown[] = [];
  for (const client of clients) {
    await client.connect();
    cleanups.push(() => client.end());
    await client.query('begin');
    channels.push(...(await client.query({ text: 'select pg_listening_channels()', rowMode: 'array' })).rows.flat());
  }
  expect(channels).not.toContain('hearsay_relay');
});

/** The certificate names 127.0.0.1, and not its short form 127.1. */
function urlWith(role: string, host: string, query: string): string {
  const parameters = query.replace('CA', () => file('ca.pem', CERT));
  return `postgres://${role}:${PASSWORD}@${host}:${postgres.port}/postgres?${parameters}`;
}

async function isEncrypted(url: string): Promise<unknown> {
  return (await connect(url).query('select ssl from pg_stat_ssl where pid = pg_backend_pid()'))[0]?.[0];
}

test.each([
  ['relay', '127.1', 'sslmode=verify-ca&sslrootcert=CA', true],
  ['relay', '127.0.0.1', 'sslmode=no-verify&ssl_min_protocol_version=TLSv1.3', true],
  ['relay', '127.0.0.1', 'sslmode=verify-full&sslrootcert=CA&channel_binding=require', true],
  ['relay', '127.0.0.1', 'channel_binding=require', true],
  ['relay', '127.0.0.1', 'requiressl=1', true],
  ['relay', '127.0.0.1', 'ssl=false&require_auth=md5,scram-sha-256', false],
  ['trusted', '127.0.0.1', 'channel_binding=prefer&require_auth=!password', false],
])('%s connects to %s with %s', async (role, host, query, isTls) => {
  expect(await isEncrypted(urlWith(role, host, query))).toBe(isTls);
});

test.each([
  ['tls_only', '127.0.0.1', '', /write sslmode=verify-full/],
  ['relay', '127.0.0.1', 'sslmode=verify-full', /self.signed.*Add sslrootcert=/],
  ['relay', '127.0.0.1', 'sslmode=no-verify&sslrootcert=system', /self.signed.*Add sslrootcert=/],
  ['relay', '127.0.0.1', 'sslmode=verify-ca', /self.signed.*Add sslrootcert=/],
  ['relay', '127.0.0.1', 'ssl=require', /self.signed.*Add sslrootcert=/],
  ['relay', '127.1', 'sslmode=verify-full&sslrootcert=CA', /write sslmode=verify-ca/],
  ['relay', '127.0.0.1', 'sslrootcert=CA&sslcrl=no-such-file', /Check the paths/],
  ['trusted', '127.0.0.1', 'channel_binding=require', /no channel binding/],
  ['cleartext', '127.0.0.1', 'channel_binding=require', /no channel binding/],
  ['trusted', '127.0.0.1', 'require_auth=scram-sha-256', /is none.*require_auth/],
  ['cleartext', '127.0.0.1', 'require_auth=!password', /is password.*require_auth/],
])('%s is refused at %s with "%s", and told what to write', async (role, host, query, remedy) => {
  const error = await isEncrypted(urlWith(role, host, query)).catch(String);
  expect(error).toMatch(remedy);
  expect(error).not.toContain(PASSWORD);
});

test('each revocation list in the file of sslcrl counts, and a file without the right one is refused', async () => {
  const server = await startPostgres({ cert: ISSUED_CERT, key: ISSUED_KEY });
  cleanups.push(() => server.stop());
  const url = `${server.url}?sslmode=verify-full&sslrootcert=${file('authority.pem', AUTHORITY)}`;
  const connectWith = (lists: string) => isEncrypted(`${url}&sslcrl=${file('crl.pem', lists)}`);
  expect(await connectWith(`${OTHER_CRL}# The second list\n${CRL}\n`)).toBe(true);
  for (const lists of [OTHER_CRL, '']) await expect(connectWith(lists)).rejects.toThrow(/CRL/);
  await expect(connectWith(OTHER_CRL + REVOKING_CRL)).rejects.toThrow(/revoked/);
});

function message(type: string, body: string): Buffer {
  return Buffer.concat([Buffer.from(type), Buffer.of(0, 0, 0, 4 + body.length), Buffer.from(body)]);
}

test.each([
  ['asks for the password itself', [message('R', '\0\0\0\x03')]],
  [
    'does not prove that it knows the password',
    [message('R', '\0\0\0\x0aSCRAM-SHA-256\0\0'), Buffer.concat([message('R', '\0\0\0\0'), message('Z', 'I')])],
  ],
])('with require_auth=scram-sha-256, a server that %s gets neither that nor a query', async (_, answers) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(() => server.close());
  const url = through(server.address() as AddressInfo, `${postgres.url}?require_auth=scram-sha-256`);
  const error = connect(url).query('select').catch(String);
  const [socket] = (await once(server, 'connection')) as [Socket];
  const received: Buffer[] = [];
  socket.on('data', (bytes: Buffer) => socket.write(answers[received.push(bytes) - 1] ?? ''));
  await once(socket, 'close');
  expect([await error, received.length]).toEqual([expect.stringContaining('require_auth'), answers.length]);
});
