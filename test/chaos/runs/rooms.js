// 60 nodes and three pages in Chromium chat in ten rooms, which they find through two instances of `hearsay relay`.
// The instances restart one after the other, each room gets a newcomer, and a member leaves each. After each stage, all
// lists of members must be true, and everybody sends each room mate private lines and a request. Each message must
// reach its readers once, in its author's order, and nobody else. Needs what namespaces.js needs, and `chromium`,
// `openssl`, `nginx` and PostgreSQL.
//   npm run chaos -- rooms [--build <another built checkout>]
//
//   public network 203.0.113.0/24:    the servers of rooms-site.js (.10), the routers (.11 and up)
//   behind each router:               five nodes in one process, or one Chromium
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { build as bundle } from 'esbuild';
import { addHome, addHost, DAN, inNetwork, ROUTERS, whyNot } from './namespaces.js';
import { openPage } from './page-in-namespace.js';
import { Duties, FAULTS } from './rooms-duties.js';
import { INSTANCE_PORTS, ORIGIN, RELAY } from './rooms-site.js';

const [ROOMS, NODES, NODES_PER_HOME] = [10, 60, 5];
/** Two pages share a room, so that a page must also meet a page. */
const ROOMS_OF_PAGES = [0, 0, 1];
const NATS = Object.keys(ROUTERS).filter((kind) => kind !== 'none');
/** A line that takes longer after the end of its stage counts as missing (our choice). */
const PATIENCE_MS = 120_000;
const RUN_MS = 900_000;

const here = (name) => fileURLToPath(new URL(name, import.meta.url));
const range = (length, from = 0) => Array.from({ length }, (_, at) => from + at);
const burstOf = (words) => range(3).map((at) => `${words}, ${at}`);
const nodeOf = (number) => ({ name: `node-${number}`, room: `room-${number % ROOMS}` });
const homesOf = (nodes, from) =>
  range(nodes / NODES_PER_HOME).map((home) => range(NODES_PER_HOME, from + home * NODES_PER_HOME).map(nodeOf));

/** @returns a verdict, with the counts of each stage */
export async function runRooms({ build, progress }) {
  const fault = whyNot();
  if (fault !== undefined) return { ok: false, table: `This machine lets us make no networks with routers. ${fault}` };
  return inNetwork(RUN_MS, async (place) => {
    const scene = new Scene(resolve(build), place);
    await scene.prepare();
    const site = await scene.startProcess('site', addHost('dan', DAN));
    try {
      await site('start');
      return await play(scene, site, progress);
    } finally {
      await site('stop');
    }
  });
}

async function play(scene, site, progress) {
  const stages = [];
  const holds = () => stages.every((counts) => FAULTS.every((field) => counts[field] === 0));
  const stage = async (name, act) => {
    // The counts include the earlier stages, so each further one would wait in vain.
    if (!holds()) return;
    await act();
    const quiet = await scene.settle();
    await scene.write(name);
    const { seconds, ...counts } = await scene.settle();
    stages.push({ name, ...counts, seconds: [quiet.seconds, seconds], usersOfInstances: await site('users') });
    progress(JSON.stringify(stages.at(-1)));
  };
  await stage('arrival', async () => {
    const pages = ROOMS_OF_PAGES.map((room, number) => ({ name: `page-${number}`, room: `room-${room}` }));
    await scene.enter(homesOf(NODES, 0), pages);
    await scene.say('on arrival');
  });
  await stage('rolling restart', async () => {
    for (const port of INSTANCE_PORTS) {
      await site('stopInstance', port);
      await scene.say(`while ${port} is down`);
      await site('startInstance', port);
    }
    await scene.say('after the restart');
  });
  // An open app gives a newcomer the lines of the last ten minutes, but only the new lines are demanded.
  await stage('newcomers', async () => {
    await scene.enter(homesOf(ROOMS, NODES), []);
    await scene.say('with newcomers');
  });
  await stage('departures', async () => {
    await scene.leave(range(ROOMS).map((number) => nodeOf(number).name));
    await scene.say('after the departures');
  });
  // With all users at one instance, the run would prove nothing about two.
  const usesBoth = stages[0].usersOfInstances.every((users) => users > 0);
  const ok = usesBoth && holds();
  return { ok, stages, printed: scene.printed, ...(!ok && (await scene.explain())) };
}

class Scene {
  /** The lines on the standard error of the nodes and the relay, with their counts. */
  printed = {};
  #build;
  #place;
  /** For each home, a caller of the functions of rooms-members.js. */
  #homes = [];
  #duties = new Duties();

  constructor(build, place) {
    this.#build = build;
    this.#place = place;
  }

  /** Writes the certificate and the page's script. */
  async prepare() {
    const { dir } = this.#place;
    const certify = `req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:${DAN}`;
    execFileSync('openssl', `${certify} -keyout key.pem -out cert.pem`.split(' '), { cwd: dir, stdio: 'ignore' });
    const contents = `import { createNode, handlers, withGossip } from 'hearsay';
      import { membersOf } from ${JSON.stringify(here('rooms-members.js'))};
      Object.assign(window, membersOf({ createNode, handlers, withGossip }, 'chat'));`;
    const stdin = { contents, resolveDir: this.#build };
    const { outputFiles } = await bundle({ stdin, tsconfigRaw: {}, bundle: true, format: 'esm', write: false });
    writeFileSync(join(dir, 'page.js'), outputFiles[0].text);
  }

  /** @returns a caller of the functions of a new rooms-process.js */
  async startProcess(role, space) {
    const { dir, start } = this.#place;
    const node = ['env', `NODE_EXTRA_CA_CERTS=${join(dir, 'cert.pem')}`, process.execPath];
    const command = [...node, here('rooms-process.js'), role, this.#build, dir];
    const child = start(space, command, ['ignore', 'ignore', 'pipe', 'ipc']);
    createInterface({ input: child.stderr }).on('line', (line) => (this.printed[line] = (this.printed[line] ?? 0) + 1));
    const ended = once(child, 'close').then(() => [{ error: `A ${role} ended. ${JSON.stringify(this.printed)}` }]);
    const answer = async () => {
      const [{ result, error }] = await Promise.race([once(child, 'message'), ended]);
      if (error !== undefined) throw new Error(error);
      return result;
    };
    await answer();
    return (...call) => (child.send(call), answer());
  }

  /** Gives each group of nodes, and each page, a home. Then all start at once. */
  async enter(groups, pages) {
    const plans = [
      ...groups.map((people) => ({ people, open: (space) => this.startProcess('home', space) })),
      ...pages.map((page) => ({ people: [page], open: (space) => openPage(ORIGIN, space, this.#place) })),
    ];
    const spaces = range(plans.length, this.#homes.length).map((at) => addHome(11 + at, NATS[at % NATS.length]));
    const homes = await Promise.all(plans.map(({ open }, at) => open(spaces[at])));
    const ids = new Map((await Promise.all(homes.map((call, at) => call('start', plans[at].people, RELAY)))).flat());
    this.#homes.push(...homes);
    for (const { name, room } of plans.flatMap(({ people }) => people)) this.#duties.entered(name, room, ids.get(name));
  }

  async leave(names) {
    await this.#askAll('leave', names);
    for (const name of names) this.#duties.left(name);
  }

  /** Everybody publishes a burst of lines, and takes a new value. */
  async say(words) {
    await this.#askAll('say', burstOf(words));
    this.#duties.said(burstOf(words));
  }

  /** Everybody sends each room mate a burst of private lines, and a request. */
  async write(words) {
    await this.#askAll('write', this.#duties.letters(burstOf(words)));
  }

  /** Waits until nothing is missing, and all lists are true. @returns the counts of all stages so far */
  async settle() {
    const startMs = performance.now();
    for (;;) {
      const readers = await this.#readers();
      const sum = (field) => readers.reduce((total, reader) => total + reader[field].length, 0);
      const counts = Object.fromEntries(FAULTS.map((field) => [field, sum(field)]));
      const waitedMs = performance.now() - startMs;
      if (counts.missing + counts.wrongEntries === 0 || waitedMs > PATIENCE_MS)
        return { due: this.#duties.due, ...counts, seconds: Math.round(waitedMs / 1000) };
      await sleep(500);
    }
  }

  async explain() {
    const readers = (await this.#readers()).filter((one) => FAULTS.some((field) => one[field].length > 0));
    readers.sort((one, other) => other.failures.length - one.failures.length);
    const firstExplains = new Map(await this.#askAll('explain')).get(readers[0]?.name);
    return { withFaults: readers.slice(0, 10), firstExplains };
  }

  async #readers() {
    return (await this.#askAll('seen')).map(([name, seen]) => ({ name, ...this.#duties.faultsOf(name, seen) }));
  }

  async #askAll(...call) {
    return (await Promise.all(this.#homes.map((home) => home(...call)))).flat();
  }
}
