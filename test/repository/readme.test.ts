/** Runs the examples in the documents, and checks that their tables and links are complete. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import ts from 'typescript';
import { DEFAULT_GOSSIP_CONFIG } from '../../src/wrapper/config.ts';
import { spawnFixture } from '../support/child.ts';
import { compileErrors, folderInPackage } from '../support/compile.ts';
import {
  declaration,
  membersOf,
  ROOT,
  sources,
  stringsAssigned,
  stringsIn,
  stringsPassed,
} from '../support/sources.ts';

/** The text of each document, by its path. */
const documents = new Map(
  [
    ...readdirSync(ROOT),
    ...readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`),
    ...readdirSync(join(ROOT, 'test')).map((name) => `test/${name}`),
  ]
    .filter((path) => path.endsWith('.md') || path === 'llms.txt')
    .map((path) => [path, readFileSync(join(ROOT, path), 'utf8')]),
);
const textIn = (path: string): string => documents.get(path) ?? '';
/** The TypeScript in the documents, and the JavaScript that says what it prints. front-page.test.ts runs the README. */
const examples = [...documents]
  .filter(([path]) => path !== 'README.md')
  .flatMap(([path, text]) =>
    [...text.matchAll(/^```(ts|js)\n(.*?)^```$/gms)].map(([, language, code = '']) => ({ path, language, code })),
  )
  .filter(({ language, code }) => language === 'ts' || code.includes('; // → '));
const directory = mkdtempSync(join(tmpdir(), 'hearsay-readme-'));
afterAll(() => rmSync(directory, { recursive: true }));

/**
 * Uses all that llms.txt names: `group.send`, `createNode(…)`, `hearsay/yjs`. Its wrong lines
 * come first in their table, and are left out.
 */
function namesForAssistants(): string {
  const [before = '', wrong = ''] = textIn('llms.txt').split('| wrong | right |');
  const spans = [
    ...(before + wrong.replace(/^\|[^|]*\|/gm, '')).replace(/^```.*?^```$/gms, '').matchAll(/`([^`\n]+)`/g),
  ].map(([, span = '']) => span);
  const found = (pattern: RegExp): string[] => [
    ...new Set(spans.flatMap((span) => [...span.matchAll(pattern)].map(([name]) => name))),
  ];
  const [members, functions, modules] = [
    found(/\b(node|group|error)\.\w+\$?/g),
    found(/(?<![.\w])[a-z]\w+(?=\()/g),
    found(/^hearsay\/\w+$/g),
  ];
  expect([members.length > 10, functions.length > 4, modules.length > 2]).toEqual([true, true, true]);
  return [
    "import type { Group, HearsayError, HearsayNode } from 'hearsay';",
    ...['hearsay', ...modules].map((name, i) => `import * as from${i} from '${name}';`),
    'declare const [node, group, error]: [HearsayNode, Group, HearsayError];',
    `const all = { ${['hearsay', ...modules].map((_, i) => `...from${i}`).join(', ')} };`,
    ...[...members, ...functions.map((name) => `all.${name}`)].map((name) => `void ${name};`),
  ].join('\n');
}

/** Runs an example in a directory. @returns its output */
async function printed(code: string, name: string): Promise<string> {
  const { outputText } = ts.transpileModule(code, {
    compilerOptions: { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2023 },
  });
  const fixture = spawnFixture('fixtures/readme-block', [outputText, join(directory, name)]);
  let text = '';
  let stderr = '';
  fixture.process.stdout?.on('data', (chunk: Buffer) => (text += chunk.toString()));
  fixture.process.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  expect({ ending: await fixture.ended, stderr }).toEqual({ ending: { code: 0, signal: null }, stderr: '' });
  return text;
}

/** The names in the first column of the table under a heading. */
function listed(path: string, heading: string): string[] {
  const section = `\n${textIn(path)}`.split(`\n${heading}\n`)[1]?.split(/^#/m)[0] ?? '';
  const cells = [...section.matchAll(/^\|([^|]*)\|/gm)].map(([, cell = '']) => cell);
  return cells.flatMap((cell) => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name));
}

describe('the examples', () => {
  test('all examples compile as strictly as the project does, and all names for coding assistants exist', () => {
    const programs = examples.filter(({ language }) => language === 'ts').map(({ code }) => code);
    expect(programs.length).toBeGreaterThan(2);
    const folder = folderInPackage();
    const files = [...programs, namesForAssistants()].map((code, i) => {
      const path = join(folder, `example-${i + 1}.ts`);
      writeFileSync(path, code);
      return path;
    });
    const errors = compileErrors(files);
    rmSync(folder, { recursive: true });
    expect(errors).toEqual([]);
  });

  test.each(examples.map((example, i) => ({ ...example, i })))(
    'example $i in $path prints what its comments say',
    async ({ path, language, code, i }) => {
      const output = [...code.matchAll(/; \/\/ → (.*)$/gm)].map(([, line = '']) => `${line}\n`).join('');
      expect({ path, output }).not.toEqual({ path, output: '' });
      expect(await printed(code, `example-${i}`)).toBe(output);
      // Readers start a whole program more than once, and it finds what it saved.
      const hasSaved = readdirSync(join(directory, `example-${i}`)).length > 0;
      if (language === 'js' && hasSaved) expect(await printed(code, `example-${i}`)).toBe(output);
    },
  );
});

describe('the tables', () => {
  test('docs/reference/errors.md lists exactly the error codes, in order', () => {
    const codes = stringsIn(declaration('src/base/errors.ts', 'ErrorCode'));
    expect(codes.length).toBeGreaterThanOrEqual(30);
    expect(listed('docs/reference/errors.md', '# Errors')).toEqual(codes);
  });

  test('docs/reference/limits.md has the limits of the code', () => {
    const { status, stderr } = spawnSync(process.execPath, ['scripts/limits.js', '--check'], {
      cwd: ROOT,
      encoding: 'utf8',
    });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  });

  test('docs/reference/gossip.md lists every field of the gossip config with its default', () => {
    const fields = listed('docs/reference/gossip.md', '## Choosing');
    for (const [field, value] of Object.entries(DEFAULT_GOSSIP_CONFIG)) {
      expect(fields).toContain(field);
      const line = textIn('docs/reference/gossip.md')
        .split('\n')
        .find((each) => each.startsWith(`| \`${field}\` |`));
      expect(line).toContain(String(value));
    }
  });
});

describe('options and events', () => {
  test('docs/reference/node.md lists exactly the options of createNode', () => {
    const fields = membersOf(declaration('src/node', 'NodeOptions'));
    expect(fields.length).toBeGreaterThan(10);
    expect(listed('docs/reference/node.md', '## Options').sort()).toEqual(fields.sort());
  });

  test('docs/reference/groups.md lists exactly the events of groups', () => {
    const events = stringsAssigned([declaration('src/groups/group.ts', 'GroupEvent')], 'name');
    expect(events.length).toBeGreaterThan(5);
    expect(listed('docs/reference/groups.md', '## Problems').sort()).toEqual(events.sort());
  });

  test('docs/reference/agents.md lists every event of apps, and docs/reference/node.md those of nodes', () => {
    const code = sources('src/wrapper', 'src/runtime/host', 'src/network/peers', 'src/node').filter(
      ({ fileName }) => !fileName.startsWith('src/node/topics/'),
    );
    const ofApps = [...stringsAssigned(code, 'name'), ...stringsPassed(code, ['#report'])].filter((name) =>
      /^[a-z-]+$/.test(name),
    );
    const ofNodes = stringsAssigned([declaration('src/network/peers', 'NodeEvent')], 'type');
    expect(new Set(ofApps).size).toBeGreaterThan(10);
    expect(ofNodes.length).toBeGreaterThan(10);
    expect(ofApps.filter((name) => !listed('docs/reference/agents.md', '## The app').includes(name))).toEqual([]);
    expect(ofNodes.filter((name) => !listed('docs/reference/node.md', '## Events').includes(name))).toEqual([]);
  });
});

describe('links', () => {
  const anchorsOf = (text: string): string[] => [
    ...[...text.matchAll(/^#+ (.*)$/gm)].map(([, title = '']) =>
      title
        .toLowerCase()
        .replace(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    ),
    ...[...text.matchAll(/<a id="([\w-]+)">/g)].map(([, id = '']) => id),
  ];
  const links = [...documents].flatMap(([from, text]) =>
    [...text.matchAll(/\]\((?!https?:)([^)#]*)#?([^)]*)\)/g)].map(([, path = '', anchor = '']) => ({
      from,
      to: path === '' ? from : relative(ROOT, resolve(ROOT, dirname(from), path)),
      anchor,
    })),
  );

  test('every link in the documents leads to an existing file and heading', () => {
    expect(links.length).toBeGreaterThan(40);
    for (const { to, anchor } of links) {
      expect({ to, there: existsSync(join(ROOT, to)) }).toEqual({ to, there: true });
      if (anchor !== '') expect(anchorsOf(textIn(to))).toContain(anchor);
    }
  });

  test('published documents link only to published files', () => {
    const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { files: readonly string[] };
    const packed = (path: string): boolean =>
      ['README.md', 'LICENSE'].includes(path) || files.some((each) => path === each || path.startsWith(`${each}/`));
    for (const { from, to } of links) if (packed(from)) expect(packed(to)).toBe(true);
    // The animation in the README is the one exception: it would add 1 MB to each install.
    expect(files.filter((each) => each.startsWith('!'))).toEqual(['!docs/pictures/page-moving.webp']);
  });

  test('every document in docs/ is linked from the README, the index or PROTOCOL.md', () => {
    const linked = links
      .filter(({ from }) => ['README.md', 'docs/README.md', 'PROTOCOL.md'].includes(from))
      .map(({ to }) => to);
    for (const path of documents.keys()) if (path.startsWith('docs/')) expect(linked).toContain(path);
  });
});
