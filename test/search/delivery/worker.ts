/** The entry of the search's bundle: a process that runs the histories which its parent asks for, one at a time. */
import { loadAll } from '../../../src/base/util/lazy-import.ts';
import { machine, takeOverGlobals } from '../machine/machine.ts';
import type { History } from './history.ts';
import { run, type Outcome } from './run.ts';
import { PROBES } from './world/probes.ts';

export type Job = History & { readonly isLogged?: boolean; readonly mutants?: readonly string[] };
export type Result = Outcome & { readonly cpuMs: number };

async function work({ isLogged = false, mutants = [], ...history }: Job): Promise<Result> {
  PROBES.mutants = mutants;
  // Nodes make many errors that nobody reads.
  Error.stackTraceLimit = isLogged ? 10 : 0;
  const before = process.cpuUsage();
  const outcome = await run(history, isLogged);
  const { user, system } = process.cpuUsage(before);
  return { ...outcome, cpuMs: (user + system) / 1_000 };
}

Object.assign(console, {
  warn(text: string) {
    PROBES.printedAtMs = machine.time.nowMs;
    PROBES.printed.push(text);
  },
});
// Code that loads during the first history would make it differ from the same history later.
const loaded = loadAll().then(takeOverGlobals);
process.on('message', (job: Job) => {
  loaded
    .then(() => work(job))
    .then(
      (result) => process.send?.(result),
      (error: Error) => process.send?.({ error: error.stack }),
    );
});
