/** Starts a PostgreSQL, a PgBouncer or an nginx on loopback, in a temporary folder. The tests use this too. */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import { freePort } from './free-port.js';

export const PASSWORD = 'only-for-loopback';

/** Debian installs the servers outside the `PATH`. */
const DEBIAN = '/usr/lib/postgresql';
const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN).map((version) => join(DEBIAN, version, 'bin')) : [];
const env = { PATH: [process.env['PATH'], ...versions, '/usr/sbin'].join(delimiter), LC_ALL: 'C' };
/** PostgreSQL and PgBouncer refuse to run as root. */
const owner = process.getuid?.() === 0 ? { uid: idOfNobody('-u'), gid: idOfNobody('-g') } : undefined;

/**
 * @param {{ cert: string, key: string }} [tls]
 * @param {readonly string[]} [hba] lines of pg_hba.conf, ahead of the one that asks everybody for SCRAM
 */
export async function startPostgres(tls, hba = []) {
  const port = await freePort();
  const cwd = folderWith({ password: PASSWORD, ...tls });
  const init = [
    '--no-sync',
    '--username=relay',
    '--pwfile=password',
    '--auth=scram-sha-256',
    '--encoding=UTF8',
    'data',
  ];
  await promisify(execFile)('initdb', init, { cwd, env, ...owner }).catch((cause) => {
    throw new Error('initdb failed. Install PostgreSQL: see test/README.md.', { cause });
  });
  writeFileSync(join(cwd, 'data', 'pg_hba.conf'), [...hba, 'host all all all scram-sha-256\n'].join('\n'));
  const secure = tls ? ['--ssl=on', '--ssl_cert_file=../cert', '--ssl_key_file=../key'] : [];
  const args = ['-D', 'data', '-h', '127.0.0.1', '-p', String(port), '-k', '', ...secure];
  return startServer('postgres', args, { cwd, port, ready: /ready to accept connections/, signal: 'SIGQUIT' });
}

/** @param {{ port: number }} before */
export async function startPgBouncer(before) {
  const port = await freePort();
  const config = `[databases]
* = host=127.0.0.1 port=${before.port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = transaction
default_pool_size = 4
`;
  const cwd = folderWith({ config, users: `"relay" "${PASSWORD}"\n` });
  return startServer('pgbouncer', ['config'], { cwd, port, ready: /process up/, signal: 'SIGKILL' });
}

/**
 * In the foreground, with a log of requests that is on unless the configuration turns it off.
 * @param {number} port @param {Record<string, string>} files among them `nginx.conf`
 */
export async function startNginx(port, files) {
  const ownFiles = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${use};`);
  const config = String(files['nginx.conf']).replace('http {', `$& ${ownFiles.join(' ')} access_log nginx.log;`);
  const cwd = folderWith({ ...files, 'nginx.conf': config });
  const globals = 'daemon off; pid nginx.pid; error_log stderr notice; error_log nginx.log;';
  const args = ['-p', cwd, '-c', 'nginx.conf', '-e', 'stderr', '-g', globals];
  const { stop } = await startServer('nginx', args, { cwd, port, ready: /start worker process \d/, signal: 'SIGTERM' });
  return { stop, log: () => readFileSync(join(cwd, 'nginx.log'), 'utf8') };
}

/**
 * @param {string} command
 * @param {string[]} args
 * @param {{ cwd: string, port: number, ready: RegExp, signal: NodeJS.Signals }} options
 */
async function startServer(command, args, { cwd, port, ready, signal }) {
  /** @type {import('node:child_process').ChildProcess} */
  let child;
  const kill = () => child.kill(signal);
  const start = () =>
    new Promise((resolve, reject) => {
      let log = '';
      child = spawn(command, args, { cwd, env, ...owner, stdio: ['ignore', 'ignore', 'pipe'] });
      child.stderr?.on('data', (chunk) => {
        log = log.slice(-4_000) + chunk;
        if (ready.test(log)) resolve(undefined);
      });
      child.once('error', (cause) => reject(new Error(`Install ${command}: see test/README.md.`, { cause })));
      child.once('close', () => reject(new Error(`${command} ended: ${log}`)));
    });
  const crash = async () => {
    if (kill()) await once(child, 'close');
  };
  const stop = async () => {
    process.off('exit', kill);
    await crash();
    rmSync(cwd, { recursive: true, force: true });
  };
  await start();
  process.on('exit', kill);
  return {
    url: `postgres://relay:${PASSWORD}@127.0.0.1:${port}/postgres`,
    port,
    get pid() {
      return child.pid;
    },
    start,
    crash,
    stop,
  };
}

/** @param {Record<string, string>} files */
function folderWith(files) {
  // Root's own temporary folder may be closed to the servers' user.
  const folder = mkdtempSync(join(owner ? '/tmp' : tmpdir(), 'hearsay-postgres-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o600 });
  if (owner) for (const name of ['.', ...Object.keys(files)]) chownSync(join(folder, name), owner.uid, owner.gid);
  return folder;
}

/** @param {string} flag */
function idOfNobody(flag) {
  return Number(execFileSync('id', [flag, 'nobody']));
}
