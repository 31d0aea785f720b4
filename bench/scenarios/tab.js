/** Measures what it costs a browser tab to get the history of a group. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startAuthor } from '../lib/chat-process.js';
import { DEFERRED_MS, LINE_BYTES } from '../lib/lines.js';
import { openTab } from '../lib/tab.js';

/** @import { ChatProcess } from '../lib/chat-process.js' */
/** @import { Scenario } from '../lib/types.d.mts' */

/** A browser that uses no more CPU than this in {@link QUIET_MS} has finished its work. */
const QUIET_CPU_MS = 20;
/** Longer than automerge-repo defers a save. */
const QUIET_MS = 500;
const MAX_QUIET_WAITS = 20;

/** @type {Scenario<ChatProcess>} */
export const scenario = {
  name: 'tab',
  about: `A member in Node has written messages of ${LINE_BYTES} bytes. A Chromium tab with an empty profile has loaded its script, joins, and stores them in IndexedDB. CPU is that of all processes of the browser, from the first call until the app has all messages, deferred writes are done and the browser is idle again. Needs Linux.`,
  folder: 'chats',
  systems: ['hearsay', 'automerge', 'y-websocket'],
  hasBaseline: false,
  headline: 'cpuMs',
  columns: [
    { name: 'cpuMs', title: 'CPU ms', digits: 0, spread: true },
    { name: 'elapsedMs', title: 'ms until the app has all', digits: 0, spread: true },
  ],
  settings: ({ messages = 10_000 }) => [{ messages }],
  prepare: (system, setting) => startAuthor(system, Number(setting['messages'])),
  measure: (system, setting, { profile }, author) =>
    catchUpInTab(`chats/tabs/${system}`, author, Number(setting['messages']), { profile }),
};

/**
 * @param {string} entry the module in bench that exports `join`
 * @param {ChatProcess} author
 * @param {number} count
 * @param {{ profile: string | undefined, checkout?: string | undefined }} options
 */
export async function catchUpInTab(entry, author, count, { profile, checkout }) {
  const script = `import { join } from './bench/${entry}.js';
      globalThis.catchUp = (invite, all) => new Promise((resolve, reject) => {
        const beganMs = performance.now();
        join(invite, (count) => count === all && resolve(performance.now() - beganMs)).catch(reject);
      });`;
  // A profile needs the names of the functions.
  const tab = await openTab(script, { minify: profile === undefined, checkout });
  if (tab === undefined) throw new Error('No Chromium starts on this machine.');
  try {
    const invite = await author.ask('invite');
    const before = await whenIdle(tab.cpuMs);
    const stopProfiler = profile === undefined ? undefined : await tab.startProfiler();
    const elapsedMs = await tab.call('catchUp', invite, count);
    await sleep(DEFERRED_MS);
    if (profile !== undefined && stopProfiler !== undefined) {
      mkdirSync(profile, { recursive: true });
      writeFileSync(join(profile, `${entry.replaceAll('/', '-')}-${Date.now()}.cpuprofile`), await stopProfiler());
    }
    return { cpuMs: (await whenIdle(tab.cpuMs)) - before, elapsedMs };
  } finally {
    await tab.close();
  }
}

/** @param {() => number} cpuMs */
async function whenIdle(cpuMs) {
  for (let waits = 0; waits < MAX_QUIET_WAITS; waits += 1) {
    const before = cpuMs();
    await sleep(QUIET_MS);
    if (cpuMs() - before <= QUIET_CPU_MS) break;
  }
  return cpuMs();
}
