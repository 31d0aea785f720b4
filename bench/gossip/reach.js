/**
 * How far a post travels within a day among people who visit for a moment, on the production code in simulated time:
 *
 *     npm run bench -- reach [--baseline <a built checkout>] [--people 60] [--graph <pairs of ids>] [--seed 1]
 *     npm run bench -- reach --trace <sender, recipient and time of messages> [--day 11]
 *
 * Each person makes four visits a day on average, of 1 to 3 minutes between 8 and 24 o'clock, and posts once, with two
 * hops. `--graph` takes the people that a breadth-first search finds first. The model gives the earliest possible
 * arrivals on the same visits. `--trace` takes friends, visits and posts from real messages instead.
 * `--baseline` runs a build without outboxes, so `--baseline .` shows what they add.
 */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { dice } from '../lib/graph.js';
import { readTrace } from '../lib/message-trace.js';
import { DAY, drawVisits, friendsOf, simulateVisits } from '../lib/visits.js';

const [VISITS_PER_DAY, POSTS_AFTER_MS] = [4, 30_000];

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    people: { type: 'string', default: '60' },
    graph: { type: 'string' },
    trace: { type: 'string' },
    day: { type: 'string', default: '11' },
    seed: { type: 'string', default: '1' },
  },
});
const below = dice(Number(flags.seed));

/** @typedef {{ author: number, atMs: number }} Post */
/** @typedef {(post: Post, reader: number) => number} ArrivalMs */

/** Each person posts during one of the first day's visits. */
async function draw() {
  const friends = await friendsOf(Number(flags.people), flags.graph, below);
  const visits = friends.map(() => drawVisits(VISITS_PER_DAY, 2, below));
  const posts = visits.flatMap((all, author) => {
    const early = all.filter(({ from }) => from < DAY);
    const visit = early[below(early.length)];
    return visit === undefined ? [] : { author, atMs: visit.from + POSTS_AFTER_MS };
  });
  return { friends, visits, posts };
}

const { friends, visits, posts } = flags.trace === undefined ? await draw() : readTrace(flags.trace, Number(flags.day));
/** A person who never comes needs no node, and counts as not reached. */
const visitors = visits.flatMap((own, person) => (own.length > 0 ? person : []));

/** @param {number} person @param {number} atMs */
const nextOnlineMs = (person, atMs) => Math.max(atMs, visits[person]?.find(({ to }) => to > atMs)?.from ?? Infinity);

/** @type {ArrivalMs} */
function byModel({ author, atMs }, reader) {
  const senders = friends[reader]?.filter((friend) => friend === author || friends[author]?.includes(friend)) ?? [];
  return Math.min(...senders.map((sender) => nextOnlineMs(reader, nextOnlineMs(sender, atMs))));
}

/** @param {string} checkout @param {boolean} outbox @returns {Promise<ArrivalMs>} */
async function byCode(checkout, outbox) {
  const arrivals = new Map();
  await simulateVisits({
    checkout,
    outbox,
    friends: visitors.map((person) =>
      (friends[person] ?? []).map((one) => visitors.indexOf(one)).filter((at) => at >= 0),
    ),
    visits: visits.filter((own) => own.length > 0),
    async run(code, node, visitor, nowMs) {
      const person = visitors[visitor];
      const marks = code.defineMarks({ post: Number });
      const onAgent = (/** @type {string} */ wire, /** @type {object} */ sign) => {
        const heard = marks.heard(wire, sign);
        if (heard !== undefined) arrivals.set(`${heard.data} ${person}`, nowMs());
      };
      const app = await node.run('posts', code.withGossip({ onAgent }, { marks, hops: 2 }));
      return posts.flatMap(({ author, atMs }, at) =>
        author === person ? { atMs, act: () => app.publish('post', at) } : [],
      );
    },
  });
  return (post, reader) => arrivals.get(`${posts.indexOf(post)} ${reader}`) ?? Infinity;
}

/** Prints the mean share of an audience that is reached. @param {string} name @param {ArrivalMs} arrivalMs */
function report(name, arrivalMs) {
  const shares = [false, true].map((isFar) => {
    const ofPosts = posts.flatMap((post) => {
      const near = friends[post.author] ?? [];
      const far = new Set(near.flatMap((friend) => friends[friend] ?? []));
      const audience = isFar ? [...far].filter((one) => one !== post.author && !near.includes(one)) : near;
      const reached = audience.filter((reader) => arrivalMs(post, reader) <= post.atMs + DAY);
      return audience.length === 0 ? [] : reached.length / audience.length;
    });
    return `${((100 * ofPosts.reduce((sum, share) => sum + share, 0)) / ofPosts.length).toFixed(1)} %`;
  });
  console.log(`| ${name} | ${shares.join(' | ')} |`);
}

console.log(
  `${friends.length} people with ${(friends.flat().length / friends.length).toFixed(1)} friends on average, of whom ${visitors.length} make ${visits.flat().length} visits\n`,
);
console.log('| reached within a day | friends | friends of friends |\n|---|--:|--:|');
report('the reader comes at all', ({ atMs }, reader) => nextOnlineMs(reader, atMs));
report('model', byModel);
report('outbox', await byCode(fileURLToPath(new URL('../..', import.meta.url)), true));
if (flags.baseline !== undefined) report('baseline', await byCode(resolve(flags.baseline), false));
