/** The entry of the bundle: a process that runs the plans which its parent asks for, one at a time. */
import { loadAll } from '../../../src/base/util/lazy-import.ts';
import { takeOverGlobals } from '../machine/machine.ts';
import type { Plan } from './plan.ts';
import type { RoomsFigures } from './rooms-figures.ts';
import { measureRooms, type Rooms } from './rooms.ts';
import { run, type Outcome, type RunOptions } from './run.ts';

export type Job = (Plan & RunOptions & { readonly mutant?: string | undefined }) | Rooms;

export interface Result {
  /** Of a plan. */
  readonly outcome?: Outcome;
  /** Of rooms. */
  readonly figures?: RoomsFigures;
  readonly cpuMs: number;
}

async function perform(job: Job): Promise<Omit<Result, 'cpuMs'>> {
  if ('pages' in job) return { figures: await measureRooms(job) };
  const { isLogged = false, isEarlier = false, mutant, ...plan } = job;
  Object.assign(globalThis, { mutant });
  // Nodes make many errors that nobody reads.
  Error.stackTraceLimit = isLogged ? 10 : 0;
  return { outcome: await run(plan, { isLogged, isEarlier }) };
}

async function work(job: Job): Promise<Result> {
  const before = process.cpuUsage();
  const result = await perform(job);
  const { user, system } = process.cpuUsage(before);
  return { ...result, cpuMs: (user + system) / 1_000 };
}

// Code that loads during the first plan would make it differ from the same plan later.
const loaded = loadAll().then(takeOverGlobals);
process.on('message', (job: Job) => {
  loaded
    .then(() => work(job))
    .then(
      (result) => process.send?.(result),
      (error: Error) => process.send?.({ error: error.stack }),
    );
});
