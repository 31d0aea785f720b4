import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { plainJson, printable } from '../../../src/tools/cli/terminal-output.ts';
import { run } from './command.ts';

test('JSON on a terminal has no character that the terminal could act on, and means the same', () => {
  const value = { text: 'a\u009b31m\u202e\u{e0001}é', list: [1] };
  for (const space of [undefined, 2]) {
    expect(plainJson(value, space)).toMatch(/^[^\u0080-\u009f\u202e\u{e0001}]*$/u);
    expect(JSON.parse(plainJson(value, space))).toEqual(value);
  }
});

test('text on a terminal keeps names whole, and shows a dot for what the terminal could act on', () => {
  for (const name of ['علی\u200cرضا', 'Ann 👩\u200d💻', 'Bob \u{1fae9}']) expect(printable(name)).toBe(name);
  expect(printable('a\u001b[2J\u009b1m\n\u2028\u202e\u2066\ud83d')).toBe('a·[2J·1m·····');
});

describe('every command', () => {
  const commands = [
    [],
    ...[
      'up',
      'chat',
      'id',
      'status',
      'peers',
      'explain',
      'link',
      'backup',
      'restore',
      'devices',
      'name',
      'invite',
      'uninvite',
      'pals',
      'config',
      'store',
      'seen',
      'relay',
      'service',
      'sim',
    ].map((name) => [name]),
    ...['meet', 'part', 'list', 'block', 'unblock', 'confirm', 'blocked'].map((name) => ['pals', name]),
    ...['get', 'set'].map((name) => ['config', name]),
    ['store', 'inspect'],
    ['seen', 'export'],
    ['seen', 'import'],
  ];

  test.each(commands)('%j --help prints its usage to standard output and exits with 0', async (...path) => {
    const { code, output, errors } = await run([...path, '--help']);
    expect(output[0]).toMatch(new RegExp(`^Usage: ${['hearsay', ...path].join(' ')} `));
    expect({ code, errors }).toEqual({ code: 0, errors: [] });
  });

  test('`hearsay help chat` does the same as `hearsay chat --help`', async () => {
    expect(await run(['help', 'chat'])).toEqual(await run(['chat', '--help']));
  });

  test('--help groups the commands', async () => {
    const { output } = await run(['--help']);
    const headings = output.filter((line) => /^\S.*:$/.test(line));
    expect(headings).toEqual(expect.arrayContaining(['Commands:', 'Friends and trust:', 'See what happens:']));
  });

  test('--help explains every option', async () => {
    for (const path of commands) {
      const { output } = await run([...path, '--help']);
      for (const text of output.filter((each) => each.startsWith('  ')))
        expect(text).toMatch(/^ {2,}\S.* {2}\S|^ {20,}\S/);
    }
  });

  async function optionsOf(
    path: readonly string[],
  ): Promise<readonly { readonly short: string | undefined; readonly long: string }[]> {
    const { output } = await run([...path, '--help']);
    return output.flatMap((text) => {
      const [, short, long] = /^ {2}(?:(-\w), )?(--[a-z-]+)/.exec(text) ?? [];
      return long === undefined ? [] : [{ short, long }];
    });
  }

  test('docs/extensions/command/README.md names every command', async () => {
    const page = readFileSync(new URL('../../../docs/extensions/command/README.md', import.meta.url), 'utf8');
    const { output } = await run(['--help']);
    const names = output.flatMap((text) => /^ {2}([a-z]+) /.exec(text)?.slice(1) ?? []);
    const topLevel = commands.filter((path) => path.length === 1).flat();
    expect(names.toSorted()).toEqual([...topLevel, 'help'].toSorted());
    for (const name of names) expect(page).toContain(`\`hearsay ${name}`);
  });

  test('a letter stands for the same option in every command', async () => {
    const all = (await Promise.all(commands.map(optionsOf))).flat().filter(({ short }) => short !== undefined);
    const byLetter = new Map(all.map(({ short, long }) => [short, long]));
    expect(byLetter.size).toBeGreaterThan(9);
    expect(all.filter(({ short, long }) => byLetter.get(short) !== long)).toEqual([]);
  });

  test('--version prints the version of the package', async () => {
    expect(await run(['--version'])).toEqual({
      code: 0,
      output: [expect.stringMatching(/^\d+\.\d+\.\d+$/)],
      errors: [],
    });
  });

  test.each([
    [['--colour'], /unknown option '--colour'/],
    [['chat'], /missing required argument 'group'/],
    [['store'], /^Usage: hearsay store/],
    [['whisper'], /unknown command 'whisper'/],
    [['sim', 'overlay', '--colour'], /unknown option '--colour'/],
    [['sim', 'overlay', 'crash'], /too many arguments/],
    [['sim'], /missing required argument 'scenario'/],
    [['sim', 'toString'], /'toString' is invalid.*choices are overlay/],
    [['sim', 'overlay', '--nodes', 'many'], /'many' is invalid. Expected a number/],
    [['sim', 'overlay', '--nodes', '1'], /Expected `nodes` to be a whole number.*HEARSAY_BAD_CONFIG/],
    [['sim', 'overlay', '--seed', '-1'], /Expected `seed`/],
    [['sim', 'crash', '--shares', '0.5,2'], /Expected `shares`/],
    [['sim', 'crash', '--shares', ''], /'' is invalid. Expected a number/],
    [['sim', 'crash', '--nodes', '20', '--shares', '1'], /Expected `shares`/],
    [['sim', 'partition', '--cycles', '0'], /Expected `cycles`/],
    [['sim', 'eclipse', '--attackers', '11'], /Expected `attackers`/],
    [['sim', 'overlay', '--latency-ms', '100,20'], /Expected `latencyMs`/],
    [['sim', 'overlay', '--latency-ms', '20'], /Expected `latencyMs`/],
    [['sim', 'overlay', '--latency-ms', 'fast'], /'fast' is invalid. Expected a number/],
    [['sim', 'overlay', '--jitter', '2'], /Expected `jitter`/],
    [['sim', 'overlay', '--loss', '1.5'], /Expected `loss`/],
    [['sim', 'reach', '--graph', 'no-such-file'], /'no-such-file' is invalid. Expected one of small-world/],
    [['sim', 'reach', '--degree', '3'], /Expected `degree` to be even/],
    [['sim', 'reach', '--nodes', '9'], /Expected `degree`/],
    [['sim', 'reach', '--hops', '16'], /Expected `hops`/],
    [['sim', 'reach', '--relay', 'first'], /choices are farthest, reference/],
    [['sim', 'pass', '--pass', 'true'], /choices are coin/],
    [['sim', 'pass', '--hops', '1'], /Expected `pass`/],
    [['sim', 'pass', '--spies', '1'], /Expected `spies`/],
    [['sim', 'pass', '--black-holes', '2'], /Expected `blackHoles`/],
    [['sim', 'pass', '--linked', '0'], /Expected `linked`/],
    [['sim', 'absence', '--away', '1'], /Expected `away`/],
    [['seen', 'export', '--dir', 'x'], /required option '-t, --topic <name>' not specified/],
  ])('%j is a usage error: exit code 2, and nothing on standard output', async (args, said) => {
    const { code, output, errors } = await run(args);
    expect(errors[0]).toMatch(said);
    expect({ code, output }).toEqual({ code: 2, output: [] });
  });
});

describe('hearsay sim', () => {
  test('sim prints a table', async () => {
    const { code, output } = await run(['sim', 'join-storm', '--nodes', '40']);
    expect({ code, first: output[0] }).toEqual({ code: 0, first: 'scenario         join-storm' });
  });

  test('sim --json prints the result as one line of JSON', async () => {
    const { output } = await run([
      'sim',
      'crash',
      '--nodes',
      '20',
      '--seed',
      '3',
      '--shares',
      '0.1,0.5',
      '--messages',
      '10',
      '--json',
    ]);
    expect(output).toHaveLength(1);
    expect(JSON.parse(output[0]!)).toMatchObject({
      scenario: 'crash',
      nodes: 20,
      seed: 3,
      crashes: [{ share: 0.1 }, { share: 0.5 }],
    });
  });

  test('sim --graph reads a file of edges', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-'));
    const file = join(dir, 'edges.txt');
    writeFileSync(file, '# friends\nann bob\nbob cat\ncat dan\n');
    const { output } = await run(['sim', 'reach', '--graph', file, '--hops', '3', '--messages', '5', '--json']);
    rmSync(dir, { recursive: true });
    expect(JSON.parse(output[0]!)).toMatchObject({
      scenario: 'reach',
      nodes: 4,
      ballShareReached: 1,
      controlPerNode: 0,
    });
  });

  test('sim pass reports all its figures', async () => {
    const { output } = await run([
      'sim',
      'pass',
      '--graph',
      'regular',
      '--degree',
      '4',
      '--nodes',
      '20',
      '--hops',
      '3',
      '--pass',
      'off',
      '--spies',
      '0.2',
      '--black-holes',
      '0.1',
      '--linked',
      '2',
      '--json',
    ]);
    const result = JSON.parse(output[0]!) as Record<string, unknown>;
    const common = ['scenario', 'nodes', 'seed', 'traceHash', 'elapsedMs', 'rssBytes'];
    const figures = [
      'recall',
      'precision',
      'predecessorIsOrigin',
      'identifiedAfter',
      'lossShare',
      'delayP50Ms',
      'delayP99Ms',
      'ownPalsShareReached',
    ];
    expect(Object.keys(result)).toEqual(expect.arrayContaining([...common, ...figures]));
    expect(result).toMatchObject({ recall: 1, identifiedAfter: 1, lossShare: 0, ownPalsShareReached: 1 });
  });
});

test('an error cannot act on the terminal through what it quotes', async () => {
  const { errors } = await run(['config', 'get', '--dir', '/nowhere/\u001b[2J']);
  expect(errors).toEqual([expect.stringContaining('/nowhere/·[2J')]);
});

test('any other failure is one line and exit code 1', async () => {
  const { code, output, errors } = await run(['store', 'inspect', '--dir', '/nowhere/at/all']);
  expect(errors).toEqual([expect.stringMatching(/^hearsay: .*HEARSAY_STORE_FAILED/)]);
  expect({ code, output }).toEqual({ code: 1, output: [] });
});
