// What items cost: node bench/items.js [turns]
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { filter, firstValueFrom, take, toArray } from 'rxjs';
import * as z from 'zod';
import { importBuild } from './lib/baseline.js';
import { median } from './lib/statistics.js';

const SIZES = [1_000, 10_000];
const [BATCH, EDITS, WARM_EDITS, RECONNECTIONS] = [100, 1_000, 3_000, 5];
const [PHOTOS, LIVE_PHOTOS, PHOTO_BYTES] = [200, 50, 20_000];
const script = fileURLToPath(import.meta.url);

/** @type {typeof import('hearsay')} */
const { createNode, defineMarks, withGossip } = await importBuild();
const Offer = z.object({ id: z.number(), what: z.string(), photo: z.instanceof(Uint8Array).optional() });
const [first = '3', what, variant] = process.argv.slice(2);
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

/** Publishes the ids from 0 on, in batches. @param {Person} author @param {number} count @param {number} ids */
async function publish({ app }, count, ids) {
  for (let first = 0; first < count; first += BATCH) {
    const batch = Array.from({ length: BATCH }, (_, at) => ({ id: (first + at) % ids, what: 'A ladder' }));
    await Promise.all(batch.map((offer) => app.publish('offer', offer)));
  }
}

/** @param {Person} reader @param {number} count */
const received = ({ app }, count) => firstValueFrom(app.received$.pipe(take(count), toArray()));

/** CPU µs of both nodes, once the code is warm. @param {string} dir @param {number} size */
async function costsAt(dir, size) {
  const ann = await person(dir, 'ann');
  // An edit runs other code than a first publication, so each size gets the same number of edits to warm up.
  await publish(ann, size + WARM_EDITS, size);
  await quiet();
  const publication = (await cpuMicros(() => publish(ann, EDITS, size))) / EDITS;
  const bob = await person(dir, 'bob', ann);
  await Promise.all([received(bob, size), ann.node.pals.meet(bob.node.id, ['family'])]);
  await publish(ann, WARM_EDITS, size);
  await quiet();
  const both = await cpuMicros(() => Promise.all([received(bob, EDITS), publish(ann, EDITS, size)]).then(quiet));
  const reconnections = [];
  for (let at = 0; at < RECONNECTIONS; at += 1) {
    await bob.app.configure({ hear: { label: 'nobody' } });
    await quiet();
    reconnections.push(await cpuMicros(() => bob.app.configure({ hear: 'mutuals' }).then(quiet)));
  }
  await Promise.all([ann, bob].map(({ node }) => node.close()));
  return [publication, both / EDITS, median(reconnections)];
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
  return [receivedBytes / (LIVE_PHOTOS * PHOTO_BYTES)];
}

/** @param {string[]} given @returns {number[]} */
const measure = (...given) => JSON.parse(String(execFileSync(process.execPath, [script, '--measure', ...given])));

/** @param {'plain' | 'audience'} kind */
function printRows(kind) {
  const turns = Array.from({ length: Number(first) }, () => SIZES.map((size) => measure(String(size), kind)));
  for (const [at, name] of ['a publication', 'a publication with its delivery', 'a reconnection'].entries()) {
    const [few = NaN, many = NaN] = SIZES.map((_, size) => median(turns.map((turn) => turn[size]?.[at] ?? NaN)));
    const row = kind === 'plain' ? name : `${name}, with \`audience\``;
    process.stdout.write(`| ${row} | ${few.toFixed(0)} | ${many.toFixed(0)} | ${(many / few).toFixed(2)} |\n`);
  }
}

if (first === '--measure') {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-items-'));
  const figures = await (what === 'download' ? download(dir) : costsAt(dir, Number(what)));
  rmSync(dir, { recursive: true });
  process.stdout.write(JSON.stringify(figures));
} else {
  process.stdout.write('| CPU µs of | 1,000 items | 10,000 items | ratio |\n|---|--:|--:|--:|\n');
  printRows('plain');
  printRows('audience');
  process.stdout.write(`\nA new friend downloads ${measure('download')[0]?.toFixed(2)} times the live photos.\n`);
}
