// Serves the page and runs a relay, both on loopback: node start.mjs [port] [flags of the relay]
// The relay takes the next port.
import { spawn } from 'node:child_process';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { buildSite } from './build.mjs';
import { host } from './host.mjs';

const port = Number(process.argv[2] ?? 7710);
const url = await host(await buildSite(`ws://127.0.0.1:${port + 1}`), port);

const command = fileURLToPath(new URL('dist/cli/bin.js', import.meta.resolve('hearsay/package.json')));
const dir = fileURLToPath(new URL('relay-data', import.meta.url));
const flags = [
  '--host',
  '127.0.0.1',
  '--port',
  `${port + 1}`,
  '--store',
  '256MB',
  '--dir',
  dir,
  ...process.argv.slice(3),
];
const relay = spawn(process.execPath, [command, 'relay', ...flags], { stdio: ['ignore', 'ignore', 'inherit'] });
relay.on('exit', (code) => process.exit(code ?? 1));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => relay.kill(signal));
console.log(`Open ${url}, and each invite in another browser profile.`);
