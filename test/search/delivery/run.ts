/** Runs one history on whole nodes, up to its first broken promise. */
import type { History } from './history.ts';
import type { Violation } from './model/ledger.ts';
import { checkArrivals } from './model/safety.ts';
import { falseAlarms } from './model/stranded.ts';
import { BOUNDS } from './tables/bounds.ts';
import { begin } from './world/beginning.ts';
import { countDiskCalls, type DiskCounts } from './world/disk-counter.ts';
import { end } from './world/ending.ts';
import { PROBES, resetBounds } from './world/probes.ts';
import { writeOnRemovedPhone } from './world/removed-phone.ts';
import { take } from './world/visit.ts';
import { World } from './world/world.ts';

export interface Outcome {
  readonly history: History;
  readonly violation: Violation | undefined;
  readonly stepsTaken: number;
  /** The rows that have taken effect. A small bound counts only if it was reached. */
  readonly features: readonly string[];
  /** See world/places.ts. */
  readonly cells: readonly string[];
  /** The number of duties that were kept, broken, or excused under each name. */
  readonly duties: Readonly<Record<string, number>>;
  /** See `falseAlarms`. */
  readonly falseAlarms: readonly string[];
  /** Of each person's first device during the steps. */
  readonly diskCounts: DiskCounts;
  readonly lines: readonly string[];
}

export async function run(history: History, isLogged: boolean = false): Promise<Outcome> {
  const world = new World(history, isLogged);
  const { ledger } = world;
  const duties: Record<string, number> = {};
  let stepsTaken = 0;
  let diskCounts: DiskCounts = { reads: {}, writes: {} };
  resetBounds(history.settings);
  try {
    await begin(world);
    const endCount = countDiskCalls(world);
    for (const step of history.steps) {
      if (ledger.violation !== undefined) break;
      stepsTaken += 1;
      await take(world, step);
      checkArrivals(ledger);
    }
    diskCounts = endCount();
    if (ledger.violation === undefined)
      for (const { result, text } of await end(world)) {
        // A duty that was late counts once, as excused.
        if (result !== 'kept') ledger.excused.delete(text);
        if (!ledger.excused.has(text)) duties[result] = (duties[result] ?? 0) + 1;
      }
    checkArrivals(ledger);
    if (ledger.violation === undefined && history.settings.lostReturns) await writeOnRemovedPhone(world);
  } catch (error) {
    ledger.broke('call-works', `${(error as Error).stack}`);
  }
  for (const name of ledger.excused.values()) duties[name] = (duties[name] ?? 0) + 1;
  for (const computer of world.computers) computer.kill();
  // What the dead processes still do must not reach the next history.
  await world.until(() => false, 1);
  const settings = Object.keys(history.settings).filter((name) => !(name in BOUNDS) || PROBES.reached.has(name));
  const features = [...settings, ...world.used];
  const alarms = ledger.violation === undefined ? falseAlarms(ledger) : [];
  return {
    history,
    violation: ledger.violation,
    stepsTaken,
    features,
    cells: [...world.cells],
    duties,
    falseAlarms: alarms,
    diskCounts,
    lines: world.lines,
  };
}
