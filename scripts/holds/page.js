// Renders the results of `npm run holds`, and test/chaos/README.md, which says what it checks.
const number = (value) => value.toLocaleString('en-GB');
const list = (items) => [...new Set(items)].join(', ');
const cell = (text) => text.replaceAll('|', '\\|').replaceAll(/\s+/g, ' ');

function figuresOf(runs) {
  const sums = new Map();
  for (const { figures } of runs)
    for (const [name, value] of Object.entries(figures)) sums.set(name, (sums.get(name) ?? 0) + value);
  const texts = [...sums].map(([name, sum]) => `${number(sum)} ${name}`);
  return [`${runs.length} ${runs.length === 1 ? 'run' : 'runs'}`, ...texts].join(', ');
}

function row({ name }, runs) {
  const tried = runs.filter(({ skipped }) => skipped === undefined);
  const faults = tried.reduce((sum, run) => sum + run.faults.length, 0);
  const result = tried.length === 0 ? `Not tried: ${cell(runs[0].skipped)}` : figuresOf(tried);
  const seeds = list(tried.flatMap(({ seed }) => seed ?? []));
  return `| ${name} | ${result} | ${seeds} | ${tried.length === 0 ? '' : faults} |`;
}

/** @param results for each case that had its turn, its runs */
export function reportOf(results, { minutes, machine, left }) {
  const runs = [...results.values()].flat().filter(({ skipped }) => skipped === undefined);
  const faults = runs.flatMap((run) => run.faults.map((fault) => ({ ...run, fault })));
  const verdict = faults.length === 0 ? 'Everything held.' : 'Something did not hold.';
  return [
    `**${verdict}** The table covers ${number(runs.length)} runs in ${number(minutes)} min, on ${machine}.`,
    '',
    '| scenario | coverage | seeds | violations |',
    '|---|---|---|---|',
    ...[...results].map(([one, all]) => row(one, all)),
    '',
    ...(left.length === 0 ? [] : [`There was no time left for ${list(left.map(({ name }) => `\`${name}\``))}.`, '']),
    ...(faults.length === 0
      ? []
      : [
          '## Violations',
          '',
          ...faults.map(({ fault, repeat }) => `- \`${repeat}\`: ${cell(fault).slice(0, 300)}`),
          '',
        ]),
  ].join('\n');
}

/** @param checkers the invariant of each checker of the simulator, by its name */
export function pageOf(cases, checkers) {
  return [
    '# Fault testing',
    '',
    '`npm run holds` injects faults into real and simulated nodes for a given time, and checks that no message is lost or delivered twice. It prints each violation with the command that repeats it, and generates this page.',
    '',
    '```sh',
    'npm run holds -- --minutes 10',
    'npm run holds -- --only kill --seed 7',
    '```',
    '',
    'A seed determines the faults and their targets. Their timing also depends on the machine, except in the [simulator](../search/README.md).',
    '',
    '| `--only` | scenario | invariant |',
    '|---|---|---|',
    ...cases.map(({ name, what, must }) => `| \`${name}\` | ${what} | ${must} |`),
    '',
    '## Checkers',
    '',
    'The [simulator of whole nodes](../search/README.md#whole-nodes) checks these invariants in each history.',
    '',
    '| checker | invariant |',
    '|---|---|',
    ...Object.entries(checkers).map(([name, promise]) => `| \`${name}\` | ${promise} |`),
    '',
  ].join('\n');
}
