/**
 * `node scripts/histories.js`: runs ranges of seeds in several processes, and sums up. See test/search/README.md.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { EXEMPTIONS, type ExemptionName } from './exemptions.ts';
import type { Step } from './history.ts';
import { MUTANTS } from './mutants.ts';
import { EARLIER_RELEASE, Pool } from '../pool.ts';
import { hasEarlierRelease } from './removal-seeds.ts';
import type { Job, Result } from './worker.ts';

const USAGE = `Usage: node scripts/histories.js [options]
  --seeds 1-100,4-994/10  the histories to run (default 1-100); /10 takes every tenth, which all have one theme
  --processes 2           how many run at once (default: one for each core)
  --minutes 10            begins no history after this time
  --shrink                shrinks each failing history, and prints it as a test
  --first                 stops after the first failing history
  --log                   prints each step, and what each device shows after it
  --steps <file>          runs the steps of a printed test, in the world of the seed
  --ignore <checkers>     goes on if these fail
  --strict <exemptions>   checks what is otherwise exempt
  --mutant <name>         brings an old fault back, and by default runs the seed that finds it; "all" runs each
  --counts                prints how often each method and fault was drawn
  --json                  prints the summary as JSON`;

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const OPTIONS = {
  ...{ seeds: text, minutes: text, processes: text, steps: text, ignore: text, strict: text, mutant: text },
  ...{ shrink: flag, first: flag, log: flag, counts: flag, json: flag },
};
type Values = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'];

/** A run reports its progress on stderr after this many histories. */
const PROGRESS_EVERY = 250;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

export function seedsIn(ranges: string): readonly number[] {
  return ranges.split(',').flatMap((range) => {
    const [, first, last = first, every = 1] = /^(\d{1,10})(?:-(\d{1,10})(?:\/([1-9]\d*))?)?$/.exec(range) ?? [];
    if (!(Number(first) <= Number(last))) throw new RangeError(`"${range}" is no range of seeds.`);
    return Array.from(
      { length: (Number(last) - Number(first)) / Number(every) + 1 },
      (_, i) => Number(first) + i * Number(every),
    );
  });
}

function exemptionsIn(names: string | undefined): readonly ExemptionName[] {
  return (names?.split(',') ?? []).map((name) => {
    if (!(name in EXEMPTIONS)) throw new RangeError(`The exemptions are ${Object.keys(EXEMPTIONS).join(', ')}.`);
    return name as ExemptionName;
  });
}

/** The lines of a printed test that are steps. */
function stepsIn(file: string): readonly Step[] {
  const lines = readFileSync(file, 'utf8').match(/^\s*\['.*\](?=,?$)/gm) ?? [];
  return lines.map((line) => JSON.parse(line.replaceAll(/(\w+):/g, '"$1":').replaceAll("'", '"')) as Step);
}

class Summary {
  histories = 0;
  steps = 0;
  cpuMs = 0;
  readonly failed: { seed: number; checker: string; text: string }[] = [];
  readonly counts: Record<string, number> = {};
  readonly checkers: Result['checkers'] = {};

  add({ seed, steps, cpuMs, counts, violation, checkers }: Result): void {
    this.histories += 1;
    this.steps += steps.length;
    this.cpuMs += cpuMs;
    Object.assign(this.checkers, checkers);
    for (const [name, count] of Object.entries(counts)) this.counts[name] = (this.counts[name] ?? 0) + count;
    if (violation !== undefined) this.failed.push({ seed, ...violation });
  }

  print(values: Values): void {
    if (values.json === true) return print(JSON.stringify(this));
    const { failed } = this;
    if (values.counts === true)
      for (const name of Object.keys(this.counts).sort()) print(`${name} ${this.counts[name]}`);
    for (const name of new Set(failed.map(({ checker }) => checker))) {
      const seeds = failed.flatMap(({ seed, checker }) => (checker === name ? seed : [])).sort((a, b) => a - b);
      print(`${name} failed ${seeds.length} times: ${seeds.slice(0, 20).join(',')}`);
    }
    print(this.verdict());
  }

  verdict(): string {
    const { histories, failed } = this;
    const each = `${Math.round(this.steps / histories)} steps and ${Math.round(this.cpuMs / histories)} ms of CPU each`;
    return `${histories - failed.length} of ${histories} histories hold, with ${each}.`;
  }
}

const closing = (pool: Pool) => (error: unknown) => {
  pool.close();
  throw error;
};

/** A history whose process died or hung counts as one that failed. */
function brokenOff(seed: number, { message }: Error): Result {
  const nothing = { steps: [], trace: '', counts: {}, members: [], kinds: [], lines: [], checkers: {}, cpuMs: 0 };
  return { ...nothing, seed, violation: { checker: 'the simulator', text: message } };
}

function printResult({ seed, lines, violation, test }: Result): void {
  lines.forEach(print);
  if (violation !== undefined) print(test ?? `seed ${seed}: ${violation.checker}: ${violation.text}`);
}

async function run(root: string, values: Values, name: string | undefined): Promise<Summary> {
  const mutant = name === undefined ? undefined : MUTANTS[name];
  if (name !== undefined && mutant === undefined)
    throw new RangeError(`The mutants are ${Object.keys(MUTANTS).join(', ')}.`);
  const processes = Number(values.processes ?? availableParallelism());
  if (!Number.isInteger(processes) || processes < 1) throw new RangeError('--processes takes a whole number from 1.');
  const all = seedsIn(values.seeds ?? String(mutant?.seed ?? '1-100'));
  const [seeds, release] = [all.values(), all.some(hasEarlierRelease) ? EARLIER_RELEASE : undefined];
  const job: Omit<Job, 'seed'> = {
    shrinks: values.shrink === true,
    isLogged: values.log === true,
    ignored: [...(values.ignore?.split(',') ?? []), ...(mutant?.ignored ?? [])],
    strict: exemptionsIn(values.strict),
    ...(values.steps !== undefined && { steps: stepsIn(values.steps) }),
  };
  const endMs = Date.now() + Number(values.minutes ?? Infinity) * 60_000;
  if (!(endMs > Date.now())) throw new RangeError('--minutes takes a number above 0.');
  const summary = new Summary();
  const real = await Pool.open(root, undefined, release);
  const pool = mutant === undefined ? real : await Pool.open(root, mutant.changes, release).catch(closing(real));
  const runSeed = async (seed: number): Promise<Result> => {
    if (mutant === undefined) return pool.run({ ...job, seed });
    const result = await pool.run({ ...job, seed, shrinks: false });
    if (result.violation?.checker !== mutant.checker) return result;
    const { violation } = await real.run({ ...job, seed, shrinks: false, steps: result.steps });
    if (violation?.checker === mutant.checker)
      return { ...result, violation: { ...violation, checker: 'also without the mutant' } };
    return job.shrinks === true ? pool.run({ ...job, seed }) : result;
  };
  const isOver = (): boolean =>
    values.first === true && summary.failed.some(({ checker }) => checker === (mutant?.checker ?? checker));
  const work = async (): Promise<void> => {
    for (const seed of seeds) {
      if (isOver() || Date.now() > endMs) return;
      const result = await runSeed(seed).catch((error: Error) => brokenOff(seed, error));
      summary.add(result);
      if (values.json !== true) printResult(result);
      if (summary.histories % PROGRESS_EVERY === 0) process.stderr.write(`So far, ${summary.verdict()}\n`);
    }
  };
  await Promise.all(Array.from({ length: processes }, work));
  for (const one of [pool, real]) one.close();
  summary.print(values);
  return summary;
}

/** @returns the exit code: 0 if all histories hold or, with mutants, if each is found */
export async function main(root: string, args: string[]): Promise<number> {
  try {
    const { values } = parseArgs({ options: OPTIONS, args });
    if (values.mutant === undefined) return (await run(root, values, undefined)).failed.length === 0 ? 0 : 1;
    let code = 0;
    for (const name of values.mutant === 'all' ? Object.keys(MUTANTS) : [values.mutant]) {
      if (values.json !== true) print(`${name}: ${MUTANTS[name]?.fault ?? 'unknown'}`);
      const { failed } = await run(root, values, name);
      if (!failed.some(({ checker }) => checker === MUTANTS[name]!.checker)) code = 1;
    }
    return code;
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${USAGE}\n`);
    return 2;
  }
}
