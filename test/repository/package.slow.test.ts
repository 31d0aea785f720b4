import { execFileSync, execSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** A module with a public interface, and an implementation that no public type mentions. */
const MIXED = `import type { Secret } from './internal.ts';
import type { Engine, Part } from './parts.ts';
type Parts = readonly Part[];
/** Public. */
export interface Handle { readonly parts: Parts }
export interface Implementation extends Handle { readonly engine: Engine; readonly secret: Secret }
`;

test('the npm package has the library and its documents, and nothing that only its developers need', () => {
  const listing = execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
    cwd: ROOT,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
    shell: process.platform === 'win32',
  });
  const [{ files, size }] = JSON.parse(listing) as [{ files: { path: string }[]; size: number }];
  const paths = files.map(({ path }) => path);
  expect(paths).toEqual(expect.arrayContaining(['README.md', 'LICENSE', 'docs/extensions/command/README.md']));
  const isCode = (path: string): boolean =>
    /^(bench|build|examples|scripts|src|test)\/|\.map$/.test(path) && !/\/(README|RESULTS)\.md$/.test(path);
  expect(paths.filter(isCode)).toEqual([]);
  expect(size).toBeLessThan(5_400_000);
});

test('a build has a command that runs, and ships neither comments in JavaScript nor internal declarations', async () => {
  const script = (name: string): Promise<unknown> =>
    import(new URL(`../../scripts/build/${name}`, import.meta.url).href);
  const { LAYERS } = (await script('layers.js')) as { readonly LAYERS: readonly string[][] };
  const { EXCHANGE, WITH_NODE } = (await script('on-demand.js')) as { EXCHANGE: string; WITH_NODE: string[] };
  const checkout = mkdtempSync(join(tmpdir(), 'hearsay-build-'));
  try {
    for (const path of ['package.json', 'tsconfig.json', 'config', 'scripts'])
      cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules'), join(checkout, 'node_modules'), 'junction');
    // Building the whole source takes a minute.
    const stub = (path: string, text = 'export {};\n'): void => {
      mkdirSync(dirname(join(checkout, 'src', path)), { recursive: true });
      writeFileSync(join(checkout, 'src', `${path}.ts`), text);
    };
    for (const [, path = ''] of readFileSync(join(ROOT, 'package.json'), 'utf8').matchAll(/"\.\/dist\/(.*)\.js"/g))
      if (!/^(bundled|cli)\//.test(path)) stub(path);
    // The build fails unless the package reaches each file that its scripts name.
    const named = [...LAYERS.flat(), ...WITH_NODE, EXCHANGE]
      .map((file) => file.replace(/^src\/|\.[jt]s$/g, ''))
      .filter((path) => path !== 'index');
    for (const path of named) stub(path);
    stub('internal', 'export type Secret = symbol;\n');
    stub('mixed', MIXED);
    stub('parts', 'export type Part = string;\nexport type Engine = number;\n');
    stub('public', '/** For editors. */\nexport const url: string = /* @__PURE__ */ String(`\n// text`);\n');
    stub(
      'index',
      `export * from './public.ts';\nexport type { Handle } from './mixed.ts';\nexport const parts = (): unknown => [${named.map((path) => `import('./${path}.ts')`).join()}];\n`,
    );
    writeFileSync(join(checkout, 'src/tools/cli/bin.ts'), "#!/usr/bin/env node\nconsole.log('built');\n");
    const command = process.platform === 'win32' ? 'node dist/cli/bin.js' : 'dist/cli/bin.js';
    expect(execSync(`node scripts/build/package.js && ${command}`, { cwd: checkout, encoding: 'utf8' })).toBe(
      'built\n',
    );
    const built = (path: string): string => readFileSync(join(checkout, 'dist', path), 'utf8');
    expect(existsSync(join(checkout, 'dist/internal.d.ts'))).toBe(false);
    expect(built('mixed.d.ts')).toBe(`import type { Part } from './parts.ts';
type Parts = readonly Part[];
/** Public. */
export interface Handle {
    readonly parts: Parts;
}
export {};
`);
    expect(built('parts.d.ts')).toBe('export type Part = string;\nexport {};\n');
    expect(built('public.js')).toBe('export const url = /* @__PURE__ */ String(`\n// text`);\n');
    expect(built('public.d.ts')).toContain('/** For editors. */');
  } finally {
    rmSync(checkout, { recursive: true });
  }
});

test('the smallest pages stay within their size limits', () => {
  // Ends with an error when it is more.
  expect(execFileSync(process.execPath, ['scripts/size.js'], { cwd: ROOT, encoding: 'utf8' })).toContain('with gzip');
});
