/** `hearsay relay --database`: processes on one PostgreSQL, behind a round-robin balancer. */
import { execFileSync } from 'node:child_process';
import { afterEach, expect, test } from '@jest/globals';
import { freePort } from '../../../../bench/lib/free-port.js';
import { PASSWORD, startPgBouncer } from '../../../../bench/lib/postgres.js';
import { startRoundRobin } from '../../../../bench/lib/round-robin.js';
import { createNode, wsTransport } from '../../../../src/index.ts';
import { ManualClock } from '../../../support/clock.ts';
import { readPages } from '../../../support/markdown.ts';
import { befriend, next, TestNetwork, type Remains } from '../../../support/nodes.ts';
import { newDatabase, postgres, sql, through } from '../../../support/postgres.ts';
import { run } from '../command.ts';
import { complains, end, newDir } from '../processes.ts';
import { SEED, spawnRelay, startRelay, type Relay } from '../relay-process.ts';
import { pair, visit } from '../relay-users.ts';
import { pause, until } from '../../../support/until.ts';

const cleanups: (() => unknown)[] = [];
afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));

async function instance(database: string, ...flags: string[]): Promise<Relay> {
  const port = await freePort();
  return startRelay(['--store', '16MB', '--metrics-port', '0', ...flags], {
    PORT: String(port),
    HEARSAY_SEED: SEED,
    HEARSAY_DATABASE: database,
    HEARSAY_INSTANCE_URL: `ws://127.0.0.1:${port}`,
  });
}

async function balance(...servers: { readonly port: number }[]) {
  const balancer = await startRoundRobin(servers.map(({ port }) => port));
  cleanups.push(() => balancer.close());
  return Object.assign(balancer, { options: { keepers: [`ws://127.0.0.1:${balancer.port}`] } });
}

test('one-time invites work under round robin, and confirmed changes outlive each instance', async () => {
  const database = await newDatabase();
  const [a, b] = await Promise.all([instance(database), instance(database)]);
  const balancer = await balance(a, b);
  for (let i = 0; i < 3; i += 1) await pair(balancer.options);
  const [ann, bob] = await pair(balancer.options);
  expect(await visit(ann, 3)).toBe(0);
  await Promise.all([a.kill(), b.kill()]);
  const c = await instance(database);
  balancer.targets = [c.port];
  expect(await visit(bob, 0)).toBe(3);
  await end(c);
});

test('a node finds its friends at both instances without a redial', async () => {
  const database = await newDatabase();
  const balancer = await balance(...(await Promise.all([instance(database), instance(database)])));
  const clock = new ManualClock(Date.now());
  const online = async (relays: readonly number[], remains?: Remains) => {
    balancer.targets = [...relays];
    const options = { listen: false, direct: false, transports: [wsTransport()], clock, ...balancer.options } as const;
    const node = await new TestNetwork().node('user', options, remains);
    await until(() => node.addresses.length > 0, node.events$);
    return node;
  };
  const both = balancer.targets;
  const first = await online(both);
  const friends = [];
  for (const port of [...both, ...both]) friends.push(await online([port]));
  for (const friend of friends) await befriend(friend, first);
  await first.close();
  const node = await online(both, first.remains);
  await until(() => node.peers.length > friends.length, node.events$);
  expect(node.peers).toEqual(expect.arrayContaining(friends.map(({ id }) => id)));
});

test.each(['directly', 'through PgBouncer in transaction mode'])(
  'room mates meet at two instances that reach the database %s',
  async (way) => {
    const pooler = way === 'directly' ? undefined : await startPgBouncer(postgres);
    cleanups.push(() => pooler?.stop());
    const database = through(pooler ?? postgres, await newDatabase());
    const balancer = await balance();
    const [a, b] = await Promise.all([instance(database), instance(database)]);
    const enter = async (relay: Relay) => {
      balancer.targets = [relay.port];
      const options = { listen: false, direct: false, bootstrap: balancer.options.keepers } as const;
      const node = await createNode({ ...options, dir: newDir() });
      cleanups.push(() => node.close());
      const topic = await node.join({ name: 'chess' });
      await until(() => node.addresses.length > 0, node.events$);
      return { node, topic };
    };
    const [ann, bob] = [await enter(a), await enter(b)];
    await until(() => bob.topic.neighbors.includes(ann.node.id), bob.topic.events$, 60_000);
    expect([(await a.counts()).users, (await b.counts()).users]).toEqual([1, 1]);
    await end(a, b);
  },
);

test('an instance announces only --url, and prints the port at which it listens', async () => {
  const [balancer, dir] = [await balance(), newDir()];
  const relay = await instance(await newDatabase(), '--url', ...balancer.options.keepers, '-d', dir);
  const status = (await run(['status', '--json', '-d', dir])).output.join();
  expect(status).toContain(`127.0.0.1:${balancer.port}`);
  expect(status).not.toContain(`127.0.0.1:${relay.port}`);
  expect(await relay.statusOf('/health')).toBe(200);
  await end(relay);
});

test('while the database is down, the relay is alive but not ready, and confirms nothing', async () => {
  const relay = await instance(await newDatabase(), '--verbose');
  const [ann, bob] = await pair({ keepers: [relay.url] });
  const { node, app, add } = await ann();
  await next(app.status$, ({ isCaughtUp }) => isCaughtUp);
  await postgres.crash();
  try {
    await add(2);
    await until(async () => (await relay.statusOf('/ready')) === 503, pause);
    await complains(relay, /The PostgreSQL of --database failed/);
    expect([await relay.statusOf('/health'), app.status.unconfirmed]).toEqual([200, 2]);
    expect(relay.errors).not.toContain(PASSWORD);
  } finally {
    await postgres.start();
  }
  await next(app.status$, ({ unconfirmed }) => unconfirmed === 0);
  await node.close();
  await until(async () => (await relay.statusOf('/ready')) === 200, pause);
  expect(await visit(bob, 0)).toBe(2);
  await end(relay);
});

test('a relay that is cut off from its database ends at a signal', async () => {
  const wire = await balance(postgres);
  const relay = await instance(through(wire, await newDatabase()));
  wire.cut();
  expect(await relay.kill('SIGTERM')).toEqual({ code: 0, signal: null });
});

test('behind PgBouncer in transaction mode it works, and warns that no notifications arrive', async () => {
  const pooler = await startPgBouncer(postgres);
  cleanups.push(() => pooler.stop());
  const database = through(pooler, await newDatabase());
  const [a, b] = await Promise.all([instance(database), instance(database)]);
  const [ann, bob] = await pair((await balance(a, b)).options);
  expect([await visit(ann, 3), await visit(bob, 2), await visit(ann, 0)]).toEqual([0, 3, 5]);
  await complains(a, /pooler in transaction mode/);
  await end(a, b);
});

test('at a connection limit below --pool-size it serves its users, and names the flag', async () => {
  const url = await newDatabase();
  await sql(
    url,
    `create role small login password '${PASSWORD}' connection limit 1; grant all on schema public to small`,
  );
  const relay = await instance(url.replace('relay:', 'small:'), '--pool-size', '2');
  const [ann, bob] = await pair({ keepers: [relay.url] });
  expect([await visit(ann, 3), await visit(bob, 0)]).toEqual([0, 3]);
  await complains(relay, /lower --pool-size/);
  expect(relay.errors).not.toContain('The store cannot');
  await end(relay);
});

test('a directory moves to the database once, so a forgotten device stays forgotten', async () => {
  const dir = newDir();
  const database = await newDatabase();
  const embedded = await startRelay(['--store', '16MB', '-d', dir], { HEARSAY_SEED: SEED });
  const balancer = await balance(embedded);
  const [ann, bob] = await pair(balancer.options);
  await visit(ann, 3);
  await end(embedded);
  const moved = await instance(database, '-d', dir);
  balancer.targets = [moved.port];
  expect(await visit(bob, 0)).toBe(3);
  await complains(moved, /Imported --dir into --database/);
  await end(moved);

  const largest = async () => (await run(['relay', 'largest', '--database', database])).output;
  const before = await largest();
  for (const line of before) await run(['relay', 'forget', line.slice(0, 64), '--database', database]);
  await end(await instance(database, '-d', dir));
  expect([before.length > 0, await largest()]).toEqual([true, []]);
});

test('another seed and a wrong password end the start, and no error shows a password', async () => {
  const database = await newDatabase();
  await end(await instance(database));
  for (const [url, seed, error] of [
    [database, '11'.repeat(32), /belongs to the relay/],
    [database.replace(PASSWORD, `${PASSWORD}-not`), SEED, /password authentication failed/],
  ] as const) {
    const relay = spawnRelay(['--store', '16MB', '--database', url], { HEARSAY_SEED: seed });
    expect([(await relay.ended).code, relay.errors]).toEqual([1, expect.stringMatching(error)]);
    expect(relay.errors).not.toContain(PASSWORD);
  }
});

test('promtool accepts the metrics, and the reference lists each', async () => {
  const relay = await instance(await newDatabase());
  const input = await relay.metrics();
  execFileSync('promtool', ['check', 'metrics'], { input });
  const names = Array.from(input.matchAll(/^# TYPE hearsay_relay_(?!max_)(\w+)/gm), ([, name]) => name);
  const reference = readPages('docs')
    .filter(({ path }) => path.endsWith('/relay.md'))
    .map(({ prose }) => prose)
    .join();
  expect(names).toContain('queued_queries');
  for (const name of names) expect(reference).toContain(`\`${name}\``);
  await end(relay);
});
