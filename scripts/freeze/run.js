/**
 * Lets releases write the fixtures of test/frozen. It needs the full git history, and for some scenes Chromium and
 * PostgreSQL.
 *
 *     npm run freeze -- 0.12                      # all fixtures of a release
 *     npm run freeze -- 0.1 0.2 --only friends    # one scene, for a fixture that must have more
 *
 * A new release needs a row in releases.ts. Never freeze a fixture again to make its test pass.
 */
import { fileURLToPath, URL } from 'node:url';
import { build } from 'esbuild';

const bundle = new URL('../../build/freeze/freeze.js', import.meta.url);
await build({
  entryPoints: [fileURLToPath(new URL('freeze.ts', import.meta.url))],
  outfile: fileURLToPath(bundle),
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'es2023',
  packages: 'external',
});
await import(bundle.href);
