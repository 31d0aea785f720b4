/** parts.ts for scripts, since Node 20 cannot import TypeScript. */
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const { outputFiles } = buildSync({
  entryPoints: [fileURLToPath(new URL('parts.ts', import.meta.url))],
  bundle: true,
  platform: 'node',
  format: 'esm',
  write: false,
});
export const { CORE, PARTS, partOfPath } = await import(
  `data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`
);
