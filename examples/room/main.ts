/** Runs `hearsay relay`, and serves the room's page, both on this computer only. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const TYPES: Readonly<Record<string, string>> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
/** This file runs from build/examples. */
const inCheckout = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** The ports and the relay's key are the same in each run, so that open pages go on after a restart. */
export async function main(print: (line: string) => void, args = process.argv.slice(2)): Promise<void> {
  const [port = '7730', relayPort = '7731'] = args;
  const flags = ['--json', '--host', '127.0.0.1', '--port', relayPort, '--dir', inCheckout('build/room-relay')];
  const relay = spawn(process.execPath, [inCheckout('dist/cli/bin.js'), 'relay', ...flags]);
  createInterface(relay.stderr).on('line', (line) => {
    // The first run's advice on keeping the key is for a relay in production.
    if (!line.includes('"reason":"new-key"')) console.error(line);
  });
  const ended = once(relay, 'close');
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => relay.kill());
  const server = createServer();
  try {
    const failed = ended.then(() => Promise.reject(new Error('The relay did not start.')));
    const [line] = (await Promise.race([once(createInterface(relay.stdout), 'line'), failed])) as [string];
    const files = await bundle((JSON.parse(line) as { readonly url: string }).url);
    server.on('request', ({ url = '/' }, response) => {
      const name = basename(url.replace(/\?.*/, '')) || 'index.html';
      response.writeHead(files.has(name) ? 200 : 404, { 'Content-Type': TYPES[extname(name)] ?? 'font/woff2' });
      response.end(files.get(name));
    });
    await once(server.listen(Number(port), '127.0.0.1'), 'listening');
    print(`Open http://127.0.0.1:${(server.address() as AddressInfo).port}/ to enter a new room. Ctrl-C ends it.`);
    print('To be a second person, open the link of that room in a private window or another browser.');
    await ended;
    if (relay.killed) return;
    print('The relay has ended, and the room with it. Run the command again, and open pages go on.');
    process.exitCode = 1;
  } finally {
    relay.kill();
    server.close();
    server.closeAllConnections();
    await ended;
  }
}

/** @returns the site's files by name. Any bundler will do */
async function bundle(relay: string): Promise<ReadonlyMap<string, Uint8Array>> {
  const { outputFiles } = await build({
    entryPoints: ['index.html', 'page.ts', 'style.css'].map((name) => inCheckout(`examples/room/${name}`)),
    define: { RELAY: JSON.stringify(relay) },
    loader: { '.html': 'copy', '.woff2': 'file' },
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    outdir: 'site',
    write: false,
    // Otherwise esbuild would follow the paths in this project's own tsconfig.json.
    tsconfigRaw: {},
  });
  return new Map(outputFiles.map(({ path, contents }) => [basename(path), contents]));
}
