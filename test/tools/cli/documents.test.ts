/** Compares the command lines in the documents with `--help`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { readPages, spansIn } from '../../support/markdown.ts';
import { ROOT } from '../../support/sources.ts';
import { run } from './command.ts';

const pages = readPages();
const documents = pages.map(({ path }) => path);
const textIn = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** The text between a heading and the next one. */
function sectionIn(path: string, title: string): string {
  const { prose } = pages.find((page) => page.path === path)!;
  return prose.split(`# ${title}\n`)[1]?.split(/^#/m)[0] ?? '';
}

/** The options in code spans that begin with one. */
function optionsIn(text: string): string[] {
  return spansIn(text)
    .filter((span) => span.startsWith('-'))
    .flatMap((span) => span.split(/[ ,]+/))
    .filter((word) => word.startsWith('-'));
}

/** The text of a flag's row can name the flags of other commands. */
const withoutMeanings = (text: string): string => text.replace(/^(\| `-[^|]*\|).*/gm, '$1');

/** Options of p2pgossip, which the help does not show. */
const HIDDEN = ['--connect-to', '--make-connection', '--message-interval', '--message-period'];
/** The options of each command: `config set` and so on. */
const options = new Map<string, ReadonlySet<string>>();

/** Reads the options of a command and its subcommands. */
async function explore(path: readonly string[]): Promise<void> {
  const { output } = await run([...path, '--help']);
  options.set(
    path.join(' '),
    new Set(
      output
        .flatMap((line) => [...(/^ {2}(?:(-\w), )?(--[a-z-]+)/.exec(line)?.slice(1) ?? [])])
        .filter((name) => name !== undefined),
    ),
  );
  const below = output.join('\n').split('\nCommands:\n')[1] ?? '';
  for (const [, name = ''] of below.matchAll(/^ {2}([a-z]+)/gm))
    // Its own help is that of all commands.
    if (name === 'help') options.set([...path, name].join(' '), new Set());
    else await explore([...path, name]);
}

beforeAll(async () => {
  await explore([]);
  options.set('up', new Set([...(options.get('up') ?? []), ...HIDDEN]));
  // Without a command, `hearsay` takes those of `up`.
  options.set('', new Set([...(options.get('') ?? []), ...(options.get('up') ?? [])]));
});

/** The unknown commands and options of a command line. */
function faultsOf(line: string): string[] {
  const words = line.replace(/^(npx --offline )?hearsay /, '').split(' ');
  let path = '';
  while (words.length > 0 && options.has(`${path} ${words[0] ?? ''}`.trim()))
    path = `${path} ${words.shift() ?? ''}`.trim();
  const given = words.map((word) => word.replaceAll(/[[\],]/g, '')).filter((word) => /^--?[a-z]/i.test(word));
  const unknown = given
    .filter((word) => options.get(path)?.has(word) !== true)
    .map((word) => `${line}: ${path} has no ${word}`);
  return path === '' && given.length === 0 ? [`${line}: there is no such command`] : unknown;
}

test('a wrong option or command in a document would be found', () => {
  expect(options.get('config set')).toContain('--peer');
  expect(faultsOf('hearsay whisper')).toHaveLength(1);
  expect(faultsOf('hearsay config set hops 3 --pear bob')).toHaveLength(1);
  expect(faultsOf('hearsay up -p 1 --message-period 3')).toEqual([]);
});

describe('the documents', () => {
  test('none has a line that runs whatever a registry has under our name', () => {
    const asking =
      /\b(npx|bunx|dlx|npm exec|npm create)\b(?! --offline)[^\n`]*\bhearsay\b|\b(add|i|install) ([^\n`]* )?hearsay(?![\w@/.-])/g;
    expect('`npx hearsay chat`, `npm install -g hearsay`'.match(asking)).toHaveLength(2);
    expect(documents.flatMap((path) => textIn(path).match(asking) ?? [])).toEqual([]);
  });

  test.each(documents)('every command line in %s is valid', (path) => {
    const text = textIn(path);
    const typed = [...text.matchAll(/^```sh\n(.*?)^```$/gms)].flatMap(([, block = '']) => block.split('\n'));
    const ofScenarios = text.match(/^### The overlay (in simulation|under attack)$[^#]*/gm)?.join('') ?? '';
    const scenarios = spansIn(ofScenarios).filter((span) => /^[a-z-]+ --/.test(span));
    const lines = [...typed, ...spansIn(text)].filter((line) => /^(npx --offline )?hearsay [a-z-]/.test(line));
    expect([...lines, ...scenarios.map((scenario) => `hearsay sim ${scenario}`)].flatMap(faultsOf)).toEqual([]);
  });

  test('every option that docs/extensions/command/README.md offers in place of those of p2pgossip exists', () => {
    // The first column names the options of p2pgossip.
    const named = optionsIn(
      sectionIn('docs/extensions/command/README.md', 'The p2pgossip command').replace(/^\|[^|]*\|/gm, ''),
    );
    const known = new Set([...options.values()].flatMap((each) => [...each]));
    expect(named.length).toBeGreaterThan(3);
    expect(named.filter((option) => !known.has(option))).toEqual([]);
  });

  test('the reference has a section for each command, with exactly its subcommands and options', () => {
    const commands = [...options.keys()].filter((path) => /^\w+$/.test(path) && path !== 'help');
    const long = (names: readonly string[]): string[] =>
      [...new Set(names)].filter((name) => name.startsWith('--') && ![...HIDDEN, '--help'].includes(name)).sort();
    expect(commands.length).toBeGreaterThan(10);
    for (const command of commands) {
      const section =
        command === 'relay'
          ? sectionIn('docs/reference/relay.md', '`hearsay relay`') +
            sectionIn('docs/extensions/command/relay.md', 'Options and subcommands')
          : sectionIn('docs/extensions/command/README.md', `\`hearsay ${command}\``);
      const below = [...options.keys()].filter((path) => path.startsWith(`${command} `) && !path.endsWith(' help'));
      // The section of `service` links to the options that it passes on to the relay.
      const real = [command, ...below]
        .flatMap((path) => [...options.get(path)!])
        .filter((name) => command !== 'service' || name === '--port' || !options.get('relay')!.has(name));
      const missing = below.filter((path) => !section.includes(`\`hearsay ${path}`));
      expect({ command, missing, options: long(optionsIn(withoutMeanings(section))) }).toEqual({
        command,
        missing: [],
        options: long(real),
      });
    }
  });
});

test.each([...HIDDEN, ...HIDDEN.map((name) => name.replaceAll('-', '_').replace('__', '--'))])(
  '%s works as in p2pgossip',
  async (option) => {
    // An invalid port ends the command. If the error is about the port, the option was accepted.
    expect(await run(['up', option, '1', '-p', '65536'])).toEqual({
      code: 2,
      output: [],
      errors: [expect.stringMatching(/Expected `--port`/)],
    });
  },
);

test('docs/extensions/command/README.md lists every option of p2pgossip', () => {
  const section = sectionIn('docs/extensions/command/README.md', 'The p2pgossip command');
  const old = [
    '--port',
    '-p',
    '--connect',
    '-c',
    '--connect-to',
    '--make-connection',
    '--period',
    '-P',
    '--message_interval',
    '--message_period',
    '--update',
    '-u',
    '--host-alias',
    '-a',
    '--help',
    '--version',
  ];
  const there = [...section.matchAll(/^\|([^|]*)\|/gm)].flatMap(([, cell = '']) =>
    spansIn(cell).flatMap((span) => span.split(' ')),
  );
  expect(there).toEqual(expect.arrayContaining(old));
});
