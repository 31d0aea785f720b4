/** The state that the search shares with the sources, into which its bundle injects this file. */
import type { Bounds } from '../tables/bounds.ts';
import type { Places } from './places.ts';

export const PROBES = {
  mutants: [] as readonly string[],
  /** When any node last printed a line. */
  printedAtMs: -Infinity,
  printed: [] as string[],
  /** By node, for the run of its app that started last. */
  places: new Map<string, () => Places | undefined>(),
  reached: new Set<string>(),
  setters: [] as [bound: string, set: (value: number | undefined) => void][],
};

export function resetBounds(bounds: Bounds): void {
  PROBES.places.clear();
  PROBES.reached.clear();
  PROBES.printedAtMs = -Infinity;
  PROBES.printed = [];
  for (const [name, set] of PROBES.setters) set(bounds[name as keyof Bounds]);
}
