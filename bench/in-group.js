/**
 * The CPU of a wrapped object: a call in a group beside `group.send`, and a start with 50,000 calls and a snapshot
 * beside an empty one, in a group and among friends.
 *
 * Calls and messages have a process each, so that each pays for its own deferred writes and garbage collection.
 *
 *   npm run build && node bench/in-group.js [call] [group] [friends]
 */
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

/** @type {typeof import('../dist/index.js')} The bundle that Node gets. Single files would pad each start. */
const { createNode, withGossip } = await import(new URL('../dist/bundled/index.js', import.meta.url).href);

const SAMPLES = 5;
const CALLS = 50_000;
/** Between the start of a node and `node.run`. A group defers some work by a second, and that counts as its start. */
const IDLE_MS = 1_500;
/** The calls between two starts of an app that is in use. */
const SESSION = 10;
/** Calls and messages take turns after this many, so that both meet the same load of the machine. */
const ROUND = 200;

/** @typedef {{ readonly n: number }} Step */

/** The schema of both calls and messages. @type {import('@standard-schema/spec').StandardSchemaV1<Step>} */
const step = {
  '~standard': { version: 1, vendor: 'bench', validate: (given) => ({ value: { n: Number(Object(given).n) } }) },
};

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/**
 * Starts a node with a counter.
 * @param {string} dir @param {string} audience @param {string} [link] @param {number} [idleMs] before `node.run`
 */
async function start(dir, audience, link, idleMs = 0) {
  const atMs = cpuMs();
  const node = await createNode({ dir, keep: false });
  const open = () => (link === undefined ? node.group('trip', { schema: step }) : node.accept(link, { schema: step }));
  const group = audience === 'group' ? await open() : undefined;
  const counter = {
    sum: 0,
    adds: 0,
    add: (/** @type {Step} */ { n }) => void ((counter.sum += n), (counter.adds += 1)),
  };
  const snapshot = { save: () => counter.sum, load: (/** @type {number} */ sum) => void (counter.sum = sum) };
  const shared = withGossip(counter, { methods: { add: step }, reset: () => (counter.sum = 0), snapshot });
  await delay(idleMs);
  const runAtMs = cpuMs();
  const app = await (group === undefined ? node.run('sum', shared) : node.run('sum', shared, { in: group }));
  return { node, group, counter, app, runMs: cpuMs() - runAtMs, allMs: cpuMs() - atMs };
}

/** @param {number} count @param {number} atOnce @param {() => unknown} write */
async function repeat(count, atOnce, write) {
  for (let done = 0; done < count; done += atOnce) await Promise.all(Array.from({ length: atOnce }, write));
}

/** @param {() => boolean} holds */
async function until(holds) {
  while (!holds()) await delay(5);
}

/** @param {readonly number[]} values */
function median(values) {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}

/** @param {string} what @param {readonly (readonly [number, number])[]} pairs in ms */
function print(what, pairs) {
  const ratios = pairs.map(([a, b]) => a / b);
  const [ratio, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) => one.toFixed(2));
  const [a, b] = [median(pairs.map(([one]) => one)), median(pairs.map(([, other]) => other))];
  console.log(`${what}: ${ratio} (${least} to ${most}), ${a.toFixed(1)} ms and ${b.toFixed(1)} ms`);
}

/**
 * Two members who both add up what the first one writes. The parent process asks for each round, and gets the CPU time
 * so far.
 * @param {string} dir @param {string} way @param {number} atOnce
 */
async function members(dir, way, atOnce) {
  const ann = await start(`${dir}-ann`, 'group');
  const bob = await start(`${dir}-bob`, 'group', await ann.group?.invite());
  for (const { group, counter } of [ann, bob]) group?.messages$.subscribe(({ data }) => counter.add(data));
  const write = () => (way === 'call' ? ann.app.call.add({ n: 1 }) : ann.group?.send({ n: 1 }));
  let written = 0;
  const round = async () => {
    await repeat(ROUND, atOnce, write);
    written += ROUND;
    await until(() => ann.counter.sum === written && bob.counter.sum === written);
    process.send?.(cpuMs());
  };
  process.on('message', () => void round());
  process.send?.(cpuMs());
  await once(process, 'disconnect');
  await Promise.all([ann.node.close(), bob.node.close()]);
}

/**
 * Runs {@link members} in a process of their own, so that deferred writes and garbage collection count for the way that
 * caused them.
 * @param {string} dir @param {'call' | 'send'} way @param {number} atOnce
 */
async function membersInNewProcess(dir, way, atOnce) {
  const child = fork(fileURLToPath(import.meta.url), ['members', dir, way, String(atOnce)]);
  const answer = async () => Number((await once(child, 'message'))[0]);
  let spentMs = await answer();
  return {
    async round() {
      const beforeMs = spentMs;
      child.send('round');
      spentMs = await answer();
      return spentMs - beforeMs;
    },
    async close() {
      child.disconnect();
      await once(child, 'exit');
    },
  };
}

/** 5,000 of each warm up, and a sample has 1,000. So no chat is evicted. @param {string} dir @param {number} atOnce */
async function callsBesideMessages(dir, atOnce) {
  const calls = await membersInNewProcess(`${dir}-calls`, 'call', atOnce);
  const messages = await membersInNewProcess(`${dir}-messages`, 'send', atOnce);
  /** @type {[number, number][]} */
  const pairs = [];
  while (pairs.length < 2 * SAMPLES) {
    let [callsMs, messagesMs] = [0, 0];
    for (let done = 0; done < 1_000; done += ROUND) {
      callsMs += await calls.round();
      messagesMs += await messages.round();
    }
    pairs.push([callsMs, messagesMs]);
  }
  await Promise.all([calls.close(), messages.close()]);
  print(`1,000 calls beside 1,000 messages, ${atOnce} at once`, pairs.slice(SAMPLES));
}

/** @typedef {{ sum: number, adds: number, runMs: number, allMs: number }} Start */

/** @param {string} dir @param {string} audience @param {number} [calls] to make after it @returns {Promise<Start>} */
async function startHere(dir, audience, calls = 0) {
  const { node, counter, app, runMs, allMs } = await start(dir, audience, undefined, IDLE_MS);
  const { sum, adds } = counter;
  await repeat(calls, 1, () => app.call.add({ n: 1 }));
  await node.close();
  return { sum, adds, runMs, allMs };
}

/** @param {string} dir @param {string} audience @param {number} [calls] to make after it @returns {Start} */
function startInNewProcess(dir, audience, calls = 0) {
  const given = [fileURLToPath(import.meta.url), 'start', dir, audience, String(calls)];
  return JSON.parse(execFileSync(process.execPath, given, { encoding: 'utf8' }));
}

/** @param {string} dir @param {string} audience */
async function starts(dir, audience) {
  const [full, empty, killed] = [`${dir}-full`, `${dir}-empty`, `${dir}-killed`];
  const writer = await start(full, audience);
  await repeat(CALLS, 100, () => writer.app.call.add({ n: 1 }));
  if (writer.group !== undefined) {
    const newcomer = await start(`${dir}-newcomer`, audience, await writer.group.invite());
    await until(() => newcomer.counter.sum === CALLS);
    console.log(`${audience}: a newcomer has the state of ${CALLS} calls`);
    await newcomer.node.close();
  }
  await delay(IDLE_MS);
  cpSync(full, killed, { recursive: true, filter: (path) => !path.endsWith('.sock') });
  const atMs = cpuMs();
  await writer.app.close();
  console.log(`${audience}: app.close after the calls: ${(cpuMs() - atMs).toFixed(0)} ms`);
  await writer.node.close();
  await startHere(empty, audience);
  for (const [after, from] of Object.entries({ 'a close': full, 'a crash': killed })) {
    const { runMs, adds } = startInNewProcess(from, audience);
    console.log(`${audience}: the first node.run after ${after}, which replays ${adds} calls: ${runMs.toFixed(0)} ms`);
  }
  const ways = { 'a new process': startInNewProcess, 'a warm process': startHere };
  for (const [where, run] of Object.entries(ways)) {
    /** @type {[Start, Start][]} */
    const pairs = [];
    while (pairs.length < SAMPLES) pairs.push([await run(full, audience), await run(empty, audience)]);
    if (pairs.some(([{ sum }]) => sum !== CALLS)) throw new Error('The object is not back after a start.');
    const of = (/** @type {'allMs' | 'runMs'} */ part) =>
      pairs.map(([a, b]) => /** @type {const} */ ([a[part], b[part]]));
    print(`${audience}: node.run in ${where}, ${CALLS} calls beside none`, of('runMs'));
    print('  with the start of the node before it', of('allMs'));
  }
  /** @type {[number, number][]} */
  const pairs = [];
  while (pairs.length <= SAMPLES)
    pairs.push([startInNewProcess(full, audience, SESSION).runMs, startInNewProcess(empty, audience).runMs]);
  print(`${audience}: node.run in a new process, with ${SESSION} more calls before each start`, pairs.slice(1));
}

const [first, ...rest] = process.argv.slice(2);
if (first === 'start')
  console.log(JSON.stringify(await startHere(String(rest[0]), String(rest[1]), Number(rest[2] ?? 0))));
else if (first === 'members') await members(String(rest[0]), String(rest[1]), Number(rest[2]));
else {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  for (const part of first === undefined ? ['call', 'group', 'friends'] : [first, ...rest]) {
    if (part === 'group' || part === 'friends') await starts(join(root, part), part);
    else if (part === 'call')
      for (const atOnce of [100, 10, 1]) await callsBesideMessages(join(root, `${atOnce}`), atOnce);
    else throw new Error(`Expected call, group or friends, got ${part}.`);
  }
  rmSync(root, { recursive: true });
}
