// Starts processes that each run several nodes, and follows what the nodes hear.
import { spawn } from 'node:child_process';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const NODES = fileURLToPath(new URL('./nodes.js', import.meta.url));

/** Several nodes in one process. `command` starts it, for instance in a network namespace. */
class Group {
  /** The rumors and neighbours of each node. */
  heard = [];
  neighbors = [];
  addresses = [];
  isAlive = true;

  constructor(changed, { count, host = '127.0.0.1', bootstrap = [], command = [] }) {
    this.count = count;
    this.heard = Array.from({ length: count }, () => new Set());
    this.neighbors = Array.from({ length: count }, () => []);
    const [program, ...args] = [...command, process.execPath, NODES, JSON.stringify({ count, host, bootstrap })];
    this.process = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.process.stdin.on('error', () => undefined);
    this.process.on('error', (error) => console.error(String(error)));
    this.ended = new Promise((resolve) => this.process.on('close', resolve)).then(() => (this.isAlive = false));
    createInterface({ input: this.process.stdout }).on('line', (line) => {
      this.#take(JSON.parse(line));
      changed();
    });
  }

  get isReady() {
    return this.addresses.length > 0;
  }

  say(node, text) {
    this.heard[node].add(text);
    this.process.stdin.write(`${JSON.stringify({ type: 'say', node, text })}\n`);
  }

  async kill() {
    this.isAlive = false;
    this.process.kill('SIGKILL');
    await this.ended;
  }

  #take({ type, node, text, peers, addresses }) {
    if (type === 'ready') this.addresses = addresses;
    if (type === 'heard') this.heard[node].add(text);
    if (type === 'neighbors') this.neighbors[node] = peers;
  }
}

export class Crowd {
  groups = [];
  #wake = () => undefined;

  start(options) {
    const group = new Group(() => this.#wake(), options);
    this.groups.push(group);
    return group;
  }

  /** Resolves with true as soon as the condition holds, or with false after that time. */
  async until(condition, seconds) {
    const endMs = Date.now() + seconds * 1000;
    while (!condition()) {
      if (Date.now() >= endMs) return false;
      await new Promise((resolve) => {
        const timer = setTimeout(resolve, Math.min(1_000, endMs - Date.now()));
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    return true;
  }

  /**
   * Lets each node say something, and waits until all have heard everything. `missing` counts what was not heard in
   * time.
   */
  async converse(groups, topic, seconds) {
    const texts = groups.flatMap((group, g) =>
      group.heard.map((_, node) => ({ group, node, text: `${topic} ${g}.${node}` })),
    );
    for (const { group, node, text } of texts) group.say(node, text);
    const missing = () =>
      groups.reduce(
        (sum, { heard }) =>
          sum + heard.reduce((count, one) => count + texts.filter(({ text }) => !one.has(text)).length, 0),
        0,
      );
    await this.until(() => missing() === 0, seconds);
    return { said: texts.length, missing: missing() };
  }

  async end() {
    await Promise.all(this.groups.map((group) => group.kill()));
  }
}

export function sleep(seconds) {
  return new Promise((resolve) => setTimeout(resolve, seconds * 1000));
}

/** Collects what was checked, and whether it was true. */
export class Checks {
  checks = {};
  #progress;

  constructor(progress) {
    this.#progress = progress;
  }

  check(statement, isTrue) {
    this.checks[statement] = isTrue;
    this.#progress(`${isTrue ? 'yes' : ' NO'}  ${statement}`);
  }

  verdict(figures) {
    return { ok: Object.values(this.checks).every(Boolean), checks: this.checks, ...figures };
  }
}
