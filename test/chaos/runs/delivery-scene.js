// The processes of delivery.js: its daemons and its relay.
import { fork, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freePort } from '../../../bench/lib/free-port.js';

const SEGMENT_BYTES = 32 * 2 ** 20;
/** A run ends once nothing has arrived for longer than any wait for a missing message. */
const QUIET_MS = 70_000;

export async function end(child, signal) {
  if (child?.kill(signal)) await once(child, 'exit');
}

export class Daemon {
  calls = 0;
  child;

  constructor(name, options, { program = 'delivery-daemon.js', log = `${options.dir}.jsonl` } = {}) {
    this.name = name;
    this.options = options;
    this.program = program;
    this.log = log;
  }

  /** @returns its peer id */
  start(backup) {
    this.child = fork(new URL(this.program, import.meta.url), { serialization: 'advanced' });
    return this.ask('start', { ...this.options, backup, log: this.log });
  }

  async stop(signal) {
    await end(this.child, signal);
    this.child = undefined;
  }

  ask(command, given) {
    this.child.send([command, given]);
    return this.#answer();
  }

  notes(type) {
    const lines = readFileSync(this.log, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line)).filter((note) => note.type === type);
  }

  /** A segment is named after its position. */
  get droppedSegments() {
    const starts = readdirSync(join(this.options.dir, 'db')).flatMap((name) => /^journal-(\d+)$/.exec(name)?.[1] ?? []);
    return Math.floor(Math.min(...starts.map(Number)) / SEGMENT_BYTES);
  }

  async #answer() {
    const [[answer]] = await once(this.child, 'message', { signal: AbortSignal.timeout(120_000) });
    return answer;
  }
}

export async function untilQuiet(daemons, isComplete) {
  const size = () => daemons.reduce((sum, { log }) => sum + statSync(log).size, 0);
  let quietMs = 0;
  while (quietMs < QUIET_MS && !isComplete()) {
    const before = size();
    await sleep(5_000);
    quietMs = size() === before ? quietMs + 5_000 : 0;
  }
}

/** Gives `run` a folder, a relay that it may start, and seeded draws. Ends the relay and the daemons afterwards. */
export async function inScene({ build, seed, progress }, run) {
  const { bin, exports } = JSON.parse(readFileSync(join(build, 'package.json'), 'utf8'));
  const library = pathToFileURL(join(build, exports['.'].node)).href;
  const home = mkdtempSync(join(tmpdir(), 'hearsay-delivery-'));
  const port = await freePort();
  const place = ['--host', '127.0.0.1', '--port', port, '--dir', join(home, 'relay')];
  const command = [join(build, bin.hearsay), 'relay', ...place, '--store', '8GB', '--quota', '1GB'];
  const relay = {
    url: `ws://127.0.0.1:${port}`,
    start: () => (relay.child = spawn(process.execPath, command, { stdio: 'ignore' })),
  };
  let draws = 0;
  const below = (bound) => createHash('sha256').update(`${seed} ${draws++}`).digest().readUInt32LE() % bound;
  const daemons = [];
  try {
    return await run({ home, library, relay, below, daemons, progress });
  } finally {
    for (const { child } of [...daemons, relay]) await end(child, 'SIGKILL');
    rmSync(home, { recursive: true });
  }
}
