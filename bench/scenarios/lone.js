/** Measures one group message now and then, in a process that has never been busy. */
import { inChatProcess } from '../lib/chat-process.js';
import { LINE_BYTES } from '../lib/lines.js';
import { median } from '../lib/statistics.js';
import { CHATS } from '../lib/systems.js';

/** @import { Scenario } from '../lib/types.d.mts' */

const EVERY_MS = 1_500;
const WARM_UP = 300;
const WINDOWS = 3;

/** @type {Scenario} */
export const scenario = {
  name: 'lone',
  about: `The members of a group share a new process. After ${WARM_UP} messages, they take turns to send ${LINE_BYTES} bytes of text, once in ${EVERY_MS / 1000} s. A figure is the median of ${WINDOWS} windows, of 30 s by default. CPU is that of all members and all threads, with their idle upkeep. "Writes" are system calls, and "delay" is the median time to another member's app.`,
  folder: 'chats',
  systems: CHATS,
  headline: 'cpuMs',
  columns: [
    { name: 'cpuMs', title: 'CPU ms per message', digits: 1, spread: true },
    { name: 'writes', title: 'writes', digits: 0 },
    { name: 'delayMs', title: 'delay ms', digits: 1 },
  ],
  settings: ({ nodes = 5 }) => [{ members: nodes }],
  measure: (system, setting, { seconds = 30, profile }) =>
    inChatProcess(async (group) => {
      const count = Math.ceil((seconds * 1000) / EVERY_MS);
      await group.ask('start', { system, members: Number(setting['members']) });
      await group.ask('busy', { count: WARM_UP, window: 1 });
      const windows = [];
      while (windows.length < WINDOWS)
        windows.push(await group.ask('pace', { count, everyMs: EVERY_MS, isSteady: true }));
      return {
        cpuMs: median(windows.map(({ cpuMs }) => cpuMs)) / count,
        writes: median(windows.map(({ writes }) => writes)) / count,
        delayMs: median(windows.map(({ delayMs }) => delayMs)),
      };
    }, profile),
};
