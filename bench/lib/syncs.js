/** The option `--syncs`, which counts and delays the syncs of all processes of a run. Needs no packages. */
import { execFileSync, spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { temporaryFolder } from './temporary-folder.js';

const COUNT_VARIABLE = 'HEARSAY_SYNC_COUNT';

/**
 * Runs Node under sync-meter.c.
 * @param {string} syncs `real`, or the ms that each sync takes
 * @param {readonly string[]} args
 * @returns the exit code
 */
export function runMetered(syncs, args) {
  if (syncs !== 'real' && !(Number(syncs) > 0))
    throw new RangeError(`Expected --syncs to be "real" or ms, got ${syncs}.`);
  const folder = temporaryFolder();
  const [meter, count] = [join(folder, 'sync-meter'), join(folder, 'count')];
  execFileSync('cc', ['-O2', '-pthread', '-o', meter, join(import.meta.dirname, 'sync-meter.c')]);
  const micros = syncs === 'real' ? -1 : Math.round(1_000 * Number(syncs));
  const env = { ...process.env, [COUNT_VARIABLE]: count };
  return spawnSync(meter, [count, String(micros), process.execPath, ...args], { env, stdio: 'inherit' }).status ?? 1;
}

/**
 * Begins to count syncs.
 * @returns a function that divides them among some operations. Without `--syncs` it gives `undefined`
 */
export function countSyncs() {
  const file = process.env[COUNT_VARIABLE];
  const before = file === undefined ? 0 : statSync(file).size;
  return (/** @type {number} */ operations) =>
    file === undefined ? undefined : (statSync(file).size - before) / operations;
}
