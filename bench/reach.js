/**
 * How far a post travels within a day among people who visit for a moment, on the production code in simulated time:
 *
 *     node bench/reach.js [--baseline <a built checkout>] [--people 60] [--graph <pairs of ids>] [--seed 1]
 *
 * Each person makes four visits a day on average, of 1 to 3 minutes between 8 and 24 o'clock, and posts once, with two
 * hops. `--graph` takes the people that a breadth-first search finds first. The model gives the earliest possible
 * arrivals on the same visits.
 */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { dice } from './lib/graph.js';
import { DAY, drawVisits, friendsOf, simulateVisits } from './lib/visits.js';

const [VISITS_PER_DAY, POSTS_AFTER_MS] = [4, 30_000];

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    people: { type: 'string', default: '60' },
    graph: { type: 'string' },
    seed: { type: 'string', default: '1' },
  },
});
const below = dice(Number(flags.seed));

/** @typedef {(author: number, reader: number) => number} ArrivalMs */

const friends = await friendsOf(Number(flags.people), flags.graph, below);
const visits = friends.map(() => drawVisits(VISITS_PER_DAY, 2, below));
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
  const arrivals = new Map();
  await simulateVisits({
    checkout,
    outbox,
    friends,
    visits,
    async run(code, node, person, nowMs) {
      const marks = code.defineMarks({ post: Number });
      const onAgent = (/** @type {string} */ wire, /** @type {object} */ sign) => {
        const heard = marks.heard(wire, sign);
        if (heard !== undefined) arrivals.set(`${heard.data} ${person}`, nowMs());
      };
      const app = await node.run('posts', code.withGossip({ onAgent }, { marks, hops: 2 }));
      return [{ atMs: Number(posts[person]), act: () => app.publish('post', person) }];
    },
  });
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
