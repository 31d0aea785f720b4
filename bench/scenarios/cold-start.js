/** Measures the start of an app that has full groups on disk. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inChatProcess } from '../lib/chat-process.js';
import { LINE_BYTES } from '../lib/lines.js';
import { STORING_CHATS } from '../lib/systems.js';

/** @import { Scenario } from '../lib/types.d.mts' */

const LATEST = 200;

/** @type {Scenario<{ open(profile?: string): Promise<{ cpuMs: number, rssMib: number }>, end(): Promise<void> }>} */
export const scenario = {
  name: 'cold-start',
  about: `A store has groups with messages of ${LINE_BYTES} bytes. A new process opens all of them and reads the latest ${LATEST} messages of each. CPU counts from the import. Disk caches are warm.`,
  folder: 'chats',
  systems: STORING_CHATS,
  headline: 'cpuMs',
  columns: [
    { name: 'cpuMs', title: 'CPU ms', digits: 0, spread: true },
    { name: 'rssMib', title: 'RSS MiB', digits: 0 },
  ],
  settings: ({ topics = 10, messages = 10_000 }) => [{ groups: topics, messages }],
  async prepare(system, setting) {
    const [groups, count] = [Number(setting['groups']), Number(setting['messages'])];
    const home = await mkdtemp(join(tmpdir(), 'hearsay-bench-'));
    const [dir, end] = [join(home, 'store'), () => rm(home, { recursive: true })];
    try {
      const names = await inChatProcess((writer) => writer.ask('fill', { system, dir, groups, count }));
      const open = (/** @type {string | undefined} */ profile) =>
        inChatProcess((app) => app.ask('open', { system, dir, names, count, latest: LATEST }), profile);
      // The first start after writing replays the database's write-ahead log, and does not count.
      await open(undefined);
      return { open, end };
    } catch (error) {
      await end();
      throw error;
    }
  },
  measure: (_system, _setting, { profile }, store) => store.open(profile),
};
