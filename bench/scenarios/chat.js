/** Measures what a message in a group costs while people write. */
import { inChatProcess } from '../lib/chat-process.js';
import { LINE_BYTES } from '../lib/lines.js';
import { CHATS } from '../lib/systems.js';

/** @import { Scenario } from '../lib/types.d.mts' */

const WINDOW = 256;
const STEADY_MS = 100;

/** @type {Scenario} */
export const scenario = {
  name: 'chat',
  about: `The members of a group share one process, and take turns to send ${LINE_BYTES} bytes of text. CPU is that of all members and all threads, with the receipts and writes that follow a message. "Busy" has ${WINDOW} messages in flight, after a warm-up. "Steady" is ten messages a second, counted once the pace has held for a while. In the "burst", one member sends half as many messages as in "busy" in one turn of the event loop, and the time runs until all members have them.`,
  folder: 'chats',
  systems: CHATS,
  headline: 'busyMicros',
  columns: [
    { name: 'busyMicros', title: 'busy, CPU µs per delivery', digits: 0, spread: true },
    { name: 'steadyMs', title: 'steady, CPU ms per message', digits: 1, spread: true },
    { name: 'burstMs', title: 'burst, ms', digits: 0, spread: true },
  ],
  settings: ({ nodes = 5, messages = 2_000 }) => [{ members: nodes, messages }],
  measure: (system, setting, { seconds = 5, profile }) =>
    inChatProcess(async (group) => {
      const [members, count] = [Number(setting['members']), Number(setting['messages'])];
      // By default, it covers whole periods of hearsay's heartbeats and writes: 10 s.
      const steadyCount = Math.ceil((2 * seconds * 1000) / STEADY_MS);
      await group.ask('start', { system, members });
      await group.ask('busy', { count: count / 2, window: WINDOW });
      const busy = await group.ask('busy', { count, window: WINDOW });
      // Single messages take other paths than batches, and the compiler has to see those, too.
      await group.ask('pace', { count: 2 * steadyCount, everyMs: 10 });
      const steady = await group.ask('pace', { count: steadyCount, everyMs: STEADY_MS, isSteady: true });
      const burst = await group.ask('burst', count / 2);
      return {
        busyMicros: (1000 * busy.cpuMs) / count / (members - 1),
        steadyMs: steady.cpuMs / steadyCount,
        burstMs: burst.elapsedMs,
      };
    }, profile),
};
