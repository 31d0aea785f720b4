// Prints the lines of TypeScript in `src`, with comments and blank lines, for the core and for each extension.
import { readdirSync, readFileSync } from 'node:fs';
import { sep } from 'node:path';
import { PARTS, partOfPath } from '../test/support/parts.ts';

const root = new URL('..', import.meta.url);
const paths = readdirSync(new URL('src', root), { recursive: true })
  .filter((name) => /\.tsx?$/.test(name))
  .map((name) => `src/${name.replaceAll(sep, '/')}`);
const lines = new Map(PARTS.map((part) => [part, 0]));
for (const path of paths) {
  const part = partOfPath(path);
  if (part === undefined) throw new Error(`${path} belongs to no part. Add its folder to test/support/parts.ts.`);
  lines.set(part, lines.get(part) + readFileSync(new URL(path, root), 'utf8').split('\n').length - 1);
}

const total = [...lines.values()].reduce((sum, count) => sum + count);
for (const [part, count] of [...lines, ['All of src', total]])
  console.log(`${count.toLocaleString('en').padStart(7)} lines  ${part}`);
