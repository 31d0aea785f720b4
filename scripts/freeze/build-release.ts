/** Builds the library as it was at a commit of this repository, against the packages that are installed now. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import type * as facade from '../../src/base/util/public-api-facade.ts';
import type * as index from '../../src/index.ts';
import type * as stores from '../../src/integrations/stores/index.ts';
import type * as yjs from '../../src/integrations/yjs/index.ts';
import type * as node from '../../src/full/node.ts';

/** The modules of a build, each as `<name>.mjs`. The types are today's, so a release can lack parts of them. */
export interface Modules {
  readonly index: typeof index;
  /** Has `startNode`, which takes all limits. */
  readonly 'node/node': typeof node;
  readonly yjs: typeof yjs;
  readonly stores: typeof stores;
  /** From 0.3 on. Leads behind the public objects, for a scene that must stop a release at a certain step. */
  readonly facade: typeof facade;
}

/** Each module with a path in `src` at which some release has it. */
const SOURCES: readonly (readonly [keyof Modules, string])[] = [
  ['index', 'index'],
  ['node/node', 'node/node'],
  ['node/node', 'full/node'],
  ['yjs', 'yjs'],
  ['yjs', 'integrations/yjs/index'],
  ['stores', 'integrations/stores/index'],
  ['facade', 'base/util/public-api-facade'],
];

/** Also right for the bundle of this script, which lies in build/freeze. */
export const ROOT: string = fileURLToPath(new URL('../..', import.meta.url));
const run = promisify(execFile);

export async function buildRelease(commit: string, folder: string): Promise<void> {
  const sources = mkdtempSync(`${folder}-sources-`);
  try {
    await checkOut(commit, sources);
    // What the package calls `#platform` is a file of dist. Here it has to be a source.
    const manifest = readFileSync(join(sources, 'package.json'), 'utf8');
    writeFileSync(
      join(sources, 'package.json'),
      manifest.replace(/"\.\/dist\/(.*?)\.js"/g, (_, path: string) => `"./src/${path}.ts"`),
    );
    const entryPoints = SOURCES.map(([out, path]) => ({ in: join(sources, 'src', `${path}.ts`), out }));
    await build({
      entryPoints: entryPoints.filter((entry) => existsSync(entry.in)),
      outbase: join(sources, 'src'),
      outdir: folder,
      outExtension: { '.js': '.mjs' },
      bundle: true,
      splitting: true,
      format: 'esm',
      platform: 'node',
      target: 'es2023',
      packages: 'external',
    });
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
  } finally {
    rmSync(sources, { recursive: true });
  }
}

/** Writes `src`, package.json and the further paths of a commit into a folder. */
export async function checkOut(commit: string, folder: string, ...further: string[]): Promise<void> {
  const archive = join(folder, 'archive.tar');
  try {
    await run('git', ['archive', '-o', archive, commit, 'src', 'package.json', ...further], { cwd: ROOT });
  } catch (cause) {
    throw new Error(
      `This runs a node of commit ${commit}, which is not in the git history here. In a shallow clone, run "git fetch --unshallow". Without git's history, clone the repository.`,
      { cause },
    );
  }
  await run('tar', ['-xf', 'archive.tar'], { cwd: folder });
}
