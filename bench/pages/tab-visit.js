/**
 * What a visit to examples/lend costs in Chromium. It needs Linux.
 *
 *     npm run bench -- tab-visit [scenes] [--baseline <a built checkout>] [--friends 150] [--items 3000] [--photos]
 *
 * The scenes are `lend`, `day`, `quiet`, `first`, `post` and `friend`. `--turns` repeats them. `--limits` takes the
 * nodes' limits as JSON. `--world <folder>` keeps the saved states for later runs, and `--profile` writes a profile of
 * each scene there. The variable `CHROMIUM` names the browser.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { median, spread } from '../lib/statistics.js';
import { FlightProxy } from '../lib/tab-visit/flight-proxy.js';
import { byFriends, Friends } from '../lib/tab-visit/friends.js';
import { Phone } from '../lib/tab-visit/phone.js';
import { PORTS, servePage, startRelay } from '../lib/tab-visit/servers.js';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    baseline: { type: 'string' },
    friends: { type: 'string', default: '150' },
    items: { type: 'string', default: '3000' },
    photos: { type: 'boolean', default: false },
    limits: { type: 'string', default: '{}' },
    turns: { type: 'string', default: '3' },
    world: { type: 'string' },
    profile: { type: 'boolean', default: false },
  },
});

/** By then, a tab has applied its journal to its database. */
const WRITE_BEHIND_MS = 5_500;
const COLUMNS = {
  cpuMs: 'CPU, ms',
  longestMs: 'longest task, ms',
  peakMib: 'RAM, MiB',
  roundTrips: 'round trips',
  transactions: 'transactions',
  readKb: 'kB read',
  downKb: 'kB down',
};

/** @typedef {{ name: string, checkout: string, costs: Map<string, Record<string, number>[]> }} Build */
/** @typedef {(row: string, phone: Phone, work: () => Promise<void>) => Promise<void>} Measure */
/** @typedef {(phone: Phone, measure: Measure) => Promise<void>} Script */

/** @type {Build} */
const own = { name: 'own', checkout: resolve(import.meta.dirname, '../..'), costs: new Map() };
/** @type {Build | undefined} */
const baseline = options.baseline
  ? { name: 'baseline', checkout: resolve(options.baseline), costs: new Map() }
  : undefined;
/** The older build makes the world, which both can then open. */
const maker = baseline ?? own;
const builds = baseline ? [own, baseline] : [own];
const world = options.world ? resolve(options.world) : mkdtempSync(join(tmpdir(), 'hearsay-world-'));
const live = join(world, 'live');
const limits = JSON.parse(options.limits);
const items = Number(options.items);
/** An offer lives for 30 days. */
const itemsOfDay = Math.round(items / 30);
const proxy = new FlightProxy(PORTS.proxy, PORTS.relay);
const friends = new Friends({
  checkout: maker.checkout,
  dir: join(live, 'people'),
  friends: Number(options.friends),
  photos: options.photos,
  limits,
});

/** @param {string} row @param {number} offers @returns {Script} */
const returning = (row, offers) => (phone, measure) => measure(row, phone, () => phone.visit(offers));

/** @type {Script} */
async function posting(phone, measure) {
  await phone.visit(items);
  await measure('publishing an offer', phone, () =>
    phone.act(`lend.app.publish('offer', { id: 'tent', name: 'Visitor', what: 'A tent', note: '', isTaken: false })`),
  );
}

/** @type {Script} */
async function befriending(phone, measure) {
  await phone.visit(items);
  const id = await phone.id();
  await phone.leave();
  const newcomer = await Phone.start(join(live, 'newcomer'));
  await newcomer.visit();
  await newcomer.meet([id]);
  const newcomerId = await newcomer.id();
  await newcomer.leave();
  await phone.visit(items);
  await measure('adding a friend', phone, () => phone.meet([newcomerId]));
  await phone.leave();
  await measure(`that friend gets ${byFriends(items)} items`, newcomer, () => newcomer.visit(byFriends(items)));
  await newcomer.close();
}

/** @type {Record<string, { from: (build: Build) => Promise<string>, script: Script, hasScreens?: boolean }>} */
const SCENES = {
  lend: { from: dayLater, script: returning('lend after a day', items + itemsOfDay), hasScreens: true },
  day: { from: dayLater, script: returning('after a day, without screens', items + itemsOfDay) },
  quiet: { from: updated, script: returning('nothing is new', items) },
  first: { from: published, script: returning('all is new', items) },
  post: { from: updated, script: posting },
  friend: { from: updated, script: befriending },
};

/** All offers wait at the relay. */
function published() {
  return saved('published', maker, undefined, async (phone) => {
    await friends.befriend(async (ids) => {
      await phone.visit();
      await phone.meet(ids);
      return phone.id().finally(() => phone.leave());
    });
    await friends.publish(items);
  });
}

/**
 * The visitor has all offers, and has been back once with this build, which renews the introductions.
 * @param {Build} build
 */
async function updated(build) {
  /** @type {Script} */
  const stay = (phone) => phone.visit(items).then(() => sleep(WRITE_BEHIND_MS));
  return saved(`${build.name}-updated`, build, await saved('received', maker, await published(), stay), stay);
}

/** @param {Build} build */
async function dayLater(build) {
  return saved(`${build.name}-day`, build, await updated(build), () => friends.publish(itemsOfDay));
}

/**
 * The folder of a state, which `script` makes from an earlier one unless it exists.
 * @param {string} name @param {Build} build @param {string | undefined} from @param {Script} script
 */
async function saved(name, build, from, script) {
  const folder = join(world, name);
  if (existsSync(folder)) return folder;
  console.error(`Making the state "${name}".`);
  await play(build, from, script);
  renameSync(live, folder);
  return folder;
}

/** Runs a script on a copy of a state. @param {Build} build @param {string | undefined} from @param {Script} script */
async function play(build, from, script, hasScreens = false) {
  rmSync(live, { recursive: true, force: true });
  if (from === undefined) mkdirSync(live, { recursive: true });
  else cpSync(from, live, { recursive: true });
  const [page, relay] = await Promise.all([
    servePage(build.checkout, { hasScreens, minify: !options.profile, limits }),
    startRelay(build.checkout, join(live, 'relay')),
  ]);
  const visitor = await Phone.start(join(live, 'visitor'));
  await script(visitor, async (row, phone, work) => {
    proxy.hold([relay.pid, ...(await phone.processIds())]);
    const profiled = () => phone.profile(join(world, `${build.name}, ${row}.cpuprofile`), work);
    const { doneMs, ...costs } = await phone.trace(options.profile ? profiled : work);
    proxy.release();
    const roundTrips = proxy.flightsMs.filter((atMs) => atMs <= doneMs).length;
    build.costs.set(row, [...(build.costs.get(row) ?? []), { ...costs, roundTrips, downKb: proxy.downBytes / 1e3 }]);
  });
  await visitor.close();
  await relay.stop();
  page.stop();
}

/** @param {string} title @param {(column: string) => string} cell */
function printRow(title, cell) {
  process.stdout.write(`| ${[title, ...Object.keys(COLUMNS).map(cell)].join(' | ')} |\n`);
}

const scenes = (positionals.length > 0 ? positionals : ['lend', 'day', 'friend']).map((name) => {
  if (SCENES[name] === undefined) throw new Error(`Expected one of ${Object.keys(SCENES).join(', ')}, got ${name}.`);
  return SCENES[name];
});
for (const { from } of scenes) for (const build of builds) await from(build);
for (let turn = 0; turn < Number(options.turns); turn += 1)
  for (const { from, script, hasScreens } of scenes)
    for (const build of turn % 2 === 0 ? builds : builds.toReversed())
      await play(build, await from(build), script, hasScreens);

printRow('visit', (column) => Reflect.get(COLUMNS, column));
printRow('---', () => '--:');
for (const [row, turns] of own.costs) {
  printRow(row, (column) => median(turns.map((costs) => Number(costs[column]))).toFixed(0));
  const others = baseline?.costs.get(row);
  /** @param {string} column */
  const ratios = (column) => turns.map((costs, turn) => Number(costs[column]) / Number(others?.[turn]?.[column]));
  if (others !== undefined)
    printRow('its ratio to the baseline', (column) => (ratios(column).includes(NaN) ? '' : spread(ratios(column), 2)));
}
rmSync(options.world === undefined ? world : live, { recursive: true, force: true });
