/** What a run has covered: the bounds that it reached, the pairs of features that met, and its excuses. */
import { isPlain } from './draw.ts';
import { EXCUSES } from './model/excuses.ts';
import { LAPSE_EXCUSES } from './model/lapses.ts';
import { BOUNDS } from './tables/bounds.ts';
import { CORE_BOUNDS } from './tables/core.ts';
import { canMeet, FEATURES } from './tables/features.ts';
import type { Result } from './worker.ts';

const MAX_NAMED_PAIRS = 40;
const MAX_NAMED_SEEDS = 10;
const ROWS = Object.entries({ ...EXCUSES, ...LAPSE_EXCUSES });
const SILENT_FAULTS = ROWS.flatMap(([name, row]) => (row.class === 'fault' && !row.isTold ? name : []));

const pairsOf = (names: readonly string[]): readonly string[] =>
  names.flatMap((a) => names.flatMap((b) => (a < b && canMeet(a, b) ? `${a}+${b}` : [])));

export class Summary {
  readonly failed: number[] = [];
  /** The duties that a fault has left unmet while nobody was told, by the kind of seed. */
  readonly silentFaults = { plain: 0, other: 0 };
  /** Those in plain seeds, each with its excuse, count and seed. */
  readonly plainFaults: string[] = [];
  /** Of seeds for a feature or a pair, and of duties for a verdict. */
  readonly #counts = new Map<string, number>();
  /** By code, the seed of each device that has printed a loss of lines which all arrived. */
  readonly #falseAlarms = new Map<string, number[]>();
  #seeds = 0;
  #isCore = true;
  #duties = 0;
  #cpuMs = 0;

  add({ history, violation, features, duties, falseAlarms, cpuMs }: Result): void {
    this.#seeds += 1;
    this.#isCore &&= history.settings.core === true && history.settings.noOutbox === true;
    this.#cpuMs += cpuMs;
    if (violation !== undefined) this.failed.push(history.seed);
    for (const code of falseAlarms) this.#falseAlarms.set(code, [...(this.#falseAlarms.get(code) ?? []), history.seed]);
    for (const name of [...features, ...(history.settings.core ? [] : pairsOf(features))])
      this.#counts.set(name, this.count(name) + 1);
    for (const [name, count] of Object.entries(duties)) {
      this.#counts.set(name, this.count(name) + count);
      this.#duties += count;
      if (!SILENT_FAULTS.includes(name)) continue;
      this.silentFaults[isPlain(history.seed) ? 'plain' : 'other'] += count;
      if (isPlain(history.seed)) this.plainFaults.push(`${name} ${count} (seed ${history.seed})`);
    }
  }

  count(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  toString(): string {
    const counted = (names: readonly string[]): string => names.map((name) => `${name} ${this.count(name)}`).join(', ');
    const possible = pairsOf(FEATURES);
    const unmet = possible.filter((pair) => this.count(pair) === 0);
    const alarms = [...this.#falseAlarms].map(
      ([code, seeds]) => `${code} ${seeds.length} (seeds ${seeds.slice(0, MAX_NAMED_SEEDS).join(' ')})`,
    );
    return [
      `Seeds that reached a bound: ${counted(Object.keys(this.#isCore ? CORE_BOUNDS : BOUNDS))}`,
      ...(this.#isCore ? [] : [`Pairs of features that met: ${possible.length - unmet.length} of ${possible.length}`]),
      ...(unmet.length > 0 && unmet.length <= MAX_NAMED_PAIRS ? [`Never met: ${unmet.join(', ')}`] : []),
      `Seeds with a line for some friends alone: ${this.count('addressedLine')}`,
      `Seeds in which a power cut has undone a write: ${this.count('lostWrites')}`,
      `Duties: ${this.#duties}, ${counted(['kept', 'broken'])}`,
      `Excused, and somebody was told: ${counted(excuses(true, this.#isCore))}`,
      `Excused, and nobody was told: ${counted(excuses(false, this.#isCore))}`,
      `Of those, faults: ${this.silentFaults.plain} in plain seeds, and ${this.silentFaults.other} in the others`,
      ...(this.plainFaults.length > 0 ? [`In plain seeds: ${this.plainFaults.join(', ')}`] : []),
      `Devices that printed a loss of lines which all arrived: ${alarms.join(', ') || 'none'}`,
      `${this.failed.length} of ${this.#seeds} histories fail, with ${Math.round(this.#cpuMs / this.#seeds)} ms of CPU each.`,
    ].join('\n');
  }
}

function excuses(areTold: boolean, isOfCore: boolean): readonly string[] {
  return ROWS.flatMap(([name, { isTold = false, isCore }]) =>
    isTold === areTold && (isCore || !isOfCore) ? name : [],
  );
}
