/** Shrinks a failing history, and prints it as a test. */
import { runHistory, type History, type Options, type Step } from './history.ts';

/** Leaves out devices, kinds of steps, single steps and pauses, for as long as the same checker fails. */
export async function shrink(failing: History, options: Options): Promise<History> {
  let best = failing;
  const tryWith = async (steps: readonly Step[]): Promise<boolean> => {
    const next = await runHistory(best.seed, steps, options);
    if (next.violation?.checker !== failing.violation!.checker) return false;
    best = next;
    return true;
  };
  const mentions = (step: Step, word: string): boolean => JSON.stringify(step).includes(`"${word}"`);
  const devices = best.steps.flatMap(([, args]) => ('device' in args ? args.device : [])).reverse();
  // Each run without a device is much cheaper, so these come first.
  for (const word of new Set([...devices, ...best.steps.map(([name]) => name).reverse()]))
    if (best.steps.some((step) => mentions(step, word)))
      await tryWith(best.steps.filter((step) => !mentions(step, word)));
  for (const size of [4, 1, 1])
    for (let to = best.steps.length; to > 0; to -= size)
      if (to <= best.steps.length) await tryWith(best.steps.filter((_, i) => i < to - size || i >= to));
  for (let at = 0; at < best.steps.length; at += 1) {
    const [name, args, pauseMs] = best.steps[at]!;
    if (pauseMs !== undefined) await tryWith(best.steps.with(at, [name, args] as Step));
  }
  return best;
}

export function asTest({ seed, steps, violation }: History): string {
  const lines = steps.map((step) =>
    JSON.stringify(step)
      .replaceAll(/"(\w+)":/g, ' $1: ')
      .replaceAll('"', "'"),
  );
  return [
    `// ${violation!.text}`,
    `test('${violation!.checker}, as seed ${seed} broke it', () =>`,
    `  expectToHold(${seed}, [`,
    ...lines.map((line) => `    ${line.replaceAll(/,(?=[{\d])/g, ', ').replaceAll(/(?<!{)}/g, ' }')},`),
    '  ]));',
  ].join('\n');
}
