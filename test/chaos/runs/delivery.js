// Four daemons in a ring share bans through links and a relay, at the default limits, until each journal has been
// truncated several times. They are stopped and killed, one stays away for longer than a journal, and the relay fails.
// Each acknowledged call must arrive or be counted as lost, and a direct friend's calls must arrive in order.
//   npm run chaos -- delivery [--seed s] [--build <the checkout of another release>]
import { fork, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const NAMES = ['ann', 'bob', 'cat', 'dan'];
const SIZES = [0, 100, 2_000, 50_000];
const [ROUNDS, KEYS, ROUND_MS] = [360, 8, 400];
/** In rounds. Ann is killed just before Dan returns, so that her RAM has none of his backlog. */
const ABSENCE = { from: 40, to: 260 };
const OUTAGE = { from: 290, to: 330 };
const SEGMENT_BYTES = 32 * 2 ** 20;
/** The run ends once nothing has arrived for longer than any wait for a missing message. */
const QUIET_MS = 70_000;

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

async function end(child, signal) {
  if (child?.kill(signal)) await once(child, 'exit');
}

class Daemon {
  calls = 0;
  child;

  constructor(name, options) {
    this.name = name;
    this.options = options;
  }

  start() {
    this.child = fork(new URL('delivery-daemon.js', import.meta.url), [JSON.stringify(this.options)]);
    return this.#answer();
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
    const lines = readFileSync(`${this.options.dir}.jsonl`, 'utf8').split('\n').slice(0, -1);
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

/** A crash may repeat a handler, so only a call's first arrival counts. */
function outcomeAt(reader, daemons) {
  const outcome = { due: 0, absent: 0, outOfOrder: 0, outOfOrderByTwoHops: 0, repeated: 0 };
  const got = reader.notes('got');
  for (const author of daemons.filter((one) => one !== reader)) {
    const numbers = got.filter((call) => call.author === author.name).map(({ number }) => number);
    const arrived = new Set(numbers);
    const due = author.notes('acknowledged');
    const isDirect = (daemons.indexOf(author) + daemons.indexOf(reader)) % 2 === 1;
    outcome.due += due.length;
    outcome.absent += due.filter(({ number }) => !arrived.has(number)).length;
    outcome.repeated += numbers.length - arrived.size;
    let newest = 0;
    for (const number of arrived) {
      if (number < newest) outcome[isDirect ? 'outOfOrder' : 'outOfOrderByTwoHops'] += 1;
      newest = Math.max(newest, number);
    }
  }
  const counted = reader.notes('lost').reduce((sum, { count }) => sum + count, 0);
  return { name: reader.name, ...outcome, counted, droppedSegments: reader.droppedSegments };
}

async function suffer(daemons, relay, below, progress) {
  const faults = { SIGTERM: 0, SIGKILL: 0 };
  const returns = new Map();
  const stop = async (daemon, signal, until) => {
    if (daemon.child !== undefined) faults[signal] += 1;
    returns.set(daemon, Math.max(until, returns.get(daemon) ?? 0));
    await daemon.stop(signal);
  };
  for (let round = 1; round <= ROUNDS; round += 1) {
    for (const daemon of daemons) {
      if (daemon.child === undefined && returns.get(daemon) <= round) await daemon.start();
      const keys = Array.from({ length: KEYS }, () => [`${daemon.name} ${(daemon.calls += 2)}`, SIZES[below(4)]]);
      if (daemon.child !== undefined) await daemon.ask('call', keys);
    }
    if (round % 20 === 10) await stop(daemons[below(4)], below(2) === 0 ? 'SIGTERM' : 'SIGKILL', round + below(10));
    if (round === ABSENCE.from) await stop(daemons[3], 'SIGTERM', ABSENCE.to);
    if (round === ABSENCE.to - 1) await stop(daemons[0], 'SIGKILL', round);
    if (round === OUTAGE.from) await end(relay.child, 'SIGKILL');
    if (round === OUTAGE.to) relay.start();
    if (round % 60 === 0) progress(`${round} of ${ROUNDS} rounds`);
    await sleep(ROUND_MS);
  }
  return faults;
}

async function untilQuiet(daemons) {
  const size = () => daemons.reduce((sum, { options }) => sum + statSync(`${options.dir}.jsonl`).size, 0);
  let quietMs = 0;
  while (quietMs < QUIET_MS && daemons.some((one) => outcomeAt(one, daemons).absent > 0)) {
    const before = size();
    await sleep(5_000);
    quietMs = size() === before ? quietMs + 5_000 : 0;
  }
}

export async function runDelivery({ build, seed, progress }) {
  const { bin, exports } = JSON.parse(readFileSync(join(build, 'package.json'), 'utf8'));
  const library = pathToFileURL(join(build, exports['.'].node)).href;
  const home = mkdtempSync(join(tmpdir(), 'hearsay-delivery-'));
  const port = await freePort();
  const flags = [
    '--host',
    '127.0.0.1',
    '--port',
    port,
    '--dir',
    join(home, 'relay'),
    '--store',
    '8GB',
    '--quota',
    '1GB',
  ];
  const relay = {
    start: () =>
      (relay.child = spawn(process.execPath, [join(build, bin.hearsay), 'relay', ...flags], { stdio: 'ignore' })),
  };
  let draws = 0;
  const below = (bound) => createHash('sha256').update(`${seed} ${draws++}`).digest().readUInt32LE() % bound;
  const daemons = [];
  try {
    relay.start();
    for (const name of NAMES) {
      daemons.push(
        new Daemon(name, { library, dir: join(home, name), port: await freePort(), relay: `ws://127.0.0.1:${port}` }),
      );
      await daemons.at(-1).start();
    }
    for (const [at, daemon] of daemons.entries()) await daemon.ask('redeem', await daemons.at(at - 1).ask('invite'));
    for (const daemon of daemons) while ((await daemon.ask('status')).online.length < 2) await sleep(100);
    const faults = await suffer(daemons, relay, below, progress);
    await untilQuiet(daemons);
    const readers = daemons.map((one) => outcomeAt(one, daemons));
    const holds = (one) => one.due > 0 && one.absent <= one.counted && one.outOfOrder === 0 && one.droppedSegments >= 3;
    return { ok: readers.every(holds), seed, faults, readers };
  } finally {
    for (const { child } of [...daemons, relay]) await end(child, 'SIGKILL');
    rmSync(home, { recursive: true });
  }
}
