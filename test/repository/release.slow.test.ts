/** The steps of a release, against a registry on loopback. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

test.each([
  ['npm publish', '1.0.0', 'latest'],
  ['npm publish --tag next', '1.0.0-rc.1', 'next'],
])('`%s` makes the first publication of %s by hand', async (command, version, tag) => {
  expect(read('.github/RELEASING.md')).toContain(`\`${command}\``);
  const uploads: unknown[] = [];
  const registry = createServer((request, response) => {
    if (request.method !== 'PUT') response.writeHead(404).end('{}');
    else void json(request).then((body) => (uploads.push(body), response.end('{}')));
  });
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const address = `//127.0.0.1:${(registry.address() as AddressInfo).port}/`;
  const home = mkdtempSync(join(tmpdir(), 'hearsay-release-'));
  try {
    // Without the scripts, npm does not build.
    const manifest = { ...(JSON.parse(read('package.json')) as object), version, scripts: {} };
    writeFileSync(join(home, 'package.json'), JSON.stringify(manifest));
    writeFileSync(join(home, '.npmrc'), `${address}:_authToken=none\nupdate-notifier=false\n`);
    // The flag overrides a registry in the manifest, and npm sees none of the user's settings or tokens.
    await promisify(execFile)('npm', [...command.split(' ').slice(1), `--registry=http:${address}`], {
      cwd: home,
      env: { PATH: process.env['PATH'], HOME: home, USERPROFILE: home },
      shell: process.platform === 'win32',
    });
  } finally {
    registry.close().closeAllConnections();
    rmSync(home, { recursive: true });
  }
  expect(uploads).toMatchObject([{ name: 'hearsay', access: 'public', 'dist-tags': { [tag]: version } }]);
});

test("the release workflow runs the same phases of the core's tests as `.ci/run`", () => {
  const phasesIn = (path: string, pattern: RegExp): string[] =>
    [...read(path).matchAll(pattern)].map(([, phase = '']) => phase);
  const inCi = phasesIn('.ci/run', /\btests core ([\w-]+)/g);
  expect(inCi).toEqual(['default', 'simulations', 'real-time']);
  expect(phasesIn('.github/workflows/release.yml', /PHASE=([\w-]+) npm run test:core:all/g)).toEqual(inCi);
});
