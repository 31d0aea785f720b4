/** The rows of all four tables. */
import type { Feature } from '../history.ts';
import { BOUNDS } from './bounds.ts';
import { MANNERS } from './manners.ts';
import { SETTINGS } from './settings.ts';
import { STEPS } from './steps.ts';

const ROWS: Readonly<Record<string, object & Feature>> = { ...SETTINGS, ...BOUNDS, ...STEPS, ...MANNERS };

export const FEATURES = Object.keys(ROWS);

export const canMeet = (a: string, b: string): boolean =>
  !ROWS[a]?.excludes?.includes(b) && !ROWS[b]?.excludes?.includes(a);
