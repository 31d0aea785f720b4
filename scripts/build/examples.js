// Builds the package and its examples, unless nothing has changed since the last time. A fresh clone installs first.
import { execSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { installIfNeeded } from '../install-if-needed.js';

const PACKAGE_SOURCES = [
  'src',
  'package.json',
  'tsconfig.json',
  'config/tsconfig.build.json',
  'config/tsconfig.browser.json',
];
const SOURCES = [...PACKAGE_SOURCES, 'examples', 'config/tsconfig.examples.json'];

const root = fileURLToPath(new URL('../..', import.meta.url));
const done = `${root}build/done`;
/** The package's build writes it after all that the examples need. */
const packageDone = `${root}dist/web/page/licences.txt`;

/** Includes the folders themselves, which change when a file in them is deleted. */
function changedMs(path) {
  const stat = statSync(path);
  const below = stat.isDirectory() ? readdirSync(path).map((name) => changedMs(`${path}/${name}`)) : [];
  return Math.max(stat.mtimeMs, ...below);
}

const isCurrent = (output, sources) =>
  existsSync(output) && sources.every((path) => changedMs(root + path) < statSync(output).mtimeMs);
const run = (command) => execSync(command, { cwd: root, stdio: 'inherit' });

installIfNeeded();
if (!existsSync(`${root}dist`) || !isCurrent(done, SOURCES)) {
  try {
    if (!isCurrent(packageDone, PACKAGE_SOURCES)) run('npm run --silent build');
    rmSync(`${root}build/examples`, { recursive: true, force: true });
    run('tsc -p config/tsconfig.examples.json');
    writeFileSync(done, '');
  } catch (error) {
    process.exitCode = error.status ?? 1;
  }
}
