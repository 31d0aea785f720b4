// The servers of rooms.js, as docs/guides/deploy-a-relay.md sets them up: two instances of `hearsay relay` on
// PostgreSQL, behind an nginx that terminates TLS and also serves the page.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { startNginx, startPostgres } from '../../../bench/lib/postgres.js';
import { DAN } from './namespaces.js';

const [RELAY_PORT, PAGE_PORT] = [7700, 8443];
export const RELAY = `wss://${DAN}:${RELAY_PORT}`;
export const ORIGIN = `https://${DAN}:${PAGE_PORT}`;
export const INSTANCE_PORTS = [7701, 7702];
const SEED = '5e'.repeat(32);

function nginxConfig() {
  const tls = (port) => `listen ${DAN}:${port} ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem;`;
  const page = `server { ${tls(PAGE_PORT)} root .; types { text/html html; text/javascript js; } }`;
  return readFileSync(new URL('../../../examples/relay/nginx.conf', import.meta.url), 'utf8')
    .replace(/relay-(\d):7700/g, (_, number) => `127.0.0.1:${INSTANCE_PORTS[number - 1]}`)
    .replace('listen 7700;', tls(RELAY_PORT))
    .replace('http {', `$& ${page}`);
}

/** @param command the path of `hearsay` @param dir has the certificate and the page's script */
export function siteOf(command, dir) {
  const instances = new Map();
  let postgres;
  let nginx;
  const ask = (port, path) => fetch(`http://127.0.0.1:${port}${path}`).catch(() => undefined);

  async function startInstance(port) {
    const flags = `--host 127.0.0.1 --port ${port} --instance-url ws://127.0.0.1:${port} --proxy 127.0.0.1
      --url ${RELAY} --origin ${ORIGIN} --store 1GB`.split(/\s+/);
    const env = { ...process.env, TMPDIR: dir, HEARSAY_SEED: SEED, HEARSAY_DATABASE: postgres.url };
    const child = spawn(process.execPath, [command, 'relay', ...flags], {
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    instances.set(port, child);
    while ((await ask(port, '/ready'))?.ok !== true) {
      if (child.exitCode !== null) throw new Error(`The instance on port ${port} ended with ${child.exitCode}.`);
      await sleep(100);
    }
  }

  async function stopInstance(port) {
    const child = instances.get(port);
    if (child?.kill('SIGTERM')) await once(child, 'exit');
  }

  return {
    async start() {
      postgres = await startPostgres();
      await Promise.all(INSTANCE_PORTS.map(startInstance));
      const files = ['cert.pem', 'key.pem', 'page.js'].map((name) => [name, readFileSync(join(dir, name), 'utf8')]);
      nginx = await startNginx(RELAY_PORT, {
        ...Object.fromEntries(files),
        'index.html': '<script type="module" src="/page.js"></script>',
        'nginx.conf': nginxConfig(),
      });
    },
    startInstance,
    stopInstance,
    users: () => Promise.all(INSTANCE_PORTS.map(async (port) => (await (await ask(port, '/health')).json()).users)),
    async stop() {
      await Promise.all(INSTANCE_PORTS.map(stopInstance));
      await Promise.all([nginx?.stop(), postgres?.stop()]);
    },
  };
}
