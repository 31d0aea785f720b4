// Builds the classic script of `hearsay/share`: hearsay.js, which blocks a page, and the file that it then loads.
import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { argv } from 'node:process';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { licences } from './bundle.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const REST = 'hearsay-node.js';
/** The code of `storeForAnybody` has a file of its own, since hardly any page is a keeper. */
const KEEPER = 'hearsay-keeper.js';
const withoutKeeper = {
  name: 'without-keeper',
  setup: ({ onResolve }) => onResolve({ filter: /open-keeper-chunk/ }, () => ({ path: `./${KEEPER}`, external: true })),
};

const bundle = (entry, options) =>
  build({
    entryPoints: [`src/integrations/share/page/${entry}.ts`],
    tsconfig: `${root}config/tsconfig.browser.json`,
    absWorkingDir: root,
    bundle: true,
    minify: true,
    target: 'es2022',
    // Safari 16.0 lacks them.
    supported: { 'class-static-blocks': false },
    // A relay's address is a URL.
    external: ['@multiformats/*'],
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'error',
    ...options,
  });

/** @param {string} into a folder */
export async function buildScript(into) {
  const rest = await bundle('sharing-with-bar', { format: 'esm', plugins: [withoutKeeper] });
  const keeper = await bundle('../../../full/open-keeper-chunk', { format: 'esm' });
  const [{ text }] = rest.outputFiles;
  // A cache must not pair the files of two releases.
  const path = `./${REST}?v=${createHash('sha256').update(text).digest('hex').slice(0, 8)}`;
  const first = await bundle('classic-script', {
    format: 'iife',
    // The default build of RxJS is ES5, whose helpers would block the page, too.
    conditions: ['es2015', 'module'],
    define: { REST_PATH: JSON.stringify(path) },
  });
  await mkdir(into, { recursive: true });
  await writeFile(`${into}/${REST}`, text);
  await writeFile(`${into}/${KEEPER}`, keeper.outputFiles[0].text);
  await writeFile(`${into}/hearsay.js`, first.outputFiles[0].text);
  await writeFile(`${into}/hearsay-licences.txt`, await licences(Object.keys(rest.metafile.inputs)));
}

if (argv[1] === fileURLToPath(import.meta.url)) await buildScript(argv[2] ?? `${root}dist/script`);
