/**
 * What a node with `events` costs at a usual size, and at ten times that:
 *
 *     npm run bench -- growth [scenes] [--baseline <a built checkout>] [--calls]
 *
 * The scenes are `online`, `absent`, `apps` and `seen`. Whole nodes run in one process, in memory and in virtual time.
 * The figure is their CPU time. With `--calls` it is the calls of hearsay's functions, which no other load changes.
 */
import { execFileSync } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { Session } from 'node:inspector/promises';
import { resolve } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { MemoryLevel } from 'memory-level';
import { loadBuild } from '../lib/visits.js';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { baseline: { type: 'string' }, calls: { type: 'boolean' }, child: { type: 'boolean' } },
});

/** @typedef {(row: string, work: () => Promise<unknown>) => Promise<void>} Measure */
/** @typedef {{ code: any, time: any, network: any }} World */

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
/** @type {Record<string, { what: string, usual: number, run: Run }>} */
const SCENES = {
  online: {
    what: 'linked friends',
    usual: 15,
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
    usual: 150,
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
    usual: 3,
    async run(world, size, measure) {
      const ann = await new Person(world, size).open();
      const friends = await ann.befriend(5);
      await measure('50 events in one', () => ann.say(50, friends));
      await ann.restart(measure, friends.length);
    },
  },
  seen: {
    what: 'earlier events',
    usual: 20_000,
    async run(world, size, measure) {
      const ann = await new Person(world).open();
      await world.time.until(ann.node.pals.meet(world.code.createIdentity().id));
      await ann.say(size - 10_000, [], 500);
      await measure('the last 10,000', () => ann.say(10_000, [], 500));
      await ann.restart(measure);
    },
  },
};

/** V8 counts calls only in code that loads afterwards. @returns a function that gives the cost since its last call */
async function startMeter() {
  let before = 0;
  if (flags.calls !== true)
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
    return functions.reduce((sum, { ranges }) => sum + Number(ranges[0]?.count), 0) / 1_000;
  };
}

/** @param {string | undefined} name */
function sceneOf(name = '') {
  if (SCENES[name] === undefined) throw new Error(`Expected one of ${Object.keys(SCENES).join(', ')}, got ${name}.`);
  return SCENES[name];
}

/** In a process of its own. @param {string} checkout @param {string} name @returns {Record<string, number>[]} */
function costsOf(checkout, name) {
  const command = flags.calls === true ? ['--no-opt', import.meta.filename, '--calls'] : [import.meta.filename];
  return [1, 10].map((factor) => {
    const given = [...command, '--child', resolve(checkout), name, String(factor * sceneOf(name).usual)];
    return JSON.parse(
      execFileSync(process.execPath, given, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }),
    );
  });
}

if (flags.child === true) {
  const [checkout = '', name, size] = positionals;
  const spent = await startMeter();
  const code = await loadBuild(checkout);
  const time = new code.VirtualTime();
  const network = new code.MemoryNetwork({ schedule: (/** @type {() => void} */ run) => time.after(25, 0, run) });
  /** @type {Record<string, number>} */
  const costs = {};
  await sceneOf(name).run({ code, time, network }, Number(size), async (row, work) => {
    await spent();
    await work();
    costs[row] = await spent();
  });
  process.stdout.write(JSON.stringify(costs), () => process.exit());
} else {
  const unit = flags.calls === true ? 'thousand calls' : 'CPU, ms';
  const columns = [`usual size: ${unit}`, 'ten times the size'];
  if (flags.baseline !== undefined) columns.push('ratio to the baseline: usual', 'ten times');
  console.log(`| scene | ${columns.join(' | ')} |\n|---|${'--:|'.repeat(columns.length)}`);
  for (const name of positionals.length > 0 ? positionals : Object.keys(SCENES)) {
    const { what, usual } = sceneOf(name);
    const own = costsOf(resolve(import.meta.dirname, '../..'), name);
    const others = flags.baseline === undefined ? [] : costsOf(flags.baseline, name);
    for (const row of Object.keys(own[0] ?? {})) {
      const ratios = others.map((costs, at) => (Number(own[at]?.[row]) / Number(costs[row])).toFixed(2));
      const cells = [...own.map((costs) => Math.round(Number(costs[row])).toLocaleString('en')), ...ratios];
      console.log(`| ${usual.toLocaleString('en')} ${what}: ${[row, ...cells].join(' | ')} |`);
    }
  }
}
