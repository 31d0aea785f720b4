// Installs the package as users do, each time in an empty folder, and runs ten lines of app there. Prints the table of
// docs/guides/installation.md:
//   npm run installs [-- pnpm 'Vite 8']
// Builds for browsers need chromium on the PATH.
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { delimiter, dirname, extname, join } from 'node:path';
import process from 'node:process';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { roomOf } from '../../src/node/topics/room-link.ts';
import { cases } from './cases.js';

/** A git address builds the package first, with all development tools. */
const TIMEOUT_MS = 1_800_000;
const PAGE_TIMEOUT_MS = 60_000;
const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const root = fileURLToPath(new URL('../..', import.meta.url));
const dir = mkdtempSync(join(tmpdir(), 'hearsay-installs-'));
const run = promisify(execFile);

const ROOM = roomOf('');
/** Uses the room as a person does: the first profile types a line, and the second says what it shows. */
const VISITOR = `<script type="module">
  const [log, input] = ['pre', 'input'].map((tag) => document.querySelector(tag));
  const isWriter = location.search === '?0';
  if (isWriter) Object.assign(input, { value: 'hello' }).form.requestSubmit();
  else setInterval(() => log.textContent && fetch('/said', { method: 'POST', body: log.textContent.split(': ')[1] }), 100);
</script>`;

/** Opens the room in two profiles, with the installed relay at the port that the manual names. */
async function openRoom(home, folder, profile) {
  const bin = join(home, 'node_modules/hearsay/dist/cli/bin.js');
  const relay = spawn(process.execPath, [bin, 'relay', '--host', '127.0.0.1', '--dir', 'relay'], { cwd: home });
  const ended = once(relay, 'close');
  try {
    const isUp = await Promise.race([once(relay.stdout, 'data').then(() => true), ended.then(() => false)]);
    const links = [0, 1].map((visitor) => `?${visitor}#${ROOM}`);
    return isUp ? await open(folder, profile, links, VISITOR) : 'the relay cannot use port 7700';
  } finally {
    relay.kill();
    await ended;
  }
}

/** Opens a built page in Chromium, in one profile for each suffix of its address. @returns what it says */
async function open(folder, profile, suffixes = [''], addition = '') {
  let said;
  const saying = new Promise((resolve) => (said = resolve));
  const server = createServer(async (request, response) => {
    if (request.url === '/said') for await (const text of request.setEncoding('utf8')) said(text);
    const [url] = request.url.split('?');
    const path = join(folder, url.endsWith('/') ? `${url}index.html` : url);
    response.writeHead(200, { 'content-type': TYPES[extname(path)] ?? 'text/plain' });
    response.write(await readFile(path).catch(() => ''));
    response.end(url === '/' ? addition : '');
  }).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const flags = ['--headless', '--disable-gpu', '--no-first-run', '--disable-background-networking'];
  if (process.getuid?.() === 0) flags.push('--no-sandbox');
  const url = `http://127.0.0.1:${server.address().port}/`;
  const browsers = suffixes.map((suffix, at) =>
    spawn('chromium', [...flags, `--user-data-dir=${profile}-${at}`, url + suffix], { stdio: 'ignore' }),
  );
  for (const browser of browsers) browser.on('error', (error) => said(String(error)));
  const timer = setTimeout(() => said('the page says nothing'), PAGE_TIMEOUT_MS);
  try {
    return await saying;
  } finally {
    clearTimeout(timer);
    for (const browser of browsers) browser.kill();
    server.close();
    server.closeAllConnections();
  }
}

/** @returns what went wrong; '' if nothing did */
async function attempt(name, { tool, packages = [], files, install, run: commands, page, room }) {
  const [home, tools] = [join(dir, name, 'app'), join(dir, name, 'tools')];
  for (const [path, text] of Object.entries({ 'package.json': '{ "private": true }', ...files })) {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), text);
  }
  const PATH = [home, tools].map((folder) => join(folder, 'node_modules/.bin')).join(delimiter);
  const options = { cwd: home, timeout: TIMEOUT_MS, shell: process.platform === 'win32' };
  options.env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1', PATH: `${PATH}${delimiter}${process.env.PATH}` };
  try {
    if (tool !== undefined) await run('npm', ['install', '--prefix', tools, tool], options);
    await run(install[0], install.slice(1), options);
    if (packages.length > 0) await run('npm', ['install', ...packages], options);
    let output = '';
    for (const [command, ...args] of commands) {
      const { stdout, stderr } = await run(command, args, options);
      output = stdout + stderr;
    }
    if (page !== undefined) output = await open(join(home, page), join(dir, name, 'profile'));
    if (room !== undefined) output = await openRoom(home, join(home, room), join(dir, name, 'profile'));
    return /hello|passed/.test(output) ? '' : output;
  } catch (error) {
    return `${error.message}\n${error.stdout ?? ''}`;
  }
}

try {
  const [{ filename }] = JSON.parse(
    execFileSync('npm', ['pack', '--json', '--pack-destination', dir], {
      cwd: root,
      encoding: 'utf8',
      shell: process.platform === 'win32',
    }),
  );
  const file = join(dir, filename);
  const commit = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).trim();
  const all = cases({ file, git: `git+${pathToFileURL(root).href.replace(/\/$/, '')}`, commit });
  const wanted = Object.entries(all).filter(([name]) => process.argv.length === 2 || process.argv.includes(name));
  console.log('| tool | setup |\n| --- | --- |');
  for (const [name, each] of wanted) {
    const fault = await attempt(name, { install: ['npm', 'install', file], ...each });
    console.log(`| ${name} | ${fault === '' ? each.how : '**fails**'} |`);
    if (fault === '') continue;
    console.error(`${name}: ${fault}`);
    process.exitCode = 1;
  }
} finally {
  rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
}
