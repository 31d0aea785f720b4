/** Measures the time to import a system, and the size of its packages. */
import { execFile } from 'node:child_process';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { installed } from '../lib/installed.js';
import { median } from '../lib/statistics.js';

/** @import { Scenario, System } from '../lib/types.d.mts' */

const IMPORTS = 5;
const run = promisify(execFile);

/** @type {Scenario} */
export const scenario = {
  name: 'startup',
  about: `The time to import what an app needs, in a new process with warm disk caches (median of ${IMPORTS} imports per repetition), and the size of all packages that npm installs for it.`,
  systems: ['hearsay', 'gossipsub', 'floodsub', 'secret-stream', 'ws'],
  hasBaseline: false,
  headline: 'importMs',
  columns: [
    { name: 'importMs', title: 'import ms', digits: 0, spread: true },
    { name: 'packages', title: 'packages', digits: 0 },
    { name: 'installedMib', title: 'MiB', digits: 1 },
  ],
  settings: () => [{}],
  measure: async (name) => {
    const { installs } = /** @type {System} */ (await import(`../systems/${name}.js`));
    const times = [];
    for (let i = 0; i < IMPORTS; i += 1) times.push(await importMs(installs));
    const { packages, bytes } = await installed(installs);
    return { importMs: median(times), packages, installedMib: bytes / 2 ** 20 };
  },
};

/** @param {readonly string[]} packages */
async function importMs(packages) {
  const code = `
    const before = performance.now();
    await Promise.all(${JSON.stringify(packages)}.map((name) => import(name)));
    console.log(performance.now() - before);`;
  const { stdout } = await run(process.execPath, ['--input-type=module', '--eval', code], {
    cwd: fileURLToPath(new URL('..', import.meta.url)),
  });
  return Number(stdout);
}
