/** `npm run search`: runs seeds in several processes, shrinks those that fail, and sums up. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { seedsIn } from '../groups/command.ts';
import { drawCore } from './draw-core.ts';
import { drawOutbox } from './draw-outbox.ts';
import { draw } from './draw.ts';
import { hasRow, parsed, printed, type History } from './history.ts';
import { mutantChanges, MUTANTS } from './mutants.ts';
import { openSearch, type SearchPool } from './search-pool.ts';
import { shrink } from './shrink.ts';
import { Summary } from './summary.ts';
import { faultsOf, OUTBOX_STORIES, STORIES } from './sweep.ts';
import { FEATURES } from './tables/features.ts';
import type { Result } from './worker.ts';

const USAGE = `Usage: npm run search -- [options]
  --seeds 1-100,7     the histories to run (default 1-100)
  --core              draws only the core, and all of it
  --outbox            draws the core's apps among friends with outboxes
  --sweep             fails each read and write of short stories, in place of seeds. Also with --outbox
  --reach             searches whole nodes on a simulated IP network, with options of its own
  --history <file>    runs a history as it was printed
  --without <rows>    draws none of these settings, bounds, steps or manners
  --processes 2       how many run at once (default: one for each core)
  --no-shrink         only names the seeds that fail
  --log               prints all that users do and see, and does not shrink
  --mutant <name>     brings a fault back, runs the seeds that have its rows, and stops at the first that
                      fails only with it`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const OPTIONS = {
  seeds: text,
  history: text,
  without: text,
  processes: text,
  mutant: text,
  core: flag,
  outbox: flag,
  sweep: flag,
  'no-shrink': flag,
  log: flag,
};
type Values = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'];

const print = (line: string): void => void process.stdout.write(`${line}\n`);

const mayShow = (history: History, mutant = ''): boolean =>
  (MUTANTS[mutant]?.rows ?? []).every((row) => hasRow(history, row));

async function sweptHistories(
  pool: SearchPool,
  mutants: readonly string[],
  { outbox }: Values,
): Promise<readonly History[]> {
  const histories: History[] = [];
  for (const story of Object.values(outbox ? OUTBOX_STORIES : STORIES).filter((one) => mayShow(one, mutants[0])))
    histories.push(story, ...faultsOf(story, (await pool.run({ ...story, mutants })).diskCounts));
  return histories;
}

function historiesOf({ history, seeds = '1-100', without, mutant, core, outbox }: Values): readonly History[] {
  if (history !== undefined) return [parsed(readFileSync(history, 'utf8'))];
  if ((core || outbox) && without !== undefined) throw new RangeError('--core and --outbox take no --without.');
  const rows = without?.split(',') ?? [];
  if (!rows.every((row) => FEATURES.includes(row))) throw new RangeError(`The rows are ${FEATURES.join(', ')}.`);
  const drawn = seedsIn(seeds).map((seed) => (outbox ? drawOutbox(seed) : core ? drawCore(seed) : draw(seed, rows)));
  return drawn.filter((one) => mayShow(one, mutant));
}

async function search(values: Values, pool: SearchPool): Promise<Summary> {
  const { mutant, log: isLogged = false } = values;
  const processes = Number(values.processes ?? availableParallelism());
  if (!Number.isInteger(processes) || processes < 1) throw new RangeError('--processes takes a whole number from 1.');
  const mutants = mutant ? [mutant] : [];
  const histories = (values.sweep ? await sweptHistories(pool, mutants, values) : historiesOf(values)).values();
  const summary = new Summary();
  async function run(history: History): Promise<Result> {
    const result = await pool.run({ ...history, isLogged, mutants });
    const failsAnyway = mutant && result.violation && (await pool.run(history)).violation;
    return { ...result, history, violation: failsAnyway ? undefined : result.violation };
  }
  async function work(): Promise<void> {
    for (const history of histories) {
      if (mutant && summary.failed.length > 0) return;
      const result = await run(history);
      summary.add(result);
      result.lines.forEach(print);
      if (result.violation === undefined) continue;
      const shrunk = values['no-shrink'] || values.log || values.sweep ? undefined : await shrink(result, run);
      const { promise, text } = shrunk?.violation ?? result.violation;
      print(`Seed ${history.seed} breaks ${promise}: ${text}`);
      if (shrunk ?? values.sweep) print(printed(shrunk?.history ?? history));
    }
  }
  const ends = await Promise.allSettled(Array.from({ length: processes }, work));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
  return summary;
}

/** @returns the exit code: 0 if all histories hold, or if the mutant is found */
export async function main(root: string, args: string[]): Promise<number> {
  let pool: SearchPool | undefined;
  try {
    const { values } = parseArgs({ options: OPTIONS, args });
    const mutant = MUTANTS[values.mutant ?? ''];
    if (values.mutant && !mutant) throw new RangeError(`The mutants are ${Object.keys(MUTANTS).join(', ')}.`);
    pool = await openSearch(root, mutant && mutantChanges());
    const summary = await search(values, pool);
    print(String(summary));
    return summary.failed.length > 0 === (mutant !== undefined) ? 0 : 1;
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${USAGE}\n`);
    return 2;
  } finally {
    pool?.close();
  }
}
