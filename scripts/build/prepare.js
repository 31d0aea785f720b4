// npm runs this when it installs or packs a checkout, and also at each `npx hearsay` in it. The last case builds only
// if a source has changed: a build takes seconds, and deletes dist under nodes that are running.
import { spawnSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
/** The build writes it last, so it also shows that the build was complete. */
const LAST_OUTPUT = 'dist/web/page/licences.txt';

const changedMs = (path) => statSync(root + path, { throwIfNoEntry: false })?.mtimeMs ?? -Infinity;

function isBuilt() {
  const sources = readdirSync(`${root}src`, { recursive: true }).map((path) => `src/${path}`);
  const builtMs = changedMs(LAST_OUTPUT);
  return ['package.json', 'src', ...sources].every((path) => changedMs(path) < builtMs);
}

if (process.env.npm_command !== 'exec' || !isBuilt())
  process.exitCode = spawnSync('npm run build', { cwd: root, shell: true, stdio: 'inherit' }).status ?? 1;
