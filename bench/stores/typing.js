// What typing and dragging cost in a shared store, on real nodes with LevelDB and WebSockets: npm run bench -- typing
import { subscribe } from 'node:diagnostics_channel';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { filter, firstValueFrom } from 'rxjs';
import { createStore } from 'zustand/vanilla';
import { createNode, withGossip } from '../../dist/index.js';
import { zustandState } from '../../dist/integrations/stores/index.js';

const home = mkdtempSync(join(tmpdir(), 'hearsay-typing-'));
/** @type {import('node:net').Socket[]} */
const sockets = [];
subscribe('net.client.socket', (/** @type {any} */ { socket }) => sockets.push(socket));
const wireBytes = () => sockets.reduce((sum, socket) => sum + socket.bytesRead + socket.bytesWritten, 0);
let seed = 1;
const below = (/** @type {number} */ bound) => ((seed = (Math.imul(seed, 1_103_515_245) + 12_345) >>> 0) >>> 8) % bound;
const key = () => 'eeettaaooiinnsshrdlcumwfgypb      '.charAt(below(34));
const prose = (/** @type {number} */ length) => Array.from({ length }, key).join('');

/** People in one group, or friends. The first has written `body`.
 * @param {number} count @param {string} body @param {{ intervalMs?: number, inGroup?: boolean }} [options] */
async function circle(count, body, { inGroup = false, ...options } = {}) {
  const start = async () => {
    const node = await createNode({ dir: mkdtempSync(join(home, 'node-')), listen: 'ws://127.0.0.1:0' });
    const store = createStore(() => ({ body: '', shapes: [0, 1].map((id) => ({ id, x: 0, y: 0 })) }));
    const shared = withGossip(store, {
      state: zustandState(store.getInitialState()),
      text: ['body'],
      hops: 1,
      ...options,
    });
    const app = await (inGroup ? node.run('app', shared, { in: await node.group('us') }) : node.run('app', shared));
    /** @param {string} text @param {number} at @param {number} [cut] */
    const type = (text, at, cut = 0) =>
      store.setState(({ body: old }) => ({ body: old.slice(0, at) + text + old.slice(at + cut) }));
    return { node, store, app, type, body: () => store.getState().body };
  };
  const ann = await start();
  const bob = count === 1 ? ann : await start();
  const settle = async () => {
    await Promise.all([ann.app.saved(), bob.app.saved()]);
    for (const { app } of bob === ann ? [] : [ann, bob])
      await firstValueFrom(app.status$.pipe(filter(({ unconfirmed }) => unconfirmed === 0)));
    while (ann.body() !== bob.body()) await sleep(10);
  };
  if (bob !== ann) await bob.node.pals.redeem(await ann.node.pals.invite());
  ann.type(body, 0);
  await settle();
  return { ann, bob, settle, close: () => Promise.all([ann.node.close(), bob.node.close()]) };
}

/** @param {number} count @param {number} perSecond @param {(n: number) => unknown} act */
async function atRate(count, perSecond, act) {
  const began = performance.now();
  for (let n = 0; n < count; n += 1) {
    act(n);
    await sleep(Math.max(0, began + ((n + 1) * 1_000) / perSecond - performance.now()));
  }
  return (performance.now() - began) / 1_000;
}

/** Both type in the same instant, so each key is concurrent with one of the other's. */
async function keysLost() {
  const { ann, bob, settle, close } = await circle(2, '\n\n');
  await atRate(100, 5, (n) => (ann.type('a', n), bob.type('b', bob.body().length)));
  await settle();
  await close();
  return 202 - ann.body().length;
}

async function wireBytesPerKey() {
  const { ann, settle, close } = await circle(2, prose(20_000));
  const before = wireBytes();
  await atRate(100, 5, (n) => ann.type(key(), 9_000 + n));
  await settle();
  const bytes = wireBytes() - before;
  await close();
  return bytes / 100;
}

/** In a group, whose quota counts the bytes of the log. */
async function logBytesPerKey() {
  const { ann, settle, close } = await circle(1, prose(20_000), { inGroup: true });
  const used = () => /** @type {any} */ (ann.app).storage.usedBytes;
  const before = used();
  await atRate(100, 5, (n) => ann.type(key(), 9_000 + n));
  await settle();
  const bytes = used() - before;
  await close();
  return bytes / 100;
}

async function changesPerSecond() {
  const { ann, bob, settle, close } = await circle(2, '', { intervalMs: 100 });
  let count = 0;
  ann.app.published$.subscribe(() => (count += 1));
  const seconds = await atRate(600, 60, (n) => {
    for (const [id, { store }] of [ann, bob].entries())
      store.setState(({ shapes }) => ({ shapes: shapes.with(id, { id, x: n, y: n / 2 }) }));
  });
  await settle();
  await close();
  return count / seconds;
}

/** Each key is a change. Every second one deletes, so the text keeps its size, and the caret jumps after ten.
 * @param {number} earlier */
async function msPerKeyAfter(earlier) {
  const { ann, close } = await circle(1, prose(50_000), { intervalMs: 0 });
  let caret = 0;
  const press = async (/** @type {number} */ count) => {
    for (let n = 0; n < count; n += 1) {
      if (n % 10 === 0) caret = 10 + below(49_000);
      if (n % 20 < 10) ann.type(key(), caret++);
      else ann.type('', --caret, 1);
      await ann.app.saved();
    }
  };
  await press(earlier);
  // Two checkpoints fall into these keys.
  const start = process.cpuUsage();
  await press(2_048);
  const { user, system } = process.cpuUsage(start);
  await close();
  return (user + system) / 1_000 / 2_048;
}

const row = (/** @type {string} */ name, /** @type {string} */ value) =>
  process.stdout.write(`| ${name} | ${value} |\n`);
process.stdout.write('| figure | value |\n|---|--:|\n');
row('keys lost when two people type 200 into one note', `${await keysLost()}`);
row('bytes on the wire for a key in a note of 20 KB', (await wireBytesPerKey()).toFixed(0));
row('bytes in the log for a key, typing five a second alone', (await logBytesPerKey()).toFixed(0));
row("one person's changes a second while two drag, with `intervalMs: 100`", (await changesPerSecond()).toFixed(1));
await msPerKeyAfter(4_000); // Warms up the compiler.
const [early, late] = [await msPerKeyAfter(1_000), await msPerKeyAfter(100_000)];
row(
  'CPU for a key after 100,000 keys in a text of 50 KB, beside one after 1,000',
  `${(late / early).toFixed(1)} (${late.toFixed(2)} and ${early.toFixed(2)} ms)`,
);
rmSync(home, { recursive: true });
