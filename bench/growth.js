/**
 * The cost of a long log of calls, among friends and in a group. Two people edit a board of 200 cards in turns, with
 * `snapshot`. Each person is a process, on disk and on loopback.
 *
 *   npm run build && node bench/growth.js [calls] [friends] [group]
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const TURN = 100;
const PROGRESS = 50_000;
const LATE = 1_500;
/** Longer than the database takes to get the journal's changes. */
const QUIET_MS = 6_000;
/** Heartbeats move less than this in {@link QUIET_MS}. */
const IDLE_BYTES = 2_000;
const PATIENCE_MS = 300_000;

/** @typedef {{ readonly id: number, readonly title: string, readonly done: boolean }} Card */
/** @typedef {Record<'calls' | 'sum' | 'methods' | 'bytes' | 'links' | 'memory' | 'cpuMs', number>} Counts */
/** @typedef {Counts & { readonly result: string, readonly address: string }} Answer */

/** @param {string} dir @param {string} audience @param {string} listen @param {string} [link] */
async function serve(dir, audience, listen, link) {
  /** @type {typeof import('../dist/index.js')} */
  const { createNode, withGossip } = await import(new URL('../dist/bundled/index.js', import.meta.url).href);
  const empty = () => ({ cards: /** @type {Record<number, Card>} */ ({}), calls: 0, sum: 0 });
  let [state, methods] = [empty(), 0];
  const set = (/** @type {Card} */ card) => {
    state.cards[card.id] = card;
    state.calls += 1;
    state.sum = (state.sum * 31 + card.id) % 1_000_003;
    methods += 1;
  };
  const board = withGossip(
    { set },
    {
      methods: { set: (/** @type {unknown} */ card) => /** @type {Card} */ (card) },
      reset: () => (state = empty()),
      snapshot: { save: () => state, load: (/** @type {typeof state} */ saved) => void (state = saved) },
      ...(audience === 'friends' && { hops: 2 }),
    },
  );
  const node = await createNode({ dir, listen, storeForFriends: false, direct: false });
  const group = audience === 'group' ? await (link ? node.accept(link) : node.group('board')) : undefined;
  const app = await (group ? node.run('board', board, { in: group }) : node.run('board', board));
  if (link && !group) await node.pals.redeem(link);
  const edit = (/** @type {number} */ n) =>
    app.call.set({ id: n % 200, title: `buy the tickets for train ${n}`, done: false });
  /** @type {Record<string, (count: number) => unknown>} */
  const commands = {
    write: (count) => Promise.all(Array.from({ length: count }, (_, i) => edit(state.calls + i))),
    invite: () => (group ?? node.pals).invite(),
    collect: () => globalThis.gc?.(),
  };
  const answer = async (what = '', count = 0) => {
    const result = await commands[what]?.(count);
    const [{ sentBytes, receivedBytes }, { heapUsed, arrayBuffers }] = [node.metrics(), process.memoryUsage()];
    const { user, system } = process.cpuUsage();
    const cost = {
      methods,
      bytes: sentBytes + receivedBytes,
      memory: heapUsed + arrayBuffers,
      cpuMs: (user + system) / 1_000,
    };
    process.send?.({
      ...cost,
      result,
      calls: state.calls,
      sum: state.sum,
      links: node.peers.length,
      address: node.addresses[0],
    });
  };
  process.on('message', (/** @type {[string, number]} */ command) => void answer(...command));
  await answer();
  await once(process, 'disconnect');
  await node.close();
}

class Person {
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #child;
  #listen = 'ws://127.0.0.1:0';
  #given;

  /** @param {string} dir @param {string} audience */
  constructor(dir, audience) {
    this.#given = ['serve', dir, audience];
  }

  get #running() {
    if (this.#child === undefined) throw new Error('This person has not started.');
    return this.#child;
  }

  /** @param {Person} [inviter] */
  async start(inviter) {
    const link = inviter ? [(await inviter.ask('invite')).result] : [];
    this.#child = fork(fileURLToPath(import.meta.url), [...this.#given, this.#listen, ...link], {
      execArgv: ['--expose-gc'],
    });
    this.#child.on('exit', (code) => code === 0 || process.exit(1));
    const started = await this.#answer();
    this.#listen = `ws://127.0.0.1:${new URL(started.address).port}`;
    return started;
  }

  async stop() {
    this.#running.disconnect();
    await once(this.#running, 'exit');
  }

  ask(what = 'counts', count = 0) {
    this.#running.send([what, count]);
    return this.#answer();
  }

  /** @returns {Promise<Answer>} */
  async #answer() {
    return (await once(this.#running, 'message'))[0];
  }

  /** @param {number} calls */
  async has(calls) {
    for (let [had, sinceMs] = [0, Date.now()]; Date.now() - sinceMs < PATIENCE_MS; await delay(10)) {
      const now = await this.ask();
      if (now.calls >= calls) return;
      if (now.calls !== had) [had, sinceMs] = [now.calls, Date.now()];
    }
    throw new Error(`A node has stopped before call ${calls}.`);
  }

  async quiet() {
    for (let before = await this.ask('collect'); ;) {
      await delay(QUIET_MS);
      await this.ask('collect');
      const now = await this.ask('collect');
      if (now.links === 0) throw new Error('A node has no link.');
      if (now.bytes - before.bytes < IDLE_BYTES && now.methods === before.methods) return now;
      before = now;
    }
  }
}

/** @param {Person} one @param {Person} other @param {number} calls */
async function agree(one, other, calls) {
  await Promise.all([one.has(calls), other.has(calls)]);
  const both = await Promise.all([one.quiet(), other.quiet()]);
  if (both.some((each) => each.calls !== calls || each.sum !== both[0].sum)) throw new Error('Two boards differ.');
  return both;
}

/** @param {string} root @param {string} audience @param {number} calls */
async function measure(root, audience, calls) {
  const person = (/** @type {string} */ name) => new Person(join(root, `${audience}-${name}`), audience);
  const print = (/** @type {string} */ text) => console.log(`${audience}: ${text}`);
  const [ann, bob, cat] = [person('ann'), person('bob'), person('cat')];
  await ann.start();
  await bob.start(ann);
  const empty = await ann.quiet();
  for (let made = 0; made < calls; made += TURN) {
    const writer = made % (2 * TURN) === 0 ? ann : bob;
    await writer.has(made);
    const { cpuMs } = await writer.ask('write', Math.min(TURN, calls - made));
    if (made > 0 && made % PROGRESS === 0) console.error(`${audience}: ${made} calls, ${cpuMs.toFixed(0)} ms of CPU`);
  }
  await agree(ann, bob, calls);
  for (const which of ['first', 'second']) {
    await bob.stop();
    const started = await bob.start();
    if (started.calls !== calls) throw new Error('The board is not back after a restart.');
    const { bytes } = await bob.quiet();
    print(`${which} restart with ${calls} calls: ${started.cpuMs.toFixed(0)} ms of CPU, ${bytes} bytes to reconnect`);
  }
  await ann.stop();
  await bob.ask('write', 1);
  await bob.stop();
  await ann.start();
  await cat.start(ann);
  const [server, newcomer] = await agree(ann, cat, calls);
  await cat.stop();
  print(
    `a newcomer has all: ${(newcomer.methods / calls).toFixed(2)} methods a call, ${newcomer.cpuMs.toFixed(0)} ms of CPU`,
  );
  print(
    `memory after serving it, above an empty node: ${((server.memory - empty.memory) / calls).toFixed(0)} bytes a call`,
  );
  for (let made = 0; made < LATE; made += TURN) await ann.ask('write', TURN);
  const before = await ann.ask();
  await bob.start();
  const [after] = await agree(ann, bob, calls + LATE + 1);
  print(`a call that is ${LATE} late: ${after.methods - before.methods} methods`);
  await Promise.all([ann.stop(), bob.stop()]);
}

const [first = '100000', ...rest] = process.argv.slice(2);
if (first === 'serve') await serve(String(rest[0]), String(rest[1]), String(rest[2]), rest[3]);
else {
  const all = ['friends', 'group'];
  if (!/^[1-9]\d*$/.test(first) || !rest.every((one) => all.includes(one)))
    throw new Error('Expected a number of calls, and then friends or group.');
  const root = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  process.on('exit', () => rmSync(root, { recursive: true, force: true, maxRetries: 5 }));
  for (const audience of rest.length === 0 ? all : rest) await measure(root, audience, Number(first));
}
