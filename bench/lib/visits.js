/** People who visit for a moment, as whole nodes with a relay in simulated time. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { MemoryLevel } from 'memory-level';
import { built } from './built.js';

export const DAY = 86_400_000;
const [MINUTE, HOUR] = [60_000, 3_600_000];
const RELAY = 'memory://relay';

/** @typedef {(bound: number) => number} Below */
/** @typedef {{ from: number, to: number }} Visit */
/** @typedef {{ atMs: number, act: () => Promise<unknown> }} Action */

/**
 * Each person's friends. Of a file with pairs of ids, it takes the people that a breadth-first search finds first.
 * @param {number} size @param {string | undefined} graph @param {Below} below
 * @param {string} [first] the id at which the search begins, by default at random @returns {Promise<number[][]>}
 */
export async function friendsOf(size, graph, below, first) {
  const { holmeKim, readNamedEdgeList } = await built('tools/sim/gossip/friend-graph-models');
  if (graph === undefined) return holmeKim(size, 8, { below });
  /** @type {{ graph: number[][], names: string[] }} */
  const { graph: all, names } = readNamedEdgeList(readFileSync(graph, 'utf8'));
  const found = new Set([first === undefined ? below(all.length) : names.indexOf(first)]);
  for (const person of found) for (const friend of all[person] ?? []) if (found.size < size) found.add(friend);
  const people = [...found];
  return people.map((person) => (all[person] ?? []).map((one) => people.indexOf(one)).filter((at) => at >= 0));
}

/**
 * Poisson arrivals of 1 to 3 minutes, between 8 and 24 o'clock in one time zone.
 * @param {number} perDay @param {number} allDays @param {Below} below
 */
export function drawVisits(perDay, allDays, below) {
  /** @type {Visit[]} */
  const visits = [];
  for (let days = 0; (days -= Math.log(1 - below(2 ** 30) / 2 ** 30) / perDay) < allDays;) {
    const from = Math.round(Math.floor(days) * DAY + (8 + 16 * (days % 1)) * HOUR);
    if (from > (visits.at(-1)?.to ?? 0) + MINUTE) visits.push({ from, to: from + MINUTE + below(2 * MINUTE) });
  }
  return visits;
}

/**
 * The library and its simulator's parts.
 * @param {string} checkout @param {string[]} more further modules, below dist @returns {Promise<any>}
 */
export async function loadBuild(checkout, ...more) {
  // A baseline of 0.12 has the files of `full` in `node`.
  const full = existsSync(join(checkout, 'dist/full')) ? 'full/' : 'node/';
  const load = (/** @type {string} */ path) =>
    import(String(pathToFileURL(join(checkout, 'dist', `${path.replace(/^full\//, full)}.js`))));
  const paths = ['index', 'full/node', 'base/random', 'base/util/lazy-import', 'tools/sim/apps/virtual-time', ...more];
  const code = Object.assign({}, ...(await Promise.all([...paths, 'tools/sim/apps/simulated-links'].map(load))));
  await code.loadAll();
  return code;
}

/**
 * `run` starts the app of each visit, and returns the person's actions in order. Those within the visit are performed.
 * @param {{ checkout: string, outbox: boolean, friends: number[][], visits: Visit[][],
 *   run: (code: any, node: any, person: number, nowMs: () => number) => Promise<Action[]> }} world
 */
export async function simulateVisits({ checkout, outbox, friends, visits, run }) {
  const code = await loadBuild(checkout);
  const time = new code.VirtualTime();
  const wires = new code.LinkNetwork(time, () => 40);
  const remains = [...friends, []].map(() => ({ identity: code.createIdentity(), store: new MemoryLevel() }));

  /** @param {number} person @param {object} options */
  const start = (person, options) =>
    code.startNode(
      {
        ...remains[person],
        transports: [],
        direct: false,
        storeForFriends: false,
        clock: time.clockOf(person),
        ...options,
      },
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
    return { node, actions: await run(code, node, person, () => time.nowMs - DAY) };
  };
  const sleepUntil = (/** @type {number} */ atMs, /** @type {number} */ person) =>
    new Promise((wake) => time.after(DAY + atMs - time.nowMs, person, wake));

  const limits = { maxLinks: 2_000 };
  const relay = await time.until(
    start(friends.length, { listen: RELAY, limits, storeForAnybody: { maxBytes: 2 ** 32 } }),
  );
  // On the day before, all are online together, and become friends.
  /** @type {any[]} */
  const all = await time.until(Promise.all(friends.map((_, person) => open(person))));
  for (const [person, { node }] of all.entries())
    await time.until(Promise.all(friends[person]?.map((friend) => node.pals.meet(all[friend].node.id)) ?? []));
  await time.pass(MINUTE);
  await time.until(Promise.all(all.splice(0).map(({ node }) => node.close())));
  const lives = visits.map(async (own, person) => {
    for (const { from, to } of own) {
      await sleepUntil(from, person);
      const { node, actions } = await open(person);
      for (const { atMs, act } of actions) if (atMs >= from && atMs < to) await sleepUntil(atMs, person).then(act);
      await sleepUntil(to, person);
      await node.close();
    }
  });
  await time.pass(DAY + Math.max(...visits.flat().map(({ to }) => to)) + HOUR - time.nowMs);
  await time.until(Promise.all([...lives, relay.close()]));
}
