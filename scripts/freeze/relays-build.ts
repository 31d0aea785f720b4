/** Builds a release with the parts that `hearsay relay` and a page use beyond the package's exports. */
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type * as facade from '../../src/base/util/public-api-facade.ts';
import type * as registrar from '../../src/extensions/outbox/push/push-registrar.ts';
import type * as yjs from '../../src/integrations/yjs/index.ts';
import type * as relayNode from '../../src/full/relay-node.ts';
import type * as postgres from '../../src/tools/cli/relay/postgres/postgres-database.ts';
import { checkOut, ROOT } from './build-release.ts';
import type { Library } from './nodes.ts';

/** The types are today's. `startRelayNode` and PostgreSQL exist from 0.6 on, and `PushRegistrar` from 0.8 on. */
export type RelayLibrary = Library & typeof yjs & typeof facade & typeof registrar & typeof relayNode & typeof postgres;

/** The paths in `src` at which some release has them. */
const SOURCES = [
  'index',
  'yjs',
  'integrations/yjs/index',
  'base/util/public-api-facade',
  'node/relay-node',
  'full/relay-node',
  'outbox/push/push-registrar',
  'extensions/outbox/push/push-registrar',
  'tools/cli/relay/postgres/postgres-database',
];

/** @returns a folder that lasts as long as this process, with sources that esbuild can bundle */
export async function sourcesOf(commit: string, ...further: string[]): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-sources-'));
  process.on('exit', () => rmSync(folder, { recursive: true }));
  await checkOut(commit, folder, ...further);
  const manifest = readFileSync(join(folder, 'package.json'), 'utf8');
  writeFileSync(join(folder, 'package.json'), manifest.replace(/"\.\/dist\/(.*?)\.js"/g, '"./src/$1.ts"'));
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
  return folder;
}

export async function loadRelayLibrary(commit: string): Promise<RelayLibrary> {
  const folder = await sourcesOf(commit);
  const paths = SOURCES.map((path) => `./src/${path}.ts`).filter((path) => existsSync(join(folder, path)));
  const stdin = { contents: paths.map((path) => `export * from '${path}';`).join('\n'), resolveDir: folder };
  const outfile = join(folder, 'library.mjs');
  await build({
    stdin,
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'es2023',
    packages: 'external',
  });
  return (await import(pathToFileURL(outfile).href)) as RelayLibrary;
}
