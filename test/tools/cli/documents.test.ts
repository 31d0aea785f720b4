/** Compares the command lines in the documents with `--help`. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { run } from './command.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const documents = [
  ...readdirSync(ROOT),
  ...readdirSync(`${ROOT}docs`, { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`),
].filter((path) => path.endsWith('.md'));
const textIn = (path: string): string => readFileSync(ROOT + path, 'utf8');
const spansOf = (text: string): string[] => [...text.matchAll(/`([^`\n]+)`/g)].map(([, span = '']) => span);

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
    const scenarios =
      path === 'docs/internals/simulator.md' ? spansOf(text).filter((span) => /^[a-z-]+ --/.test(span)) : [];
    const lines = [...typed, ...spansOf(text)].filter((line) => /^(npx --offline )?hearsay [a-z-]/.test(line));
    expect([...lines, ...scenarios.map((scenario) => `hearsay sim ${scenario}`)].flatMap(faultsOf)).toEqual([]);
  });

  test.each([
    ['docs/reference/cli.md', '## Options'],
    ['docs/guides/migrating.md', '## The p2pgossip command'],
  ])('every option that %s names under %j exists', (path, heading) => {
    const section = `\n${textIn(path)}`.split(`\n${heading}\n`)[1]?.split(/\n##? /)[0] ?? '';
    // There, the first column names the options of p2pgossip.
    const here = path.includes('elsewhere') ? section.replace(/^\|[^|]*\|/gm, '') : section;
    const named = spansOf(here)
      .filter((span) => span.startsWith('-'))
      .flatMap((span) => span.split(/[ ,]+/))
      .filter((word) => word.startsWith('-'));
    const known = new Set([...options.values()].flatMap((each) => [...each]));
    expect(named.length).toBeGreaterThan(3);
    expect(named.filter((option) => !known.has(option))).toEqual([]);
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

test('docs/guides/migrating.md lists every option of p2pgossip', () => {
  const section = textIn('docs/guides/migrating.md').split('## The p2pgossip command')[1]?.split('\n## ')[0] ?? '';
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
    spansOf(cell).flatMap((span) => span.split(' ')),
  );
  expect(there).toEqual(expect.arrayContaining(old));
});
