// Prints the words of each book of the docs, as `wc -w` counts them. It sets no limit.
import { globSync, readFileSync } from 'node:fs';
import { sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
/** The first match decides. */
const BOOKS = [
  ['Generated pages and tables', /^(llms\.txt|docs\/(extensions\/\w+\/)?api\.md)$/],
  ['README, ARCHITECTURE, BENCHMARKS, SECURITY and CONTRIBUTING', /^(?!CHANGELOG|RELEASES)[A-Z]+\.md$/],
  ['The protocol', /^docs\/protocol\//],
  ["The extensions' pages", /^docs\/extensions\//],
  ["The core's pages", /^docs\//],
  ['The changelog, the releases and further measurements', /^(CHANGELOG|RELEASES|bench\/RESULTS)\.md$/],
  ['Notes beside the code, and the examples', /./],
];
const [[GENERATED]] = BOOKS;
const GENERATED_TABLE = /^<!-- Generated .*\n\n(\|.*\n)+/gm;
const TABLE = /^(\|.*\n)+/gm;

const wordsIn = (text) => text.match(/\S+/g)?.length ?? 0;
const words = new Map(BOOKS.map(([book]) => [book, 0]));
const add = (book, count) => words.set(book, words.get(book) + count);
let ofKnownIssues = 0;

const patterns = ['*.md', 'llms.txt', '{.github,bench,docs,examples,scripts,src,test}/**/*.md'];
for (const file of globSync(patterns, { cwd: ROOT, exclude: ['**/node_modules'] })) {
  const path = file.replaceAll(sep, '/');
  const text = readFileSync(ROOT + path, 'utf8');
  const byHand = wordsIn(
    text.replace(path.endsWith('/limits.md') && path !== 'docs/extensions/limits.md' ? TABLE : GENERATED_TABLE, ''),
  );
  add(BOOKS.find(([, pattern]) => pattern.test(path))[0], byHand);
  add(GENERATED, wordsIn(text) - byHand);
  if (path.endsWith('known-issues.md')) ofKnownIssues += byHand;
}

const total = [...words.values()].reduce((sum, count) => sum + count);
for (const [book, count] of [
  ...words,
  ['All books', total],
  ['Of those, the known issues of all parts', ofKnownIssues],
])
  console.log(`${count.toLocaleString('en').padStart(7)} words  ${book}`);
