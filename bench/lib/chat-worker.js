/** The process of one or more members of a chat. It carries out the requests of the scenarios that compare groups. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from './child.js';
import { DEFERRED_MS, lineOf, numberOf, sendLines } from './lines.js';
import { median } from './statistics.js';

/** @import { Chat, ChatMember, Invite } from './types.d.mts' */

/** Time for links, gossipsub's mesh and autobase's writers to come up. All systems get the same. */
const SETTLE_MS = 2_500;
/**
 * A process that uses less CPU than this in {@link QUIET_MS} has finished its work. The profiler's sampling thread
 * alone can exceed the usual threshold.
 */
const QUIET_CPU_MS = process.execArgv.includes('--cpu-prof') ? 50 : 10;
const QUIET_MS = 250;

class ChatWorker {
  #dir = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  /** @type {ChatMember[]} */
  #members = [];
  /** Messages that some member lacks. @type {Map<number, { has: Set<number>, sentMs: number, arrived: () => void }>} */
  #pending = new Map();
  #next = 0;
  /** From sending to arrival in ms, in the current phase. @type {number[]} */
  #delays = [];

  /** Starts a group whose members are all in this process. @param {{ system: string, members: number }} group */
  async start({ system, members }) {
    const chat = await load(system);
    for (let index = 0; index < members; index += 1) {
      const options = {
        dir: join(this.#dir, `${index}`),
        onMessage: (/** @type {string} */ line) => this.#hear(index, line),
      };
      const member = await chat.member(options, await this.#members[0]?.invite());
      for (const other of member.dial === undefined ? [] : this.#members) {
        await member.dial?.(await other.invite());
        await other.admit?.(await member.invite());
      }
      this.#members.push(member);
    }
    if (members > 1) await sleep(SETTLE_MS);
  }

  /**
   * Members take turns to send, with a bounded number of messages in flight.
   * @param {{ count: number, window: number }} load
   */
  busy({ count, window }) {
    const end = this.#next + count;
    const lane = async () => {
      while (this.#next < end) await this.#say();
    };
    return this.#cost(() => Promise.all(Array.from({ length: window }, lane)));
  }

  /**
   * Members take turns to send at a steady pace. With `isSteady`, they have done so for a while when the count begins,
   * and it covers `count` periods. So it has the deferred work of earlier messages in place of that of its last ones.
   * @param {{ count: number, everyMs: number, isSteady?: boolean }} load
   */
  async pace({ count, everyMs, isSteady = false }) {
    /** @type {Promise<unknown>[]} */
    const said = [];
    const sayAll = async (/** @type {number} */ times) => {
      for (let i = 0; i < times; i += 1) {
        said.push(this.#say());
        await sleep(everyMs);
      }
      await Promise.all(said);
    };
    if (isSteady) await sayAll(Math.ceil(DEFERRED_MS / everyMs));
    return this.#cost(() => sayAll(count), !isSteady);
  }

  /** The first member sends all messages in one turn of the event loop. @param {number} count */
  burst(count) {
    return this.#cost(() => Promise.all(Array.from({ length: count }, () => this.#say(0))));
  }

  /** The first member writes a history for newcomers. @param {number} count */
  async write(count) {
    await sendLines((line) => this.#member(0).send(line), count);
    await sleep(DEFERRED_MS).then(quiet);
  }

  invite() {
    return this.#member(0).invite();
  }

  /** The CPU time of this process in ms, once it has finished its work. */
  async spent() {
    await quiet();
    return cpuMs();
  }

  /**
   * Joins with an empty store. Resolves with the CPU ms from the import until the app has all messages and the store is
   * closed.
   * @param {{ system: string, invite: Invite, count: number }} group
   */
  async catchUp({ system, invite, count }) {
    const before = cpuMs();
    const chat = await load(system);
    const seen = new Set();
    let finish = () => {};
    const finished = new Promise((resolve) => (finish = () => resolve(undefined)));
    const onMessage = (/** @type {string} */ line) => void (seen.add(numberOf(line)).size === count && finish());
    const member = await chat.member({ dir: join(this.#dir, 'newcomer'), onMessage }, invite);
    await member.dial?.(invite);
    await member.readHistory?.(count);
    await finished;
    await member.close();
    return cpuMs() - before;
  }

  /**
   * Stores full groups in `dir`, and resolves with their names.
   * @param {{ system: string, dir: string, groups: number, count: number }} what
   */
  async fill({ system, dir, groups, count }) {
    return (await (await load(system)).fill?.(dir, groups, count)) ?? [];
  }

  /**
   * Imports the system, opens the groups and reads their latest messages.
   * @param {{ system: string, dir: string, names: readonly string[], count: number, latest: number }} what
   */
  async open({ system, dir, names, count, latest }) {
    const before = cpuMs();
    const opened = await (await load(system)).open?.(dir, names, latest);
    const figures = { cpuMs: cpuMs() - before, rssMib: process.memoryUsage.rss() / 2 ** 20 };
    const expected = Array.from({ length: latest }, (_, i) => lineOf(count - latest + i)).join();
    if (opened?.lines.filter((lines) => lines.join() === expected).length !== names.length)
      throw new Error(`${system} did not return the latest ${latest} messages of each group.`);
    await opened.close();
    return figures;
  }

  async stop() {
    // Not every system can close while its peers in this process still talk to it. The exit ends them all.
    process.on('exit', () => rmSync(this.#dir, { recursive: true, force: true, maxRetries: 5 }));
  }

  /** Resolves when all other members have the message. @param {number} [author] */
  #say(author = this.#next % this.#members.length) {
    const number = this.#next++;
    return new Promise((resolve, reject) => {
      this.#pending.set(number, {
        has: new Set([author]),
        sentMs: performance.now(),
        arrived: () => resolve(undefined),
      });
      Promise.resolve(this.#member(author).send(lineOf(number))).catch(reject);
    });
  }

  /** @param {number} member @param {string} line */
  #hear(member, line) {
    const message = this.#pending.get(numberOf(line));
    if (message === undefined || message.has.has(member)) return;
    this.#delays.push(performance.now() - message.sentMs);
    if (message.has.add(member).size < this.#members.length) return;
    this.#pending.delete(numberOf(line));
    message.arrived();
  }

  /** @param {() => Promise<unknown>} work @param {boolean} hasTail whether the work that it defers counts, too */
  async #cost(work, hasTail = true) {
    this.#delays = [];
    const [cpuBefore, writesBefore, beganMs] = [cpuMs(), writes(), performance.now()];
    await work();
    const elapsedMs = performance.now() - beganMs;
    if (hasTail) await sleep(DEFERRED_MS).then(quiet);
    return { cpuMs: cpuMs() - cpuBefore, writes: writes() - writesBefore, elapsedMs, delayMs: median(this.#delays) };
  }

  /** @param {number} index */
  #member(index) {
    return /** @type {ChatMember} */ (this.#members[index]);
  }
}

/** @param {string} system a file of `chats/`, unless it names its folder @returns {Promise<Chat>} */
function load(system) {
  return import(system.includes('/') ? `../${system}.js` : `../chats/${system}.js`);
}

/** The CPU time of all threads of this process. */
function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

async function quiet() {
  for (let last = -Infinity; cpuMs() - last > QUIET_CPU_MS; await sleep(QUIET_MS)) last = cpuMs();
}

/** The `write` system calls of this process, to sockets, files and event descriptors. NaN outside of Linux. */
function writes() {
  return process.platform === 'linux' ? Number(/syscw: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))?.[1]) : NaN;
}

serve(new ChatWorker());

/** @typedef {ChatWorker} ChatWorkerApi */
