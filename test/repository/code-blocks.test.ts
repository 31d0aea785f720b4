/**
 * Checks every code block of every Markdown file, by its language:
 *
 * - `ts` compiles as strictly as the project, and runs. In the core's chapters, a block without an import continues the
 *   program before it. front-page.test.ts runs the first chapter's program, and rooms.test.ts the pages.
 * - `js`, `jsx` and the new side of a `diff` compile against the API's types, without `strict`. A `js` block runs if
 *   comments say what it prints. guides.slow.test.ts and front-page.test.ts run those that need several terminals.
 * - `sh` parses, and names only existing scripts. test/tools/cli/documents.test.ts checks its `hearsay` commands.
 * - `json` parses.
 * - `html` is not checked. test/browser/plain-page.test.ts runs the classic script in pages of its own.
 * - `text` is output or notation. So is a block without a language, which only the protocol's pages may have.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import ts from 'typescript';
import { spawnFixture } from '../support/child.ts';
import { compileErrors, folderInPackage } from '../support/compile.ts';
import { readPages, type CodeBlock } from '../support/markdown.ts';
import { ROOT } from '../support/sources.ts';

// llms.txt has only copies of other pages' blocks.
const pages = readPages().filter(({ path }) => path !== 'llms.txt');
// The README's first program comes in parts, so front-page.test.ts joins and runs them.
const blocks = pages
  .flatMap((page) => page.blocks)
  .filter(({ path, code }) => path !== 'README.md' || !code.includes('// →'));
const chapterBlocks = pages.filter((page) => page.path.startsWith('docs/manual/')).flatMap((page) => page.blocks);
const chapterParts = chapterBlocks.filter(({ language }) => language === 'ts');
const chapterPrograms = programsOf(chapterParts);
/** The same programs, with `hearsay` in place of `hearsay/gossip` and the reverse. */
const withOtherImport = chapterPrograms.map((program) => ({
  ...program,
  code: program.code.replace(/ from 'hearsay(\/gossip)?';/, (_, core) => ` from 'hearsay${core ? '' : '/gossip'}';`),
}));
const blocksIn = (...languages: string[]): CodeBlock[] =>
  blocks.filter((block) => languages.includes(block.language) && !chapterParts.includes(block));
const locationOf = ({ path, line }: CodeBlock): string => `${path}:${line}`;

/** Adds each block without an import above the last line of the program before it, as the chapters tell the reader. */
function programsOf(parts: readonly CodeBlock[]): CodeBlock[] {
  const programs: CodeBlock[] = [];
  for (const part of parts) {
    const before = programs.at(-1);
    if (before?.path !== part.path || part.code.startsWith('import ')) programs.push(part);
    else programs.splice(-1, 1, { ...before, code: before.code.replace(/.*\n$/, (last) => part.code + last) });
  }
  return programs;
}

const directory = mkdtempSync(join(tmpdir(), 'hearsay-blocks-'));
afterAll(() => rmSync(directory, { recursive: true }));

/** The names that a JavaScript fragment may use without declaring them. */
const CONTEXT = `
  type Hearsay = typeof import('hearsay');
  declare const createNode: Hearsay['createNode'], withGossip: Hearsay['withGossip'];
  declare const HearsayProvider: typeof import('hearsay/yjs').HearsayProvider, Y: typeof import('yjs');
  declare const handlers: Hearsay['handlers'];
  declare const z: typeof import('zod');
  // The scope of a service worker, whose library cannot stand beside the DOM's.
  interface Window { registration: ServiceWorkerRegistration; clients: any; onpush: any; onnotificationclick: any }
  interface NotificationOptions { renotify?: boolean }
  ${Object.entries({
    "import('hearsay').HearsayNode": 'node ann bob',
    "import('hearsay').Group<any>": 'group trip chat club street',
    "import('hearsay').ObjectApp<any> & import('hearsay').GossipApp & import('hearsay').StateHistory": 'app',
    "import('hearsay').Topic": 'topic news archive',
    "import('hearsay').Message<any>": 'message',
    "import('hearsay').Person & import('hearsay').NearbyPerson": 'person',
    "import('hearsay/yjs').HearsayProvider": 'provider',
    "import('yjs').Doc": 'doc',
    "import('hearsay').Marks<any>": 'marks',
    "import('hearsay').GossipStore": 'shared',
    string: 'link relay',
    // These belong to the reader's own app, or to an editor.
    any: 'test expect emitter bus io bot service database store machine feed tips films methods events show showFriends showError showNames showQuestions user element editor schema EditorState EditorView CollaborationPlugin useCreateBlockNote',
  })
    .flatMap(([type, names]) => names.split(' ').map((name) => `declare const ${name}: ${type};`))
    .join('\n')}
  ${['@blocknote/*', '@tiptap/*', 'codemirror', 'express', 'quill*', 'svelte/store', 'y-*', 'react-dom/client', '*.jsx', '*/store.js', '*/share.js', '*/service.mjs', '*/gossip.mjs'].map((name) => `declare module '${name}';`).join('\n')}
`;
const JAVASCRIPT_OPTIONS = {
  allowJs: true,
  checkJs: true,
  jsx: 'react-jsx',
  lib: ['ES2023', 'ESNext.Disposable', 'DOM', 'DOM.AsyncIterable'],
  noImplicitAny: false,
  strictNullChecks: false,
  exactOptionalPropertyTypes: false,
  useUnknownInCatchVariables: false,
  noImplicitReturns: false,
  noPropertyAccessFromIndexSignature: false,
  noUnusedLocals: false,
  noUnusedParameters: false,
};
/** A chapter has pages, sending methods with empty bodies, and `localStorage.lines`. */
const CHAPTER_OPTIONS = {
  lib: ['ES2023', 'ESNext.Disposable', 'DOM'],
  noUnusedParameters: false,
  noPropertyAccessFromIndexSignature: false,
};
/** Errors that only a cast would remove: reading untyped data, also in a schema, and the DOM's general `Element`. */
const NEEDS_A_CAST = /type '(unknown|Element)'|is not assignable to type '[^']* \| Schema\) & AudienceOf<unknown>'/;

/** @returns the errors in these blocks, each with its line in the document */
function errorsIn(given: readonly CodeBlock[], options?: object, context: string = ''): string[] {
  const folder = folderInPackage();
  try {
    const files = given.map(({ language, code }, at) => {
      const file = join(folder, `${at}.${language === 'diff' ? 'js' : language}`);
      writeFileSync(file, language === 'diff' ? code.replace(/^(-.*|\+)/gm, '') : code);
      return file;
    });
    writeFileSync(join(folder, 'context.d.ts'), context);
    // With other options than its own, `src` has errors that say nothing about the blocks.
    return compileErrors([...files, join(folder, 'context.d.ts')], options)
      .filter((error) => options === undefined || error.startsWith(folder))
      .map((error) =>
        error.replace(folder, '').replace(/^.(\d+)\.\w+:(\d+)/, (_, at: string, line: string) => {
          const block = given[Number(at)]!;
          return locationOf({ ...block, line: block.line + Number(line) });
        }),
      );
  } finally {
    rmSync(folder, { recursive: true });
  }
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

test('every block is closed, and has a language that this file checks', () => {
  const known = new Set(blocksIn('ts', 'js', 'jsx', 'diff', 'sh', 'json', 'html', 'text'));
  const isNotation = ({ path, language }: CodeBlock): boolean => language === '' && /^(docs\/)?protocol/i.test(path);
  expect(known.size).toBeGreaterThan(80);
  const unknown = blocks.filter((block) => !known.has(block) && !chapterParts.includes(block) && !isNotation(block));
  expect(unknown.map(locationOf)).toEqual([]);
  expect(pages.filter(({ prose }) => /^[ >]*(```|~~~)/m.test(prose)).map(({ path }) => path)).toEqual([]);
});

describe('the compiler', () => {
  test('TypeScript compiles as strictly as the project', () => {
    const wrong = { path: 'wrong', line: 0, language: 'ts', code: 'export const twice = (x) => 2 * x;' };
    expect(blocksIn('ts').length).toBeGreaterThan(2);
    expect(errorsIn([...blocksIn('ts'), wrong])).toEqual([expect.stringMatching(/^wrong:1: TS7006/)]);
  });

  test("the README's program compiles under `strict`, with all its parts", () => {
    const parts = pages.find(({ path }) => path === 'README.md')!.blocks.filter(({ language }) => language === 'ts');
    const program = { ...parts[0]!, code: parts.map(({ code }) => code).join('\n') };
    expect(parts).toHaveLength(4);
    // The app's sending method has an empty body.
    expect(errorsIn([program], { noUnusedParameters: false })).toEqual([]);
  });

  test("the core's chapters are in TypeScript, and each program compiles under `strict` with either import", () => {
    const wrong = { path: 'wrong', line: 0, language: 'ts', code: 'export const twice = (x) => 2 * x;\nnode.close();' };
    expect(new Set(chapterBlocks.map(({ language }) => language))).toEqual(new Set(['sh', 'ts', 'html']));
    expect(new Set(chapterPrograms.map(({ path }) => path)).size).toBe(7);
    expect(errorsIn([...chapterPrograms, ...withOtherImport, wrong], CHAPTER_OPTIONS)).toEqual(
      ['wrong:1: TS7006', 'wrong:2: TS2'].map((start) => expect.stringMatching(`^${start}`)),
    );
  });

  test('JavaScript uses only exports, members and options that exist', () => {
    const code = "import { join } from 'hearsay';\ntrip.sent('hello');\ntrip.invite({ persons: 2 });\nnowhere();";
    const wrong = { path: 'wrong', line: 0, language: 'js', code };
    const errors = errorsIn([...blocksIn('js', 'jsx', 'diff'), wrong], JAVASCRIPT_OPTIONS, CONTEXT).filter(
      (error) => !NEEDS_A_CAST.test(error),
    );
    expect(errors).toEqual([1, 2, 3, 4].map((line) => expect.stringMatching(`^wrong:${line}: `)));
  });
});

describe('the programs', () => {
  const runsAlone = ({ code }: CodeBlock): boolean => !/process\.stdin|tabNode\(/.test(code);
  const outputOf = (code: string): string =>
    [...code.matchAll(/; \/\/ → (.*)$/gm)].map(([, line = '']) => `${line}\n`).join('');
  const programs = [
    ...chapterPrograms.filter(runsAlone),
    ...blocksIn('ts', 'js').filter(({ language, code }) => language === 'ts' || code.includes('; // → ')),
  ];

  test.each(programs)('the program at $path:$line prints what its comments say', async (block) => {
    const { language, code } = block;
    const name = locationOf(block).replace(/\W/g, '-');
    const output = outputOf(code);
    expect(output).not.toBe('');
    expect(await printed(code, name)).toBe(output);
    // Readers start a whole program more than once, and it finds what it saved.
    const hasSaved = readdirSync(join(directory, name)).length > 0;
    const isWhole = language === 'js' || chapterPrograms.includes(block);
    if (isWhole && hasSaved) expect(await printed(code, name)).toBe(output);
  });

  test.each(withOtherImport.filter(runsAlone))(
    'the program at $path:$line runs with the other import',
    async (block) => {
      expect(await printed(block.code, `other-${locationOf(block).replace(/\W/g, '-')}`)).toBe(outputOf(block.code));
    },
  );
});

test('shell blocks parse, and name only scripts that the repository has', () => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { scripts: object };
  const faults = blocksIn('sh').flatMap((block) => {
    // `sh -n` runs nothing. It would read a placeholder such as <link> as two redirections.
    const { stderr } = spawnSync('sh', ['-n'], { input: block.code.replace(/<[\w ]+>/g, 'x'), encoding: 'utf8' });
    const named = block.code.match(/(?<=\bnpm run (?:--?\w+ )*)[a-z][\w:]*/g) ?? [];
    const files = block.code.match(/(?<=\bnode )(?:bench|scripts)\/\S+/g) ?? [];
    return [
      ...(stderr === '' ? [] : [stderr]),
      ...named.filter((name) => !(name in scripts)),
      ...files.filter((file) => !existsSync(join(ROOT, file))),
    ].map((fault) => `${locationOf(block)}: ${fault}`);
  });
  expect(faults).toEqual([]);
});

test('JSON blocks parse', () => {
  for (const { code } of blocksIn('json')) expect(() => void JSON.parse(code)).not.toThrow();
});
