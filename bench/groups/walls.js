/**
 * The days until a family's app meets its first quota: npm run bench -- walls
 *
 * It measures the bytes of edits at a person's pace, with the pacing of `share` and the limits of a tab. It then fills
 * a small relay with such changes, and scales the result to the default quota of `relay --store 2GB`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createStore } from 'zustand/vanilla';
import { createNode, withGossip } from '../../dist/index.js';
import { zustandState } from '../../dist/integrations/stores/index.js';
import { built } from '../lib/built.js';

/** @typedef {{ id: string, body: string, x: number, y: number }} Card */
/** @typedef {{ count: number, gapMs: number, perDay: number, edit: (card: Card, at: number) => Partial<Card> }} Work */

const { nodeLimits } = await built('base/limits');
const { defaultQuotaBytes } = await built('full/check-node-options');
const STORE_BYTES = 2e9;
const SMALL_QUOTA_BYTES = 1e6;
/** A full relay counts as a wall once no rotation has freed it for this long. */
const STUCK_MS = 20_000;
/** @type {Work} 20 minutes a day at 200 keys a minute */
const TYPING = {
  count: 600,
  gapMs: 300,
  perDay: 4_000,
  edit: ({ body }, at) => ({ body: at % 15 === 14 ? body.slice(0, -1) : body + 'the quick brown fox '[at % 20] }),
};
/** @type {Work} 2 minutes a day at 60 frames a second */
const DRAGGING = { count: 900, gapMs: 1_000 / 60, perDay: 7_200, edit: ({ x, y }) => ({ x: x + 1, y: y + 2 }) };

const home = mkdtempSync(join(tmpdir(), 'hearsay-walls-'));
const newDir = () => mkdtempSync(join(home, 'node-'));

/** @param {() => unknown} holds */
async function until(holds, withinMs = 120_000) {
  for (const endMs = Date.now() + withinMs; Date.now() < endMs; await sleep(1)) if (holds()) return true;
  return false;
}

/** @param {string} relay @param {string} [link] */
async function phone(relay, link) {
  const limits = { maxLogBytes: nodeLimits({}, true).maxLogBytes };
  const node = await createNode({ dir: newDir(), listen: false, direct: false, keepers: [relay], limits });
  const group = await (link === undefined ? node.group('board') : node.accept(link));
  const store = createStore(() => ({ cards: /** @type {Card[]} */ ([]) }));
  const shared = withGossip(store, { state: zustandState(['cards']), text: ['cards.*.body'], intervalMs: 'auto' });
  const app = await node.run('board', shared, { in: group });
  const edit = (/** @type {Work} */ work, /** @type {number} */ at) =>
    store.setState(({ cards }) => ({ cards: cards.map((card) => ({ ...card, ...work.edit(card, at) })) }));
  return { node, group, store, app, edit };
}

/** Four people with personal links, of whom Ann and perhaps one friend are online. @param {number} friends */
async function family(friends) {
  const storeForAnybody = { maxBytes: STORE_BYTES, quotaBytes: SMALL_QUOTA_BYTES };
  const relay = await createNode({ dir: newDir(), listen: 'ws://127.0.0.1:0', relay: 'anybody', storeForAnybody });
  const address = String(relay.addresses[0]).replace(/#.*/, '');
  const ann = await phone(address);
  ann.store.setState({ cards: [{ id: 'a', body: '', x: 100, y: 100 }] });
  const others = [];
  for (const name of ['Bob', 'Cat', 'Dan']) others.push(await phone(address, await ann.group.invite({ for: name })));
  for (const { node } of others.splice(friends)) await node.close();
  if (!(await until(() => ann.app.status.online.length === friends))) throw new Error('The family did not meet.');
  const nodes = [...others.map(({ node }) => node), ann.node, relay];
  return { ...ann, close: () => Promise.all(nodes.map((node) => node.close())) };
}

/** @param {Work} work @param {number} friends */
async function rateOf(work, friends) {
  const { app, edit, close } = await family(friends);
  const before = { ...app.storage, changes: (await app.history()).length };
  const beganMs = performance.now();
  for (let at = 0; at < work.count; at += 1) {
    edit(work, at);
    await sleep(Math.max(0, beganMs + (at + 1) * work.gapMs - performance.now()));
  }
  await app.saved();
  const changes = (await app.history()).length - before.changes;
  const bytes = app.storage.usedBytes - before.usedBytes;
  await close();
  return { changes, bytes, days: work.count / work.perDay, logQuota: before.maxBytes };
}

/** The bytes of log that the relay holds for each byte of its quota, if each key is an upload of its own. */
async function relayYield() {
  const { app, edit, close } = await family(0);
  for (let at = 0; await until(() => app.status.unconfirmed === 0, STUCK_MS); at += 1) {
    edit(TYPING, at);
    await app.saved();
  }
  if (!app.status.isKeeperFull) throw new Error('The uploads stopped before the relay was full.');
  const { usedBytes } = app.storage;
  await close();
  return usedBytes / SMALL_QUOTA_BYTES;
}

const names = ['Typing beside a friend', 'Typing alone', 'A lone whiteboard'];
const [held, ...rates] = await Promise.all([relayYield(), rateOf(TYPING, 1), rateOf(TYPING, 0), rateOf(DRAGGING, 0)]);
const quotaBytes = defaultQuotaBytes(STORE_BYTES);
console.log(`The relay holds ${held.toFixed(2)} bytes of log for each of its ${quotaBytes} bytes of quota.\n`);
console.log(
  '| app | changes a day | bytes of a change | days until the log is full | the relay |\n|---|--:|--:|--:|--:|',
);
for (const [at, { changes, bytes, days, logQuota }] of rates.entries()) {
  const cells = [changes / days, bytes / changes, (logQuota / bytes) * days, ((held * quotaBytes) / bytes) * days];
  console.log(`| ${names[at]} | ${cells.map((cell) => Math.round(cell).toLocaleString('en')).join(' | ')} |`);
}
rmSync(home, { recursive: true });
