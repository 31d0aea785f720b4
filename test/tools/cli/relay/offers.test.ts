/** Seekers travel between the registries of instances, on PostgreSQL. The test runs each round and timer itself. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, expect, jest, test } from '@jest/globals';
import { build } from 'esbuild';
import type { PeerId } from '../../../../src/base/ids.ts';
import type { OfferedSeeker } from '../../../../src/network/peers/overlays/rendezvous.ts';
import { OFFERS_PER_COMMIT } from '../../../../src/tools/cli/relay/cluster/offers.ts';
import { DEAD_ROUNDS, GATHER_MS, Registry } from '../../../../src/tools/cli/relay/cluster/registry.ts';
import { PostgresDatabase } from '../../../../src/tools/cli/relay/postgres/postgres-database.ts';
import { ManualClock } from '../../../support/clock.ts';
import { once } from '../../../support/once.ts';
import { newDatabase, sql } from '../../../support/postgres.ts';
import { pause, until } from '../../../support/until.ts';
import { PREVIOUS, unpack } from '../../../support/version.ts';

const NO_RESERVATIONS = { reservations: new Map(), forget: () => undefined };

const seeker = (number: number, tags: readonly number[] = [number]): OfferedSeeker => ({
  peer: number.toString(16).padStart(64, '0') as PeerId,
  record: Uint8Array.of(number % 256, 0, 255),
  tags,
});
const crowd = (length: number): OfferedSeeker[] => Array.from({ length }, (_, at) => seeker(100 + at));
const [ANN, BOB] = [seeker(1), seeker(2)];

const opened: PostgresDatabase[] = [];
afterEach(() => Promise.all(opened.splice(0).map((database) => database.close())));

async function newCluster({ hasHints = false } = {}) {
  const location = await newDatabase();
  const open = async (): Promise<PostgresDatabase> => {
    const database = await PostgresDatabase.open(location);
    opened.push(database);
    if (hasHints) await until(() => database.isListening, pause);
    else database.onHint = () => undefined;
    return database;
  };
  const start = async (token: string) => {
    const [database, clock] = [await open(), new ManualClock()];
    const held = new Map<PeerId, OfferedSeeker>();
    const rendezvous = {
      offeredElsewhere: jest.fn((offered: OfferedSeeker) => void held.set(offered.peer, offered)),
      withdrawnElsewhere: jest.fn((peer: PeerId) => void held.delete(peer)),
    };
    const port = { server: NO_RESERVATIONS, rendezvous, clock, warn: () => undefined };
    const registry = new Registry(database, { token, url: `ws://${token}` }, port);
    await registry.round();
    const known = (): OfferedSeeker[] => [...held.values()].sort((x, y) => x.peer.localeCompare(y.peer));
    return Object.assign(registry, { database, clock, rendezvous, known });
  };
  const keys = async () => (await sql(location, 'select key from hearsay_relay order by key')).flat();
  return { a: await start('a'), b: await start('b'), open, start, keys, location };
}

async function rounds(count: number, ...registries: readonly Pick<Registry, 'round'>[]): Promise<void> {
  for (let round = 0; round < count; round += 1) for (const registry of registries) await registry.round();
}

test('hints carry an offer and its withdrawal without a round', async () => {
  const { a, b } = await newCluster({ hasHints: true });
  const tick = (): Promise<void> => {
    for (const { clock } of [a, b]) clock.advance(GATHER_MS);
    return pause();
  };
  a.seekers.offer(ANN);
  await until(() => b.known().length === 1, tick);
  a.seekers.withdraw(ANN.peer);
  await until(() => b.known().length === 0, tick);
  expect(b.rendezvous.offeredElsewhere.mock.calls).toEqual([[ANN]]);
});

test.each<[string, OfferedSeeker]>([
  ['is blind', { ...ANN, tags: undefined }],
  ['has no tags', seeker(1, [])],
  ['has the lowest and the highest tag', seeker(1, [0, 2 ** 32 - 1])],
])('without hints, a round carries a seeker that %s, to the other instance alone', async (_, offered) => {
  const { a, b } = await newCluster();
  a.seekers.offer(offered);
  await rounds(1, a, b);
  expect([a.known(), b.known()]).toStrictEqual([[], [offered]]);
});

test('a changed offer replaces the earlier one, and the record ends with the seeker', async () => {
  const { a, b, keys } = await newCluster();
  for (const offered of [ANN, seeker(1, [7])]) {
    a.seekers.offer(offered);
    await rounds(1, a, b);
    expect(b.known()).toEqual([offered]);
  }
  expect(b.rendezvous.withdrawnElsewhere).not.toHaveBeenCalled();
  a.seekers.withdraw(ANN.peer);
  await rounds(1, a, b);
  expect([b.known(), await keys()]).toEqual([[], ['i/a', 'i/b']]);
});

test('an instance that starts later finds the seekers, and one that leaves takes its own along', async () => {
  const { a, b, start, keys } = await newCluster();
  a.seekers.offer(ANN);
  b.seekers.offer(BOB);
  await rounds(1, a, b);
  const c = await start('c');
  expect(c.known()).toEqual([ANN, BOB]);
  await Promise.all([a.leave(), b.leave()]);
  // A closing node still withdraws and offers.
  a.seekers.offer(BOB);
  await rounds(1, a, c);
  expect([c.known(), await keys()]).toEqual([[], ['i/c']]);
});

test.each(['former', 'new'] as const)(
  'a peer that has moved stays offered when its %s instance withdraws it',
  async (withdrawing) => {
    const { a, b, start } = await newCluster();
    const [c, moved] = [await start('c'), seeker(1, [7])];
    a.seekers.offer(ANN);
    await rounds(1, a, c);
    b.seekers.offer(moved);
    await rounds(1, b, c);
    // This rewrites the bucket that still has the former offer.
    for (const other of crowd(OFFERS_PER_COMMIT - 1)) a.seekers.offer(other);
    a.seekers.withdraw(ANN.peer);
    a.seekers.offer(ANN);
    await rounds(1, a, c);
    expect(c.known()[0]).toEqual(moved);
    (withdrawing === 'former' ? a : b).seekers.withdraw(ANN.peer);
    await rounds(1, a, b, c);
    expect(c.known()[0]).toEqual(withdrawing === 'former' ? moved : ANN);
    expect(c.rendezvous.withdrawnElsewhere).not.toHaveBeenCalled();
  },
);

test('the seekers of a silent instance are swept, and it offers them again if it was only frozen', async () => {
  const { a, b, keys } = await newCluster();
  a.seekers.offer(ANN);
  await rounds(2 * DEAD_ROUNDS, a, b);
  expect([b.known(), (await keys()).length]).toEqual([[ANN], 3]);
  await rounds(2 * DEAD_ROUNDS, b);
  expect([b.known(), await keys()]).toEqual([[], ['i/b']]);
  await rounds(1, a, b);
  expect(b.known()).toEqual([ANN]);
});

test('the next round makes up for a commit that has failed', async () => {
  const { a, b } = await newCluster();
  a.seekers.offer(ANN);
  await rounds(1, a, b);
  a.seekers.withdraw(ANN.peer);
  a.seekers.offer(BOB);
  jest.spyOn(a.database, 'commit').mockRejectedValueOnce(new Error('away'));
  await expect(a.round()).rejects.toThrow('away');
  await rounds(1, a, b);
  expect(b.known()).toEqual([BOB]);
});

test('a restored backup loses no seeker, and brings back none', async () => {
  const { a, b, location, keys } = await newCluster();
  a.seekers.offer(ANN);
  await rounds(1, a, b);
  await sql(location, 'create table backup as table hearsay_relay');
  a.seekers.withdraw(ANN.peer);
  a.seekers.offer(BOB);
  await rounds(1, a, b);
  const before = await keys();
  await sql(location, 'truncate hearsay_relay; insert into hearsay_relay table backup');
  await rounds(2, b, a);
  expect([b.known(), await keys()]).toEqual([[BOB], before]);
});

test('among 2,000 seekers, a round writes and reads only the bucket that has changed', async () => {
  const { a, b } = await newCluster();
  const all = crowd(2_000);
  for (const one of all) a.seekers.offer(one);
  expect(a.clock.timers).toBe(1);
  await rounds(1, a, b);
  expect(b.known().length).toBeLessThan(2 * OFFERS_PER_COMMIT);
  await rounds(3, a, b);
  expect(b.known()).toEqual(all);

  const [writes, reads] = [jest.spyOn(a.database, 'commit'), jest.spyOn(b.database, 'get')];
  b.rendezvous.offeredElsewhere.mockClear();
  for (const one of [...all, ANN]) a.seekers.offer(one);
  await rounds(2, a, b);
  const written = writes.mock.calls.flatMap(([{ puts = [] }]) => puts.map(([key]) => key));
  const [writtenBuckets, readBuckets] = [written, reads.mock.calls.flat(2)].map((keys) =>
    keys.filter((key) => key.startsWith('c/')),
  );
  expect([writtenBuckets?.length, readBuckets]).toEqual([1, writtenBuckets]);
  expect(b.rendezvous.offeredElsewhere.mock.calls).toEqual([[ANN]]);
});

test('an instance of the previous release gets the seekers of a running instance, and sweeps those of a dead one', async () => {
  const folder = await once('registry-of-previous', async (into) => {
    await unpack(PREVIOUS, into);
    const entryPoints = [join(into, 'src/tools/cli/relay/cluster/registry.ts')];
    await build({ entryPoints, outfile: join(into, 'registry.mjs'), bundle: true, format: 'esm', platform: 'node' });
  });
  const { Registry: Previous } = (await import(pathToFileURL(join(folder, 'registry.mjs')).href)) as {
    Registry: typeof Registry;
  };
  const { a, b, open, keys } = await newCluster();
  const warn = jest.fn();
  const rendezvous = { offeredElsewhere: jest.fn(), withdrawnElsewhere: jest.fn() };
  const port = { server: NO_RESERVATIONS, rendezvous, clock: new ManualClock(), warn };
  const earlier = new Previous(await open(), { token: 'e', url: 'ws://e' }, port);
  a.seekers.offer(ANN);
  await rounds(2 * DEAD_ROUNDS, a, earlier, b);
  expect([b.known(), (await keys()).length, earlier.instances, b.instances]).toEqual([[ANN], 4, 3, 3]);
  expect(rendezvous.offeredElsewhere.mock.calls).toEqual([[ANN]]);
  await rounds(2 * DEAD_ROUNDS, earlier);
  expect([await keys(), warn.mock.calls]).toEqual([['i/e'], []]);
});
