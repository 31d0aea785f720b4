/** Measures what a change of a wrapped app costs. */
import { inChatProcess } from '../lib/chat-process.js';
import { LINE_BYTES } from '../lib/lines.js';
import { APPS } from '../lib/systems.js';

/** @import { Scenario } from '../lib/types.d.mts' */

const WINDOW = 256;
const STEADY_MS = 100;

/** @type {Scenario} */
export const scenario = {
  name: 'app',
  about: `The members share one process, and take turns to add ${LINE_BYTES} bytes of text to a list. CPU is that of all members and all threads, with the receipts and writes that follow. "Busy" has ${WINDOW} lines in flight, after a warm-up with half as many lines. "Steady" follows it, with ten lines a second.`,
  folder: 'apps',
  systems: APPS,
  headline: 'busyMicros',
  columns: [
    { name: 'busyMicros', title: 'busy, CPU µs per delivery', digits: 0, spread: true },
    { name: 'steadyMs', title: 'steady, CPU ms per line', digits: 1, spread: true },
  ],
  settings: ({ nodes = 5, messages = 2_000 }) => [{ members: nodes, messages }],
  measure: (system, setting, { seconds = 5, profile }) =>
    inChatProcess(async (group) => {
      const [members, count] = [Number(setting['members']), Number(setting['messages'])];
      const steadyCount = Math.ceil((2 * seconds * 1000) / STEADY_MS);
      await group.ask('start', { system: `apps/${system}`, members });
      await group.ask('busy', { count: count / 2, window: WINDOW });
      const busy = await group.ask('busy', { count, window: WINDOW });
      const steady = await group.ask('pace', { count: steadyCount, everyMs: STEADY_MS, isSteady: true });
      return { busyMicros: (1000 * busy.cpuMs) / count / (members - 1), steadyMs: steady.cpuMs / steadyCount };
    }, profile),
};
