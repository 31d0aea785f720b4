/** Appends a line for each test file to the file that `HEARSAY_TIMES` names: seconds, CPU seconds, path and Node. */
import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import process from 'node:process';

const TICKS_PER_SECOND = 100;

/** Fields 4 and 14 to 17 of proc_pid_stat(5). The ticks include those of the children that have ended. */
function statOf(pid) {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ').map(Number);
    return { pid, parent: fields[1], ticks: fields[11] + fields[12] + fields[13] + fields[14] };
  } catch {
    return { pid, ticks: 0 }; // It has ended meanwhile.
  }
}

/** Of this process and, on Linux, of its descendants. One that outlives its parent is missed. */
function cpuSeconds() {
  if (process.platform !== 'linux') {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  }
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger).map(statOf);
  const family = [statOf(process.pid)];
  for (const { pid } of family) family.push(...all.filter(({ parent }) => parent === pid));
  return family.reduce((sum, { ticks }) => sum + ticks, 0) / TICKS_PER_SECOND;
}

/** @returns the function that writes the line, if times are recorded */
export function startTiming(file) {
  const record = process.env['HEARSAY_TIMES'];
  if (!record) return undefined;
  const start = process.uptime();
  const cpuAtStart = cpuSeconds();
  return () => {
    const times = [process.uptime() - start, cpuSeconds() - cpuAtStart].map((seconds) => seconds.toFixed(1));
    appendFileSync(record, `${[...times, file, process.version].join('\t')}\n`);
  };
}
