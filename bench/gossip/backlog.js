// The round trips in which a returning friend gets its backlog: npm run bench -- backlog [a build to compare with]
// Two exchanges run without sockets or disks, and each direction of their link takes one step. So the counts are exact.
import { resolve } from 'node:path';
import process from 'node:process';
import { fileURLToPath, pathToFileURL } from 'node:url';

const COUNT = 10_000;
const STEP_MS = 25;
const CONFIG = { maxRumors: 16_384, maxBytes: 2 ** 30, offerFromBytes: 1_024, maxAnswerBytes: 0 };
const SIZES = { short: [20], long: [300], large: [6_000], mixed: [20, 300, 20, 5_000] };

/** @param {string} build @param {number[]} sizes */
async function measure(build, sizes) {
  const { Exchange } = await import(pathToFileURL(resolve(build, 'dist/runtime/exchange/exchange.js')).href);
  const result = { roundTrips: 0, bytes: 0, outOfOrder: 0 };
  /** @type {Uint8Array[]} */
  const frames = [];
  let [heard, newest, nowMs] = [0, 0, 0];
  /** @type {(to: unknown, frame: Uint8Array) => boolean} */
  const send = (_to, frame) => {
    result.bytes += frame.length;
    return frames.push(frame.slice()) > 0;
  };
  const io = {
    send,
    reply: send,
    remembers: () => false,
    confirmedNow: () => 0,
    /** @type {(bytes: Uint8Array, at: number) => object} */
    read: (bytes, at) => ({ number: new Uint32Array(bytes.slice(at, at + 4).buffer)[0], delayMs: 0, leastReach: 0 }),
    /** @param {{ number: number }} rumor */
    deliver({ number }) {
      heard += 1;
      if (number < newest) result.outOfOrder += 1;
      newest = Math.max(newest, number);
      return true;
    },
  };
  const [ann, bob] = [0, 1].map(() => new Exchange(CONFIG, [0x9e3779b1, 3], io));
  const turn = (/** @type {typeof ann} */ exchange) => {
    if (exchange.record().length > 0) exchange.wrote(0);
    exchange.serve((nowMs += STEP_MS), true);
  };
  const [toBob, fromAnn] = [ann.peer('bob', true), bob.peer('ann', true)];
  ann.backlogs.await(toBob, 0, nowMs);
  // With another friend online, Bob may have got the backlog elsewhere, so it is offered.
  ann.startSending(ann.peer('cat', true), nowMs);
  for (let number = 1; number <= COUNT; number += 1) {
    const id = new Uint8Array(Uint32Array.of(number, 0, 0, 0).buffer);
    ann.publish(id, new Uint8Array(sizes[number % sizes.length] ?? 0), 1, 'us', false, nowMs);
    if (number % 1_000 === 0) turn(ann);
  }
  frames.length = 0;
  result.bytes = 0;

  ann.startSending(toBob, nowMs);
  bob.startReceiving(fromAnn, nowMs);
  for (; heard < COUNT && result.roundTrips < COUNT; result.roundTrips += 1) {
    for (const frame of frames.splice(0)) ann.receiveReply(toBob, frame);
    turn(ann);
    for (const frame of frames.splice(0)) bob.receive(fromAnn, frame, nowMs);
    turn(bob);
  }
  return result;
}

const builds = { this: fileURLToPath(new URL('../..', import.meta.url)), baseline: process.argv[2] };
const rows = [];
for (const [messages, sizes] of Object.entries(SIZES))
  for (const [build, dir] of Object.entries(builds))
    if (dir) rows.push({ messages, build, ...(await measure(dir, sizes)) });
console.table(rows);
