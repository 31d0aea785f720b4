/** Shrinks a failing history by delta debugging, and prints it as a test. */
import { runHistory } from './history.ts';
import type { History, Options, Step } from './history.ts';

/** Leaves out ever smaller runs of steps, and then pauses, for as long as the same checker fails. */
export async function shrink(failing: History, options: Options): Promise<History> {
  let best = failing;
  const tryWith = async (steps: readonly Step[]): Promise<boolean> => {
    const next = await runHistory(best.seed, steps, options);
    if (next.violation?.checker !== failing.violation!.checker) return false;
    best = next;
    return true;
  };
  for (let before = Infinity; best.steps.length < before;) {
    before = best.steps.length;
    for (let size = 2 ** Math.floor(Math.log2(before / 2 + 1)); size >= 1; size /= 2)
      for (let to = best.steps.length; to > 0; to -= size)
        if (to <= best.steps.length) await tryWith(best.steps.filter((_, i) => i < to - size || i >= to));
  }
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
