// Builds the static site: node build.mjs wss://relay.example [folder]
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const here = (path) => fileURLToPath(new URL(path, import.meta.url));

/** @returns the content of each file, by its name. `options` go to esbuild. */
export async function buildSite(relay, options = {}) {
  const { outputFiles } = await build({
    entryPoints: { page: here('src/main.tsx') },
    define: { RELAY: JSON.stringify(relay), 'process.env.NODE_ENV': '"production"' },
    jsx: 'automatic',
    format: 'esm',
    bundle: true,
    splitting: true,
    minify: true,
    outdir: here('.'),
    write: false,
    ...(options.tsconfig === undefined && { tsconfigRaw: {} }),
    ...options,
  });
  const files = new Map(outputFiles.map(({ path, contents }) => [basename(path), contents]));
  for (const name of readdirSync(here('public'))) files.set(name, readFileSync(here(`public/${name}`)));

  const hash = createHash('sha256');
  for (const content of files.values()) hash.update(content);
  const names = [...files.keys()].map((name) => (name === 'index.html' ? './' : name));
  const constants = `const FILES = ${JSON.stringify(names)}, VERSION = '${hash.digest('hex')}';\n`;
  return files.set('service-worker.js', constants + readFileSync(here('service-worker.js'), 'utf8'));
}

if (realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  const [relay = '', folder = 'dist'] = process.argv.slice(2);
  if (!/^wss?:\/\//.test(relay)) {
    console.error('usage: node build.mjs wss://relay.example [folder]');
    process.exit(2);
  }
  mkdirSync(folder, { recursive: true });
  for (const [name, content] of await buildSite(relay)) writeFileSync(join(folder, name), content);
  console.log(`Upload ${folder} to a static host with HTTPS.`);
}
