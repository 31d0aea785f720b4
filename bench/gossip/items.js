// What items cost: npm run bench -- items [turns]
// Each size has a process of its own. They take turns, since a machine's speed changes within seconds.
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { filter, firstValueFrom, take, toArray } from 'rxjs';
import * as z from 'zod';
import { importBuild } from '../lib/baseline.js';
import { median, spread } from '../lib/statistics.js';

const SIZES = [1_000, 10_000];
const [BATCH, EDITS, WARM_EDITS] = [100, 500, 3_000];
const [PHOTOS, LIVE_PHOTOS, PHOTO_BYTES] = [200, 50, 20_000];
const script = fileURLToPath(import.meta.url);

/** @type {typeof import('hearsay')} */
const { createNode, defineMarks, withGossip } = await importBuild();
const Offer = z.object({ id: z.number(), what: z.string(), photo: z.instanceof(Uint8Array).optional() });
const [first = '9', what, variant] = process.argv.slice(2);
const audience = () => ({ to: [{ label: 'family' }] });
const marks = defineMarks({
  offer: { schema: Offer, signed: true, key: 'id', ttlMs: 86_400_000, ...(variant === 'audience' && { audience }) },
});

/** @typedef {{ node: import('hearsay').HearsayNode, app: import('hearsay').GossipApp }} Person */

/** @param {string} dir @param {string} name @param {Person} [friend] */
async function person(dir, name, friend) {
  const node = await createNode({ dir: join(dir, name), listen: 'ws://127.0.0.1:0' });
  const app = await node.run('lend', withGossip({}, { marks, hops: 2 }));
  if (friend !== undefined) await node.pals.redeem(await friend.node.pals.invite());
  return { node, app };
}

/** Resolves once the process has been nearly idle for a moment. */
async function quiet() {
  for (let micros = Infinity; micros > 3_000;) micros = await cpuMicros(() => sleep(100));
}

/** @param {() => Promise<unknown>} work */
async function cpuMicros(work) {
  const start = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(start);
  return user + system;
}

let published = 0;

/** Publishes the ids in a circle, in batches. @param {Person} author @param {number} count @param {number} ids */
async function publish({ app }, count, ids) {
  for (const end = published + count; published < end; published += BATCH) {
    const batch = Array.from({ length: BATCH }, (_, at) => ({ id: (published + at) % ids, what: 'A ladder' }));
    await Promise.all(batch.map((offer) => app.publish('offer', offer)));
  }
}

/** @param {Person} reader @param {number} count */
const received = ({ app }, count) => firstValueFrom(app.received$.pipe(take(count), toArray()));

/** The steps of one size. Those that measure give the CPU µs of both nodes. @param {string} dir @param {number} size */
function stepsAt(dir, size) {
  /** @type {Person} */
  let ann;
  /** @type {Person} */
  let bob;
  const deliver = () => Promise.all([received(bob, EDITS), publish(ann, EDITS, size)]).then(quiet);
  return {
    async fill() {
      ann = await person(dir, 'ann');
      // An edit runs other code than a first publication, so each size gets the same number of edits to warm up.
      await publish(ann, size + WARM_EDITS, size).then(quiet);
    },
    async befriend() {
      bob = await person(dir, 'bob', ann);
      await Promise.all([received(bob, size), ann.node.pals.meet(bob.node.id, ['family'])]);
      await publish(ann, WARM_EDITS, size).then(quiet);
    },
    'a publication': async () => (await cpuMicros(() => publish(ann, EDITS, size).then(quiet))) / EDITS,
    'a publication with its delivery': async () => (await cpuMicros(deliver)) / EDITS,
    async 'a reconnection'() {
      await bob.app.configure({ hear: { label: 'nobody' } }).then(quiet);
      return cpuMicros(() => bob.app.configure({ hear: 'mutuals' }).then(quiet));
    },
    download: () => download(dir),
  };
}

/** The bytes that a new friend receives, beside those of the live photos. @param {string} dir */
async function download(dir) {
  const ann = await person(dir, 'ann');
  const bob = await person(dir, 'bob', ann);
  const all = received(bob, PHOTOS);
  for (let id = 0; id < PHOTOS; id += 1)
    await ann.app.publish('offer', { id, what: 'A ladder', photo: new Uint8Array(randomBytes(PHOTO_BYTES)) });
  await all;
  for (let id = LIVE_PHOTOS; id < PHOTOS; id += 1) await ann.app.withdraw('offer', id);
  await firstValueFrom(bob.app.items$('offer').pipe(filter(({ length }) => length === LIVE_PHOTOS)));
  await ann.node.close();
  const cat = await person(dir, 'cat', bob);
  await received(cat, LIVE_PHOTOS);
  await quiet();
  const { receivedBytes } = cat.node.metrics();
  await Promise.all([bob, cat].map(({ node }) => node.close()));
  return receivedBytes / (LIVE_PHOTOS * PHOTO_BYTES);
}

/** @typedef {keyof ReturnType<typeof stepsAt>} Step */

/** @param {number} size @param {string} kind */
async function startProcess(size, kind) {
  const child = fork(script, ['--measure', String(size), kind]);
  await once(child, 'message');
  /** @param {Step} step @returns {Promise<number>} */
  const run = async (step) => (child.send(step), (await once(child, 'message'))[0]);
  return { run, end: () => (child.disconnect(), once(child, 'exit')) };
}

/** @param {'plain' | 'audience'} kind */
async function printRows(kind) {
  const processes = await Promise.all(SIZES.map((size) => startProcess(size, kind)));
  /** @param {Step} step */
  const printRow = async (step) => {
    const sizes = processes.map(({ run }) => ({ run, costs: /** @type {number[]} */ ([]) }));
    for (let turn = 0; turn < Number(first); turn += 1)
      for (const { run, costs } of turn % 2 === 0 ? sizes : sizes.toReversed()) costs.push(await run(step));
    const [few = [], many = []] = sizes.map(({ costs }) => costs);
    const ratios = many.map((cost, turn) => cost / Number(few[turn]));
    const row = kind === 'plain' ? step : `${step}, with \`audience\``;
    process.stdout.write(
      `| ${row} | ${median(few).toFixed(0)} | ${median(many).toFixed(0)} | ${spread(ratios, 2)} |\n`,
    );
  };
  await Promise.all(processes.map(({ run }) => run('fill')));
  await printRow('a publication');
  await Promise.all(processes.map(({ run }) => run('befriend')));
  await printRow('a publication with its delivery');
  await printRow('a reconnection');
  await Promise.all(processes.map(({ end }) => end()));
}

if (first === '--measure') {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-items-'));
  const steps = stepsAt(dir, Number(what));
  process.on('message', async (/** @type {Step} */ step) => process.send?.((await steps[step]()) ?? 0));
  process.on('disconnect', () => {
    rmSync(dir, { recursive: true, maxRetries: 5 });
    process.exit();
  });
  process.send?.('ready');
} else {
  process.stdout.write('| CPU µs of | 1,000 items | 10,000 items | ratio |\n|---|--:|--:|--:|\n');
  await printRows('plain');
  await printRows('audience');
  const { run, end } = await startProcess(PHOTOS, 'plain');
  process.stdout.write(`\nA new friend downloads ${(await run('download')).toFixed(2)} times the live photos.\n`);
  await end();
}
