/** The process of some of the nodes. It carries out the requests of cluster.js. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Book } from './book.js';
import { serve } from './child.js';
import { CONFIRMATION, nowMs } from './message.js';
import { Publisher } from './publisher.js';

/** @import { BenchNode, ClusterOptions, Load, Phase, System } from './types.d.mts' */

/** After this time without an arrival, the rest counts as lost. A busy gossipsub pauses for seconds. */
const SILENCE_MS = 10_000;

class Worker {
  /** @type {BenchNode[]} */
  #nodes = [];
  /** Nodes that joined later, and do not publish. @type {BenchNode[]} */
  #guests = [];
  /** @type {number[]} */
  #globals = [];
  /** @type {System | undefined} */
  #system;
  /** @type {Publisher | undefined} */
  #publisher;
  /** @type {Book | undefined} */
  #book;
  /** @type {string[]} */
  #dirs = [];
  #received = 0;
  #startedMs = 0;
  #cpu = process.cpuUsage();

  /**
   * @param {{ system: string, process: number, globals: number[], options: ClusterOptions }} of
   */
  async start({ system, process: number, globals, options }) {
    this.#system = await import(`../systems/${system}.js`);
    this.#globals.push(...globals);
    for (const [index, global] of globals.entries())
      this.#nodes.push(await this.#start(options, (payload) => this.#book?.note(index, global, payload)));
    this.#book = new Book(
      number,
      this.#nodes.length,
      () => this.#publisher?.arrived(1),
      ({ kind }) => this.#arrived(kind),
    );
    this.#publisher = new Publisher(number, this.#nodes, this.#globals, (published) =>
      this.#book?.published(published),
    );
  }

  /** @param {number} node */
  offer(node) {
    return this.#node(node).offer();
  }

  /** @param {{ node: number, offers: string[] }} to */
  async link({ node, offers }) {
    await Promise.all(offers.map((offer) => this.#node(node).link(offer)));
  }

  links() {
    return this.#nodes.map((node) => node.links());
  }

  /** Starts a phase. All processes do this before any of them publishes, so that every arrival is counted. */
  open() {
    this.#received = 0;
    this.#book?.open();
    this.#startedMs = nowMs();
    this.#cpu = process.cpuUsage();
  }

  /** Resolves when everything is published, though it may not have arrived yet. @param {Load} load */
  async publish(load) {
    await this.#publisher?.run(load);
    return { published: this.#publisher?.published ?? 0, refused: this.#publisher?.refused ?? 0 };
  }

  /**
   * Waits until the expected messages have arrived, or nothing more does.
   * @param {number} expected
   * @returns {Promise<Phase>}
   */
  async settle(expected) {
    const book = /** @type {Book} */ (this.#book);
    const waitedFromMs = nowMs();
    while (book.delivered < expected - this.#refused * (this.#nodes.length - 1)) {
      if (nowMs() - Math.max(book.lastMs, waitedFromMs) > SILENCE_MS) break;
      await sleep(5);
    }
    const { user, system } = process.cpuUsage(this.#cpu);
    const { delivered, duplicates, lastMs, latencies } = book;
    return {
      published: this.#publisher?.published ?? 0,
      refused: this.#refused,
      delivered,
      duplicates,
      startedMs: this.#startedMs,
      endedMs: lastMs,
      cpuMicros: user + system,
      latencies: Float64Array.from(latencies).sort(),
    };
  }

  /**
   * Adds a node, links it, and waits for its first message.
   * @param {{ options: ClusterOptions, offers: string[] }} to
   * @returns {Promise<number>} ms from the first dial to the first arrival
   */
  async join({ options, offers }) {
    /** @type {(ms: number) => void} */
    let heard = () => undefined;
    const first = new Promise((/** @type {(ms: number) => void} */ resolve) => (heard = resolve));
    const guest = await this.#start(options, () => heard(nowMs()));
    this.#guests.push(guest);
    const dialledMs = nowMs();
    await Promise.all(offers.map((offer) => guest.link(offer)));
    return (await first) - dialledMs;
  }

  /** Measures the memory and CPU of this process while it is idle. @param {number} forMs */
  async idle(forMs) {
    const before = process.cpuUsage();
    const startedMs = nowMs();
    await sleep(forMs);
    const { user, system } = process.cpuUsage(before);
    const cpuMicrosPerSecond = ((user + system) / (nowMs() - startedMs)) * 1000;
    return { rssBytes: await smallestRss(), cpuMicrosPerSecond };
  }

  /**
   * All nodes join that many topics, through the first node. Resolves once every node has a neighbour in every topic.
   * @param {{ count: number, atOnce?: boolean }} topics `atOnce`: or one after another
   */
  async joinTopics({ count, atOnce = false }) {
    const contacts = this.#node(0).contacts?.() ?? [];
    const join = async (/** @type {number} */ topic) => {
      const [first, ...others] = this.#nodes.map(
        // Never the same as before: a topic that was joined earlier has its members on disk.
        (node, index) => () => node.joinTopic?.(`topic ${topic} ${atOnce}`, index === 0 ? [] : contacts),
      );
      // The first must have joined before the others ask for it. It gets its neighbour from them.
      const alone = first?.();
      await Promise.all([alone, ...others.map((each) => each())]);
    };
    const topics = Array.from({ length: count }, (_, topic) => topic);
    if (atOnce) await Promise.all(topics.map(join));
    else for (const topic of topics) await join(topic);
  }

  async leaveTopics() {
    await Promise.all(this.#nodes.map((node) => node.leaveTopics?.()));
  }

  /** The live memory of this process, and the connections between its nodes. */
  async held() {
    await smallestRss();
    const { heapUsed, external, rss } = process.memoryUsage();
    const sockets = process.getActiveResourcesInfo().filter((one) => one === 'TCPSocketWrap').length;
    return { liveBytes: heapUsed + external, rssBytes: rss, connections: sockets / 2 };
  }

  /** Stops all nodes. */
  async stop() {
    for (const node of [...this.#guests.splice(0), ...this.#nodes.splice(0)]) await node.stop();
    this.#globals.splice(0);
    for (const dir of this.#dirs.splice(0)) await rm(dir, { recursive: true, force: true });
  }

  get #refused() {
    return this.#publisher?.refused ?? 0;
  }

  /** @param {number} index */
  #node(index) {
    const node = this.#nodes[index];
    if (node === undefined) throw new RangeError(`There is no node ${index} in this process.`);
    return node;
  }

  /**
   * @param {ClusterOptions} options
   * @param {(payload: Uint8Array) => void} onDelivery
   */
  async #start(options, onDelivery) {
    if (this.#system === undefined) throw new Error('No system was chosen.');
    const dir = await mkdtemp(join(tmpdir(), 'hearsay-bench-'));
    this.#dirs.push(dir);
    return this.#system.start({
      topics: 1,
      maxBytes: 65_536,
      store: 'disk',
      monitor: false,
      ...options,
      dir,
      onDelivery,
    });
  }

  /** @param {number} kind */
  #arrived(kind) {
    if (kind === CONFIRMATION) {
      this.#publisher?.confirmed();
      return;
    }
    this.#received += 1;
    this.#publisher?.confirm(this.#received);
  }
}

/** The smallest of several measurements after garbage collection. */
async function smallestRss() {
  let least = Infinity;
  for (let i = 0; i < 5; i += 1) {
    globalThis.gc?.();
    await sleep(200);
    least = Math.min(least, process.memoryUsage.rss());
  }
  return least;
}

serve(new Worker());

/** @typedef {Worker} WorkerApi */
