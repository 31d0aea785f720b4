// Runs guest.js on every platform that hearsay supports, against the package as it would be published, and prints the
// table of docs/guides/installation.md:
//   xvfb-run -a npm run platforms [-- Bun Firefox]
// It names a platform that this machine lacks on standard error. For all of them, Debian has the packages chromium,
// firefox-esr, webkit2gtk-driver, xvfb (WebKit needs a screen), wine and wine64. wine.js says what else Wine needs.
import { execFile, execFileSync, spawn } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import ts from 'typescript';
import { openWine } from './wine.js';

const TIMEOUT_MS = 60_000;
const root = fileURLToPath(new URL('../..', import.meta.url));
const dir = mkdtempSync(join(tmpdir(), 'hearsay-platforms-'));
const run = promisify(execFile);
const npm = (...args) =>
  execFileSync('npm', [...args, '--silent'], { cwd: dir, encoding: 'utf8', shell: process.platform === 'win32' });

/** Each in a project of its own, since every package `node` wants the same name. */
const RUNTIMES = [
  ['Node 26', 'node@26', 'node'],
  ['Bun', 'bun', 'bun'],
  ['Deno', 'deno', 'deno', 'run', '-A'],
];
/** The browser that WebKit brings for tests. Debian keeps it in a folder for each kind of processor. */
const MINI_BROWSERS = (process.platform === 'linux' ? readdirSync('/usr/lib') : [])
  .map((folder) => `/usr/lib/${folder}/webkit2gtk-4.1/MiniBrowser`)
  .filter((file) => existsSync(file));
const BROWSERS = [
  [
    'Chromium',
    ['chromium', 'google-chrome'],
    (profile) => [
      '--headless',
      '--disable-gpu',
      '--no-first-run',
      '--disable-background-networking',
      ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
      `--user-data-dir=${profile}`,
    ],
  ],
  ['Firefox', ['firefox', 'firefox-esr'], (profile) => ['--headless', '--no-remote', '--profile', profile]],
  ['WebKit', MINI_BROWSERS, () => []],
];

/** A page that visits, and reports what went wrong. */
async function page() {
  const contents =
    "import { visit } from './guest.js'; visit('guest', location.hash.slice(1)).catch(String).then((fault) => fetch('/fault', { method: 'POST', headers: { fault: encodeURIComponent(fault) } }));";
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: dir },
    bundle: true,
    format: 'esm',
    write: false,
  });
  return `<!doctype html><meta charset="utf-8"><title>A guest</title><script type="module">${outputFiles[0].text.replaceAll('</script', '<\\/script')}</script>`;
}

/** Runs the host of a party, who greets one guest. @returns what went wrong */
async function party(name, invited) {
  const { createNode, wsTransport } = await import(
    pathToFileURL(createRequire(join(dir, 'host.js')).resolve('hearsay')).href
  );
  let reported;
  const fault = new Promise((resolve) => (reported = resolve));
  const html = await page();
  const answer = (request, response) => {
    if (request.url === '/fault') reported(decodeURIComponent(request.headers.fault));
    response.writeHead(200, { 'content-type': 'text/html' }).end(request.url === '/' ? html : '');
  };
  const host = await createNode({
    dir: join(dir, `host ${name}`),
    name: 'Host',
    listen: 'ws://127.0.0.1:0',
    transports: [wsTransport({ page: answer })],
  });
  try {
    const group = await host.group('party');
    await group.send('welcome');
    let wasHere = false;
    group.people$.subscribe((people) => {
      const isHere = people.some(({ me, online }) => !me && online);
      if (wasHere && !isHere) void group.send('you were away');
      wasHere = isHere;
    });
    const late = new Promise((resolve) =>
      setTimeout(resolve, TIMEOUT_MS, `not done after ${TIMEOUT_MS / 1000} s`).unref(),
    );
    return await Promise.race([invited(await group.invite(), host.addresses[0], fault), late]);
  } finally {
    await host.close();
  }
}

async function inRuntime([name, wanted, command, ...args]) {
  const home = join(dir, name);
  npm('install', '--prefix', home, wanted);
  const program = join(home, 'node_modules/.bin', command);
  const version = (await run(program, ['--version'])).stdout.match(/\d+\.\d+\.\d+/)[0];
  const fault = await party(name, async (link) => {
    const { stdout } = await run(program, [...args, 'visit.mjs', join(home, 'guest'), link], {
      cwd: dir,
      timeout: TIMEOUT_MS,
    });
    return stdout.trim();
  }).catch(String);
  return [name, version, fault];
}

/** Saves the README's complete programs, and installs what they import. @returns their files */
function readmePrograms() {
  const programs = [...readFileSync(join(root, 'README.md'), 'utf8').matchAll(/^```ts\n(.*?)^```/gms)]
    .map(([, code]) => code)
    .filter((code) => /^import .*createNode/m.test(code) && code.includes('// →'));
  const imports = programs.join('').matchAll(/^import .* from '(?!node:|hearsay)((?:@[\w-]+\/)?[\w-]+)/gm);
  npm('install', ...new Set([...imports].map(([, name]) => name)));
  return programs.map((code, i) => {
    // Unlike esbuild, the compiler keeps the comments that say what the program prints.
    writeFileSync(join(dir, `readme-${i}.mjs`), ts.transpile(code, { module: 'esnext', target: 'es2023' }));
    return `readme-${i}.mjs`;
  });
}

async function inWine() {
  const wine = openWine(dir);
  if (wine === undefined) return void console.error('Wine, or Node for Windows, is not installed.');
  try {
    cpSync(new URL('windows.js', import.meta.url), join(dir, 'windows.js'));
    const version = await wine.node('-p', 'process.versions.node');
    const visited = await party('Wine', (link) => wine.node('visit.mjs', 'guest', link)).catch(String);
    return ['Wine', version, visited + (await wine.node('windows.js', ...readmePrograms()).catch(String))];
  } finally {
    wine.close();
  }
}

async function inBrowser([name, programs, flags]) {
  for (const program of programs) {
    const version = await run(program, ['--version']).then(
      ({ stdout }) => stdout.match(/[\d.]+\d/)[0],
      () => undefined,
    );
    if (version === undefined) continue;
    const fault = await party(name, async (link, address, reported) => {
      const url = new URL(address.replace('ws:', 'http:'));
      const profile = mkdtempSync(join(dir, 'profile-'));
      const browser = spawn(program, [...flags(profile), `${url.origin}/#${link}`], {
        stdio: 'ignore',
        // WebKit has no flag for the profile.
        env: { ...process.env, XDG_DATA_HOME: profile, XDG_CACHE_HOME: profile, XDG_CONFIG_HOME: profile },
      });
      try {
        return await reported;
      } finally {
        browser.kill();
      }
    }).catch(String);
    return [name, version, fault];
  }
  console.error(`${name} is not installed.`);
  return undefined;
}

try {
  const [{ filename }] = JSON.parse(
    execFileSync('npm', ['pack', '--json', '--pack-destination', dir], {
      cwd: root,
      encoding: 'utf8',
      shell: process.platform === 'win32',
    }),
  );
  writeFileSync(join(dir, 'package.json'), '{ "type": "module" }');
  npm('install', join(dir, filename));
  cpSync(new URL('guest.js', import.meta.url), join(dir, 'guest.js'));
  const work = `import { visit } from './guest.js'; console.log(await visit(process.argv[2], process.argv[3]));`;
  writeFileSync(join(dir, 'visit.mjs'), work);
  const results = [];
  const isWanted = ([name]) => process.argv.length === 2 || process.argv.includes(name);
  for (const runtime of RUNTIMES.filter(isWanted)) results.push(await inRuntime(runtime));
  if (isWanted(['Wine'])) results.push(await inWine());
  for (const browser of BROWSERS.filter(isWanted)) results.push(await inBrowser(browser));
  const found = results.filter((result) => result !== undefined);
  for (const cells of [
    found.map(([name]) => name),
    found.map(() => '---'),
    found.map(([, version, fault]) => (fault === '' ? version : `${version} **fails**`)),
  ])
    console.log(`| ${cells.join(' | ')} |`);
  for (const [name, , fault] of found) if (fault !== '') console.error(`${name}: ${fault}`);
  if (found.length < process.argv.length - 2 || found.some(([, , fault]) => fault !== '')) process.exitCode = 1;
} finally {
  rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
}
