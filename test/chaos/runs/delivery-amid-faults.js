// The parts `full-disk` and `slow-proxy` of delivery.js. Ann writes tips, which reach Cat through Bob. The saved state
// of Bob's and Cat's agents must have each tip exactly once, and their handlers must have had each.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../bench/lib/free-port.js';
import { Daemon, untilQuiet } from './delivery-scene.js';

const NAMES = ['ann', 'bob', 'cat'];
const BURST = 30;
const FULL_MS = 4_000;
/** More than a page, so that a write needs new room on the disk. */
const TIP_BYTES = 5_000;

async function lineUp({ home, library, daemons }, optionsOf) {
  for (const name of NAMES) {
    const options = { library, dir: join(home, name), port: await freePort(), ...optionsOf(name) };
    daemons.push(new Daemon(name, options, { program: 'delivery-agent.js', log: join(home, `${name}.jsonl`) }));
    await daemons.at(-1).start();
  }
  const [ann, bob, cat] = daemons;
  for (const friend of [ann, cat]) await friend.ask('redeem', await bob.ask('invite'));
  while ((await bob.ask('online')) < 2) await sleep(100);
}

/** Resolves once each call has, if need be after its repetitions. */
function burst(ann) {
  const tip = () => ({ number: (ann.calls += 1), text: 'x'.repeat(TIP_BYTES) });
  return ann.ask('publish', Array.from({ length: BURST }, tip));
}

const numbersOf = (daemon, type) => daemon.notes(type).map(({ number }) => number);

async function verdictOf(daemons) {
  const [ann, ...readers] = daemons;
  const hasAll = (one) => ['ran', 'got'].every((type) => new Set(numbersOf(one, type)).size === ann.calls);
  await untilQuiet(daemons, () => readers.every(hasAll));
  // A handler that has run may have to run again, and to be written.
  await sleep(5_000);
  const rejected = [...new Set(numbersOf(ann, 'rejected'))];
  const outcomes = [];
  for (const reader of readers) {
    const times = await reader.ask('times');
    const runs = numbersOf(reader, 'ran');
    outcomes.push({
      name: reader.name,
      absent: ann.calls - Object.keys(times).length,
      savedTwice: Object.values(times).filter((count) => count > 1).length,
      absentAtHandlers: ann.calls - new Set(numbersOf(reader, 'got')).size,
      repeatedAndAbsent: rejected.filter((number) => times[number] === undefined).length,
      mostRuns: Math.max(...runs.map((number) => runs.filter((other) => other === number).length)),
    });
  }
  const ok = outcomes.every((one) => one.absent + one.savedTwice + one.absentAtHandlers === 0);
  return { ok, tips: ann.calls, rejected: rejected.length, readers: outcomes };
}

async function untilHandling(daemon, number) {
  for (let left = 600; left > 0 && !numbersOf(daemon, 'ran').some((one) => one >= number); left -= 1) await sleep(50);
}

/** Each has a tmpfs of its own, which is full for some seconds: at the sender, the forwarder and the reader. */
export async function withFullDisks(scene) {
  const { SmallDisk } = await import('../../../build/test/chaos/runs/small-disk.js');
  const { daemons, progress } = scene;
  const disks = new Map();
  try {
    for (const name of NAMES) {
      const disk = await SmallDisk.mount();
      if (typeof disk === 'string') throw new Error(disk);
      disks.set(name, disk);
    }
    await lineUp(scene, (name) => ({ dir: join(disks.get(name).dir, 'node'), config: { hops: 2 }, handlingMs: 100 }));
    const [ann] = daemons;
    for (const daemon of daemons) {
      await burst(ann);
      if (daemon !== ann) await untilHandling(daemon, ann.calls - BURST + 1);
      await disks.get(daemon.name).fill();
      await Promise.all([burst(ann), sleep(FULL_MS).then(() => disks.get(daemon.name).empty())]);
      progress(`the disk of ${daemon.name} was full`);
    }
    const verdict = await verdictOf(daemons);
    const failedWrites = daemons.map((one) => one.notes('store-failed').length);
    return { ...verdict, ok: verdict.ok && verdict.rejected > 0 && !failedWrites.includes(0), failedWrites };
  } finally {
    for (const daemon of daemons) await daemon.stop('SIGKILL');
    for (const disk of disks.values()) await disk.unmount();
  }
}

/** Under `pass: true`, Bob's handlers are behind when he closes his node, and again when he is killed. */
export async function withSlowProxy(scene) {
  const { daemons, below, progress } = scene;
  await lineUp(scene, (name) => ({ config: { hops: 3, pass: true }, handlingMs: name === 'bob' ? 400 : 0 }));
  const [ann, bob] = daemons;
  for (const signal of ['SIGTERM', 'SIGKILL']) {
    await burst(ann);
    await sleep(2_000 + below(2_000));
    await bob.stop(signal);
    await bob.start();
    while ((await bob.ask('online')) < 2) await sleep(100);
    progress(`the proxy has restarted after ${signal}`);
  }
  return verdictOf(daemons);
}
