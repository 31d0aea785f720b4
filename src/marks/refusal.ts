import type { Mark } from '../base/agent.ts';
import { HearsayError } from '../base/errors.ts';

/**
 * Adds the mark to an encoder's error, since an event that a target emits has no caller who could tell it.
 * @param limit the bound that too large data have met
 */
export function refusalOf(mark: Mark, error: unknown, limit: string): unknown {
  if (!(error instanceof HearsayError) || error.rule === undefined || error.rule.includes(`\`${mark}\``)) return error;
  const { code, field, value } = error;
  const rule = `${error.rule} in \`${mark}\`${code === 'HEARSAY_TOO_LARGE' ? ` (${limit})` : ''}`;
  return new HearsayError(code, { field, rule, value });
}
