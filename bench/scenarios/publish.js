/** Measures awaited calls of `publish` from one process to one reader, beside a broker that promises as much. */
import { nowMs } from '../lib/message.js';
import { startPair } from '../lib/pair.js';
import { countSyncs } from '../lib/syncs.js';

/** @import { Fixture, Sample, Scenario } from '../lib/types.d.mts' */

/** @type {Scenario<Fixture & { measure(): Promise<Sample> }>} */
export const scenario = {
  name: 'publish',
  about:
    'One process publishes lines of 100 bytes, with `window` calls open at a time, and another reads them. The time ends once the reader has all. The systems are those of `request`, and the syncs those of both ends and any server.',
  folder: 'none',
  systems: ['hearsay', 'jetstream'],
  headline: 'perSecond',
  columns: [
    { name: 'perSecond', title: 'messages/s', digits: 0, spread: true },
    { name: 'syncs', title: 'syncs each', digits: 3, spread: true },
  ],
  settings: ({ window, seconds = 1 }) =>
    (window === undefined ? [1, 256] : [window]).map((one) => ({ window: one, seconds })),
  async prepare(system, setting, { profile }) {
    const load = { window: Number(setting['window']), forMs: 1_000 * Number(setting['seconds']) };
    const { asking, answering, end } = await startPair(system, false, profile);
    const measure = async () => {
      const [sinceMs, syncsEach] = [nowMs(), countSyncs()];
      const count = await asking.ask('publish', load);
      await answering.ask('read', count);
      return { perSecond: (1_000 * count) / (nowMs() - sinceMs), syncs: syncsEach(count) };
    };
    return measure().then(
      () => ({ measure, end }),
      (error) => end().then(() => Promise.reject(error)),
    );
  },
  measure: (_system, _setting, _options, pair) => pair.measure(),
};
