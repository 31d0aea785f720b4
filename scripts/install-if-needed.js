// Lets a command run on a fresh clone. Callers must import packages only afterwards, with `await import(…)`.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Runs `npm ci`, which also builds, if a package is missing. Ends the process if that fails. */
export function installIfNeeded() {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(`${root}package.json`, 'utf8'));
  const names = Object.keys({ ...dependencies, ...devDependencies });
  if (names.every((name) => existsSync(`${root}node_modules/${name}/package.json`))) return;
  console.error('Installing the packages with `npm ci`. Only the first run needs this.');
  // npm warns of the install scripts of locked packages, which is for the maintainers to judge.
  const { status } = spawnSync('npm ci --include=dev --loglevel=error', { cwd: root, shell: true, stdio: 'inherit' });
  if (status === 0) return;
  console.error('`npm ci` did not finish. Its output above says why.');
  process.exit(status ?? 1);
}
