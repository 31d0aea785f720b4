// Renews the files that are made from `src` and the docs, or compares them: npm run api [-- --check]
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const OF_DOCS = 'A declaration or a docstring in `src` has changed.';
/** Each maker exports `files`: the text for each path. */
const MAKERS = [
  { maker: './api/tables.js', advice: OF_DOCS },
  { maker: './api/reference-page.js', advice: OF_DOCS },
  { maker: './api/llms.js', advice: 'The README, or a page of the docs that llms.txt copies, has changed.' },
  {
    maker: './api/report.js',
    advice: 'The public API has changed. scripts/api/README.md says which changes are breaks.',
  },
];

for (const { maker, advice } of MAKERS) {
  const { files } = await import(maker);
  for (const [path, text] of files) {
    if (!process.argv.includes('--check')) writeFileSync(join(ROOT, path), text);
    else if (text !== readFileSync(join(ROOT, path), 'utf8')) {
      const options = { cwd: ROOT, input: text, stdio: ['pipe', 'inherit', 'inherit'] };
      spawnSync('git', ['--no-pager', 'diff', '--no-index', '--', path, '-'], options);
      console.error(`${advice} If you mean the change, renew ${path}: npm run api`);
      process.exitCode = 1;
    }
  }
}
