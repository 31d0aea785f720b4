/** The nginx and the alerts of docs/guides/deploy-a-relay.md, with a real nginx and `promtool`. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import WebSocket from 'ws';
import { freePort } from '../../../../bench/lib/free-port.js';
import { startNginx } from '../../../../bench/lib/postgres.js';
import { SUBPROTOCOL } from '../../../../src/transport/ws/options.ts';
import { parsePage } from '../../../support/markdown.ts';
import { newDatabase } from '../../../support/postgres.ts';
import { ROOT } from '../../../support/sources.ts';
import { CERT, KEY } from '../certificate.ts';
import { end, file, newDir } from '../processes.ts';
import { SEED, startRelay, type Relay } from '../relay-process.ts';
import { pair, visit } from '../relay-users.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const guide = parsePage('guide', read('docs/guides/deploy-a-relay.md'));
const CONFIG = read('examples/relay/nginx.conf');

const cleanups: (() => unknown)[] = [];
afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));

/** Only the addresses and the paths of the certificate differ from the guide's. */
async function nginxBefore(port: number, relays: readonly Relay[], listen = 'listen 443;') {
  const servers = relays.map((relay) => `server 127.0.0.1:${relay.port} max_fails=0;`);
  const config = CONFIG.replace(/(\s*server relay-\d.*)+/, servers.join(' '))
    .replace('listen 7700;', listen.replace('443', `127.0.0.1:${port}`))
    .replaceAll('/etc/ssl/relay.example/', '');
  const nginx = await startNginx(port, { 'nginx.conf': config, 'fullchain.pem': CERT, 'privkey.pem': KEY });
  cleanups.push(() => nginx.stop());
  return nginx;
}

test("the guide's configuration of nginx is the example's", () => {
  expect(guide.blocks.map(({ code }) => code)).toContain(CONFIG);
});

test('it serves two instances, and logs no request, even one that fails', async () => {
  const [database, port] = [await newDatabase(), await freePort()];
  const instance = async (): Promise<Relay> => {
    const own = await freePort();
    const flags = ['--store', '16MB', '--port', `${own}`, '--instance-url', `ws://127.0.0.1:${own}`];
    return startRelay(flags, { HEARSAY_SEED: SEED, HEARSAY_DATABASE: database });
  };
  const [one, other] = [await instance(), await instance()];
  const nginx = await nginxBefore(port, [one, other]);
  const [ann, bob] = await pair({ keepers: [`ws://127.0.0.1:${port}`] });
  await visit(ann, 2);
  await end(one);
  expect(await visit(bob, 0)).toBe(2);
  await end(other);
  expect((await fetch(`http://127.0.0.1:${port}/to/somebody`)).status).toBe(502);
  expect(nginx.log()).not.toMatch(/GET|client/);
});

test("with TLS and the guide's flags, a caller from a private address has the limits of that address", async () => {
  const flags = /add `--host 127.0.0.1 (.*?)` to the command/.exec(guide.prose)?.[1]?.split(' ') ?? [];
  const [relay, port] = [await startRelay([...flags, '--max-sockets-per-address', '8']), await freePort()];
  await nginxBefore(port, [relay], guide.blocks.find(({ code }) => code.startsWith('listen 443 ssl;'))?.code);
  const opens = (): Promise<boolean> => {
    const options = { ca: CERT, servername: 'localhost', localAddress: '127.0.0.2' };
    const socket = new WebSocket(`wss://127.0.0.1:${port}`, SUBPROTOCOL, options);
    cleanups.push(() => socket.terminate());
    return new Promise((resolve) => socket.on('open', () => resolve(true)).on('error', () => resolve(false)));
  };
  const opened = await Promise.all(Array.from({ length: 14 }, opens));
  expect([opened.filter(Boolean).length, (await relay.counts()).refused]).toEqual([8, { 'address-full': 6 }]);
  await end(relay);
});

test('promtool accepts the alerts, and a relay exports each metric that they name', async () => {
  const rows = [...guide.tables, ...parsePage('store', read('docs/extensions/command/relay.md')).tables].flatMap(
    ({ rows }) => (rows[0]?.[0] === 'expression' ? rows.slice(2) : []),
  );
  const rules = rows.map(([cell = ''], at) => ({ alert: `Alert${at}`, expr: cell.replaceAll('`', '') }));
  execFileSync('promtool', [
    'check',
    'rules',
    file('rules.yml', JSON.stringify({ groups: [{ name: 'relay', rules }] })),
  ]);
  const relay = await startRelay(['--store', '16MB', '-d', newDir(), '--metrics-port', '0']);
  const input = await relay.metrics();
  execFileSync('promtool', ['check', 'metrics'], { input });
  const named = rules.flatMap(({ expr }) => expr.match(/hearsay_relay_\w+/g) ?? []);
  expect(named).toContain('hearsay_relay_store_failures_total');
  expect(input.match(/^hearsay_relay_\w+/gm)).toEqual(expect.arrayContaining(named));
  await end(relay);
});
