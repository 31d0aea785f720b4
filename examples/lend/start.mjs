// Serves the page and runs a relay, both on loopback: node start.mjs [port] [flags of the relay]
// The relay takes the next port.
import { spawn } from 'node:child_process';
import { createServer } from 'node:http';
import { extname } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { buildSite } from './build.mjs';

const TYPES = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.json': 'application/json',
};

const port = Number(process.argv[2] ?? 7710);
const files = await buildSite(`ws://127.0.0.1:${port + 1}`);

const server = createServer(({ url }, response) => {
  const name = url.slice(1).split('?')[0] || 'index.html';
  if (files.has(name)) response.writeHead(200, { 'Content-Type': TYPES[extname(name)] }).end(files.get(name));
  else response.writeHead(404).end();
});

server.listen(port, '127.0.0.1', () => {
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
  console.log(`Open http://127.0.0.1:${port}, and each invite in another browser profile.`);
});
