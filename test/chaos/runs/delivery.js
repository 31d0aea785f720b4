// Four daemons share the bans of an unchanged rate limiter. Each acknowledged call must arrive or be counted as lost.
// In the part `load`, they form a ring with a relay, and write until each journal has been truncated several times.
// They are stopped and killed, one stays away for longer than a journal, and the relay fails. A direct friend's calls
// must arrive in order. delivery-amid-changes.js has the parts `trust-by-links` and `trust-with-relay`, and
// delivery-amid-faults.js has `full-disk`, which must be allowed to mount a tmpfs, and `slow-proxy`.
//   npm run chaos -- delivery [--seed s] [--part name,name] [--build <the checkout of another release>]
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { amidChanges } from './delivery-amid-changes.js';
import { withFullDisks, withSlowProxy } from './delivery-amid-faults.js';
import { freePort } from '../../../bench/lib/free-port.js';
import { Daemon, end, inScene, untilQuiet } from './delivery-scene.js';

const NAMES = ['ann', 'bob', 'cat', 'dan'];
const SIZES = [0, 100, 2_000, 50_000];
const [ROUNDS, KEYS, ROUND_MS] = [360, 8, 400];
/** In rounds. Ann is killed just before Dan returns, so that her RAM has none of his backlog. */
const ABSENCE = { from: 40, to: 260 };
const OUTAGE = { from: 290, to: 330 };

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

/** At the default limits, with four friends in a ring. */
async function underLoad({ home, library, relay, below, daemons, progress }) {
  relay.start();
  for (const name of NAMES) {
    daemons.push(
      new Daemon(name, { library, dir: join(home, name), port: await freePort(), relay: relay.url, hops: 2 }),
    );
    await daemons.at(-1).start();
  }
  for (const [at, daemon] of daemons.entries()) await daemon.ask('redeem', await daemons.at(at - 1).ask('invite'));
  for (const daemon of daemons) while ((await daemon.ask('status')).online.length < 2) await sleep(100);
  const faults = await suffer(daemons, relay, below, progress);
  await untilQuiet(daemons, () => daemons.every((one) => outcomeAt(one, daemons).absent === 0));
  const readers = daemons.map((one) => outcomeAt(one, daemons));
  const holds = (one) => one.due > 0 && one.absent <= one.counted && one.outOfOrder === 0 && one.droppedSegments >= 3;
  return { ok: readers.every(holds), faults, readers };
}

const PARTS = {
  'trust-by-links': (scene) => amidChanges({ ...scene, relay: undefined }),
  'trust-with-relay': amidChanges,
  'full-disk': withFullDisks,
  'slow-proxy': withSlowProxy,
  load: underLoad,
};

export async function runDelivery({ build, seed, part, progress }) {
  const names = part?.split(',') ?? Object.keys(PARTS);
  if (!names.every((name) => name in PARTS)) throw new RangeError(`The parts are ${Object.keys(PARTS).join(', ')}.`);
  const parts = {};
  for (const name of names) parts[name] = await inScene({ build, seed, progress }, PARTS[name]);
  return { ok: Object.values(parts).every(({ ok }) => ok), seed, ...parts };
}
