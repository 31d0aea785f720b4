/** The entry of the bundle: a process that runs the histories which its parent asks for, one at a time. */
import { loadAll } from '../../../src/base/util/lazy-import.ts';
import { CHECKERS } from './checkers.ts';
import { COUNTED_KINDS, runHistory, type Options, type Step } from './history.ts';
import { takeOverGlobals } from '../machine/machine.ts';
import type { Violation } from './model.ts';
import { asTest, shrink } from './shrink.ts';

export interface Job extends Options {
  readonly seed: number;
  readonly steps?: readonly Step[];
  readonly shrinks?: boolean;
}

export interface Result {
  readonly seed: number;
  readonly steps: readonly Step[];
  readonly violation?: Violation | undefined;
  readonly trace: string;
  readonly counts: Readonly<Record<string, number>>;
  readonly members: readonly string[];
  readonly lines: readonly string[];
  readonly checkers: Readonly<Record<string, string>>;
  readonly kinds: readonly string[];
  readonly cpuMs: number;
  /** The shrunk history. */
  readonly test?: string;
}

const checkers = Object.fromEntries(Object.entries(CHECKERS).map(([name, { promise }]) => [name, promise]));

async function work({ seed, steps, shrinks, ...options }: Job): Promise<Result> {
  // Nodes make many errors that nobody reads.
  Error.stackTraceLimit = options.isLogged === true || steps !== undefined ? 10 : 0;
  const before = process.cpuUsage();
  const first = await runHistory(seed, steps, options);
  const { user, system } = process.cpuUsage(before);
  const isShrunk = shrinks === true && first.violation !== undefined;
  const history = isShrunk ? await shrink(first, options) : first;
  return {
    ...history,
    counts: Object.fromEntries(first.counts),
    members: [...first.members],
    checkers,
    kinds: COUNTED_KINDS,
    cpuMs: (user + system) / 1_000,
    ...(isShrunk && { test: asTest(history) }),
  };
}

// Code that loads during the first history would make it differ from the same history later.
const loaded = loadAll().then(takeOverGlobals);
process.on('message', (job: Job) => {
  loaded
    .then(() => work(job))
    .then(
      (result) => process.send!(result),
      (error: Error) => process.send!({ error: error.stack }),
    );
});
