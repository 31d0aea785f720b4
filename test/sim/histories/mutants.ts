/** Faults that groups, devices and keepers once had, each as the change that brings it back. */
import type { Change } from './pool.ts';

export interface Mutant {
  readonly fault: string;
  readonly changes: readonly Change[];
  /** A seed whose history finds it, and the checker that does. */
  readonly seed: number;
  readonly checker: string;
}

export const MUTANTS: Readonly<Record<string, Mutant>> = {};
