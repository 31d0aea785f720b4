/** The report of a damaged database that was repaired or set aside. */
import { HearsayError } from '../../base/errors.ts';

/** How a damaged database was rescued. */
export interface Rescue {
  /** The damage, in words of LevelDB or hearsay. */
  readonly found: string;
  readonly outcome: 'repaired' | 'set-aside';
  /** The losses in words: numbers of entries, and names of files. */
  readonly lost: readonly string[];
  /** Where the damaged files are now, if they were moved. */
  readonly kept: string | undefined;
}

/** The rescue as an error that can be reported. */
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
