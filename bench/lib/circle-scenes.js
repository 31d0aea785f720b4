/** Runs one scene of gossip/circle.js, which the only argument gives as JSON. Prints its figures as JSON. */
import { writeFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import process from 'node:process';
import { dice } from './graph.js';
import { MARKS, star } from './star.js';
import { DAY, drawVisits, friendsOf, simulateVisits } from './visits.js';

/** @import { Person } from './star.js' */
/**
 * @typedef {{ scene: keyof typeof SCENES, checkout: string, friends: number, graph?: string, profile?: string }} Setup
 */

const MINUTE = 60_000;
/** In ego-Facebook, these people have 23 friends each among themselves. */
const CLUSTER = { first: '500', people: 32 };

/** @type {Setup} */
const setup = JSON.parse(process.argv[2] ?? '');
let serial = 0;
const text = () => `${(serial += 1)} `.padEnd(250, 'x');
const offer = (/** @type {Pick<Person, 'app'>} */ { app }, id = 0) => app.publish('offer', { id, text: text() });

/** @returns a function that gives the CPU time of all threads since, in ms */
async function startCpu() {
  const inspector = new Session();
  inspector.connect();
  if (setup.profile !== undefined) await inspector.post('Profiler.enable').then(() => inspector.post('Profiler.start'));
  const before = process.cpuUsage();
  return async () => {
    const { user, system } = process.cpuUsage(before);
    if (setup.profile !== undefined)
      writeFileSync(setup.profile, JSON.stringify((await inspector.post('Profiler.stop')).profile));
    return (user + system) / 1_000;
  };
}

function heapBytes() {
  globalThis.gc?.();
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}

/** @param {Person} reader @param {number} count @returns {Promise<number>} kB */
async function downloadOf(reader, count) {
  const { down, received } = await reader.visit();
  if (received !== count) throw new Error(`The reader got ${received} of ${count} messages.`);
  return down / 1e3;
}

async function edits() {
  const { time, hub, reader, author, others } = await star(setup.checkout, setup.friends, offer);
  for (const friend of others.slice(0, 50)) await friend.visit(offer);
  const { up } = await hub.visit();
  const down = await downloadOf(reader, 50);
  let cpuMs = 0;
  // The first hundred are new items.
  for (let day = 0; day < 4; day += 1) {
    time.jump(DAY);
    await author.visit(() => Promise.all(Array.from({ length: 100 }, (_, at) => offer(author, at + 1))));
    const stop = await startCpu();
    await hub.visit();
    cpuMs = await stop();
  }
  const { written } = hub.counts;
  await downloadOf(reader, 100);
  const closedBytes = heapBytes();
  await hub.open();
  return {
    "a reader's download of 50 edits, kB": down,
    "the forwarder's upload of them, kB": up / 1e3,
    'written to forward 100 edits, MB': written / 1e6,
    'CPU to forward those, ms': cpuMs,
    'heap after 350 edits, MB': (heapBytes() - closedBytes) / 1e6,
  };
}

async function open() {
  const { time, hub, reader, author } = await star(setup.checkout, setup.friends);
  /** @param {(at: number) => Promise<unknown>} act */
  const whileOpen = async (act) => {
    for (const one of [hub, author]) await one.open();
    for (let at = 0; at < 40; at += 1) await time.pass(3 * MINUTE).then(() => time.until(act(at)));
    await time.pass(MINUTE);
    for (const one of [hub, author]) await one.close();
    return downloadOf(reader, 40);
  };
  const posts = await whileOpen(() => author.app.publish('post', text()));
  await author.visit(() => Promise.all(Array.from({ length: 40 }, (_, at) => offer(author, at))));
  for (const one of [hub, reader]) await one.visit();
  return {
    'download of 40 posts from an open app, kB': posts,
    'download of 40 edits from it, kB': await whileOpen((at) => offer(author, at)),
  };
}

async function idle() {
  const { time, hub } = await star(setup.checkout, setup.friends);
  await hub.open();
  const before = { ...hub.counts };
  const stop = await startCpu();
  await time.pass(60 * MINUTE);
  const { down, up, dials, failed } = hub.counts;
  return {
    [`an idle hour with ${setup.friends} friends, CPU ms`]: await stop(),
    'its traffic, kB': (down + up - before.down - before.up) / 1e3,
    'its dials': dials - before.dials,
    'those that fail': failed - before.failed,
  };
}

/** Two visits each end the set-up, and two more finish what the measured day has begun. Those overlap with none. */
async function day() {
  const below = dice(1);
  const friends = await friendsOf(CLUSTER.people, setup.graph, below, CLUSTER.first);
  const drawn = friends.map(() => drawVisits(4, 1, below));
  const editsMs = drawn.map((own) => (own[below(own.length)]?.from ?? NaN) + 30_000);
  const visits = drawn.map((own, person) => {
    const alone = (/** @type {number} */ days) => ({
      from: days * DAY + person * 30_000,
      to: days * DAY + person * 30_000 + 20_000,
    });
    return [...[-0.5, -0.25].map(alone), ...own, ...[1.1, 1.4].map(alone)];
  });
  let bytes = 0;
  /** @type {ReturnType<typeof startCpu> | undefined} */
  let cpu;
  await simulateVisits({
    checkout: setup.checkout,
    outbox: true,
    friends,
    visits,
    async run(code, /** @type {import('hearsay').HearsayNode} */ node, person, nowMs) {
      const app = await node.run('board', code.withGossip({}, { marks: code.defineMarks(MARKS), hops: 2 }));
      if (nowMs() < -0.75 * DAY) await offer({ app });
      if (nowMs() < 0) return [];
      cpu ??= startCpu();
      const count = async () => {
        bytes += node.links().find(({ address }) => address === 'memory://relay')?.receivedBytes ?? NaN;
      };
      const ends = (visits[person] ?? []).map(({ to }) => ({ atMs: to - 1, act: count }));
      return [{ atMs: editsMs[person] ?? NaN, act: () => offer({ app }) }, ...ends];
    },
  });
  const degree = Math.round(friends.flat().length / friends.length);
  return {
    [`a day's download with edits among ${degree} friends, kB`]: bytes / friends.length / 1e3,
    'its CPU for each person, ms': ((await (await cpu)?.()) ?? NaN) / friends.length,
  };
}

const SCENES = { edits, open, idle, day };
process.stdout.write(JSON.stringify(await SCENES[setup.scene]()), () => process.exit(0));
