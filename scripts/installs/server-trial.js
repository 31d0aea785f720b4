// Runs in an installed app: starts its server, befriends it, and sends a line each way. With `edited`, it then edits
// the service, and does so again.
//   node trial.mjs built|edited <the server's script in node_modules> <its arguments>
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import process from 'node:process';
import { setTimeout as delay } from 'node:timers/promises';
import { createNode, withGossip } from 'hearsay';

const TIMEOUT_MS = 120_000;
const [mode, script, ...args] = process.argv.slice(2);
if (mode === 'built' && existsSync('data')) throw new Error('The build has created a node.');

async function freePort() {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address();
  await new Promise((resolve) => probe.close(resolve));
  return port;
}

async function until(what, attempt) {
  for (const endMs = Date.now() + TIMEOUT_MS; Date.now() < endMs; await delay(200)) {
    const result = await attempt();
    if (result) return result;
  }
  throw new Error(`Timed out before ${what}.`);
}

const port = await freePort();
const server = spawn(process.execPath, [`node_modules/${script}`, ...args, '--port', String(port)], {
  stdio: ['ignore', 'inherit', 'inherit'],
});
const exited = once(server, 'exit');
const post = (body) =>
  fetch(`http://127.0.0.1:${port}/news`, { method: 'POST', body }).then(
    (response) => (response.ok ? response.text() : ''),
    () => '',
  );
const [friend, emitter, heard] = [await createNode({ dir: 'friend', listen: false }), new EventEmitter(), []];
emitter.on('news', (text) => heard.push(text));

async function exchange(version) {
  await until(`the ${version} version received a line`, async () => {
    emitter.emit('news', 'ping');
    return (await post('')) === `${version} version: ping`;
  });
  await post(`from the ${version}`);
  await until(`the ${version} version sent a line`, () => heard.includes(`from the ${version}`));
}

try {
  await friend.run('news', withGossip(emitter, { events: { news: String } }));
  await friend.pals.redeem(await until('the server gave an invite', () => post('invite')));
  await exchange('first');
  if (mode === 'edited') {
    writeFileSync('service.mjs', readFileSync('service.mjs', 'utf8').replace('first', 'second'));
    await exchange('second');
  }
  console.log('passed');
} finally {
  await friend.close();
  server.kill();
  await exited;
  rmSync('friend', { recursive: true });
}
