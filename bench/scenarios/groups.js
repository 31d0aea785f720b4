/** Measures what long groups cost. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createNode } from 'hearsay';
import { fill } from '../lib/chat.js';

/** @import { Scenario } from '../lib/types.d.mts' */

const ONE_BY_ONE = 500;
const LATEST = 200;
const run = promisify(execFile);

/** @type {Scenario} */
export const scenario = {
  name: 'groups',
  about: `One person has long groups. "CPU to open" is that of a new process that starts the node and opens all groups with \`latest: ${LATEST}\`, without the import. "Until shown" and the heap, with its buffers, are those of a process that opens them with the defaults. "CPU to send" is for one message, until it is on disk.`,
  systems: ['hearsay'],
  headline: 'openCpuMs',
  columns: [
    { name: 'openCpuMs', title: 'CPU to open, ms', digits: 0, spread: true },
    { name: 'shownMs', title: 'until shown, ms', digits: 0, spread: true },
    { name: 'heapMib', title: 'heap MiB', digits: 0 },
    { name: 'sendCpuMs', title: 'CPU to send, ms', digits: 2, spread: true },
  ],
  settings: ({ topics = 10, messages = 10_000 }) => [{ groups: topics, messages }],
  measure: async (_system, setting) => {
    const [groups, messages] = [Number(setting['groups']), Number(setting['messages'])];
    const dir = await mkdtemp(join(tmpdir(), 'hearsay-bench-'));
    try {
      const node = await createNode({ dir, listen: false });
      for (let i = 0; i < groups; i += 1) await fill(node, `group ${i}`, messages);
      const group = await node.group('group 0');
      const before = process.cpuUsage();
      for (let i = 0; i < ONE_BY_ONE; i += 1) await group.send('Shall we meet at eight?');
      const { user, system } = process.cpuUsage(before);
      await node.close();
      const { cpuMs: openCpuMs } = await open(dir, groups, { latest: LATEST });
      const { shownMs, heapMib } = await open(dir, groups, {});
      return { openCpuMs, shownMs, heapMib, sendCpuMs: (user + system) / 1000 / ONE_BY_ONE };
    } finally {
      await rm(dir, { recursive: true });
    }
  },
};

/**
 * @param {string} dir
 * @param {number} groups
 * @param {{ latest?: number }} options
 * @returns {Promise<{ cpuMs: number, shownMs: number, heapMib: number }>}
 */
async function open(dir, groups, options) {
  const code = `
    import { createNode } from 'hearsay';
    const [before, beganMs] = [process.cpuUsage(), performance.now()];
    const node = await createNode({ dir: ${JSON.stringify(dir)}, listen: false });
    const open = async (_, i) => (await node.group(\`group \${i}\`, ${JSON.stringify(options)})).history;
    await Promise.all(Array.from({ length: ${groups} }, open));
    const { user, system } = process.cpuUsage(before);
    const shownMs = performance.now() - beganMs;
    gc();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    console.log(JSON.stringify({ cpuMs: (user + system) / 1000, shownMs, heapMib: (heapUsed + arrayBuffers) / 2 ** 20 }));
    await node.close();`;
  const { stdout } = await run(process.execPath, ['--expose-gc', '--input-type=module', '--eval', code], {
    cwd: fileURLToPath(new URL('..', import.meta.url)),
  });
  return JSON.parse(stdout);
}
