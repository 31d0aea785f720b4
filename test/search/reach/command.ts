/** `npm run search -- --reach`: runs plans in several processes, or measures an app of rooms. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { seedsIn } from '../groups/command.ts';
import { mutantChanges, MUTANTS } from './mutants.ts';
import { draw, type Plan } from './plan.ts';
import { openReach, type ReachPool } from './reach-pool.ts';
import { describeRooms } from './rooms-figures.ts';
import { shrink } from './shrink.ts';

const USAGE = `Usage: npm run search -- --reach [options]
  --seeds 1-100,7     the plans to run (default 1-100)
  --plan <file>       runs a plan as --shrink has printed it
  --processes 2       how many run at once (default: one for each core)
  --shrink            prints a small plan for each seed that fails
  --log               prints each step, and each event of a node
  --earlier           runs the previous release on each host
  --mutant <name>     brings a fault back, and stops at the first seed that fails only with it
  --rooms <pages>,<rooms>[,<ms between arrivals>[,<ms afterwards>]]
                      measures an app of rooms at one relay, with the first seed
  --presence          with --rooms: each page lists the members of its room`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const OPTIONS = {
  reach: flag,
  seeds: text,
  plan: text,
  processes: text,
  rooms: text,
  mutant: text,
  shrink: flag,
  log: flag,
  earlier: flag,
  presence: flag,
};
type Values = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'];

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function measure(given: string, values: Values, pool: ReachPool): Promise<void> {
  const { seeds = '1', earlier = false, presence = false } = values;
  const [pages = 0, rooms = 0, gapMs = 1_000, afterMs = 120_000] = given.split(',').map(Number);
  if (!/^\d+(,\d+){1,3}$/.test(given) || rooms < 1 || pages <= rooms)
    throw new RangeError('--rooms takes whole numbers, with more pages than rooms.');
  const [seed = 1] = seedsIn(seeds);
  const result = await pool.run({ seed, pages, rooms, gapMs, afterMs, isEarlier: earlier, hasPresence: presence });
  if (result.figures !== undefined) print(describeRooms(result.figures));
}

/** @returns the seeds that fail */
async function search(values: Values, pool: ReachPool): Promise<readonly number[]> {
  const { seeds = '1-100', log: isLogged = false, earlier: isEarlier = false, mutant } = values;
  const processes = Number(values.processes ?? availableParallelism());
  if (!Number.isInteger(processes) || processes < 1) throw new RangeError('--processes takes a whole number from 1.');
  const plans =
    values.plan === undefined ? seedsIn(seeds).map(draw) : [JSON.parse(readFileSync(values.plan, 'utf8')) as Plan];
  const waiting = plans.values();
  const failed: number[] = [];
  const sums = { duties: 0, checked: 0, superseded: 0, cpuMs: 0 };
  const members = { lists: 0, whispers: 0, told: 0, replies: 0 };
  async function work(): Promise<void> {
    for (const plan of waiting) {
      if (mutant !== undefined && failed.length > 0) return;
      const { outcome, cpuMs } = await pool.run({ ...plan, isLogged, isEarlier, mutant });
      if (outcome === undefined) continue;
      sums.duties += outcome.duties;
      sums.checked += outcome.order.checked;
      sums.superseded += outcome.order.superseded;
      for (const key of ['lists', 'whispers', 'told', 'replies'] as const) members[key] += outcome.members[key];
      sums.cpuMs += cpuMs;
      outcome.lines.forEach(print);
      const { violation } = outcome;
      if (violation === undefined || (mutant && (await pool.run(plan)).outcome?.violation)) continue;
      failed.push(plan.seed);
      print(`Seed ${plan.seed} (${plan.setUp}), ${violation.kind} at step ${violation.step}: ${violation.text}`);
      if (values.shrink !== true) continue;
      const small = await shrink(outcome, async (one) => (await pool.run({ ...one, isEarlier, mutant })).outcome!);
      print(`${small.violation?.text}\n${JSON.stringify(small.plan)}`);
    }
  }
  const ends = await Promise.allSettled(Array.from({ length: processes }, work));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
  const each = Math.round(sums.cpuMs / plans.length);
  const order = `${sums.checked} lines in order, ${sums.superseded} superseded`;
  const { lists, whispers, told, replies } = members;
  print(`${lists} lists of members. ${whispers} private lines arrived, ${told} were reported. ${replies} replies.`);
  print(`${failed.length} of ${plans.length} fail. ${sums.duties} duties. ${order}. ${each} ms of CPU each.`);
  return failed;
}

/** @returns the exit code: 0 if all plans hold, or if the mutant is found */
export async function main(root: string, args: string[]): Promise<number> {
  let pool: ReachPool | undefined;
  try {
    const { values } = parseArgs({ options: OPTIONS, args });
    const { mutant, rooms } = values;
    if (mutant !== undefined && !(mutant in MUTANTS))
      throw new RangeError(`The mutants are ${Object.keys(MUTANTS).join(', ')}.`);
    pool = await openReach(root, mutant === undefined ? undefined : mutantChanges());
    if (rooms === undefined) return (await search(values, pool)).length > 0 === (mutant !== undefined) ? 0 : 1;
    await measure(rooms, values, pool);
    return 0;
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${USAGE}\n`);
    return 2;
  } finally {
    pool?.close();
  }
}
