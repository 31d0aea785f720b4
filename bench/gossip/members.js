/**
 * The cost of `presence`, and how soon a room's lists are true:
 *
 *     npm run bench -- members [--members 50] [--minutes 4] [--visits 5]
 *
 * All members run in this process, with `listen: false`, at a `hearsay relay` on loopback. Each visitor has a process
 * of its own, which is then killed. A signature check is any call of `crypto.verify`, also for a handshake.
 */
import { fork } from 'node:child_process';
import crypto from 'node:crypto';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { importBuild } from '../lib/baseline.js';
import { startRelay } from '../lib/relay-process.js';
import { spread } from '../lib/statistics.js';
import { temporaryFolder } from '../lib/temporary-folder.js';

const { values: flags } = parseArgs({
  options: {
    members: { type: 'string', default: '50' },
    minutes: { type: 'string', default: '4' },
    visits: { type: 'string', default: '5' },
    visit: { type: 'string' },
    dir: { type: 'string' },
  },
});
const MEMBERS = Number(flags.members);
/** Long enough for the overlay to settle. */
const SETTLE_MS = 10_000;

let checks = 0;
const { verify } = crypto;
Object.assign(crypto, {
  verify: (/** @type {unknown[]} */ ...given) => ((checks += 1), Reflect.apply(verify, crypto, given)),
});
syncBuiltinESMExports();
/** @type {typeof import('hearsay')} */
const { createNode, withGossip } = await importBuild();

/** @param {string} relay @param {string} dir @param {() => void} [opened] */
async function enter(relay, dir, opened) {
  const node = await createNode({ dir, bootstrap: [relay], listen: false, direct: false });
  opened?.();
  const options = { events: { line: z.string() }, presence: z.number() };
  const app = await node.run('room', withGossip({}, { ...options, hear: 'anybody', tell: 'anybody' }));
  const member = { node, app, listed: 0, left: 0 };
  app.members$.subscribe(({ all, left }) =>
    Object.assign(member, { listed: all.length, left: member.left + left.length }),
  );
  await app.present(0);
  return member;
}

/** @param {() => boolean} holds @returns the ms until it does */
async function timeUntil(holds) {
  const sinceMs = performance.now();
  while (!holds()) await sleep(10);
  return performance.now() - sinceMs;
}

async function measure() {
  const folder = temporaryFolder();
  const relay = await startRelay(['--dir', join(folder, 'relay'), '--max-sockets-per-address', '10000']);
  /** @type {Awaited<ReturnType<typeof enter>>[]} */
  const room = [];
  const allList = (/** @type {number} */ count) => () => room.every(({ listed }) => listed === count);
  while (room.length < MEMBERS) room.push(await enter(relay.url, join(folder, `${room.length}`)));
  await timeUntil(allList(MEMBERS));
  await sleep(SETTLE_MS);

  const leftBefore = room.reduce((sum, { left }) => sum + left, 0);
  for (let minute = 1; minute <= Number(flags.minutes); minute += 1) {
    const before = checks;
    await sleep(60_000);
    const rate = (checks - before) / MEMBERS / 60;
    console.log(`signature checks a second at each member, in idle minute ${minute}: ${rate.toFixed(3)}`);
  }

  const [joins, leavings, costs] = /** @type {[number[], number[], number[]]} */ ([[], [], []]);
  for (let visit = 0; visit < Number(flags.visits); visit += 1) {
    const visitor = fork(import.meta.filename, ['--visit', relay.url, '--dir', join(folder, `visit-${visit}`)]);
    await once(visitor, 'message');
    const checksBefore = checks;
    joins.push(await timeUntil(allList(MEMBERS + 1)));
    await sleep(SETTLE_MS / 2);
    visitor.kill('SIGKILL');
    leavings.push(await timeUntil(allList(MEMBERS)));
    costs.push((checks - checksBefore) / MEMBERS);
  }
  const left = room.reduce((sum, member) => sum + member.left, 0);
  console.log(`ms from a newcomer's \`createNode\` until all list it: ${spread(joins, 0)}`);
  console.log(`ms from a kill until nobody lists it: ${spread(leavings, 0)}`);
  console.log(`signature checks at each member for one visit: ${spread(costs, 0)}`);
  console.log(`false leavings in the full room: ${left - leftBefore - MEMBERS * joins.length}`);
  await Promise.all(room.map(({ node }) => node.close()));
  await relay.stop();
}

if (flags.visit === undefined) await measure();
else await enter(flags.visit, String(flags.dir), () => process.send?.('opened'));
