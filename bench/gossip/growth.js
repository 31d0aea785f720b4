/**
 * How a node's costs grow:
 *
 *     npm run bench -- growth [scenes] [--baseline <a built checkout>] [--calls | --steps] [--turns 1] [--sizes a,b]
 *
 * The scenes `online`, `absent`, `apps` and `seen` compare a usual size with ten times that. Those of
 * lib/bound-scenes.js, or `bounds` for all of them, compare a tenth of a bound with a size beyond it. Whole nodes run
 * in one process, in memory and in virtual time. The figure is their CPU time, as the median of alternating turns.
 * `--calls` counts the calls of hearsay's functions instead, and `--steps` the passes through its loops and branches.
 * No other load changes those, but they leave out the work inside built-in functions, such as `indexOf`.
 */
import { execFileSync } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { Session } from 'node:inspector/promises';
import { resolve } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { MemoryLevel } from 'memory-level';
import { BOUND_SCENES } from '../lib/bound-scenes.js';
import { median } from '../lib/statistics.js';
import { loadBuild } from '../lib/visits.js';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    baseline: { type: 'string' },
    calls: { type: 'boolean' },
    steps: { type: 'boolean' },
    turns: { type: 'string', default: '1' },
    sizes: { type: 'string' },
    child: { type: 'boolean' },
  },
});

const counted = flags.calls === true ? 'calls' : flags.steps === true ? 'steps' : undefined;

/** @import { Measure, World } from '../lib/bound-scenes.js' */

/** Each app's status has a subscriber, as on a page. */
class Person {
  got = 0;
  /** @type {any} */
  node;
  /** @type {{ app: any, emitter: EventEmitter }[]} */
  running = [];

  /** @param {World} world */
  constructor(world, apps = 1) {
    this.world = world;
    this.apps = apps;
    this.remains = { identity: world.code.createIdentity(), store: new MemoryLevel() };
  }

  async open() {
    const { code, time, network } = this.world;
    const name = this.remains.identity.id.slice(0, 12);
    const place = { clock: time.clockOf(0), transports: [network.transport(name)], listen: `memory://${name}` };
    this.node = await time.until(code.createNode({ ...this.remains, ...place, direct: false }));
    this.running = [];
    for (let at = 0; at < this.apps; at += 1) {
      const emitter = new EventEmitter().on('chat', () => (this.got += 1));
      const agent = code.withGossip(emitter, { events: { chat: String }, hops: 2, tell: 'targets' });
      const app = await time.until(this.node.run(`chat-${at}`, agent));
      app.status$.subscribe();
      this.running.push({ app, emitter });
    }
    return this;
  }

  /** @param {number} count */
  async befriend(count) {
    const { time } = this.world;
    const friends = Array.from({ length: count }, () => new Person(this.world, this.apps));
    for (const friend of friends)
      await time.until((await friend.open()).node.pals.redeem(await time.until(this.node.pals.invite())));
    await time.pass(2_000);
    return friends;
  }

  /** @param {number} count @param {Person[]} hearers */
  async say(count, hearers, burst = 1) {
    const before = hearers.map(({ got }) => got);
    for (let at = 1; at <= count; at += 1) {
      this.running[0]?.emitter.emit('chat', `${at} `.padEnd(250, 'x'));
      if (at % burst === 0) await this.world.time.pass(60);
    }
    await this.world.time.pass(1_500);
    if (hearers.some(({ got }, at) => got - Number(before[at]) !== count)) throw new Error('An event did not arrive.');
  }

  /** @param {Measure} measure */
  async restart(measure, online = 0) {
    await this.world.time.until(this.node.close());
    await measure('a start and 10 s', () => this.open().then(() => this.world.time.pass(10_000)));
    if (this.running.some(({ app }) => app.status.online.length < online)) throw new Error('A friend has no link.');
  }
}

/** @typedef {(world: World, size: number, measure: Measure) => Promise<void>} Run */
/** @type {Record<string, { what: string, sizes: number[], run: Run }>} */
const SCENES = {
  online: {
    what: 'linked friends',
    sizes: [15, 150],
    async run(world, size, measure) {
      const ann = await new Person(world).open();
      /** @type {Person[]} */
      const friends = [];
      await measure('adding them', async () => friends.push(...(await ann.befriend(size))));
      await measure('20 events of the user', () => ann.say(20, friends));
      await measure('20 events of a friend', async () => friends[0]?.say(20, friends.slice(1)));
      await ann.restart(measure, size);
    },
  },
  absent: {
    what: 'absent friends',
    sizes: [150, 1_500],
    async run(world, size, measure) {
      const ann = await new Person(world).open();
      const ids = Array.from({ length: size }, () => world.code.createIdentity().id);
      await measure('adding them', async () => {
        for (const id of ids) await world.time.until(ann.node.pals.meet(id));
      });
      await measure('50 events', () => ann.say(50, []));
      await ann.restart(measure);
    },
  },
  apps: {
    what: 'apps',
    sizes: [3, 30],
    async run(world, size, measure) {
      const ann = await new Person(world, size).open();
      const friends = await ann.befriend(5);
      await measure('50 events in one', () => ann.say(50, friends));
      await ann.restart(measure, friends.length);
    },
  },
  seen: {
    what: 'earlier events',
    sizes: [20_000, 200_000],
    async run(world, size, measure) {
      const ann = await new Person(world).open();
      await world.time.until(ann.node.pals.meet(world.code.createIdentity().id));
      await ann.say(size - 10_000, [], 500);
      await measure('the last 10,000', () => ann.say(10_000, [], 500));
      await ann.restart(measure);
    },
  },
  ...BOUND_SCENES,
};

/** V8 counts calls only in code that loads afterwards. @returns a function that gives the cost since its last call */
async function startMeter() {
  let before = 0;
  if (counted === undefined)
    return () => {
      const { user, system } = process.cpuUsage();
      const spentMs = (user + system) / 1_000 - before;
      before += spentMs;
      return spentMs;
    };
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post('Profiler.takePreciseCoverage');
    const functions = result.flatMap((script) => (/\/dist\/(?!tools)/.test(script.url) ? script.functions : []));
    const counts = functions.flatMap(({ ranges }) => (counted === 'calls' ? ranges.slice(0, 1) : ranges.slice(1)));
    return counts.reduce((sum, { count }) => sum + count, 0) / 1_000;
  };
}

/** @param {string | undefined} name */
function sceneOf(name = '') {
  if (SCENES[name] === undefined) throw new Error(`Expected one of ${Object.keys(SCENES).join(', ')}, got ${name}.`);
  return SCENES[name];
}

/** In a process of its own. @param {string} checkout @param {string} name @returns {Record<string, number>} */
function costsOf(checkout, name, /** @type {number} */ size) {
  const command = [
    ...(counted === 'calls' ? ['--no-opt'] : []),
    import.meta.filename,
    ...(counted ? [`--${counted}`] : []),
  ];
  const given = [...command, '--child', resolve(checkout), name, String(size)];
  return JSON.parse(execFileSync(process.execPath, given, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }));
}

/** Prints a scene's rows. @param {string} name @param {string[]} checkouts */
function compare(name, checkouts) {
  const { what, sizes: own } = sceneOf(name);
  const sizes = flags.sizes?.split(',').map(Number) ?? own;
  const turns = Array.from({ length: Number(flags.turns) }, () =>
    checkouts.map((checkout) => sizes.map((size) => costsOf(checkout, name, size))),
  );
  const text = (/** @type {number} */ value) =>
    value.toLocaleString('en', { maximumFractionDigits: value < 100 ? 1 : 0 });
  for (const row of Object.keys(turns[0]?.[0]?.[0] ?? {})) {
    const cells = checkouts.flatMap((_, build) => {
      const [small = NaN, large = NaN] = sizes.map((__, at) =>
        median(turns.map((turn) => Number(turn[build]?.[at]?.[row]))),
      );
      return [small, large, large / small].map(text);
    });
    console.log(`| ${sizes.map(text).join(' and ')} ${what}: ${[row, ...cells].join(' | ')} |`);
  }
}

if (flags.child === true) {
  const [checkout = '', name, size] = positionals;
  const spent = await startMeter();
  const code = await loadBuild(checkout);
  const time = new code.VirtualTime();
  const network = new code.MemoryNetwork({ schedule: (/** @type {() => void} */ run) => time.after(25, 0, run) });
  /** @type {Record<string, number>} */
  const costs = {};
  await sceneOf(name).run({ code, time, network }, Number(size), async (row, work, units = 1) => {
    await spent();
    await work();
    costs[row] = (await spent()) / units;
  });
  process.stdout.write(JSON.stringify(costs), () => process.exit());
} else {
  const unit = counted === undefined ? 'CPU, ms' : `thousand ${counted}`;
  const checkouts = [resolve(import.meta.dirname, '../..'), ...(flags.baseline === undefined ? [] : [flags.baseline])];
  const columns = checkouts.flatMap((_, at) => [`${at === 0 ? unit : 'the baseline'}: small`, 'large', 'ratio']);
  console.log(`| scene | ${columns.join(' | ')} |\n|---|${'--:|'.repeat(columns.length)}`);
  const names = positionals.flatMap((name) => (name === 'bounds' ? Object.keys(BOUND_SCENES) : name));
  for (const name of names.length > 0 ? names : Object.keys(SCENES)) compare(name, checkouts);
}
