/**
 * How far a post travels within a day among people who visit for a moment, on the production code in simulated time:
 *
 *     node bench/reach.js [--baseline <a built checkout>] [--people 60] [--graph <pairs of ids>] [--seed 1]
 *
 * Each person makes four visits a day on average, of 1 to 3 minutes between 8 and 24 o'clock, and posts once, with two
 * hops. `--graph` takes the people that a breadth-first search finds first. The model gives the earliest possible
 * arrivals on the same visits.
 */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { MemoryLevel } from 'memory-level';
import { built } from './lib/built.js';
import { dice } from './lib/graph.js';

const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000];
const [VISITS_PER_DAY, POSTS_AFTER_MS] = [4, 30 * SECOND];
const RELAY = 'memory://relay';

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    people: { type: 'string', default: '60' },
    graph: { type: 'string' },
    seed: { type: 'string', default: '1' },
  },
});
const below = dice(Number(flags.seed));
const random = () => below(2 ** 30) / 2 ** 30;

/** @typedef {{ from: number, to: number }} Visit */
/** @typedef {(author: number, reader: number) => number} ArrivalMs */

/** @param {number} size @returns {Promise<number[][]>} each person's friends */
async function friendsOf(size) {
  const { holmeKim, readEdgeList } = await built('tools/sim/gossip/friend-graph-models');
  if (flags.graph === undefined) return holmeKim(size, 8, { below });
  /** @type {number[][]} */
  const all = readEdgeList(readFileSync(flags.graph, 'utf8'));
  const found = new Set([below(all.length)]);
  for (const person of found) for (const friend of all[person] ?? []) if (found.size < size) found.add(friend);
  const people = [...found];
  return people.map((person) => (all[person] ?? []).map((one) => people.indexOf(one)).filter((at) => at >= 0));
}

/** Poisson arrivals on two days, in one time zone. @returns {Visit[]} */
function drawVisits() {
  /** @type {Visit[]} */
  const visits = [];
  for (let days = 0; (days -= Math.log(1 - random()) / VISITS_PER_DAY) < 2;) {
    const from = Math.round(Math.floor(days) * DAY + (8 + 16 * (days % 1)) * HOUR);
    if (from > (visits.at(-1)?.to ?? 0) + MINUTE) visits.push({ from, to: from + MINUTE + below(2 * MINUTE) });
  }
  return visits;
}

const friends = await friendsOf(Number(flags.people));
const visits = friends.map(drawVisits);
/** Each person posts during one of the first day's visits. */
const posts = visits.map((all) => {
  const early = all.filter(({ from }) => from < DAY);
  return (early[below(early.length)]?.from ?? Infinity) + POSTS_AFTER_MS;
});

/** @type {ArrivalMs} */
function byModel(author, reader) {
  const next = (/** @type {number} */ person, /** @type {number} */ atMs) =>
    Math.max(atMs, visits[person]?.find(({ to }) => to > atMs)?.from ?? Infinity);
  const postedMs = Number(posts[author]);
  const senders = friends[reader]?.filter((friend) => friend === author || friends[author]?.includes(friend)) ?? [];
  return Math.min(...senders.map((sender) => next(reader, next(sender, postedMs))));
}

/** @param {string} checkout @param {boolean} outbox @returns {Promise<ArrivalMs>} */
async function byCode(checkout, outbox) {
  const load = (/** @type {string} */ path) => import(String(pathToFileURL(join(checkout, 'dist', `${path}.js`))));
  const paths = ['index', 'node/node', 'base/random', 'base/util/lazy-import', 'tools/sim/apps/virtual-time'];
  const code = Object.assign({}, ...(await Promise.all([...paths, 'tools/sim/apps/simulated-links'].map(load))));
  await code.loadAll();
  const time = new code.VirtualTime();
  const wires = new code.LinkNetwork(time, () => 40);
  const remains = [...friends, []].map(() => ({ identity: code.createIdentity(), store: new MemoryLevel() }));
  const marks = code.defineMarks({ post: Number });
  const arrivals = new Map();

  /** @param {number} person @param {object} options */
  const start = (person, options) =>
    code.startNode(
      { ...remains[person], transports: [], direct: false, keep: false, clock: time.clockOf(person), ...options },
      {},
      {
        random: code.seededRandom(person + time.nowMs),
        newSecret: () => crypto.getRandomValues(new Uint8Array(32)),
        makeLinks: (/** @type {object} */ links) => new code.SimulatedLinks(wires, person, links),
      },
    );
  /** @param {number} person */
  const open = async (person) => {
    const node = await start(person, { listen: `memory://${person}`, keepers: [RELAY], ...(outbox && { outbox }) });
    const onAgent = (/** @type {string} */ wire, /** @type {object} */ sign) => {
      const heard = marks.heard(wire, sign);
      if (heard !== undefined) arrivals.set(`${heard.data} ${person}`, time.nowMs - DAY);
    };
    return { node, app: await node.run('posts', code.withGossip({ onAgent }, { marks, hops: 2 })) };
  };
  const sleepUntil = (/** @type {number} */ atMs, /** @type {number} */ person) =>
    new Promise((wake) => time.after(DAY + atMs - time.nowMs, person, wake));

  const relay = await time.until(start(friends.length, { listen: RELAY, storeForAnybody: { maxBytes: 2 ** 32 } }));
  // On the day before, all are online together, and become friends.
  const all = await time.until(Promise.all(friends.map((_, person) => open(person))));
  for (const [person, { node }] of all.entries())
    await time.until(Promise.all(friends[person]?.map((friend) => node.pals.meet(all[friend].node.id)) ?? []));
  await time.pass(MINUTE);
  await time.until(Promise.all(all.map(({ node }) => node.close())));
  const lives = visits.map(async (own, person) => {
    for (const { from, to } of own) {
      await sleepUntil(from, person);
      const { node, app } = await open(person);
      if (posts[person] === from + POSTS_AFTER_MS)
        await sleepUntil(from + POSTS_AFTER_MS, person).then(() => app.publish('post', person));
      await sleepUntil(to, person);
      await node.close();
    }
  });
  await time.pass(3 * DAY + HOUR - time.nowMs);
  await time.until(Promise.all([...lives, relay.close()]));
  return (author, reader) => arrivals.get(`${author} ${reader}`) ?? Infinity;
}

/** Prints the mean share of an audience that is reached. @param {string} name @param {ArrivalMs} arrivalMs */
function report(name, arrivalMs) {
  const shares = [false, true].map((isFar) => {
    const ofPosts = friends.flatMap((near, author) => {
      const far = new Set(near.flatMap((friend) => friends[friend] ?? []));
      const audience = isFar ? [...far].filter((one) => one !== author && !near.includes(one)) : near;
      const reached = audience.filter((reader) => arrivalMs(author, reader) <= Number(posts[author]) + DAY);
      return posts[author] === Infinity || audience.length === 0 ? [] : reached.length / audience.length;
    });
    return `${((100 * ofPosts.reduce((sum, share) => sum + share, 0)) / ofPosts.length).toFixed(1)} %`;
  });
  console.log(`| ${name} | ${shares.join(' | ')} |`);
}

console.log(
  `${friends.length} people with ${(friends.flat().length / friends.length).toFixed(1)} friends on average\n`,
);
console.log('| reached within a day | friends | friends of friends |\n|---|--:|--:|');
report('model', byModel);
report('outbox', await byCode(fileURLToPath(new URL('..', import.meta.url)), true));
if (flags.baseline !== undefined) report('baseline', await byCode(resolve(flags.baseline), false));
