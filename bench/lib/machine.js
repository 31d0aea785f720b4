/** Describes the machine, and detects other load on it. */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { cpus, release, totalmem } from 'node:os';
import process from 'node:process';
import { nowMs } from './message.js';

const require = createRequire(import.meta.url);

/** @returns {Record<string, string | number>} */
export function machine() {
  const processors = cpus();
  return {
    cpu: processors[0]?.model.trim() ?? 'unknown',
    cores: processors.length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    os: `${process.platform} ${release()}`,
    node: process.versions.node,
  };
}

/** The version of an installed package. @param {string} name */
export function versionOf(name) {
  // Found by path: not every package exports its package.json.
  for (const folder of require.resolve.paths(name) ?? []) {
    try {
      return String(JSON.parse(readFileSync(`${folder}/${name}/package.json`, 'utf8')).version);
    } catch {
      // Try the next folder.
    }
  }
  return 'not installed';
}

/**
 * A repetition counts if other processes used at most 3 % of the machine's processors. Their share is the time that the
 * kernel reports for all processes, and as taken by a hypervisor, minus our own and that of our descendants.
 */
export const MAX_FOREIGN_SHARE = 0.03;
/** The unit of /proc/stat and /proc/<pid>/stat. Linux always reports 100 per second. */
const TICKS_PER_SECOND = 100;

/** Measures from its construction to {@link LoadWatch.foreignShare}. */
export class LoadWatch {
  #startedMs = nowMs();
  #all = busyTicks();
  #own = treeCpuMs(process.pid);

  /** The share of all processors that others used, or `undefined` on systems without /proc. */
  foreignShare() {
    if (this.#all === undefined) return undefined;
    const own = ((treeCpuMs(process.pid) - this.#own) / 1000) * TICKS_PER_SECOND;
    const foreign = (busyTicks() ?? 0) - this.#all - own;
    const possible = ((nowMs() - this.#startedMs) / 1000) * TICKS_PER_SECOND * cpus().length;
    return Math.max(0, foreign / possible);
  }
}

/** Time used by all processes, or taken by a hypervisor. Excludes interrupts, because some are ours. */
function busyTicks() {
  const line = contents('/proc/stat')?.split('\n')[0];
  if (line === undefined) return undefined;
  const [user = 0, nice = 0, system = 0, , , , , steal = 0] = line.split(/\s+/).slice(1).map(Number);
  return user + nice + system + steal;
}

/**
 * The CPU time of a process and of its descendants, running or ended. NaN on systems without /proc.
 * @param {number} pid
 */
export function treeCpuMs(pid, all = processes()) {
  const ticks = all.find((one) => one.pid === pid)?.ticks ?? NaN;
  return children(pid, all).reduce(
    /** @returns {number} */ (sum, child) => sum + treeCpuMs(child, all),
    (ticks / TICKS_PER_SECOND) * 1000,
  );
}

/** The ids of the running children of a process. */
export function children(pid = process.pid, all = processes()) {
  return all.filter(({ parent }) => parent === pid).map((child) => child.pid);
}

/** All running processes, each with the time that it and its ended children used. */
function processes() {
  const pids = process.platform === 'linux' ? readdirSync('/proc').map(Number).filter(Number.isInteger) : [];
  return pids.map((pid) => {
    // The second field is the name in brackets, which can contain spaces. The 4th is the parent, the 14th is utime.
    const fields = contents(`/proc/${pid}/stat`)?.split(') ').at(-1)?.split(' ').map(Number) ?? [];
    return { pid, parent: fields[1], ticks: fields.slice(11, 15).reduce((sum, ticks) => sum + ticks, 0) };
  });
}

/** @param {string} path */
function contents(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}

/**
 * The highest resident size of a process or of any running descendant, in MiB. NaN on systems without /proc.
 * @param {number} pid
 * @returns {number}
 */
export function treePeakMib(pid) {
  const own = Number(/VmHWM:\s*(\d+)/.exec(contents(`/proc/${pid}/status`) ?? '')?.[1]) / 2 ** 10;
  return Math.max(own, ...children(pid).map((child) => treePeakMib(child) || 0));
}
