/** The rows of all tables. */
import type { Feature } from '../history.ts';
import { BOUNDS } from './bounds.ts';
import { MANNERS } from './manners.ts';
import { LAST_SETTINGS, SETTINGS } from './settings.ts';
import { STEPS } from './steps.ts';

const ROWS: Readonly<Record<string, object & Feature>> = {
  ...SETTINGS,
  ...LAST_SETTINGS,
  ...BOUNDS,
  ...STEPS,
  ...MANNERS,
  powerCuts: {},
};

export const FEATURES = Object.keys(ROWS);
/** The rows that a plain seed lacks. */
export const UNUSUAL = FEATURES.filter((name) => name in BOUNDS || ROWS[name]?.isRare);

const withRequired = (name: string): readonly string[] => [name, ROWS[name]?.requires ?? name];
const excludes = (a: string, b: string): boolean =>
  withRequired(a).some((one) => withRequired(b).some((other) => ROWS[one]?.excludes?.includes(other)));

export const canMeet = (a: string, b: string): boolean => !excludes(a, b) && !excludes(b, a);
