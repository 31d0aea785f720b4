/** The registry of instances and reservations, on PostgreSQL. The test runs each round itself. */
import { afterEach, expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { nodeLimits } from '../../../../src/base/limits.ts';
import { RelayServer } from '../../../../src/network/relay/relay-server.ts';
import { Cluster, MAX_PENDING_QUERIES } from '../../../../src/tools/cli/relay/cluster/cluster.ts';
import { DEAD_ROUNDS, Registry } from '../../../../src/tools/cli/relay/cluster/registry.ts';
import { PostgresDatabase } from '../../../../src/tools/cli/relay/postgres/postgres-database.ts';
import { ManualClock } from '../../../support/clock.ts';
import { newDatabase, sql } from '../../../support/postgres.ts';

const ANN = 'a'.repeat(64) as PeerId;
const EVE = 'e'.repeat(64) as PeerId;
const CALL = 'c'.repeat(32);

const opened: PostgresDatabase[] = [];
afterEach(() => Promise.all(opened.splice(0).map((database) => database.close())));

async function twoInstances(urlOfB = 'ws://b') {
  const location = await newDatabase();
  const start = async (token: string, url: string) => {
    const database = await PostgresDatabase.open(location);
    opened.push(database);
    // Every hint is lost.
    database.onHint = () => undefined;
    const clock = new ManualClock();
    const server = new RelayServer('anybody', clock, nodeLimits({}));
    const warnings: string[] = [];
    const rendezvous = { offeredElsewhere: () => undefined, withdrawnElsewhere: () => undefined };
    const warn = (what: string): unknown => warnings.push(what);
    const registry = new Registry(database, { token, url }, { server, rendezvous, clock, warn });
    const reserve = (peer: PeerId): Promise<boolean> => {
      server.reserve(peer, CALL, false);
      return registry.claim(CALL);
    };
    await registry.round();
    return Object.assign(registry, { server, warnings, reserve });
  };
  const keys = async () => (await sql(location, 'select key from hearsay_relay order by key')).flat();
  return { a: await start('a', 'ws://a'), b: await start('b', urlOfB), keys };
}

test('a reservation moves to the instance that granted it last, and its record ends with it', async () => {
  const { a, b, keys } = await twoInstances();
  await a.reserve(ANN);
  expect([await a.homeOf(CALL), await b.homeOf(CALL)]).toEqual([undefined, { token: 'a', url: 'ws://a' }]);
  expect(await b.reserve(ANN)).toBe(true);
  await a.round();
  expect([a.server.load.reservations, await a.homeOf(CALL)]).toEqual([0, { token: 'b', url: 'ws://b' }]);
  b.server.forget(ANN);
  await b.round();
  expect(await keys()).toEqual(['i/a', 'i/b']);
});

test('another peer cannot take a reservation by asking another instance', async () => {
  const { a, b } = await twoInstances();
  await a.reserve(ANN);
  expect(await b.reserve(EVE)).toBe(false);
  await a.round();
  expect([a.server.load.reservations, b.server.load.reservations]).toEqual([1, 0]);
});

test('a presence query finds the reservations that a dial would be forwarded to', async () => {
  const { a, b } = await twoInstances();
  const calls = ['d'.repeat(32), CALL];
  await a.reserve(ANN);
  expect([await a.elsewhere(calls), await b.elsewhere(calls)]).toEqual([[], [CALL]]);
  await a.leave();
  expect(await b.elsewhere(calls)).toEqual([]);
});

test('a presence query calls nobody absent if the database is busy or fails', async () => {
  const cluster = new Cluster((await twoInstances()).a, nodeLimits({}), () => undefined);
  const found = await Promise.all(Array.from({ length: MAX_PENDING_QUERIES + 1 }, () => cluster.elsewhere([CALL])));
  const afterwards = await cluster.elsewhere([CALL]);
  await Promise.all(opened.splice(0).map((database) => database.close()));
  const failed = await cluster.elsewhere([CALL]);
  await cluster.leave();
  expect([found.flat(), afterwards, failed]).toEqual([[CALL], [], [CALL]]);
});

test('an instance that has left is no home', async () => {
  const { a, b } = await twoInstances();
  await a.reserve(ANN);
  await a.leave();
  expect(await b.homeOf(CALL)).toBeUndefined();
});

test('the records of a silent instance are swept, and it writes them again if it was only frozen', async () => {
  const { a, b, keys } = await twoInstances();
  const all = [`c/${CALL}`, 'i/a', 'i/b'];
  await a.reserve(ANN);
  for (let round = 0; round < 2 * DEAD_ROUNDS; round += 1) {
    await a.round();
    await b.round();
    expect(await keys()).toEqual(all);
  }
  for (let round = 0; round < 2 * DEAD_ROUNDS; round += 1) await b.round();
  expect([await keys(), b.instances]).toEqual([['i/b'], 1]);
  await a.round();
  expect([await keys(), a.warnings, b.warnings]).toEqual([all, [], []]);
});

test.each([
  ['', 'no-instance-url'],
  ['ws://a', 'same-instance-url'],
])('an instance with the URL "%s" is no home, and warns once it sees the other alive', async (url, warning) => {
  const { a, b } = await twoInstances(url);
  await b.reserve(ANN);
  await b.round();
  expect([await a.homeOf(CALL), b.warnings]).toEqual([undefined, []]);
  await a.round();
  await b.round();
  expect(b.warnings).toEqual([warning]);
});
