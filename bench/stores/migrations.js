// What one migration costs a store with a long log:
// npm run bench -- migrations [--changes 100000] [--baseline <checkout>]
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createStore } from 'zustand/vanilla';
import { importBuild } from '../lib/baseline.js';
import { median } from '../lib/statistics.js';

const { values } = parseArgs({
  options: { changes: { type: 'string', default: '100000' }, baseline: { type: 'string' } },
});
const [CARDS, ROUNDS, EDITS, BURST] = [200, 15, 100, 100];
const home = mkdtempSync(join(tmpdir(), 'hearsay-migrations-'));
const today = await importBuild();
const network = new today.MemoryNetwork();

let upCount = 0;
/** @param {{ cards: { title: string }[] }} data */
function up({ cards }) {
  upCount += 1;
  return { cards: cards.map(({ title, ...card }) => ({ ...card, label: title })) };
}

class Device {
  /** @type {any} */ node;
  /** @type {any} */ app;
  /** @type {any} */ store;
  /** @type {number[]} */ editMs = [];
  /** @type {number[]} */ startMs = [];
  rules = {};
  /** @type {any} The values that its agent has on disk. */ saved;
  changeBytes = 0;

  /** @param {string} name */
  constructor(name, library = today) {
    this.name = name;
    this.library = library;
  }

  async open() {
    const { name, library } = this;
    const store = createStore(() => ({ cards: [] }));
    const state = {
      get: store.getState,
      set: store.setState,
      subscribe: store.subscribe,
      initial: { cards: [] },
      immutable: true,
    };
    const agent = library.withGossip(store, { state, hops: 1, ...this.rules });
    const { layer } = agent.wrapped.layered.target;
    const { start } = layer;
    layer.start = (/** @type {any} */ bowl, /** @type {unknown} */ calls) => {
      this.saved = bowl.saved;
      start(bowl, calls);
    };
    this.store = store;
    this.node = await library.createNode({
      dir: join(home, name),
      transports: [network.transport(name)],
      listen: `memory://${name}`,
    });
    this.app = await this.node.run('board', agent);
    this.app.published$.subscribe((/** @type {any} */ { data }) => (this.changeBytes = data.text.length));
    return this;
  }

  get largestCheckpoint() {
    const keys = [...this.saved.keys()].filter((key) => key.startsWith('/object/checkpoint/'));
    return Math.max(0, ...keys.map((key) => this.saved.get(key).state.length));
  }

  /** @param {number} count @param {number} batch the edits for which it awaits the disk together */
  async edit(count, batch, field = 'likes') {
    for (let n = 1; n <= count; n += 1) {
      const { cards } = this.store.getState();
      const card = cards[n % CARDS];
      this.store.setState({ cards: cards.with(n % CARDS, { ...card, [field]: card[field] + 1 }) });
      await (n % batch === 0 || n === count ? this.app.saved() : undefined);
    }
  }

  get views() {
    return this.store
      .getState()
      .cards.reduce((/** @type {number} */ sum, /** @type {any} */ card) => sum + card.views, 0);
  }
}

/** @param {() => Promise<unknown>} work */
async function cpuMs(work) {
  const start = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1_000;
}

/** @param {() => boolean} holds */
async function until(holds) {
  for (const endMs = Date.now() + 300_000; !holds(); await sleep(5))
    if (Date.now() > endMs) throw new Error('No sync.');
}

const migrated = new Device('migrated');
const none = new Device('none');
const devices = [none, migrated];
if (values.baseline !== undefined) devices.push(new Device('baseline', await importBuild(values.baseline)));
const plain = devices[2] ?? none;
for (const device of [plain, migrated]) {
  await device.open();
  device.store.setState({
    cards: Array.from({ length: CARDS }, (_, n) => ({ id: `the-card-${n}`, title: `Card ${n}`, likes: 0, views: 0 })),
  });
  await device.node.close();
  if (device === migrated) device.rules = { migrations: [{ up }] };
  await device.open();
  await device.edit(Number(values.changes), 500);
  await device.node.close();
}
if (plain !== none) cpSync(join(home, plain.name), join(home, none.name), { recursive: true });
for (const device of devices) await device.open();
// In turns, so that a change of the machine's load meets all alike.
for (let round = 0; round < ROUNDS; round += 1)
  for (const device of devices) {
    await device.node.close();
    device.startMs.push(await cpuMs(() => device.open()));
    device.editMs.push((await cpuMs(() => device.edit(EDITS, 1))) / EDITS);
  }
console.log('| store | edit | restart | checkpoint | text of a change |\n|---|--:|--:|--:|--:|');
for (const { name, editMs, startMs, largestCheckpoint, changeBytes } of devices)
  console.log(
    `| ${name} | ${median(editMs).toFixed(2)} ms | ${median(startMs).toFixed(0)} ms | ${largestCheckpoint} B | ${changeBytes} B |`,
  );

const old = await new Device('old').open();
await old.node.pals.redeem(await migrated.node.pals.invite());
await until(() => old.app.status.isOutdated && migrated.app.status.unconfirmed === 0);
console.log('\n| late edits | until shown | rebuilds | longest task |\n|--:|--:|--:|--:|');
for (const count of [1, 1, BURST]) {
  const delays = monitorEventLoopDelay({ resolution: 1 });
  const beganMs = performance.now();
  upCount = 0;
  delays.enable();
  await old.edit(count, count, 'views');
  await until(() => migrated.views === old.views);
  delays.disable();
  console.log(
    `| ${count} | ${(performance.now() - beganMs).toFixed(0)} ms | ${upCount / 2} | ${(delays.max / 1e6).toFixed(0)} ms |`,
  );
}
for (const { node } of [...devices, old]) await node.close();
rmSync(home, { recursive: true });
