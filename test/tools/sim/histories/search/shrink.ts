/** Leaves out steps, fields, settings and bounds for as long as the same promise breaks. What stays names the fault. */
import type { History } from './history.ts';
import type { Outcome } from './run.ts';

const MAX_ROUNDS = 3;

const omit = <T extends object>(fields: T, names: readonly string[]): T =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name))) as T;

/** Tries to drop all parts, and else each half in the same way. */
async function bisect<T>(parts: readonly T[], drop: (some: readonly T[]) => Promise<boolean>): Promise<void> {
  if (parts.length === 0 || (await drop(parts)) || parts.length === 1) return;
  await bisect(parts.slice(parts.length >> 1), drop);
  await bisect(parts.slice(0, parts.length >> 1), drop);
}

export async function shrink(failing: Outcome, run: (history: History) => Promise<Outcome>): Promise<Outcome> {
  let best = failing;
  async function attempt(change: Partial<History>): Promise<boolean> {
    const next = await run({ ...best.history, ...change });
    if (next.violation?.promise === failing.violation?.promise) best = next;
    return best === next;
  }
  const dropSteps = (): Promise<void> =>
    bisect(best.history.steps, (some) => attempt({ steps: best.history.steps.filter((step) => !some.includes(step)) }));

  // Whole kinds go first, since that makes the further runs of a long history cheap.
  const kinds = new Set(best.history.steps.map((step) => step.do));
  await bisect([...kinds], (some) => attempt({ steps: best.history.steps.filter((step) => !some.includes(step.do)) }));
  // A part can become needless once another has gone.
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const before = best;
    await dropSteps();
    await bisect(Object.keys(best.history.settings), (names) =>
      attempt({ settings: omit(best.history.settings, names) }),
    );
    const fields = new Set(best.history.steps.flatMap((step) => Object.keys(omit(step, ['do', 'by']))));
    await bisect([...fields], (names) => attempt({ steps: best.history.steps.map((step) => omit(step, names)) }));
    if (best === before) break;
  }
  return best;
}
