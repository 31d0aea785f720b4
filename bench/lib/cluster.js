/** Runs the nodes of one system in one or more processes, linked in a graph, and adds up what the processes count. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Child } from './child.js';
import { nowMs } from './message.js';

/** @import { ClusterOptions, Load, Phase } from './types.d.mts' */
/** @import { WorkerApi } from './worker.js' */
/** @typedef {Child<WorkerApi>} Member */

/** Enough for 150 links, in all systems. */
const LINK_TIMEOUT_MS = 60_000;
/** Gossipsub builds its mesh at heartbeats, once a second. All systems get the same time. */
const MESH_MS = 2_500;

/**
 * @typedef {object} Total the counts of all processes in one phase
 * @property {number} published
 * @property {number} refused
 * @property {number} delivered
 * @property {number} duplicates
 * @property {number} deliveredShare of the messages that were not refused
 * @property {number} elapsedMs from the first message to the last arrival
 * @property {number} cpuMicros
 * @property {Float64Array} latencies sorted
 */

class Cluster {
  /** @type {Member[]} */
  #members;
  /** @type {ClusterOptions} */
  #options;
  #nodes;

  /**
   * @param {{ nodes: number, processes: number, options?: ClusterOptions, profile?: string | undefined }} of
   */
  constructor({ nodes, processes, options = {}, profile }) {
    this.#nodes = nodes;
    this.#options = options;
    this.#members = Array.from({ length: processes }, () => new Child(new URL('worker.js', import.meta.url), profile));
  }

  /**
   * Starts the nodes, links them, and waits until rumors can go over every link.
   * @param {string} system
   * @param {readonly [number, number][]} edges
   */
  async start(system, edges) {
    const globals = this.#members.map(() => /** @type {number[]} */ ([]));
    for (let node = 0; node < this.#nodes; node += 1) globals[node % this.#members.length]?.push(node);
    await Promise.all(
      this.#members.map((member, i) =>
        member.ask('start', { system, process: i, globals: globals[i] ?? [], options: this.#options }),
      ),
    );
    for (const [from, to] of edges)
      await this.#of(from).ask('link', { node: this.#local(from), offers: [await this.offer(to)] });
    const wanted = edges.length * 2;
    for (const startedMs = nowMs(); (await this.links()) < wanted; await sleep(50)) {
      if (nowMs() - startedMs > LINK_TIMEOUT_MS)
        throw new Error(`${system}: ${await this.links()} of ${wanted} link ends came up.`);
    }
    await sleep(MESH_MS);
  }

  /** @param {number} node */
  offer(node) {
    return this.#of(node).ask('offer', this.#local(node));
  }

  /** Counts usable ends of links, over all nodes. */
  async links() {
    const each = await Promise.all(this.#members.map((member) => member.ask('links')));
    return each.flat().reduce((sum, links) => sum + links, 0);
  }

  /** Publishes in all processes, and waits until everything has arrived or nothing more does. @param {Load} load */
  async run(load) {
    return this.runEach(this.#members.map(() => load));
  }

  /**
   * @param {readonly Load[]} loads one for each process
   * @returns {Promise<Total>}
   */
  async runEach(loads) {
    await Promise.all(this.#members.map((member) => member.ask('open')));
    const handed = await Promise.all(
      this.#members.map((member, i) => member.ask('publish', loads[i] ?? { type: 'listen', confirmEvery: 0 })),
    );
    const all = sum(handed.map(({ published }) => published));
    const phases = await Promise.all(
      this.#members.map((member, i) => member.ask('settle', all * this.#nodesOf(i) - (handed[i]?.published ?? 0))),
    );
    return total(phases, this.#nodes);
  }

  /** Publishes in all processes, without waiting for arrivals. @param {Load} load */
  async publish(load) {
    await Promise.all(this.#members.map((member) => member.ask('publish', load)));
  }

  /** Adds a node to the first process. @param {readonly string[]} offers */
  async join(offers) {
    return this.#of(0).ask('join', { options: this.#options, offers: [...offers] });
  }

  /**
   * Measures RSS and CPU of the first process while it is idle.
   * @param {number} forMs
   */
  idle(forMs) {
    return this.#of(0).ask('idle', forMs);
  }

  /** Lets all nodes of the first process join that many topics. @param {{ count: number, atOnce?: boolean }} topics */
  joinTopics(topics) {
    return this.#of(0).ask('joinTopics', topics);
  }

  leaveTopics() {
    return this.#of(0).ask('leaveTopics');
  }

  /** The memory and connections of the first process. */
  held() {
    return this.#of(0).ask('held');
  }

  async end() {
    await Promise.all(this.#members.map((member) => member.end()));
  }

  /** @param {number} node */
  #of(node) {
    return /** @type {Member} */ (this.#members[node % this.#members.length]);
  }

  /** @param {number} node */
  #local(node) {
    return Math.floor(node / this.#members.length);
  }

  /** @param {number} member */
  #nodesOf(member) {
    return Math.ceil((this.#nodes - member) / this.#members.length);
  }
}

/**
 * Runs `body` with a cluster, and ends the cluster afterwards.
 * @template T
 * @param {ConstructorParameters<typeof Cluster>[0]} of
 * @param {(cluster: Cluster) => Promise<T>} body
 */
export async function inCluster(of, body) {
  const cluster = new Cluster(of);
  try {
    return await body(cluster);
  } finally {
    await cluster.end();
  }
}

/**
 * @param {readonly Phase[]} phases
 * @param {number} nodes
 * @returns {Total}
 */
function total(phases, nodes) {
  const add = (/** @type {(phase: Phase) => number} */ part) => sum(phases.map(part));
  const [published, refused, delivered] = [add((p) => p.published), add((p) => p.refused), add((p) => p.delivered)];
  const expected = (published - refused) * (nodes - 1);
  return {
    published,
    refused,
    delivered,
    duplicates: add((p) => p.duplicates),
    deliveredShare: expected === 0 ? 1 : delivered / expected,
    elapsedMs: Math.max(...phases.map((p) => p.endedMs)) - Math.min(...phases.map((p) => p.startedMs)),
    cpuMicros: add((p) => p.cpuMicros),
    latencies: Float64Array.from(phases.flatMap((p) => [...p.latencies])).sort(),
  };
}

/** @param {readonly number[]} numbers */
function sum(numbers) {
  return numbers.reduce((all, one) => all + one, 0);
}
