/**
 * Measures what a friend who keeps costs. After a build: node bench/keeper.js
 *
 * Ann comes back with nothing new, to a friend who keeps and to one who does not. Then a keeper starts with 1,000
 * groups in 32 MiB, idles for a while, and does the same without them.
 */
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process, { argv, cpuUsage, memoryUsage } from 'node:process';
import { setTimeout as after } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { filter, firstValueFrom } from 'rxjs';
import { createNode } from '../dist/index.js';

// The package exports none of these, and `dist` has no types for them.
const built = (/** @type {string} */ path) => import(new URL(`../dist/${path}.js`, import.meta.url).href);
/** @type {typeof import('../src/keepers/server/keeper-database-adapter.ts')} */
const { keeperDisk } = await built('keepers/server/keeper-database-adapter');
/** @type {typeof import('../src/keepers/server/keeper-agent.ts')} */
const { KEEPER_STORE_LIMITS } = await built('keepers/server/keeper-agent');
/** @type {typeof import('../src/keepers/server/keeper-stores.ts')} */
const { KeeperStores } = await built('keepers/server/keeper-stores');
/** @type {typeof import('../src/base/limits.ts')} */
const { DEFAULT_NODE_LIMITS } = await built('base/limits');
/** @type {typeof import('../src/store/open-store.ts')} */
const { openStore } = await built('store/open-store');

const GROUPS = 1_000;
const FRIENDS = 10;
/** What a group has at a keeper: items of each chain, and their bytes. */
const CHAINS = [
  [2, 1_500],
  [1, 60],
  [40, 400],
  [8, 1_000],
];
const IDLE_MS = 20_000;
const VISITS = 5;
const listen = 'ws://127.0.0.1:0';
const hex = (/** @type {number} */ bytes) => randomBytes(bytes).toString('hex');
const middle = (/** @type {number[]} */ all) => all.sort((a, b) => a - b)[Math.floor(all.length / 2)] ?? 0;

/** @param {string} root */
async function comeBack(root) {
  const start = (/** @type {string} */ name, given = {}) =>
    createNode({ dir: join(root, name), name, listen, nearby: false, ...given });
  const [cat, dan] = [await start('Cat'), await start('Dan', { keep: false })];
  const [ann, bob] = [await start('Ann'), await start('Bob')];
  const group = await ann.group('trip');
  await bob.accept(await group.invite());
  await bob.close();
  for (const friend of [cat, dan]) await ann.pals.redeem(await friend.pals.invite());
  const hasAll = (/** @type {typeof group} */ one) =>
    firstValueFrom(one.keepers$.pipe(filter((keepers) => keepers.some((each) => each.hasAll))));
  await group.send('hello');
  await hasAll(group);
  await ann.close();
  /** @type {number[]} */
  const more = [];
  for (let visit = 0; visit < VISITS; visit += 1) {
    const node = await start('Ann');
    await hasAll(await node.group('trip'));
    while (node.peers.length < 2) await after(100);
    await after(2_000);
    const bytesTo = (/** @type {string} */ id) => {
      const link = node.links().find(({ peer }) => peer === id);
      return link === undefined ? 0 : link.sentBytes + link.receivedBytes;
    };
    more.push(bytesTo(cat.id) - bytesTo(dan.id));
    await node.close();
  }
  await Promise.all([cat.close(), dan.close()]);
  console.log(
    `A member comes back with nothing new: ${middle(more)} bytes more than without a keeper (${more.join(', ')})`,
  );
}

/** @param {string} dir */
async function fill(dir) {
  const store = await openStore({ dir, wait: false }, DEFAULT_NODE_LIMITS, () => Date.now(), {
    durability: 'process',
    damaged: (error) => console.error(error),
  });
  const disk = keeperDisk(store);
  const stores = new KeeperStores(KEEPER_STORE_LIMITS);
  const friends = Array.from({ length: FRIENDS }, () => hex(32));
  for (let number = 0; number < GROUPS; number += 1) {
    const shelf = hex(16);
    /** @type {import('../src/keepers/server/keeper-stores.ts').KeeperWrite[]} */
    const changes = [];
    for (const [items = 0, bytes = 0] of CHAINS) {
      const chain = hex(8);
      let before = '';
      for (let item = 0; item < items; item += 1) {
        const [tip, mark] = [hex(16), hex(8)];
        const put = {
          shelf,
          chain,
          after: before,
          item: randomBytes(bytes),
          summary: randomBytes(300),
          mark,
          whole: 0,
        };
        const outcome = stores.put(/** @type {any} */ (friends[number % FRIENDS]), () => true, put, tip, Date.now());
        if (typeof outcome === 'string') throw new Error(outcome);
        changes.push(...outcome.changes);
        before = tip;
      }
    }
    await disk.write(changes, false);
  }
  await store.close();
  return `${stores.count} groups of ${stores.friends} friends, ${(stores.bytes / 2 ** 20).toFixed(1)} MiB`;
}

/** In a process of its own. @param {string} dir */
async function idle(dir) {
  const beganMs = performance.now();
  const node = await createNode({ dir, listen });
  const startMs = Math.round(performance.now() - beganMs);
  const startCpu = cpuUsage();
  await after(5_000);
  const before = cpuUsage();
  await after(IDLE_MS);
  const { user, system } = cpuUsage(before);
  const ms = (/** @type {NodeJS.CpuUsage} */ usage) => Math.round((usage.user + usage.system) / 1_000);
  const perMinute = Math.round(((user + system) / 1_000) * (60_000 / IDLE_MS));
  const rss = Math.round(memoryUsage().rss / 2 ** 20);
  console.log(
    `  starts in ${startMs} ms (${ms(startCpu)} ms of CPU), idles with ${perMinute} ms of CPU a minute, ${rss} MiB`,
  );
  await node.close();
}

const [, , dir] = argv;
if (dir !== undefined) await idle(dir);
else {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-keeper-'));
  process.on('exit', () => rmSync(root, { recursive: true, force: true }));
  await comeBack(root);
  const [empty, full] = [join(root, 'empty'), join(root, 'full')];
  await (await createNode({ dir: empty, listen })).close();
  cpSync(empty, full, { recursive: true });
  const kept = await fill(full);
  for (let round = 0; round < 2; round += 1)
    for (const [what, place] of [
      [kept, full],
      ['nothing', empty],
    ]) {
      console.log(`A node that keeps ${what}`);
      await once(fork(fileURLToPath(import.meta.url), [String(place)]), 'exit');
    }
}
