/**
 * Tells the core's tests from the rest, by the folder of `src` that their folder mirrors. Their imports cannot tell,
 * since each whole node imports the extensions through its wiring.
 */
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

// Node 20 cannot import TypeScript.
const { outputFiles } = buildSync({
  entryPoints: [fileURLToPath(new URL('parts.ts', import.meta.url))],
  bundle: true,
  platform: 'node',
  format: 'esm',
  write: false,
});
const { CORE, partOfPath } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);

/** These folders mirror no source, and test the protocol of links and rumors from outside. */
const PROTOCOL = /^test\/(hostile|wire)\//;

const isOfCore = ({ path }) => PROTOCOL.test(path) || partOfPath(path.replace(/^test\//, 'src/')) === CORE;

/** `PART` selects one of these. */
export const PARTS = { core: isOfCore, rest: (file) => !isOfCore(file) };
