// Prints how large hearsay is for a browser, and what that is made of: npm run size
import { relative } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

/** The limit for each page of PAGES, with gzip, in KB of 1,024 bytes. */
const MAX_BYTES = 240 * 1024;
/** The dynamic imports that a page awaits before its first message leaves. It prefetches the others later. */
const PAGES = {
  'a page with withGossip': ['src/node/node.ts', 'src/host/rumors/agent-rumors.ts'],
  'a page with a group': ['src/node/node.ts', 'src/groups/group-code.ts'],
};

const root = fileURLToPath(new URL('..', import.meta.url));
const { outputFiles, metafile } = await build({
  entryPoints: [`${root}src/index.ts`],
  tsconfig: `${root}tsconfig.browser.json`,
  absWorkingDir: root,
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  write: false,
  outdir: 'dist',
  metafile: true,
  legalComments: 'none',
});
const gzipped = new Map(outputFiles.map(({ path, contents }) => [relative(root, path), gzipSync(contents).length]));

/** The chunks of these entry points, with all that they import statically. */
function chunksOf(entryPoints) {
  const chunks = new Set();
  for (const entry of entryPoints) {
    const found = Object.entries(metafile.outputs).find(([, { entryPoint }]) => entryPoint === entry);
    if (found === undefined) throw new Error(`${entry} is not loaded on demand. Update PAGES in scripts/size.js.`);
    chunks.add(found[0]);
  }
  for (const chunk of chunks)
    for (const { path, kind } of metafile.outputs[chunk].imports) if (kind === 'import-statement') chunks.add(path);
  return chunks;
}

const sizeOf = (chunks) => [...chunks].reduce((sum, chunk) => sum + gzipped.get(chunk), 0);
const print = (bytes, label) => console.log(`${`${(bytes / 1024).toFixed(1)} KB`.padStart(10)}  ${label}`);

const packages = new Map();
for (const { inputs } of Object.values(metafile.outputs))
  for (const [file, { bytesInOutput }] of Object.entries(inputs)) {
    const [, name = 'hearsay'] = /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file) ?? [];
    packages.set(name, (packages.get(name) ?? 0) + bytesInOutput);
  }
for (const [name, bytes] of [...packages].sort(([, a], [, b]) => b - a)) print(bytes, `${name}, minified`);
for (const [page, entryPoints] of Object.entries(PAGES)) {
  const bytes = sizeOf(chunksOf(['src/index.ts', ...entryPoints]));
  print(bytes, `${page}, with gzip, at most ${MAX_BYTES / 1024}`);
  if (bytes > MAX_BYTES) process.exitCode = 1;
}
print(sizeOf(gzipped.keys()), 'all chunks, with gzip');
