// Runs Node for Windows under Wine. HEARSAY_WINDOWS_NODE names its node.exe, or else micromamba installs it.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

const TIMEOUT_MS = 600_000;
const has = (program) => spawnSync(program, ['--version']).status === 0;

/** @param dir the working directory, which also gets Wine's files @returns `undefined` if a program is missing */
export function openWine(dir) {
  const given = process.env.HEARSAY_WINDOWS_NODE;
  if (!has('wine') || (given === undefined && !has('micromamba'))) return undefined;
  const exe = given ?? install(join(dir, 'windows'));
  // Wine decodes file names by the locale.
  const env = { ...process.env, WINEPREFIX: join(dir, 'wine'), WINEDEBUG: '-all', LC_ALL: 'C.UTF-8' };
  execFileSync('wine', ['winecfg', '-v', 'win10'], { env, stdio: 'ignore' });
  return {
    async node(...args) {
      // Node for Windows cannot write to a Unix pipe.
      const log = join(dir, 'wine.log');
      const fd = openSync(log, 'w');
      const child = spawn('wine', [exe, ...args], { cwd: dir, env, stdio: ['ignore', fd, fd], timeout: TIMEOUT_MS });
      const [code] = await once(child, 'exit').finally(() => closeSync(fd));
      const text = readFileSync(log, 'utf8').trim();
      if (code !== 0) throw new Error(text);
      return text;
    },
    close: () => spawnSync('wineserver', ['-k'], { env }),
  };
}

function install(home) {
  execFileSync('micromamba', [
    'create',
    '-qy',
    '-p',
    home,
    '--platform',
    'win-64',
    '-c',
    'conda-forge',
    '--no-deps',
    'nodejs=26',
  ]);
  return join(home, 'node.exe');
}
