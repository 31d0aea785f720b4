/**
 * The CPU time to send one message and to receive one, by interface and input:
 *
 *     npm run bench -- interfaces [--page] [--forms handlers,ask] [--inputs line,rows] [--durability process]
 *
 * Two ends answer each other's bursts. With `--page`, one of them runs in Chromium under `tabNode`, and only the
 * browser's processes count. The first row is the baseline in µs, and the others are multiples of it.
 */
import { once } from 'node:events';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { createNode } from 'hearsay';
import { WebSocketServer } from 'ws';
import { AMONG_STRANGERS, FORMS, openEnd } from '../lib/interface-ends.js';
import { INPUTS } from '../lib/interface-inputs.js';
import { median } from '../lib/statistics.js';
import { openTab } from '../lib/tab.js';
import { temporaryFolder } from '../lib/temporary-folder.js';

const { values: flags } = parseArgs({
  options: {
    page: { type: 'boolean', default: false },
    forms: { type: 'string', default: Object.keys(FORMS).slice(1).join() },
    inputs: { type: 'string', default: Object.keys(INPUTS).join() },
    durability: { type: 'string', default: 'power' },
  },
});
const TURNS = 3;
/** A browser's CPU time has steps of 10 ms. */
const TURN_MS = flags.page ? 250 : 100;
const MAX_BURST_MS = 30_000;
const durability = /** @type {'power' | 'process'} */ (flags.durability);
const home = temporaryFolder();

/** The far end, as a program that is the same for Node and for a page. */
const farEnd = (/** @type {(options: object) => any} */ start, /** @type {typeof openEnd} */ open) => {
  /** @type {Record<string, import('../lib/interface-ends.js').Side>} */
  const sides = {};
  /** @type {Awaited<ReturnType<typeof openEnd>>} */
  let end;
  return {
    /** @param {string} role @param {object} options @param {string} peer @param {string} [invite] */
    async meet(role, options, peer, invite) {
      const node = await start(options);
      if (invite) await (node.use?.((/** @type {any} */ own) => own.pals.redeem(invite)) ?? node.pals.redeem(invite));
      return (sides[role] = { node, id: await node.id, peer }).id;
    },
    /** @param {string} role @param {import('../lib/interface-ends.js').Cell} cell */
    async begin(role, cell) {
      end = await open(/** @type {any} */ (sides[role]), cell, () => void end.sendBurst());
      await end.isReady();
    },
    finish: async () => void (await end.close()),
  };
};

/** @param {string} name @param {object} [options] */
const startNode = (name, options) =>
  createNode({ listen: 'ws://127.0.0.1:0', durability, ...options, dir: join(home, name) });

async function inChromium() {
  const tab = await openTab(
    `import { tabNode } from 'hearsay';
    import { openEnd } from './bench/lib/interface-ends.js';
    Object.assign(globalThis, (${farEnd})(tabNode, openEnd));`,
  );
  if (tab === undefined) throw new Error('No Chromium starts here.');
  return tab;
}

function inThisProcess() {
  const far = farEnd((/** @type {any} */ options) => startNode(`far-${options.dir}`, options), openEnd);
  return {
    call: (/** @type {string} */ name, /** @type {unknown[]} */ ...args) => Reflect.get(far, name)(...args),
    /** Each end sends and receives, so half is one end's. */
    cpuMs: () => (process.cpuUsage().user + process.cpuUsage().system) / 2_000,
    close: async () => undefined,
  };
}

const hub = new WebSocketServer({ host: '127.0.0.1', port: 0 });
hub.on('connection', (socket) =>
  socket.on('message', (data, binary) => hub.clients.forEach((one) => one !== socket && one.send(data, { binary }))),
);
await once(hub, 'listening');
const url = `ws://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (hub.address()).port}`;

const far = flags.page ? await inChromium() : inThisProcess();
const [friend, stranger] = [await startNode('friend'), await startNode('stranger')];
const rooms = { dir: 'stranger', durability, bootstrap: stranger.addresses };
const sides = {
  friend: {
    node: friend,
    id: friend.id,
    peer: await far.call('meet', 'friend', { dir: 'friend', durability }, friend.id, await friend.pals.invite()),
  },
  stranger: { node: stranger, id: stranger.id, peer: await far.call('meet', 'stranger', rooms, stranger.id) },
};

let cells = 0;
/** @param {string} form @param {string} input @returns the µs of one message */
async function measure(form, input) {
  const role = AMONG_STRANGERS.includes(form) ? 'stranger' : 'friend';
  const cell = { form, input, url, name: `app${(cells += 1)}` };
  const answers = new EventTarget();
  const end = await openEnd(sides[role], cell, () => answers.dispatchEvent(new Event('burst')));
  await Promise.all([far.call('begin', role, { ...cell, link: end.link }), end.isReady()]);
  const costs = [];
  for (let turn = -1; turn < TURNS; turn += 1) {
    const [sinceMs, cpuMs] = [performance.now(), far.cpuMs()];
    let messages = 0;
    for (; performance.now() - sinceMs < TURN_MS; messages += INPUTS[input]?.burst ?? NaN)
      await Promise.all([once(answers, 'burst', { signal: AbortSignal.timeout(MAX_BURST_MS) }), end.sendBurst()]);
    if (turn >= 0) costs.push((1_000 * (far.cpuMs() - cpuMs)) / messages);
  }
  await Promise.all([end.close(), far.call('finish')]);
  return median(costs);
}

/** @param {string} form */
async function rowOf(form) {
  const row = [];
  for (const input of inputs) row.push(await measure(form, input));
  return row;
}

const inputs = flags.inputs.split(',');
// V8 compiles the common path meanwhile.
for (const form of ['WebSocket', 'handlers']) await rowOf(form);
const baseline = await rowOf('WebSocket');
console.log(`| interface | ${inputs.join(' | ')} |\n|---|${'--:|'.repeat(inputs.length)}`);
console.log(`| WebSocket, µs | ${baseline.map((cost) => cost.toFixed(0)).join(' | ')} |`);
for (const form of flags.forms.split(',')) {
  const ratios = (await rowOf(form)).map((cost, at) => (cost / (baseline[at] ?? NaN)).toFixed(1));
  console.log(`| ${form} | ${ratios.join(' | ')} |`);
}
await far.close();
process.exit();
