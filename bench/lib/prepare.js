/** Installs missing packages, and builds hearsay if its sources have changed. Needs no packages itself. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

const bench = fileURLToPath(new URL('..', import.meta.url));
const root = fileURLToPath(new URL('../..', import.meta.url));

export function prepare() {
  if (!existsSync(join(root, 'node_modules'))) npm(root, 'ci');
  const { dependencies } = JSON.parse(readFileSync(join(bench, 'package.json'), 'utf8'));
  if (!Object.keys(dependencies).every((name) => existsSync(join(bench, 'node_modules', name)))) npm(bench, 'ci');
  if (newest(join(root, 'src')) > oldestBuilt()) npm(root, 'run', 'build');
}

function oldestBuilt() {
  const entry = join(root, 'dist', 'index.js');
  return existsSync(entry) ? statSync(entry).mtimeMs : -Infinity;
}

/**
 * @param {string} folder
 * @returns {number}
 */
function newest(folder) {
  return Math.max(
    ...readdirSync(folder, { recursive: true }).map((file) => statSync(join(folder, String(file))).mtimeMs),
  );
}

/**
 * Prints to stderr, because stdout is for results.
 * @param {string} cwd
 * @param {string[]} args
 */
function npm(cwd, ...args) {
  execFileSync('npm', [...args, '--silent'], {
    cwd,
    stdio: ['ignore', process.stderr, process.stderr],
    shell: process.platform === 'win32',
  });
}
