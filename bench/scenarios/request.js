/** Measures a request and its answer between two processes, beside what a server's author would pick instead. */
import { startPair } from '../lib/pair.js';
import { quantile } from '../lib/statistics.js';
import { countSyncs } from '../lib/syncs.js';

/** @import { Fixture, Sample, Scenario } from '../lib/types.d.mts' */

const REQUESTS = 2_000;
/** So that the compiler has seen all code, the warm-up has this many times the requests of a repetition. */
const WARM_UP = 6;

/** @param {string} system @param {number} requests @param {string | undefined} profile */
async function warmPair(system, requests, profile) {
  const { asking, cpuMicros, end } = await startPair(system, true, profile);
  await asking.ask('ask', WARM_UP * requests).catch((error) => end().then(() => Promise.reject(error)));
  const measure = async () => {
    const [before, syncsEach] = [await cpuMicros(), countSyncs()];
    const times = await asking.ask('ask', requests);
    const [syncs, cpu] = [syncsEach(requests), ((await cpuMicros()) - before) / requests];
    return { 'micros.p50': quantile(times, 0.5), 'micros.p99': quantile(times, 0.99), cpuMicros: cpu, syncs };
  };
  return { measure, end };
}

/** @type {Scenario<Fixture & { measure(): Promise<Sample> }>} */
export const scenario = {
  name: 'request',
  about:
    'One process sends a request of 100 bytes, another answers it, and then the next request follows. The time is that of both ways, and CPU that of both ends and any server. hearsay runs `handlers` with zod and an `audience`, and each end writes to its journal. `jetstream` is NATS with streams in files, and consumers that acknowledge each message. Both sync before they confirm, unless `--durability process` is given. The others store nothing: `ask` is hearsay with `app.ask`, and `nats` a request of NATS without JetStream. Only hearsay encrypts.',
  folder: 'none',
  systems: ['hearsay', 'jetstream', 'ask', 'nats', 'socket.io', 'ws'],
  headline: 'micros.p50',
  columns: [
    { name: 'micros.p50', title: 'p50 µs', digits: 0, spread: true },
    { name: 'micros.p99', title: 'p99 µs', digits: 0, spread: true },
    { name: 'cpuMicros', title: 'CPU µs', digits: 0, spread: true },
    { name: 'syncs', title: 'syncs', digits: 2, spread: true },
  ],
  settings: ({ messages = REQUESTS }) => [{ requests: messages }],
  prepare: (system, setting, { profile }) => warmPair(system, Number(setting['requests']), profile),
  measure: (_system, _setting, _options, pair) => pair.measure(),
};
