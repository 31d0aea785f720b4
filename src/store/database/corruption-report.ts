/** The report of a corrupt database that was repaired, or renamed and replaced by an empty one. */
import { HearsayError } from '../../base/errors.ts';

/** The outcome of recovering a corrupt database. @category Advanced */
export interface Rescue {
  /** A description of the corruption, by LevelDB or hearsay. */
  readonly found: string;
  /** Whether the node has repaired the database, or moved it aside and begun with an empty one. */
  readonly outcome: 'repaired' | 'set-aside';
  /** Descriptions of the lost data for the user: counts of lost database entries, and names of lost files. */
  readonly lost: readonly string[];
  /** The new location of the corrupt files, if they were moved. */
  readonly kept: string | undefined;
}

/** One piece of damage that a start has found and mended. */
export type Finding = Omit<Rescue, 'outcome'>;

/** Joins the findings of one start, which is reported once. */
export function joined(findings: readonly Finding[], outcome: Rescue['outcome']): Rescue {
  return {
    found: findings.map(({ found }) => found).join('; '),
    outcome,
    lost: [...new Set(findings.flatMap(({ lost }) => lost))],
    kept: findings.find(({ kept }) => kept !== undefined)?.kept,
  };
}

/** Wraps the report in a `HEARSAY_STORE_DAMAGED` error. */
export function rescued(rescue: Rescue, cause?: unknown): HearsayError {
  const { found, outcome, lost, kept } = rescue;
  const result =
    outcome === 'repaired'
      ? `It was repaired. Lost: ${lost.join(', ') || 'nothing'}.`
      : `It was moved to ${kept}, and a new one was started.`;
  return new HearsayError('HEARSAY_STORE_DAMAGED', {
    field: 'store',
    message: `The database was damaged (${found}). ${result}`,
    value: rescue,
    cause,
  });
}

export const WIPED = "the site's data were cleared";

export function isWiped(error: unknown): boolean {
  return error instanceof HearsayError && (error.value as Partial<Rescue> | undefined)?.found === WIPED;
}

/** The report of a database that the browser has deleted while the node ran. */
export function wiped(): HearsayError {
  const lost = ['the data of closed apps and groups', 'waiting messages that were not in RAM', 'the seen-set'];
  return rescued({ found: WIPED, outcome: 'repaired', lost, kept: undefined });
}
