/**
 * The relay's CPU for a visit beside 1,000 and 100,000 idle registrations, on Linux: npm run bench -- push [--postgres]
 *
 * Two relays take turns. At each, two friends visit alternately. A visit registers for push, reads a post and writes
 * one, for which the relay sends a push to a mock on loopback. With `--postgres`, the database's CPU counts too.
 */
import { spawn } from 'node:child_process';
import { createECDH, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { filter, firstValueFrom } from 'rxjs';
import { createNode, defineMarks, withGossip } from '../../dist/index.js';
import { built } from '../lib/built.js';
import { treeCpuMs } from '../lib/machine.js';
import { fillWithRegistrations } from '../lib/outbox-fills.js';
import { startPostgres } from '../lib/postgres.js';
import { SEED } from '../lib/relay-user.js';
import { spread } from '../lib/statistics.js';

const { implementationOf } = await built('base/util/public-api-facade');
const { PushRegistrar } = await built('extensions/outbox/push/push-registrar');

const [TURNS, VISITS] = [5, 16];
const { values: flags } = parseArgs({ options: { postgres: { type: 'boolean' } } });
const marks = defineMarks({ post: { schema: String, notify: true } });
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-push-'));
const service = createServer((_request, response) => response.writeHead(201).end());
await once(service.listen(0, '127.0.0.1'), 'listening');
const origin = `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (service.address()).port}`;
const keys = { p256dh: createECDH('prime256v1').generateKeys('base64url'), auth: 'A'.repeat(22) };
const newTarget = () => ({ endpoint: `${origin}/${randomBytes(120).toString('base64url')}`, ...keys });
const target = newTarget();
/** @type {(() => unknown)[]} */
const stops = [];

/** @param {string} name @param {string} url */
async function come(name, url) {
  const node = await createNode({
    dir: join(scratch, name),
    listen: false,
    direct: false,
    keepers: [url],
    outbox: true,
  });
  const app = await node.run('posts', withGossip({}, { marks }));
  const synced = () => firstValueFrom(app.status$.pipe(filter((status) => !status.unconfirmed && !status.isSyncing)));
  const registrar = new PushRegistrar(implementationOf(node).push, {
    connected: () => void registrar.register(target),
    answered() {},
  });
  registrar.setVisible(true);
  registrar.review();
  await synced();
  return { node, app, leave: () => synced().then(() => node.close()) };
}

/** @param {number} count @returns a function that makes one turn, and gives the CPU of a visit in ms */
async function relayWith(count) {
  const server = flags.postgres === true ? await startPostgres() : undefined;
  stops.push(() => server?.stop());
  const place = server?.url ?? join(scratch, `relay-${count}`);
  await fillWithRegistrations(place, count, newTarget);
  const bin = fileURLToPath(new URL('../../dist/cli/bin.js', import.meta.url));
  const store = ['--store', '20GB', server ? '--database' : '--dir', place];
  const push = ['--push', 'mailto:operator@app.example', '--push-origin', origin];
  const args = [bin, 'relay', '--host', '127.0.0.1', '--port', '0', '--json', ...store, ...push];
  const env = { ...process.env, HEARSAY_SEED: SEED.toString('hex') };
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  stops.push(() => child.kill() && once(child, 'exit'));
  const { url } = JSON.parse(String(await once(child.stdout, 'data')));
  const [ann, bob] = [await come(`${count}-0`, url), await come(`${count}-1`, url)];
  await bob.node.pals.redeem(await ann.node.pals.invite());
  await Promise.all([ann.leave(), bob.leave()]);
  const cpuMs = () => treeCpuMs(Number(child.pid)) + (server ? treeCpuMs(server.pid) : 0);
  return async () => {
    const before = cpuMs();
    for (let visit = 0; visit < VISITS; visit += 1) {
      const { app, leave } = await come(`${count}-${visit % 2}`, url);
      const pushed = once(service, 'request', { signal: AbortSignal.timeout(60_000) });
      await Promise.all([pushed, app.publish('post', randomBytes(100).toString('hex'))]);
      await leave();
    }
    return (cpuMs() - before) / VISITS;
  };
}

try {
  const [few, many] = [await relayWith(1_000), await relayWith(100_000)];
  const turns = [];
  for (let turn = 0; turn <= TURNS; turn += 1) turns.push({ few: await few(), many: await many() });
  const warm = turns.slice(1);
  const columns = {
    'ms beside 1,000 registrations': warm.map((turn) => turn.few),
    'ms beside 100,000': warm.map((turn) => turn.many),
    ratio: warm.map((turn) => turn.many / turn.few),
  };
  for (const [name, values] of Object.entries(columns)) console.log(`${name}: ${spread(values, 2)}`);
} finally {
  for (const stop of stops.reverse()) await stop();
  service.close().closeAllConnections();
  rmSync(scratch, { recursive: true });
}
