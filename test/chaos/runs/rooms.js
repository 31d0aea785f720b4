// 60 nodes and three pages in Chromium chat in ten rooms, which they find through two instances of `hearsay relay`.
// The instances restart one after the other, and then each room gets a newcomer. Each line is published once, and must
// reach each room mate once, and nobody else. Needs what namespaces.js needs, and `chromium`, `openssl`, `nginx` and
// PostgreSQL.
//   npm run chaos -- rooms [--build <the built checkout of another release>]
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
  const stage = async (name, act) => {
    await act();
    stages.push({ name, ...(await scene.settle()), usersOfInstances: await site('users') });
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
  // With all users at one instance, the run would prove nothing about two.
  const usesBoth = stages[0].usersOfInstances.every((users) => users > 0);
  const ok = usesBoth && stages.every(({ missing, repeated, strayed }) => missing + repeated + strayed === 0);
  return { ok, stages, printed: scene.printed, ...(!ok && { firstWithMissingLines: await scene.explain() }) };
}

class Scene {
  /** The lines on the standard error of the nodes and the relay, with their counts. */
  printed = {};
  #build;
  #place;
  /** For each home, a caller of the functions of rooms-members.js. */
  #homes = [];
  #roomOf = new Map();
  /** For each person, the lines that room mates have published while the person was there. */
  #due = new Map();

  constructor(build, place) {
    this.#build = build;
    this.#place = place;
  }

  /** Writes the certificate and the page's script. */
  async prepare() {
    const { dir } = this.#place;
    const certify = `req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:${DAN}`;
    execFileSync('openssl', `${certify} -keyout key.pem -out cert.pem`.split(' '), { cwd: dir, stdio: 'ignore' });
    const contents = `import { createNode, defineMarks, withGossip } from 'hearsay';
      import { membersOf } from ${JSON.stringify(here('rooms-members.js'))};
      Object.assign(window, membersOf({ createNode, defineMarks, withGossip }, 'chat'));`;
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
    await Promise.all(homes.map((call, at) => call('start', plans[at].people, RELAY)));
    this.#homes.push(...homes);
    for (const { name, room } of plans.flatMap(({ people }) => people)) {
      this.#roomOf.set(name, room);
      this.#due.set(name, []);
    }
  }

  /** Everybody publishes one line. */
  async say(words) {
    await this.#askAll('say', words);
    for (const [name, due] of this.#due)
      for (const [author, room] of this.#roomOf)
        if (author !== name && room === this.#roomOf.get(name)) due.push(`${author}: ${words}`);
  }

  /** Waits until no line is missing. @returns the counts of all lines so far, each once for each reader */
  async settle() {
    const startMs = performance.now();
    for (;;) {
      const readers = await this.#readers();
      const sum = (field) => readers.reduce((total, reader) => total + reader[field].length, 0);
      const counts = Object.fromEntries(['due', 'missing', 'repeated', 'strayed'].map((field) => [field, sum(field)]));
      const waitedMs = performance.now() - startMs;
      if (counts.missing === 0 || waitedMs > PATIENCE_MS) return { ...counts, seconds: Math.round(waitedMs / 1000) };
      await sleep(500);
    }
  }

  async explain() {
    const { name, missing } = (await this.#readers()).find((reader) => reader.missing.length > 0) ?? {};
    return { name, missing, explain: new Map(await this.#askAll('explain')).get(name) };
  }

  async #readers() {
    return (await this.#askAll('heard')).map(([name, heard]) => ({
      name,
      due: this.#due.get(name),
      missing: this.#due.get(name).filter((line) => !heard.includes(line)),
      repeated: heard.filter((line, at) => heard.indexOf(line) < at),
      strayed: heard.filter((line) => this.#roomOf.get(line.split(':')[0]) !== this.#roomOf.get(name)),
    }));
  }

  async #askAll(...call) {
    return (await Promise.all(this.#homes.map((home) => home(...call)))).flat();
  }
}
