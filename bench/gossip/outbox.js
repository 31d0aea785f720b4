/**
 * What outboxes cost, over real sockets, on Linux: npm run bench -- outbox [--postgres] [uploads] [relay] [link]
 *
 * `uploads` counts a node's bytes on its link to the relay. `relay` compares the relay's CPU for a visit beside 10,000
 * and 1,000 other outboxes. `link` compares a delivery between online friends with and without the option.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { filter, firstValueFrom, take, toArray } from 'rxjs';
import { importBuild } from '../lib/baseline.js';
import { treeCpuMs } from '../lib/machine.js';
import { fillWithOutboxes } from '../lib/outbox-fills.js';
import { startPostgres } from '../lib/postgres.js';
import { startRelay } from '../lib/relay-process.js';
import { spread } from '../lib/statistics.js';

/** @type {typeof import('hearsay')} */
const { createNode, defineMarks, withGossip } = await importBuild();
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { postgres: { type: 'boolean' }, relay: { type: 'string' } },
});
const marks = defineMarks({ post: (/** @type {unknown} */ data) => data });
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-outbox-'));
const [ROUNDS, VISITS, CIRCLE] = [5, 3, 10];
const [NODES, BURST, WARM_BURSTS, BURSTS] = [5, 100, 60, 150];

/** @typedef {Awaited<ReturnType<typeof come>>} Person */
/** @typedef {(person: Person) => unknown} Work */

/** @param {string} name @param {string} url @param {Partial<import('hearsay').NodeOptions>} [options] */
async function come(name, url, options) {
  const given = { dir: join(scratch, name), listen: /** @type {const} */ (false), direct: false, keepers: [url] };
  const node = await createNode({ ...given, outbox: true, ...options });
  const app = await node.run('posts', withGossip({}, { marks, hops: 2 }));
  const synced = () => firstValueFrom(app.status$.pipe(filter((status) => !status.unconfirmed && !status.isSyncing)));
  return { node, app, synced };
}

/** Resolves with the bytes that `work` sends. @param {string} name @param {string} url @param {Work} [work] */
async function visit(name, url, work) {
  const person = await come(name, url);
  await person.synced();
  const before = work === undefined ? 0 : person.node.metrics().sentBytes;
  await work?.(person);
  await person.synced();
  const { sentBytes } = person.node.metrics();
  await person.node.close();
  return sentBytes - before;
}

/** @param {string} hub @param {number} count @param {string} url @returns the names of its new friends */
async function befriend(hub, count, url) {
  const names = Array.from({ length: count }, (_, at) => `${hub}-${at}`);
  await visit(hub, url, async ({ node }) => {
    for (const name of names)
      await visit(name, url, async (friend) => friend.node.pals.redeem(await node.pals.invite()));
  });
  return names;
}

async function uploads() {
  const { url, stop } = await startRelay(['--dir', join(scratch, 'relay')]);
  await befriend('author', 150, url);
  const post = await visit('author', url, ({ app }) => app.publish('post', 'x'.repeat(200)));
  console.log(`upload for a post of 200 bytes to 150 friends: ${(post / 1_000).toFixed(1)} kB`);
  for (const name of await befriend('forwarder', 44, url))
    await visit(name, url, ({ app }) => Promise.all([1, 2, 3, 4].map(() => app.publish('post', randomBytes(60_000)))));
  const { node, app, synced } = await come('forwarder', url);
  await firstValueFrom(app.received$.pipe(take(176), toArray()));
  await synced();
  console.log(
    `upload of a visit that forwards 176 photos to 44 friends: ${(node.metrics().sentBytes / 1_000).toFixed(1)} kB`,
  );
  await node.close();
  await stop();
}

/** The relays take turns. In each, a person with ten friends and those friends visit, and each posts once. */
async function relayCpu() {
  const servers = flags.postgres === true ? [await startPostgres(), await startPostgres()] : [];
  const sides = [];
  for (const [at, count] of [1_000, 10_000].entries()) {
    const place = servers[at]?.url ?? join(scratch, `relay-${count}`);
    await fillWithOutboxes(place, count);
    const relay = await startRelay([servers[at] ? '--database' : '--dir', place]);
    const names = [`hub-${count}`, ...(await befriend(`hub-${count}`, CIRCLE, relay.url))];
    sides.push({
      count,
      relay,
      names,
      cpuMs: () => relay.cpuMs() + (servers[at] ? treeCpuMs(servers[at].pid) : 0),
      all: /** @type {number[]} */ ([]),
    });
  }
  for (let round = -1; round < ROUNDS; round += 1)
    for (const { relay, names, cpuMs, all } of sides) {
      const before = cpuMs();
      for (let made = 0; made < VISITS; made += 1)
        for (const name of names) await visit(name, relay.url, ({ app }) => app.publish('post', randomBytes(200)));
      if (round >= 0) all.push((cpuMs() - before) / (VISITS * names.length));
    }
  for (const { count, all } of sides)
    console.log(`the relay's CPU for a visit beside ${count} outboxes: ${spread(all, 1)} ms`);
  for (const one of [...sides.map(({ relay }) => relay), ...servers]) await one.stop();
}

/** Five online friends in this process take turns to send a burst. @param {string} url @param {boolean} outbox */
async function microsPerDelivery(url, outbox) {
  /** @type {Person[]} */
  const people = [];
  for (let at = 0; at < NODES; at += 1) {
    const person = await come(`${at}`, url, { listen: 'ws://127.0.0.1:0', outbox });
    for (const { node } of people) await person.node.pals.redeem(await node.pals.invite());
    people.push(person);
  }
  let start = process.cpuUsage();
  for (let burst = 0; burst < WARM_BURSTS + BURSTS; burst += 1) {
    if (burst === WARM_BURSTS) start = process.cpuUsage();
    const readers = people.filter((_, at) => at !== burst % NODES);
    const heard = readers.map(({ app }) => firstValueFrom(app.received$.pipe(take(BURST), toArray())));
    for (let at = 0; at < BURST; at += 1) void people[burst % NODES]?.app.publish('post', `${burst} ${at}`.padEnd(256));
    await Promise.all(heard);
  }
  // The outbox looks at a rumor once its Acks are due.
  await sleep(4_000);
  const { user, system } = process.cpuUsage(start);
  await Promise.all(people.map(({ node }) => node.close()));
  return (user + system) / (BURSTS * BURST * (NODES - 1));
}

async function liveLink() {
  const { url, stop } = await startRelay(['--dir', join(scratch, 'link-relay')]);
  const run = (/** @type {string} */ mode) =>
    Number(execFileSync(process.execPath, [fileURLToPath(import.meta.url), '--relay', url, mode]));
  const ratios = Array.from({ length: ROUNDS }, (_, round) => {
    const [first, second] = (round % 2 === 0 ? ['on', 'off'] : ['off', 'on']).map(run);
    return (Number(first) / Number(second)) ** (round % 2 === 0 ? 1 : -1);
  });
  console.log(`CPU of a delivery on a live link, with the option beside without: ${spread(ratios, 2)}`);
  await stop();
}

try {
  const parts = Object.entries({ uploads, relay: relayCpu, link: liveLink });
  if (flags.relay !== undefined) console.log(await microsPerDelivery(flags.relay, positionals[0] === 'on'));
  else for (const [name, run] of parts) if (positionals.length === 0 || positionals.includes(name)) await run();
} finally {
  rmSync(scratch, { recursive: true });
}
