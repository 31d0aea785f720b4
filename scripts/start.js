// Runs the command from the sources. `npm start` shows the page, `npm start -- chat trip` talks. It bundles only what
// runs, which takes a second; a build takes a minute.
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { buildPage } from './build/page.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const out = `${root}build/start`;
const command = build({
  entryPoints: [`${root}src/tools/cli/bin.ts`],
  tsconfig: `${root}config/tsconfig.build.json`,
  absWorkingDir: root,
  outdir: out,
  bundle: true,
  packages: 'external',
  platform: 'node',
  target: 'node26',
  format: 'esm',
  sourcemap: true,
  logLevel: 'error',
});
await Promise.all([command, buildPage(`${root}build/web/page`)]);
await import(pathToFileURL(`${out}/bin.js`).href);
