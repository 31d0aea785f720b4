/** A history is plain data. No step knows another, so a shrink can leave out any step, field, setting or bound. */
import type { Bounds } from './tables/bounds.ts';
import type { CoreManners, CoreSettings } from './tables/core.ts';
import type { Manners } from './tables/manners.ts';
import type { PowerManners, PowerSettings } from './tables/power.ts';
import type { Settings } from './tables/settings.ts';
import type { Args, CoreStepName, StepName } from './tables/steps.ts';

export const SECOND = 1_000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
export const ITEM_LIFE_MS = 60 * DAY;

export const itemLifeOf = ({ itemHours }: Settings): number => (itemHours ? itemHours * HOUR : ITEM_LIFE_MS);

export type Person = 'Ann' | 'Bob' | 'Cat' | 'Dan';

export interface Step extends Args, Manners, CoreManners, PowerManners {
  readonly do: StepName | CoreStepName;
  readonly by: Person;
}

/** A step whose other fields the generator draws. */
export type Outline = Pick<Step, 'do'> & Partial<Step>;

export interface History {
  /** Decides the identities and all random choices of the nodes. */
  readonly seed: number;
  readonly settings: Settings & Bounds & CoreSettings & PowerSettings;
  readonly steps: readonly Step[];
}

/** A row of any table. */
export interface Feature {
  /** The settings beside which it makes no sense, or is refused. */
  readonly excludes?: readonly string[];
  /** The setting without which it is not drawn. */
  readonly requires?: string;
  /** Few users ever meet it, so plain seeds leave it out. */
  readonly isRare?: true;
}

/** One of the values of some rows of a table. */
export type Drawn<Table extends Record<string, { readonly values: readonly unknown[] }>> = {
  readonly [Name in keyof Table]?: Table[Name]['values'][number] extends number
    ? number
    : Table[Name]['values'][number];
};

export interface Choice extends Feature {
  /** The share of the seeds that have it. */
  readonly percent: number;
  /** The share of the crowded seeds, if not the generator's. */
  readonly crowdedPercent?: number;
  readonly values: readonly unknown[];
}

/** @param row the name of a setting, a trait, a step or a manner, or `name=value`, or `!name` for one that is absent */
export function hasRow(history: History, row: string): boolean {
  if (row.startsWith('!')) return !hasRow(history, row.slice(1));
  const fields = [history.settings, ...history.steps].flatMap((one) => Object.entries(one));
  return fields.some(([field, value]) => {
    const name = field.replace(/Of(Ann|Bob|Cat|Dan)$/, '');
    return [name, `${name}=${value}`].includes(row) || (name === 'do' && value === row);
  });
}

/** As it stands in `past-faults.ts`. */
export function printed({ seed, settings, steps }: History): string {
  const literal = (fields: object): string => {
    const parts = Object.entries(fields).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
    return `{ ${parts.join(', ').replaceAll('"', "'")} }`;
  };
  const lines = steps.map((step) => `  ${literal(step)},\n`);
  return `{ seed: ${seed}, settings: ${literal(settings)}, steps: [\n${lines.join('')}] }`;
}

export function parsed(text: string): History {
  const quoted = text.replaceAll(/(\w+):/g, '"$1":').replaceAll("'", '"');
  return JSON.parse(quoted.replaceAll(/,(?=\s*[\]}])/g, '')) as History;
}
