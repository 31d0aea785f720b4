// Bundles dist for Node, into dist/bundled. Node spends half a millisecond of CPU on each file that it imports, and a
// node has 300. Browsers and Bun take the files as they are: there, a bundler leaves out what an app does not use.
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join, posix } from 'node:path';
import { argv } from 'node:process';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { layers } from './layers.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The licences of all packages in a bundle, which must go with it. */
export async function licences(inputs) {
  const names = new Set(inputs.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []));
  const texts = [...names].sort().map(async (name) => {
    const folder = `${root}node_modules/${name}`;
    const files = (await readdir(folder)).filter((file) => /^licen[cs]e/i.test(file));
    if (files.length === 0) throw new Error(`${name} has no licence, so it cannot be part of a bundle.`);
    const parts = await Promise.all(files.map((file) => readFile(`${folder}/${file}`, 'utf8')));
    return [name, '='.repeat(name.length), ...parts.map((part) => part.trim())].join('\n\n');
  });
  return `${(await Promise.all(texts)).join('\n\n\n')}\n`;
}

/**
 * The files of rxjs that we share with an app, so that `instanceof` and `config` work across both. Its operators have
 * no state, and go into the bundle: they would be eighty more files to load.
 */
const SHARED_RXJS = [
  ...['Observable', 'Subscriber', 'Subscription', 'Subject', 'BehaviorSubject', 'ReplaySubject'],
  ...['config', 'util/EmptyError'],
].map((file) => `internal/${file}`);
const RXJS = join(root, 'node_modules/rxjs/dist/esm');

const exportsOf = (path, names = Object.keys(createRequire(root)(path))) =>
  names.map((name) => `exports.${name} = require('${path}').${name};`);
/** In an app's ESM bundle, `ws` cannot `require` Node's modules, and esbuild's error does not say what to do. */
const EXPLAIN_WS = `try { require('ws'); } catch (cause) {
  if (!cause.message.startsWith('Dynamic require')) throw cause;
  throw new Error('The package ws cannot be in an ESM bundle. Leave the packages out, as esbuild does with --packages=external.', { cause });
}`;
/** Packages of small CommonJS files, for which `import` takes three times as long as `require`: our lines for each. */
const REQUIRED = {
  rxjs: SHARED_RXJS.flatMap((file) => exportsOf(`rxjs/${file}`)),
  ws: [EXPLAIN_WS, ...exportsOf('ws', ['WebSocket', 'WebSocketServer'])],
};

const requires = {
  name: 'requires',
  setup({ onResolve }) {
    const required = (name) => ({ path: `./${name}.cjs`, external: true, sideEffects: false });
    onResolve({ filter: /^ws$/ }, () => required('ws'));
    onResolve({ filter: /^rxjs$/ }, () => ({ path: join(RXJS, 'index.js'), sideEffects: false }));
    onResolve({ filter: /^\..*\/\w+$/ }, ({ path, resolveDir }) =>
      SHARED_RXJS.some((file) => join(RXJS, file) === join(resolveDir, path)) ? required('rxjs') : undefined,
    );
  },
};

/** The command and the web server use all of zod. They get their own copy, so that a node loads only `zod/mini`. */
const fullZod = {
  name: 'full-zod',
  setup({ onResolve, onLoad }) {
    const copy = (path) => ({ path, namespace: 'full', sideEffects: false });
    onResolve({ filter: /^zod$/ }, () => copy('node_modules/zod/index.js'));
    onResolve({ filter: /./, namespace: 'full' }, ({ path, importer }) => copy(posix.join(importer, '..', path)));
    onLoad({ filter: /./, namespace: 'full' }, async ({ path }) => ({ contents: await readFile(join(root, path)) }));
  },
};

/**
 * All that Node gets by a name in package.json, as one bundle, so that they share their classes.
 * @param {string} [home] the folder of package.json, and of the files that it names
 */
export async function bundle(home = root) {
  const { exports, imports, dependencies, peerDependencies } = JSON.parse(
    await readFile(`${home}package.json`, 'utf8'),
  );
  const entries = Object.values({ ...exports, ...imports }).filter(({ node }) => node?.includes('/bundled/'));
  const options = {
    // Side by side: `src/tools/package-paths.ts` finds the pages from there, too.
    entryPoints: entries.map((entry) => ({ in: entry.default, out: entry.node.replace(/.*\/|\.js$/g, '') })),
    absWorkingDir: home,
    outdir: dirname(entries[0].node),
    nodePaths: [`${root}node_modules`],
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    // Less to parse. Names and line breaks stay, for stack traces.
    minifySyntax: true,
    // No app ever sees our zod, which is a hundred files, or the fallback cipher, which few will run.
    external: Object.keys({ ...dependencies, ...peerDependencies })
      .filter((name) => !['zod', 'rxjs', '@noble/ciphers'].includes(name))
      .flatMap((name) => [name, `${name}/*`]),
    // Its paths lead to the sources.
    tsconfigRaw: '{}',
    plugins: [requires, fullZod],
    write: false,
    metafile: true,
    logLevel: 'error',
  };
  const inLayers = await layers(options, dirname(exports['.'].default));
  const { metafile, outputFiles } = await build({ ...options, plugins: [...options.plugins, inLayers] });
  const into = dirname(outputFiles[0].path);
  await mkdir(into, { recursive: true });
  for (const { path, contents } of outputFiles) await writeFile(path, contents);
  for (const [name, lines] of Object.entries(REQUIRED))
    await writeFile(join(into, `${name}.cjs`), `${lines.join('\n')}\n`);
  await writeFile(join(into, 'licences.txt'), await licences(Object.keys(metafile.inputs)));
}

if (argv[1] === fileURLToPath(import.meta.url)) await bundle(argv[2]);
