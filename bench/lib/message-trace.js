/** Friends, visits and posts from a real trace, whose lines have a message's sender, recipient and Unix time. */
import { readFileSync } from 'node:fs';
import { DAY } from './visits.js';

/** The busiest four weeks of SNAP's CollegeMsg. */
const [FIRST_DAY, DAYS] = [14, 28];
const POSTS = 150;
const [AROUND_MS, LEAST_PAUSE_MS] = [60_000, 5_000];

/**
 * Friends have written to each other in those weeks. A person is online for a minute before and after each message that
 * they send on the given day or the next. The posts are evenly spread over the first day's messages.
 * @param {string} path @param {number} day of the four weeks, from 0
 */
export function readTrace(path, day) {
  const lines = readFileSync(path, 'utf8').matchAll(/^(\d+)\s+(\d+)\s+(\d+)/gm);
  const all = Array.from(lines, ([, from, to, seconds]) => ({ from, to, atMs: 1_000 * Number(seconds) }));
  /** @param {number} first @param {number} days */
  const during = (first, days) =>
    all
      .map((message) => ({ ...message, atMs: message.atMs - Number(all[0]?.atMs) - first * DAY }))
      .filter(({ atMs }) => atMs >= 0 && atMs < days * DAY);

  const pairs = new Map(during(FIRST_DAY, DAYS).map((message) => [`${message.from} ${message.to}`, message]));
  const mutual = [...pairs.values()].filter(({ from, to }) => from !== to && pairs.has(`${to} ${from}`));
  const people = [...new Set(mutual.map(({ from }) => from))];
  const friends = people.map((id) => mutual.filter(({ from }) => from === id).map(({ to }) => people.indexOf(to)));

  const sent = during(FIRST_DAY + day, 2)
    .map(({ from, atMs }) => ({ author: people.indexOf(from), atMs }))
    .filter(({ author }) => author >= 0);
  const visits = people.map((_, person) => visitsAround(sent.filter(({ author }) => author === person)));
  const early = sent.filter(({ atMs }) => atMs < DAY);
  const posts = Array.from({ length: POSTS }, (_, at) => early[Math.floor((at * early.length) / POSTS)] ?? []).flat();
  return { friends, visits, posts };
}

/** @param {readonly { atMs: number }[]} messages in order */
function visitsAround(messages) {
  /** @type {import('./visits.js').Visit[]} */
  const visits = [];
  for (const { atMs } of messages) {
    const last = visits.at(-1);
    if (last !== undefined && last.to + LEAST_PAUSE_MS >= atMs - AROUND_MS) last.to = atMs + AROUND_MS;
    else visits.push({ from: atMs - AROUND_MS, to: atMs + AROUND_MS });
  }
  return visits;
}
