/** Measures whether a call costs more in a long log. */
import { startChatProcess } from '../lib/chat-process.js';

/** @import { ChatProcess } from '../lib/chat-process.js' */
/** @import { Scenario } from '../lib/types.d.mts' */

const WINDOW = 256;
const SHORT = 5_000;
const COUNTED = 2_048;

/** @type {Scenario<ChatProcess>} */
export const scenario = {
  name: 'long-log',
  about: `Two friends in one process call at once, with ${WINDOW} calls in flight. Their object keeps its newest 200 lines, and has \`snapshot\`. Each repetition adds ${COUNTED} calls to the stored ones, of which \`short-log\` begins with ${SHORT}.`,
  systems: ['hearsay', 'short-log'],
  folder: 'none',
  hasBaseline: false,
  headline: 'busyMicros',
  columns: [{ name: 'busyMicros', title: 'CPU µs per delivery', digits: 0, spread: true }],
  settings: ({ messages = 100_000 }) => [{ messages }],
  prepare: (system, setting) =>
    startChatProcess(async (friends) => {
      const count = Math.min(Number(setting['messages']), system === 'hearsay' ? Infinity : SHORT);
      await friends.ask('start', { system: 'apps/hearsay-bounded', members: 2 });
      await friends.ask('busy', { count, window: WINDOW });
    }),
  async measure(_system, _setting, _options, friends) {
    const { cpuMs } = await friends.ask('busy', { count: COUNTED, window: WINDOW });
    return { busyMicros: (1000 * cpuMs) / COUNTED };
  },
};
